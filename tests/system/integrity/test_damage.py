"""All readers agree about data that is replaced, copied, lost or damaged in transit."""

import random
import subprocess
import time
from datetime import UTC, datetime, timedelta

import botocore.exceptions
import pytest
import requests
from harness import MIB
from readers import assert_all, outcome

LARGE = random.Random(1).randbytes(6 * MIB)


def next_second():
    """The store gives the time of a write in whole seconds."""
    time.sleep(1.1)


@pytest.mark.parametrize(("size", "part_bytes"), [(1000, None), (6 * MIB, None), (6 * MIB, 5 * MIB)])
def test_replaced_data_is_refused_until_it_is_repaired(lake, size, part_bytes):
    data = LARGE[:size]
    lake.write(data, part_bytes)
    lake.replace(data[::-1], part_bytes)
    assert_all(lake, data, "refused")
    assert lake.server.metric("braid_data_faults_total", kind="changed") > 0
    lake.replace(data, part_bytes)
    assert_all(lake, data, "right")


@pytest.mark.parametrize("is_later", [False, True])
def test_data_that_is_replaced_in_parts_is_refused(lake, is_later):
    lake.write(LARGE)
    if is_later:
        next_second()
    lake.replace(LARGE[::-1], 5 * MIB)
    assert_all(lake, LARGE, "refused")


def test_replaced_data_in_a_directory_bucket_is_refused(express):
    express.write(LARGE)
    assert_all(express, LARGE, "right")
    express.replace(LARGE[::-1])
    assert_all(express, LARGE, "refused")


def test_a_copy_of_the_bucket_is_read_once_it_is_declared_and_later_changes_are_not(lake):
    lake.write(LARGE, 5 * MIB)
    lake.replace(LARGE)
    with pytest.raises(botocore.exceptions.ClientError, match="--storage-copied-at"):
        lake.gateway.get_object(**lake.file)
    assert b"storage copied:" in lake.run("repo", "options", lake.name, "--storage-copied-at", "now")
    assert_all(lake, LARGE, "right")
    next_second()
    lake.replace(LARGE[::-1])
    assert_all(lake, LARGE, "refused")


def test_a_copy_cannot_be_declared_for_the_future(lake):
    def declare(minutes):
        time = datetime.now(UTC) + timedelta(minutes=minutes)
        lake.rest("POST", "metadata", json={"metadata": {".braid.storage.copied-at": time.isoformat()}})

    lake.write(LARGE, 5 * MIB)
    with pytest.raises(requests.HTTPError) as raised:
        declare(minutes=20)
    assert "is in the future" in raised.value.response.text
    lake.replace(LARGE[::-1])
    assert_all(lake, LARGE, "refused")
    # A client's clock may be a little ahead.
    declare(minutes=5)


@pytest.mark.parametrize("size", [100_000, 3 * MIB])
def test_a_whole_read_takes_one_request_and_finds_a_flipped_bit(lake, size):
    data = LARGE[:size]
    lake.main.write("file", data)
    for name, read in lake.whole_readers().items():
        lake.cluster.set_s3(faults={"flipped-bit": 0})
        before = lake.gets()
        assert (outcome(read, data), lake.gets() - before) == ("right", 1), name
        lake.cluster.set_s3(faults={"flipped-bit": 1})
        assert outcome(read, data) == "refused", name


@pytest.mark.parametrize("size", [33 * MIB, 65 * MIB], ids=["one part", "multipart"])
def test_a_download_in_ranges_finds_a_flipped_bit_and_leaves_no_file(lake, tmp_path, size):
    data = (LARGE * 11)[:size]
    original, copy = tmp_path / "original", tmp_path / "copy"
    original.write_bytes(data)
    address = f"braid://{lake.name}/main/file"
    lake.run("put", str(original), address)
    before = lake.gets()
    lake.run("get", address, str(copy))
    assert copy.read_bytes() == data and lake.gets() - before == size // (16 * MIB)
    copy.unlink()
    lake.cluster.set_s3(faults={"flipped-bit": 1})
    with pytest.raises(subprocess.CalledProcessError) as raised:
        lake.run("get", address, str(copy))
    assert b"does not match its entry" in raised.value.stderr
    assert list(tmp_path.iterdir()) == [original]
    for name, read in lake.whole_readers().items():
        assert outcome(read, data) == "refused", name


def test_the_gateway_resumes_a_transfer_that_is_cut(lake):
    lake.main.write("file", LARGE[:MIB])
    lake.cluster.set_s3(faults={"cut-body": 0.3})
    for name in ["REST", "S3", "WebHDFS"] * 8:
        assert outcome(lake.whole_readers()[name], LARGE[:MIB]) == "right", name


def test_lost_data_is_not_a_missing_path(lake):
    lake.write(b"data")
    lake.store.delete_object(**lake.stored())
    assert_all(lake, b"data", "refused")
    with pytest.raises(botocore.exceptions.ClientError, match=r"\(DataNotFound\).* missing"):
        lake.gateway.get_object(**lake.file)
    with pytest.raises(botocore.exceptions.ClientError, match=r"\(DataNotFound\)"):
        lake.gateway.copy_object(Bucket=f"{lake.name}-other", Key="main/copy", CopySource=lake.file)
    for name in "REST", "WebHDFS":
        with pytest.raises(requests.HTTPError) as raised:
            lake.whole_readers()[name]()
        assert raised.value.response.status_code == 410 and "FileNotFound" not in raised.value.response.text
