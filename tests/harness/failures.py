"""Ends a run with a clear message after a fault, a timeout or a signal."""

import signal
import sys
import time
from collections.abc import Callable

START_SECONDS = 60


class Failure(Exception):
    """The run cannot go on, or has found a fault."""


def wait_until(what: str, holds: Callable[[], bool], seconds: float = START_SECONDS) -> None:
    """Polls a condition, and fails if it does not hold in time."""
    deadline = time.monotonic() + seconds
    while not holds():
        if time.monotonic() > deadline:
            raise Failure(f"waited {seconds:.0f} s in vain until {what}")
        time.sleep(0.05)


def run(main: Callable[[], None]) -> None:
    """Runs a script. A signal unwinds it, so that its processes are stopped."""
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        main()
    except Failure as failure:
        sys.exit(f"failed: {failure}")
    except KeyboardInterrupt:
        sys.exit(130)
