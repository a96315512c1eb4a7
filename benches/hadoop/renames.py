"""Renames by WebHDFS and by S3A. Both keep their data in one local S3, with S3's latency.

Variables:
    FILES      files of the renamed directory: 10000
    JOB_TASKS  tasks of the Spark job, each of which writes a file into each of ten partitions: 5
"""

import os
import re
import statistics
import sys
from pathlib import Path

from harness import Cluster, Failure, counts, figure
from servers import Up
from sides import S3_LATENCY_MS, S3A_ROOT, WRITERS, client, pairs, rounds, s3_count, s3a_settings

FILE_BYTES = 1024
PARTITIONS = 10


def directory(cluster: Cluster) -> None:
    files = counts("FILES", "10000")[0]
    cluster.s3()
    braid = Up(cluster)
    medians = {}
    with client(cluster, braid.variables) as load:
        load.call("connect", "braid", braid.root)
        load.call("connect", "s3a", S3A_ROOT, *pairs(s3a_settings(cluster)))
        # One rename by S3A takes minutes, and is thousands of requests.
        for side, times in {"braid": rounds(), "s3a": 1}.items():
            cluster.set_s3(latency_ms=0)
            load.call("fill", side, "warm", 10, FILE_BYTES, 1)
            load.call("rename", side, "warm", "warmed")
            load.call("fill", side, "table-0", files, FILE_BYTES, WRITERS)

            cluster.set_s3(latency_ms=S3_LATENCY_MS)
            before = s3_count(cluster, "requests")
            seconds = [load.call("rename", side, f"table-{turn}", f"table-{turn + 1}") for turn in range(times)]
            medians[side] = statistics.median(seconds)
            figure(f"hadoop.rename_directory.{side}", medians[side] * 1000, "ms")
            if times > 1:
                figure(f"hadoop.rename_directory.{side}.first", seconds[0] * 1000, "ms")
            figure(f"hadoop.rename_directory.{side}.s3", (s3_count(cluster, "requests") - before) / times, "requests")
            if (found := load.call("files", side, f"table-{times}")) != files:
                raise Failure(f"{side} has {found} of {files} files after the rename")
    figure("hadoop.rename_directory.to_s3a", medians["s3a"] / medians["braid"], "x")


def spark_job(cluster: Cluster) -> None:
    """Hadoop's classic committer on both sides, and S3A's own `magic`, which renames nothing."""
    cluster.s3(latency_ms=S3_LATENCY_MS)
    braid = Up(cluster)
    roots = {"braid": braid.root, "s3a": S3A_ROOT, "s3a_magic": S3A_ROOT}
    job = Path(__file__).with_name("spark_job.py")
    command = [sys.executable, str(job), str(counts("JOB_TASKS", "5")[0]), str(PARTITIONS)]
    variables = braid.variables | {
        "SPARK_LOCAL_IP": "127.0.0.1",
        "SPARK_JARS": os.environ["SPARK_JARS"],
        "SETTINGS": " ".join(pairs(s3a_settings(cluster))),
    }
    printed = cluster.execute([*command, *pairs(roots)], variables)

    # Spark's own log says how long the commit took.
    pattern = r"^begin (\w+)$.*?committed\. Elapsed time: (\d+) ms.*?^end (\d+)$"
    times = {side: times for side, *times in re.findall(pattern, printed, re.MULTILINE | re.DOTALL)}
    if times.keys() != roots.keys():
        raise Failure(f"Spark did not tell all times:\n{printed}")
    for index, name in enumerate(["hadoop.spark_commit", "hadoop.spark_job"]):
        for side in roots:
            figure(f"{name}.{side}", int(times[side][index]), "ms")
        for side in list(roots)[1:]:
            figure(f"{name}.to_{side}", int(times[side][index]) / int(times["braid"][index]), "x")
