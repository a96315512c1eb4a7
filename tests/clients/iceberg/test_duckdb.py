"""DuckDB as a writer, and pyiceberg as its witness."""

import duckdb
import pytest
from engines import PATH, TABLE, create, load, read, rows


def test_create_insert_update_delete_and_drop(lake, duck):
    duck.attach(lake).sql("CREATE SCHEMA lake.db")
    duck.sql("CREATE TABLE lake.db.t AS SELECT range AS n FROM range(3)")
    duck.sql("INSERT INTO lake.db.t VALUES (3)")
    duck.sql("UPDATE lake.db.t SET n = 10 WHERE n = 1")
    duck.sql("DELETE FROM lake.db.t WHERE n = 2")
    assert duck.read() == read(lake) == [0, 3, 10]
    duck.sql("DROP TABLE lake.db.t")
    assert lake.json("table", "list", lake.address("main")) == []


def test_a_transaction_changes_both_tables_or_neither(lake, duck):
    names = ["db.a", "db.b"]
    for name in names:
        create(lake, 1, name=name)
    duck.attach(lake).sql("BEGIN; INSERT INTO lake.db.a VALUES (2); INSERT INTO lake.db.b VALUES (2); COMMIT")
    assert [read(lake, name=name) for name in names] == [[1, 2], [1, 2]]

    duck.sql("BEGIN; INSERT INTO lake.db.a VALUES (3); DELETE FROM lake.db.b WHERE n = 1")
    load(lake, name="db.b").overwrite(rows(4))
    with pytest.raises(duckdb.Error, match="conflicts with a concurrent commit"):
        duck.sql("COMMIT")
    assert [read(lake, name=name) for name in names] == [[1, 2], [4]]


def test_a_tag_cannot_be_changed(lake, duck):
    create(lake, 1)
    lake.tag("v1")
    with pytest.raises(duckdb.Error, match="403|Forbidden"):
        duck.attach(lake, "v1").sql(f"INSERT INTO lake.{TABLE} VALUES (2)")
    assert duck.read() == [1]


@pytest.mark.parametrize("version", [2, 3])
def test_inserts_on_two_branches_are_combined(lake, duck, version):
    duck.attach(lake).sql("CREATE SCHEMA lake.db")
    duck.sql(f"CREATE TABLE lake.db.t (n BIGINT) WITH ('format-version' = '{version}')")
    duck.sql("INSERT INTO lake.db.t VALUES (0), (1); DELETE FROM lake.db.t WHERE n = 0")
    lake.commit("main")
    lake.branch("dev")
    for branch, n in (("main", 2), ("dev", 4)):
        duck.attach(lake, branch).sql(f"INSERT INTO lake.db.t VALUES ({n}), ({n + 1})")
        lake.commit(branch)

    assert lake.combined(lake.merge("dev")) == [PATH]
    duck.attach(lake).sql("INSERT INTO lake.db.t VALUES (6)")
    assert duck.read() == [1, 2, 3, 4, 5, 6]
    if version == 3:
        assert duck.sql("SELECT count(DISTINCT _row_id) FROM lake.db.t") == [(6,)]
