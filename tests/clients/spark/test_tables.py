"""Writers on two branches at once, and what a merge makes of their work: Delta Lake, Iceberg and DuckDB."""

from concurrent.futures import ThreadPoolExecutor
from importlib import resources

import pyarrow
import pytest
from harness import Failure

WRITERS = 4
ROWS = 1000


@pytest.fixture
def branches(lake, request):
    """Two new branches, named for the test."""
    names = [f"{request.node.name.replace('_', '-')}-{side}" for side in ("left", "right")]
    for name in names:
        lake.braid("branch", "create", f"braid://lake/{name}", "--from", "main")
    return names


def merge(lake, branches):
    for branch in branches:
        lake.braid("commit", f"braid://lake/{branch}", "-m", f"Write on {branch}")
        lake.braid("merge", f"braid://lake/{branch}", "main")


def at_once(write, branches):
    """Calls `write(branch, number)` for all writers of all branches together."""
    with ThreadPoolExecutor(len(branches) * WRITERS) as pool:
        writing = [pool.submit(write, branch, number) for number in range(WRITERS) for branch in branches]
        for done in writing:
            done.result()


def rows(number):
    return pyarrow.table({"writer": [number] * ROWS, "n": list(range(ROWS))})


def options(lake):
    return {
        "AWS_ENDPOINT_URL": lake.endpoint,
        "AWS_ALLOW_HTTP": "true",
        "AWS_ACCESS_KEY_ID": lake.key_id,
        "AWS_SECRET_ACCESS_KEY": lake.secret,
        "AWS_REGION": "us-east-1",
    }


def test_delta(lake, branches):
    from deltalake import DeltaTable, write_deltalake

    def table(ref, branch):
        return f"s3://lake/{ref}/delta/{branch}"

    def write(branch, number):
        write_deltalake(table(branch, branch), rows(number), mode="append", storage_options=options(lake))

    for branch in branches:
        write(branch, WRITERS)
    at_once(write, branches)
    merge(lake, branches)
    for branch in branches:
        found = DeltaTable(table("main", branch), storage_options=options(lake))
        assert found.to_pyarrow_table().num_rows == (WRITERS + 1) * ROWS
        assert found.version() == WRITERS


def test_two_versions_of_a_delta_table_are_not_mixed(lake, branches):
    """Both sides write the next version of one table: the second merge is refused, and the first stays."""
    from deltalake import DeltaTable, write_deltalake

    table = "s3://lake/{}/delta/shared"
    write_deltalake(table.format("main"), rows(0), storage_options=options(lake))
    lake.braid("commit", "braid://lake/main", "-m", "Begin a table")
    sides = [f"{branch}-again" for branch in branches]
    for side in sides:
        lake.braid("branch", "create", f"braid://lake/{side}", "--from", "main")
        write_deltalake(table.format(side), rows(1), mode="append", storage_options=options(lake))
        lake.braid("commit", f"braid://lake/{side}", "-m", "Append")
    lake.braid("merge", f"braid://lake/{sides[0]}", "main")
    with pytest.raises(Failure, match="conflict"):
        lake.braid("merge", f"braid://lake/{sides[1]}", "main")
    assert DeltaTable(table.format("main"), storage_options=options(lake)).to_pyarrow_table().num_rows == 2 * ROWS


@pytest.mark.parametrize("strategy, writers", [("dest-wins", [0, 1]), ("source-wins", [0, 2, 3])])
def test_a_strategy_takes_a_delta_table_whole(lake, strategy, writers):
    from deltalake import DeltaTable, write_deltalake

    table = "s3://lake/{}/delta/chosen"
    ours, theirs = f"{strategy}-ours", f"{strategy}-theirs"

    def append(branch, *numbers):
        for number in numbers:
            write_deltalake(table.format(branch), rows(number), mode="append", storage_options=options(lake))
        lake.braid("commit", f"braid://lake/{branch}", "-m", "Append")

    lake.braid("branch", "create", f"braid://lake/{ours}", "--from", "main")
    append(ours, 0)
    lake.braid("branch", "create", f"braid://lake/{theirs}", "--from", ours)
    append(ours, 1)
    append(theirs, 2, 3)
    lake.braid("merge", f"braid://lake/{theirs}", ours, "--strategy", strategy)
    found = DeltaTable(table.format(ours), storage_options=options(lake)).to_pyarrow_table()
    assert sorted(set(found["writer"].to_pylist())) == writers


def test_iceberg(lake, branches, tmp_path):
    """Tables work on the branch that they were made on. Their copy on `main` still reads from that branch."""
    from pyiceberg.catalog.sql import SqlCatalog
    from pyiceberg.exceptions import CommitFailedException
    from pyiceberg.table import StaticTable

    settings = {
        "s3.endpoint": lake.endpoint,
        "s3.access-key-id": lake.key_id,
        "s3.secret-access-key": lake.secret,
        "s3.region": "us-east-1",
    }

    def catalog(branch):
        uri = f"sqlite:///{tmp_path}/{branch}.db"
        return SqlCatalog(branch, uri=uri, warehouse=f"s3://lake/{branch}/iceberg", **settings)

    def write(branch, number):
        # Iceberg leaves it to writers to begin again when another came first.
        while True:
            try:
                return catalog(branch).load_table(f"{name(branch)}.numbers").append(rows(number))
            except CommitFailedException:
                pass

    def name(branch):
        return branch.replace("-", "_")

    for branch in branches:
        made = catalog(branch)
        made.create_namespace(name(branch))
        made.create_table(f"{name(branch)}.numbers", schema=rows(0).schema)
    at_once(write, branches)
    merge(lake, branches)
    for branch in branches:
        table = catalog(branch).load_table(f"{name(branch)}.numbers")
        assert table.scan().to_arrow().num_rows == WRITERS * ROWS
        merged = table.metadata_location.replace(f"s3://lake/{branch}/", "s3://lake/main/")
        files = [task.file.file_path for task in StaticTable.from_metadata(merged, settings).scan().plan_files()]
        assert len(files) == WRITERS and all(file.startswith(f"s3://lake/{branch}/") for file in files)
        lake.braid("branch", "delete", f"braid://lake/{branch}", "--yes")
        with pytest.raises(OSError, match=branch):
            StaticTable.from_metadata(merged, settings).scan().to_arrow()


def test_duckdb(lake, branches):
    import duckdb

    extension = resources.files("duckdb_extension_httpfs") / f"extensions/v{duckdb.__version__}/httpfs.duckdb_extension"

    def connect():
        connection = duckdb.connect()
        connection.execute(f"LOAD '{extension}'")
        host = lake.endpoint.removeprefix("http://")
        connection.execute(
            f"CREATE SECRET (TYPE s3, KEY_ID '{lake.key_id}', SECRET '{lake.secret}', ENDPOINT '{host}', "
            "URL_STYLE 'path', USE_SSL false, REGION 'us-east-1')"
        )
        return connection

    def write(branch, number):
        to = f"s3://lake/{branch}/duckdb/{branch}/{number}.parquet"
        connect().execute(f"COPY (SELECT {number} AS writer, range AS n FROM range({ROWS})) TO '{to}'")

    at_once(write, branches)
    merge(lake, branches)
    found = connect().execute("SELECT count(*), sum(n) FROM 's3://lake/main/duckdb/*/*.parquet'").fetchone()
    assert found == (2 * WRITERS * ROWS, 2 * WRITERS * ROWS * (ROWS - 1) // 2)
