"""Runs seeds of the model, and reports how to repeat those that fail.

Variables:
    FIRST_SEED, SEEDS  the seeds to run. `layout.py` says which installation each one has.
    KV                 `tikv` or `postgres`: even seeds run only on that store, and not on both
    KV_OPTIONS         settings of the TiKV URL. Without it, seeds 4, 10, 16… use spread=on&batch-commands=on.
    PD                 HOST:PORT of a real TiKV to use instead. It keeps its old versions.
    MOVE_PD_CLOCK      1 lets the model move the timestamps of that PD ahead for good, which it needs to pass time
    STORE              minio, seaweedfs or ceph, also with -versioned, or azurite: a store in place of the local S3
    STEPS              the steps of each seed
    WITHOUT            families or single steps to leave out, separated by spaces
    VERBOSE            1 prints each step when it has ended
"""

import os
import random
import traceback

from harness import Cluster, Failure, counts, program, run

from .layout import Layout
from .registry import Registry
from .world import NotNow, World

# The families and steps that move the bucket's clock, or empty the bucket.
NEED_LOCAL_S3 = {"clock", "deadlines", "express", "kills", "recovery", "revocations", "skew"}
NEED_LOCAL_S3 |= {"collect_after_mistakes", "resumed_backups", "collect_with_damaged_metadata", "lost_workers"}
# Those that need tables of the Iceberg catalog, which are refused in Azure.
NEED_S3_ADDRESSES = {"tables", "erased_rows"}


def take_step(world, step):
    """Returns whether the step applied."""
    world.history.append(f"{len(world.history):4} {step.__name__}")
    try:
        step(world)
    except NotNow:
        world.history.pop()
        return False
    if os.environ.get("VERBOSE") == "1":
        print(world.history[-1], flush=True)
    world.check_step()
    return True


def take_steps(world, count):
    """Takes the opening steps, and then rounds of all in random order, so that even a short run tries the rare ones."""
    for step in world.registry.functions("opening"):
        take_step(world, step)
    steps, order, waiting = world.registry.functions("step"), random.Random(world.seed), []
    # The steps that do not apply to the current state get another turn later in the round.
    postponed = set()
    # The first line of the history is the setup.
    while len(world.history) <= count:
        waiting = waiting or order.sample(steps, len(steps))
        step = waiting.pop(0)
        if take_step(world, step):
            postponed.clear()
            continue
        if any(other not in postponed for other in waiting):
            waiting.insert(order.randint(1, len(waiting)), step)
        postponed.add(step)


def run_seed(seed, layout, steps, registry):
    with Cluster(program("BRAID")) as cluster, World(cluster, seed, registry, layout) as world:
        try:
            world.history.append(f"     setup: {world.layout};")
            world.start()
            take_steps(world, steps)
            world.history.append("     final checks")
            world.check_everything()
            world.notify("finishing")
            world.notify("finished")
            cluster.check_logs()
        except Exception:
            print("\n".join(world.history), flush=True)
            raise
        return f"{world.layout}; " + ", ".join(f"{count} {what}" for what, count in sorted(world.totals.items()))


def cpu_seconds():
    return sum(os.times()[:4])


def main():
    first, seeds, steps = counts("FIRST_SEED", "1")[0], counts("SEEDS", "2")[0], counts("STEPS", "150")[0]
    if os.environ.get("PD") and os.environ.get("MOVE_PD_CLOCK") != "1":
        raise Failure("the model moves PD's timestamps months ahead: set MOVE_PD_CLOCK=1 if you discard that cluster")
    without = os.environ.get("WITHOUT", "")
    left_out = set(without.split()) | (NEED_LOCAL_S3 if os.environ.get("STORE") else set())
    left_out |= NEED_S3_ADDRESSES if os.environ.get("STORE") == "azurite" else set()
    registry, failed = Registry(left_out), []
    runs = [(seed, layout) for seed in range(first, first + seeds) for layout in Layout.all_of(seed)]
    for seed, layout in runs:
        before = cpu_seconds()
        try:
            totals = run_seed(seed, layout, steps, registry)
        except Exception:
            traceback.print_exc()
            failed.append(seed)
            command = f"FIRST_SEED={seed} SEEDS=1 STEPS={steps} WITHOUT='{without}' make test-model"
            if layout.is_shared:
                command = f"KV={'postgres' if layout.has_postgres else 'tikv'} {command}"
            for variable in ("KV_OPTIONS", "STORE"):
                if value := os.environ.get(variable):
                    command = f"{variable}='{value}' {command}"
            print(f"Seed {seed} failed in the last step above. To repeat it: {command}", flush=True)
        else:
            print(f"Seed {seed} passed {steps} steps in {cpu_seconds() - before:.0f} CPU seconds: {totals}", flush=True)
    if failed:
        raise Failure(f"seeds {failed}")


run(main)
