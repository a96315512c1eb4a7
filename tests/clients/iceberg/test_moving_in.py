"""Files that join a table, and copies of a table's entry."""

import io

import pyarrow.parquet
import pytest
from botocore.exceptions import ClientError
from engines import PATH, append, catalog, create, load, read, rows, s3, vended
from harness import Failure
from pyiceberg.exceptions import BadRequestError


def upload(lake, key, *numbers):
    pyarrow.parquet.write_table(rows(*numbers), file := io.BytesIO())
    s3(lake.url, lake.key.id, lake.key.secret).put_object(Bucket=lake.name, Key=key, Body=file.getvalue())
    return f"s3://{lake.name}/{key}"


def test_added_files_outlive_their_objects_and_their_branch(lake, duck):
    create(lake, 1)
    lake.branch("job")
    table, file = load(lake, "job"), upload(lake, "job/landing/a.parquet", 2)
    table.add_files([file])
    with pytest.raises(BadRequestError, match="added before"):
        table.add_files([file])
    table.add_files([upload(lake, "job/landing/a.parquet", 3)])
    lake.run("rm", lake.address("job/landing/a.parquet"))
    lake.commit("job")
    append(lake, "main", 4)
    lake.merge("job")
    lake.rest("DELETE", "branches/job")
    lake.collect()
    reader = lake.create_user("reader-of-added", "reader", "--path", "_tables/")
    assert read(reader) == duck.attach(reader).read() == [1, 2, 3, 4]


def test_only_the_keys_of_a_writer_read_objects_and_only_those_that_it_may_read(lake):
    create(lake, 1)
    upload(lake, "main/a.parquet", 2)
    for user in (lake.create_user("adder", "writer", "--path", PATH), lake.create_user("onlooker", "reader")):
        with pytest.raises(ClientError, match="AccessDenied"):
            vended(load(user)).get_object(Bucket=lake.name, Key="main/a.parquet")


def test_a_downloaded_branch_cannot_be_uploaded_over_its_tables(lake, tmp_path):
    create(lake, 1)
    lake.run("get", lake.address("main/"), str(tmp_path))
    with pytest.raises(Failure, match="would become a plain file"):
        lake.run("put", str(tmp_path), lake.address("main/"))
    with pytest.raises(ClientError, match="would become a plain file"):
        upload(lake, f"main/{PATH}", 2)
    assert read(lake) == [1]


def test_an_entry_is_copied_within_its_repository_but_not_to_another(lake):
    create(lake, 1)
    other, client = lake.create_repository(f"{lake.name}-other"), s3(lake.url, lake.key.id, lake.key.secret)
    copy = {"Key": "main/_tables/db/copy", "CopySource": f"{lake.name}/main/{PATH}"}
    client.copy_object(Bucket=lake.name, **copy)
    load(lake, name="db.copy").append(rows(2))
    assert (read(lake), read(lake, name="db.copy")) == ([1], [1, 2])
    with pytest.raises(ClientError, match="only the metadata file"):
        client.copy_object(Bucket=other.name, **copy)
    with pytest.raises(Failure, match="repositor"):
        lake.run("cp", lake.address(f"main/{PATH}"), other.address(f"main/{PATH}"))
    assert catalog(other).list_namespaces() == []
