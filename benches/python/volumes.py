"""Epochs from a volume of `braid csi`, from `rclone mount` and by plain GETs, all with the same processes and threads.

The sides take turns, and in each round both mounts begin with an empty cache. An epoch of a mount includes its listing.
The plain GETs have URLs that were signed before, and verify nothing. The driver has the memory that its chart gives it.
"""

import os
import random
import shutil
from functools import partial
from statistics import median
from urllib.parse import urlsplit

from epochs import by_gets
from harness import Cluster, Failure, counts, figure
from harness.csi import CsiNode
from lake import Lake, latencies
from mounts import RCLONE_FILES, RCLONE_MOUNT, epoch, mounted, rclone, require
from readers import time_epoch


def time_volume(lake: Lake, node: CsiNode) -> dict[str, float]:
    folder = node.publish("job", "braid://lake/main/files/", lake.key.variables())
    cpu_before = node.driver.cpu_seconds()
    first = epoch(folder, 0)
    cpu_micros = (node.driver.cpu_seconds() - cpu_before) * 1e6 / counts("FILES", "20000")[0]
    second = epoch(folder, 1)
    node.unpublish("job")
    return {"first.braid": first, "second.braid": second, "first.braid.cpu": cpu_micros}


def time_rclone(cluster: Cluster) -> dict[str, float]:
    with mounted(cluster, rclone(cluster, "mount", *RCLONE_MOUNT, RCLONE_FILES), ["fusermount3", "-u"]) as folder:
        return {"first.rclone": epoch(folder, 0), "second.rclone": epoch(folder, 1)}


def time_gets(lake: Lake) -> dict[str, float]:
    targets = [urlsplit(url.url)._replace(scheme="", netloc="").geturl() for url in lake.main.urls("files/")]
    random.Random(0).shuffle(targets)
    read = partial(by_gets, lake.cluster.s3_address, targets, counts("READERS", "16")[0])
    return {"first.plain_gets": time_epoch(read, len(targets)).files_a_second}


def report(name: str, rounds: list[dict[str, float]]) -> None:
    for side in rounds[0]:
        unit = "us/file" if side.endswith(".cpu") else "files/s"
        figure(f"{name}.{side}", median(each[side] for each in rounds), unit)
    for which, other in [("first", "rclone"), ("second", "rclone"), ("first", "plain_gets")]:
        ratios = (each[f"{which}.braid"] / each[f"{which}.{other}"] for each in rounds)
        figure(f"{name}.{which}.to_{other}", median(ratios), "x")


def measure(cluster: Cluster) -> None:
    if os.geteuid() != 0:
        raise Failure("the part 'csi' needs root")
    require("rclone", "rclone")
    lake = Lake(cluster)
    files = lake.commit_files()
    cluster.execute(rclone(cluster, "copy", "--transfers", "16", "--s3-no-head", str(files), RCLONE_FILES))
    shutil.rmtree(files)
    os.sync()
    node = CsiNode(cluster, f"http://{lake.node.grpc}")
    node.start("--memory-budget", "1GiB")
    try:
        for latency in latencies():
            cluster.set_s3(latency_ms=latency)
            turns = range(counts("ROUNDS", "3")[0])
            rounds = [time_volume(lake, node) | time_rclone(cluster) | time_gets(lake) for _ in turns]
            report(f"csi.{latency}ms", rounds)
    finally:
        node.stop()
