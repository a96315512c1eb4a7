"""Workers that are killed in the middle of a GC run or an import. The job must end as if nothing had happened."""

from contextlib import ExitStack, contextmanager

from harness.bucket_proxy import BucketProxy
from harness.clock import HOUR

from ..installation import WORKERS, poll
from ..registry import opening, step
from ..world import NotNow
from .gc import ended_gc, finish_gc, start_gc
from .imports import importing
from .kills import restart


def lost_tasks(node):
    return int(node.server.metric("braid_worker_parts_total", outcome="failed"))


@contextmanager
def node_with_stuck_workers(world, job, holds):
    """Yields a node, and a function that kills a worker if the bucket holds one of its requests.

    That request still reaches the bucket afterwards, which must do no harm.
    """
    if not world.layout.has_workers:
        raise NotNow
    with ExitStack() as stack:
        proxies = {worker: stack.enter_context(BucketProxy(world.cluster.s3_address, holds)) for worker in WORKERS}
        for worker, proxy in proxies.items():
            restart(world, worker, {"BRAID_S3_ENDPOINT": proxy.url})
        # A new node remembers no failures of workers.
        restart(world, "node0")
        node = world.live.nodes[0]
        poll("the node knows the workers", lambda: node.server.metric("braid_workers", state="used") == len(WORKERS))

        def kill_stuck_worker():
            stuck = [worker for worker, proxy in proxies.items() if proxy.is_holding.is_set()]
            if stuck:
                world.live.servers[stuck[0]].kill()
                world.totals[f"workers killed within {job}"] += 1
                for proxy in proxies.values():
                    proxy.release()
            return stuck

        yield node, kill_stuck_worker
        world.totals[f"lost tasks of {job}"] += lost_tasks(node)
        for worker in WORKERS:
            restart(world, worker)
    world.check_everything()


@opening
@step(1)
def kill_worker_during_gc(world):
    # Only with tiny trees is a run large enough for workers.
    if not world.layout.has_pages:
        raise NotNow

    def writes_ledger(method, request):
        return method == "PUT" and b"/_braid/gc/" in request

    with node_with_stuck_workers(world, "GC", writes_ledger) as (node, kill_stuck_worker):
        repository = world.repository()
        world.pass_time(26 * HOUR)
        start_gc(world, node, repository, full=True)
        poll("GC has used a worker or has ended", lambda: kill_stuck_worker() or ended_gc(node, repository))
        finish_gc(world, repository)


@opening
@step(1)
def kill_worker_during_import(world):
    def lists_source(method, request):
        return method == "GET" and b"prefix=external" in request

    with node_with_stuck_workers(world, "imports", lists_source) as (node, kill_stuck_worker), importing(world, node):
        poll("a worker lists the source", kill_stuck_worker)
