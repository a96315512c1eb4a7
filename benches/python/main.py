"""main.py [PART…]: runs these parts, or all that the program can. Each starts its own servers.

    dataset   an epoch by the data set, beside lakeFS's SDK and plain parallel GETs
    fsspec    put, get, cat, glob and walk of the file system, beside s3fs
    mount     epochs from `braid mount`, beside `rclone mount` and the local disk
    csi       epochs from a volume of `braid csi`, beside `rclone mount` and plain GETs; needs root
    first-ls  the time to the first listing of a small mount and of a large one

A figure whose name ends with `.to_SIDE` says how many times as fast Braid is as that side.

Variables, besides those of tests/harness/cluster.py:
    BRAID      the program
    FILES      20000, of 100 KiB each
    LATENCIES  of the store, in ms: '5 30', as S3 Express and S3 Standard have
    PROCESSES  that read: 2
    ROUNDS     3, of which the median counts; `mount` has one of its first two epochs
    SDK_FILES  how many of the files lakeFS's SDK reads in a round: 400
    READERS    threads of each process that read from a mount: 16
    ORDER      in which they read: shuffled, or sorted
    FOLDERS    how many files of 16 KiB `fsspec` transfers and lists at once: '10 200 2000'
    LARGE_MIB  the size of its 4 large files: 32
    OBJECTS    of the large mount: 10000000, or another power of ten from 10000 on
"""

import subprocess
import sys

import epochs
import file_systems
import first_ls
import mounts
import volumes
from harness import Cluster, Failure, program, run

PARTS = {
    "dataset": epochs.measure,
    "fsspec": file_systems.measure,
    "mount": mounts.measure,
    "csi": volumes.measure,
    "first-ls": first_ls.measure,
}


def main() -> None:
    if unknown := [name for name in sys.argv[1:] if name not in PARTS]:
        raise Failure(f"there is no part '{unknown[0]}'; there are {', '.join(PARTS)}")
    names = sys.argv[1:] or list(PARTS)
    if subprocess.run([program("BRAID"), "mount", "--help"], capture_output=True).returncode:
        if set(sys.argv[1:]) - {"dataset", "fsspec"}:
            raise Failure("this program has no `mount`: run only the parts 'dataset' and 'fsspec'")
        if not sys.argv[1:]:
            print("skipped: mount, csi and first-ls, because this program has no `mount`.", file=sys.stderr)
        names = ["dataset", "fsspec"]
    for name in names:
        with Cluster(program("BRAID")) as cluster:
            PARTS[name](cluster)


if __name__ == "__main__":
    run(main)
