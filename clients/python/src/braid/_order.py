"""The order of an epoch. Nothing here does I/O.

The server signs URLs in bulk only by prefix. So a data set is cut into *runs*: all its objects with one prefix. An
epoch shuffles the runs, gives each rank and then each worker an equal *share* of that sequence, and shuffles each
*window* of a share. A *slot* is one sample: the number of a run, and an index in it.
"""

import os
import random
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from itertools import chain, islice
from typing import Literal, NamedTuple

Slot = tuple[int, int]
Remainder = Literal["keep", "drop", "repeat"]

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

    def of_rank(self) -> range:
        """Returns the rank's positions in the epoch. Those past its end stand for those at its start."""
        total = sum(run.objects for run in self.runs)
        if self.remainder == "drop":
            total -= total % self.world_size
        elif self.remainder == "repeat":
            total += -total % self.world_size
        return _share(range(total), self.rank, self.world_size)

    def has_room(self, workers: int, passes: Sequence[Pass]) -> bool:
        """Returns whether an epoch has all batches of the passes. No rank has more than the first."""
        longest = replace(self, rank=0).of_rank()
        sizes = [len(_share(longest, number, workers)) for number in range(workers)]
        return not _progress(sizes, passes)[2]

    def windows(self, epoch: int, worker: int, workers: int, passes: Sequence[Pass]) -> Iterator[list[Slot]]:
        """Yields the slots that are left for a worker after the passes, a window at a time."""
        shares = [_share(self.of_rank(), number, workers) for number in range(workers)]
        done, first, _ = _progress([len(share) for share in shares], passes)
        # A loader begins with worker 0, which therefore takes the share whose turn it is.
        number = (first + worker) % workers
        share, skipped = shares[number], done[number]
        slots = self._slots(epoch, share)
        # Windows have equal sizes: a short last one would hardly mix.
        count = -(-len(share) // self.window)
        for index in range(count):
            window = list(islice(slots, len(_share(share, index, count))))
            if self.shuffle and skipped < len(window):
                random.Random(f"{self.seed} {epoch} window {share.start} {index}").shuffle(window)
            yield window[skipped:]
            skipped = max(skipped - len(window), 0)

    def _slots(self, epoch: int, share: range) -> Iterator[Slot]:
        @cache
        def indexes(number: int) -> bytearray:
            found = bytearray(range(self.runs[number].objects))
            if self.shuffle:
                random.Random(f"{self.seed} {epoch} run {number}").shuffle(found)
            return found

        pieces, position = self._pieces(epoch), 0
        for number, piece in chain.from_iterable(pieces for _ in range(self.world_size + 1)):
            if position >= share.stop:
                return
            wanted = piece[max(share.start - position, 0) : share.stop - position]
            position += len(piece)
            yield from ((number, indexes(number)[place]) for place in wanted)

    def _pieces(self, epoch: int) -> list[tuple[int, range]]:
        total = sum(run.objects for run in self.runs)
        most = max(total // (self.world_size * _PIECES_OF_RANK), 1)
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
