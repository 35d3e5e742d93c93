/* The page through which programs read virtual time without a system call. The supervisor maps it
 * into every process, behind the code of guest/vdso.c. */
#pragma once

#define SYNCHRODB_VDSO_ADDRESS 0x6f0000000000L
#define SYNCHRODB_CLOCK_PAGE_OFFSET 0x2000L

struct ClockPage {
  long now;          /* The monotonic clock, in nanoseconds. */
  long wall_offset;  /* Added to it for the time of day. */
  long end_of_slice; /* A thread that reads a later time lets the others run. */
  /* Subtracted from `now` for the CPU time of the thread that runs, and of its process. */
  long thread_idle;
  long process_idle;
};
