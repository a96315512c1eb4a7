"""The CPU time that PostgreSQL spends on a call of Braid, and on one of lakeFS. `benches/load/race` starts the servers.

The arguments are those of `braid-bench run`, without targets and times. The targets take turns. A turn is a very
short run and a long one, whose difference leaves out the preparation.

Variables:
    BRAID_TARGET, LAKEFS_TARGET  the addresses for --target
    BRAID_BENCH, POSTGRES_PID, ROUNDS, SECONDS_EACH
"""

import contextlib
import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import Failure, counts, figure, program, run, setting


def read_database_seconds() -> float:
    """Returns the CPU time of PostgreSQL's first process and of its children, those that have ended included."""
    ticks, first = 0, os.environ["POSTGRES_PID"]
    for stat in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            fields = stat.read_text().rpartition(") ")[2].split()
            if first in (stat.parent.name, fields[1]):
                ticks += sum(map(int, fields[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def measure_run(target: str, workload: str, options: list[str]) -> tuple[float, int]:
    """Returns the database's seconds, and the number of calls."""
    address = os.environ[f"{target.upper()}_TARGET"]
    with tempfile.NamedTemporaryFile(suffix=".json") as results:
        command = [program("BRAID_BENCH"), "run", workload, f"--target={target}={address}", f"--json={results.name}"]
        if target == "lakefs":
            command.append("--namespace=lakefs=s3://braid.local/lakefs-bench")
        before = read_database_seconds()
        subprocess.run([*command, "--rounds=1", *options], check=True, stdout=subprocess.DEVNULL)
        used = read_database_seconds() - before
        [turn] = json.loads(Path(results.name).read_text())["workloads"][0]["targets"][0]["rounds"]
    if turn["failed"]:
        raise Failure(f"calls of {workload} failed: {turn['errors']}")
    return used, turn["calls"]


def measure_turn(target: str, workload: str, options: list[str]) -> float:
    """Returns the database's milliseconds for each call."""
    short, long = (
        measure_run(target, workload, [*options, "--warm-up=0.01", f"--seconds={seconds}"])
        for seconds in (0.05, setting("SECONDS_EACH", 5))
    )
    return 1000 * (long[0] - short[0]) / (long[1] - short[1])


def main() -> None:
    workloads, *options = sys.argv[1:]
    targets = ("braid", "lakefs")
    for workload in workloads.split(","):
        # The first round also fills the repositories.
        _, *rounds = (
            {target: measure_turn(target, workload, options) for target in targets}
            for _ in range(1 + counts("ROUNDS", "3")[0])
        )
        times = {target: statistics.median(each[target] for each in rounds) for target in targets}
        for target, milliseconds in times.items():
            figure(f"postgres.cpu.{workload}.{target}", milliseconds, "ms")
        figure(f"postgres.cpu.{workload}.lakefs_to_braid", times["lakefs"] / times["braid"], "x")


if __name__ == "__main__":
    run(main)
