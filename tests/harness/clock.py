"""Moves the clocks of a cluster's processes. Needs `cc`, and programs that are linked dynamically."""

import mmap
import time
from pathlib import Path

from .cluster import Cluster

MINUTE, HOUR, DAY = 60, 3600, 86400
# The fields of `struct offsets` in clock.c.
DATE, TIMERS, SKEW = range(3)


class Clock:
    """The clock of all processes that the cluster starts from now on."""

    # The variables of a server that `advance_timers` and `set_skew` apply to.
    SERVER = {"SHIFTED_CLOCK_ROLE": "server"}
    # The prefix for the TiKV mock, which derives its timestamps from the monotonic clock.
    TIKV = ("env", "SHIFTED_CLOCK_ROLE=tikv")

    def __init__(self, cluster: Cluster) -> None:
        library, offsets = cluster.folder / "clock.so", cluster.folder / "clock"
        cluster.execute(["cc", "-shared", "-fPIC", "-o", str(library), str(Path(__file__).with_suffix(".c")), "-ldl"])
        offsets.write_bytes(bytes(24))
        with offsets.open("r+b") as file:
            self._offsets = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
        cluster.variables |= {"LD_PRELOAD": str(library), "SHIFTED_CLOCK_FILE": str(offsets)}

    @property
    def advanced(self) -> int:
        """The seconds by which the date has been advanced."""
        return self._offsets[DATE]

    def now(self) -> float:
        """Returns the cluster's Unix time."""
        return time.time() + self.advanced

    def advance(self, seconds: int) -> None:
        """Moves the date of all processes. The timers of servers do not notice it."""
        self._offsets[DATE] += seconds

    def advance_timers(self, seconds: int) -> None:
        """Makes the timers of servers fire earlier, including the timeouts of idle connections."""
        self._offsets[TIMERS] += seconds

    def set_skew(self, seconds: int) -> None:
        """Puts the date of servers ahead of that of the stores."""
        self._offsets[SKEW] = seconds
