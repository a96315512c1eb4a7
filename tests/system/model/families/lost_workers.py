"""Workers that are killed in the middle of a GC run or an import. The job must end as if nothing had happened."""

from contextlib import contextmanager

from harness.clock import HOUR

from ..installation import WORKERS, poll
from ..registry import opening, step
from ..world import NotNow
from .gc import ended_gc, finish_gc, start_gc
from .imports import importing
from .kills import restart


def tasks(node, **labels):
    return int(node.server.metric("braid_worker_parts_total", **labels))


@contextmanager
def node_with_workers(world, job):
    """Yields a node that knows all workers, and the worker to kill, which is replaced afterwards."""
    if not world.layout.has_workers:
        raise NotNow
    # A new node remembers no failures of workers.
    restart(world, "node0")
    node = world.live.nodes[0]
    poll("the node knows the workers", lambda: node.server.metric("braid_workers", state="used") >= len(WORKERS))
    victim = world.choose(WORKERS)
    yield node, world.live.servers[victim]
    world.totals[f"tasks of {job} on workers"] += tasks(node)
    world.totals[f"lost tasks of {job}"] += tasks(node, outcome="failed")
    restart(world, victim)
    world.check_everything()


@opening
@step(1)
def kill_worker_during_gc(world):
    # Only with tiny trees is a run large enough for workers.
    if not world.layout.has_pages:
        raise NotNow
    with node_with_workers(world, "GC") as (node, victim):
        repository = world.repository()
        world.pass_time(26 * HOUR)
        start_gc(world, node, repository, full=True)
        poll("GC has used a worker or has ended", lambda: tasks(node) or ended_gc(node, repository))
        victim.kill()
        finish_gc(world, repository)


@opening
@step(1)
def kill_worker_during_import(world):
    with node_with_workers(world, "imports") as (node, victim), importing(world, node):
        victim.kill()
