"""Tells when processes are idle, and when they hang. It goes by their work, so a slow machine does not mislead it."""

import os
import signal
import threading
import time
from collections import deque
from contextlib import suppress
from glob import glob
from pathlib import Path

import pytest

# All processes together must work for this many CPU seconds in so many seconds. Idle servers and pings take far less.
LEAST_WORK, QUIET_SECONDS = 1, 40
# A test that has worked for this many CPU seconds is in an endless loop.
MOST_WORK = 900


def read_status(place):
    """Returns the fields of a process or a thread in /proc, from its state on, or None if it has ended."""
    with suppress(OSError):
        return Path(f"{place}/stat").read_text().rpartition(")")[2].split()


def find_children():
    """Returns the status of each child of this process, by its id."""
    processes = {process: read_status(f"/proc/{process}") for process in os.listdir("/proc") if process.isdecimal()}
    return {process: status for process, status in processes.items() if status and int(status[1]) == os.getpid()}


def measure_work():
    """Returns the CPU seconds of this process and of its children, whether they run or have ended."""
    ticks = sum(int(status[11]) + int(status[12]) for status in find_children().values())
    return ticks / os.sysconf("SC_CLK_TCK") + sum(os.times()[:4])


def is_busy(processes):
    """Returns whether any thread but this one runs, or waits for a core or the disk."""
    threads = [thread for process in processes for thread in glob(f"/proc/{process}/task/*")]
    others = [read_status(thread) for thread in threads if not thread.endswith(f"/{threading.get_native_id()}")]
    return any(status[0] in "RD" for status in others if status)


def wait_until_idle():
    """Waits until this process and its children only wait for each other, or for the caller."""
    processes, idle_samples = [os.getpid(), *find_children()], 0
    while idle_samples < 5:
        time.sleep(0.02)
        idle_samples = 0 if is_busy(processes) else idle_samples + 1


class Watchdog:
    """Interrupts the main thread with a failure during a `with` block, and again if its clean-up hangs too."""

    def __enter__(self):
        self._ended, self._verdict = threading.Event(), ""
        self._handler = signal.signal(signal.SIGALRM, lambda *_: pytest.fail(self._verdict))
        self._thread = threading.Thread(target=self._watch, daemon=True)
        self._thread.start()

    def __exit__(self, *_):
        self._ended.set()
        self._thread.join()
        signal.signal(signal.SIGALRM, self._handler)

    def _watch(self):
        start, recent = measure_work(), deque(maxlen=QUIET_SECONDS // 2 + 1)
        while not self._ended.wait(2):
            recent.append(measure_work())
            if len(recent) == recent.maxlen and recent[-1] - recent[0] < LEAST_WORK:
                self._verdict = f"it hangs: neither client nor server has worked for {QUIET_SECONDS} seconds"
            elif recent[-1] - start > MOST_WORK:
                self._verdict = f"it does not end: it has worked for {MOST_WORK} CPU seconds"
            else:
                continue
            start = recent[-1]
            recent.clear()
            signal.pthread_kill(threading.main_thread().ident, signal.SIGALRM)
