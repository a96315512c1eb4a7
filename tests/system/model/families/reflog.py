"""Mistaken resets and deletions, and reading refs as of a time."""

import os
from datetime import UTC, datetime
from time import sleep

from harness.clock import HOUR

from ..expectations import expect_equal, must_fail
from ..installation import Node
from ..objects import write_file
from ..registry import invariant, on, step
from ..state import Commit, Repository
from ..world import PATHS, World
from .gc import Retention, finish_gc, start_gc, store_retention
from .refs import add_branch, commit_branch, move_back, remove_branch

# The seconds by which the store's timestamps may be behind. The next move of a ref must be dated after a moment.
STORE_LAG = 0.2 if os.environ.get("PD") else 0.005


class Moments(list[tuple[str, dict[str, Commit]]]):
    """Times, each with the commits that the refs had then."""


@on("settled")
def note_moment(world: World, repository: Repository) -> None:
    moments = repository.part(Moments)
    refs = {name: branch.head for name, branch in repository.branches.items()} | repository.tags
    if not moments or moments[-1][1] != refs:
        moments.append((datetime.fromtimestamp(world.clock.now(), UTC).isoformat(), refs))
        sleep(STORE_LAG)


@invariant
def refs_match_as_of_earlier_times(world: World, node: Node, repository: Repository) -> None:
    moments = repository.part(Moments)
    for time, refs in world.sampling.sample(moments, min(len(moments), 3)):
        for name in sorted(refs.keys() | {"dev", "v1"}):
            reference = f"{name}@{{{time}}}"
            if name in refs:
                found = node.call("ResolveRef", repository, reference=reference).commit_id
                expect_equal(f"{repository}/{reference}", found, refs[name].id)
            else:
                with must_fail(f"reading {repository}/{reference}", "invalid_argument", "ref_not_found"):
                    node.call("ResolveRef", repository, reference=reference)


@step(1)
def collect_after_mistakes(world: World) -> None:
    """Two heads grow older than their rules, and are then left. Their periods begin only at that time."""
    repository = world.open_repository()
    main = repository.branches["main"]
    world.touch(repository, main)
    repository.part(Retention).main_days = 2
    store_retention(world, repository)
    mistaken = add_branch(world, repository, "mistaken", main.head)
    for branch in (main, mistaken):
        write_file(world, repository, branch, world.choose(PATHS))
        commit_branch(world, repository, branch)
    world.pass_time(52 * HOUR)
    move_back(world, repository, main, main.head.parents[0])
    remove_branch(world, repository, mistaken.name)
    for hours in (1, 26):
        world.pass_time(hours * HOUR)
        start_gc(world, world.node(), repository)
        finish_gc(world, repository)
        world.check_repository(world.node(), repository)
