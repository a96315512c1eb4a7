import pytest
from servers import Server


@pytest.fixture
def server(cluster):
    with Server(cluster) as server:
        yield server
