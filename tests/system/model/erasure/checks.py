"""What must hold before and after an erasure."""

from harness import BUCKET

from ..expectations import expect, expect_equal
from ..families.backups import Backup, listed_backups, restore
from ..installation import Installation, Node, poll
from ..objects import VERIFYING_READERS, File, must_be_erased, read_by_grpc, webhdfs
from ..state import Repository
from ..trees import retained_trees
from ..world import World
from .job import Erasure
from .search import Search
from .spread import Planted

# The files that hold entries or rows, and so inline data.
METADATA = ("/_lakefs/", "/_braid/pages/", "/_braid/packs/", "/_braid/events/", "/_backups/", ".redb")


def expect_found(world: World, planted: Planted, search: Search) -> None:
    """Shows that the search works. There must be a new backup."""
    found = search.in_bucket(BUCKET)
    places = [file.address for *_, file in planted.objects if not file.is_inline]
    places += ["/_braid_uploads/" if world.layout.is_on_azure else "part 1 of "]
    places += ["/_braid/inline/", "/_backups/"] if "inline" in planted.remnants else []
    missed = [place for place in places if not any(place in one for one in found)]
    expect_equal("the places in which the search misses the planted bytes", missed, [])
    world.totals["places with bytes to erase"] += len(found)


def expect_only_remnants(planted: Planted, found: dict[str, set[str]]) -> None:
    def may_stay(name: str, place: str) -> bool:
        # The duplicate is not erased, so workers may keep it too.
        if name == "duplicate" and name in planted.remnants and "-cache/data/" in place:
            return True
        return any(part in place for part in METADATA) if name == "inline" else planted.remnants.get(name) == place

    left = {place: names for place, names in found.items() if not all(may_stay(name, place) for name in names)}
    expect_equal("the places that still have erased bytes", left, {})


def search_everywhere(world: World, search: Search) -> dict[str, set[str]]:
    """Searches the bucket while it has a new backup, and so all rows of the key-value store, and then all disks."""
    name = world.node().call("StartBackup").name
    poll("the backup has ended", lambda: listed_backups(world)[name].state != "running")
    expect_equal("the state of a backup after the erasure", listed_backups(world)[name].state, "finished")
    found = search.in_bucket(BUCKET) | search.in_folder(world.cluster.folder / world.live.name)
    for disk in world.cluster.folder.glob(f"{world.live.name}-*-cache"):
        found |= search.in_folder(disk / "data")
    world.node().call("DeleteBackup", name=name)
    return found


def expect_gone(world: World, planted: Planted, search: Search) -> None:
    found = search_everywhere(world, search)
    expect_only_remnants(planted, found)
    for kind in planted.remnants.keys() - {"inline"}:
        expect(planted.remnants[kind] in found, f"the erasure has deleted the {kind} file")


def check_receipt(world: World, planted: Planted, erasure: Erasure) -> None:
    """It lists exactly the planted objects, and the content that stays."""
    expected = {(one.name, path, "" if file.is_inline else file.address) for one, path, file in planted.objects}
    listed = {(name, path, address) for name, path, address in erasure.objects() if path}
    unfinished = {one for one in listed if one[:2] in planted.unfinished}
    expect_equal("the unfinished uploads in the receipt", [one[:2] for one in unfinished], planted.unfinished)
    listed -= unfinished
    expect_equal("the objects in the receipt", dict.fromkeys(listed, True), dict.fromkeys(expected, True))
    remnants = erasure.remnants_with_content()
    expect_equal("whether the receipt says that content remains", erasure.receipt["content_remains"], bool(remnants))
    if world.layout.has_workers:
        expect("worker" in remnants, "the receipt does not name the disk of a worker that is away")
    is_known = bool(planted.remnants)
    verdict = "incomplete" if is_known else "unknown" if remnants else "complete"
    expect_equal("the verdict", erasure.receipt["verdict"], verdict)
    # Other steps write to the paths to which the data was copied, and their hooks read objects.
    remnants -= {"worker", "former_path", "check_log"}
    expect_equal("the remnants with content", remnants, set(planted.remnants))


def check_reads(world: World, node: Node, repository: Repository) -> None:
    """Each protocol refuses each erased object, and fsck does not miss their data."""
    places = {entry: (ref, path) for ref, tree in retained_trees(repository).items() for path, entry in tree.items()}
    for entry, place in places.items():
        if isinstance(entry, File) and world.erased.receipt_of(repository, entry):
            for reader in (*VERIFYING_READERS, read_by_grpc):
                entry.check_by(reader, world, node, repository, *place)
    faults = [str(event.fault) for event in node.items("Fsck", repository, data=True) if event.HasField("fault")]
    expect_equal(f"the faults in the data of {repository}", faults, [])


def check_copies_fail(world: World, repository: Repository, branch: str, path: str, other: Repository) -> None:
    file = repository.branches[branch].tree[path]
    node = world.node()
    source = {"x-amz-copy-source": f"{repository}/{branch}/{path}"}
    target = {"branch": "main", "path": "revived"}
    attempts = {
        "a copy": lambda: node.call("CopyObject", repository, reference=branch, source=path, **target),
        "a copy by S3": lambda: node.s3.send("PUT", f"{other}/main/revived", headers=source),
        "a copy into a part": lambda: node.s3.upload_one_part(f"{other}/main/revived", b"", source),
        "an append": lambda: webhdfs(node, "POST", f"{repository}/{branch}/{path}?op=APPEND", b"more"),
    }
    if not file.is_inline:
        linked = {"physical_address": file.address, "checksum": file.checksum, "size": file.size}
        attempts["a link"] = lambda: node.call("LinkObject", other, **target, **linked)
    for what, attempt in attempts.items():
        with must_be_erased(f"{what} of {repository}/{branch}/{path}", world.erased.receipt_of(repository, file)):
            attempt()


def check_older_backup(world: World, backup: Backup, planted: Planted, erasure: Erasure, search: Search) -> None:
    """Restores it into an embedded store, whose file can be searched."""
    with Installation(world.cluster, world.clock, world.unique("older"), None) as older:
        restore(world, backup, older)
        older.start()
        for repository in (planted.home, planted.other):
            check_reads(world, older.nodes[0], backup.state.repositories[repository.name])
        erasure.verify(older.nodes[0])
    found = search.in_folder(world.cluster.folder / older.name)
    expect(found or "inline" not in planted.remnants, "the search misses an inline object in the restored store")
    expect_only_remnants(planted, found)
