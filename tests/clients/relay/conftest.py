"""A cluster that does not presign."""

import os
import re
from collections.abc import Iterator

import pytest
from harness import Cluster
from relayed import Relayed


@pytest.fixture(scope="session", autouse=True)
def only_loopback() -> Iterator[None]:
    """Hides the user's own account, proxy and catalogs from the clients."""
    with pytest.MonkeyPatch.context() as patch:
        for name in list(os.environ):
            if re.fullmatch(r"(AWS_|BRAID_|PYICEBERG_|LAKECTL_).*|.*_proxy", name, re.IGNORECASE):
                patch.delenv(name)
        patch.setenv("AWS_CONFIG_FILE", os.devnull)
        patch.setenv("AWS_SHARED_CREDENTIALS_FILE", os.devnull)
        patch.setenv("AWS_EC2_METADATA_DISABLED", "true")
        yield


@pytest.fixture(scope="session")
def lake(shared_cluster: Cluster) -> Relayed:
    return Relayed(shared_cluster)
