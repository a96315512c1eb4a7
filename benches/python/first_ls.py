"""The time from the start of `braid mount` to the end of the first listing, for 1,000 objects and for OBJECTS.

Both have ten directories at the top. The server is started anew before each mount, so it has no tree in memory.
"""

import os
import time
from statistics import median

from harness import Cluster, Failure, counts, figure
from lake import Lake, latencies
from mounts import braid_mount

import braid

SMALL = 1000


def commit_small(branch: braid.Branch) -> str:
    """Commits objects in `tree/` that share their data."""
    branch.write("seed", b"x")
    with branch.transaction():
        for number in range(SMALL):
            branch.copy("seed", f"tree/{number // 100}/{number:03}")
    return str(branch.commit("Add a small tree").id)


def commit_tenfold(branch: braid.Branch) -> str:
    """A directory that is moved and then reset is in both places, whatever its size."""
    for number in range(10):
        branch.reset("tree/")
        branch.move("tree/", f"copies/{number}/")
    branch.move("copies/", "tree/")
    return str(branch.commit("Make it ten times as large").id)


def first_listing(lake: Lake, commit: str) -> float:
    """Returns milliseconds."""
    lake.node.stop()
    lake.node = lake.cluster.node(like=lake.node)
    start = time.perf_counter()
    with braid_mount(lake.cluster, f"braid://lake/{commit}/tree/") as folder:
        sizes = [entry.stat().st_size for entry in os.scandir(folder)]
        seconds = time.perf_counter() - start
    if len(sizes) != 10:
        raise Failure(f"the mount has {len(sizes)} entries in place of 10")
    return seconds * 1000


def measure(cluster: Cluster) -> None:
    objects = counts("OBJECTS", "10000000", least=SMALL * 10)[0]
    if str(objects).rstrip("0") != "1":
        raise Failure(f"OBJECTS must be a power of ten, but is {objects}")
    lake = Lake(cluster)
    commits = [commit_small(lake.main)]
    commits += [commit_tenfold(lake.main) for _ in range(len(str(objects // SMALL)) - 1)]
    usage = cluster.command(lake.node, lake.key, "du", "braid://lake/main/tree/", "-o", "json")
    if f'"objects":{objects},' not in usage:
        raise Failure(f"the large tree should have {objects} objects: {usage}")
    for latency in latencies():
        cluster.set_s3(latency_ms=latency)
        rounds = range(counts("ROUNDS", "3")[0])
        small, large = (median(first_listing(lake, commit) for _ in rounds) for commit in (commits[0], commits[-1]))
        figure(f"first_ls.{latency}ms.{SMALL}", small, "ms")
        figure(f"first_ls.{latency}ms.{objects}", large, "ms")
        figure(f"first_ls.{latency}ms.{objects}.to_{SMALL}", small / large, "x")
