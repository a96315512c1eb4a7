"""Table merges together with protection, pull requests, required checks, path permissions, GC and backups."""

import json
from dataclasses import replace

import pytest
from harness import Failure
from lakes import start
from table_model.delta import Delta
from table_model.iceberg import Iceberg
from table_model.state import Row, State

# This seed gives Delta a checkpoint every three versions.
SEED = 2

pytestmark = pytest.mark.parametrize("kind", [Iceberg, Delta])


def append(table, branch, n):
    table.append(branch, 1, State(rows=frozenset([Row(n, n, "mon", ())])).arrow())
    return table.lake.commit(branch)


def read(table, ref="main"):
    (agreed,) = {tuple(sorted(row["n"] for row in rows)) for rows in table.read(ref).values()}
    return list(agreed)


def diverge(table):
    """Leaves rows 1 and 2 on a protected `main`, and rows 1 and 3 on `job`."""
    lake = table.lake
    append(table, "main", 1)
    lake.branch("job")
    append(table, "main", 2)
    append(table, "job", 3)
    lake.run("repo", "options", lake.name, "--tables", "combine")
    lake.run("repo", "protect", lake.name, "main")
    return table


@pytest.fixture
def table(lake, duck, kind):
    return diverge(kind(lake, duck, SEED))


def require(lake, **check):
    file = lake.cluster.folder / "checks.json"
    file.write_text(json.dumps({"checks": [{"name": "rule", "branches": ["main"], **check}]}))
    lake.run("check", "set", lake.name, str(file))


@pytest.mark.parametrize("check", ["approvals", "status"])
def test_a_pull_request_is_up_to_date_once_it_has_taken_in_main(lake, table, check):
    name = f"reviewer-of-{lake.name}"
    reviewer = lake.create_user(name, "writer")
    require(lake, type=check, users=[name], up_to_date=True, **({"status": "tests"} if check == "status" else {}))
    (pull,) = lake.json("pr", "create", lake.address("job"), "main", "--title", "Append")

    def approve_and_merge():
        reviewer.run("pr", "approve", lake.address(pull["id"]))
        reviewer.run("check", "report", lake.address(lake.head("job")), "tests", "success")
        lake.run("pr", "merge", lake.address(pull["id"]))

    with pytest.raises(Failure, match="rule"):
        approve_and_merge()
    lake.merge("main", "job")
    approve_and_merge()
    assert read(table) == [1, 2, 3]


@pytest.mark.parametrize("check", ["append_only", "max_deleted"])
def test_a_check_passes_merged_appends_and_refuses_their_revert(lake, table, check):
    require(lake, type=check, **({"percent": 1} if check == "max_deleted" else {}))
    for n in (4, 5, 6, 7):
        lake.merge("main", "job")
        append(table, "job", n)
        merged = lake.merge("job")
    lake.branch("undo")
    lake.run("revert", lake.address("undo"), merged, "--parent", "1")
    with pytest.raises(Failure, match="rule"):
        lake.run("merge", lake.address("undo"), "main")
    assert read(table) == [*read(table, "undo"), 7] == [1, 2, 3, 4, 5, 6, 7]


def test_a_rollback_of_a_table_passes_checks_and_is_made_once(lake, table):
    good = lake.head("main")
    lake.merge("job")
    require(lake, type="append_only")
    with pytest.raises(Failure, match="rule"):
        lake.run("branch", "rollback", lake.address("main"), good)
    require(lake, type="append_only", paths=["other/"])
    lake.run("branch", "rollback", lake.address("main"), good)
    assert read(table) == [1, 2]
    with pytest.raises(Failure, match="changes nothing"):
        lake.run("branch", "rollback", lake.address("main"), good)


def test_only_a_writer_of_the_table_merges_it(lake, table):
    owner = lake.create_user(f"owner-in-{lake.name}", "writer", "--path", table.path)
    other = lake.create_user(f"other-in-{lake.name}", "writer", "--path", "other/")
    for source, branch in (("main", "job"), ("job", "main")):
        with pytest.raises(Failure, match=": 40[13] "):
            other.merge(source, branch)
        owner.merge(source, branch)
    assert read(table) == [1, 2, 3]


def test_a_backup_keeps_the_files_that_merges_wrote(cluster, duck, kind):
    cluster.s3()
    lake = start(cluster)
    table = diverge(kind(lake, duck, SEED))
    lake.merge("main", "job")
    lake.merge("job")
    (backup,) = lake.json("backup")
    table.compact("job")
    table.expire("job")
    lake.commit("job")
    lake.merge("job")
    lake.collect()
    lake.node.stop()

    cluster.execute([cluster.braid, "backup", "restore", backup["location"], "--data", "restored"])
    node = cluster.node("--data", str(cluster.folder / "restored"), like=lake.node)
    table.lake = lake = replace(lake, node=node, gateway=node)
    lake.run("backup", "take-over", "--yes")
    append(table, "job", 4)
    lake.merge("job")
    lake.collect()
    assert read(table) == [1, 2, 3, 4]
