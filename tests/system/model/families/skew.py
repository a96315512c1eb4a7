"""Processes whose clocks are off by up to an hour, and jump. All other steps run under these clocks."""

from contextlib import contextmanager

from harness.clock import HOUR, MINUTE

from ..expectations import expect
from ..installation import poll
from ..registry import opening, step
from ..world import NotNow
from .refs import record_commit

# S3 accepts signatures that are off by 15 minutes, so there are offsets on both sides of that.
OFFSETS = [0, MINUTE, 10 * MINUTE, 20 * MINUTE, HOUR]
GAUGE = "braid_clock_skew_seconds"


@contextmanager
def clocks_off_by(world, skews):
    """Sets the clocks of these machines for a block, unless the seed has right clocks."""
    before = {machine: world.clock.skew_of(machine) for machine in skews}
    if world.layout.has_wrong_clocks:
        world.set_skews(skews)
    yield
    world.set_skews(before)


def check_dates_of_commits(world):
    """They have the time of the key-value store, whichever node makes them."""
    repository, branch = world.branch()
    for node in world.live.nodes:
        made = node.call("Commit", repository, branch=branch.name, message="dated", allow_empty=True)
        record_commit(world, repository, branch, made, branch.tree)
        error = made.created_at.seconds - world.clock.now()
        expect(abs(error) < MINUTE / 2, f"the date of {branch.head} is {error:.0f} s ahead of the store's time")


def check_gauges(world):
    """They also show that each node really has the clock that it was given."""

    def are_right():
        for node in world.live.nodes:
            # A node learns the store's time from its requests.
            node.call("ListRepositories")
        shown = {machine: server.metrics() for machine, server in world.live.servers.items() if "node" in machine}
        return all(
            abs(metrics.total(GAUGE) - world.clock.skew_of(machine)) < MINUTE / 2
            for machine, metrics in shown.items()
        )

    poll(f"{GAUGE} shows the skew of each node", are_right)


@opening
@step(3)
def move_clocks(world):
    """One node is always off by 10 minutes or more. The embedded store has no other clock, so it is left out."""
    if not (world.layout.has_wrong_clocks and world.layout.is_shared):
        raise NotNow
    sizes = {machine: world.random.choice(OFFSETS) for machine in world.live.servers}
    sizes[world.random.choice(["node0", "node1"])] = world.random.choice(OFFSETS[2:])
    skews = {machine: size * world.random.choice([1, -1]) for machine, size in sizes.items()}
    world.set_skews(skews)
    world.run_background_tasks()
    check_gauges(world)
    check_dates_of_commits(world)
