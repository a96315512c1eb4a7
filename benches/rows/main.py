"""Compares two Parquet files of ROWS rows with 1 % changed, and two of a tenth. Times are medians of RUNS runs.

DuckDB reads local files, and must give the same counts and statistics. Its join relies on unique keys, and it collects
no examples. Braid's time is that of the whole command, and its memory is that of a new server with its decoder.
"""

import json
import re
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from pathlib import Path
from statistics import median
from typing import Any

import duckdb
from harness import MIB, Cluster, Failure, Key, Server, figure, program, run, setting

COLUMNS = ["id", "customer", "status", "price", "weight", "ordered"]
ADDRESS = "braid://lake/main/orders.parquet"
DIFFERENT = 4


def write(file: Path, rows: int, raise_by: int) -> None:
    duckdb.execute(f"""COPY (
        SELECT i AS id, 'customer-' || hash(i, 1) % 1000000 AS customer, ['new', 'paid', 'sent'][1 + i % 3] AS status,
            (hash(i, 2) % 100000 / 100 + if(i % 100 = 37, {raise_by}, 0))::DECIMAL(12, 2) AS price,
            if(i % 50 = 0, NULL, hash(i, 3) % 1000000 / 7) AS weight, TIMESTAMP '2026-01-01' + to_seconds(i) AS ordered
        FROM range({rows}) t(i)) TO '{file}'""")


def by_duckdb(before: Path, after: Path) -> list[float]:
    differs = [f"b.{name} IS DISTINCT FROM a.{name}" for name in COLUMNS]
    tests = ["b.id IS NULL", "a.id IS NULL", "a.id = b.id", *(f"a.id = b.id AND {test}" for test in differs)]
    counts = ", ".join(f"count(*) FILTER ({test})" for test in tests)
    statistics = ", ".join(f"count(*) - count({name}), min({name}), max({name})" for name in COLUMNS)
    with duckdb.connect() as db:
        joined = f"'{before}' b FULL JOIN '{after}' a ON a.id = b.id WHERE {' OR '.join(differs)}"
        answer = list(db.execute(f"SELECT {counts} FROM {joined}").fetchall()[0])
        for file in (before, after):
            found = db.execute(f"SELECT {statistics} FROM '{file}'").fetchall()[0]
            answer += [*found[::3], float(found[3 * COLUMNS.index("price") + 2])]
    return answer


def answer_in(diff: dict[str, Any]) -> list[float]:
    columns = diff["columns"]
    answer = [diff["added"], diff["removed"], diff["changed"], *(column["changed_cells"] for column in columns)]
    for side in ("before", "after"):
        answer += [*(column[side]["nulls"] for column in columns), float(columns[COLUMNS.index("price")][side]["max"])]
    return answer


def peak_bytes(pid: int) -> int:
    """Returns the sum of the peaks of resident memory of a process and of its running children."""
    total = 0
    for file in Path("/proc").glob("[0-9]*/status"):
        with suppress(OSError):
            if re.search(rf"^P?Pid:\s+{pid}$", status := file.read_text(), re.MULTILINE):
                total += sum(int(kib) << 10 for kib in re.findall(r"VmHWM:\s+(\d+)", status))
    return total


def by_braid(cluster: Cluster, server: Server, key: Key) -> list[float]:
    command = [cluster.braid, "diff", ADDRESS, "--rows", "--key", "id", "--output", "json"]
    variables = cluster.variables | key.variables() | {"BRAID_ENDPOINT": server.endpoint}
    ended = subprocess.run(command, env=variables, capture_output=True, text=True)
    if ended.returncode != DIFFERENT:
        raise Failure(f"the diff ended with {ended.returncode}: {ended.stderr}{ended.stdout[-2000:]}")
    return answer_in(json.loads(ended.stdout))


def watch_memory(pid: int, work: Callable[[], object]) -> int:
    """Returns the peak of a process and its children while the work lasts. Sampling takes processor time."""
    with ThreadPoolExecutor(1) as pool:
        task, peak = pool.submit(work), 0
        while wait([task], timeout=0.01).not_done:
            peak = max(peak, peak_bytes(pid))
        task.result()
    return peak


def measure(cluster: Cluster, rows: int) -> float:
    before, after = cluster.folder / "before.parquet", cluster.folder / "after.parquet"
    write(before, rows, 0)
    write(after, rows, 1)
    server = cluster.up()
    key = server.first_key()
    cluster.command(server, key, "repo", "create", "lake")
    cluster.command(server, key, "put", str(before), ADDRESS)
    cluster.command(server, key, "commit", "braid://lake/main", "-m", "Add orders")
    cluster.command(server, key, "put", str(after), ADDRESS)
    server.stop()
    server = cluster.up(like=server)

    name, ours, theirs = f"row_diff.{rows}", [], []
    figure(f"{name}.file", before.stat().st_size / MIB, "MiB")
    figure(f"{name}.memory", watch_memory(server.child.pid, lambda: by_braid(cluster, server, key)) / MIB, "MiB")
    for _ in range(int(setting("RUNS", 3))):
        began = time.monotonic()
        found = by_braid(cluster, server, key)
        ours.append(time.monotonic() - began)
        expected = by_duckdb(before, after)
        theirs.append(time.monotonic() - began - ours[-1])
        if found != expected:
            raise Failure(f"Braid finds {found}, and DuckDB {expected}")
    figure(f"{name}.braid", median(ours), "s")
    figure(f"{name}.duckdb", median(theirs), "s")
    figure(f"{name}.ratio", median(ours) / median(theirs), "x")
    return median(ours)


def main() -> None:
    rows, seconds = int(setting("ROWS", 10_000_000)), []
    for count in (rows // 10, rows):
        with Cluster(program("BRAID")) as cluster:
            seconds.append(measure(cluster, count))
    figure("row_diff.growth", seconds[1] / seconds[0], "x")


if __name__ == "__main__":
    run(main)
