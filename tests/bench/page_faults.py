#!/usr/bin/python3
"""The CPU time that it takes this machine to supply a fresh page of memory. No program can pause in
the middle of that, so the longest one is a lower bound for the longest turn of a node that
allocates.

usage: page_faults.py [PAGES]    a million by default, which takes 4 GB
"""

import argparse
import mmap
import time


def touch(pages: int) -> list[int]:
    """Nanoseconds for each page, sorted."""
    times = [0] * pages
    with mmap.mmap(-1, pages * mmap.PAGESIZE, flags=mmap.MAP_PRIVATE) as memory:
        for page in range(pages):
            began = time.thread_time_ns()
            memory[page * mmap.PAGESIZE] = 1
            times[page] = time.thread_time_ns() - began
    return sorted(times)


def main() -> None:
    parser = argparse.ArgumentParser(description="CPU time of the first write to a page of memory.")
    parser.add_argument("pages", nargs="?", type=int, default=1_000_000)
    pages = parser.parse_args().pages
    if pages < 1:
        parser.error("pages must be at least 1")
    times = touch(pages)
    print(f"{pages:,} pages: median {times[pages // 2] / 1e3:.1f} µs, longest "
          f"{times[-1] / 1e6:.1f} ms, {sum(ns >= 5e6 for ns in times)} took 5 ms or more")


if __name__ == "__main__":
    main()
