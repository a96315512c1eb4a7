"""Which data a copy may have given another entity tag."""

from types import SimpleNamespace

import pytest

from braid._integrity import Origin
from braid.v1 import object_pb2, repository_pb2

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
