"""The time and the memory of `braid migrate`, from a lakeFS on PostgreSQL into a data folder.

The commits and the uncommitted changes are spread evenly over the repositories; fill.py says how they are made. After
the first pass, the last pass runs three times, each on its own copy of Braid's data folder: after an upload to 3 of
the repositories, with --lakefs-database and without it, and after an upload to all. Its time is the pause, and its
share is that time divided by the first pass's. The memory is the command's peak resident size.

Variables, besides those of tests/harness/cluster.py:
    BRAID, LAKEFS  the programs
    REPOSITORIES   100
    COMMITS        100000, in all repositories together
    CHANGES        100000, likewise
    DIVISORS       "10 1": each is one run, with those three numbers divided by it
    LATENCY_MS     0, the median latency of S3 during the passes
"""

import json
import os
import shutil
import time
from pathlib import Path
from typing import Any

from fill import REAL_COMMITS, call, fill
from harness import MIB, Cluster, Failure, LakeFs, Postgres, counts, figure, program, run
from harness.lakefs import SECRET_KEY

FEW = 3


def measure(cluster: Cluster, lakefs: LakeFs, data: Path, options: list[str], name: str) -> tuple[float, Any]:
    """Runs one pass, prints its figures, and returns its seconds and its last JSON document."""
    command = [cluster.braid, "migrate", "--from", lakefs.url, "--kv-dump", "kv.json", "--data", str(data)]
    began = time.monotonic()
    process = cluster.start(name, [*command, *options, "--yes", "-o", "json"])
    _, status, usage = os.wait4(process.pid, 0)
    seconds = time.monotonic() - began
    if status != 0:
        raise Failure(f"{name} has failed:\n{process.last_lines()}")
    figure(f"{name}.time", seconds, "s")
    figure(f"{name}.cpu", usage.ru_utime + usage.ru_stime, "s")
    figure(f"{name}.memory", usage.ru_maxrss * 1024 / MIB, "MiB")
    return seconds, json.loads([line for line in process.printed().splitlines() if line.startswith("{")][-1])


def migrate(repositories: int, commits: int, changes: int) -> None:
    if commits < repositories * REAL_COMMITS:
        raise Failure(f"COMMITS must be at least {REAL_COMMITS} times REPOSITORIES")
    prefix = f"migration.{repositories}-repositories"
    names = [f"lake{number:04}" for number in range(repositories)]
    commits_each, changes_each = commits // repositories, changes // repositories
    with Cluster(program("BRAID")) as cluster:
        cluster.s3()
        cluster.variables["LAKEFS_AUTH_ENCRYPT_SECRET_KEY"] = SECRET_KEY
        postgres = Postgres(cluster)
        lakefs = LakeFs(cluster, {"logging.level": "ERROR"}, postgres=postgres)
        began = time.monotonic()
        fill(lakefs, postgres, names, commits_each, changes_each)
        lakefs.dump_kv(cluster.folder / "kv.json")
        figure(f"{prefix}.commits", commits_each * repositories, "commits")
        figure(f"{prefix}.changes", changes_each * repositories, "changes")
        figure(f"{prefix}.fill.time", time.monotonic() - began, "s")
        cluster.set_s3(latency_ms=counts("LATENCY_MS", "0", least=0)[0])

        first, database = cluster.folder / "first", ["--lakefs-database", f"{postgres.url}?sslmode=disable"]
        first_seconds, _ = measure(cluster, lakefs, first, ["--first-pass", *database], f"{prefix}.first-pass")
        for case, changed, options in [
            ("few-changed", names[:FEW], database),
            ("few-changed-without-database", names[:FEW], []),
            ("all-changed", names, database),
        ]:
            for name in changed:
                call(lakefs, f"/{name}/branches/main/objects?path=late", case.encode())
            data, pause = shutil.copytree(first, cluster.folder / case), f"{prefix}.pause.{case}"
            seconds, result = measure(cluster, lakefs, data, ["--last-pass", *options], pause)
            figure(f"{pause}.share", 100 * seconds / first_seconds, "%")
            if result["uncommitted_changes"] != changes_each * repositories + len(changed):
                raise Failure(f"the last pass has not verified all changes: {result}")
            if result["read"] != (len(changed) if options else repositories):
                raise Failure(f"the last pass has read other repositories than expected: {result}")


def main() -> None:
    sizes = [counts(*size)[0] for size in [("REPOSITORIES", "100"), ("COMMITS", "100000"), ("CHANGES", "100000")]]
    for divisor in counts("DIVISORS", "10 1"):
        migrate(*(max(size // divisor, 1) for size in sizes))


if __name__ == "__main__":
    run(main)
