"""A cgroup with a memory limit, for one server."""

import os
import secrets
from pathlib import Path

from .processes import Process

LIMIT = 1 << 30


class Cgroup:
    """A new group below the test's own, or below the folder PARENT_CGROUP. Raises OSError if that is not allowed."""

    def __init__(self, limit: int) -> None:
        own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
        self.is_v1 = "memory" in own
        parent = f"/sys/fs/cgroup/memory{own['memory']}" if self.is_v1 else f"/sys/fs/cgroup{own['']}"
        self.folder = Path(os.environ.get("PARENT_CGROUP", parent), f"braid-test-{secrets.token_hex(4)}")
        self.folder.mkdir()
        try:
            self._file("limit_in_bytes", "max").write_text(str(limit))
            self._file("swappiness", "swap.max").write_text("0")
        except OSError:
            self.folder.rmdir()
            raise
        self.prefix = ["sh", "-c", 'echo $$ >"$0" && exec "$@"', str(self.folder / "cgroup.procs")]

    def _file(self, v1: str, v2: str) -> Path:
        return self.folder / f"memory.{v1 if self.is_v1 else v2}"

    def kills(self) -> int:
        lines = self._file("oom_control", "events").read_text().splitlines()
        return int(dict(line.split() for line in lines)["oom_kill"])

    def is_empty(self) -> bool:
        return not (self.folder / "cgroup.procs").read_text()


def peak_mebibytes(server: Process) -> int:
    return int(Path(f"/proc/{server.pid}/status").read_text().split("VmHWM:")[1].split()[0]) >> 10
