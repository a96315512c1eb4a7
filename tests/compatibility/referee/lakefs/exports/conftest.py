from collections.abc import Iterator

import pytest
from echo import Echo
from glue import Glue
from harness import Cluster, LakeFs
from scripted import ScriptedLake
from servers import Server
from store import Store


@pytest.fixture(scope="session")
def store(shared_cluster: Cluster) -> Store:
    return Store(shared_cluster)


@pytest.fixture(scope="session")
def echo() -> Iterator[Echo]:
    with Echo() as echo:
        yield echo


@pytest.fixture(scope="session")
def shared_glue() -> Iterator[Glue]:
    with Glue() as glue:
        yield glue


@pytest.fixture
def glue(shared_glue: Glue) -> Glue:
    shared_glue.reset()
    return shared_glue


@pytest.fixture(scope="session")
def server(shared_cluster: Cluster, store: Store, echo: Echo, shared_glue: Glue) -> Iterator[Server]:
    hosts = f"{shared_cluster.s3_address},{echo.address},{shared_glue.address}"
    with Server(shared_cluster, "--s3-endpoint", store.url, "--webhook-hosts", hosts) as server:
        yield server


@pytest.fixture(scope="session")
def lakefs(shared_cluster: Cluster, store: Store) -> LakeFs:
    # lakeFS's example scripts name no endpoint.
    shared_cluster.variables["AWS_ENDPOINT_URL"] = store.url
    settings = {"blockstore.default_namespace_prefix": "s3://lake/lakefs", "actions.lua.net_http_enabled": True}
    return LakeFs(shared_cluster, settings)


@pytest.fixture
def lake(server: Server) -> ScriptedLake:
    return ScriptedLake.on(server.admin)


@pytest.fixture
def both(lake: ScriptedLake, lakefs: LakeFs) -> list[ScriptedLake]:
    return [lake, ScriptedLake(lakefs.url, (lakefs.key.id, lakefs.key.secret))]
