"""Trino's connectors for Iceberg and Hive."""

import os

import pytest
from engines import DuckDb, append, catalog, read
from erasing import erasing_meanwhile, receipt_of, remaining
from page import examples
from sessions import SqlError, session


@pytest.fixture(scope="module")
def trino(server, tmp_path_factory):
    options = ["--add-modules=jdk.incubator.vector", "--enable-native-access=ALL-UNNAMED"]
    with session(tmp_path_factory.mktemp("trino"), os.environ["TRINO_CLASSES"], *options) as run:
        yield run


def create_catalog(trino, name, properties):
    settings = dict(line.split("=", 1) for line in properties.splitlines())
    connector = settings.pop("connector.name")
    listed = ", ".join(f"\"{setting}\" = '{value}'" for setting, value in settings.items())
    trino(f"DROP CATALOG IF EXISTS {name}")
    trino(f"CREATE CATALOG {name} USING {connector} WITH ({listed})")


def attach(trino, lake, ref):
    """Makes a ref the Iceberg catalog of the same name."""
    create_catalog(trino, ref, examples("Trino", lake, ref)[0])


def numbers(trino, table):
    return [int(number) for number in trino(f"SELECT n FROM {table} ORDER BY n")]


def test_rows_are_changed_on_a_branch_and_kept_at_a_tag(trino, lake, table):
    attach(trino, lake, "job")
    trino("INSERT INTO job.db.t SELECT n + 10 FROM job.db.t")
    trino("DELETE FROM job.db.t WHERE n = 1")
    trino("UPDATE job.db.t SET n = 13 WHERE n = 12")
    # pyarrow cannot decode Trino's delete files.
    assert DuckDb().attach(lake, "job").read() == [2, 11, 13]
    trino("ALTER TABLE job.db.t EXECUTE optimize")
    assert read(lake, "job") == [2, 11, 13]

    attach(trino, lake, "before")
    with pytest.raises(SqlError):
        trino("INSERT INTO before.db.t VALUES (3)")
    assert numbers(trino, "before.db.t") == [1, 2]


def test_appends_of_two_branches_are_merged(trino, lake, table):
    lake.merge("job")
    append(lake, "main", 3)
    attach(trino, lake, "job")
    trino("INSERT INTO job.db.t VALUES (4)")
    lake.commit("job")
    lake.merge("job")

    attach(trino, lake, "main")
    assert numbers(trino, "main.db.t") == read(lake, "main") == [1, 2, 3, 4]


def test_tables_are_created_in_a_schema_with_a_location(trino, lake):
    attach(trino, lake, "job")
    trino(f"CREATE SCHEMA job.placed WITH (location = 's3://{lake.name}/job/placed')")
    trino("CREATE TABLE job.placed.first (n bigint)")
    trino("INSERT INTO job.placed.first VALUES (1)")
    trino("CREATE TABLE job.placed.second AS SELECT n + 1 AS n FROM job.placed.first")
    assert (read(lake, "job", "placed.first"), read(lake, "job", "placed.second")) == ([1], [2])

    trino("ALTER TABLE job.placed.second RENAME TO job.placed.third")
    trino("DROP TABLE job.placed.first")
    assert catalog(lake, "job").list_tables("placed") == [("placed", "third")]
    assert numbers(trino, "job.placed.third") == [2]


def test_sessions_of_users_are_refused(trino, lake, table):
    create_catalog(trino, "job", examples("Trino", lake)[0] + "iceberg.rest-catalog.session=USER")
    with pytest.raises(SqlError, match="sign-in is refused"):
        numbers(trino, "job.db.t")


def test_files_are_read_and_written_until_their_branch_is_deleted(trino, lake, files):
    files.write_parquet("job/orders", 1, 2)
    _, properties, create_table = examples("Trino", lake)
    metastore = f"hive.metastore=file\nhive.metastore.catalog.dir=s3://{lake.name}/main/metastore"
    create_catalog(trino, "hive", properties + metastore)
    trino("CREATE SCHEMA hive.sales")
    trino(create_table)
    trino("INSERT INTO hive.sales.orders VALUES (3)")
    assert numbers(trino, "hive.sales.orders") == files.read_parquet("job/orders") == [1, 2, 3]

    lake.run("branch", "delete", "--yes", lake.address("job"))
    with pytest.raises(SqlError, match='no branch, tag or commit "job"'):
        trino("SELECT count(*) FROM hive.sales.orders")


def test_the_history_of_an_iceberg_table_is_erased_while_trino_writes(trino, lake):
    attach(trino, lake, "main")
    trino("CREATE SCHEMA main.db")
    trino("CREATE TABLE main.db.t AS SELECT * FROM (VALUES 0, 1, 2) AS v (n)")
    with erasing_meanwhile(lake, "db.t"):
        for _ in range(4):
            trino("UPDATE main.db.t SET n = n + 10")
            trino("ALTER TABLE main.db.t EXECUTE optimize")
    trino("DELETE FROM main.db.t WHERE n = 41")
    lake.commit("main")
    assert remaining(receipt_of(lake, "--table", "db.t")).keys() == {"hidden_rows", "table_statistics"}
    assert numbers(trino, "main.db.t") == [40, 42]
