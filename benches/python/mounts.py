"""Epochs from `braid mount`, from `rclone mount` and from the local disk.

Each epoch lists the folder, and reads all files. Each mount begins with an empty cache. rclone reads a copy of the
files from the same store directly, with its full cache, and trusts listings and attributes for an hour.
"""

import os
import random
import shutil
import subprocess
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from statistics import median

from harness import BUCKET, START_SECONDS, Cluster, Failure, counts, figure
from lake import Lake, latencies
from readers import in_threads, time_epoch

RCLONE_MOUNT = ["--read-only", "--vfs-cache-mode", "full", "--use-server-modtime"]
RCLONE_MOUNT += ["--dir-cache-time", "1h", "--attr-timeout", "1h"]
RCLONE_FILES = f":s3:{BUCKET}/plain"


@contextmanager
def mounted(cluster: Cluster, mount: Sequence[str], unmount: Sequence[str]) -> Iterator[Path]:
    """Yields the folder as soon as it is a mount. Its cache is removed afterwards."""
    folder, cache = cluster.folder / "mount", cluster.folder / "mount-cache"
    folder.mkdir(exist_ok=True)
    process = cluster.start("mount", [*mount, str(folder), "--cache-dir", str(cache)])
    try:
        deadline = time.monotonic() + START_SECONDS
        while not os.path.ismount(folder):
            process.check()
            if time.monotonic() > deadline:
                raise Failure(f"nothing was mounted:\n{process.last_lines()}")
            time.sleep(0.001)
        yield folder
        cluster.execute([*unmount, str(folder)])
    finally:
        process.stop()
        # For a mount that a failure has left behind.
        subprocess.run(["fusermount3", "-uzq", folder], capture_output=True)
        shutil.rmtree(cache, ignore_errors=True)


def braid_mount(cluster: Cluster, address: str) -> AbstractContextManager[Path]:
    require("fusermount3", "fuse3")
    return mounted(cluster, [cluster.braid, "mount", address], [cluster.braid, "umount"])


def require(program: str, package: str) -> None:
    if not shutil.which(program):
        raise Failure(f"there is no {program}: install {package}")


def rclone(cluster: Cluster, *arguments: str) -> list[str]:
    store = ["--s3-provider", "Other", "--s3-endpoint", f"http://{cluster.s3_address}", "--s3-env-auth"]
    return ["rclone", *store, "--s3-no-check-bucket", *arguments]


def epoch(folder: Path, seed: int) -> float:
    """Returns the files a second."""
    start, files = time.perf_counter(), counts("FILES", "20000")[0]
    paths = sorted(os.path.join(parent, name) for parent, _, names in os.walk(folder) for name in names)
    if order() == "shuffled":
        random.Random(seed).shuffle(paths)

    def read(paths: Iterable[str]) -> int:
        return sum(len(Path(path).read_bytes()) for path in paths)

    time_epoch(lambda number, count: in_threads(read, paths[number::count], counts("READERS", "16")[0]), files)
    return len(paths) / (time.perf_counter() - start)


def later_epochs(folder: Path) -> float:
    """Returns the median of epochs that are so short that the kernel drops no file from its cache."""
    return median(epoch(folder, seed) for seed in range(2, 2 + counts("ROUNDS", "3")[0]))


def order() -> str:
    chosen = os.environ.get("ORDER") or "shuffled"
    if chosen not in ("shuffled", "sorted"):
        raise Failure(f"ORDER must be shuffled or sorted, but is '{chosen}'")
    return chosen


def measure(cluster: Cluster) -> None:
    require("rclone", "rclone")
    name, lake = f"mount.{order()}", Lake(cluster)
    files = lake.commit_files()
    cluster.execute(rclone(cluster, "copy", "--transfers", "16", "--s3-no-head", str(files), RCLONE_FILES))
    os.sync()
    for latency in latencies():
        cluster.set_s3(latency_ms=latency)
        with braid_mount(cluster, "braid://lake/main/files/") as folder:
            ours = [epoch(folder, seed) for seed in range(2)]
            later = later_epochs(folder)
        epoch(files, 0)
        disk = later_epochs(files)
        with mounted(cluster, rclone(cluster, "mount", *RCLONE_MOUNT, RCLONE_FILES), ["fusermount3", "-u"]) as folder:
            theirs = [epoch(folder, seed) for seed in range(2)]
        for which, speed, other in zip(("first", "second"), ours, theirs, strict=True):
            figure(f"{name}.{latency}ms.{which}.braid", speed, "files/s")
            figure(f"{name}.{latency}ms.{which}.rclone", other, "files/s")
            figure(f"{name}.{latency}ms.{which}.to_rclone", speed / other, "x")
        figure(f"{name}.{latency}ms.disk", disk, "files/s")
        figure(f"{name}.{latency}ms.second.to_disk", ours[1] / disk, "x")
        figure(f"{name}.{latency}ms.later.braid", later, "files/s")
        figure(f"{name}.{latency}ms.later.to_disk", later / disk, "x")
