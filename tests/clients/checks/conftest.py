import os

import pytest
from endpoint import Endpoint
from lakes import Lake, start_braid, start_lakefs


@pytest.fixture(scope="session")
def shared_endpoint():
    with Endpoint() as endpoint:
        yield endpoint


@pytest.fixture(scope="session")
def server(shared_cluster, shared_endpoint):
    with start_braid(shared_cluster, shared_endpoint) as server:
        yield server


@pytest.fixture(scope="session")
def lakefs_api(shared_cluster):
    if "LAKEFS" not in os.environ:
        pytest.skip("there is no Go to build lakeFS with")
    return start_lakefs(shared_cluster)


@pytest.fixture
def lake(server):
    return Lake.on(server.admin)


@pytest.fixture
def both(lake, lakefs_api):
    return [lake, Lake(*lakefs_api)]


@pytest.fixture
def endpoint(shared_endpoint):
    shared_endpoint.calls.clear()
    shared_endpoint.released.clear()
    yield shared_endpoint
    shared_endpoint.released.set()
