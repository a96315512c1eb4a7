"""A cgroup with a memory limit, for one server."""

import os
import re
import secrets
from pathlib import Path

LIMIT = 1 << 30


class Cgroup:
    """A new group below the test's own, or below the folder PARENT_CGROUP. Raises OSError if that is not allowed."""

    def __init__(self, limit):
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

    def _file(self, v1, v2):
        return self.folder / f"memory.{v1 if self.is_v1 else v2}"

    def kills(self):
        lines = self._file("oom_control", "events").read_text().splitlines()
        return int(dict(line.split() for line in lines)["oom_kill"])

    def is_empty(self):
        return not (self.folder / "cgroup.procs").read_text()


def peak_mebibytes(server):
    return int(re.search(r"VmHWM:\s+(\d+)", Path(f"/proc/{server.pid}/status").read_text())[1]) >> 10
