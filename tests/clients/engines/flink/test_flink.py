"""Flink's SQL with the catalog and with files."""

import os

import pytest
from engines import append, read
from page import examples
from sessions import session

LOCAL = """\
jobmanager.bind-host: 127.0.0.1
taskmanager.bind-host: 127.0.0.1
taskmanager.host: 127.0.0.1
rest.bind-address: 127.0.0.1
rest.address: 127.0.0.1
security.delegation.tokens.enabled: false
restart-strategy.type: none
parallelism.default: 1
execution.checkpointing.interval: 1s
table.dml-sync: true
"""
OPENED = ["java.lang", "java.net", "java.io", "java.nio", "sun.nio.ch", "java.util", "java.util.concurrent"]
# These rows take several checkpoints to arrive. Flink commits what it has written at each.
STREAM = """CREATE TEMPORARY TABLE arrivals (n BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '5',
    'fields.n.kind' = 'sequence', 'fields.n.start' = '3', 'fields.n.end' = '52')"""
ALL_ROWS = list(range(1, 53))


@pytest.fixture(scope="module")
def flink(server, tmp_path_factory):
    folder = tmp_path_factory.mktemp("flink")
    (folder / "config.yaml").write_text(LOCAL + examples("Flink", server)[1])
    (folder / "plugins/s3").mkdir(parents=True)
    (folder / "plugins/s3/s3.jar").symlink_to(os.environ["FLINK_S3"])
    variables = {"FLINK_CONF_DIR": str(folder), "FLINK_PLUGINS_DIR": str(folder / "plugins")}
    options = [f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in OPENED]
    with session(folder, os.environ["FLINK_CLASSES"], *options, variables=variables) as run:
        run(STREAM)
        yield run


def attach(flink, lake, ref):
    """Makes a ref the catalog `job`."""
    flink("DROP CATALOG IF EXISTS job")
    flink(examples("Flink", lake, ref)[0])


def numbers(flink, table):
    return sorted(int(number) for number in flink(f"SELECT n FROM {table}"))


def test_a_stream_appends_to_a_table_and_is_merged(flink, lake, table):
    lake.merge("job")
    append(lake, "main", 53)
    attach(flink, lake, "job")
    flink("INSERT INTO job.db.t SELECT n FROM arrivals")
    assert read(lake, "job") == ALL_ROWS

    lake.commit("job")
    lake.merge("job")
    attach(flink, lake, "main")
    assert numbers(flink, "job.db.t") == read(lake, "main") == [*ALL_ROWS, 53]


def test_a_table_is_created(flink, lake):
    attach(flink, lake, "job")
    flink("CREATE DATABASE job.db")
    flink("CREATE TABLE job.db.t (n BIGINT)")
    flink("INSERT INTO job.db.t VALUES (1), (2)")
    assert read(lake, "job") == [1, 2]


def test_a_stream_adds_files(flink, lake, files):
    files.write("job/orders", {"first.csv": b"1\n2\n"})
    flink(examples("Flink", lake)[2])
    flink("INSERT INTO orders SELECT n FROM arrivals")
    written = sorted(int(line) for data in files.read("job/orders").values() for line in data.split())
    assert numbers(flink, "orders") == written == ALL_ROWS
