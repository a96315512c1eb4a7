"""A memory limit that the kernel enforces."""

import pytest
from harness.cgroup import LIMIT, Cgroup
from harness.failures import wait_until


@pytest.fixture
def cgroup(cluster):
    """The processes of the cluster end with it."""
    try:
        group = Cgroup(LIMIT)
    except OSError as error:
        pytest.skip(f"cannot make a cgroup with a memory limit: {error}")
    yield group
    for process in cluster.processes:
        process.kill()
    wait_until("the cgroup is empty", group.is_empty)
    group.folder.rmdir()
