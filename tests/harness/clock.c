// A preloaded library that shifts a process's clocks by the offsets in a shared file. See clock.py.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

// In seconds.
struct offsets {
  int64_t date, timers, skew;
  // The skew of each machine. Machine 0 has none.
  int64_t machines[];
};

static const volatile struct offsets *offsets;
static bool is_server;
static int machine;

[[gnu::constructor]] static void map_offsets() {
  const char *path = getenv("SHIFTED_CLOCK_FILE"), *role = getenv("SHIFTED_CLOCK_ROLE");
  if (!path) return;
  int file = open(path, O_RDONLY);
  void *mapped = mmap(nullptr, sysconf(_SC_PAGESIZE), PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) abort();
  close(file);
  is_server = role && !strcmp(role, "server");
  const char *number = getenv("SHIFTED_CLOCK_MACHINE");
  machine = number ? atoi(number) : 0;
  offsets = mapped;
}

static int64_t offset_of(clockid_t clock) {
  if (!offsets) return 0;
  switch (clock) {
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE:
      return offsets->date + (is_server ? offsets->skew : 0) + (machine ? offsets->machines[machine] : 0);
    case CLOCK_MONOTONIC:
      return is_server ? offsets->timers : 0;
    default:
      return 0;
  }
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  static int (*_Atomic next)(clockid_t, struct timespec *);
  if (!next) next = dlsym(RTLD_NEXT, "clock_gettime");
  int status = next(clock, time);
  if (status == 0) time->tv_sec += offset_of(clock);
  return status;
}

// PostgreSQL reads the date in this way.
int gettimeofday(struct timeval *restrict time, void *restrict zone) {
  static int (*_Atomic next)(struct timeval *, void *);
  if (!next) next = dlsym(RTLD_NEXT, "gettimeofday");
  int status = next(time, zone);
  if (status == 0) time->tv_sec += offset_of(CLOCK_REALTIME);
  return status;
}

// Rust's timed waits give the kernel a deadline by the shifted clock, which must be shifted back.
long syscall(long number, ...) {
  static long (*_Atomic next)(long, ...);
  if (!next) next = dlsym(RTLD_NEXT, "syscall");
  long arguments[6];
  va_list given;
  va_start(given);
  for (int i = 0; i < 6; i++) arguments[i] = va_arg(given, long);
  va_end(given);

  struct timespec deadline;
  if (number == SYS_futex && ((int)arguments[1] & ~FUTEX_PRIVATE_FLAG) == FUTEX_WAIT_BITSET && arguments[3]) {
    deadline = *(const struct timespec *)arguments[3];
    deadline.tv_sec -= offset_of(CLOCK_MONOTONIC);
    if (deadline.tv_sec < 0) deadline.tv_sec = 0;
    arguments[3] = (long)&deadline;
  }
  return next(number, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
}
