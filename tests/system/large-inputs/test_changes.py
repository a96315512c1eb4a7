"""Uploads outlast their URLs, and changes of a large directory reach all its objects."""

import json

import pytest
from fsspec.callbacks import Callback
from items import (
    DATA,
    ITEMS,
    NAMES,
    PAGED,
    PATHS,
    SERIAL,
    assert_same,
    checksums_of,
    files_of,
    make_scratch,
    read_files,
    seed_of,
    write_files,
)
from lake import select
from listing import exercises

# The limit of one transaction.
OPERATIONS = min(ITEMS, 10_000)


@pytest.fixture
def branch(lake):
    return lake.create_branch("empty")


@pytest.fixture(scope="module")
def files():
    """A folder with the files of `old`, which no test changes."""
    with make_scratch() as scratch:
        yield write_files(scratch, files_of("old"))


# Uploads


@exercises("braid put")
def test_put(lake, branch, files):
    *_, last = lake.read_slowly(f"put -r {files} braid://lake/{branch}/{DATA}")
    assert (last["summary"]["files"], last["summary"]["failed"]) == (ITEMS, 0)
    assert_same(lake.find_checksums("lake", branch), checksums_of("old"))


@exercises("braid put")
def test_put_deletes_all_that_the_folder_lacks(lake, folder):
    branch = lake.create_branch("old")
    write_files(folder, files_of("new", 1))
    lake.read_slowly(f"put -r {folder} braid://lake/{branch}/{DATA} --changed --delete")
    assert_same(lake.find_checksums("lake", branch), checksums_of("new", count=1))


@exercises("braid get")
def test_get_deletes_all_that_the_directory_lacks(lake, branch, folder):
    lake.fill(branch, "new", PATHS[:1])
    write_files(folder, files_of("old"))
    lake.read_slowly(f"get -r braid://lake/{branch}/{DATA} {folder} --changed --delete")
    assert_same(read_files(folder), files_of("new", 1))


@exercises("braid apply")
def test_apply(lake, branch, files, tmp_path):
    def describe(number):
        source = {"op": "put", "file": str(files / NAMES[number])}
        if number >= PAGED:
            source = {"op": "copy", "from": f"braid://lake/seeds/old-{seed_of(number)}"}
        return json.dumps(source | {"address": f"braid://lake/{branch}/{number:05}"})

    (tmp_path / "lines").write_text("\n".join(map(describe, range(OPERATIONS))))
    before = lake.count_store_requests()
    lake.run_suspended(f"apply {tmp_path}/lines", lambda: lake.count_store_requests() > before)
    expected = [(name[:5], checksum) for name, checksum in checksums_of("old", "", OPERATIONS)]
    assert_same(lake.find_checksums("lake", branch), expected)


@exercises("Branch.upload")
def test_upload(lake, repository, branch, files):
    assert repository.branch(branch).upload(files, DATA, progress=lake.make_slow_callback()).files == ITEMS
    assert_same(lake.find_checksums("lake", branch), checksums_of("old"))


@exercises("Branch.transaction")
def test_a_transaction_outlasts_its_urls(lake, repository, branch):
    target = repository.branch(branch)
    with target.transaction():
        for name, data in files_of("old", SERIAL).items():
            target.write(DATA + name, data)
        lake.pause()
    assert_same(lake.find_checksums("lake", branch), checksums_of("old", count=SERIAL))


@exercises("fs.put")
def test_put_of_the_file_system(lake, fs, branch, folder):
    write_files(folder, files_of("old", SERIAL))
    callback = Callback(hooks={"pause": lake.make_slow_callback()})
    fs.put(f"{folder}/", f"lake/{branch}/{DATA}", recursive=True, callback=callback)
    assert_same(lake.find_checksums("lake", branch), checksums_of("old", count=SERIAL))


@exercises("fs.pipe", "fs.pipe_file", "fs.start_transaction", "fs.end_transaction")
def test_pipe_in_a_transaction(lake, fs, branch):
    fs.start_transaction()
    files = [(f"lake/{branch}/{DATA}{name}", data) for name, data in files_of("old", SERIAL).items()]
    fs.pipe(dict(files[::2]))
    for path, data in files[1::2]:
        fs.pipe_file(path, data)
    lake.pause()
    fs.end_transaction()
    assert_same(lake.find_checksums("lake", branch), checksums_of("old", count=SERIAL))


# Working copies


@exercises(
    "braid init",
    "braid status",
    "braid diff",
    "braid commit",
    "braid select",
    "braid pull",
    "braid reset",
    "braid checkout",
)
def test_a_working_copy(lake, branch, folder):
    def list_changes(line):
        return select("path", lake.read_slowly(line, cwd=folder))

    write_files(folder, files_of("old"))
    lake.read_slowly(f"init braid://lake/{branch}/{DATA} {folder}")
    assert_same(list_changes("status"), NAMES)
    assert_same(list_changes("diff ."), NAMES)
    lake.read_slowly("commit -m Old", cwd=folder)
    assert_same(lake.find_checksums("lake", f"{branch}@"), checksums_of("old"))
    lake.read_slowly("select --exclude=*", cwd=folder)
    assert list(read_files(folder)) == [".braid-selection"]
    lake.read_slowly("select --all", cwd=folder)
    assert_same(read_files(folder), files_of("old"))

    lake.grpc.call("Merge", source="new", destination=branch, strategy="MERGE_STRATEGY_SOURCE_WINS")
    assert_same(list_changes("status --remote"), NAMES)
    # The pull goes on to the commit that it has found at its start.
    lake.read_slowly("pull", lambda: lake.grpc.call("HardResetBranch", branch=branch, reference="gone"), cwd=folder)
    assert_same(read_files(folder), files_of("new"))

    lake.read_slowly("checkout gone", cwd=folder)
    assert read_files(folder) == {}
    lake.read_slowly("reset . --from old", cwd=folder)
    assert_same(read_files(folder), files_of("old"))


# Changes that the server makes


@exercises("braid mv", "braid commit", "braid rm", "braid branch reset")
def test_moving_and_deleting_a_directory(lake):
    branch = lake.create_branch("old")
    lake.run(f"mv braid://lake/{branch}/{DATA} braid://lake/{branch}/moved/")
    lake.run(f"commit braid://lake/{branch} -m Move")
    lake.run(f"rm -r braid://lake/{branch}/moved/ --yes")
    assert lake.find_checksums("lake", branch) == []
    lake.run(f"branch reset braid://lake/{branch} --yes")
    assert_same(lake.find_checksums("lake", branch), checksums_of("old", "moved/"))


@exercises("Branch.move", "Branch.commit", "Branch.delete_directory", "Branch.reset")
def test_moving_and_deleting_a_directory_in_python(lake, repository):
    branch = repository.branch(lake.create_branch("old"))
    branch.move(DATA, "moved/")
    branch.commit("Move")
    branch.delete_directory("moved/")
    assert lake.find_checksums("lake", branch.name) == []
    branch.reset()
    assert_same(lake.find_checksums("lake", branch.name), checksums_of("old", "moved/"))


@exercises("fs.mv", "fs.rm")
def test_moving_and_deleting_with_the_file_system(lake, fs):
    branch = lake.create_branch("old")
    fs.mv(f"lake/{branch}/{DATA}", f"lake/{branch}/moved", recursive=True)
    fs.rm(f"lake/{branch}/moved/0*")
    assert_same(lake.find_checksums("lake", branch), checksums_of("old", "moved/")[OPERATIONS:])
