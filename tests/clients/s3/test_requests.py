"""Conditions, copies and owners, as boto3 sends and reads them."""

from contextlib import contextmanager
from datetime import timedelta

import pytest
from botocore.exceptions import ClientError
from clients import BUCKET, Boto3


@pytest.fixture
def s3(lake, tmp_path):
    return Boto3(lake, tmp_path).s3


@pytest.fixture
def at(s3, request):
    """The bucket and the key of a new object of four bytes."""
    at = {"Bucket": BUCKET, "Key": f"main/requests/{request.node.name}"}
    s3.put_object(**at, Body=b"data")
    return at


@contextmanager
def refused(code):
    with pytest.raises(ClientError) as failure:
        yield
    assert failure.value.response["Error"]["Code"] == code


def test_a_copy_onto_itself_must_change_something(s3, at):
    for nothing in [{}, {"MetadataDirective": "COPY"}, {"Metadata": {"without": "directive"}}]:
        with refused("InvalidRequest"):
            s3.copy_object(**at, CopySource=at, **nothing)
    for change in [{"MetadataDirective": "REPLACE"}, {"TaggingDirective": "REPLACE"}, {"ChecksumAlgorithm": "SHA1"}]:
        s3.copy_object(**at, CopySource=at, **change)
    assert s3.get_object(**at)["Body"].read() == b"data"


def test_a_delete_depends_on_size_and_time(s3, at):
    time = s3.head_object(**at)["LastModified"]
    right = {"IfMatchSize": 4, "IfMatchLastModifiedTime": time}
    for wrong in [{"IfMatchSize": 5}, {"IfMatchLastModifiedTime": time + timedelta(seconds=1)}, {"IfMatch": '"x"'}]:
        with refused("PreconditionFailed"):
            s3.delete_object(**at, **right | wrong)
    for _ in range(2):
        s3.delete_object(**at, **right)
        with refused("NoSuchKey"):
            s3.get_object(**at)


def test_each_delete_of_a_batch_depends_on_size_and_time(s3, at):
    time = s3.head_object(**at)["LastModified"]
    right = {"Key": at["Key"], "Size": 4, "LastModifiedTime": time}
    objects = [right | {"Size": 0}, right | {"LastModifiedTime": time - timedelta(seconds=1)}, right]
    answer = s3.delete_objects(Bucket=BUCKET, Delete={"Objects": objects})
    assert [error["Code"] for error in answer["Errors"]] == ["PreconditionFailed"] * 2
    with refused("NoSuchKey"):
        s3.get_object(**at)


def test_a_write_depends_on_a_tag_that_must_not_match(s3, at):
    tag, other = s3.head_object(**at)["ETag"], at | {"Key": at["Key"] + ".new"}
    s3.put_object(**other, Body=b"other", IfNoneMatch=tag)
    upload = at | {"UploadId": s3.create_multipart_upload(**at)["UploadId"]}
    parts = {"Parts": [{"PartNumber": 1, "ETag": s3.upload_part(**upload, PartNumber=1, Body=b"part")["ETag"]}]}
    for write, data in [
        (lambda **tags: s3.put_object(**at, Body=b"put", **tags), b"put"),
        (lambda **tags: s3.copy_object(**at, CopySource=other, **tags), b"other"),
        (lambda **tags: s3.complete_multipart_upload(**upload, MultipartUpload=parts, **tags), b"part"),
    ]:
        tag = s3.head_object(**at)["ETag"]
        for wrong in [{"IfNoneMatch": tag}, {"IfNoneMatch": '"x"', "IfMatch": '"y"'}]:
            with refused("PreconditionFailed"):
                write(**wrong)
        for unsupported in [f'"x", {tag}', '"*"']:
            with refused("NotImplemented"):
                write(IfNoneMatch=unsupported)
        for _ in range(2):
            write(IfNoneMatch='"x"')
        assert s3.get_object(**at)["Body"].read() == data


def test_listings_name_the_owner_and_the_initiator(s3, at):
    braid, below = {"ID": "braid", "DisplayName": "braid"}, {"Bucket": BUCKET, "Prefix": at["Key"]}
    assert s3.list_objects(**below)["Contents"][0]["Owner"] == braid
    assert "Owner" not in s3.list_objects_v2(**below)["Contents"][0]
    upload = at | {"UploadId": s3.create_multipart_upload(**at)["UploadId"]}
    for listed in [s3.list_multipart_uploads(**below)["Uploads"][0], s3.list_parts(**upload)]:
        assert (listed["Initiator"], listed["Owner"]) == (braid, braid)
    s3.abort_multipart_upload(**upload)


def copy_in_parts(s3, source, key, ranges, before_completion=lambda: None):
    upload = {"Bucket": BUCKET, "Key": key}
    upload["UploadId"] = s3.create_multipart_upload(**upload, Metadata={"own": "1"}, ContentType="a/b")["UploadId"]
    parts = []
    for number, (start, end) in enumerate(ranges, 1):
        span = f"bytes={start}-{end - 1}"
        copied = s3.upload_part_copy(**upload, PartNumber=number, CopySource=source, CopySourceRange=span)
        parts.append({"PartNumber": number, "ETag": copied["CopyPartResult"]["ETag"]})
    before_completion()
    etags = {s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})["ETag"] for _ in range(2)}
    made = s3.get_object(Bucket=BUCKET, Key=key)
    assert ({made["ETag"]}, made["Metadata"], made["ContentType"]) == (etags, {"own": "1"}, "a/b")
    return made["ETag"], made["Body"].read()


def test_parts_that_copy_one_whole_object_share_its_data(s3, at):
    half = 5 << 20
    data = b"a" * half + b"b" * half
    etag, key = s3.put_object(**at, Body=data)["ETag"], at["Key"]
    whole = [(0, half), (half, 2 * half)]
    assert copy_in_parts(s3, at, f"{key}.whole", whole) == (etag, data)
    swapped, content = copy_in_parts(s3, at, f"{key}.swapped", whole[::-1])
    assert swapped.endswith('-2"') and content == data[::-1]
    assert copy_in_parts(s3, at, f"{key}.late", whole, lambda: s3.put_object(**at, Body=b"new"))[1] == data
