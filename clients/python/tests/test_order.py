"""The order of an epoch, without a server."""

import random
from collections import Counter
from dataclasses import replace
from itertools import chain, zip_longest

import pytest

from braid._order import RUN_OBJECTS, Order, Pass, Run, Stage, runs_of

CHANCE = random.Random(1)
NAMES = {
    "padded": [f"d/{number:05}.jpg" for number in range(3000)],
    "prefixes of each other": [f"d/{number}" for number in range(3000)],
    "hashes": [CHANCE.randbytes(8).hex() for _ in range(3000)],
    "classes": [f"{'ä😀z'[number % 3]}{number % 7}/{number}" for number in range(3000)],
}


def order(samples, **changes):
    runs = runs_of([f"{number:06}" for number in range(samples)])
    return replace(Order(runs, True, 0, 500, 0, 1, "keep"), **changes)


def batches(order, workers, size, passes=(), drop_last=False, epoch=0):
    """Returns what a loader would deliver."""
    shares = [list(chain(*order.windows(epoch, worker, workers, passes))) for worker in range(workers)]
    cut = [[share[start : start + size] for start in range(0, len(share), size)] for share in shares]
    return [batch for batch in chain(*zip_longest(*cut)) if batch and (len(batch) == size or not drop_last)]


@pytest.mark.parametrize("kind", NAMES)
def test_the_prefixes_of_runs_give_each_path_once_in_few_calls(kind):
    paths = sorted(NAMES[kind])
    runs = runs_of(paths)
    found = [[run.prefix] if run.objects == 1 else [p for p in paths if p.startswith(run.prefix)] for run in runs]
    assert list(chain(*found)) == paths
    assert [len(each) for each in found] == [run.objects for run in runs]
    assert max(run.objects for run in runs) <= RUN_OBJECTS and len(runs) < 300


def test_one_path_is_one_run():
    assert runs_of(["a"]) == [Run("a", 1)]


@pytest.mark.parametrize("samples", [1, 5, 1001, 7000])
@pytest.mark.parametrize("remainder", ["keep", "drop", "repeat"])
def test_ranks_and_workers_share_an_epoch(samples, remainder):
    ranks = [order(samples, rank=rank, world_size=3, remainder=remainder) for rank in range(3)]
    shares = [list(chain(*batches(each, workers, 8))) for workers, each in enumerate(ranks, 1)]
    seen = Counter(chain(*shares))
    assert [len(share) for share in shares] == [len(each.of_rank()) for each in ranks]
    assert len(seen) == (samples // 3 * 3 if remainder == "drop" else samples)
    assert seen.total() == (-(-samples // 3) * 3 if remainder == "repeat" else len(seen))
    assert remainder == "keep" or len({len(share) for share in shares}) == 1


def test_seed_and_epoch_decide_the_order_and_batches_mix():
    first = batches(order(2000), 4, 32)
    assert first == batches(order(2000), 4, 32)
    assert first != batches(order(2000, seed=1), 4, 32) and first != batches(order(2000), 4, 32, epoch=1)
    assert len({run for run, _ in first[0]}) > 10


@pytest.mark.parametrize("drop_last", [False, True])
def test_every_position_goes_on_with_the_next_batch(drop_last):
    small = order(85, window=10)
    whole = batches(small, 3, 4, drop_last=drop_last)
    for done in range(len(whole) + 1):
        passes = [Pass(done // 2, 4, drop_last), Pass(done - done // 2, 4, drop_last)]
        assert batches(small, 3, 4, passes, drop_last) == whole[done:]


def test_the_order_is_the_one_that_saved_checkpoints_rely_on():
    resumed = order(2001, rank=1, world_size=2).windows(3, 0, 2, [Pass(5, 4, False)])
    assert next(resumed)[:4] == [(15, 48), (4, 49), (4, 21), (5, 49)]


@pytest.mark.parametrize("remainder", ["keep", "drop", "repeat"])
@pytest.mark.parametrize("seed", range(4))
def test_stages_with_other_ranks_and_workers_deliver_each_sample_once(seed, remainder):
    chance, samples = random.Random(seed), [7, 203, 203, 1201][seed]
    whole, stages, seen = order(samples, window=16, remainder=remainder), [], []
    for steps in (3, 0, 7, 2, samples):
        ranks, workers, size = (chance.randint(1, 4) for _ in range(3))
        orders = [replace(whole, rank=rank, world_size=ranks).after(0, stages) for rank in range(ranks)]
        shares = [batches(each, workers, size)[:steps] for each in orders]
        assert remainder == "keep" or len(set(map(len, shares))) == 1
        delivered = list(chain(*chain(*shares)))
        assert set(seen).isdisjoint(delivered)
        seen += delivered
        stages.append(Stage(ranks, workers, (Pass(steps, size, False),)))
    assert samples - len(set(seen)) < (ranks if remainder == "drop" else 1)
    assert remainder == "repeat" or len(seen) == len(set(seen))
