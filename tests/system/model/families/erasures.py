"""Erasures. All later steps meet the erased objects, also after the restore of an older backup."""

from collections.abc import Collection

from ..erasure import checks
from ..erasure.caches import cached_by_workers
from ..erasure.job import Erasure, kills_of
from ..erasure.search import Search
from ..erasure.spread import Planted
from ..expectations import expect_equal
from ..objects import File, choose_file
from ..registry import opening, step
from ..trees import retained_trees
from ..world import NotNow, World
from .backups import back_up
from .damage import repair_objects

# Planting takes as long as dozens of other steps, so it happens once in this many.
STEPS_APART = 160
REMNANTS = ("imported", "duplicate", "inline")


def plant_and_erase(world: World, kill: str, arrives_late: bool, remnants: Collection[str]) -> None:
    repair_objects(world)
    planted = Planted(world, world.state.repositories["sales"], world.state.repositories["stock"])
    if "imported" in remnants:
        planted.add_imported()
    if "duplicate" in remnants:
        planted.add_duplicate()
    planted.spread()
    if "inline" in remnants:
        planted.add_inline()
    back_up(world)
    search = Search(world.bucket, planted.contents)
    checks.expect_found(world, planted, search)

    with cached_by_workers(world, planted, search):
        erasure = Erasure(world, planted.home, paths=[planted.path])
        erasure.run_with_kill(kill, planted.path, arrives_late)

    checks.check_receipt(world, planted, erasure)
    erasure.verify(world.node())
    for repository in (planted.home, planted.other):
        checks.check_reads(world, world.live.nodes[-1], repository)
    checks.check_copies_fail(world, planted.home, "main", planted.path, planted.other)
    checks.check_older_backup(world, world.backups[-1], planted, erasure, search)
    checks.expect_gone(world, planted, search)
    world.check_everything()


@opening
@step(1)
def erase_planted_bytes(world: World) -> None:
    """The seeds of each store take the steps of the job in turn."""
    earlier = world.totals["planted persons"]
    if len(world.history) < earlier * STEPS_APART:
        raise NotNow
    kills = kills_of(world.layout.is_shared)
    kill = kills[(world.seed // 2 + 3 * earlier + 2) % len(kills)]
    remnants = [kind for kind in REMNANTS if world.random.random() < 0.4]
    world.note(f"killed at the {kill}", *remnants)
    plant_and_erase(world, kill, world.choose(["early", "late"]) == "late", remnants)
    world.totals["planted persons"] += 1


@step(1)
def erase_by_checksum(world: World) -> None:
    """Erases a file that random steps have spread. The model does not follow copies, so it gives only bounds."""
    repository, branch = world.branch()
    _, chosen = choose_file(world, branch.tree)
    repair_objects(world)
    erasure = Erasure(world, repository, checksums=[chosen.checksum])
    erasure.run()
    listed = erasure.objects()
    for one in world.open_repositories():
        entries = {item for tree in retained_trees(one).values() for item in tree.items()}
        for path, file in ((path, entry) for path, entry in entries if isinstance(entry, File)):
            receipt = world.erased.receipt_of(one, file)
            what = f"{one}/{path} at {file.address:.200}"
            if one is repository and file.checksum == chosen.checksum:
                expect_equal(f"whether {what} is erased", bool(receipt), True)
            if receipt == erasure.id:
                expect_equal(f"whether the erased {what} has the chosen bytes", chosen.data in file.data, True)
                is_listed = (one.name, path, "" if file.is_inline else file.address) in listed
                expect_equal(f"whether the receipt lists {what}", is_listed, True)
    erasure.verify(world.node())
    world.check_everything()


@step(2)
def copy_erased_object(world: World) -> None:
    repository, branch = world.branch()
    path, _ = choose_file(world, branch.tree, lambda file: world.erased.receipt_of(repository, file), or_erased=True)
    other = world.choose(one for one in world.open_repositories() if one is not repository)
    checks.check_copies_fail(world, repository, branch.name, path, other)
