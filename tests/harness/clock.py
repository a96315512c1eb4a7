"""Moves the clocks of a cluster's processes. Needs `cc`, and programs that are linked dynamically."""

import mmap
import time
from collections.abc import Callable
from pathlib import Path

from .cluster import Cluster

MINUTE, HOUR, DAY = 60, 3600, 86400
# The fields of `struct offsets` in clock.c.
DATE, TIMERS, SKEW, MACHINES = range(4)


class Clock:
    """The clock of all processes that the cluster starts from now on.

    A *machine* is any name for processes whose date can be wrong on its own. `followers` are called when time passes.
    """

    # The variables of a server that `advance_timers` and `set_skew` apply to.
    SERVER = {"SHIFTED_CLOCK_ROLE": "server"}

    def __init__(self, cluster: Cluster) -> None:
        library, offsets = cluster.folder / "clock.so", cluster.folder / "clock"
        cluster.execute(
            ["cc", "-std=c23", "-shared", "-fPIC", "-o", str(library), str(Path(__file__).with_suffix(".c"))]
        )
        offsets.write_bytes(bytes(mmap.PAGESIZE))
        # PostgreSQL may run as another user.
        library.chmod(0o755)
        offsets.chmod(0o644)
        with offsets.open("r+b") as file:
            self._offsets = memoryview(mmap.mmap(file.fileno(), 0)).cast("q")
        cluster.variables |= {"LD_PRELOAD": str(library), "SHIFTED_CLOCK_FILE": str(offsets)}
        self.followers: list[Callable[[], None]] = []
        self._machines = {"": 0}

    @property
    def advanced(self) -> int:
        """The seconds by which the date has been advanced."""
        return self._offsets[DATE]

    def now(self, machine: str = "") -> float:
        """Returns the Unix time of the cluster, or of one machine."""
        return time.time() + self.advanced + self.skew_of(machine)

    def advance(self, seconds: int) -> None:
        """Moves the date of all processes. The timers of servers do not notice it."""
        self._offsets[DATE] += seconds
        for follow in self.followers:
            follow()

    def advance_timers(self, seconds: int) -> None:
        """Makes the timers of servers fire earlier, including the timeouts of idle connections."""
        self._offsets[TIMERS] += seconds

    def set_skew(self, seconds: int) -> None:
        """Puts the date of servers ahead of that of the stores."""
        self._offsets[SKEW] = seconds

    def on_machine(self, machine: str) -> dict[str, str]:
        """Returns the variables of a process that has this machine's date."""
        return {"SHIFTED_CLOCK_MACHINE": str(self._number(machine))}

    def skew_of(self, machine: str) -> int:
        """Returns the seconds by which a machine's date is ahead."""
        return self._offsets[MACHINES + self._number(machine)]

    def largest_skew(self) -> int:
        """Returns the most seconds by which any machine's date is off."""
        return max(abs(self.skew_of(machine)) for machine in list(self._machines))

    def set_skew_of(self, machine: str, seconds: int) -> None:
        """Makes a machine's date jump, so that it is ahead by these seconds. Its timers do not notice it."""
        self._offsets[MACHINES + self._number(machine)] = seconds

    def _number(self, machine: str) -> int:
        return self._machines.setdefault(machine, len(self._machines))
