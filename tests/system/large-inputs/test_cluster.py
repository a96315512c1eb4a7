"""Streams and downloads that pass through a worker, on a shared key-value store."""

import pytest
from harness.clock import Clock
from items import DATA, INLINE_BYTES, ITEMS, PATHS, assert_same, files_of, read_files
from lake import Lake
from listing import exercises


@pytest.fixture(scope="module")
def lake(module_cluster):
    cluster, clock = module_cluster, Clock(module_cluster)
    cluster.tikv()
    cluster.s3()
    key = cluster.create_key()
    cache = ["--cache-dir", "cache", "--data-cache-bytes", "64MiB", "--data-listen", cluster.address()]
    cluster.variables["BRAID_WORKERS"] = cluster.server("worker", *cache, variables={"BRAID_KV": None}).grpc
    lake = Lake(cluster, clock, cluster.node(), key)
    lake.create_repository("lake")
    lake.fill("main", "old")
    # No erasure may select all that there is.
    lake.fill("main", "new", ["kept"])
    lake.run("commit braid://lake/main -m Old")
    with lake.grpc:
        yield lake


@exercises("braid warm")
def test_warm(lake):
    loaded = lake.read_slowly(f"warm braid://lake/main/{DATA} --data")[-1]["data"]
    inline = sum(len(data) <= INLINE_BYTES for data in files_of("old").values())
    assert (loaded["objects"], loaded["skipped_objects"]) == (ITEMS - inline, inline)


@exercises("braid erase", "Repository.plan_erasure")
def test_the_plan_of_an_erasure(lake, repository):
    (printed,) = lake.read_slowly(f"erase lake {DATA} --dry-run")
    assert_same(sorted(found["path"] for found in printed["plan"]["objects"] if found["relation"] == "selected"), PATHS)
    planned = repository.plan_erasure(DATA).objects
    assert_same(sorted(found.path for found in planned if found.relation == "selected"), PATHS)


@exercises("braid get")
def test_a_download_from_the_cache_outlasts_its_urls(lake, folder):
    def delete_all():
        lake.grpc.call("DeletePrefix", branch="main", prefix=DATA)

    lake.read_slowly(f"get -r braid://lake/main/{DATA} {folder} --cached", delete_all)
    assert_same(read_files(folder), files_of("old"))
