"""pyiceberg with the catalogs of branches, tags and commits."""

import pyarrow
import pytest
from engines import SCHEMA, TABLE, append, catalog, create, data_files, load, read, rows, stored
from pyiceberg.exceptions import BadRequestError, ForbiddenError


def test_a_table_outlives_the_branch_that_it_was_written_on(lake):
    lake.branch("dev")
    dev = catalog(lake, "dev")
    dev.create_namespace("db")
    dev.create_table(TABLE, SCHEMA).append(rows(1, 2))
    lake.commit("dev")
    assert not catalog(lake).table_exists(TABLE)

    lake.merge("dev")
    lake.rest("DELETE", "branches/dev")
    lake.collect()
    append(lake, "main", 3)
    assert read(lake) == [1, 2, 3]


def test_a_staged_table_appears_with_its_rows(lake):
    main = catalog(lake)
    main.create_namespace("db")
    with main.create_table_transaction(TABLE, SCHEMA) as creation:
        creation.append(rows(1))
        assert main.list_tables("db") == []
    assert read(lake) == [1]


def test_a_renamed_table_keeps_its_rows_and_its_old_name_on_other_branches(lake):
    create(lake, 1)
    lake.branch("dev")
    dev = catalog(lake, "dev")
    dev.create_namespace("other")
    dev.rename_table(TABLE, "other.u").append(rows(2))
    assert (dev.list_tables("db"), read(lake, "dev", "other.u"), read(lake)) == ([], [1, 2], [1])


def test_partitions_may_have_any_text(lake, duck):
    texts = ["a b", "a+b", "a/b", "50%", "é=ü", "..", None]
    data = pyarrow.table({"n": range(len(texts)), "text": texts})
    main = catalog(lake)
    main.create_namespace("db")
    table = main.create_table(TABLE, data.schema)
    table.update_spec().add_identity("text").commit()
    table.append(data)
    lake.commit("main")
    lake.collect()
    assert load(lake).scan().to_arrow().sort_by("n")["text"].to_pylist() == texts
    assert duck.attach(lake).sql(f"SELECT text FROM lake.{TABLE} ORDER BY n") == [(text,) for text in texts]


@pytest.mark.parametrize("kind", ["tag", "commit"])
def test_a_tag_or_a_commit_is_a_catalog_that_cannot_be_changed(lake, kind):
    create(lake, 1)
    lake.tag("v1")
    ref = "v1" if kind == "tag" else lake.head("main")
    append(lake, "main", 2)
    old = catalog(lake, ref)
    for change in (
        lambda: old.create_namespace("other"),
        lambda: old.create_table("db.u", SCHEMA),
        lambda: old.rename_table(TABLE, "db.u"),
        lambda: old.drop_table(TABLE),
        lambda: old.load_table(TABLE).transaction().set_properties(a="b").commit_transaction(),
    ):
        with pytest.raises(ForbiddenError):
            change()
    with pytest.raises(OSError, match="ACCESS_DENIED|access denied"):
        old.load_table(TABLE).append(rows(3))
    assert read(lake, ref) == [1]


def test_a_table_cannot_be_pointed_at_another_folder(lake):
    other = create(lake, 1, name="db.other").location()
    table = create(lake, 2)
    with pytest.raises(BadRequestError):
        catalog(lake).create_table("db.u", SCHEMA, location=other)
    with pytest.raises(BadRequestError):
        table.transaction().set_properties({"write.data.path": other}).commit_transaction()


def expire(table):
    others = [snapshot.snapshot_id for snapshot in table.snapshots() if snapshot != table.current_snapshot()]
    table.maintenance.expire_snapshots().by_ids(others).commit()


def test_expiry_and_purge_on_one_branch_harm_no_other(lake, duck):
    create(lake, 1, properties={"write.metadata.delete-after-commit.enabled": "true"})
    for branch in ("expired", "purged"):
        lake.branch(branch)
    table = load(lake, "expired")
    table.overwrite(rows(2))
    expire(table)
    catalog(lake, "purged").purge_table(TABLE)
    for branch in ("expired", "purged"):
        lake.commit(branch)
    lake.collect()
    assert (read(lake), duck.attach(lake).read(), read(lake, "expired")) == ([1], [1], [2])


def test_a_collection_deletes_exactly_the_data_that_no_table_reaches(lake):
    table = create(lake, 1)
    for branch in ("deleted", "tagged", "uncommitted"):
        lake.branch(branch)
    append(lake, "deleted", 2)
    append(lake, "tagged", 3)
    lake.tag("v1", "tagged")
    load(lake, "uncommitted").append(rows(4))
    append(lake, "main", 5)
    garbage = (data_files(load(lake, "deleted")) | data_files(load(lake))) - data_files(table)
    load(lake).overwrite(rows(6))
    expire(load(lake))
    lake.commit("main")
    for branch in ("deleted", "tagged"):
        lake.rest("DELETE", f"branches/{branch}")

    before = stored(table)
    lake.collect()
    assert {file for file in before - stored(table) if file.endswith(".parquet")} == garbage
    assert [read(lake, ref) for ref in ("main", "v1", "uncommitted")] == [[6], [1, 3], [1, 4]]


def test_the_command_line_tells_of_rows_files_and_columns(lake):
    create(lake, 1)
    lake.branch("dev")
    load(lake, "dev").update_schema().union_by_name(pyarrow.schema([("x", pyarrow.string())])).commit()
    append(lake, "dev", 2, 3)

    (listed,) = lake.json("table", "list", lake.address("dev"))
    assert (listed["name"], listed["rows"], listed["files"]) == (TABLE, 3, 2)
    (shown,) = lake.json("table", "show", lake.address("dev"), TABLE)
    assert [column["name"] for column in shown["columns"]] == ["n", "x"]
    assert [entry["added_rows"] for entry in lake.json("table", "log", lake.address("dev"), TABLE)] == [2, 1]
    assert "table db.t: +2 rows, +1 file, +column x" in lake.run("diff", lake.address("main"), "dev")
