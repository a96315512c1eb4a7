"""The time and peak memory of folder transfers by the command line and by Python, beside s5cmd on the same bucket.

The programs take turns, so a ratio is one of the same round. Only Braid verifies checksums and stages the uploads, for
which its server asks the store about each. Python's time does not include its start.

Variables, besides those of tests/harness/cluster.py:
    BRAID, BEFORE  the program, and optionally an older one, whose command line is measured against the same server
    FILES          10000
    SIZE_KIB       8
    LATENCY_MS     30, the median of the store
    ROUNDS         3, of which the median counts
"""

import filecmp
import os
import shlex
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

from harness import BUCKET, Cluster, Failure, figure, program, programs, run, setting

PACKAGE = Path(__file__).parents[2] / "clients/python/src"
PYTHON = """
import braid, sys, time
main, start = braid.Client().repository("lake").branch("main"), time.perf_counter()
getattr(main, sys.argv[1])(*sys.argv[2:])
print(time.perf_counter() - start)
"""


class Cost(NamedTuple):
    wall: float
    cpu: float
    memory: float


UNITS = {"wall": "ms", "cpu": "ms", "memory": "MiB"}


def measure(cluster: Cluster, command: list[str]) -> Cost:
    output = cluster.folder / "output"
    variables = cluster.variables | {"PYTHONPATH": str(PACKAGE)}
    start = time.perf_counter()
    with output.open("w") as file:
        process = subprocess.Popen(command, env=variables, cwd=cluster.folder, stdout=file, stderr=file)
        _, status, usage = os.wait4(process.pid, 0)
    wall, process.returncode = time.perf_counter() - start, os.waitstatus_to_exitcode(status)
    if process.returncode:
        raise Failure(f"`{shlex.join(command)}` ended with {process.returncode}: {output.read_text()[-2000:]}")
    if PYTHON in command:
        wall = float(output.read_text().split()[-1])
    return Cost(wall * 1000, (usage.ru_utime + usage.ru_stime) * 1000, usage.ru_maxrss / 1024)


def commands(cluster: Cluster, s5cmd: str, directory: str) -> dict[str, dict[str, list[str]]]:
    """Returns, for each program, the commands that upload the folder `up` and download it again as `down`."""
    found = {}
    for label, braid in programs().items():
        address = f"braid://lake/main/{directory}/{label}braid/"
        found[f"{label}braid"] = {"put": [braid, "put", "up", address], "get": [braid, "get", address, "down"]}
    python, path = [sys.executable, "-c", PYTHON], f"{directory}/python/"
    found["python"] = {"put": [*python, "upload", "up", path], "get": [*python, "download", path, "down"]}
    copy, address = [s5cmd, "--endpoint-url", f"http://{cluster.s3_address}", "cp"], f"s3://{BUCKET}/{directory}/"
    found["s5cmd"] = {"put": [*copy, "up/", address], "get": [*copy, f"{address}*", "down/"]}
    return found


def write_files(folder: Path) -> list[str]:
    names = [f"{number % 16}/{number}.bin" for number in range(int(setting("FILES", 10_000)))]
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        # A child's peak memory is at least that of this process, so no file is in memory as a whole.
        with (folder / name).open("wb") as file:
            file.writelines(os.urandom(1024) for _ in range(int(setting("SIZE_KIB", 8))))
    return names


def report(costs: dict[tuple[str, str], list[Cost]]) -> None:
    for (verb, name), turns in sorted(costs.items()):
        for kind, unit in UNITS.items():
            figure(f"{verb}.{name}.{kind}", statistics.median(getattr(turn, kind) for turn in turns), unit)
        if name != "s5cmd":
            ratios = (ours.wall / theirs.wall for ours, theirs in zip(turns, costs[verb, "s5cmd"], strict=True))
            figure(f"{verb}.{name}.wall.to_s5cmd", statistics.median(ratios), "x")


def main() -> None:
    s5cmd = shutil.which("s5cmd")
    if not s5cmd:
        raise Failure("s5cmd must be on the PATH")
    with Cluster(program("BRAID")) as cluster:
        up, down = cluster.folder / "up", cluster.folder / "down"
        names = write_files(up)
        cluster.s3(latency_ms=setting("LATENCY_MS", 30))
        server = cluster.up()
        cluster.variables |= server.first_key().variables() | {"BRAID_ENDPOINT": f"http://{server.grpc}"}
        cluster.execute([cluster.braid, "repo", "create", "lake"])
        costs: dict[tuple[str, str], list[Cost]] = {}
        for number in range(int(setting("ROUNDS", 3))):
            for name, steps in sorted(commands(cluster, s5cmd, f"round-{number}").items(), reverse=number % 2 == 1):
                for verb, command in steps.items():
                    costs.setdefault((verb, name), []).append(measure(cluster, command))
                if filecmp.cmpfiles(up, down, names, shallow=False)[0] != names:
                    raise Failure(f"{name} has written other data")
                shutil.rmtree(down)
        report(costs)


if __name__ == "__main__":
    run(main)
