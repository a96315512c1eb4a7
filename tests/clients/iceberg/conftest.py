"""One server for most tests, and a repository for each."""

import itertools
import os

import pytest
from cluster import Cluster, program
from lakes import start

NOTES = pytest.StashKey[list]()
NUMBERS = itertools.count()


def pytest_configure(config):
    config.stash[NOTES] = []


def pytest_terminal_summary(terminalreporter, config):
    for note in config.stash[NOTES]:
        terminalreporter.write_line(note)


@pytest.fixture(scope="session")
def notes(pytestconfig):
    """Lines for the end of the report."""
    return pytestconfig.stash[NOTES]


def new_cluster(request, notes):
    failed = request.session.testsfailed
    with Cluster(program("BRAID")) as cluster:
        yield cluster
        if request.session.testsfailed > failed or os.environ.get("KEEP") == "1":
            os.environ["KEEP"] = "1"
            notes.append(f"The logs are in {cluster.folder}.")
        for process in cluster.processes:
            assert "panicked" not in process.log.read_text(errors="replace")


@pytest.fixture(scope="session")
def shared_cluster(request, notes):
    yield from new_cluster(request, notes)


@pytest.fixture
def cluster(request, notes):
    """For a test that starts its own servers."""
    yield from new_cluster(request, notes)


@pytest.fixture(scope="session")
def server(shared_cluster):
    lake = start(shared_cluster)
    yield lake
    lake.node.check()


@pytest.fixture
def lake(server):
    return server.create_repository(f"lake-{next(NUMBERS)}")


@pytest.fixture(scope="session")
def duck(server):
    # Spark's tests run without DuckDB.
    from engines import DuckDb

    return DuckDb()
