"""Merges two versions of a CSV file of ROWS rows, and of a tenth. Times are medians of RUNS runs.

Each side changes 1 % of the rows, and replaces 0.1 % by new ones. Their edits are not adjacent, so `git merge-file`
must give the same bytes. Git and daff read local files. Braid's time is that of the whole command, and its memory is
that of a new server with its decoder. daff runs once, on the smaller file, and is ended after DAFF_SECONDS.
"""

import filecmp
import subprocess
import sys
import time
from pathlib import Path
from statistics import median

import duckdb
from harness import MIB, Cluster, Failure, Key, Server, figure, program, run, setting
from main import peak_bytes, watch_memory

PATH = "labels.csv"


def write(file: Path, rows: int, side: int = 0, label: str = "") -> None:
    """Writes the base, or side 1 or 2 with its label in the rows that it changes."""
    is_side = "true" if side else "false"
    duckdb.execute(f"""COPY (
        SELECT id, printf('images/%08x.jpg', hash(id) % 4294967296) AS image,
            if({is_side} AND i % 100 = {side * 30}, '{label}', ['cat', 'dog'][1 + i % 2]) AS label,
            hash(id, 1) % 1000 / 1000 AS score
        FROM (SELECT i, if({is_side} AND i % 1000 = {side * 100 + 7}, {rows * side} + i, i) AS id
            FROM range({rows}) t(i))
        ORDER BY i) TO '{file}' (HEADER)""")


def commit_file(cluster: Cluster, server: Server, key: Key, branch: str, file: Path) -> None:
    cluster.command(server, key, "put", str(file), f"braid://lake/{branch}/{PATH}")
    cluster.command(server, key, "commit", f"braid://lake/{branch}", "-m", "Label pictures")


def prepare_round(cluster: Cluster, server: Server, key: Key, rows: int, number: int) -> None:
    """Each round has other labels, so that no merge can reuse an earlier result."""
    for side, name in enumerate(["destination", "source"], 1):
        write(cluster.folder / f"{name}.csv", rows, side, f"{name}{number}")
        cluster.command(server, key, "branch", "create", f"braid://lake/{name}{number}")
        commit_file(cluster, server, key, f"{name}{number}", cluster.folder / f"{name}.csv")


def merge_in_braid(cluster: Cluster, server: Server, key: Key, number: int) -> float:
    began = time.monotonic()
    branches = [f"braid://lake/source{number}", f"destination{number}"]
    cluster.command(server, key, "merge", *branches, "--key", f"{PATH}=id")
    return time.monotonic() - began


def start_git(folder: Path) -> subprocess.Popen[bytes]:
    with (folder / "git.csv").open("wb") as merged:
        command = ["git", "merge-file", "--stdout", "destination.csv", "base.csv", "source.csv"]
        return subprocess.Popen(command, cwd=folder, stdout=merged)


def merge_in_git(folder: Path) -> float:
    began = time.monotonic()
    if code := start_git(folder).wait():
        raise Failure(f"git merge-file ended with {code}")
    return time.monotonic() - began


def measure_daff(folder: Path, name: str, ours: float) -> None:
    files = ["--output", "daff.csv", "base.csv", "destination.csv", "source.csv"]
    began, suffix = time.monotonic(), ""
    daff = subprocess.Popen([Path(sys.executable).with_name("daff"), "merge", "--id", "id", *files], cwd=folder)
    peak = 0
    while daff.poll() is None:
        peak = max(peak, peak_bytes(daff.pid))
        if time.monotonic() - began > setting("DAFF_SECONDS", 300):
            daff.kill()
            suffix = "_at_least"
        time.sleep(0.1)
    if daff.returncode and not suffix:
        raise Failure(f"daff ended with {daff.returncode}")
    seconds = time.monotonic() - began
    figure(f"{name}.daff{suffix}", seconds, "s")
    figure(f"{name}.daff_memory{suffix}", peak / MIB, "MiB")
    figure(f"{name}.speed_over_daff{suffix}", seconds / ours, "x")


def measure(cluster: Cluster, rows: int) -> float:
    folder, name = cluster.folder, f"row_merge.{rows}"
    write(folder / "base.csv", rows)
    server = cluster.up()
    key = server.first_key()
    cluster.command(server, key, "repo", "create", "lake")
    commit_file(cluster, server, key, "main", folder / "base.csv")
    prepare_round(cluster, server, key, rows, 0)
    server.stop()
    server = cluster.up(like=server)

    # Sampling takes processor time, so the first round is not timed.
    figure(f"{name}.file", (folder / "base.csv").stat().st_size / MIB, "MiB")
    peak = watch_memory(server.child.pid, lambda: merge_in_braid(cluster, server, key, 0))
    figure(f"{name}.memory", peak / MIB, "MiB")
    git = start_git(folder)
    figure(f"{name}.git_memory", watch_memory(git.pid, git.wait) / MIB, "MiB")

    ours, theirs = [], []
    for number in range(1, int(setting("RUNS", 3)) + 1):
        prepare_round(cluster, server, key, rows, number)
        ours.append(merge_in_braid(cluster, server, key, number))
        theirs.append(merge_in_git(folder))
        merged = folder / "braid.csv"
        cluster.command(server, key, "get", f"braid://lake/destination{number}/{PATH}", str(merged))
        if not filecmp.cmp(merged, folder / "git.csv", shallow=False):
            raise Failure("Braid and Git give different files")
        merged.unlink()
    figure(f"{name}.braid", median(ours), "s")
    figure(f"{name}.git", median(theirs), "s")
    figure(f"{name}.ratio", median(ours) / median(theirs), "x")
    return median(ours)


def main() -> None:
    rows, seconds = int(setting("ROWS", 10_000_000)), []
    for count in (rows // 10, rows):
        with Cluster(program("BRAID")) as cluster:
            seconds.append(measure(cluster, count))
            if count < rows:
                measure_daff(cluster.folder, f"row_merge.{count}", seconds[0])
    figure("row_merge.growth", seconds[1] / seconds[0], "x")


if __name__ == "__main__":
    run(main)
