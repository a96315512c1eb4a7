"""The order of an epoch. Nothing here does I/O.

The server signs URLs in bulk only by prefix. So a data set is cut into *runs*: all its objects with one prefix. An
epoch shuffles the runs, gives each rank and then each worker an equal *share* of that sequence, and shuffles each
*window* of a share. A *slot* is one sample: the number of a run, and an index in it.

If the number of ranks or workers changes within an epoch, a new *stage* shares out what is left of the sequence.
"""

import os
import random
from array import array
from bisect import bisect_right
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from itertools import accumulate, compress
from typing import Literal, NamedTuple

Slot = tuple[int, int]
Remainder = Literal["keep", "drop", "repeat"]
"""What a `Dataset` does if its samples cannot be divided equally among the ranks."""

# At most 256: an index is a byte.
RUN_OBJECTS = 128
# If a rank would get fewer runs, they are dealt in smaller pieces, so that a small data set mixes well too.
_PIECES_OF_RANK = 256


class Run(NamedTuple):
    """The objects with a prefix. That of a single object is its path, with which others may begin."""

    prefix: str
    objects: int


class Pass(NamedTuple):
    """The batches that a loader delivered before it was interrupted."""

    batches: int
    batch_size: int
    drop_last: bool


class Stage(NamedTuple):
    """The passes that were made with the same numbers of ranks and workers."""

    world_size: int
    workers: int
    passes: tuple[Pass, ...]


def runs_of(paths: Sequence[str]) -> list[Run]:
    """Cuts sorted paths into the largest runs that are allowed."""
    runs, start = [], 0
    while start < len(paths):
        path = paths[start]
        # The shortest prefix that neither the path before has, nor one that would make the run too large.
        outside = [paths[index] for index in (start - 1, start + RUN_OBJECTS) if 0 <= index < len(paths)]
        length = max((len(os.path.commonprefix([path, other])) + 1 for other in outside), default=0)
        end = start + 1
        if length <= len(path):
            end = bisect_right(paths, path[:length], start, key=lambda other: other[:length])
        runs.append(Run(os.path.commonprefix([path, paths[end - 1]]), end - start))
        start = end
    return runs


@dataclass(frozen=True)
class Order:
    """What decides the samples of a rank and their order."""

    runs: Sequence[Run]
    shuffle: bool
    seed: int
    window: int
    rank: int
    world_size: int
    remainder: Remainder
    # After earlier stages: the places in the sequence that they left, and the number of ranks that it was made for.
    rest: Sequence[int] | None = None
    first_world_size: int | None = None

    def places(self) -> Sequence[int]:
        """Returns the places in the epoch's sequence that the ranks share."""
        return range(sum(run.objects for run in self.runs)) if self.rest is None else self.rest

    def of_rank(self) -> range:
        """Returns the rank's indexes into the places. Those past their end stand for those at their start."""
        return _share(self._of_all_ranks(), self.rank, self.world_size)

    def after(self, epoch: int, stages: Sequence[Stage]) -> Order:
        """Returns the order of the samples that no rank delivered in the stages."""
        order = self
        for stage in stages:
            rest = replace(order, world_size=stage.world_size)._undelivered(epoch, stage)
            order = replace(self, rest=rest, first_world_size=stages[0].world_size)
        return order

    def has_room(self, workers: int, passes: Sequence[Pass]) -> bool:
        """Returns whether an epoch has all batches of the passes. No rank has more than the first."""
        longest = replace(self, rank=0).of_rank()
        sizes = [len(_share(longest, number, workers)) for number in range(workers)]
        return not _progress(sizes, passes)[2]

    def left(self, worker: int, workers: int, passes: Sequence[Pass]) -> int:
        """Returns the number of samples that are left for a worker after the passes."""
        share, skipped = self._of_worker(worker, workers, passes)
        return len(share) - skipped

    def windows(
        self, epoch: int, worker: int, workers: int, passes: Sequence[Pass], delivered: int = 0
    ) -> Iterator[list[Slot]]:
        """Yields the slots that are left for a worker after the passes and `delivered` more, a window at a time."""
        share, skipped = self._of_worker(worker, workers, passes)
        places, slot_at = self.places(), self._sequence(epoch)
        for number, window, done in self._windows(share, skipped + delivered):
            if done < len(window):
                indexes = self._shuffled(epoch, share, number, window)[done:]
                yield [slot_at(places[index % len(places)]) for index in indexes]

    def _of_all_ranks(self) -> range:
        total = len(self.places())
        if self.remainder == "drop":
            total -= total % self.world_size
        elif self.remainder == "repeat":
            total += -total % self.world_size
        return range(total)

    def _of_worker(self, worker: int, workers: int, passes: Sequence[Pass]) -> tuple[range, int]:
        """Returns a worker's share, and how much of it the passes delivered."""
        shares = [_share(self.of_rank(), number, workers) for number in range(workers)]
        done, first, _ = _progress([len(share) for share in shares], passes)
        # A loader begins with worker 0, which therefore takes the share whose turn it is.
        number = (first + worker) % workers
        return shares[number], done[number]

    def _windows(self, share: range, delivered: int) -> Iterator[tuple[int, range, int]]:
        """Yields each window with its number, and how many of the delivered samples are in it."""
        # Windows have equal sizes: a short last one would hardly mix.
        count = -(-len(share) // self.window)
        for number in range(count):
            window = _share(share, number, count)
            yield number, window, min(max(share.start + delivered - window.start, 0), len(window))

    def _shuffled(self, epoch: int, share: range, number: int, window: range) -> list[int]:
        indexes = list(window)
        if self.shuffle:
            random.Random(f"{self.seed} {epoch} window {share.start} {number}").shuffle(indexes)
        return indexes

    def _undelivered(self, epoch: int, stage: Stage) -> Sequence[int]:
        places, whole = self.places(), self._of_all_ranks()
        is_left = bytearray([True]) * len(places)
        progress = cache(lambda sizes: _progress(sizes, stage.passes)[0])
        for rank in range(self.world_size):
            of_rank = _share(whole, rank, self.world_size)
            shares = [_share(of_rank, number, stage.workers) for number in range(stage.workers)]
            for share, count in zip(shares, progress(tuple(map(len, shares))), strict=True):
                for index in self._first_of(epoch, share, count):
                    is_left[index % len(places)] = False
        return array("I", compress(places, is_left))

    def _first_of(self, epoch: int, share: range, count: int) -> Iterator[int]:
        """Yields the indexes of a share that are delivered first, in any order."""
        for number, window, done in self._windows(share, count):
            yield from (self._shuffled(epoch, share, number, window) if 0 < done < len(window) else window)[:done]

    def _sequence(self, epoch: int) -> Callable[[int], Slot]:
        """Returns a function from a place in the epoch's sequence to its slot."""

        @cache
        def indexes(number: int) -> bytearray:
            found = bytearray(range(self.runs[number].objects))
            if self.shuffle:
                random.Random(f"{self.seed} {epoch} run {number}").shuffle(found)
            return found

        pieces = self._pieces(epoch)
        starts = list(accumulate((len(piece) for _, piece in pieces), initial=0))

        def slot_at(place: int) -> Slot:
            found = bisect_right(starts, place) - 1
            number, piece = pieces[found]
            return number, indexes(number)[piece[place - starts[found]]]

        return slot_at

    def _pieces(self, epoch: int) -> list[tuple[int, range]]:
        total = sum(run.objects for run in self.runs)
        most = max(total // ((self.first_world_size or self.world_size) * _PIECES_OF_RANK), 1)
        pieces = [
            (number, range(start, min(start + most, run.objects)))
            for number, run in enumerate(self.runs)
            for start in range(0, run.objects, most)
        ]
        if self.shuffle:
            random.Random(f"{self.seed} {epoch}").shuffle(pieces)
        return pieces


def _share(whole: range, number: int, count: int) -> range:
    """Returns one of `count` parts, of which the first ones may be longer by one."""
    size, longer = divmod(len(whole), count)
    start = number * size + min(number, longer)
    return whole[start : start + size + (number < longer)]


def _progress(sizes: Sequence[int], passes: Sequence[Pass]) -> tuple[list[int], int, int]:
    """Returns the delivered samples of each share, the share whose turn it is, and the batches too many.

    A loader takes a batch from each worker in turn, and passes over those that have ended.
    """
    done, turn, excess = [0] * len(sizes), 0, 0
    for batches, batch_size, drop_last in passes:
        least = batch_size if drop_last else 1
        while batches and any(size - count >= least for size, count in zip(sizes, done, strict=True)):
            if sizes[turn] - done[turn] >= least:
                done[turn] = min(done[turn] + batch_size, sizes[turn])
                batches -= 1
            turn = (turn + 1) % len(sizes)
        excess += batches
    return done, turn, excess
