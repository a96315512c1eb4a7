"""Required checks judge what is in Iceberg and Delta tables, as pyiceberg and deltalake write them."""

import json
import os
import re

import pyarrow
import pytest
from deltalake import DeltaTable, Field, write_deltalake
from pyiceberg.catalog.rest import RestCatalog
from test_rules import warnings

ENTRY = "_tables/db/t"


@pytest.fixture(autouse=True)
def stay_on_loopback(monkeypatch, lake) -> None:
    for name in list(os.environ):
        if re.fullmatch(r"(AWS_|PYICEBERG_).*|.*_proxy", name, re.IGNORECASE):
            monkeypatch.delenv(name)
    monkeypatch.setenv("AWS_CONFIG_FILE", os.devnull)
    monkeypatch.setenv("AWS_SHARED_CREDENTIALS_FILE", os.devnull)
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    monkeypatch.setenv("AWS_ENDPOINT_URL", lake.url)


def rows(numbers) -> pyarrow.Table:
    numbers = list(numbers)
    return pyarrow.table({"n": numbers, "odd": [number % 2 for number in numbers]})


def document(**check) -> str:
    return json.dumps({"checks": [{"name": "rule", "branches": ["main"], **check}]})


def require(lake, **check) -> None:
    lake.run("check set LAKE -", document(**check))


def refusal(lake) -> str:
    """Returns why the uncommitted changes are refused, and drops them."""
    response = lake.try_commit()
    assert response.status_code == 412, response.text
    lake.call("PUT", "branches/main", {"type": "reset"})
    return response.text


@pytest.fixture
def catalog(lake) -> RestCatalog:
    """A catalog whose table `db.t` has 100 rows in two files."""
    catalog = RestCatalog("braid", uri=f"{lake.url}/iceberg", warehouse=lake.name, credential=":".join(lake.key))
    catalog.create_namespace("db")
    table = catalog.create_table("db.t", rows([0]).schema)
    table.append(rows(range(50)))
    table.append(rows(range(50, 100)))
    lake.commit()
    return catalog


def drop_column(table) -> None:
    with table.update_schema() as update:
        update.delete_column("odd")


def roll_back(table) -> None:
    table.manage_snapshots().rollback_to_snapshot(table.snapshots()[0].snapshot_id).commit()


@pytest.mark.parametrize("paths", ["_tables/", f"{ENTRY}/"])
def test_append_only_takes_appends_to_iceberg_and_nothing_else(lake, catalog, paths: str) -> None:
    require(lake, type="append_only", paths=paths)
    catalog.load_table("db.t").append(rows([100]))
    lake.commit()
    for change, cause in [
        (lambda table: table.overwrite(rows(range(200))), "loses data files"),
        (lambda table: table.delete("n = 7"), "loses data files"),
        (roll_back, "loses data files"),
        (drop_column, "loses a column"),
        (lambda _: catalog.drop_table("db.t"), "was deleted"),
    ]:
        change(catalog.load_table("db.t"))
        assert f"'{ENTRY}' {cause}" in refusal(lake)


@pytest.mark.parametrize("prefix", ["", f"{ENTRY}/"])
def test_max_deleted_counts_the_rows_of_iceberg_tables(lake, catalog, prefix: str) -> None:
    require(lake, type="max_deleted", prefix=prefix, percent=10)
    catalog.load_table("db.t").delete("n < 11")
    assert "11 of 100 rows" in refusal(lake)
    catalog.load_table("db.t").delete("n < 10")
    lake.commit()


def test_max_deleted_counts_a_dropped_table_among_the_others(lake, catalog) -> None:
    catalog.create_table("db.small", rows([0]).schema).append(rows([0]))
    lake.commit()
    require(lake, type="max_deleted", prefix="_tables/", percent=50)
    catalog.drop_table("db.t")
    assert "100 of 101 rows" in refusal(lake)
    catalog.drop_table("db.small")
    lake.commit()


def test_a_quota_counts_the_files_of_iceberg_tables(lake, catalog) -> None:
    require(lake, type="quota", bytes="100KB")
    catalog.load_table("db.t").append(rows([100]))
    lake.commit()
    catalog.load_table("db.t").append(rows(range(100_000)))
    assert "above the quota" in refusal(lake)
    # The namespace, the table and its three files leave no room for another object.
    require(lake, type="quota", objects=5)
    lake.put("main", "a")
    assert "6 objects" in refusal(lake)
    require(lake, type="quota", objects=1)
    catalog.load_table("db.t").delete("n < 50")
    lake.commit()


def test_a_quota_does_not_believe_changed_attributes(lake, catalog) -> None:
    def record(metadata: dict[str, str]) -> None:
        lake.call("PUT", "branches/main/objects/stat/user_metadata", {"set": metadata}, params={"path": ENTRY})

    require(lake, type="quota", objects=4)
    record({"table.files": "0", "table.delete_files": "0", "table.bytes": "0"})
    assert "cannot be judged" in refusal(lake)
    # Some writers record no totals.
    record({})
    lake.commit()
    lake.put("main", "a")
    assert "5 objects" in refusal(lake)


def test_a_table_that_is_named_without_its_directory_is_warned_of(lake, catalog) -> None:
    said = warnings(lake, "check set LAKE -", document(type="frozen", paths=["db.t", "raw/", "d"]))
    assert said == [f"warning: 'db.t' selects no Iceberg table: for that, write '{ENTRY}'"]


class Delta:
    """The table `t/`, which begins with one file in each of two partitions."""

    def __init__(self, lake) -> None:
        self.uri = f"s3://{lake.name}/main/t"
        self.options = {
            "AWS_ENDPOINT_URL": lake.url,
            "AWS_ALLOW_HTTP": "true",
            "AWS_ACCESS_KEY_ID": lake.key[0],
            "AWS_SECRET_ACCESS_KEY": lake.key[1],
            "AWS_REGION": "us-east-1",
        }
        self.append(0, 1, 2, 3)
        self.open().create_checkpoint()
        lake.commit()

    def append(self, *numbers: int) -> None:
        write_deltalake(self.uri, rows(numbers), mode="append", partition_by=["odd"], storage_options=self.options)

    def open(self) -> DeltaTable:
        return DeltaTable(self.uri, storage_options=self.options)


@pytest.mark.parametrize(
    "check",
    [
        {"type": "append_only", "paths": "t/"},
        {"type": "append_only", "paths": "t/odd=1/"},
        {"type": "frozen", "paths": "t/odd=1/"},
        {"type": "max_deleted", "prefix": "t/", "percent": 10},
    ],
)
def test_a_delta_log_cannot_remove_guarded_files(lake, check: dict[str, object]) -> None:
    table = Delta(lake)
    require(lake, **check)
    table.append(4)
    table.open().create_checkpoint()
    lake.commit()
    table.open().delete("odd = 1")
    assert "was removed from its Delta table" in refusal(lake)


def test_a_delta_version_cannot_hide_behind_a_checkpoint(lake) -> None:
    table = Delta(lake)
    require(lake, type="append_only", paths="t/")
    table.open().delete()
    table.open().create_checkpoint()
    lake.call("DELETE", "branches/main/objects", params={"path": f"t/_delta_log/{1:020}.json"})
    assert "cannot be judged" in refusal(lake)


def log_file(version: int, ending: str = "json") -> str:
    return f"t/_delta_log/{version:020}.{ending}"


def content(lake, path: str) -> bytes:
    return lake.call("GET", "refs/main/objects", params={"path": path}).content


@pytest.mark.parametrize("ending", ["checkpoint.parquet", "checkpoint.zz.parquet"])
@pytest.mark.parametrize("check", [{"type": "append_only", "paths": "t/"}, {"type": "max_deleted", "percent": 10}])
def test_a_checkpoint_must_agree_with_its_log(lake, check: dict[str, object], ending: str) -> None:
    table = Delta(lake)
    require(lake, **check)
    table.append(4)
    table.open().create_checkpoint()
    lake.put("main", log_file(1, ending), content(lake, log_file(0, "checkpoint.parquet")))
    assert f"{ending}' disagrees with the versions" in refusal(lake)


def test_a_compacted_log_must_agree_with_its_versions(lake) -> None:
    table = Delta(lake)
    require(lake, type="append_only", paths="t/")
    table.append(4)
    table.append(5)
    lake.commit()
    compacted = log_file(1, f"{2:020}.compacted.json")
    lake.put("main", compacted, content(lake, log_file(2)))
    assert "disagrees with the versions" in refusal(lake)
    table.open().compact_logs(1, 2)
    lake.commit()


def test_a_delta_column_cannot_be_dropped_under_another_name(lake) -> None:
    table = Delta(lake)
    require(lake, type="append_only", paths="t/")
    table.open().alter.add_columns([Field("note", "string")])
    lake.commit()
    [earlier] = [line for line in content(lake, log_file(0)).splitlines() if b'"metaData"' in line]
    lake.put("main", log_file(2), earlier)
    assert "drops a column" in refusal(lake)


def test_max_deleted_counts_the_rows_of_delta_tables(lake) -> None:
    table = Delta(lake)
    table.append(*range(4, 60))
    write_deltalake(f"{table.uri}2", rows(range(40)), storage_options=table.options)
    lake.commit()
    require(lake, type="max_deleted", percent=10)
    table.open().delete("n >= 49")
    assert "11 of 100 rows" in refusal(lake)
    lake.call("DELETE", "branches/main/objects", params={"path": log_file(1)})
    assert "56 of 100 rows" in refusal(lake)
    table.open().delete("n >= 50")
    table.open().optimize.compact()
    table.open().create_checkpoint()
    lake.commit()


def test_max_deleted_counts_files_where_a_delta_log_has_no_statistics(lake) -> None:
    Delta(lake)
    lake.put("main", log_file(1), b'{"add": {"path": "plain", "dataChange": true}}')
    lake.commit()
    require(lake, type="max_deleted", percent=10)
    lake.put("main", log_file(2), b'{"remove": {"path": "plain", "dataChange": true}}')
    assert "1 of 6 objects" in refusal(lake)


@pytest.mark.parametrize("check", [{"type": "append_only", "paths": "t/"}, {"type": "max_deleted", "percent": 0}])
def test_the_versions_and_checkpoints_of_merges_pass(lake, check: dict[str, object]) -> None:
    table = Delta(lake)
    table.open().alter.set_table_properties({"delta.checkpointInterval": "2"})
    lake.commit()
    require(lake, **check)
    for job in range(4):
        lake.call("POST", "branches", {"name": f"job{job}", "source": "main"})
        uri = f"s3://{lake.name}/job{job}/t"
        write_deltalake(uri, rows([job]), mode="append", storage_options=table.options)
        lake.commit(f"job{job}")
    for job in range(4):
        lake.call("POST", f"refs/job{job}/merge/main", {"metadata": {".braid.merge.tables": "combine"}})
    assert json.loads(content(lake, "t/_delta_log/_last_checkpoint"))["version"] > 2
    assert len(table.open().file_uris()) == 6
