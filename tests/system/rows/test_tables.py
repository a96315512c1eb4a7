"""Folders of Parquet files, and tables that pyiceberg, DuckDB and deltalake have written."""

import json
import random
import string
import struct
import zlib
from datetime import UTC, date, datetime
from decimal import Decimal

import pyarrow as pa
import pytest
from deltalake import DeltaTable, QueryBuilder, write_deltalake
from engines import PATH, TABLE, DuckDb, catalog, create, delta_options, load
from pyiceberg.manifest import DataFile, DataFileContent, FileFormat, ManifestContent, ManifestWriterV2
from pyiceberg.typedef import Record
from pyiceberg.types import BinaryType, StringType
from reviews import Review, counts, parquet

import braid

SCHEMA = pa.schema([pa.field("id", pa.int64(), nullable=False), ("text", pa.string())])


def rows(ids):
    return pa.table({"id": ids, "text": [random.Random(id).randbytes(200).hex() for id in ids]}, SCHEMA)


class Folder:
    path = "t/"

    def __init__(self, review):
        self.main, self.parts = review.main, []

    def append(self, table):
        self.parts.append(table)
        self.main.write(f"t/{len(self.parts):06}_0", parquet(table))

    def compact(self):
        self.main.delete_directory("t/")
        self.main.write("t/all.parquet", parquet(pa.concat_tables(self.parts)))


class Iceberg:
    path = PATH

    def __init__(self, review):
        catalog(review.lake).create_namespace("db")
        self.table = catalog(review.lake).create_table(TABLE, SCHEMA)
        self.append = self.table.append

    def compact(self):
        self.table.overwrite(self.table.scan().to_arrow())


class Delta:
    path = "t/"

    def __init__(self, review):
        self.main, self.uri, self.options = review.main, f"s3://{review.lake.name}/main/t", delta_options(review.lake)

    def open(self):
        return DeltaTable(self.uri, storage_options=self.options)

    def append(self, table, **options):
        write_deltalake(self.uri, table, **{"mode": "append"} | options, storage_options=self.options)

    def compact(self):
        self.open().optimize.compact()
        self.open().create_checkpoint()

    def first_action(self, name):
        lines = self.main.read(f"t/_delta_log/{0:020}.json").splitlines()
        return next(action[name] for action in map(json.loads, lines) if name in action)

    def write_version(self, version, *actions):
        self.main.write(f"t/_delta_log/{version:020}.json", "\n".join(map(json.dumps, actions)))


@pytest.mark.parametrize("kind", [Folder, Iceberg, Delta])
def test_an_append_costs_what_was_appended_and_a_compaction_has_the_same_rows(review, kind):
    table = kind(review)
    for start in range(0, 20_000, 10_000):
        table.append(rows(range(start, start + 10_000)))
    review.commit()
    table.append(rows([-1, -2]))
    earlier = review.bytes_from_store()
    diff = review.diff(table.path, key="id")
    # A folder takes its columns from the end of one old file.
    assert diff.bytes_read < (600_000 if kind is Folder else 10_000)
    # The old files have at least 4 MB. The store also counts metadata, and reads that are repeated.
    assert review.bytes_from_store() - earlier < 3_500_000
    assert (counts(diff), diff.skipped_files, diff.before.rows, diff.after.rows) == ((2, 0, 0), 2, 0, 2)
    assert diff.after.format == kind.__name__.lower()

    review.commit()
    assert review.diff(table.path).is_same
    table.compact()
    diff = review.diff(table.path)
    assert diff.is_same and diff.unchanged == 20_002 and diff.other_differences


def test_a_file_in_another_partition_or_twice_is_not_skipped(review):
    data = parquet(rows([1, 2]))
    review.main.write("t/day=1/a.parquet", data)
    review.commit()
    review.main.write("t/day=1/b.parquet", data)
    assert counts(review.diff("t/")) == (2, 0, 0)
    review.main.delete("t/day=1/a.parquet")
    renamed = review.diff("t/")
    assert renamed.is_same and "b.parquet" in str(renamed.other_differences)
    review.main.move("t/day=1/b.parquet", "t/day=2/a.parquet")
    assert [row.changed for row in review.diff("t/", key="id").examples] == [("day",)] * 2


def test_other_files_of_a_folder_are_named(review):
    review.main.write("t/a.parquet", parquet(rows([1])))
    review.commit()
    review.main.write("t/_SUCCESS", "")
    assert review.diff("t/").is_same
    others = ["t/more.csv", "t/README", "t/_temporary/b.parquet"]
    for path in others:
        review.main.write(path, "id\n2\n")
    diff = review.diff("t/")
    assert not diff.differs and all(path in str(diff.not_compared) for path in others)


def test_an_appended_file_shows_its_new_column(review):
    review.main.write("t/a.parquet", parquet({"id": [1]}))
    review.commit()
    review.main.write("t/b.parquet", parquet({"id": [2], "new": [3]}))
    assert [column.after.name for column in review.diff("t/").columns if not column.before] == ["new"]


def test_iceberg_has_its_own_key_and_follows_renamed_columns(review):
    table = Iceberg(review).table
    with table.update_schema() as schema:
        schema.set_identifier_fields("id")
    table.append(rows([1, 2, 3]))
    review.commit()
    table.upsert(pa.table({"id": [2, 4], "text": ["x", "y"]}, SCHEMA))
    table.update_schema().rename_column("text", "label").commit()
    table.update_schema().add_column("text", StringType()).commit()
    table.transaction().set_properties(owner="ada").commit_transaction()
    diff = review.diff(PATH)
    assert counts(diff) == (1, 0, 1) and "'owner'" in str(diff.other_differences)
    names = [(column.before and column.before.name, column.after.name) for column in diff.columns]
    assert names == [("id", "id"), ("text", "label"), (None, "text")]


def test_a_column_that_is_dropped_and_added_again_is_not_the_same(review):
    table = Iceberg(review).table
    table.append(rows([1]))
    review.commit()
    table.update_schema().delete_column("text").commit()
    table.update_schema().add_column("text", StringType()).commit()
    assert review.diff(PATH).differs


@pytest.mark.parametrize("version", ["2", "3"])
def test_position_deletes_and_deletion_vectors_are_applied(review, lake, version):
    create(lake, properties={"format-version": version})
    duck = DuckDb().attach(lake)
    duck.sql(f"INSERT INTO lake.{TABLE} FROM range(10000)")
    for statement in ["DELETE FROM {} WHERE n % 2 = 0", "UPDATE {} SET n = -n WHERE n < 100"]:
        review.commit()
        before = set(duck.read())
        duck.sql(statement.format(f"lake.{TABLE}"))
        after = set(duck.read())
        assert counts(review.diff(PATH)) == (len(after - before), len(before - after), 0)
    assert int(load(lake).current_snapshot().summary["total-delete-files"]) > 0


def add_to_iceberg(table, uri, size, **fields):
    usual = {"content": DataFileContent.DATA, "file_format": FileFormat.PARQUET, "partition": Record()}
    file = DataFile.from_args(file_path=uri, record_count=1, file_size_in_bytes=size, **usual | fields)
    file.spec_id = table.spec().spec_id
    with table.transaction() as transaction, transaction.update_snapshot().fast_append() as append:
        append.append_data_file(file)


def test_equality_deletes_are_named(review, lake, monkeypatch):
    table, data = create(lake, 1, 2), parquet({"n": [1]})
    uri = f"{table.location()}/data/by-value.parquet"
    with table.io.new_output(uri).create() as file:
        file.write(data)
    # pyiceberg writes no manifests of deletes by itself.
    monkeypatch.setattr(ManifestWriterV2, "content", lambda _: ManifestContent.DELETES)
    add_to_iceberg(table, uri, len(data), content=DataFileContent.EQUALITY_DELETES, equality_ids=[1])
    code, output = review.run(PATH, "--rows")
    assert code == 3 and "equality deletes" in output and uri in output


def test_iceberg_reads_no_file_of_another_table(review, lake):
    (task,) = create(lake, 7, name="db.other").scan().plan_files()
    add_to_iceberg(create(lake, 1), task.file.file_path, task.file.file_size_in_bytes)
    diff = review.diff(PATH)
    assert (diff.added, diff.bytes_read) == (0, 0) and "outside of the table" in str(diff.not_compared)


def test_delta_reads_no_file_outside_of_its_folder(review, lake):
    table = Delta(review)
    table.append(rows([1]))
    review.main.write("other.parquet", parquet(rows([7])))
    review.commit()
    for path in ["../other.parquet", f"s3://{lake.name}/main/other.parquet"]:
        table.write_version(1, {"add": table.first_action("add") | {"path": path}})
        diff = review.diff("t/")
        assert (diff.added, diff.bytes_read) == (0, 0) and path in str(diff.not_compared)
    with pytest.raises(braid.InvalidArgumentError, match="the Delta table 't/'"):
        review.diff("")


def test_delta_updates_and_deletes(review):
    table = Delta(review)
    table.append(rows(range(10)), configuration={"delta.enableChangeDataFeed": "true"})
    review.commit()
    table.open().update({"text": "'x'"}, predicate="id < 3")
    table.open().delete("id >= 8")
    assert counts(review.diff("t/", key="id")) == (0, 2, 3)


def test_partition_values_equal_the_same_values_in_files(review):
    values = [7, True, date(2026, 1, 31), datetime(2026, 1, 31, 1, 2, 3, 4, UTC), Decimal("1.50"), "a/b c%"]
    data = pa.table({"id": [1, 2]} | {f"c{index}": [value, None] for index, value in enumerate(values)})
    table = Delta(review)
    table.append(data)
    review.commit()
    review.main.delete_directory("t/")
    table.append(data, partition_by=data.column_names[1:])
    diff = review.diff("t/")
    assert diff.is_same and "partitioning" in str(diff.other_differences)


@pytest.mark.parametrize("partition", ["b", None])
def test_an_iceberg_file_in_the_wrong_partition_is_named(review, partition):
    table = Iceberg(review).table
    with table.update_spec() as spec:
        spec.add_identity("text")
    table.append(pa.table({"id": [1, 2], "text": ["a", None]}, SCHEMA))
    assert counts(review.diff(PATH)) == (2, 0, 0)
    (task,) = table.scan("id = 1").plan_files()
    review.commit()
    table.delete("id = 1")
    add_to_iceberg(table, task.file.file_path, task.file.file_size_in_bytes, partition=Record(partition))
    code, output = review.run(PATH, "--rows")
    assert code == 3 and "the file stores other values" in output


def test_delta_with_column_mapping_and_a_deletion_vector(review):
    table = Delta(review)
    table.append(rows(range(5)))
    review.commit()
    # deltalake writes no deletion vectors. This is a portable Roaring bitmap of the rows 1 and 3.
    bitmap = struct.pack("<IQIIIHHIHH", 1681511377, 1, 0, 12346, 1, 0, 1, 16, 1, 3)
    stored = struct.pack(">BI", 1, len(bitmap)) + bitmap + struct.pack(">I", zlib.crc32(bitmap))
    review.main.write("t/deletion_vector_00000000-0000-0000-0000-000000000000.bin", stored)
    vector = {"storageType": "u", "pathOrInlineDv": "0" * 20, "offset": 1, "sizeInBytes": len(bitmap), "cardinality": 2}
    file, metadata = table.first_action("add"), table.first_action("metaData")
    schema, features = json.loads(metadata["schemaString"]), ["columnMapping", "deletionVectors"]
    for id, field in enumerate(schema["fields"], 1):
        field["metadata"] = {"delta.columnMapping.id": id, "delta.columnMapping.physicalName": field["name"]}
    metadata["configuration"] = {"delta.columnMapping.mode": "name"}
    protocol = {"minReaderVersion": 3, "minWriterVersion": 7, "readerFeatures": features, "writerFeatures": features}
    table.write_version(1, {"protocol": protocol}, {"metaData": metadata | {"schemaString": json.dumps(schema)}})
    assert review.diff("t/").is_same

    review.commit()
    schema["fields"][0]["name"] = "number"
    renamed = {"metaData": metadata | {"schemaString": json.dumps(schema)}}
    table.write_version(2, renamed, {"remove": file}, {"add": file | {"deletionVector": vector}})
    diff = review.diff("t/", key="number")
    assert counts(diff) == (0, 2, 0) and [row.before["id"] for row in diff.examples] == ["1", "3"]

    review.commit()
    schema["fields"][1]["name"] = "label"
    schema["fields"][1]["metadata"]["delta.columnMapping.physicalName"] = "in no file"
    table.write_version(3, {"metaData": metadata | {"schemaString": json.dumps(schema)}})
    names = [
        (column.before and column.before.name, column.after and column.after.name)
        for column in review.diff("t/").columns
    ]
    assert names == [("number", "number"), (None, "label"), ("text", None)]


def test_a_table_that_was_created_again_has_its_columns_paired_by_name(review, lake):
    Iceberg(review).append(rows([1, 2]))
    review.commit()
    catalog(lake).drop_table(TABLE)
    data = rows([1, 2]).set_column(1, "text", [["x", "y"]]).add_column(0, "a", [[0, 0]]).select(["a", "text", "id"])
    table = catalog(lake).create_table(TABLE, data.schema)
    with table.update_schema() as schema:
        schema.set_identifier_fields("id")
    table.append(data)
    diff = review.diff(PATH)
    assert [column.before and column.before.name for column in diff.columns] == [None, "text", "id"]
    assert counts(diff) == (0, 0, 2)


def test_a_change_on_a_branch_within_an_iceberg_table_is_named(review):
    table = Iceberg(review).table
    table.append(rows([1]))
    table.manage_snapshots().create_branch(table.current_snapshot().snapshot_id, "audit").commit()
    review.commit()
    table.append(rows([2]), branch="audit")
    assert "'audit' (whose rows are not compared)" in str(review.diff(PATH).other_differences)


def test_a_partition_of_a_delta_table_does_not_pass_for_the_same_after_a_delete(review, lake):
    table = Delta(review)
    table.append(rows([1, 2]), partition_by=["id"])
    review.commit()
    table.open().delete("id = 1")
    assert "partition of the Delta table 't/'" in str(review.diff("t/id=1/").not_compared)
    limited = Review(lake.create_user("partition-reader", "reader", "--path", "t/id=1/"))
    assert "Delta" not in str(limited.diff("t/id=1/"))
    review.main.delete_directory("t/_delta_log/")
    review.commit()
    assert review.diff("t/id=1/").is_same


def add_file(review, table, name, columns):
    review.main.write(name, parquet(columns))
    table.add_files([f"s3://{review.lake.name}/main/{name}"])


def test_an_iceberg_column_is_read_under_each_of_its_mapped_names(review, lake):
    catalog(lake).create_namespace("db")
    table = catalog(lake).create_table(TABLE, pa.schema([("id", pa.int64()), ("amt", pa.int64())]))
    add_file(review, load(lake), "a.parquet", {"id": [1], "amt": [10]})
    load(lake).update_schema().rename_column("amt", "amount").commit()
    add_file(review, load(lake), "b.parquet", {"id": [2], "amount": [20]})
    review.commit()
    load(lake).overwrite(pa.table({"id": [1, 2], "amount": [10, 99]}))
    assert sorted(table.refresh().scan().to_arrow()["amount"].to_pylist()) == [10, 99]
    diff = review.diff(PATH, key="id")
    assert counts(diff) == (0, 0, 1) and diff.examples[0].before["amount"] == "20"


def test_a_binary_partition_value_of_iceberg_is_not_null(review, lake):
    table = create(lake)
    table.update_schema().add_column("tag", BinaryType()).commit()
    with table.update_spec() as spec:
        spec.add_identity("tag")
    review.commit()
    data, uri = parquet({"n": [1]}), f"{table.location()}/data/from-hive.parquet"
    with table.io.new_output(uri).create() as file:
        file.write(data)
    add_to_iceberg(table, uri, len(data), partition=Record(b"\xff\x00"))
    diff = review.diff(PATH)
    assert counts(diff) == (1, 0, 0) and diff.examples[0].after == {"n": "1", "tag": "0xff00"}


def test_delta_in_the_mode_name_ignores_the_ids_in_files(review):
    table = Delta(review)
    table.append(pa.table({"a": [1], "b": [2]}))
    file, metadata = table.first_action("add"), table.first_action("metaData")
    schema = json.loads(metadata["schemaString"])
    for id, field in enumerate(schema["fields"], 1):
        field["metadata"] = {"delta.columnMapping.id": id, "delta.columnMapping.physicalName": field["name"]}
    metadata |= {"configuration": {"delta.columnMapping.mode": "name"}, "schemaString": json.dumps(schema)}
    table.write_version(1, {"protocol": {"minReaderVersion": 2, "minWriterVersion": 5}}, {"metaData": metadata})
    review.commit()
    swapped = pa.schema(pa.field(name, pa.int64(), metadata={"PARQUET:field_id": id}) for name, id in ["a2", "b1"])
    review.main.write("t/new.parquet", parquet(pa.table({"a": [1], "b": [2]}, swapped)))
    table.write_version(2, {"remove": file}, {"add": file | {"path": "new.parquet"}})
    assert review.diff("t/").is_same


def z85(data):
    """Pads a short last group as delta-rs does."""
    digits = string.digits + string.ascii_letters + ".-:+=^!/*?&<>()[]{}@%$#"
    text = ""
    for start in range(0, len(data), 4):
        group = data[start : start + 4]
        number = int.from_bytes(group, "big")
        text += "".join(digits[number // 85**place % 85] for place in range(len(group), -1, -1)).rjust(5, "#")
    return text


def test_an_inline_deletion_vector_with_padding(review):
    table = Delta(review)
    table.append(rows(range(5)), configuration={"delta.enableDeletionVectors": "true"})
    review.commit()
    bitmap = struct.pack("<IQIIIHHIH", 1681511377, 1, 0, 12346, 1, 0, 0, 16, 3)
    vector = {"storageType": "i", "pathOrInlineDv": z85(bitmap), "sizeInBytes": len(bitmap), "cardinality": 1}
    assert "##" in vector["pathOrInlineDv"]
    file = table.first_action("add")
    table.write_version(1, {"remove": file}, {"add": file | {"deletionVector": vector}})
    left = QueryBuilder().register("t", table.open()).execute("SELECT id FROM t ORDER BY id").read_all()
    assert pa.table(left)["id"].to_pylist() == [0, 1, 2, 4]
    assert [row.before["id"] for row in review.diff("t/").examples] == ["3"]
