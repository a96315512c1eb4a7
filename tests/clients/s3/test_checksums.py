"""Checksums as boto3 sends them, and verifies downloads by them."""

import base64
import hashlib
import os
import zlib

import pytest
from clients import BUCKET, MIB, Boto3


@pytest.fixture
def s3(lake, tmp_path):
    return Boto3(lake, tmp_path).s3


def text(digest):
    return base64.b64encode(digest).decode()


def crc32(data):
    return zlib.crc32(data).to_bytes(4, "big")


def sha256(data):
    return hashlib.sha256(data).digest()


def test_a_download_is_verified_by_the_checksum_of_the_upload(s3):
    s3.put_object(Bucket=BUCKET, Key="main/sums/_SUCCESS", Body=b"")
    s3.put_object(Bucket=BUCKET, Key="main/sums/a", Body=b"data")
    got = s3.get_object(Bucket=BUCKET, Key="main/sums/a")
    assert (got["ChecksumCRC32"], got["Body"].read()) == (text(crc32(b"data")), b"data")


@pytest.mark.parametrize("algorithm, digest", [("CRC32", crc32), ("SHA256", sha256)])
def test_parts_keep_their_checksums(s3, tmp_path, algorithm, digest):
    data, at, field = os.urandom(9 * MIB), {"Bucket": BUCKET, "Key": "main/sums/large"}, f"Checksum{algorithm}"
    (tmp_path / "file").write_bytes(data)
    s3.upload_file(str(tmp_path / "file"), **at, ExtraArgs={"ChecksumAlgorithm": algorithm})
    parts = [digest(data[: 8 * MIB]), digest(data[8 * MIB :])]
    assert s3.head_object(**at, ChecksumMode="ENABLED")[field] == text(digest(b"".join(parts))) + "-2"
    found = s3.get_object_attributes(**at, ObjectAttributes=["ObjectParts", "ObjectSize"])
    assert [part[field] for part in found["ObjectParts"]["Parts"]] == [text(part) for part in parts]
    assert s3.get_object(**at, PartNumber=2)["Body"].read() == data[8 * MIB :]
    s3.download_file(**at, Filename=str(tmp_path / "back"))
    assert (tmp_path / "back").read_bytes() == data


def test_an_upload_in_parts_is_held_to_the_checksum_of_the_whole(s3, tmp_path):
    data, at = os.urandom(9 * MIB), {"Bucket": BUCKET, "Key": "main/sums/whole"}
    (tmp_path / "file").write_bytes(data)
    with pytest.raises(Exception, match="BadDigest"):
        s3.upload_file(str(tmp_path / "file"), **at, ExtraArgs={"ChecksumCRC32": text(crc32(b"other"))})
    s3.upload_file(str(tmp_path / "file"), **at, ExtraArgs={"ChecksumCRC32": text(crc32(data))})
    got = s3.get_object(**at)
    assert (got["ChecksumType"], got["Body"].read()) == ("FULL_OBJECT", data)
