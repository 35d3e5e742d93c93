"""Campaigns: many seeds of one test, in worker processes or on Dask."""
