"""Clusters of other systems, for `Test.on`: Redis Sentinel, Redis Cluster and etcd."""
