"""One server for most tests, and a repository for each."""

import itertools

import pytest
from lakes import start

pytest.register_assert_rewrite("table_model")

NUMBERS = itertools.count()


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
