"""Erasing rows from all history leaves the current snapshot of each branch readable."""

import io
import json

import pyarrow.parquet
import pytest
from botocore.exceptions import ClientError
from deltalake import DeltaTable, WriterProperties, write_deltalake
from deltalake.transaction import AddAction
from engines import (
    PATH,
    SCHEMA,
    TABLE,
    append,
    catalog,
    create,
    data_files,
    delta_options,
    load,
    place,
    read,
    rows,
    s3,
    vended,
)
from erasing import receipt_of, remaining
from harness import BUCKET, Failure
from lakes import start
from pyiceberg.catalog.noop import NoopCatalog
from pyiceberg.io import load_file_io
from pyiceberg.manifest import DataFile, DataFileContent, FileFormat
from pyiceberg.table import CommitTableResponse, Table
from pyiceberg.table.update import update_table_metadata
from pyiceberg.typedef import Record

PLANTED = b"planted!"
SECRET = int.from_bytes(PLANTED, "little")
# Statistics keep the smallest and the largest value of a file.
LARGE = 2**62
UNCOMPRESSED = {"write.parquet.compression-codec": "uncompressed"}
STATISTICS, LOG = ["table_statistics"], ["table_log"]
ERASED = "was erased on .* \\(receipt"
# At times, pyarrow drops the message of an error.
GONE = "HTTP status 410. during GetObject"


@pytest.fixture
def own(cluster):
    """A server whose bucket can be searched."""
    cluster.s3()
    return start(cluster)


def bucket_login(lake):
    variables = lake.cluster.variables
    return [variables[name] for name in ("BRAID_S3_ENDPOINT", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")]


def planted(lake):
    """Returns the keys in the bucket that have the planted bytes."""
    bucket = s3(*bucket_login(lake))
    pages = bucket.get_paginator("list_objects_v2").paginate(Bucket=BUCKET)
    keys = [file["Key"] for page in pages for file in page["Contents"]]
    return [key for key in keys if PLANTED in bucket.get_object(Bucket=BUCKET, Key=key)["Body"].read()]


def erase(lake, *selection, leaves=()):
    """Returns the addresses in the receipt, which must list these kinds of remnants with content."""
    receipt = receipt_of(lake, *selection)
    assert remaining(receipt).keys() == set(leaves)
    return {found["address"] for found in receipt["plan"]["objects"]}


def refused(lake, reason, *selection):
    with pytest.raises(Failure, match=f"(?s)ended with 1: .*{reason}"):
        erase(lake, *selection)


def parquet(*numbers):
    pyarrow.parquet.write_table(rows(*numbers), file := io.BytesIO(), compression="none")
    return file.getvalue()


def put(lake, key, body):
    s3(lake.url, lake.key.id, lake.key.secret).put_object(Bucket=lake.name, Key=key, Body=body)


def get(lake, key):
    return s3(lake.url, lake.key.id, lake.key.secret).get_object(Bucket=lake.name, Key=key)["Body"].read()


def fsck(lake):
    lake.run("fsck", lake.name, "--history", "--data")


def delta(lake, ref="main", **options):
    return DeltaTable(f"s3://{lake.name}/{ref}/events", storage_options=delta_options(lake), **options)


def append_delta(lake, branch, *numbers, **options):
    uri = f"s3://{lake.name}/{branch}/events"
    write_deltalake(uri, rows(*numbers), mode="append", storage_options=delta_options(lake), **options)
    lake.commit(branch)


def read_delta(lake, ref="main", **options):
    return sorted(delta(lake, ref, **options).to_pyarrow_table()["n"].to_pylist())


def test_rows_of_an_iceberg_table_are_erased(own):
    table = create(own, 1, SECRET, LARGE, properties=UNCOMPRESSED)
    (file,) = data_files(table)
    snapshot = table.current_snapshot().snapshot_id
    own.tag("before")
    refused(own, "metadata of the Iceberg catalog.*--table 'db.t'", PATH)
    refused(own, "no table 'db.other'", "--table", "db.other")
    table.delete(f"n = {SECRET}")
    refused(own, "in the last commit of branch 'main'.*Commit", "--table", TABLE)
    own.commit("main")
    assert len(planted(own)) == 1
    assert erase(own, "--table", TABLE, leaves=STATISTICS) == {file}
    assert (planted(own), read(own)) == ([], [1, LARGE])

    with pytest.raises(OSError, match=GONE):
        read(own.create_user("limited", "reader", "--path", PATH), "before")
    with pytest.raises(OSError, match=GONE):
        load(own).scan(snapshot_id=snapshot).to_arrow()
    with pytest.raises(Failure, match=ERASED):
        own.run("diff", own.address(f"before/{PATH}"), "main", "--rows")
    keys = vended(load(own))
    for request in (keys.get_object, keys.put_object, keys.create_multipart_upload):
        with pytest.raises(ClientError, match=ERASED):
            request(**place(file))
    own.collect()
    fsck(own)
    (backup,) = own.json("backup")
    own.run("backup", "verify", backup["location"])
    own.branch("job")
    append(own, "job", 2)
    append(own, "main", 3)
    own.merge("job")
    assert read(own) == [1, 2, 3, LARGE]
    assert erase(own, "--table", TABLE, leaves=STATISTICS) == {file}


def test_an_added_file_is_refused_until_no_branch_or_copy_of_the_table_needs_it(own):
    table = create(own, 1)
    put(own, "main/a.parquet", parquet(2, SECRET, LARGE))
    table.add_files(["s3://lake/main/a.parquet"])
    refused(own, "copy of a selected object, and the table 'db.t' on branch 'main'", "a.parquet")
    own.commit("main")
    own.rest("POST", "branches", {"name": "dev", "source": "main", "hidden": True})
    catalog(own, "dev").rename_table(TABLE, "db.renamed")
    table.delete("n > 1")
    refused(own, "table 'db.renamed' on branch 'dev'", "a.parquet")
    renamed = load(own, "dev", "db.renamed")
    renamed.manage_snapshots().create_branch(renamed.current_snapshot().snapshot_id, "audit").commit()
    renamed.delete("n > 1")
    refused(own, "Iceberg branch 'audit'", "a.parquet")
    refused(own, "db.t", "--table", TABLE)
    renamed.manage_snapshots().remove_branch("audit").commit()
    own.commit("main")
    own.commit("dev")
    own.run("erase", "hold", "add", own.name, "_tables/db/renamed", "--reason", "A lawsuit")
    refused(own, "legal hold", "--table", TABLE)
    own.run("erase", "hold", "release", own.name, "_tables/db/renamed")

    assert len(planted(own)) == len(erase(own, "a.parquet", leaves=STATISTICS)) == 2
    assert (planted(own), read(own), read(own, "dev", "db.renamed")) == ([], [1], [1])
    with pytest.raises(OSError, match=GONE):
        table.add_files(["s3://lake/main/a.parquet"])


def test_a_dropped_table_gives_up_its_real_keys_and_nothing_else_that_it_names(lake):
    other = create(lake, 1, name="db.other")
    table = create(lake, 2)
    table.overwrite(rows(3))
    table.maintenance.expire_snapshots().by_ids([snapshot.snapshot_id for snapshot in table.snapshots()[:-1]]).commit()
    lake.commit("main")
    lake.collect()
    folder = f"{table.location()}/data"
    expected = {f"{folder}/a b", f"{folder}/c%20d"}
    for file in expected:
        vended(table).put_object(**place(file), Body=b"rows")
    expected |= data_files(table)
    named = [f"{folder}/a%20b".replace("s3:", "s3a:"), f"{folder}/c%20d", *data_files(other), table.metadata_location]
    fields = {"content": DataFileContent.DATA, "file_format": FileFormat.PARQUET, "partition": Record()}
    with table.transaction() as transaction, transaction.update_snapshot().fast_append() as update:
        for uri in named:
            file = DataFile.from_args(file_path=uri, record_count=1, file_size_in_bytes=4, **fields)
            file.spec_id = 0
            update.append_data_file(file)
    lake.commit("main")
    catalog(lake).drop_table(TABLE)
    lake.commit("main")
    for _ in range(2):
        assert erase(lake, "--table", TABLE, leaves=["collected", *STATISTICS]) == expected
    assert read(lake, name="db.other") == [1]
    fsck(lake)


class OtherCatalog(NoopCatalog):
    def commit_table(self, table, requirements, updates):
        metadata = update_table_metadata(table.metadata, updates)
        return CommitTableResponse(metadata=metadata, metadata_location=table.metadata_location)


def test_the_files_of_a_registered_table_are_no_longer_served_but_left_to_their_owner(own):
    location = f"s3://{BUCKET}/old"
    bucket = s3(*bucket_login(own))
    login = dict(zip(("s3.endpoint", "s3.access-key-id", "s3.secret-access-key"), bucket_login(own), strict=True))
    # Without this, pyarrow asks AWS for the region of the bucket.
    login |= {"s3.region": "us-east-1"}
    empty = create(own, name="db.empty", properties=UNCOMPRESSED).metadata.model_copy(update={"location": location})
    old = Table(("old",), empty, f"{location}/v1.json", load_file_io(login), OtherCatalog("other", **login))
    old.append(rows(1, SECRET, LARGE))
    bucket.put_object(**place(old.metadata_location), Body=old.metadata.model_dump_json())
    (file,) = data_files(old)
    table = catalog(own).register_table(TABLE, old.metadata_location)
    before = own.commit("main")
    own.run("import", f"{location}/data/", own.address("main/raw/"), "-m", "Import")
    refused(own, "table 'db.t' on branch 'main'", "--prefix", "raw/")
    table.delete(f"n = {SECRET}")
    own.commit("main")
    erase(own, "--table", TABLE, leaves=["imported", *STATISTICS])
    assert planted(own) == [place(file)["Key"]]
    with pytest.raises(ClientError, match=ERASED):
        vended(load(own, before)).get_object(**place(file))
    bucket.delete_object(**place(file))
    own.run("fsck", own.name, "--history")

    own.node.stop()
    bucket.delete_object(**place(table.current_snapshot().manifest_list))
    own.cluster.node("--data", str(own.cluster.folder / "data"), like=own.node)
    refused(own, "table 'db.t' on branch 'main' .* cannot be read", "--table", TABLE)


def test_rows_of_a_delta_table_are_erased(own):
    plain = {"writer_properties": WriterProperties(compression="UNCOMPRESSED")}
    append_delta(own, "main", 1, SECRET, LARGE, configuration={"delta.enableChangeDataFeed": "true"}, **plain)
    (file,) = (uri.removeprefix("s3://lake/main/") for uri in delta(own).file_uris())
    own.tag("before")
    own.branch("dev")
    refused(own, "in the log of the table 'events/'", f"events/_delta_log/{0:020}.json")
    delta(own).delete(f"n = {SECRET}", **plain)
    refused(own, f"{file}.*table 'events/' on branch 'dev'.*braid erase lake --table 'events/'", file)
    own.commit("main")
    own.merge("main", "dev")
    put(own, "dev/events/unfinished.parquet", parquet(4))
    own.commit("dev")
    refused(own, "write in progress", "events/unfinished.parquet")
    assert len(planted(own)) == 2
    erase(own, "--table", "events", leaves=["table_file", *LOG])
    assert get(own, "dev/events/unfinished.parquet") == parquet(4)
    assert (planted(own), read_delta(own)) == ([], [1, LARGE])

    for ref in ("main", "before"):
        with pytest.raises(OSError, match=ERASED):
            read_delta(own, ref, version=0)
    own.collect()
    fsck(own)
    append_delta(own, "dev", 2)
    append_delta(own, "main", 3)
    own.merge("dev")
    assert read_delta(own) == [1, 2, 3, LARGE]


def test_a_delta_log_is_erased_once_it_is_cleaned_and_an_unreadable_one_refuses(lake):
    append_delta(lake, "main", 1)
    lake.tag("before")
    append_delta(lake, "main", 2, 3)
    first = f"events/_delta_log/{0:020}.json"
    lake.branch("broken")
    delta(lake).delete("n = 3")
    lake.run("rm", lake.address(f"broken/{first}"))
    refused(lake, "table 'events/' on branch 'broken' .* cannot be read", "--table", "events/")
    delta(lake).create_checkpoint()
    lake.run("rm", lake.address(f"main/{first}"))
    lake.commit("main")
    refused(lake, "log of the table 'events/' in the last commit of branch 'broken'", first)
    lake.run("branch", "delete", lake.address("broken"), "--yes")
    # This puts the log into the server's cache.
    fsck(lake)
    erase(lake, first)
    with pytest.raises(Failure, match=ERASED):
        lake.run("diff", lake.address("before/events/"), "main", "--rows")
    fsck(lake)
    assert read_delta(lake) == [1, 2]


def test_a_file_of_a_format_that_is_not_read_is_refused_while_a_branch_has_it(lake):
    put(lake, "main/t/_versions/1.manifest", b"manifest")
    put(lake, "main/t/data/a.lance", parquet(1))
    lake.commit("main")
    refused(lake, "Lance table 't/' on branch 'main'", "t/data/a.lance")
    lake.run("rm", lake.address("main/t/data/a.lance"))
    refused(lake, "Lance table 't/' in the last commit of branch 'main'", "t/data/a.lance")
    lake.commit("main")
    assert len(erase(lake, "t/data/a.lance", leaves=["table_metadata"])) == 1


def test_a_plan_names_the_branch_that_keeps_deleted_rows(lake):
    table = create(lake, 1, SECRET)
    append_delta(lake, "main", 1, SECRET)
    lake.rest("POST", "branches", {"name": "stale", "source": "main"})
    table.append(rows(SECRET))
    append_delta(lake, "main", SECRET)
    table.delete(f"n = {SECRET}")
    delta(lake).delete(f"n = {SECRET}")
    refused(lake, "table 'events/' in the last commit of branch 'main'", "--table", "events/")
    lake.commit("main")
    lake.rest("POST", "branches", {"name": "current", "source": "main"})
    for name in (TABLE, "events/"):
        plan = json.loads(lake.run("erase", lake.name, "--table", name, "--dry-run", "-o", "json"))["plan"]
        assert [found["subject"] for found in plan["remnants"] if found["kind"] == "table_branch"] == ["stale"]


def test_a_branch_that_has_deleted_rows_makes_the_default_branch_a_remnant(lake):
    create(lake, 5).overwrite(rows(1, SECRET))
    append_delta(lake, "main", 5)
    delta(lake).delete("n = 5")
    append_delta(lake, "main", 1, SECRET)
    lake.branch("dev")
    load(lake, "dev").delete(f"n = {SECRET}")
    delta(lake, "dev").delete(f"n = {SECRET}")
    lake.commit("dev")
    for name in (TABLE, "events/"):
        assert remaining(receipt_of(lake, "--table", name))["table_branch"] == {"dev", "main"}


def test_a_table_without_bounds_is_erased_completely_and_cannot_go_back(lake):
    table = create(lake, 1, SECRET, properties={"write.metadata.metrics.default": "counts"})
    first, before = table.current_snapshot().snapshot_id, lake.head("main")
    old = table.metadata_location
    table.manage_snapshots().create_tag(first, "audit").commit()
    lake.tag("evidence", before)
    table.delete(f"n = {SECRET}")
    deletion = lake.commit("main")
    lake.run("erase", "hold", "add", lake.name, TABLE, "--reason", "A lawsuit")
    refused(lake, "legal hold", "--table", TABLE)
    lake.run("erase", "hold", "release", lake.name, TABLE)
    receipt = receipt_of(lake, "--table", TABLE)
    assert (receipt["verdict"], receipt["plan"]["objects"][0]["refs"]) == ("complete", ["evidence"])
    assert [one["subject"] for one in receipt["plan"]["remnants"] if one["kind"] == "table_tag"] == ["audit"]

    with pytest.raises(Exception, match=ERASED):
        table.manage_snapshots().set_current_snapshot(first).commit()
    with pytest.raises(Exception, match=ERASED):
        catalog(lake).register_table("db.again", old)
    for options in ([], ["--dry-run"]):
        with pytest.raises(Failure, match=ERASED):
            lake.run("revert", lake.address("main"), deletion, *options)
    assert read(lake) == [1]

    lake.branch("old", before)
    with pytest.raises(Failure, match=f"old.*'{PATH}' needs .*{ERASED}"):
        fsck(lake)
    table.overwrite(rows(2))
    lake.commit("main")
    refused(lake, "on branch 'old' .* needs .* which was erased", "--table", TABLE)


def test_the_verdict_is_complete_once_gc_has_deleted_the_manifests(lake):
    table = create(lake, 1, SECRET)
    table.delete(f"n = {SECRET}")
    lake.commit("main")
    receipt = receipt_of(lake, "--table", TABLE)
    assert receipt["verdict"] == "incomplete"
    table.overwrite(rows(2))
    table.maintenance.expire_snapshots().by_ids([snapshot.snapshot_id for snapshot in table.snapshots()[:-1]]).commit()
    lake.commit("main")
    lake.collect()
    assert "verdict: complete" in lake.run("erase", "verify", lake.name, receipt["id"])


def test_a_staged_snapshot_and_an_unfinished_write_keep_their_files(lake):
    table = create(lake, 1, SECRET)
    table.delete(f"n = {SECRET}")
    change = table.transaction()
    change.append(rows(7), {"wap.id": "load"})
    updates = [json.loads(step.model_dump_json()) for step in change._updates if step.action == "add-snapshot"]
    lake.iceberg("POST", "main", "namespaces/db/tables/t", {"updates": updates, "requirements": []})
    staged = updates[0]["snapshot"]["snapshot-id"]
    unfinished = f"{table.location()}/data/unfinished.parquet"
    vended(table).put_object(**place(unfinished), Body=parquet(8))
    lake.commit("main")
    left = remaining(receipt_of(lake, "--table", TABLE))
    assert (left["table_snapshot"], left["table_upload"]) == ({str(staged)}, {unfinished})
    load(lake).manage_snapshots().set_current_snapshot(staged).commit()
    assert read(lake) == [1, 7]


def test_the_history_of_a_table_under_another_name_is_named(lake):
    create(lake, 1).overwrite(rows(2))
    lake.commit("main")
    lake.branch("dev")
    catalog(lake, "dev").rename_table(TABLE, "db.u")
    load(lake, "dev", "db.u").append(rows(3))
    lake.commit("dev")
    lake.run("branch", "delete", lake.address("dev"), "--yes")
    assert remaining(receipt_of(lake, "--table", TABLE))["former_path"] == {"_tables/db/u"}
    assert "former_path" not in remaining(receipt_of(lake, "--table", "db.u"))


def test_a_delta_file_stays_if_its_name_is_reused_or_another_format_may_need_it(lake):
    append_delta(lake, "main", 1)
    (first,) = (uri.removeprefix(f"s3://{lake.name}/") for uri in delta(lake).file_uris())
    delta(lake).delete("n = 1")
    put(lake, "main/events/metadata/v1.metadata.json", b"{}")
    lake.commit("main")
    refused(lake, "no file is proved to be history", "--table", "events/")
    lake.run("rm", lake.address("main/events/metadata/v1.metadata.json"))
    put(lake, first, parquet(2, 3))
    lake.commit("main")
    assert len(erase(lake, "--table", "events/", leaves=["table_file", *LOG])) == 1
    assert get(lake, first) == parquet(2, 3)


def test_a_delta_restore_to_erased_files_cannot_be_committed(lake):
    append_delta(lake, "main", 1, SECRET)
    added = [line for line in get(lake, f"main/events/_delta_log/{0:020}.json").splitlines() if b'"add"' in line]
    delta(lake).delete(f"n = {SECRET}")
    lake.commit("main")
    erase(lake, "--table", "events/", leaves=LOG)
    append_delta(lake, "main", 2)
    put(lake, f"main/events/_delta_log/{3:020}.json", added[0])
    with pytest.raises(Failure, match=ERASED):
        lake.commit("main")
    lake.rest("PUT", "branches/main", {"type": "reset"})
    append_delta(lake, "main", 3)
    assert read_delta(lake) == [1, 2, 3]


def test_a_delta_file_is_erased_whatever_its_name(lake):
    append_delta(lake, "main", 1)
    put(lake, "main/events/20261230_00007_k3x9d", data := parquet(2, SECRET))
    added = AddAction("20261230_00007_k3x9d", len(data), {}, 1, True, '{"numRecords": 2}')
    delta(lake).create_write_transaction([added], "append", SCHEMA)
    delta(lake).delete(f"n = {SECRET}")
    lake.commit("main")
    (erased,) = receipt_of(lake, "--table", "events/")["plan"]["objects"]
    assert (erased["path"], read_delta(lake)) == ("events/20261230_00007_k3x9d", [1, 2])


def test_a_delta_file_that_is_written_again_with_the_same_bytes_stays(lake):
    append_delta(lake, "main", 1)
    (first,) = (uri.removeprefix(f"s3://{lake.name}/") for uri in delta(lake).file_uris())
    append_delta(lake, "main", 2)
    delta(lake).delete("n > 0")
    put(lake, first, data := get(lake, first))
    lake.commit("main")
    assert len(erase(lake, "--table", "events/", leaves=["table_file", *LOG])) == 1
    assert get(lake, first) == data


def test_an_unfinished_file_of_a_log_counts_and_a_later_erasure_completes_the_first(lake):
    append_delta(lake, "main", 1, SECRET)
    logs = [f"events/_delta_log/{name}" for name in (f"{0:020}.json", f"{1:020}.json", "_commit_1.json.tmp")]
    put(lake, f"main/{logs[2]}", get(lake, f"main/{logs[0]}") + b"\n{")
    delta(lake).delete(f"n = {SECRET}")
    append_delta(lake, "main", 2)
    first = receipt_of(lake, "--table", "events/")
    assert remaining(first) == {"table_log": set(logs)}
    delta(lake).create_checkpoint()
    for path in logs:
        lake.run("rm", lake.address(f"main/{path}"))
    lake.commit("main")
    erase(lake, *logs)
    assert "verdict: complete" in lake.run("erase", "verify", lake.name, first["id"])


def test_a_file_that_was_vacuumed_before_its_table_moved_is_named(lake):
    append_delta(lake, "main", SECRET)
    (first,) = (uri.removeprefix(f"s3://{lake.name}/main/") for uri in delta(lake).file_uris())
    delta(lake).delete(f"n = {SECRET}")
    lake.run("rm", lake.address(f"main/{first}"))
    lake.run("mv", lake.address("main/events/"), lake.address("main/outer/inner/"))
    lake.commit("main")
    for directory in ("outer", "outer/inner", "outer/inner"):
        uri = f"s3://{lake.name}/main/{directory}"
        write_deltalake(uri, rows(1), mode="overwrite", storage_options=delta_options(lake))
    lake.commit("main")
    assert remaining(receipt_of(lake, "--table", "outer/inner/"))["former_path"] == {first}
