import os

import pytest
from servers import Server

os.environ["AWS_EC2_METADATA_DISABLED"] = "true"


@pytest.fixture
def server(tmp_path):
    with Server(tmp_path) as server:
        yield server
