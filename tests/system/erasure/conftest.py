"""Installations of the model, on which the tests take fixed steps."""

from collections.abc import Callable, Iterator
from contextlib import ExitStack

import pytest
from harness import Cluster
from harness.bucket_proxy import BucketProxy
from lake import Lake
from system.model.layout import Layout
from system.model.registry import Registry
from system.model.world import World

# These families would create users and repositories of their own.
WITHOUT = {"hooks", "planting", "reviews", "revocations", "secrets", "tables", "teams"}


@pytest.fixture
def start(cluster: Cluster) -> Iterator[Callable[..., World]]:
    """Starts an installation with the repositories `sales` and `stock`, in a bucket that keeps versions."""

    def start(has_tikv: bool = False, has_workers: bool = False) -> World:
        layout = Layout(has_tikv=has_tikv, has_workers=has_workers)
        world = stack.enter_context(World(cluster, 1, Registry(WITHOUT), layout))
        cluster.set_s3(quirks=["keeps-versions"])
        world.history.append("")
        world.start()
        return world

    with ExitStack() as stack:
        yield start


@pytest.fixture
def lake(cluster: Cluster):
    cluster.s3()
    with BucketProxy(cluster.s3_address, lambda *_: False) as proxy:
        yield Lake(cluster, proxy)
