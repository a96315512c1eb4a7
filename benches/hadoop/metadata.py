"""Calls a second of `braid up` and of a real HDFS, both over WebHDFS, and of HDFS by its native protocol.

Both sync their log before they answer. HDFS has one data node and no journal nodes. A list has 100 entries.

Variables:
    WORKLOADS   "create status list rename spotify"
    CLIENTS     numbers of threads: "16"
    LAKE_FILES  files that are read: 2000
"""

import os
from functools import partial

from harness import Cluster, counts, setting
from servers import Hdfs, Up
from sides import WRITERS, client, compare

FILE_BYTES = 6


def measure(cluster: Cluster) -> None:
    lake = ["data", counts("LAKE_FILES", "2000")[0], FILE_BYTES]
    braid, hdfs = Up(cluster), Hdfs(cluster, synced=True, options=["-Xms1g", "-XX:+UseParallelGC"])
    roots = {"braid": braid.root, "hdfs": hdfs.root, "hdfs_native": hdfs.native}
    with client(cluster, braid.variables) as load:

        def turn(workload: str, clients: int, side: str, seconds: float) -> float:
            return float(load.call("calls", side, *lake, workload, clients, seconds))

        for side, root in roots.items():
            load.call("connect", side, root, "dfs.replication=1")
        for side in ("braid", "hdfs_native"):
            load.call("fill", side, *lake, WRITERS)
        braid.run("commit", "braid://lake/main", "-m", "Add the data")
        # HDFS and the client reach their speed only once they are compiled.
        turn("spotify", WRITERS, "hdfs", 10 * setting("SECONDS_EACH", 2))

        for clients in counts("CLIENTS", "16"):
            for workload in (os.environ.get("WORKLOADS") or "create status list rename spotify").split():
                compare(f"hadoop.{workload}.clients_{clients}", "1/s", list(roots), partial(turn, workload, clients))
