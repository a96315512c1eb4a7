"""Storage namespaces that change hands."""

from ..expectations import may_fail, must_fail
from ..registry import step


@step(1)
def recreate_repository(world):
    """Whether or not the data is deleted, backups and the other repository must keep what they need of it."""
    repository = world.state.repositories["stock"]
    for _ in range(world.choose([1, 2])):
        with may_fail("precondition_failed"):
            world.node().items("DeleteRepositoryData", repository)
        world.node().call("DeleteRepository", repository)
        world.create_repository(repository.name, repository.namespace)
    world.check_everything(repository.namespace)


@step(1)
def start_unrelated_installation(world):
    """It has the same master key and bucket, but must not get a namespace that is in use."""
    repository = world.repository()
    with world.new_installation("unrelated") as unrelated:
        unrelated.variables["BRAID_NEW_INSTALLATION"] = "true"
        unrelated.start()
        with must_fail("creating a repository in another installation's namespace", "namespace_in_use"):
            unrelated.nodes[0].call("CreateRepository", name="other", storage_namespace=repository.namespace)
