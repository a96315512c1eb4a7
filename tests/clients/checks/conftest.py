import os

import pytest
from endpoint import Endpoint
from lakes import Lake, start_braid, start_lakefs

os.environ["AWS_EC2_METADATA_DISABLED"] = "true"


@pytest.fixture(scope="session")
def shared_endpoint():
    with Endpoint() as endpoint:
        yield endpoint


@pytest.fixture(scope="session")
def server(tmp_path_factory, shared_endpoint):
    with start_braid(tmp_path_factory.mktemp("braid"), shared_endpoint) as server:
        yield server


@pytest.fixture(scope="session")
def lakefs_api(tmp_path_factory):
    if "LAKEFS" not in os.environ:
        pytest.skip("there is no Go to build lakeFS with")
    with start_lakefs(tmp_path_factory.mktemp("lakefs")) as api:
        yield api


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
