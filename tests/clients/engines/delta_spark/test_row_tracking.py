"""Jobs change their own partitions of a table with deletion vectors, row tracking and column mapping.

All jobs begin at one commit, and are merged one after the other into a `main` that appends.
"""

import itertools
from typing import NamedTuple

import pytest
from harness import Failure
from spark_table import SparkTable

PROPERTIES = {
    "delta.enableDeletionVectors": "true",
    "delta.enableRowTracking": "true",
    "delta.columnMapping.mode": "name",
    # New readers then start from checkpoints that Braid has written.
    "delta.checkpointInterval": "4",
}
# Each partition begins with these texts by key, in two files.
BASE = {1: "old", 2: "old", 3: "old", 4: "old"}
NEW_KEYS = itertools.count(10)

DELETE = "DELETE FROM @table WHERE part = '{part}' AND key = 1"
UPDATE = "UPDATE @table SET text = 'updated' WHERE part = '{part}' AND key = 2"
INSERT = "INSERT INTO @table VALUES ('{part}', 5, 'new'), ('{part}', 6, 'new')"
UPDATE_INSERTED = "UPDATE @table SET text = 'updated' WHERE part = '{part}' AND key = 5"
MERGE = """
    MERGE INTO @table AS old USING (SELECT '{part}' AS part, explode(array(3, 5)) AS key, 'merged' AS text) AS new
    ON old.part = '{part}' AND old.key = new.key WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *
"""
OPTIMIZE = "OPTIMIZE @table WHERE part = '{part}'"


class Job(NamedTuple):
    statements: list
    # The new texts of its partition, and None for deleted rows.
    changes: dict
    # If there are any, the job merges `main` into itself, and then runs these.
    later_statements: tuple = ()
    main_compacts: bool = False


JOBS = {
    "delete": Job([DELETE], {1: None}),
    "update": Job([UPDATE], {2: "updated"}),
    "merge": Job([MERGE], {3: "merged", 5: "merged"}),
    "optimize": Job([OPTIMIZE], {}),
    "insert-optimize": Job([INSERT, OPTIMIZE], {5: "new", 6: "new"}),
    "take-in-main": Job([INSERT, DELETE], {1: None, 2: "updated", 5: "new", 6: "new"}, later_statements=(UPDATE,)),
    "update-compacted": Job([UPDATE], {2: "updated"}, main_compacts=True),
}


class Tracked(NamedTuple):
    text: str
    id: int
    version: int


def read(table, ref):
    """Returns the rows by partition and key. Neither these nor the ids may occur twice."""
    found = table.sql(ref, "SELECT part, key, text, _metadata.row_id, _metadata.row_commit_version FROM @table")
    rows = {(part, key): Tracked(*rest) for part, key, *rest in found}
    assert len(rows) == len(found), f"{ref} has a key twice: {found}"
    assert len({row.id for row in rows.values()} - {None}) == len(found), f"{ref} has an id twice: {rows}"
    return rows


def texts(rows):
    return {key: row.text for key, row in rows.items()}


def check_ids_are_stable(before, after):
    kept = before.keys() & after.keys()
    assert {key: after[key].id for key in kept} == {key: before[key].id for key in kept}


def check_versions_tell_the_changes(before, after):
    """An incremental consumer reads the rows whose version is above all that it has seen."""
    seen = max(row.version for row in before.values())
    changed = {key for key, _ in texts(after).items() - texts(before).items()}
    assert {key for key, row in after.items() if row.version > seen} == changed


def append_to_main(table):
    """Returns the texts of the new rows."""
    rows = {("main", next(NEW_KEYS)): "appended" for _ in range(3)}
    values = ", ".join(f"('{part}', {key}, '{text}')" for (part, key), text in rows.items())
    table.write("main", f"INSERT INTO @table VALUES {values}")
    return rows


@pytest.fixture(scope="module")
def table(spark, server):
    table = SparkTable(spark, server.create_repository("tracked"))
    table.create("(part string, key int, text string) USING delta PARTITIONED BY (part)", PROPERTIES)
    for keys in (1, 2), (3, 4):
        values = ", ".join(f"('{part}', {key}, '{BASE[key]}')" for part in JOBS for key in keys)
        table.write("main", f"INSERT INTO @table VALUES {values}")
    table.lake.tag("base")
    append_to_main(table)
    return table


def run_job(table, name):
    job = JOBS[name]
    table.lake.branch(name, "base")
    table.write(name, *(statement.format(part=name) for statement in job.statements))
    if job.later_statements:
        table.merge("main", name)
        table.write(name, *(statement.format(part=name) for statement in job.later_statements))
        append_to_main(table)
    if job.main_compacts:
        table.write("main", OPTIMIZE.format(part=name))


@pytest.mark.parametrize("name", JOBS)
def test_a_job_is_merged_and_reverted(table, name):
    run_job(table, name)
    before = read(table, "main")
    commit = table.merge(name)
    assert table.lake.combined(commit) == ["events/"]
    appended = append_to_main(table)

    after = read(table, "main")
    wanted = texts(before) | appended | {(name, key): text for key, text in JOBS[name].changes.items()}
    assert texts(after) == {key: text for key, text in wanted.items() if text}
    check_ids_are_stable(before, after)
    check_versions_tell_the_changes(before, after)

    table.lake.branch(f"undo-{name}")
    table.revert_merge(commit, f"undo-{name}")
    reverted = read(table, f"undo-{name}")
    assert texts(reverted) == texts(before) | appended
    check_ids_are_stable(after | before, reverted)


def test_a_job_that_updated_its_own_new_rows_is_refused(table):
    """Its data file then holds an id that `main` has given to another row, and a merge writes no data files."""
    table.lake.branch("insert-update", "base")
    table.write("insert-update", INSERT.format(part="own"), UPDATE_INSERTED.format(part="own"))
    with pytest.raises(Failure, match="row ids"):
        table.merge("insert-update")


def test_ids_outlast_the_next_writes_of_main(table):
    before = read(table, "main")
    table.write("main", "UPDATE @table SET text = 'again' WHERE key = 5", "OPTIMIZE @table")
    appended = append_to_main(table)
    after = read(table, "main")
    assert texts(after) == texts(before) | {key: "again" for key in before if key[1] == 5} | appended
    check_ids_are_stable(before, after)
    table.lake.run("fsck", table.lake.name, "--data")
