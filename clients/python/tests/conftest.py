"""One server over the local S3, and a repository for each test."""

import itertools
import os

import fsspec
import pytest
from lakes import Lake

import braid
from braid.filesystem import BraidFileSystem

# The tests run on the sources. test_package.py shows that an installed package needs no such line.
fsspec.register_implementation("braid", BraidFileSystem, clobber=True)
names = (f"lake-{number}" for number in itertools.count())


@pytest.fixture(scope="session")
def shared_lake(shared_cluster):
    return Lake(shared_cluster)


@pytest.fixture(autouse=True)
def no_settings_of_the_user(monkeypatch, tmp_path):
    for name in list(os.environ):
        if name.startswith("BRAID_") or name in ("RANK", "WORLD_SIZE"):
            monkeypatch.delenv(name)
    monkeypatch.setenv("XDG_CONFIG_HOME", str(tmp_path / "config"))


def pytest_configure(config):
    config.addinivalue_line("markers", "quiet: counts the store's requests, so other tests must leave it no work")


@pytest.fixture
def lake(request, monkeypatch):
    is_quiet = request.node.get_closest_marker("quiet")
    lake = Lake(request.getfixturevalue("cluster")) if is_quiet else request.getfixturevalue("shared_lake")
    for name, value in lake.variables.items():
        monkeypatch.setenv(name, value)
    yield lake
    lake.faults()


@pytest.fixture
def client(lake):
    with braid.Client() as client:
        yield client


@pytest.fixture
def repository(client):
    return client.create_repository(next(names))


@pytest.fixture
def main(repository):
    return repository.branch("main")


@pytest.fixture
def fs(lake):
    BraidFileSystem.clear_instance_cache()
    return fsspec.filesystem("braid")


@pytest.fixture
def root(repository):
    """The main branch in the file system."""
    return f"{repository.name}/main"
