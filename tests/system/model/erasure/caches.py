"""Workers that cache planted bytes on their disks, of which one misses the erasure."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from ..expectations import expect_equal, may_fail
from ..families.skew import clocks_off_by
from ..installation import WORKERS, poll
from ..world import World
from .search import Search
from .spread import Planted


def disk_of(world: World, worker: str) -> Path:
    return world.cluster.folder / f"{world.live.name}-{worker}-cache"


def start_with_cache(world: World, worker: str) -> None:
    variables = {"BRAID_CACHE_DIR": str(disk_of(world, worker)), "BRAID_DATA_LISTEN": world.cluster.address()}
    world.live.restart(worker, variables | {"BRAID_CACHE_DISK": "64MiB", "BRAID_DATA_CACHE_BYTES": "256MiB"})


@contextmanager
def cached_by_workers(world: World, planted: Planted, search: Search) -> Iterator[None]:
    """The block must erase the bytes. Only within it do workers cache data, because other steps damage the bucket."""
    if not world.layout.has_workers:
        yield
        return

    def found_on(worker: str) -> dict[str, set[str]]:
        found = search.in_folder(disk_of(world, worker) / "data")
        return {file: names for file, names in found.items() if names != {"duplicate"}}

    def fill(worker: str) -> None:
        def is_filled() -> bool:
            # The node may not have heard yet which worker has a cache.
            with may_fail("precondition_failed", "unavailable"):
                for repository in (planted.home, planted.other):
                    world.node().items("WarmData", repository, reference="main")
                return bool(found_on(worker))
            return False

        start_with_cache(world, worker)
        poll(f"{worker} has cached the planted bytes", is_filled)

    away, present = WORKERS
    with clocks_off_by(world, dict.fromkeys(world.live.servers, 0)):
        fill(away)
        world.live.servers[away].kill()
        fill(present)
        yield
        expect_equal(f"the erased bytes on the disk of {present}", found_on(present), {})
        start_with_cache(world, away)
        poll(f"{away} has deleted the erased bytes after its return", lambda: not found_on(away))
    for worker in WORKERS:
        world.live.restart(worker)
    world.totals["workers that missed an erasure"] += 1
