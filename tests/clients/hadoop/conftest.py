"""The server under test: Braid, or with SERVER=hdfs a real HDFS."""

import itertools
import os

import pytest
from servers import MAIN, SHORT_RUN, Hdfs, Jvm, Up, log

SERVER = os.environ.get("SERVER") or "braid"
NUMBERS = itertools.count()


def pytest_configure(config):
    if SERVER not in ("braid", "hdfs"):
        raise pytest.UsageError(f"SERVER must be 'braid' or 'hdfs', but is '{SERVER}'")


@pytest.fixture(scope="session")
def hdfs(shared_cluster):
    return Hdfs(shared_cluster)


@pytest.fixture(scope="session")
def only_braid():
    if SERVER != "braid":
        pytest.skip("HDFS has nothing like it")


@pytest.fixture(scope="session")
def braid(only_braid, shared_cluster):
    braid = Up(shared_cluster)
    yield braid
    braid.process.check()
    assert braid.token not in log(braid.process)


@pytest.fixture(scope="session")
def server(request):
    return request.getfixturevalue(SERVER)


@pytest.fixture(scope="session")
def hadoop(shared_cluster, server):
    """Hadoop's client. It sends the token only to the server that the token names."""
    with Jvm(shared_cluster, server.variables, *SHORT_RUN, "Client") as jvm:
        yield jvm


@pytest.fixture
def folder(request):
    """A path that no other test uses."""
    return f"{MAIN}/{next(NUMBERS)}-{request.node.originalname}"
