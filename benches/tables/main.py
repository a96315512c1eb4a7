"""main.py [PART…]: runs these parts, or all. Each starts its own server over the local S3, and describes its variables.

    jobs     jobs that branch, append and merge, beside writers that retry on one branch
    catalog  load and commit of a table among few and among many
    merges   a merge of one append into a small and into a large table, of Iceberg and of Delta

Variables, besides those of tests/harness/cluster.py:
    BRAID  the program
"""

import sys

import catalog
import jobs
import merges
from harness import Cluster, Failure, program, run
from lakes import start

PARTS = {"jobs": jobs.measure, "catalog": catalog.measure, "merges": merges.measure}


def main() -> None:
    if unknown := [name for name in sys.argv[1:] if name not in PARTS]:
        raise Failure(f"there is no part '{unknown[0]}'; there are {', '.join(PARTS)}")
    for name in sys.argv[1:] or PARTS:
        with Cluster(program("BRAID")) as cluster:
            cluster.s3()
            PARTS[name](start(cluster))


if __name__ == "__main__":
    run(main)
