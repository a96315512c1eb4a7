"""fsspec's calls on Braid and on s3fs, over the same local S3, in one process.

`s3fs` has its default of 10 connections, and `s3fs_wide` has as many as Braid may use. Neither keeps listings from one
call to the next. Braid transfers to and from a branch with uncommitted changes, and lists the same files before and
after their commit.
"""

import os
import shutil
import time
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from statistics import median
from typing import Any

import fsspec
from harness import Cluster, Failure, counts, figure
from harness.cluster import BUCKET, S3_LOGIN
from lake import Lake, latencies

import braid
from braid.filesystem import BraidFileSystem

SMALL_BYTES = 16 << 10
LARGE_FILES = 4
WIDE_CONNECTIONS = 128


@dataclass(frozen=True)
class Side:
    name: str
    fs: Any
    root: str


class Timings:
    """The milliseconds on the clock and on this process's CPU, for each call and side."""

    def __init__(self) -> None:
        self._runs: defaultdict[str, defaultdict[str, list[tuple[float, float]]]] = defaultdict(
            lambda: defaultdict(list)
        )

    def time_call(self, call: str, side: Side, work: Callable[[], Any]) -> Any:
        side.fs.invalidate_cache()
        start, cpu = time.perf_counter(), time.process_time()
        result = work()
        self._runs[call][side.name].append(((time.perf_counter() - start) * 1000, (time.process_time() - cpu) * 1000))
        return result

    def print_figures(self, latency: int, files: str) -> None:
        for call, sides in self._runs.items():
            name = f"fsspec.{latency}ms.{files}.{call}"
            clock = {side: median(ms for ms, _ in runs) for side, runs in sides.items()}
            for side, runs in sides.items():
                figure(f"{name}.{side}", clock[side], "ms")
                figure(f"{name}.{side}.cpu", median(cpu for _, cpu in runs), "ms")
            for own in (side for side in sides if side.startswith("braid")):
                for peer in (side for side in sides if side.startswith("s3fs")):
                    figure(f"{name}.{own}.to_{peer}", clock[peer] / clock[own], "x")


def connect_sides(lake: Lake) -> list[Side]:
    def connect_s3fs(**config: int) -> Any:
        return fsspec.filesystem(
            "s3",
            key=S3_LOGIN["AWS_ACCESS_KEY_ID"],
            secret=S3_LOGIN["AWS_SECRET_ACCESS_KEY"],
            endpoint_url=f"http://{lake.cluster.s3_address}",
            config_kwargs={"region_name": S3_LOGIN["AWS_REGION"], "proxies": {}, **config},
        )

    client = braid.Client(f"http://{lake.node.grpc}", access_key_id=lake.key.id, secret_access_key=lake.key.secret)
    sides = [
        Side("braid", BraidFileSystem(client), "lake/main"),
        Side("s3fs", connect_s3fs(), f"{BUCKET}/s3fs"),
        Side("s3fs_wide", connect_s3fs(max_pool_connections=WIDE_CONNECTIONS), f"{BUCKET}/wide"),
    ]
    for side in sides:
        side.fs.pipe(f"{side.root}/connected", b"x")
    return sides


def write_partitions(folder: Path, files: int, size: int) -> None:
    """Ten files share a directory, and ten directories the one above."""
    for number in range(files):
        file = folder / f"year={number // 1000}/month={number // 100 % 10}/day={number // 10 % 10}/{number}.bin"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(os.urandom(size))


def time_transfers(timings: Timings, side: Side, source: Path, directory: str) -> None:
    fs, copy = side.fs, source.with_name("copy")
    timings.time_call("put", side, lambda: fs.put(str(source), directory, recursive=True))
    timings.time_call("get", side, lambda: fs.get(directory, str(copy), recursive=True))
    files = {str(file.relative_to(source)): file.read_bytes() for file in source.rglob("*.bin")}
    read = timings.time_call("cat", side, lambda: fs.cat([f"{directory}/{name}" for name in files]))
    if any(not (copy / name).read_bytes() == read[f"{directory}/{name}"] == data for name, data in files.items()):
        raise Failure(f"{side.name} has returned other data than it was given")
    shutil.rmtree(copy)


def time_listings(timings: Timings, side: Side, directory: str, files: int) -> None:
    searches = {
        "glob": lambda: side.fs.glob(f"{directory}/*/*/*/*.bin"),
        "glob_any_depth": lambda: side.fs.glob(f"{directory}/**/*.bin"),
        "walk": lambda: [name for _, _, names in side.fs.walk(directory) for name in names],
    }
    for call, search in searches.items():
        if (found := len(timings.time_call(call, side, search))) != files:
            raise Failure(f"{call} of {side.name} has found {found} files of {files}")


def measure_input(lake: Lake, sides: list[Side], latency: int, files: int, size: int) -> None:
    source, timings = Path(lake.cluster.folder, "source"), Timings()
    write_partitions(source, files, size)
    own, plain, _wide = sides
    for number in range(counts("ROUNDS", "3")[0]):
        directory = f"{latency}-{files}-{size}-{number}"
        for side in sides:
            time_transfers(timings, side, source, f"{side.root}/{directory}")
        if size == SMALL_BYTES:
            time_listings(timings, Side("braid_uncommitted", own.fs, own.root), f"{own.root}/{directory}", files)
            lake.main.commit("Add the files")
            for side in (own, plain):
                time_listings(timings, side, f"{side.root}/{directory}", files)
        for side in sides[1:]:
            side.fs.rm(f"{side.root}/{directory}", recursive=True)
    shutil.rmtree(source)
    timings.print_figures(latency, f"{files}x{size >> 10}KiB")


def measure(cluster: Cluster) -> None:
    lake = Lake(cluster)
    sides = connect_sides(lake)
    for latency in latencies():
        cluster.set_s3(latency_ms=latency)
        for files in counts("FOLDERS", "10 200 2000"):
            measure_input(lake, sides, latency, files, SMALL_BYTES)
        measure_input(lake, sides, latency, LARGE_FILES, counts("LARGE_MIB", "32")[0] << 20)
