"""`braid erase` on real object stores, and on the disks of Braid's own."""

import json
import os
import subprocess
from datetime import UTC, datetime, timedelta

import boto3
import pytest
from harness import BUCKET, Cluster, program
from harness.stores import KEY, start_store

KINDS = os.environ["STORES"].split()
NAMES = [kind + suffix for kind in KINDS for suffix in ("", "-versioned") if kind + suffix != "ceph-versioned"]
SECRET = b"planted secret "
CONTENT_REMAINS = 3
FAULTY = 4


def client(cluster, service="s3"):
    login = {"aws_access_key_id": KEY.id, "aws_secret_access_key": KEY.secret, "region_name": "us-east-1"}
    return boto3.client(service, endpoint_url=cluster.variables["BRAID_S3_ENDPOINT"], **login)


def versions(s3, bucket, prefix):
    """Returns the versions and the delete markers."""
    page = s3.list_object_versions(Bucket=bucket, Prefix=prefix)
    return [[item for item in page.get(kind, []) if item["Key"][-1] != "/"] for kind in ("Versions", "DeleteMarkers")]


class Lake:
    """A repository whose history has a small and a large version of `secret`, beside `kept`."""

    def __init__(self, cluster, namespace=None, variables=None):
        self.cluster = cluster
        self.server = cluster.up(variables=variables)
        self.variables = cluster.variables | (variables or {}) | self.server.first_key().variables()
        self.run("repo", "create", "people", *(["--storage-namespace", namespace] if namespace else []))
        for path, content in [("kept", b"k" * 2000), ("secret", SECRET * 200), ("secret", SECRET * 5000)]:
            source = cluster.folder / "source"
            source.write_bytes(content)
            self.run("put", str(source), f"braid://people/main/{path}")
            self.run("commit", "braid://people/main", "-m", "Add a file")
            source.unlink()

    def run(self, *arguments, code=0):
        command = [self.cluster.braid, "--endpoint", f"http://{self.server.grpc}", *arguments]
        ended = subprocess.run(command, env=self.variables, capture_output=True, text=True)
        assert ended.returncode == code, ended.stdout + ended.stderr
        return ended.stdout + ended.stderr

    def erase(self, code=0):
        """Returns the id of the erasure, and its remnants that have content."""
        file = self.cluster.folder / "receipt.json"
        self.run("erase", "people", "secret", "--reason", "A request", "--yes", "--receipt", str(file), code=code)
        receipt = json.loads(file.read_text())["receipt"]
        file.unlink()
        assert "erased" in self.run("cat", "braid://people/main/secret", code=1)
        assert self.run("cat", "braid://people/main/kept") == "k" * 2000
        return receipt["id"], [remnant for remnant in receipt["plan"]["remnants"] if remnant["has_content"]]


@pytest.fixture
def cluster():
    with Cluster(program("BRAID")) as cluster:
        yield cluster


@pytest.fixture
def minio(cluster):
    if "minio" not in KINDS:
        pytest.skip("it needs MinIO")
    start_store(cluster, "minio-versioned")
    return client(cluster)


@pytest.mark.parametrize("name", NAMES)
def test_versions_markers_and_parts_go_and_a_longer_key_stays(cluster, name):
    start_store(cluster, name)
    s3 = client(cluster)
    lake = Lake(cluster, f"s3://{BUCKET}/people")
    objects = s3.list_objects_v2(Bucket=BUCKET, Prefix="people/data/")["Contents"]
    kept, small, large = [item["Key"] for item in sorted(objects, key=lambda item: item["Size"])]
    s3.delete_object(Bucket=BUCKET, Key=small)
    s3.put_object(Bucket=BUCKET, Key=large, Body=SECRET * 5000)
    s3.put_object(Bucket=BUCKET, Key=large + "x", Body=b"another")
    upload = s3.create_multipart_upload(Bucket=BUCKET, Key=large)["UploadId"]
    s3.upload_part(Bucket=BUCKET, Key=large, UploadId=upload, PartNumber=1, Body=SECRET)

    erasure, remnants = lake.erase()
    left, markers = versions(s3, BUCKET, "people/data/")
    assert ({item["Key"] for item in left}, markers, remnants) == ({kept, large + "x"}, [], [])
    assert "Uploads" not in s3.list_multipart_uploads(Bucket=BUCKET, Prefix=large)
    lake.run("erase", "verify", "people", erasure)

    s3.put_object(Bucket=BUCKET, Key=small, Body=SECRET)
    if name.endswith("-versioned"):
        s3.delete_object(Bucket=BUCKET, Key=small)
    assert small in lake.run("erase", "verify", "people", erasure, code=FAULTY)


def test_a_bucket_whose_versioning_is_suspended_loses_its_versions(cluster, minio):
    lake = Lake(cluster, f"s3://{BUCKET}/people")
    minio.put_bucket_versioning(Bucket=BUCKET, VersioningConfiguration={"Status": "Suspended"})
    large = max(versions(minio, BUCKET, "people/data/")[0], key=lambda item: item["Size"])
    minio.delete_object(Bucket=BUCKET, Key=large["Key"])
    lake.erase()
    left, markers = versions(minio, BUCKET, "people/data/")
    assert ([item["Size"] for item in left], markers) == ([2000], [])


def test_locks_are_named_and_not_bypassed_and_a_second_erasure_takes_what_was_released(cluster, minio):
    minio.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
    lake = Lake(cluster, "s3://locked/people")
    found = sorted(versions(minio, "locked", "people/data/")[0], key=lambda item: item["Size"])
    _, held, retained = [{"Bucket": "locked", "Key": item["Key"], "VersionId": item["VersionId"]} for item in found]
    minio.put_object_legal_hold(**held, LegalHold={"Status": "ON"})
    tomorrow = datetime.now(UTC) + timedelta(days=1)
    minio.put_object_retention(**retained, Retention={"Mode": "GOVERNANCE", "RetainUntilDate": tomorrow})

    for locked in ([held, retained], [retained]):
        _, remnants = lake.erase(CONTENT_REMAINS)
        keys = sorted(version["Key"] for version in locked)
        assert sorted(remnant["subject"] for remnant in remnants) == [f"s3://locked/{key}" for key in keys]
        assert all(remnant["kind"] == "locked" and "Object Lock" in remnant["what"] for remnant in remnants)
        left, markers = versions(minio, "locked", "people/data/")
        assert [item["Key"] for item in left if not item["IsLatest"]] == [item["Key"] for item in markers] == keys
        if held in locked:
            minio.put_object_legal_hold(**held, LegalHold={"Status": "OFF"})


def test_a_missing_permission_is_foretold_and_named_in_the_receipt(cluster, minio):
    actions = ["ListBucket", "GetObject", "PutObject", "PutObjectTagging", "DeleteObject"]
    actions += ["AbortMultipartUpload", "ListMultipartUploadParts"]
    statement = {"Effect": "Allow", "Action": [f"s3:{action}" for action in actions], "Resource": "arn:aws:s3:::*"}
    policy = json.dumps({"Version": "2012-10-17", "Statement": [statement]})
    role = {"RoleArn": "arn:aws:iam::0:role/braid", "RoleSessionName": "braid", "Policy": policy}
    login = client(cluster, "sts").assume_role(**role)["Credentials"]
    variables = {
        "AWS_ACCESS_KEY_ID": login["AccessKeyId"],
        "AWS_SECRET_ACCESS_KEY": login["SecretAccessKey"],
        "AWS_SESSION_TOKEN": login["SessionToken"],
    }
    permission = "s3:ListBucketMultipartUploads"
    assert permission in cluster.execute([cluster.braid, "storage", "check", f"s3://{BUCKET}/checked"], variables)
    _, remnants = Lake(cluster, f"s3://{BUCKET}/people", variables).erase(CONTENT_REMAINS)
    assert any(permission in remnant["what"] for remnant in remnants), remnants
    assert minio.list_objects_v2(Bucket=BUCKET, Prefix="people/data/")["KeyCount"] == 1


@pytest.mark.parametrize("command", ["up", "store", "dev-s3"])
def test_no_file_of_a_local_store_keeps_the_bytes(cluster, command):
    def holders():
        return [file for file in cluster.folder.rglob("*") if file.is_file() and SECRET in file.read_bytes()]

    if command == "store":
        cluster.store()
    elif command == "dev-s3":
        cluster.s3("--data", str(cluster.folder / "s3"), "--quirk", "keeps-versions")
    lake = Lake(cluster)
    assert len(holders()) >= 2
    lake.erase()
    assert holders() == []
