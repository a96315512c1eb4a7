"""Libraries that take an address of fsspec."""

import dask.dataframe
import datasets
import duckdb
import pandas
import polars
import pyarrow.dataset
import pyarrow.parquet
import pytest

ROWS = {"kind": ["a", "b", "a"], "count": [1, 2, 3]}


@pytest.fixture
def address(fs, root):
    pandas.DataFrame(ROWS).to_parquet(f"braid://{root}/in/table.parquet")
    return f"braid://{root}/in/table.parquet"


def test_pandas(fs, root, address):
    table = pandas.read_parquet(address)
    with fs.transaction:
        table.to_csv(f"braid://{root}/table.csv.gz", index=False)
        table.to_parquet(f"braid://{root}/new/table.parquet")
        assert fs.ls(root, detail=False) == [f"{root}/in"]
    assert pandas.read_csv(f"braid://{root}/table.csv.gz").to_dict("list") == ROWS
    assert pandas.read_parquet(f"braid://{root}/new").to_dict("list") == ROWS


def test_pyarrow(fs, root, address):
    table = pyarrow.parquet.read_table(address, filesystem=fs)
    pyarrow.parquet.write_to_dataset(table, f"{root}/parts", partition_cols=["kind"], filesystem=fs)
    parts = pyarrow.dataset.dataset(f"{root}/parts", filesystem=fs, partitioning="hive")
    assert parts.to_table().sort_by("count").to_pydict() == ROWS


def test_polars(fs, root, address):
    with fs.open(address) as source, fs.open(f"{root}/out.parquet", "wb") as sink:
        polars.read_parquet(source).write_parquet(sink)
    written = pyarrow.dataset.dataset(f"{root}/out.parquet", filesystem=fs)
    assert polars.scan_pyarrow_dataset(written).collect().to_dict(as_series=False) == ROWS


def test_duckdb(fs, root, address):
    with duckdb.connect(config={"autoinstall_known_extensions": False}) as database:
        database.register_filesystem(fs)
        for _ in range(2):
            database.execute(f"copy (from '{address}') to 'braid://{root}/out.parquet'")
        assert database.sql(f"select sum(count) from 'braid://{root}/*.parquet'").fetchall() == [(6,)]


def test_dask(root, address):
    dask.dataframe.read_parquet(address).repartition(npartitions=2).to_parquet(f"braid://{root}/parts")
    assert dask.dataframe.read_parquet(f"braid://{root}/parts").compute().to_dict("list") == ROWS


def test_hugging_face_datasets(root, address, tmp_path):
    # Offline, as the tests are, the library opens an address only for streaming.
    rows = datasets.load_dataset("parquet", data_files=address, split="train", streaming=True, cache_dir=str(tmp_path))
    datasets.Dataset.from_list(list(rows)).save_to_disk(f"braid://{root}/saved")
    assert datasets.load_from_disk(f"braid://{root}/saved", keep_in_memory=True).to_dict() == ROWS


def test_duckdb_writes_partitions_in_a_transaction(fs, root, address):
    with duckdb.connect(config={"autoinstall_known_extensions": False}) as database:
        database.register_filesystem(fs)
        with fs.transaction:
            database.execute(f"copy (from '{address}') to 'braid://{root}/parts' (format parquet, partition_by kind)")
            assert fs.ls(f"{root}/parts") == []
        assert database.sql(f"select sum(count) from 'braid://{root}/parts/*/*.parquet'").fetchall() == [(6,)]
