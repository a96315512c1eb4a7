"""Servers that tests start for themselves."""

import re
from pathlib import Path

# What a transfer of any size may add to the memory of a server, in MiB.
MOST_GROWTH = 100


class Lake:
    """A running server with a repository `lake`, and the administrator's key."""

    def __init__(self, cluster, process):
        self.cluster, self.process, self.key = cluster, process, process.first_key()
        self.endpoint, self.key_id, self.secret = process.url, self.key.id, self.key.secret

    def braid(self, *arguments):
        """Runs the command line; answers what it printed."""
        return self.cluster.command(self.process, self.key, *map(str, arguments))

    def resident(self):
        """How much memory the server has now, in MiB."""
        return self.memory("VmRSS")

    def most_resident(self):
        """The most memory that the server had since it started, or since this was forgotten, in MiB."""
        return self.memory("VmHWM")

    def forget_most_resident(self):
        Path(f"/proc/{self.process.pid}/clear_refs").write_text("5")

    def memory(self, field):
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(re.search(field + r":\s+(\d+) kB", status).group(1)) / 1024

    def stop(self):
        assert self.process.stop() == 0


def start(cluster, *options):
    """A server with a repository `lake`."""
    lake = Lake(cluster, cluster.up(*options))
    lake.braid("repo", "create", "lake")
    return lake


def start_store(cluster):
    """The object store alone, which speaks S3 and knows nothing of versions. Its bucket is `braid.local`."""
    return Lake(cluster, cluster.store())
