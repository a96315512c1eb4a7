"""A branch as a writable folder, by s3fs-fuse."""

import os
import subprocess

import pytest
from files import AWKWARD, read_local, write_local
from harness import Process
from page import examples

if not os.access("/dev/fuse", os.W_OK) and os.environ.get("REQUIRE_TOOLS") != "1":
    pytest.skip("/dev/fuse is missing", allow_module_level=True)


@pytest.fixture
def folder(lake, files, tmp_path):
    """The mounted branch, on which boto3 has written `old/`."""
    files.write("job/old", AWKWARD)
    folder = tmp_path / "folder"
    folder.mkdir()
    (example,) = examples("s3fs-fuse", lake)
    # A call into a folder that hangs returns only when s3fs has ended.
    # By default, it refuses to start unless a tenth of the disk is free.
    in_foreground = example.replace("\ns3fs ", "\nexec timeout --signal KILL 180 s3fs -f -o free_space_ratio=0 ")
    s3fs = Process("s3fs", ["bash", "-ec", in_foreground], os.environ | {"HOME": str(tmp_path)}, tmp_path)
    try:
        s3fs.wait_until("has mounted the branch", folder.is_mount)
        yield folder
    finally:
        subprocess.run(["fusermount3", "-uz", folder])
        s3fs.stop()


def test_files_are_read_and_written(folder, files):
    assert read_local(folder / "old") == AWKWARD
    write_local(folder / "new", AWKWARD)
    assert files.read("job/new") == AWKWARD


def test_files_are_changed_removed_and_renamed(folder, files):
    with (folder / "old/a b").open("ab") as file:
        file.write(b" and more")
    (folder / "old/a+b").unlink()
    (folder / "old").rename(folder / "moved")

    left = AWKWARD | {"a b": b"a b and more"}
    del left["a+b"]
    assert files.read("job") == {f"moved/{name}": data for name, data in left.items()}
