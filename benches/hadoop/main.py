"""main.py [PART…]: runs these parts, or all. Each starts its own servers, and describes its variables.

    rename    a directory of 10,000 files, beside S3A
    commit    the commit of a Spark job, beside S3A
    metadata  create, status, list, rename and the Spotify mix, beside a real HDFS
    reads     reads from warm workers, beside S3A and a plain file server
    memory    the server's peak memory for a large file and a large directory

A figure whose name ends with `.to_SIDE` says how many times as fast Braid is as that side.

Variables, besides those of tests/harness/cluster.py:
    BRAID         the program
    ROUNDS        3, of which the median counts
    SECONDS_EACH  time of a turn: 2
"""

import sys

import memory
import metadata
import reads
import renames
from harness import Cluster, Failure, program, run

PARTS = {
    "rename": renames.directory,
    "commit": renames.spark_job,
    "metadata": metadata.measure,
    "reads": reads.measure,
    "memory": memory.measure,
}


def main() -> None:
    if unknown := [name for name in sys.argv[1:] if name not in PARTS]:
        raise Failure(f"there is no part '{unknown[0]}'; there are {', '.join(PARTS)}")
    for name in sys.argv[1:] or PARTS:
        with Cluster(program("BRAID")) as cluster:
            PARTS[name](cluster)


if __name__ == "__main__":
    run(main)
