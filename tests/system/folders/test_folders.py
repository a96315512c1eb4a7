"""Random work of several users in nested folders, judged after each command.

Variables:
    FIRST_SEED, SEEDS  the seeds to run
    STEPS              the steps of each seed; by default one round, which has each kind of step
    WITHOUT            steps to leave out, separated by spaces
"""

import os
import random
import shutil

import copies
import pytest
from harness import Failure, counts
from hazards import SITUATIONS
from lake import Lake
from steps import STEPS
from world import Copy, World

FIRST_SEED, SEED_COUNT = counts("FIRST_SEED", "1")[0], counts("SEEDS", "1")[0]
WITHOUT = os.environ.get("WITHOUT", "").split()
ROUND = [name for name, (weight, _) in STEPS.items() for _ in range(weight) if name.partition("(")[0] not in WITHOUT]
if unknown := set(WITHOUT) - {name.partition("(")[0] for name in STEPS}:
    raise Failure(f"WITHOUT names {sorted(unknown)}, but only these steps exist: {' '.join(STEPS)}")
STEP_COUNT = counts("STEPS", str(len(ROUND)))[0]


@pytest.fixture(scope="module")
def data_folder(module_cluster):
    """The folder of a server that has been stopped, so that any change of it is a client's."""
    server = module_cluster.up()
    server.stop()
    return module_cluster.folder / server.name


def set_up(world, seed, data_folder):
    world.script.append("braid up --data braid-data  # another server, which is stopped again")
    # The object store has hundreds of empty folders. A large file would slow down each look at the disk.
    shutil.copytree(data_folder, world.home / "braid-data", ignore=shutil.ignore_patterns("content"))
    for file in (world.home / "braid-data").rglob("*.redb*"):
        os.truncate(file, 100)
    world.edit("rm -f braid-data/.*ignore; mkdir ann loose" if seed % 2 else "mkdir ann loose")
    for repository in ("lake", "inputs", "shared"):
        world.prepare(f"braid repo create {repository}")
        world.change_branch(repository, "main", {name: world.make_content() for name in ("a.csv", "d/a.csv")})
    for repository in ("lake", "inputs"):
        world.prepare(f"braid branch create braid://{repository}/side")
    copies.create(world, Copy("ann/inputs" if seed % 4 == 1 else "inputs", "inputs"), "clone")
    copies.create(world, Copy("ann", "lake"), "init")
    copies.create(world, Copy("ben", "lake", "d/" if seed % 3 == 1 else ""), "clone")


def take_steps(world, seed):
    order, waiting = random.Random(seed), []
    for number in range(1, STEP_COUNT + 1):
        waiting = waiting or order.sample(ROUND, len(ROUND))
        name = waiting.pop()
        world.script.append(f"# step {number}: {name}")
        # Each step has its own numbers, so that a kill that lands elsewhere does not change all later choices.
        world.random = random.Random(f"{seed} {number}")
        commands = len(world.script)
        STEPS[name][1](world)
        world.seen[name] += len(world.script) > commands


def finish(world):
    """Whatever happened, each working copy can still publish the files that it has."""
    world.script.append("# the end")
    for copy in world.copies.values():
        world.write(f"{copy.folder}/last.txt")
        pulled = copies.pull(world, copy, "--keep")
        if "ignored or held back here is in the way" in pulled.said:
            left_out = world.disk.find_ignored(copy.folder) | world.disk.read_held_back()
            branch = copy.place(pulled.branches[copy.repository, copy.branch].committed)
            for path in sorted(left_out & branch.keys() & world.disk.files.keys()):
                if not copy.tracks(path):
                    world.edit(f"rm {path}")
            pulled = copies.pull(world, copy, "--keep")
        for outcome in (pulled, copies.commit(world, copy)):
            if not outcome.is_done:
                raise Failure(f"fault: stuck working copy: {copy.folder}\n{outcome.said}")


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + SEED_COUNT))
def test_seed(seed, cluster, data_folder, notes):
    with Lake(cluster) as lake:
        world = World(cluster, lake, cache="ann/.cache" if seed % 4 in (0, 1) else "cache")
        try:
            set_up(world, seed, data_folder)
            take_steps(world, seed)
            finish(world)
            if len(ROUND) <= STEP_COUNT and not WITHOUT:
                missed = [what for what in [*STEPS, *SITUATIONS] if not world.seen[what]]
                assert not missed, f"a whole round did not meet: {missed}"
        except Exception:
            print("\n".join(world.script))
            without = f" WITHOUT='{' '.join(WITHOUT)}'" if WITHOUT else ""
            print(f"To repeat it: FIRST_SEED={seed} SEEDS=1 STEPS={STEP_COUNT}{without} make test-folders")
            raise
    kills = sum(count for what, count in world.seen.items() if "is killed" in what)
    notes.append(f"Seed {seed} passed {STEP_COUNT} steps, and {kills} commands were killed.")
