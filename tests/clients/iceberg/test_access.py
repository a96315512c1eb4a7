"""Rights by table and ref, and what the keys that come with a table can do."""

from dataclasses import replace

import pyarrow
import pytest
from botocore.exceptions import ClientError
from engines import (
    PATH,
    SCHEMA,
    TABLE,
    append,
    catalog,
    create,
    data_files,
    load,
    place,
    read,
    rows,
    s3,
    stored,
    vended,
)
from harness import Key
from lakes import Refused
from pyiceberg.exceptions import ForbiddenError, OAuthError


def denied(call, **arguments):
    with pytest.raises(ClientError) as error:
        call(**arguments)
    assert error.value.response["ResponseMetadata"]["HTTPStatusCode"] == 403


def test_a_wrong_secret_is_refused(lake):
    with pytest.raises(OAuthError, match="invalid_client"):
        catalog(replace(lake, key=Key(lake.key.id, "wrong")))


def test_vended_keys_reach_only_the_folder_of_their_table(lake):
    table, other = create(lake, 1), create(lake, 2, name="db.other")
    s3(lake.url, lake.key.id, lake.key.secret).put_object(Bucket=lake.name, Key="main/file", Body=b"file")
    client, own = vended(table), place(f"{table.location()}/data/new")
    client.put_object(**own, Body=b"new")
    assert client.get_object(**own)["Body"].read() == b"new"

    foreign = place(other.metadata_location)
    upwards = f"{table.location()}/../{other.location().rpartition('/')[2]}"
    denied(client.get_object, **foreign)
    denied(client.get_object, **place(other.metadata_location.replace(other.location(), upwards)))
    denied(client.get_object, Bucket=lake.name, Key="main/file")
    for location in (f"{other.location()}/new", f"{table.location()}-new", f"s3://{lake.name}/main/new"):
        denied(client.put_object, **place(location), Body=b"new")
    with pytest.raises(ClientError, match="NotImplemented|AccessDenied"):
        client.copy_object(**place(f"{table.location()}/data/copy"), CopySource=foreign)
    for prefix in ("", place(other.location())["Key"] + "/"):
        denied(client.list_objects_v2, Bucket=own["Bucket"], Prefix=prefix)


def test_vended_keys_are_no_login(lake):
    settings = create(lake).io.properties
    holder = replace(lake, key=Key(settings["s3.access-key-id"], settings["s3.secret-access-key"]))
    for call in (lambda: holder.rest("GET", "branches"), lambda: holder.iceberg("GET", "main", "namespaces")):
        with pytest.raises(Refused) as error:
            call()
        assert error.value.status == 401


def test_vended_keys_neither_delete_nor_overwrite(lake):
    table = create(lake, 1)
    client, before = vended(table), stored(table)

    def upload_in_parts(**file):
        upload = {"UploadId": client.create_multipart_upload(**file)["UploadId"], **file}
        tag = client.upload_part(**upload, PartNumber=1, Body=b"other")["ETag"]
        client.complete_multipart_upload(**upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": tag}]})

    upload_in_parts(**place(f"{table.location()}/data/new"))
    for file in map(place, [*data_files(table), table.metadata_location]):
        # Clients clean up after a conflict, so a delete is acknowledged. Only collections carry it out.
        client.delete_object(**file)
        client.delete_objects(Bucket=file["Bucket"], Delete={"Objects": [{"Key": file["Key"]}]})
        denied(client.put_object, **file, Body=b"other")
        denied(upload_in_parts, **file)
    assert stored(table) == before | {f"{table.location()}/data/new"}
    assert read(lake) == [1]


def test_a_reader_of_one_table_sees_no_other_and_cannot_write(lake):
    create(lake, 1)
    create(lake, 2, name="db.secret")
    reader = lake.create_user("reader-of-one", "reader", "--path", PATH)
    assert read(reader) == [1]
    assert catalog(reader).list_tables("db") == [("db", "t")]
    with pytest.raises(ForbiddenError):
        load(reader, name="db.secret")

    table = load(reader)
    denied(vended(table).put_object, **place(f"{table.location()}/data/new"), Body=b"new")
    denied(vended(table).delete_object, **place(table.metadata_location))
    with pytest.raises(ForbiddenError):
        table.transaction().set_properties(a="b").commit_transaction()


def test_a_writer_changes_only_its_tables_on_its_branches(lake):
    create(lake, 1)
    secret = create(lake, 2, name="db.secret")
    lake.branch("dev")
    writer = lake.create_user("writer-of-one", "writer", "--ref", "dev", "--path", PATH)
    load(writer, "dev").append(rows(3))
    for change in (
        lambda: load(writer).transaction().set_properties(a="b").commit_transaction(),
        lambda: catalog(writer).drop_table(TABLE),
        lambda: catalog(writer, "dev").create_table("db.new", SCHEMA),
        lambda: catalog(writer, "dev").drop_table("db.secret"),
        lambda: catalog(writer, "dev").rename_table("db.secret", "db.t2"),
        lambda: catalog(writer, "dev").register_table("db.t2", secret.metadata_location),
    ):
        with pytest.raises(ForbiddenError):
            change()
    assert (read(lake), read(lake, "dev"), read(lake, "dev", "db.secret")) == ([1], [1, 3], [2])


def test_a_new_table_cannot_take_the_folder_of_another(lake):
    secret = create(lake, 1, name="db.secret")
    writer = lake.create_user("creator", "writer", "--path", PATH)
    updates = [
        {"action": "assign-uuid", "uuid": str(secret.metadata.table_uuid)},
        {"action": "add-schema", "schema": secret.schema().model_dump(mode="json")},
        {"action": "set-current-schema", "schema-id": -1},
        {"action": "add-spec", "spec": {"spec-id": 0, "fields": []}},
        {"action": "set-default-spec", "spec-id": -1},
        {"action": "add-sort-order", "sort-order": {"order-id": 0, "fields": []}},
        {"action": "set-default-sort-order", "sort-order-id": -1},
        {"action": "set-location", "location": secret.location()},
    ]
    creation = {"requirements": [{"type": "assert-create"}], "updates": updates}
    with pytest.raises(Refused) as error:
        writer.iceberg("POST", "main", "namespaces/db/tables/t", creation)
    assert error.value.status in (400, 403)


def test_vended_keys_end_with_the_right(lake):
    create(lake, 1)
    table = load(lake.create_user("former-reader", "reader"))
    client, file = vended(table), place(table.metadata_location)
    assert client.head_object(**file)["ContentLength"] > 0
    lake.run("revoke", "reader", "--user", "former-reader", "--repo", lake.name)
    denied(client.head_object, **file)


def test_a_reader_of_one_branch_follows_it_and_reaches_no_other(lake):
    create(lake, 1)
    lake.branch("dev")
    table = load(lake.create_user("reader-of-main", "reader", "--ref", "main"))
    client = vended(table)
    append(lake, "dev", 2)
    (hidden,) = data_files(load(lake, "dev")) - data_files(table)
    denied(client.get_object, **place(hidden))
    assert {file for file in stored(table) if file.endswith(".parquet")} == data_files(table)
    append(lake, "main", 3)
    lake.merge("dev")
    assert client.head_object(**place(hidden))["ContentLength"] > 0
    assert sorted(table.refresh().scan().to_arrow()["n"].to_pylist()) == [1, 2, 3]


def test_a_writer_gets_no_file_of_another_branch_or_user(lake):
    create(lake, 1)
    lake.branch("dev")
    table = load(lake.create_user("writer-of-dev", "writer", "--ref", "dev", "--path", PATH), "dev")
    append(lake, "main", 2)
    (task,) = load(lake).scan("n = 2").plan_files()
    with (
        pytest.raises(ForbiddenError, match="the commit names"),
        table.transaction() as transaction,
        transaction.update_snapshot().fast_append() as snapshot,
    ):
        snapshot.append_data_file(task.file)

    client, copy = vended(table), place(f"{table.location()}/data/copy")
    upload = client.create_multipart_upload(**copy)["UploadId"]
    with pytest.raises(ClientError, match="NotImplemented"):
        client.copy_object(**copy, CopySource=place(task.file.file_path))
    with pytest.raises(ClientError, match="NotImplemented"):
        client.upload_part_copy(**copy, UploadId=upload, PartNumber=1, CopySource=place(task.file.file_path))
    vended(load(lake, "dev")).put_object(**copy, Body=b"uncommitted")
    denied(client.get_object, **copy)


def test_a_user_with_a_deleted_users_name_gets_none_of_its_uncommitted_files(lake):
    create(lake, 1)
    user = ["namesake", "writer", "--path", PATH]
    table = load(lake.create_user(*user))
    file = place(f"{table.location()}/data/pending")
    vended(table).put_object(**file, Body=b"uncommitted")
    assert vended(table).get_object(**file)["Body"].read() == b"uncommitted"
    lake.run("user", "delete", "namesake", "--yes")
    denied(vended(load(lake.create_user(*user))).get_object, **file)


def test_engines_work_for_a_writer_of_one_namespace(lake, duck):
    create(lake, name="db.first")
    writer = lake.create_user("writer-of-db", "writer", "--path", "_tables/db/")
    data = pyarrow.table({"n": [1, 2], "text": ["a b/c%20+", "\u00e9=?#"]})
    with catalog(writer).create_table_transaction(TABLE, data.schema) as transaction:
        transaction.append(data)
    table = load(writer)
    table.update_spec().add_identity("text").commit()
    table.append(data)
    table.delete("n = 1")
    duck.attach(writer).sql("INSERT INTO lake.db.t VALUES (3, 'a b/c%20+'), (4, 'a b/c%20+')")
    duck.sql("DELETE FROM lake.db.t WHERE n = 4")
    duck.sql("CREATE TABLE lake.db.u AS SELECT n FROM lake.db.t")
    reader = lake.create_user("reader-of-db", "reader", "--path", "_tables/db/")
    assert read(reader) == duck.attach(reader).read() == read(reader, name="db.u") == [2, 2, 3]


def test_a_protected_branch_takes_tables_only_by_merges(lake):
    create(lake, 1)
    lake.run("repo", "protect", lake.name, "main")
    with pytest.raises(ForbiddenError):
        catalog(lake).drop_table(TABLE)
    lake.branch("dev")
    load(lake, "dev").append(rows(2))
    lake.commit("dev")
    lake.merge("dev")
    assert read(lake) == [1, 2]
