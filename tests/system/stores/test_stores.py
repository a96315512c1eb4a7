"""Braid on real object stores. STORES names them, separated by spaces."""

import base64
import json
import os
import random
import shutil
import subprocess
import sys
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path

import boto3
import botocore.config
import pytest
from harness import BUCKET, Cluster, Failure, Key, Server, program
from harness.clock import DAY, Clock
from harness.cluster import S3_LOGIN
from harness.connection import Connection
from harness.stores import KEY, start_store

CHECKOUT = Path(__file__).parents[3]
NAMES = [f"{kind}{suffix}" for kind in os.environ["STORES"].split() for suffix in ("", "-versioned")]
# Braid refuses it, because it ignores conditional writes.
UNSAFE = "ceph-versioned"
LARGE = random.Random(1).randbytes(17 << 20)
# More than one page of a listing, and more than one request deletes.
GARBAGE = 1010

# The tests of the port that a store cannot pass, and which Braid does not rely on there.
EXCEPTIONS = {
    "": [
        # The tests share a bucket, and their prefix counts towards the length.
        "the_longest_key_is_a_key",
        # Each store lists them in its own way. A server has its own records of uploads.
        "uploads_are_listed_by_key",
    ],
    "seaweedfs": [
        # A directory reads like an empty object.
        "odd_keys_are_unrelated",
        # A completion can still name the earlier content of a part.
        "a_part_replaces_its_number",
        # An upload that has ended is listed as one without parts.
        "an_upload_ends_once",
    ],
    "ceph": [
        # It refuses a completion that leaves a part out, and sorts the parts itself.
        "parts_become_an_object",
        "wrong_parts_make_nothing",
        # It completes an upload a second time.
        "an_upload_ends_once",
        # It ignores the condition, so only the server's earlier look protects a table's file.
        "a_completion_can_spare_an_existing_object",
    ],
    UNSAFE: ["a_taken_key_is_not_created", "one_of_many_creators_wins"],
}


def s3_client(url, key):
    config = botocore.config.Config(retries={"total_max_attempts": 1}, request_checksum_calculation="when_required")
    login = {"aws_access_key_id": key.id, "aws_secret_access_key": key.secret, "region_name": "us-east-1"}
    return boto3.client("s3", endpoint_url=url, config=config, **login)


@dataclass
class Store:
    name: str
    cluster: Cluster

    @property
    def client(self):
        return s3_client(self.cluster.variables["BRAID_S3_ENDPOINT"], KEY)

    def sizes(self, prefix):
        pages = self.client.get_paginator("list_objects_v2").paginate(Bucket=BUCKET, Prefix=prefix)
        return {item["Key"]: item["Size"] for page in pages for item in page.get("Contents", [])}

    def keys(self, prefix):
        return list(self.sizes(prefix))


@dataclass
class Lake:
    store: Store
    server: Server
    key: Key | None = None

    def __post_init__(self):
        self.key = self.key or self.server.first_key()

    def run(self, *arguments):
        return self.store.cluster.command(self.server, self.key, *arguments)

    def output(self, *arguments):
        """Returns what a command prints for people, with its warnings."""
        variables = self.store.cluster.variables | self.key.variables()
        command = [self.store.cluster.braid, "--endpoint", f"http://{self.server.grpc}", *arguments]
        ended = subprocess.run(command, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert ended.returncode == 0, ended.stdout
        return ended.stdout

    def create(self, name):
        self.run("repo", "create", name, "--storage-namespace", f"s3://{BUCKET}/{name}")

    @property
    def gateway(self):
        return s3_client(self.server.url, self.key)


@pytest.fixture(scope="module", params=NAMES)
def store(request):
    with Cluster(program("BRAID")) as cluster:
        start_store(cluster, request.param)
        yield Store(request.param, cluster)


@pytest.fixture(scope="module")
def lake(store):
    if store.name == UNSAFE:
        pytest.skip("no repository can be created")
    return Lake(store, store.cluster.up("--new-installation"))


@pytest.fixture(scope="module")
def past():
    """A stopped server and its bucket's objects. Two days ago, it committed GARBAGE files and then removed them.

    GC spares young uploads, and a real store's clock cannot be moved, so this happened on the local S3.
    """
    with Cluster(program("BRAID")) as cluster:
        clock = Clock(cluster)
        clock.advance(-2 * DAY)
        cluster.s3()
        lake = Lake(Store("local", cluster), cluster.up())
        files = cluster.folder / "files"
        (files / "old").mkdir(parents=True)
        (files / "kept").write_bytes(LARGE[:50_000])
        for number in range(GARBAGE):
            (files / "old" / str(number)).write_text(str(number))
        lake.create("aged")
        lake.run("put", "--recursive", str(files), "braid://aged/main/")
        lake.run("commit", "braid://aged/main", "-m", "Add files")
        lake.run("rm", "--recursive", "--yes", "braid://aged/main/old/")
        lake.run("commit", "braid://aged/main", "-m", "Remove most")
        lake.server.stop()
        clock.advance(2 * DAY)
        bucket = lake.store.client
        yield lake, {key: bucket.get_object(Bucket=BUCKET, Key=key)["Body"].read() for key in lake.store.keys("aged/")}


@pytest.fixture
def aged_lake(store, past):
    """The installation of `past`, after its objects have moved to the store."""
    if store.name == UNSAFE:
        pytest.skip("no repository can be created")
    before, objects = past
    bucket = store.client
    for key, data in objects.items():
        bucket.put_object(Bucket=BUCKET, Key=key, Body=data)
    data = shutil.copytree(before.store.cluster.folder / before.server.name, store.cluster.folder / "aged")
    server = store.cluster.up("--data", str(data))
    store.cluster.command(server, before.key, "backup", "take-over", "--yes")
    yield Lake(store, server, before.key)
    server.stop()


def test_the_check_tells_whether_the_store_can_be_used(store):
    command = [store.cluster.braid, "storage", "check", f"s3://{BUCKET}/checked", "-o", "json"]
    ended = subprocess.run(command, env=store.cluster.variables, capture_output=True, text=True)
    findings = [json.loads(line) for line in ended.stdout.splitlines()]
    missing = [finding["check"] for finding in findings if not finding["ok"]]
    expected = ["write only what is absent (If-None-Match)", "sign URLs"] if store.name == UNSAFE else []
    assert (missing, ended.returncode) == (expected, 4 if expected else 0), ended
    assert ("keeps versions" in ended.stdout) == store.name.endswith("-versioned")
    assert store.keys("checked/") == []


def test_only_a_safe_store_gets_a_repository(store):
    lake = Lake(store, store.cluster.up("--new-installation"))
    if store.name == UNSAFE:
        with pytest.raises(Failure, match="If-None-Match"):
            lake.create("first")
    else:
        lake.create("first")
    lake.server.stop()


def test_the_port_keeps_its_promises(store):
    skipped = [test for prefix, tests in EXCEPTIONS.items() if store.name.startswith(prefix) for test in tests]
    command = [CHECKOUT / "tools/test", "--crate", "objects", "--", "s3::tests::conformance::"]
    command += [word for test in skipped for word in ("--skip", test)]
    variables = os.environ | S3_LOGIN | {"BRAID_TEST_S3": store.cluster.variables["BRAID_S3_ENDPOINT"]}
    ended = subprocess.run(command, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert ended.returncode == 0, ended.stdout[-8000:]


def test_an_upload_of_unknown_length_can_be_copied_whole_and_in_parts(lake):
    for name in ("large", "copies"):
        lake.create(name)
    key = lake.key
    login = {"authorization": "Basic " + base64.b64encode(f"{key.id}:{key.secret}".encode()).decode()}
    with closing(Connection(lake.server.http)) as connection:
        connection.send("POST", "/api/v1/repositories/large/branches/main/objects?path=a", iter([LARGE]), login)
    gateway = lake.gateway
    gateway.copy_object(Bucket="copies", Key="main/whole", CopySource="large/main/a")
    gateway.copy({"Bucket": "large", "Key": "main/a"}, "copies", "main/parts")
    for path in ("whole", "parts"):
        assert gateway.get_object(Bucket="copies", Key=f"main/{path}")["Body"].read() == LARGE


@pytest.mark.parametrize("copies", [2, 4], ids=["one part", "multipart"])
def test_a_large_file_is_downloaded_whole(lake, tmp_path, copies):
    original, copy = tmp_path / "original", tmp_path / "copy"
    original.write_bytes(LARGE * copies)
    lake.create(f"ranges{copies}")
    lake.run("put", str(original), f"braid://ranges{copies}/main/a")
    lake.run("get", f"braid://ranges{copies}/main/a", str(copy))
    assert copy.read_bytes() == LARGE * copies


def test_a_copy_inherits_no_tags(lake):
    bucket = lake.store.client
    bucket.put_object(Bucket=BUCKET, Key="landing/a", Body=LARGE[:50_000], Tagging="scratch=yes")
    for name in ("raw", "kept"):
        lake.create(name)
    lake.run("import", f"s3://{BUCKET}/landing/", "braid://raw/main/", "-m", "Import")
    lake.gateway.copy_object(Bucket="kept", Key="main/a", CopySource="raw/main/a")
    [copy] = lake.store.keys("kept/data/")
    tags = [bucket.get_object_tagging(Bucket=BUCKET, Key=key)["TagSet"] for key in ("landing/a", copy)]
    assert [len(found) for found in tags] == [1, 0]


def test_gc_ends_and_the_data_of_a_repository_can_be_deleted(lake):
    lake.create("collected")
    lake.gateway.put_object(Bucket="collected", Key="main/a", Body=LARGE[:50_000])
    lake.run("commit", "braid://collected/main", "-m", "Add a file")
    lake.run("gc", "run", "collected")
    assert json.loads(lake.run("gc", "status", "collected", "-o", "json"))["state"] == "finished"
    assert len(lake.store.keys("collected/data/")) == 1
    lake.run("repo", "delete", "collected", "--data", "--yes")
    assert lake.store.keys("collected/") == []


def test_gc_deletes_only_garbage_and_tells_what_it_freed(aged_lake):
    lake = aged_lake
    for _ in range(2):
        lake.gateway.put_object(Bucket="aged", Key="main/young", Body=LARGE[:60_000])
    lake.run("gc", "rules", "aged", "--days", "0")
    before = lake.store.sizes("aged/")
    said = lake.output("gc", "run", "aged", "--quarantine", "0", "--yes")
    after = lake.store.sizes("aged/")

    assert sorted(size for key, size in after.items() if key.startswith("aged/data/")) == [50_000, 60_000, 60_000]
    gone = [size for key, size in before.items() if key not in after]
    deleted = json.loads(lake.run("gc", "status", "aged", "-o", "json"))["deleted"]
    assert (deleted["objects"], deleted["files"], deleted["bytes"]) == (GARBAGE, len(gone) - GARBAGE, sum(gone))
    assert deleted["files"] > 0
    assert ("frees 0 bytes" in said) == lake.store.name.endswith("-versioned"), said
    assert lake.gateway.get_object(Bucket="aged", Key="main/kept")["Body"].read() == LARGE[:50_000]
    lake.run("fsck", "aged")


@pytest.mark.parametrize("name", [name for name in NAMES if name != UNSAFE])
def test_the_model_passes(name):
    variables = {"STORE": name, "SEEDS": "1", "STEPS": os.environ.get("STEPS", "40")}
    variables |= {"GRPC_ENABLE_FORK_SUPPORT": "0", "GRPC_VERBOSITY": "ERROR"}
    ended = subprocess.run(
        [sys.executable, "-m", "system.model"], env=os.environ | variables, capture_output=True, text=True
    )
    assert ended.returncode == 0, ended.stdout[-4000:] + ended.stderr[-4000:]
