"""Where a data set is in an epoch, and what a loader's workers share of that with their parent."""

import multiprocessing
from collections.abc import Mapping
from dataclasses import dataclass, replace
from multiprocessing.context import get_spawning_popen
from typing import Any

from braid._order import Pass, Stage

MOST_WORKERS = 512


@dataclass(frozen=True)
class Position:
    """An epoch, and what was delivered of it."""

    epoch: int
    stages: tuple[Stage, ...] = ()

    @staticmethod
    def parse(saved: Mapping[str, Any]) -> Position:
        stages = (
            Stage(stage["world_size"], stage["workers"], tuple(Pass(*each) for each in stage["passes"]))
            for stage in (*saved.get("earlier", ()), saved)
        )
        return Position(saved["epoch"], tuple(stages))

    def as_data(self) -> dict[str, Any]:
        """Format 2 has earlier stages, which a reader of format 1 would overlook."""
        *earlier, last = (stage._asdict() | {"passes": [list(each) for each in stage.passes]} for stage in self.stages)
        return ({"format": 2, "earlier": earlier} if earlier else {"format": 1}) | {"epoch": self.epoch} | last

    def continued_by(self, world_size: int, workers: int) -> Position:
        """Returns the same position, with a last stage of so many ranks and workers."""
        if self.stages and self.stages[-1][:2] == (world_size, workers):
            return self
        return replace(self, stages=(*self.stages, Stage(world_size, workers, ())))

    def after(self, latest: Pass) -> Position:
        *earlier, last = self.stages
        return replace(self, stages=(*earlier, last._replace(passes=(*last.passes, latest))))


@dataclass
class Cursor:
    """One worker's iteration: where it began, and the samples that it has yielded since."""

    start: Position
    worker: tuple[int, int] | None
    delivered: int = 0


class Shared:
    """Integers that a process shares with those that it starts. Any other pickle is a copy."""

    def __init__(self, typecode: str, count: int) -> None:
        self._typecode = typecode
        self.values: Any = multiprocessing.RawArray(typecode, count)

    def __getstate__(self) -> tuple[str, Any]:
        return self._typecode, self.values if get_spawning_popen() else self.values[:]

    def __setstate__(self, state: tuple[str, Any]) -> None:
        self._typecode, values = state
        self.values = multiprocessing.RawArray(self._typecode, values) if isinstance(values, list) else values


class Resumption:
    """A position that holds until all workers of one iteration have reached their ends.

    Workers do not start together, and an iteration may be abandoned. So each worker numbers its iterations, and notes
    the number of the one that it has ended. Loaders with different numbers of workers count separately.
    """

    def __init__(self, position: Position) -> None:
        self.position = position
        self._begun, self._ended = (Shared("B", _places(MOST_WORKERS).stop) for _ in range(2))
        self._is_used_up = Shared("B", 1)

    def holds_for(self, epoch: int) -> bool:
        return epoch == self.position.epoch and not self._is_used_up.values[0]

    def begin(self, worker: int, workers: int) -> None:
        places, begun, ended = _places(workers), self._begun.values, self._ended.values
        own = places[worker]
        if begun[own] and all(ended[place] == begun[own] for place in places):
            self._is_used_up.values[0] = True
        begun[own], ended[own] = begun[own] % 255 + 1, 0

    def end(self, worker: int, workers: int) -> None:
        own = _places(workers)[worker]
        self._ended.values[own] = self._begun.values[own]

    def renew(self) -> None:
        self._ended.values[:] = bytes(len(self._ended.values))
        self._is_used_up.values[0] = False


def _places(workers: int) -> range:
    first = workers * (workers - 1) // 2
    return range(first, first + workers)
