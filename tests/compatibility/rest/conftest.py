import pytest
from harness import BUCKET, LakeFs
from harness.connection import S3, Connection
from harness.stores import KEY
from lake import Lake
from scene import OUTSIDE, Scene


@pytest.fixture(scope="session")
def node(shared_cluster):
    shared_cluster.s3()
    return shared_cluster.up()


@pytest.fixture(scope="session")
def new_scene(shared_cluster, node):
    """Returns a function that makes a scene on both servers, or on Braid alone."""
    bucket = S3(Connection(shared_cluster.s3_address), KEY)
    for key in OUTSIDE:
        bucket.send("PUT", f"{BUCKET}/{key}", key.encode())
    # With its caches, lakeFS remembers a deleted repository, and a cherry-pick changes the metadata of its origin.
    settings = {"graveler.repository_cache.size": 0, "graveler.commit_cache.size": 0}
    settings |= {"logging.level": "ERROR", "database.local.sync_writes": False}
    server = LakeFs(shared_cluster, settings)
    lakefs, braid = Lake("lakeFS", server.http, server.key), Lake("Braid", node.http, node.first_key())
    return lambda alone=False: Scene([braid] if alone else [lakefs, braid], bucket)


@pytest.fixture(scope="session")
def set_read_only(shared_cluster, node):
    return lambda repository: shared_cluster.command(node, node.first_key(), "repo", "read-only", repository)
