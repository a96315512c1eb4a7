"""The rule for data whose entity tag is not the recorded checksum."""

import math

import pytest

from braid._integrity import Origin, Verdict, judge
from braid._store import Tag
from braid.v1 import object_pb2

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
