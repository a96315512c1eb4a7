"""Spark with Iceberg. Its only settings for a catalog are the address, the ref and a key."""

import os

import pytest
from erasing import erasing_meanwhile, receipt_of, remaining
from py4j.protocol import Py4JJavaError
from pyspark.sql import SparkSession

PATH = "_tables/db/t"
COMPACT = "CALL system.rewrite_data_files(table => 'db.t', options => map('rewrite-all', 'true'))"
EXPIRE = "CALL system.expire_snapshots(table => 'db.t', older_than => TIMESTAMP '2100-01-01', retain_last => {})"


@pytest.fixture(scope="session")
def context(server):
    # Spark must not open ports to others.
    os.environ["SPARK_LOCAL_IP"] = "127.0.0.1"
    settings = {
        "spark.driver.extraClassPath": os.environ["SPARK_JARS"],
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=256m",
        "spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions",
        "spark.sql.shuffle.partitions": "2",
        "spark.sql.streaming.pollingDelay": "500ms",
        "spark.sql.warehouse.dir": str(server.cluster.folder / "warehouse"),
        "spark.ui.enabled": "false",
        "spark.ui.showConsoleProgress": "false",
    }
    session = SparkSession.builder.master("local[2]").config(map=settings).getOrCreate()
    yield session
    session.stop()


def session_at(context, lake, ref):
    """Returns a new session in the catalog of a ref, which has cached no table."""
    spark = context.newSession()
    spark.conf.set("spark.sql.catalog.lake", "org.apache.iceberg.spark.SparkCatalog")
    settings = {"uri": f"{lake.url}/iceberg", "warehouse": f"{lake.name}/{ref}", "credential": lake.credential}
    for name, value in (settings | {"type": "rest"}).items():
        spark.conf.set(f"spark.sql.catalog.lake.{name}", value)
    spark.sql("USE lake")
    return spark


@pytest.fixture
def sql(context, lake):
    """Runs statements at a ref, in a new session. Returns the last's rows."""

    def run(ref, *statements):
        spark = session_at(context, lake, ref)
        return [[tuple(row) for row in spark.sql(statement).collect()] for statement in statements][-1]

    run("main", "CREATE NAMESPACE db")
    return run


def read(sql, ref, name="db.t"):
    return [n for (n,) in sql(ref, f"SELECT n FROM {name} ORDER BY n")]


def test_tables_are_created_changed_replaced_and_renamed(sql):
    sql(
        "main",
        "CREATE TABLE db.t USING iceberg PARTITIONED BY (bucket(2, n)) AS SELECT id AS n FROM range(4)",
        "ALTER TABLE db.t ADD COLUMN text string",
        "DELETE FROM db.t WHERE n = 0",
        "MERGE INTO db.t t USING (SELECT id AS n, 'new' AS text FROM range(3, 5)) s ON t.n = s.n "
        "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *",
    )
    assert sql("main", "SELECT * FROM db.t ORDER BY n") == [(1, None), (2, None), (3, "new"), (4, "new")]
    sql("main", "REPLACE TABLE db.t USING iceberg AS SELECT 7 AS n", "ALTER TABLE db.t RENAME TO db.u")
    assert read(sql, "main", "db.u") == [7]


def test_a_view_is_branched_with_its_table(lake, sql):
    sql("main", "CREATE TABLE db.t USING iceberg AS SELECT 1 AS n", "CREATE VIEW db.v AS SELECT n FROM db.t")
    lake.commit("main")
    lake.branch("dev")
    sql("dev", "INSERT INTO db.t VALUES (2)", "CREATE OR REPLACE VIEW db.v AS SELECT 10 * n AS n FROM db.t")
    assert (read(sql, "main", "db.v"), read(sql, "dev", "db.v")) == ([1], [10, 20])


def test_a_tag_cannot_be_changed(lake, sql):
    sql("main", "CREATE TABLE db.t USING iceberg AS SELECT 1 AS n")
    lake.commit("main")
    lake.tag("v1")
    for statement in ("INSERT INTO db.t VALUES (2)", "DROP TABLE db.t"):
        with pytest.raises(Py4JJavaError, match="Status Code: 403|Forbidden"):
            sql("v1", statement)
    assert read(sql, "v1") == [1]


@pytest.mark.parametrize("version", [1, 2, 3])
def test_appends_are_combined_both_ways(lake, sql, version):
    properties = {
        "format-version": str(version),
        "write.delete.mode": "copy-on-write" if version == 1 else "merge-on-read",
        "commit.manifest.min-count-to-merge": "2",
    }
    listed = ", ".join(f"'{name}' = '{value}'" for name, value in properties.items())
    sql(
        "main",
        f"CREATE TABLE db.t (n bigint) USING iceberg PARTITIONED BY (truncate(4, n)) TBLPROPERTIES ({listed})",
        "INSERT INTO db.t SELECT * FROM range(0, 2, 1, 1)",
        "DELETE FROM db.t WHERE n = 0",
    )
    lake.commit("main")
    lake.branch("dev")
    sql("main", "INSERT INTO db.t VALUES (2), (4)")
    sql("dev", "INSERT INTO db.t VALUES (3), (5)")
    sql("dev", "ALTER TABLE db.t ADD COLUMN x int", "INSERT INTO db.t VALUES (6, 6)")
    for branch in ("main", "dev"):
        lake.commit(branch)
    assert lake.combined(lake.merge("dev")) == [PATH]

    sql("dev", "INSERT INTO db.t VALUES (7, 7)")
    lake.commit("dev")
    assert lake.combined(lake.merge("main", "dev")) == [PATH]
    lake.collect()
    assert (read(sql, "main"), read(sql, "dev")) == ([1, 2, 3, 4, 5, 6], [1, 2, 3, 4, 5, 6, 7])
    # Filters use the bounds of partitions and columns in the new manifests.
    assert sql("main", "SELECT n FROM db.t WHERE n > 5 AND x = 6") == [(6,)]
    sql("dev", "DELETE FROM db.t WHERE n IN (2, 5)")
    assert read(sql, "dev") == [1, 3, 4, 6, 7]
    if version == 3:
        assert sql("dev", "SELECT count(DISTINCT _row_id) FROM db.t") == [(5,)]


def test_maintenance_on_one_branch_harms_no_other(lake, sql):
    sql("main", "CREATE TABLE db.t USING iceberg AS SELECT 1 AS n", "INSERT INTO db.t VALUES (2)")
    lake.commit("main")
    for branch in ("compacted", "purged"):
        lake.branch(branch)
    sql("main", "INSERT INTO db.t VALUES (3)")
    sql("compacted", COMPACT, EXPIRE.format(1))
    sql("purged", "DROP TABLE db.t PURGE")
    for branch in ("main", "compacted", "purged"):
        lake.commit(branch)
    lake.collect()
    assert (read(sql, "main"), read(sql, "compacted"), sql("purged", "SHOW TABLES IN db")) == ([1, 2, 3], [1, 2], [])
    lake.merge("compacted")
    assert read(sql, "main") == [1, 2, 3]


@pytest.fixture
def commit(lake, sql):
    def run(branch, *statements):
        sql(branch, *statements)
        return lake.commit(branch)

    return run


def merge(lake, source, branch="main"):
    """Merges by the command line, which prints the reason of a conflict."""
    lake.run("merge", lake.address(source), branch, "--tables", "combine")


def test_a_stream_sees_each_row_once_while_jobs_and_upkeep_are_merged(context, lake, sql, commit):
    commit("main", "CREATE TABLE db.t USING iceberg AS SELECT 0 AS n")
    for n in range(1, 7):
        lake.branch(f"job-{n}")
        commit(f"job-{n}", f"INSERT INTO db.t VALUES ({n})")
    reader = session_at(context, lake, "main")
    stream = reader.readStream.table("db.t").writeStream.format("memory").queryName("seen").start()

    def land(n):
        if n % 2 == 0:
            merge(lake, "main", f"job-{n}")
        merge(lake, f"job-{n}")
        stream.processAllAvailable()
        assert sorted(row.n for row in reader.table("seen").collect()) == list(range(n + 1))

    try:
        land(1)
        land(2)
        # The stream's position is the snapshot before the compaction, which must stay.
        commit("main", COMPACT, EXPIRE.format(2))
        land(3)
        lake.branch("upkeep")
        commit("upkeep", COMPACT, EXPIRE.format(1))
        land(4)
        merge(lake, "upkeep")
        land(5)
        land(6)
    finally:
        stream.stop()
    lake.collect()
    assert read(sql, "main") == list(range(7))
    assert sql("main", "SELECT count(*) FROM db.t.files") == sql("main", "SELECT count(*) FROM db.t.history") == [(4,)]


@pytest.mark.parametrize("version", [2, 3])
def test_merge_on_read_deletes_are_reverted_and_merged(lake, sql, commit, version):
    properties = f"'format-version' = '{version}', 'write.delete.mode' = 'merge-on-read'"
    commit(
        "main",
        f"CREATE TABLE db.t (n bigint) USING iceberg PARTITIONED BY (truncate(10, n)) TBLPROPERTIES ({properties})",
        "INSERT INTO db.t SELECT * FROM range(0, 4, 1, 1)",
    )
    commit("main", "DELETE FROM db.t WHERE n = 0")
    # The second delete replaces the first's file, and the third removes the data file.
    for condition in ("n = 1", "n >= 0"):
        lake.run("revert", lake.address("main"), commit("main", f"DELETE FROM db.t WHERE {condition}"))
        assert read(sql, "main") == [1, 2, 3]

    lake.branch("job")
    commit("job", "INSERT INTO db.t SELECT * FROM range(4, 6, 1, 1)", "DELETE FROM db.t WHERE n IN (2, 4)")
    commit("main", "INSERT INTO db.t VALUES (10)")
    row_ids = "SELECT n, _row_id FROM db.t WHERE n IN (1, 3, 10) ORDER BY n"
    before = sql("main", row_ids) if version == 3 else None
    merge(lake, "main", "job")
    merge(lake, "job")
    lake.collect()
    assert read(sql, "main") == read(sql, "job") == [1, 3, 5, 10]
    if version == 3:
        assert sql("main", row_ids) == before
        assert sql("main", "SELECT count(DISTINCT _row_id) FROM db.t") == [(4,)]


def test_history_is_erased_while_spark_writes_and_hidden_rows_count(lake, sql):
    properties = "'write.delete.mode' = 'merge-on-read', 'write.metadata.metrics.default' = 'counts'"
    rows = "SELECT id AS n FROM range(0, 3, 1, 1)"
    sql("main", f"CREATE TABLE db.t USING iceberg TBLPROPERTIES ({properties}) AS {rows}")
    with erasing_meanwhile(lake, "db.t"):
        for _ in range(5):
            sql("main", "UPDATE db.t SET n = n + 10")
    sql("main", "DELETE FROM db.t WHERE n = 51")
    lake.commit("main")
    assert remaining(receipt_of(lake, "--table", "db.t")).keys() == {"hidden_rows"}
    sql("main", "INSERT OVERWRITE db.t SELECT * FROM db.t")
    sql("main", "CALL system.rewrite_position_delete_files(table => 'db.t', options => map('rewrite-all', 'true'))")
    lake.commit("main")
    assert (receipt_of(lake, "--table", "db.t")["verdict"], read(sql, "main")) == ("complete", [50, 52])
