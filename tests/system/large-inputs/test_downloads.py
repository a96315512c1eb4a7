"""Downloads and copies outlast their URLs and snapshots, and give one state although a merge lands in their middle."""

import io
import os
import shutil
import time
import urllib.parse
import urllib.request
import zipfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from http.client import IncompleteRead
from pathlib import Path

import pytest
from fsspec.callbacks import Callback
from harness import Key, wait_until
from items import DATA, NAMES, PATHS, SERIAL, assert_same, checksums_of, content_of, files_of, read_files
from lake import CommandError, Lake
from listing import exercises

import braid


@dataclass
class Job:
    """A reader of DATA on a branch. It calls `meanwhile` in the middle of its work."""

    lake: Lake
    branch: str
    key: Key
    folder: Path
    meanwhile: Callable[[], None] | None = None

    @property
    def address(self):
        return f"braid://lake/{self.branch}/{DATA}"

    def open_branch(self):
        return self.lake.connect(self.key).repository("lake").branch(self.branch)

    def read_copies(self, branch):
        """Returns the files whose checksums the objects of a branch have."""
        checksums = {checksum: version for version in ("old", "new") for _, checksum in checksums_of(version)}
        copies = self.lake.find_checksums("lake", branch, DATA)
        names = [(path.removeprefix(DATA), checksum) for path, checksum in copies]
        return {name: content_of(checksums[checksum], int(name[:5])) for name, checksum in names}

    def make_destination(self):
        """Returns an empty branch that the reader may write to, and a function that tells whether it has."""
        branch = self.lake.grpc.call("CreateBranch", name=f"{self.branch}-copy", source="empty").name
        return branch, lambda: self.lake.grpc.call("ListObjects", reference=branch, page_size=1).items


def get(job):
    job.lake.read_slowly(f"get -r {job.address} {job.folder}", job.meanwhile, key=job.key)
    return read_files(job.folder)


def clone(job):
    job.lake.read_slowly(f"clone {job.address} {job.folder}", job.meanwhile, key=job.key)
    return read_files(job.folder)


def copy(job):
    branch, has_begun = job.make_destination()
    job.lake.run_suspended(f"cp -r {job.address} braid://lake/{branch}/{DATA}", has_begun, job.meanwhile, key=job.key)
    return job.read_copies(branch)


def download_zip(job):
    ui = f"{job.lake.server.url}/ui"
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
    browser.addheaders.append(("Origin", job.lake.server.url))
    browser.open(f"{ui}/sign-in", urllib.parse.urlencode({"id": job.key.id, "secret": job.key.secret}).encode()).close()
    with browser.open(f"{ui}/r/lake/archive?ref={job.branch}&path={DATA}") as response:
        start = response.read(1)
        job.lake.pause(job.meanwhile)
        archive = zipfile.ZipFile(io.BytesIO(start + response.read()))
    return {name: archive.read(name) for name in archive.namelist()}


def download(job):
    job.open_branch().download(DATA, job.folder, progress=job.lake.make_slow_callback(job.meanwhile))
    return read_files(job.folder)


def iterate_dataset(job):
    samples = job.lake.iterate_slowly(braid.Dataset(job.open_branch(), DATA), job.meanwhile)
    assert len({sample.path for sample in samples}) == len(samples)
    return {sample.path.removeprefix(DATA): sample.data for sample in samples}


def index_dataset(job):
    dataset = braid.IndexedDataset(job.open_branch(), DATA)
    samples = [dataset[0]]
    job.lake.pause(job.meanwhile)
    samples += dataset.__getitems__(range(1, len(dataset)))
    return {sample.path.removeprefix(DATA): sample.data for sample in samples}


def get_with_fsspec(job):
    callback = Callback(hooks={"pause": job.lake.make_slow_callback(job.meanwhile)})
    job.lake.open_file_system(job.key).get(job.address, str(job.folder), recursive=True, callback=callback)
    return read_files(job.folder)


def cat_with_fsspec(job):
    with job.lake.slow_down_store(job.meanwhile):
        contents = job.lake.open_file_system(job.key).cat(f"{job.address}*")
    return {path.rpartition("/")[2]: data for path, data in contents.items()}


GET, CLONE, COPY, ZIP, DOWNLOAD, DATASET, INDEXED, FS_GET, FS_CAT = READERS = [
    pytest.param(get, marks=exercises("braid get")),
    pytest.param(clone, marks=exercises("braid clone")),
    pytest.param(copy, marks=exercises("braid cp")),
    pytest.param(download_zip),
    pytest.param(download, marks=exercises("Ref.download")),
    pytest.param(iterate_dataset, marks=exercises("Dataset.__iter__")),
    pytest.param(index_dataset, marks=exercises("IndexedDataset.__getitem__", "IndexedDataset.__getitems__")),
    pytest.param(get_with_fsspec, marks=exercises("fs.get")),
    pytest.param(cat_with_fsspec, marks=exercises("fs.cat", "fs.cat_ranges")),
]


@pytest.fixture
def job(lake, folder):
    """An administrator reads a branch without uncommitted changes, into which `new` is merged."""
    job = Job(lake, lake.create_branch("old"), lake.key, folder)
    job.meanwhile = lambda: lake.grpc.call("Merge", source="new", destination=job.branch)
    return job


def make_dirty(job):
    """Gives the directory an uncommitted change, which is committed before the merge. Returns its files."""
    merge = job.meanwhile
    job.lake.fill(job.branch, "new", PATHS[:1])

    def commit_and_merge():
        job.lake.grpc.call("Commit", branch=job.branch, message="One object")
        merge()

    job.meanwhile = commit_and_merge
    return files_of("old") | files_of("new", 1)


def limit_to_its_branch(job):
    """Lets a user read who has a role only on the branch and on that for copies. Returns the directory's files."""
    grants = [{"role": "writer", "repository": "lake", "reference": ref} for ref in (job.branch, f"{job.branch}-copy")]
    job.lake.grpc.call("CreateUserWithGrants", name=job.branch, grants=grants)
    created = job.lake.grpc.call("CreateAccessKey", user=job.branch)
    job.key = Key(created.key.id, created.secret)
    return files_of("old")


@pytest.mark.parametrize("read", READERS)
def test_a_clean_branch_is_read_as_it_was_before_a_merge(job, read):
    assert_same(read(job), files_of("old"))


# Clones and data sets read a commit in any case.
@pytest.mark.parametrize("read", [GET, COPY, ZIP, DOWNLOAD, FS_GET, FS_CAT])
@pytest.mark.parametrize("prepare", [make_dirty, limit_to_its_branch])
def test_a_dirty_branch_or_a_limited_user_gets_one_state_or_a_failure(job, prepare, read):
    before = prepare(job)
    try:
        found = read(job)
    except (CommandError, braid.BraidError) as error:
        assert "changed" in str(error) or "replaced" in str(error)
    except IncompleteRead:
        assert read is download_zip
    else:
        assert_same(found, files_of("new") if found == files_of("new") else before)


@pytest.mark.parametrize("read", [CLONE, DATASET])
def test_a_user_of_one_branch_reads_the_commit_that_it_had(job, read):
    expected = limit_to_its_branch(job)
    assert_same(read(job), expected)


@pytest.mark.parametrize("read", [GET, COPY, DOWNLOAD])
def test_a_dirty_branch_is_read_to_its_end_if_it_does_not_change(job, read):
    expected = make_dirty(job)
    limit_to_its_branch(job)
    job.meanwhile = None
    assert_same(read(job), expected)


@exercises("fs.copy")
def test_a_copy_by_fsspec_is_of_one_state(job, fs):
    # The names from 00000 to 00299.
    pattern = "00[012]??-*"
    branch, has_begun = job.make_destination()
    with ThreadPoolExecutor(1) as pool:
        copied = pool.submit(fs.copy, job.address + pattern, f"lake/{branch}/{DATA}")
        while not (copied.done() or has_begun()):
            time.sleep(0.02)
        job.meanwhile()
        copied.result()
    assert_same(job.read_copies(branch), files_of("old", SERIAL))


@exercises("braid mount")
@pytest.mark.skipif(not (os.access("/dev/fuse", os.W_OK) and shutil.which("fusermount3")), reason="FUSE is missing")
def test_a_mount_shows_one_commit(job, tmp_path):
    job.folder.mkdir()
    with job.lake.start(f"mount {job.address} {job.folder} --cache-dir {tmp_path}/cache") as mount:
        try:
            wait_until("the folder is mounted", lambda: mount.poll() is not None or job.folder.is_mount())
            first = (job.folder / NAMES[0]).read_bytes()
            with os.scandir(job.folder) as entries:
                assert_same([entry.name for entry in job.lake.iterate_slowly(entries, job.meanwhile)], NAMES)
            # A mount asks for each file on its own, so a tenth of them shows as much as all.
            found = [first, *((job.folder / name).read_bytes() for name in NAMES[10::10])]
            assert_same(found, list(files_of("old").values())[::10])
        finally:
            job.lake.run(f"umount {job.folder}")
