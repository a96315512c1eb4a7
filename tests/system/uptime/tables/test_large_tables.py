"""A merge or a diff of one file in a large table finishes within the memory limit, or is refused. It is never killed.

Variables:
    FILES       in each table: 150000. Up to this size, nothing may be refused.
    STATISTICS  the number of columns with statistics: 32
"""

import re
import shutil
import time

import pytest
from harness import Failure
from harness.cgroup import peak_mebibytes
from lakes import start
from large_delta import DeltaCheckpoint, DeltaVersions
from large_iceberg import Iceberg
from shape import FILES

DELTA = [DeltaVersions, DeltaCheckpoint]
ALWAYS_FINISHES = 150_000
REFUSAL_CPU_SECONDS = 30
# A branch for each of these methods begins at the tag `base`.
CHANGES = ("append", "remove", "remove_without_partition", "change_cell")


@pytest.fixture(scope="module", params=[*DELTA, Iceberg])
def table(request, module_cluster):
    """A server without a limit writes it, and is then stopped."""
    lake = start(module_cluster)
    table = request.param(lake)
    table.create()
    lake.tag("base", lake.commit("main"))
    for change in CHANGES:
        if write := getattr(table, change, None):
            lake.branch(change, "base")
            write(change)
            lake.commit(change)
    lake.node.stop()
    yield table
    shutil.rmtree(module_cluster.folder / "data")


@pytest.fixture
def cluster(module_cluster):
    return module_cluster


@pytest.fixture
def run(request, table, cluster, cgroup, notes):
    """Starts a server with the limit and with empty caches. Returns a function that runs a command and measures it."""
    stopped = table.lake.node
    data = ["--data", str(cluster.folder / "data")]
    server = cluster.server("up", *data, grpc=stopped.grpc, http=stopped.http, prefix=cgroup.prefix)

    def run(*command):
        """Returns its output, or None after a refusal that is allowed."""
        began, cpu_before = time.monotonic(), server.cpu_seconds()
        try:
            code, said = 0, table.lake.run(*command)
        except Failure as failure:
            code, said = re.search(r"(?s) ended with (-?\d+): (.*)", str(failure)).groups()
        assert cgroup.kills() == 0, "the server was killed"
        cpu_seconds, is_finished = server.cpu_seconds() - cpu_before, int(code) in (0, 4)
        notes.append(
            f"{request.node.name}, {FILES} files: {time.monotonic() - began:.1f} s, {cpu_seconds:.1f} CPU s, "
            f"peak of {peak_mebibytes(server)} MiB; {'finished' if is_finished else f'refused: {said}'}"
        )
        if not is_finished:
            assert FILES > ALWAYS_FINISHES, said
            assert re.search("memory|limit|more than|too large", said), said
            assert cpu_seconds < REFUSAL_CPU_SECONDS
        return said if is_finished else None

    return run


def merge_into_an_append(table, run, change):
    branch = f"after-{change}"
    table.lake.branch(branch, "append")
    if run("merge", table.lake.address(change), branch, "--tables", "combine") is None:
        assert table.lake.head(branch) == table.lake.head("append")
    else:
        table.check_first_file_is_removed(branch)


def test_a_removal_is_merged(table, run):
    merge_into_an_append(table, run, "remove")


@pytest.mark.parametrize("table", DELTA, indirect=True)
def test_a_removal_without_partition_values_is_merged(table, run):
    """Only the whole log tells the partition of this file."""
    merge_into_an_append(table, run, "remove_without_partition")


def test_a_changed_cell_is_found(table, run):
    address = f"{table.lake.address('base')}/{table.path}"
    if said := run("diff", address, "change_cell", "--rows", "--key", "key"):
        assert "column_0: 1234567 -> 7" in said
        assert re.search(r"^(0 rows added, 0 removed, 1|1 row) changed", said, re.MULTILINE), said
