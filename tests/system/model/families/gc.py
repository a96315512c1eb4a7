"""GC, and the commits that its retention rules let it expire."""

from dataclasses import dataclass

from harness.clock import DAY, HOUR

from ..expectations import expect
from ..installation import poll
from ..registry import on, query, step
from ..state import REAL_TIME

FINISHED, FAILED = 5, 6


@dataclass
class Retention:
    default_days: int = 1
    main_days: int = 1


@on("repository_created")
def store_retention(world, repository):
    rules = repository.part(Retention)
    retention = {"default_days": rules.default_days, "branches": [{"branch": "main", "days": rules.main_days}]}
    world.node().call("SetRetention", repository, retention=retention)


@step(1)
def set_retention(world):
    repository = world.repository()
    repository.part(Retention).main_days = world.choose([1, 2, 4])
    store_retention(world, repository)


def promised_commits(repository, now):
    """Returns commits that GC must keep. It also keeps merge bases, which merges test."""
    rules = repository.part(Retention)

    def is_recent(time: int, ref: str = "") -> bool:
        return now - time + REAL_TIME < (rules.main_days if ref == "main" else rules.default_days) * DAY

    kept = {commit for commit in repository.commits if is_recent(commit.time)}
    covered = [former for former in repository.former_heads if is_recent(former.left_at, former.ref)]
    heads = [(branch.name, branch.head) for branch in repository.branches.values()]
    for name, head in heads + [(former.ref, former.commit) for former in covered if not former.is_of_tag]:
        for commit in head.first_parents():
            kept.add(commit)
            if not is_recent(commit.time, name):
                break
    return kept | set(repository.tags.values()) | {former.commit for former in covered}


def start_gc(world, node, repository, quarantine=0, full=False):
    repository.expirable |= set(repository.commits) - promised_commits(repository, world.clock.advanced)
    node.call("StartGc", repository, options={"quarantine_seconds": quarantine, "full": full})


def ended_gc(node, repository):
    status = node.call("GetGcStatus", repository)
    return status if status.state in (FINISHED, FAILED) else None


def wait_for_gc(node, repository):
    return poll(f"GC of {repository} has ended", lambda: ended_gc(node, repository))


def finish_gc(world, repository):
    status = wait_for_gc(world.node(), repository)
    expect(status.state == FINISHED, f"GC of {repository} failed: {status.note}")
    world.totals["files deleted by GC"] += status.deleted.objects + status.deleted.files


def stored_pages(world, repository):
    """Returns the pages in the bucket, without roots, whose ids end with a byte from 128 on."""
    uris = world.bucket.uris(f"{repository.namespace}/_braid/pages/") if world.layout.has_pages else []
    return {uri for uri in uris if int(uri[-2:], 16) < 128}


def run_gc(world, repository, quarantine=0, full=False):
    pages = stored_pages(world, repository)
    start_gc(world, world.node(), repository, quarantine, full)
    finish_gc(world, repository)
    if deleted := pages - stored_pages(world, repository):
        world.totals["pages deleted by GC"] += len(deleted)


@step(4)
def collect(world):
    repository = world.repository()
    world.pass_time(world.choose([0, 26, 26]) * HOUR)
    run_gc(world, repository, world.choose([0, 0, DAY]), world.choose([False, True]))
    world.check_everything(repository.namespace)


def collect_all_garbage(world):
    """Lets all retention periods end, and gives each kind of deletion its turn."""
    for days in (5, 2):
        world.pass_time(days * DAY)
        world.run_background_tasks()
        for repository in world.major_repositories():
            run_gc(world, repository, full=True)
            world.node().items("Pack", repository)


@on("finishing")
def pages_were_deleted(world):
    if world.layout.has_pages and not world.totals["pages deleted by GC"]:
        collect_all_garbage(world)
        expect(world.totals["pages deleted by GC"], "GC has deleted no page")
        world.check_everything()


@query
def retention_rules(node, repository):
    return node.call("GetRetention", repository)
