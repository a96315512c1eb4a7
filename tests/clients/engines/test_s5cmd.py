"""s5cmd, which encodes names as AWS's SDK for Go does."""

import subprocess

import pytest
from files import AWKWARD, read_local, write_local
from page import examples


@pytest.fixture
def s5cmd(lake, tmp_path):
    (settings,) = examples("s5cmd", lake)

    def run(*arguments, succeeds=True):
        command = ["bash", "-ec", f'{settings}exec s5cmd "$@"', "bash", *arguments]
        ended = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=300)
        assert (ended.returncode == 0) == succeeds, ended.stderr
        return ended.stderr

    return run


def test_uploads_and_downloads_keep_names_and_bytes(s5cmd, lake, files, tmp_path):
    contents = AWKWARD | {"in parts": bytes(range(251)) * 25_000}
    write_local(tmp_path / "up", contents)
    s5cmd("cp", "--part-size", "5", "up/", f"s3://{lake.name}/job/data/")
    assert files.read("job/data") == contents

    s5cmd("cp", "--part-size", "5", f"s3://{lake.name}/{lake.commit('job')}/data/*", "down/")
    assert read_local(tmp_path / "down") == contents


@pytest.mark.parametrize(("command", "left"), [("cp", AWKWARD), ("mv", {})], ids=["cp", "mv"])
def test_copies_and_moves_keep_names_and_bytes(s5cmd, lake, files, command, left):
    files.write("job/from", AWKWARD)
    s5cmd(command, f"s3://{lake.name}/job/from/*", f"s3://{lake.name}/main/to/")
    assert (files.read("job/from"), files.read("main/to")) == (left, AWKWARD)


def test_a_move_takes_the_name_with_the_space_and_not_that_with_a_plus(s5cmd, lake, files):
    files.write("job", {"a b": b"space", "a+b": b"plus"})
    s5cmd("mv", f"s3://{lake.name}/job/a b", f"s3://{lake.name}/job/moved")
    assert files.read("job") == {"moved": b"space", "a+b": b"plus"}


def test_rm_removes_only_its_folder(s5cmd, lake, files):
    files.write("job/gone", AWKWARD)
    files.write("job", {"kept": b"1"})
    s5cmd("rm", f"s3://{lake.name}/job/gone/*")
    assert files.read("job") == {"kept": b"1"}


def test_sync_mirrors_a_branch(s5cmd, lake, files, tmp_path):
    files.write("job", AWKWARD)
    write_local(tmp_path / "copy", {"stale": b"1"})
    s5cmd("sync", "--delete", f"s3://{lake.name}/job/*", "copy/")
    assert read_local(tmp_path / "copy") == AWKWARD


# After such an error from any store, s5cmd's deletion of the local files races with its own cancellation.
@pytest.mark.parametrize("source", ["jbo/*", "jbo/data/*"])
def test_sync_from_a_mistyped_ref_fails(s5cmd, lake, tmp_path, source):
    write_local(tmp_path / "copy", AWKWARD)
    said = s5cmd("sync", "--delete", f"s3://{lake.name}/{source}", "copy/", succeeds=False)
    assert "NoSuchBucket" in said and "jbo" in said


@pytest.mark.parametrize("source", ["*", "job*", "jbo*", "*/data/*"])
def test_sync_from_above_the_refs_fails(s5cmd, lake, tmp_path, source):
    write_local(tmp_path / "copy", AWKWARD)
    said = s5cmd("sync", "--delete", f"s3://{lake.name}/{source}", "copy/", succeeds=False)
    assert "must begin with a branch" in said
