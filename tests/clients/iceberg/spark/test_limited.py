"""Spark as a user who may not read the whole repository, and so reaches only some of a table's files."""

import pytest
from test_spark import context, read, sql

__all__ = ["context", "sql"]


@pytest.fixture
def lake(lake):
    return lake.create_user(f"writer-of-{lake.name}", "writer", "--path", "_tables/")


def test_a_limited_user_writes_and_maintains_a_table(sql):
    sql(
        "main",
        "CREATE TABLE db.t USING iceberg PARTITIONED BY (p) TBLPROPERTIES ('write.delete.mode' = 'merge-on-read') "
        "AS SELECT id AS n, 'a b/c%' AS p FROM range(0, 3, 1, 1)",
        "INSERT INTO db.t VALUES (3, 'd')",
        "DELETE FROM db.t WHERE n = 0",
        "ALTER TABLE db.t RENAME TO db.u",
    )
    # Under its new name, none of the table's files counts as written by this user.
    sql(
        "main",
        "CALL system.rewrite_position_delete_files(table => 'db.u', options => map('rewrite-all', 'true'))",
        "CALL system.rewrite_data_files(table => 'db.u', options => map('rewrite-all', 'true'))",
        "CALL system.rewrite_manifests('db.u')",
        "CALL system.compute_table_stats('db.u')",
        "CALL system.expire_snapshots(table => 'db.u', older_than => TIMESTAMP '2100-01-01 00:00:00')",
        "CALL system.remove_orphan_files(table => 'db.u', prefix_listing => true)",
    )
    assert read(sql, "main", "db.u") == [1, 2, 3]
    assert sql("main", "DROP TABLE db.u PURGE", "SHOW TABLES IN db") == []
