"""One server, and for each test a repository with the branch `job`."""

import itertools
import os

import pytest
from engines import SCHEMA, TABLE, catalog, rows
from files import Files
from lakes import start

pytest.register_assert_rewrite("whole_tables")

NUMBERS = itertools.count()


@pytest.fixture(scope="session")
def server(shared_cluster):
    shared_cluster.s3()
    lake = start(shared_cluster)
    # An engine whose settings lack the endpoint must fail, and must not turn to AWS.
    os.environ["AWS_ENDPOINT_URL"] = f"http://{shared_cluster.address()}"
    yield lake
    lake.node.check()


@pytest.fixture
def lake(server):
    lake = server.create_repository(f"lake-{next(NUMBERS)}")
    lake.branch("job")
    return lake


@pytest.fixture
def files(lake):
    return Files(lake)


@pytest.fixture
def table(lake):
    """The Iceberg table `db.t` on `job`, with the committed rows 1 and 2, which the tag `before` keeps."""
    job = catalog(lake, "job")
    job.create_namespace("db")
    job.create_table(TABLE, SCHEMA).append(rows(1, 2))
    lake.tag("before", lake.commit("job"))
