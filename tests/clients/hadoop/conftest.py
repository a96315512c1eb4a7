"""The server under test: Braid, or with SERVER=hdfs a real HDFS."""

import itertools
import os

import pytest
from cluster import Cluster, program
from servers import MAIN, SHORT_RUN, Hdfs, Jvm, Up, log

SERVER = os.environ.get("SERVER") or "braid"
NOTES = pytest.StashKey[list]()
NUMBERS = itertools.count()


def pytest_configure(config):
    if SERVER not in ("braid", "hdfs"):
        raise pytest.UsageError(f"SERVER must be 'braid' or 'hdfs', but is '{SERVER}'")
    config.stash[NOTES] = []


def pytest_terminal_summary(terminalreporter, config):
    for note in config.stash[NOTES]:
        terminalreporter.write_line(note)


@pytest.fixture(scope="session")
def notes(pytestconfig):
    """Lines for the end of the report."""
    return pytestconfig.stash[NOTES]


@pytest.fixture(scope="session")
def cluster(request, notes):
    with Cluster(program("BRAID")) as cluster:
        yield cluster
        if request.session.testsfailed or os.environ.get("KEEP") == "1":
            os.environ["KEEP"] = "1"
            notes.append(f"The logs are in {cluster.folder}.")


@pytest.fixture(scope="session")
def hdfs(cluster):
    return Hdfs(cluster)


@pytest.fixture(scope="session")
def only_braid():
    if SERVER != "braid":
        pytest.skip("HDFS has nothing like it")


@pytest.fixture(scope="session")
def braid(only_braid, cluster):
    braid = Up(cluster)
    yield braid
    braid.process.check()
    assert braid.token not in log(braid.process)
    assert "panicked" not in log(braid.process)


@pytest.fixture(scope="session")
def server(request):
    return request.getfixturevalue(SERVER)


@pytest.fixture(scope="session")
def hadoop(cluster, server):
    """Hadoop's client. It sends the token only to the server that the token names."""
    with Jvm(cluster, server.variables, *SHORT_RUN, "Client") as jvm:
        yield jvm


@pytest.fixture
def folder(request):
    """A path that no other test uses."""
    return f"{MAIN}/{next(NUMBERS)}-{request.node.originalname}"
