"""A server of our own, and a repository in it, for the tests of each file."""

import pytest
from servers import start, start_store
from sessions import session


@pytest.fixture(scope="module")
def lake(module_cluster):
    lake = start(module_cluster)
    yield lake
    lake.stop()


@pytest.fixture(scope="session")
def store(shared_cluster):
    store = start_store(shared_cluster)
    yield store
    store.stop()


@pytest.fixture(scope="module")
def spark(lake):
    spark = session(lake.endpoint, lake.key_id, lake.secret)
    yield spark
    spark.stop()
