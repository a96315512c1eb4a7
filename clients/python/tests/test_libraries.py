"""Libraries that take an address of fsspec."""

import dask.dataframe
import datasets
import duckdb
import pandas
import polars
import pyarrow.dataset
import pyarrow.parquet
import pytest
import zarr

import braid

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
        assert fs.ls(root, detail=False) == [f"{root}/{name}" for name in ["in", "new", "table.csv.gz"]]
    assert pandas.read_csv(f"braid://{root}/table.csv.gz").to_dict("list") == ROWS
    assert pandas.read_parquet(f"braid://{root}/new").to_dict("list") == ROWS


def test_a_table_that_pandas_fails_to_write_replaces_nothing(fs, root, main):
    main.write("table.csv", b"good")
    with pytest.raises(UnicodeEncodeError):
        pandas.DataFrame({"name": ["ä"]}).to_csv(f"braid://{root}/table.csv", encoding="ascii")
    assert main.read("table.csv") == b"good"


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


def test_dask_appends_partitions_to_one_file(root, address):
    table = dask.dataframe.read_parquet(address).repartition(npartitions=2)
    table.to_csv(f"braid://{root}/all.csv", single_file=True, index=False)
    assert pandas.read_csv(f"braid://{root}/all.csv").to_dict("list") == ROWS


@pytest.mark.parametrize("by_address", [False, True])
def test_zarr_takes_part_in_a_transaction(fs, root, by_address):
    store = f"braid://{root}/array" if by_address else fs.get_mapper(f"{root}/array")
    with fs.transaction:
        array = zarr.open_array(store, mode="w", shape=(4,), chunks=(2,), dtype="i1")
        for index in range(4):
            array[index] = index + 1
    with pytest.raises(KeyError), fs.transaction:
        array[:] = 9
        raise KeyError
    assert list(array[:]) == [1, 2, 3, 4]


def test_zarr_reads_no_fill_values_from_a_deleted_branch(fs, repository):
    repository.create_branch("job")
    array = zarr.open_array(f"braid://{repository.name}/job/array", mode="w", shape=(2,), chunks=(1,), dtype="i1")
    array[0] = 7
    assert list(array[:]) == [7, 0]
    repository.delete_branch("job")
    with pytest.raises(braid.MissingRefError):
        array[0]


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
            assert fs.ls(f"{root}/parts", detail=False) == [f"{root}/parts/kind={kind}" for kind in "ab"]
        assert database.sql(f"select sum(count) from 'braid://{root}/parts/*/*.parquet'").fetchall() == [(6,)]
