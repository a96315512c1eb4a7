"""One server with the large repository, which is built once. Tests that change it do so on branches of their own."""

import time

import pytest
from activity import Watchdog
from items import DATA, PATHS, make_scratch, seed_of
from lake import start_lake
from listing import check_claims


def pytest_configure(config):
    config.addinivalue_line("markers", "exercises: the commands and methods that a test runs on large inputs")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_setup():
    with Watchdog():
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item):
    claims = [name for mark in item.iter_markers("exercises") for name in mark.args]
    with Watchdog(), check_claims(claims):
        return (yield)


@pytest.fixture(scope="session")
def large_lake(shared_cluster):
    """The repository `lake` has these tags, each a child of the one before, except that `gone` is a child of `old`.

    empty  nothing
    old    the objects in DATA; also the branch `main`
    new    all of them replaced
    gone   all of them deleted
    """
    lake = start_lake(shared_cluster)
    lake.create_repository("lake")

    def commit_as(tag, branch):
        lake.grpc.call("Commit", branch=branch, message=tag)
        lake.grpc.call("CreateTag", name=tag, reference=branch)

    lake.fill("main", "old")
    commit_as("old", "main")
    lake.fill(replaced := lake.create_branch("old"), "new")
    commit_as("new", replaced)
    lake.grpc.call("DeletePrefix", branch=(emptied := lake.create_branch("old")), prefix=DATA)
    commit_as("gone", emptied)
    with lake.grpc:
        yield lake


@pytest.fixture
def lake(large_lake, monkeypatch):
    """The Python client reads the same date as the server."""
    read_real_time = time.time
    monkeypatch.setattr(time, "time", lambda: read_real_time() + large_lake.clock.advanced)
    return large_lake


@pytest.fixture
def repository(lake):
    client = lake.connect()
    yield client.repository("lake")
    client.close()


@pytest.fixture
def fs(lake):
    fs = lake.open_file_system()
    yield fs
    fs.client.close()


@pytest.fixture(scope="session")
def wide(large_lake):
    """The paths of the uncommitted objects of the branch `wide`, each in a directory of its own.

    All have the content of the first object of `old`. It is in the bucket, so presigning need not copy it there.
    """
    paths = [f"{path}/part" for path in PATHS]
    large_lake.grpc.call("CreateBranch", name="wide", source="empty")
    large_lake.fill("wide", "old", paths, lambda _: seed_of(0))
    return paths


@pytest.fixture
def folder():
    """The path for a test's files, at which there is nothing yet."""
    with make_scratch() as scratch:
        yield scratch / "files"
