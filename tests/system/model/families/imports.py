"""Objects whose data is outside their repository's storage."""

from contextlib import contextmanager

from ..expectations import expect, expect_equal
from ..installation import poll
from ..objects import choose_file, new_data, record_file
from ..registry import step
from ..state import without_prefix
from ..world import DIRECTORIES, PATHS

RUNNING, FINISHED = 1, 2


@step(2)
def import_prefix(world):
    with importing(world, world.node()):
        pass


@contextmanager
def importing(world, node):
    """Starts an import on this node, and waits for it after the block."""
    repository, branch = world.branch()
    directory, uri = world.choose(DIRECTORIES), f"{world.bucket_uri}/{world.unique('external')}/"
    files = {name: new_data(world) for name in ("x", "sub/z")}
    for name, data in files.items():
        world.bucket.send("PUT", uri + name, data)
    source = {"kind": "IMPORT_SOURCE_KIND_PREFIX", "uri": uri, "destination": directory}
    started = node.call("StartImport", repository, branch=branch.name, sources=[source])
    yield

    def ended():
        job = world.node().call("GetImport", repository, id=started.id)
        return job.status != RUNNING and job

    job = poll("the import has ended", ended)
    if job.error_code == "dirty_branch":
        discarded = job.error_message.split("'")[1]
        expect(discarded.startswith(directory) and discarded in branch.tree, f"the import would discard nothing: {job}")
        return
    expect(job.status == FINISHED, f"the import did not finish: {job}")
    branch.tree = without_prefix(branch.tree, directory)
    for name, data in files.items():
        file = record_file(world, repository, branch, directory + name, data)
        expect_equal("the address of an imported object", file.address, uri + name)


@step(2)
def link_data_of_other_repository(world):
    origin, source = world.branch()
    _, file = choose_file(
        world, source.tree, lambda file: file.address.startswith(origin.namespace) and file.address not in world.damaged
    )
    repository, branch = world.branch(world.choose(one for one in world.open_repositories() if one is not origin))
    path, metadata = world.choose(PATHS), {"label": world.unique("link")}
    linked = {"physical_address": file.address, "checksum": file.checksum, "size": file.size, "metadata": metadata}
    world.node().call("LinkObject", repository, branch=branch.name, path=path, **linked)
    record_file(world, repository, branch, path, file.data)
