"""Imports, by a listing and from an inventory that Arrow has written."""

import hashlib
import json

import pyarrow as pa
import pyarrow.fs
import pyarrow.parquet as pq
import pytest
from harness import BUCKET
from harness.cluster import S3_LOGIN
from lakes import contents

import braid

FILES = {"z": b"last", "a b+c%20é.csv": b"first"}


def md5(content):
    return hashlib.md5(content).hexdigest()


@pytest.fixture
def put(lake):
    store = pyarrow.fs.S3FileSystem(
        access_key=S3_LOGIN["AWS_ACCESS_KEY_ID"],
        secret_key=S3_LOGIN["AWS_SECRET_ACCESS_KEY"],
        region=S3_LOGIN["AWS_REGION"],
        endpoint_override=f"http://{lake.cluster.s3_address}",
        allow_delayed_open=True,
    )

    def put(key, content):
        with store.open_output_stream(f"{BUCKET}/{key}") as file:
            file.write(content)

    for name, content in FILES.items():
        put(f"theirs/{name}", content)
    return put


def test_an_inventory_imports_what_a_listing_does(lake, repository, main, put):
    side = repository.create_branch("side")
    listed = main.import_objects(f"s3://{BUCKET}/theirs/", "raw", message="Import")
    assert (listed.objects, listed.commit_id) == (2, main.head().id)

    table = {
        "bucket": [BUCKET] * 2,
        "key": [f"theirs/{name}" for name in FILES],
        "size": [len(content) for content in FILES.values()],
        "last_modified_date": pa.array([main.stat(f"raw/{name}").modified for name in FILES], pa.timestamp("ms")),
        "e_tag": [main.stat(f"raw/{name}").checksum for name in FILES],
    }
    sink = pa.BufferOutputStream()
    pq.write_table(pa.table(table), sink)
    rows = sink.getvalue().to_pybytes()
    file = {"key": "reports/data/1.parquet", "size": len(rows), "MD5checksum": md5(rows)}
    about = {"sourceBucket": BUCKET, "version": "2016-11-30", "fileFormat": "Parquet", "fileSchema": ""}
    manifest = json.dumps(about | {"files": [file]}).encode()
    put("reports/today/manifest.json", manifest)
    put("reports/today/manifest.checksum", md5(manifest).encode())
    inventory = f"s3://{BUCKET}/reports/today/manifest.json"
    with pytest.raises(braid.InvalidArgumentError, match="incomplete"):
        side.import_objects(f"s3://{BUCKET}/theirs/", "raw/", inventory=inventory)
    assert contents(side) == {}

    put(file["key"], rows)
    assert side.import_objects(f"s3://{BUCKET}/theirs/", "raw/", inventory=inventory).commit_id is None
    assert contents(side) == {f"raw/{name}": content for name, content in FILES.items()}
    said = lake.run(
        "import", f"s3://{BUCKET}/theirs/", f"braid://{repository.name}/main/raw/", "--inventory", inventory
    )
    assert "nothing has changed" in said


def test_an_import_of_nothing_must_be_allowed(main):
    main.write("raw/old", "x")
    with pytest.raises(braid.PreconditionFailedError, match="no object has the prefix"):
        main.import_objects(f"s3://{BUCKET}/none/", "raw/")
    with pytest.raises(braid.InvalidArgumentError, match="message"):
        main.import_objects(f"s3://{BUCKET}/none/", "raw/", metadata={"job": "1"})
    with pytest.raises(braid.PreconditionFailedError, match="would discard 'raw/old'"):
        main.import_objects(f"s3://{BUCKET}/none/", "raw/", allow_empty=True)
    main.commit("Add a file")
    assert main.import_objects(f"s3://{BUCKET}/none/", "raw/", allow_empty=True).objects == 0
    assert contents(main) == {}


def test_many_folders_become_one_commit(lake, repository, main, put, tmp_path):
    days = {f"s3://{BUCKET}/days/{day}/": f"day={day}" for day in range(70)}
    for day in range(70):
        put(f"days/{day}/part", b"1")
    main.write("events/kept", "1")
    main.commit("Add a file")
    side = repository.create_branch("side")
    expected = {f"events/{below}/part" for below in days.values()} | {"events/kept"}
    with pytest.raises(braid.InvalidArgumentError, match="give it a commit message"):
        main.import_objects(days, "events")
    with pytest.raises(braid.InvalidArgumentError, match="at least one prefix"):
        main.import_objects({}, "events", message="Import")
    with pytest.raises(braid.InvalidArgumentError, match="one prefix"):
        main.import_objects(days, "events", inventory=f"s3://{BUCKET}/manifest.json")
    assert main.import_objects(days, "events", message="Import").commit_id == main.head().id
    assert set(contents(main)) == expected

    listed = tmp_path / "days.jsonl"
    listed.write_text("".join(json.dumps({"uri": uri, "directory": below}) + "\n" for uri, below in days.items()))
    lake.run("import", "--list", str(listed), f"braid://{repository.name}/side/events", "-m", "Import")
    assert set(contents(side)) == expected
