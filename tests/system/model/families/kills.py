"""Nodes that are killed while they work. Whatever moment the kill meets, each step ends in the same state."""

import time

from harness.clock import HOUR, MINUTE

from ..installation import poll
from ..objects import write_file
from ..registry import step
from ..world import PATHS
from .gc import ended_gc, finish_gc, start_gc
from .refs import record_commit

# Longer than the lease of a GC run.
LEASE = 6 * MINUTE


def restart(world, machine, variables=None):
    world.live.restart(machine, variables)
    # The dead process's locks end, but not yet its lease of a GC run.
    world.clock.advance(MINUTE)
    world.notify("time_passed")
    world.totals["kills"] += 1


def kill_soon(world, machine):
    time.sleep(world.random.choice([0, 0.003, 0.01, 0.03, 0.1]))
    restart(world, machine)


def commit_while_killing(world, index, machine):
    repository, branch = world.branch()
    name = world.unique("interrupted")
    write_file(world, repository, branch, world.choose(PATHS))
    client = world.live.nodes[index].grpc
    fields = {"repository": repository.name, "branch": branch.name, "message": name, "request_id": name}
    pending = client.method("Commit").send.future(client.request("Commit", **fields), metadata=client.login)
    kill_soon(world, machine)
    pending.cancel()
    # With the same request id, the commit is made exactly once.
    record_commit(world, repository, branch, world.node().call("Commit", **fields), branch.tree)
    world.check_everything()


@step(1)
def kill_during_commit(world):
    index = world.choose(range(world.node_count))
    commit_while_killing(world, index, f"node{index}")


def resume_gc(world, repository):
    """Returns whether the run has ended. It is interrupted again if a jump of the timers makes a request time out."""

    def interruptions():
        return world.live.metric("braid_background_runs_total", task="gc", result="failed")

    before = interruptions()
    world.pass_time(LEASE)
    world.run_background_tasks()
    poll("GC has stopped", lambda: ended_gc(world.node(), repository) or interruptions() > before)
    return ended_gc(world.node(), repository)


@step(1)
def kill_during_gc(world):
    repository, index = world.repository(), world.choose(range(world.node_count))
    world.pass_time(26 * HOUR)
    start_gc(world, world.live.nodes[index], repository)
    kill_soon(world, f"node{index}")
    world.check_everything()
    poll("a resumed GC run has ended", lambda: resume_gc(world, repository))
    finish_gc(world, repository)
    world.check_everything(repository.namespace)


@step(1)
def kill_during_backup_and_packing(world):
    repository, index = world.repository(), world.choose(range(world.node_count))
    client = world.live.nodes[index].grpc
    backup = client.call("StartBackup")
    pending = client.method("Pack").send(client.request("Pack", repository=repository.name), metadata=client.login)
    kill_soon(world, f"node{index}")
    pending.cancel()
    world.node().call("DeleteBackup", name=backup.name)
    world.check_everything()
