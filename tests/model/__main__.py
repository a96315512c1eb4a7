"""Runs seeds of the model, and reports how to repeat those that fail.

Variables:
    FIRST_SEED, SEEDS  the seeds to run. Odd ones use the embedded store, and even ones two nodes over the TiKV mock.
    STEPS              the steps of each seed
    WITHOUT            families or single steps to leave out, separated by spaces
    VERBOSE            1 prints each step when it has ended
"""

import os
import random
import traceback

from harness import Cluster, Failure, counts, program, run

from .registry import Registry
from .world import NotNow, World


def take_steps(world, count):
    """Adds `count` lines to the history, whose first line is the setup."""
    for step in world.registry.shuffled_steps(random.Random(world.seed)):
        world.begin(f"{len(world.history):4} {step.__name__}")
        try:
            step(world)
        except NotNow:
            world.history.pop()
            continue
        world.check_step()
        if len(world.history) > count:
            return


def run_seed(seed, steps, registry):
    with Cluster(program("BRAID")) as cluster, World(cluster, seed, registry) as world:
        try:
            world.begin("     setup")
            world.start()
            take_steps(world, steps)
            world.begin("     final checks")
            world.check_everything()
            world.notify("finishing")
            world.notify("finished")
            cluster.check_logs()
        except Exception:
            print("\n".join(world.history), flush=True)
            raise
        return ", ".join(f"{count} {what}" for what, count in sorted(world.totals.items()))


def cpu_seconds():
    return sum(os.times()[:4])


def main():
    first, seeds, steps = counts("FIRST_SEED", "1")[0], counts("SEEDS", "2")[0], counts("STEPS", "150")[0]
    without = os.environ.get("WITHOUT", "")
    registry, failed = Registry(set(without.split())), []
    for seed in range(first, first + seeds):
        before = cpu_seconds()
        try:
            totals = run_seed(seed, steps, registry)
        except Exception:
            traceback.print_exc()
            failed.append(seed)
            command = f"FIRST_SEED={seed} SEEDS=1 STEPS={steps} WITHOUT='{without}' make test-model"
            print(f"Seed {seed} failed in the last step above. To repeat it: {command}", flush=True)
        else:
            print(f"Seed {seed} passed {steps} steps in {cpu_seconds() - before:.0f} CPU seconds: {totals}", flush=True)
    if failed:
        raise Failure(f"seeds {failed}")


run(main)
