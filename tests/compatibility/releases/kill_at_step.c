// A preloaded library that kills a process as soon as it has reported a step of an upgrade, unless KNOWN_STEPS has that report.
#define _GNU_SOURCE
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static constexpr char MARKER[] = "upgrade: ";

ssize_t write(int file, const void *text, size_t size) {
  ssize_t written = syscall(SYS_write, file, text, size);
  const char *known = getenv("KNOWN_STEPS");
  const char *step = file == STDERR_FILENO ? memmem(text, size, MARKER, strlen(MARKER)) : nullptr;
  if (known && step && !memmem(known, strlen(known), step, (const char *)text + size - step)) kill(getpid(), SIGKILL);
  return written;
}
