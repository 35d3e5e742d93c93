/* The vDSO that programs get in place of the kernel's. The C library and Go's runtime both find it
 * through the auxiliary vector, so static programs use it too. */
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

#include "clock_page.h"

/* Each reading moves the clock, so that a loop that waits for a time ends. */
enum { kReadingNanoseconds = 200, kNanosecondsPerSecond = 1000000000 };

static long read_clock(clockid_t clock) {
  volatile struct ClockPage* page =
      (struct ClockPage*)(SYNCHRODB_VDSO_ADDRESS + SYNCHRODB_CLOCK_PAGE_OFFSET);
  page->now += kReadingNanoseconds;
  if (page->now > page->end_of_slice) {
    long call = SYS_sched_yield;
    __asm__ volatile("syscall" : "+a"(call) : : "rcx", "r11", "memory");
  }
  if (clock == CLOCK_THREAD_CPUTIME_ID) return page->now - page->thread_idle;
  if (clock == CLOCK_PROCESS_CPUTIME_ID) return page->now - page->process_idle;
  const int wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_TAI;
  return page->now + (wall ? page->wall_offset : 0);
}

int __vdso_clock_gettime(clockid_t clock, struct timespec* time) {
  if (clock < 0 || (clock > CLOCK_BOOTTIME && clock != CLOCK_TAI)) {
    long call = SYS_clock_gettime;
    __asm__ volatile("syscall" : "+a"(call) : "D"(clock), "S"(time) : "rcx", "r11", "memory");
    return (int)call;
  }
  const long now = read_clock(clock);
  time->tv_sec = now / kNanosecondsPerSecond;
  time->tv_nsec = now % kNanosecondsPerSecond;
  return 0;
}

int __vdso_gettimeofday(struct timeval* time, struct timezone* zone) {
  const long now = read_clock(CLOCK_REALTIME);
  if (time) {
    time->tv_sec = now / kNanosecondsPerSecond;
    time->tv_usec = now % kNanosecondsPerSecond / 1000;
  }
  if (zone) zone->tz_minuteswest = zone->tz_dsttime = 0;
  return 0;
}

time_t __vdso_time(time_t* time) {
  const time_t now = read_clock(CLOCK_REALTIME) / kNanosecondsPerSecond;
  if (time) *time = now;
  return now;
}
