"""Deletions, quarantines and leases beside a node whose clock jumps ahead. The store's time must judge them all."""

from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager

from harness.bucket_proxy import BucketProxy
from harness.clock import HOUR, MINUTE

from ..expectations import expect, expect_equal, may_fail
from ..installation import poll
from ..registry import opening, step
from ..scratch import add_file, expect_no_faults, scratch_repository
from ..trees import check_tree
from ..world import PATHS, NotNow
from .backups import listed_backups
from .express import wait_until_durable
from .gc import FINISHED, ended_gc, finish_gc, start_gc, store_retention, wait_for_gc
from .refs import commit_branch, record_commit
from .skew import clocks_off_by

EXTRA_PATH = PATHS[-1]
QUARANTINE = 5 * MINUTE
# The time that a commit gets to overtake a deletion. It should wait for the deletion instead.
# This must stay well below the 3 seconds after which a request to S3 Express counts as lost.
OVERTAKING_SECONDS = 1


def choose_skews(world):
    """Returns the skews of a slow and a fast node, which differ by more than any lease."""
    return world.random.choice([(0, 10 * MINUTE), (-10 * MINUTE, 0), (-10 * MINUTE, 10 * MINUTE), (-HOUR, HOUR)])


@contextmanager
def repository_with_garbage(world):
    """Yields a repository and its branch. The head has only added `EXTRA_PATH` to a commit that may expire."""
    # A backup keeps all that becomes garbage after it.
    if world.backups:
        raise NotNow
    with scratch_repository(world) as (repository, main):
        store_retention(world, repository)
        commit_branch(world, repository, main)
        add_file(world, repository, main, EXTRA_PATH)
        commit_branch(world, repository, main)
        wait_until_durable(world, repository, main.head)
        world.pass_time(26 * HOUR)
        yield repository, main


@contextmanager
def node_with_slow_bucket(world, holds):
    with BucketProxy(world.cluster.s3_address, holds) as proxy, world.live.extra_node(proxy.url) as node:
        yield node, proxy


@opening
@step(1)
def commit_during_slow_deletion(world):
    """A commit brings back a tree while the request that deletes it is on its way to the bucket."""
    if not world.layout.is_shared:
        raise NotNow
    with repository_with_garbage(world) as (repository, main):
        slow, fast = choose_skews(world)
        root = world.node().call("GetCommit", repository, reference=main.head.parents[0].id).metarange_id

        def deletes_root(method, request):
            return method in ("POST", "DELETE") and root.encode() in request

        with clocks_off_by(world, {"extra": slow}), node_with_slow_bucket(world, deletes_root) as (collector, proxy):
            start_gc(world, collector, repository)
            poll("GC deletes the old tree", lambda: proxy.is_holding.is_set() or ended_gc(collector, repository))
            expect(proxy.is_holding.is_set(), f"GC has not deleted the old tree: {ended_gc(collector, repository)}")
            with clocks_off_by(world, {"node0": fast}):
                made = commit_earlier_tree(world.live.nodes[0], repository, proxy)
                finish_gc(world, repository)
        expect_equal("the tree that the commit brings back", made.metarange_id, root)
        record_commit(world, repository, main, made, main.head.parents[0].tree)
        expect_no_faults(world.node(), repository)
        check_tree(world, world.live.nodes[1], repository, "main", main.tree, set())
    world.totals["commits during a deletion"] += 1


def commit_earlier_tree(node, repository, proxy):
    node.call("DeleteObject", repository, branch="main", path=EXTRA_PATH)
    with ThreadPoolExecutor() as pool:
        commit = pool.submit(node.call, "Commit", repository, branch="main", message="as before")
        wait([commit], OVERTAKING_SECONDS)
        proxy.release()
        return commit.result()


def deleted_by_gc(world, node, repository, may_refuse=False):
    """Runs GC with a short quarantine, and returns the number of files that it deletes."""
    with may_fail("precondition_failed", when=may_refuse):
        start_gc(world, node, repository, QUARANTINE)
        status = wait_for_gc(node, repository)
        is_refused = may_refuse and "clock" in status.note
        expect(status.state == FINISHED or is_refused, f"GC of {repository} failed: {status.note}")
        return status.deleted.objects + status.deleted.files
    return 0


@opening
@step(1)
def collect_during_quarantine(world):
    """The embedded store has only the node's clock. It notices an hour by the bucket's, and then refuses GC."""
    with repository_with_garbage(world) as (repository, _):
        slow, fast = choose_skews(world) if world.layout.is_shared else (0, HOUR)
        node = world.live.nodes[0]
        with clocks_off_by(world, {"node0": slow}):
            early = deleted_by_gc(world, node, repository)
        with clocks_off_by(world, {"node0": fast}):
            may_refuse = world.layout.has_wrong_clocks and not world.layout.is_shared
            early += deleted_by_gc(world, node, repository, may_refuse)
        expect_equal("the files that GC has deleted during their quarantine", early, 0)
        world.pass_time(2 * HOUR)
        expect(deleted_by_gc(world, world.node(), repository), "GC has deleted nothing after the quarantine")
        expect_no_faults(world.node(), repository)


@opening
@step(1)
def clean_up_during_slow_backup(world):
    """No server may take a backup for abandoned while its node is alive."""
    if not world.layout.is_shared:
        raise NotNow

    def writes_backup(method, request):
        return method == "PUT" and b"/_backups/" in request

    slow, fast = choose_skews(world)
    with clocks_off_by(world, {"extra": slow}), node_with_slow_bucket(world, writes_backup) as (node, proxy):
        name = node.call("StartBackup").name
        poll("the backup is being written", proxy.is_holding.is_set)
        with clocks_off_by(world, dict.fromkeys(world.live.servers, fast)):
            world.run_background_tasks()
        proxy.release()
        poll("the backup has ended", lambda: listed_backups(world)[name].state != "running")
    backup = listed_backups(world)[name]
    expect(backup.state == "finished", f"a backup whose node was alive has failed: {backup.failure}")
    world.node().call("DeleteBackup", name=name)
