"""The transfer of one file in several parts or ranges outlasts its URLs."""

import random
import subprocess

import pytest
from fsspec.callbacks import Callback
from harness import MIB
from listing import exercises

# Files above 64 MiB are sent in parts.
CONTENT = random.Random(0).randbytes(MIB + 1) * 65


@pytest.fixture(scope="module")
def file(large_lake):
    path = large_lake.cluster.folder / "large"
    path.write_bytes(CONTENT)
    return path


@pytest.fixture(scope="module")
def stored(large_lake, file):
    """A branch that has the object `large`."""
    branch = large_lake.create_branch("empty")
    large_lake.run(f"put {file} braid://lake/{branch}/large")
    return branch


def assert_content(found):
    is_right = found == CONTENT
    assert is_right, f"{len(found)} bytes were found, and {len(CONTENT)} others expected"


@exercises("braid cat")
def test_cat(lake, stored):
    assert_content(lake.read_bytes_slowly(f"cat braid://lake/{stored}/large -o text"))


@exercises("braid put")
def test_put_from_a_slow_writer(lake, repository):
    branch = lake.create_branch("empty")
    with lake.start(f"put - braid://lake/{branch}/large", stdin=subprocess.PIPE) as put:
        put.stdin.write(CONTENT[: 40 * MIB])
        lake.pause()
        put.stdin.write(CONTENT[40 * MIB :])
        put.stdin.close()
    assert_content(repository.branch(branch).read("large"))


@pytest.mark.parametrize(
    "open_file",
    [
        pytest.param(lambda ref, _: ref.open("large"), marks=exercises("Ref.open"), id="ref"),
        pytest.param(lambda ref, _: ref.stat("large").open(), marks=exercises("Object.open"), id="object"),
        pytest.param(lambda ref, fs: fs.open(f"lake/{ref.name}/large"), marks=exercises("fs.open"), id="fsspec"),
    ],
)
def test_an_open_file_is_read_on(lake, repository, fs, stored, open_file):
    with open_file(repository.branch(stored), fs) as opened:
        assert_content(b"".join(lake.iterate_slowly(iter(lambda: opened.read(8 * MIB), b""))))


@exercises("Branch.open", "Ref.read")
def test_an_open_file_is_written_on(lake, repository):
    branch = repository.branch(lake.create_branch("empty"))
    with branch.open("large", "wb") as opened:
        opened.write(CONTENT[: 40 * MIB])
        lake.pause()
        opened.write(CONTENT[40 * MIB :])
    assert_content(branch.read("large"))


@exercises("fs.put_file", "fs.get_file", "fs.cat_file")
def test_files_of_the_file_system(lake, fs, file, folder):
    path = f"lake/{lake.create_branch('empty')}/large"
    fs.put_file(str(file), path, callback=Callback(hooks={"pause": lake.make_slow_callback()}))
    fs.get_file(path, str(folder), callback=Callback(hooks={"pause": lake.make_slow_callback()}))
    assert_content(folder.read_bytes())
    assert_content(fs.cat_file(path))
