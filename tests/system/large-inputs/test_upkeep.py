"""Imports, checks, backups, erasures and GC reach each of many different files in the bucket.

All tests share one upload. Those that delete files come last, and each has a directory with a quarter of them.
"""

import hashlib
import json
from contextlib import closing

import pytest
from harness import Key
from harness.client import Client
from harness.clock import DAY
from harness.connection import S3, Connection
from harness.stores import KEY
from items import DATA, NAMES, PAGED, assert_same, make_scratch, write_files
from lake import select, start_lake
from listing import exercises

QUARTERS = {quarter: NAMES[: 4 * PAGED][number::4] for number, quarter in enumerate(["cli", "gc", "last", "python"])}
CHECKSUMS = [
    (f"{DATA}{quarter}/{name}", hashlib.md5(name.encode()).hexdigest())
    for quarter, names in QUARTERS.items()
    for name in names
]


@pytest.fixture(scope="module")
def lake(module_cluster):
    """A server of its own. The branch `main` has the files, uncommitted, and one more so that they can be erased."""
    lake = start_lake(module_cluster)
    lake.run("repo create lake")
    with make_scratch() as files:
        for quarter, names in QUARTERS.items():
            write_files(files / quarter, {name: name.encode() for name in names})
        lake.run(f"put -r {files} braid://lake/main/{DATA}")
    lake.grpc.put("main", "kept", b"kept")
    with lake.grpc:
        yield lake


@pytest.fixture(scope="module")
def storage(lake):
    """The place of the data in the bucket."""
    return f"{lake.run('repo show lake')[0]['storage_namespace']}/data/"


@pytest.fixture(scope="module")
def approver(lake):
    """The key of a second user, who must approve each erasure."""
    lake.run("user create approver --role admin")
    (created,) = lake.run("user key create approver")
    lake.run("erase approval lake on")
    return Key(created["access_key_id"], created["secret_access_key"])


def list_stored(lake, storage):
    with closing(Connection(lake.cluster.s3_address)) as connection:
        return set(S3(connection, KEY, lake.clock.now).uris(storage))


def list_addresses(lake, prefix):
    batches = lake.grpc.stream("StreamObjects", reference="main", prefix=prefix)
    return {item.object.physical_address for batch in batches for item in batch.items}


def list_quarter(quarter):
    return [f"{DATA}{quarter}/{name}" for name in QUARTERS[quarter]]


@exercises("braid put", "braid fsck")
def test_each_upload_is_in_the_bucket(lake):
    assert_same(lake.find_checksums("lake", "main", DATA), CHECKSUMS)
    summary = lake.run("fsck lake --data")[-1]["summary"]
    assert (summary["objects"], summary["faults"]) == (len(CHECKSUMS) + 1, 0)


@exercises("braid backup create", "braid backup verify", "braid backup restore", "braid backup delete", "braid kv move")
def test_uncommitted_objects_survive_a_backup_and_a_move(lake):
    (backup,) = lake.run("backup create")
    try:
        for line in f"verify {backup['location']}", f"restore {backup['location']} --data restored":
            lake.read_bytes_slowly(f"backup {line} -o text")
    finally:
        lake.run(f"backup delete {backup['name']} --yes")
    lake.read_bytes_slowly("kv move --from restored --to moved -o text")
    moved = lake.cluster.server("up", "--data", "moved")
    with Client([moved.grpc], lake.key) as client:
        batches = client.stream("StreamObjects", reference="main", prefix=DATA)
        found = [(item.object.path, item.object.checksum) for batch in batches for item in batch.items]
    moved.kill()
    assert_same(found, CHECKSUMS)


@exercises("braid import", "Branch.import_objects")
def test_import(lake, storage):
    names = sorted(address.removeprefix(storage) for address in list_stored(lake, storage))
    assert len(names) > len(CHECKSUMS)
    lake.run("repo create imported")
    lake.run(f"import {storage} braid://imported/main/one/ -m Import")
    assert lake.connect().repository("imported").branch("main").import_objects(storage, "two/").objects == len(names)
    paths = [path for path, _ in lake.find_checksums("imported", "main")]
    lake.run("repo delete imported --yes")
    assert_same(paths, [directory + name for directory in ("one/", "two/") for name in names])


@exercises("braid erase approve", "braid erase show", "braid erase receipt", "braid erase verify")
def test_an_erasure(lake, storage, approver):
    kept = list_stored(lake, storage) - list_addresses(lake, f"{DATA}cli/")
    erasure = lake.read_slowly(f"erase lake {DATA}cli/ --reason Test --yes", status=3)[-1]["id"]
    assert lake.read_slowly(f"erase approve lake {erasure} --yes", key=approver)[-1]["verdict"] == "complete"
    assert_same(sorted(list_stored(lake, storage)), sorted(kept))
    (shown,) = lake.read_slowly(f"erase show lake {erasure}")
    receipt = json.loads(lake.read_bytes_slowly(f"erase receipt lake {erasure}"))["receipt"]
    for plan in shown["plan"], receipt["plan"]:
        assert_same(select("path", plan["objects"]), list_quarter("cli"))
    assert lake.run(f"erase verify lake {erasure}")[-1]["faults"] == 0


@exercises("Repository.start_erasure", "Repository.approve_erasure", "Repository.wait_for_erasure")
@exercises("Repository.read_erasure", "Repository.erasure_receipt", "Repository.verify_erasure")
def test_an_erasure_in_python(lake, repository, storage, approver):
    kept = list_stored(lake, storage) - list_addresses(lake, f"{DATA}python/")
    plan = repository.plan_erasure(f"{DATA}python/")
    lake.pause()
    erasure = repository.start_erasure(plan, reason="Test")
    lake.connect(approver).repository("lake").approve_erasure(erasure)
    assert repository.wait_for_erasure(erasure).verdict == "complete"
    assert_same(sorted(list_stored(lake, storage)), sorted(kept))
    assert_same([found.path for found in repository.read_erasure(erasure).objects], list_quarter("python"))
    assert repository.verify_erasure(erasure, receipt=repository.erasure_receipt(erasure))


@exercises("braid gc plan", "braid gc run")
def test_gc(lake, storage):
    kept = list_addresses(lake, "") - list_addresses(lake, f"{DATA}gc/")
    stored = list_stored(lake, storage)
    lake.run(f"rm -r braid://lake/main/{DATA}gc/ --yes")
    lake.run("commit braid://lake/main -m Keep")
    lake.pause(seconds=8 * DAY)
    assert lake.run("gc plan lake")[-1]["uncommitted"]["objects"] == len(stored - kept) >= len(QUARTERS["gc"])
    lake.run("gc run lake --quarantine 0 --yes")
    assert_same(sorted(list_stored(lake, storage)), sorted(stored & kept))


@exercises("braid repo delete")
def test_deleting_a_repository_with_its_data(lake, storage):
    assert len(list_stored(lake, storage)) > len(QUARTERS["last"])
    lake.run("repo delete lake --data --yes")
    assert list_stored(lake, storage) == set()
