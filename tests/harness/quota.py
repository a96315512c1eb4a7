"""Limits the CPU time of processes with cgroups, version 1 or 2. Needs root."""

import os
from pathlib import Path

from .failures import Failure


def cpu_controller(mounts: str) -> tuple[Path, int]:
    """Returns the root and the version of the hierarchy that controls CPU time, given the text of /proc/mounts."""
    for _, folder, kind, options, *_ in map(str.split, mounts.splitlines()):
        if kind == "cgroup" and "cpu" in options.split(","):
            return Path(folder), 1
        if kind == "cgroup2" and "cpu" in Path(folder, "cgroup.subtree_control").read_text().split():
            return Path(folder), 2
    raise Failure("CPU quotas need the cgroup controller 'cpu': with v2, write +cpu to the top cgroup.subtree_control")


class CpuQuotas:
    """A cgroup for each process. They are removed at the end of the `with` block, so the processes must end first."""

    def __init__(self, period_ms: float, mounts: Path = Path("/proc/mounts")) -> None:
        self.root, self.version = cpu_controller(mounts.read_text())
        if not os.access(self.root, os.W_OK):
            raise Failure(f"CPU quotas need root, and write access to {self.root}")
        self._period = round(period_ms * 1000)
        self._groups: list[Path] = []
        self._limited: list[Path] = []

    def __enter__(self) -> "CpuQuotas":
        return self

    def __exit__(self, *_: object) -> None:
        for group in self._groups:
            group.rmdir()

    def add(self, pid: int) -> None:
        """Moves a process into a new cgroup, which has no limit yet."""
        self._limited.append(self._move(pid))

    def add_idle(self, pid: int) -> None:
        """Lets a process run only while no other wants its core. `limit` does not apply to it. Needs Linux 5.15."""
        (self._move(pid) / "cpu.idle").write_text("1")

    def _move(self, pid: int) -> Path:
        group = self.root / f"braid-quota-{os.getpid()}-{pid}"
        group.mkdir()
        self._groups.append(group)
        (group / "cgroup.procs").write_text(str(pid))
        return group

    def limit(self, cores: float | None) -> None:
        """Gives each process this share of a core. None lifts the limits."""
        quota = round(cores * self._period) if cores else None
        for group in self._limited:
            if self.version == 2:
                (group / "cpu.max").write_text(f"{quota or 'max'} {self._period}")
            else:
                (group / "cpu.cfs_period_us").write_text(str(self._period))
                (group / "cpu.cfs_quota_us").write_text(str(quota or -1))
