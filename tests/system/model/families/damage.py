"""Objects and Braid's own files that are changed or lost in the bucket, and later repaired."""

from contextlib import suppress

from harness.clock import DAY
from harness.connection import HttpError

from ..objects import (
    VERIFYING_READERS,
    choose_file,
    has_azure_etag,
    new_data,
    record_file,
    write_by_grpc,
    write_by_presigned_rest,
)
from ..registry import step
from ..trees import check_entries_under
from ..world import PATHS, NotNow
from .gc import start_gc, wait_for_gc
from .writes import append_to, copy_elsewhere


def flipped(data):
    middle = len(data) // 2
    return data[:middle] + bytes([data[middle] ^ 1]) + data[middle + 1 :]


def store_like(world, uri, etag, data):
    """Writes to the bucket, by a multipart upload if `etag` is that of one."""
    if "-" in etag:
        world.bucket.upload_one_part(uri, data)
    else:
        world.bucket.send("PUT", uri, data)


def choose_stored_file(world, tree):
    def can_be_repaired(file):
        return not file.is_inline and file.address not in world.damaged and not has_azure_etag(world, file)

    return choose_file(world, tree, can_be_repaired)


def use_damaged(world, repository, branch, path):
    """Tries each reader and copier. What a copier acknowledges is checked after the step, as any write is."""
    file = branch.tree[path]
    world.damaged[file.address] = file
    for reader in VERIFYING_READERS:
        for part in (None, slice(1, file.size - 1)):
            file.check_by(reader, world, world.node(), repository, branch.name, path, part)
    copy_elsewhere(world, repository, branch.name, path, file)
    append_to(world, repository, branch, path)


@step(2)
def change_object(world):
    repository, branch = world.branch()
    path, file = choose_stored_file(world, branch.tree)
    store_like(world, file.address, file.checksum, flipped(file.data))
    use_damaged(world, repository, branch, path)


@step(1)
def resize_object(world):
    repository, branch = world.branch()
    path, file = choose_stored_file(world, branch.tree)
    store_like(world, file.address, file.checksum, world.random.choice([file.data[:-3], b"more" + file.data]))
    use_damaged(world, repository, branch, path)


@step(1)
def lose_object(world):
    repository, branch = world.branch()
    path, file = choose_stored_file(world, branch.tree)
    world.bucket.send("DELETE", file.address)
    use_damaged(world, repository, branch, path)


@step(1)
def reuse_upload_url(world):
    repository, branch = world.branch()
    path, data, writer = world.choose(PATHS), new_data(world), world.choose([write_by_grpc, write_by_presigned_rest])
    url, headers = writer(world, world.node(), repository, branch.name, path, data)
    record_file(world, repository, branch, path, data)
    with suppress(HttpError):
        world.bucket.connection.send("PUT", url, flipped(data), headers)


def repair_objects(world):
    while world.damaged:
        _, file = world.damaged.popitem()
        store_like(world, file.address, file.checksum, file.data)


@step(1)
def repair(world):
    if not world.damaged:
        raise NotNow
    addresses = tuple(world.damaged)
    repair_objects(world)
    for repository in world.repositories():
        check_entries_under(world, world.node(), repository, addresses)


def content_of(world, uri):
    try:
        return world.bucket.send("GET", uri).body
    except HttpError as error:
        if error.status != 404:
            raise
        return None


@step(1)
def collect_with_damaged_metadata(world):
    """GC may fail, but must keep all that the damaged files name."""
    repository = world.repository()
    match world.choose(["trees", "tables", "backups"]):
        case "trees":
            heads = [world.node().call("GetCommit", repository, reference=ref) for ref in repository.branches]
            trees = tuple(f"/{head.metarange_id}" for head in heads if head.metarange_id)
            uris = [uri for uri in world.bucket.uris(f"{repository.namespace}/_") if uri.endswith(trees)]
        case "tables":
            uris = [uri for uri in world.bucket.uris(f"{repository.namespace}/_braid/tables/") if "list" in uri]
        case "backups":
            uris = [f"{backup.location}/manifest.json" for backup in world.backups]
    world.pass_time(2 * DAY)
    originals = {uri: content_of(world, uri) for uri in uris}
    for uri, data in originals.items():
        world.bucket.send("PUT", uri, data[: len(data) // 2])
    # A new process has nothing in its caches.
    world.live.restart("node0")
    start_gc(world, world.live.nodes[0], repository, full=True)
    wait_for_gc(world.node(), repository)
    for uri, data in originals.items():
        if content_of(world, uri) is not None:
            world.bucket.send("PUT", uri, data)
    world.check_everything(repository.namespace)
