"""The rule for data whose entity tag is not the recorded checksum."""

import math
from types import SimpleNamespace

import pytest

from braid._integrity import Origin, Verdict, judge
from braid._store import Tag
from braid.v1 import object_pb2, repository_pb2

MD5 = "0" * 32


@pytest.mark.parametrize(
    ("address", "expected"),
    [
        ("s3://lake/data/0s3ge1o70s3ge1o70s3g/cg6p50nd77pn0cke6jk0", Verdict.NEEDS_MD5),
        ("s3://lake/data/gp0n1l7d77pn0cke6jjg/cg6p50nd77pn0cke6jk0", Verdict.HAS_MD5),
        ("s3://lake--use1-az4--x-s3/a", Verdict.NEEDS_MD5),
        ("s3://lake--use1-az4--xa-s3/a", Verdict.NEEDS_MD5),
    ],
    ids=["Braid", "lakeFS", "directory bucket", "access point"],
)
def test_only_data_of_lakefs_may_have_another_tag_from_the_second_of_its_entry(address, expected):
    entry = object_pb2.Object(physical_address=address, checksum=MD5, mtime={"seconds": 60})
    tag = Tag.of({"etag": "1" * 32 + "-2", "last-modified": "Thu, 01 Jan 1970 00:01:00 GMT"}, address)
    assert judge(entry, tag, lambda: Origin(is_own=True, copied_until=-math.inf)) is expected


# The second in the name of the address.
MADE = 0x4D88E15B


@pytest.mark.parametrize(
    ("partition", "created", "is_of_dump"),
    [
        ("0s3ge1o70s3ge1o70s3g", MADE + 1, True),
        ("0s3ge1o70s3ge1o70s3g", MADE, False),
        ("9m4e2mr0ui3e8a215n40", MADE + 1, False),
    ],
    ids=["before the repository", "in its first second", "by lakeFS"],
)
def test_a_new_copy_of_an_entry_from_a_dump_is_known_by_its_address(partition, created, is_of_dump):
    repository = repository_pb2.Repository(storage_namespace="s3://lake", created_at={"seconds": created})
    rpc = SimpleNamespace(call=lambda _, kind: repository if kind is repository_pb2.Repository else kind())
    place = SimpleNamespace(connection=SimpleNamespace(rpc=rpc), repository="lake")
    address = f"s3://lake/data/{partition}/9m4e2mr0ui3e8a215n4g"
    origin = Origin._of_repository(place, object_pb2.Object(physical_address=address, mtime={"seconds": MADE + 9}))
    assert (origin.copied_until > created) is is_of_dump
