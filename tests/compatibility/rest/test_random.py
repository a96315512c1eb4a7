"""The same random requests go to lakeFS and to Braid, which must answer alike and keep the same state.

Variables:
    SEED   chooses the requests
    STEPS  the least number of steps, each of a few requests. The run goes on until every optional field was in use.
"""

import random
from collections import Counter

import steps
from description import OPERATIONS, ask
from examples import EXAMPLES, is_about_users
from harness import counts

STEPS_IN_A_REPOSITORY = (2, 20, 50)
MOST_REPOSITORIES_FOR_COVERAGE = 200


def list_optional_fields():
    """lakeFS has no users without a second server, and the statistics have no result."""
    compared = [name for name in EXAMPLES if not is_about_users(name) and name != "postStatsEvents"]
    return {(name, field) for name in compared for field, required in OPERATIONS[name].fields.items() if not required}


def compare_branches(world):
    for branch in world.branches:
        for operation in ("listObjects", "diffBranch", "getCommit"):
            world.scene.send(ask(operation, branch))


def deal_steps(chance):
    """Yields the steps in random order, each once before any comes again."""
    while True:
        yield from chance.sample(steps.STEPS, len(steps.STEPS))


def live(world, dealt, count):
    """Takes steps in a new repository until the servers' states differ, and returns their number."""
    if not steps.create_repository(world):
        world.scene.call("listBranches")
        return 0
    compare_branches(world)
    world.scene.commit(world.branches[0], "a", "d/1", "d/2", "e/2")
    world.scene.call("createBranch", name="dev", source=world.branches[0])
    world.branches.append("dev")
    for taken in range(count):
        before = len(world.scene.writes)
        next(dealt)(world)
        if not world.scene.is_compared:
            return taken + 1
        if len(world.scene.writes) > before:
            compare_branches(world)
    steps.end_repository(world)
    compare_branches(world)
    return count


def test_random_requests_have_the_same_results(new_scene, notes):
    seed, least = counts("SEED", "1", least=0)[0], counts("STEPS", "300")[0]
    chance, unused = random.Random(seed), list_optional_fields()
    fields, taken, requests, differences = len(unused), 0, 0, Counter()
    dealt = deal_steps(chance)
    spare = MOST_REPOSITORIES_FOR_COVERAGE
    while taken < least or unused:
        spare -= taken >= least
        assert spare, f"no successful request had these fields: {sorted(unused)}"
        scene = new_scene()
        try:
            taken += live(steps.World(scene, chance, unused), dealt, chance.choice(STEPS_IN_A_REPOSITORY))
        except AssertionError:
            print(f"With SEED={seed}, the writes were:")
            print(*scene.writes, sep="\n")
            raise
        requests += len(scene.sent)
        differences.update({difference.area for difference in scene.differences})
    notes.append(f"Seed {seed}: {taken} steps with {requests} requests used all {fields} optional fields.")
    notes.append(f"Repositories with a known difference: {dict(differences.most_common())}")
