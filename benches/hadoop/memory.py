"""The peak memory of `braid up` for a large file and a large directory, each beside a tenth of it.

Each figure is of a process that has just started. The temporary folder must have room for the file.

Variables:
    FILE_MIB  5120
    ENTRIES   1000000
"""

import json
import re
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

from harness import MIB, Cluster, Failure, counts, figure
from servers import Jvm, Up
from sides import client

# What one transaction of `braid apply` takes.
BATCH = 10_000

Peaks = Iterator[tuple[str, float]]


def peak(braid: Up) -> float:
    """Returns the most memory that the server has had, in MiB."""
    status = Path(f"/proc/{braid.process.pid}/status").read_text()
    return int(re.findall(r"VmHWM:\s+(\d+) kB", status)[0]) / 1024


def file(braid: Up, load: Jvm, mib: int) -> Peaks:
    load.call("fill", "braid", "file", 1, mib * MIB, 1)
    yield "write", peak(braid)
    braid.restart()
    load.call("read", "braid", "file", 1, mib * MIB, 1, 0)
    yield "read", peak(braid)


def directory(braid: Up, load: Jvm, entries: int) -> Peaks:
    seed, changes = braid.cluster.folder / "seed", braid.cluster.folder / "changes"
    seed.write_text("seed")
    braid.run("put", str(seed), "braid://lake/main/seed")
    copy = {"op": "copy", "from": "braid://lake/main/seed"}
    for first in range(0, entries, BATCH):
        paths = (f"braid://lake/main/wide/file-{number:09}" for number in range(first, min(first + BATCH, entries)))
        changes.write_text("".join(json.dumps(copy | {"address": path}) + "\n" for path in paths))
        braid.run("apply", str(changes))
    braid.run("commit", "braid://lake/main", "-m", "Add the directory")
    for listing in ("list", "list_in_batches"):
        braid.restart()
        if (found := load.call(listing, "braid", "wide")) != entries:
            raise Failure(f"{listing} gave {found} of {entries} entries")
        yield listing, peak(braid)


def peaks(cluster: Cluster, work: Callable[[Up, Jvm, int], Peaks], size: int) -> dict[str, float]:
    """Works on a new server, whose data goes with it."""
    braid = Up(cluster)
    try:
        with client(cluster, braid.variables) as load:
            load.call("connect", "braid", braid.root)
            return dict(work(braid, load, size))
    finally:
        braid.process.kill()
        shutil.rmtree(braid.data)


def measure(cluster: Cluster) -> None:
    for work, size in [(file, counts("FILE_MIB", "5120", 10)[0]), (directory, counts("ENTRIES", "1000000", 10)[0])]:
        tenth, whole = peaks(cluster, work, size // 10), peaks(cluster, work, size)
        for name in whole:
            figure(f"hadoop.memory.{name}.tenth", tenth[name], "MiB")
            figure(f"hadoop.memory.{name}.whole", whole[name], "MiB")
            figure(f"hadoop.memory.{name}.growth", whole[name] / tenth[name], "x")
