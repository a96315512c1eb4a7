"""The CPU time and wall time of `braid get` of one large object, beside s5cmd reading the same data from the bucket.

`braid put` uploads the object. The programs take turns, so a ratio is one of the same round.
Only Braid verifies a checksum.

Variables, besides those of tests/harness/cluster.py:
    BRAID, BEFORE  the program, and optionally an older one, whose command line is measured against the same server
    SIZE_MIB       256
    ROUNDS         7, of which the median counts
"""

import filecmp
import json
import os
import resource
import shutil
import statistics
import time
from pathlib import Path
from typing import NamedTuple

from harness import MIB, Cluster, Failure, figure, program, programs, run, setting

OBJECT = "braid://lake/main/large"


class Times(NamedTuple):
    cpu: float
    wall: float


def cpu_of_ended_children() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def download(cluster: Cluster, command: list[str], original: Path) -> Times:
    """Runs a command with the name of a new file as its last argument, and compares that file."""
    copy = cluster.folder / "copy"
    cpu = cpu_of_ended_children()
    start = time.perf_counter()
    cluster.execute([*command, str(copy)])
    times = Times(cpu_of_ended_children() - cpu, time.perf_counter() - start)
    if not filecmp.cmp(original, copy, shallow=False):
        raise Failure(f"{command[0]} has written other data")
    copy.unlink()
    return times


def upload(cluster: Cluster, original: Path) -> str:
    """Starts the servers and uploads the file. Returns its address in the bucket."""
    cluster.s3()
    server = cluster.up()
    cluster.variables |= server.first_key().variables() | {"BRAID_ENDPOINT": f"http://{server.grpc}"}
    cluster.execute([cluster.braid, "repo", "create", "lake"])
    cluster.execute([cluster.braid, "put", str(original), OBJECT])
    return str(json.loads(cluster.execute([cluster.braid, "stat", OBJECT, "-o", "json"]))["physical_address"])


def report(times: dict[str, list[Times]]) -> None:
    for kind in Times._fields:
        seconds = {name: [getattr(turn, kind) for turn in turns] for name, turns in times.items()}
        for name, own in seconds.items():
            figure(f"{name}.{kind}", statistics.median(own) * 1000, "ms")
            if name != "s5cmd":
                ratios = (ours / theirs for ours, theirs in zip(own, seconds["s5cmd"], strict=True))
                figure(f"{name}.{kind}.to_s5cmd", statistics.median(ratios), "x")


def main() -> None:
    s5cmd = shutil.which("s5cmd")
    if not s5cmd:
        raise Failure("s5cmd must be on the PATH")
    with Cluster(program("BRAID")) as cluster:
        original = cluster.folder / "original"
        with original.open("wb") as file:
            file.writelines(os.urandom(MIB) for _ in range(int(setting("SIZE_MIB", 256))))
        address = upload(cluster, original)
        commands = {f"{label}get": [braid, "get", OBJECT] for label, braid in programs().items()}
        commands["s5cmd"] = [s5cmd, "--endpoint-url", f"http://{cluster.s3_address}", "cp", address]
        times: dict[str, list[Times]] = {name: [] for name in commands}
        for number in range(int(setting("ROUNDS", 7))):
            for name in sorted(commands, reverse=number % 2 == 1):
                times[name].append(download(cluster, commands[name], original))
        report(times)


if __name__ == "__main__":
    run(main)
