"""A data set for PyTorch's loader. It works without PyTorch too."""

import importlib
import importlib.util
import multiprocessing
import os
import sys
import warnings
from collections.abc import Callable, Iterator, Mapping
from multiprocessing.context import get_spawning_popen
from typing import Any, get_args

from braid._listing import resolve
from braid._order import Order, Pass, Remainder
from braid._ref import Ref
from braid._samples import Sample, Selection, branch_of
from braid.errors import InvalidArgumentError, NotFoundError
from braid.v1 import commit_pb2

# The places in the memory that a loader's workers share with their parent.
_EPOCH, _RESUMPTIONS = 0, 1


class Dataset:
    """The objects of a commit, each once an epoch, split over ranks and over the workers of a loader.

    It yields a `Sample` for each object, or what `transform` makes of that. `rank` and `world_size` are by default
    those of `torch.distributed`, or else the variables RANK and WORLD_SIZE. If the ranks cannot have equal numbers of
    samples, `remainder` says whether to keep it so, to drop some samples or to repeat some. Each worker shuffles
    `window` samples at a time, and reads `parallel` at once.
    """

    def __init__(
        self,
        ref: Ref,
        prefix: str = "",
        *,
        query: str | None = None,
        transform: Callable[[Sample], Any] | None = None,
        shuffle: bool = True,
        seed: int = 0,
        rank: int | None = None,
        world_size: int | None = None,
        remainder: Remainder = "keep",
        window: int = 16_384,
        parallel: int = 32,
        cached: bool = True,
    ) -> None:
        _register_with_torch()
        rank, world_size = _rank_and_world_size(rank, world_size)
        if remainder not in get_args(Remainder):
            raise InvalidArgumentError(f"remainder '{remainder}' is none of {', '.join(get_args(Remainder))}")
        if window < 1 or parallel < 1:
            raise InvalidArgumentError(f"window and parallel must be at least 1, but are {window} and {parallel}")
        self._selection = Selection.of(ref._place, prefix, query, cached)
        _warn_of_uncommitted(ref, prefix)
        runs = self._selection.runs()
        if not runs:
            which = "object" if query is None else f"match for '{query}'"
            raise NotFoundError(f"there is no committed {which} in '{ref._place.address(prefix)}'", subject=prefix)
        self._order = Order(runs, shuffle, seed, window, rank, world_size, remainder)
        self._transform = transform
        self._parallel = parallel
        # Shared, because persistent workers keep the copy of the data set with which they began.
        self._shared: Any = multiprocessing.RawArray("q", 2)
        self._resumed: dict[str, Any] = {}
        self._resumptions = 0

    @property
    def commit(self) -> str:
        """The id of the commit that it reads."""
        return self._selection.commit

    @property
    def epoch(self) -> int:
        return int(self._shared[_EPOCH])

    def set_epoch(self, epoch: int) -> None:
        """Chooses the order of the next iteration."""
        self._shared[_EPOCH] = epoch

    def __len__(self) -> int:
        """Returns the number of this rank's samples in a whole epoch."""
        return len(self._order.of_rank())

    def __iter__(self) -> Iterator[Any]:
        if self._shared[_RESUMPTIONS] != self._resumptions:
            raise InvalidArgumentError("the loader's workers began before resume(): make a new loader")
        worker, workers = _worker()
        windows = self._order.windows(self.epoch, worker, workers, self._passes(workers))
        samples = self._selection.read(self._order.runs, windows, self._parallel)
        for sample in samples:
            yield self._transform(sample) if self._transform else sample

    def checkpoint(self, batches: int, loader: Any = None) -> dict[str, Any]:
        """Returns the position after the current iteration of `loader` has delivered so many batches.

        Without a loader, a batch is one sample. The position is plain data, and the same for all ranks.
        """
        if batches < 0:
            raise InvalidArgumentError(f"batches must not be negative, but is {batches}")
        if not getattr(loader, "in_order", True):
            raise InvalidArgumentError("a loader with in_order=False has no position: turn that off")
        workers, latest = 1, Pass(batches, 1, False)
        if loader is not None:
            workers, latest = max(loader.num_workers, 1), Pass(batches, loader.batch_size or 1, loader.drop_last)
        passes = [list(each) for each in (*self._passes(workers), latest)]
        return self._identity() | {"epoch": self.epoch, "workers": workers, "passes": passes}

    def resume(self, checkpoint: Mapping[str, Any]) -> None:
        """Sets the checkpoint's epoch, whose iterations then leave out the samples that were delivered before."""
        for name, value in self._identity().items():
            if checkpoint[name] != value:
                raise InvalidArgumentError(
                    f"the checkpoint has {name} {checkpoint[name]!r}, but the data set has {value!r}: "
                    "make the data set as it was, from the checkpoint's commit"
                )
        if not self._order.has_room(checkpoint["workers"], [Pass(*each) for each in checkpoint["passes"]]):
            raise InvalidArgumentError(
                f"the checkpoint is past the end of an epoch of {checkpoint['samples']} samples: "
                "give checkpoint() the batches of the current iteration only"
            )
        self._resumed = dict(checkpoint)
        self._resumptions += 1
        self._shared[:] = [checkpoint["epoch"], self._resumptions]

    def __getstate__(self) -> dict[str, Any]:
        # Memory can be shared only with a process that is being started.
        return self.__dict__ if get_spawning_popen() else self.__dict__ | {"_shared": list(self._shared)}

    def __setstate__(self, state: dict[str, Any]) -> None:
        _register_with_torch()
        self.__dict__.update(state)
        if isinstance(self._shared, list):
            self._shared = multiprocessing.RawArray("q", self._shared)

    def _identity(self) -> dict[str, Any]:
        of_order = ("shuffle", "seed", "window", "world_size", "remainder")
        chosen = {"commit": self.commit, "prefix": self._selection.prefix, "query": self._selection.query}
        return (
            {"format": 1, "samples": sum(run.objects for run in self._order.runs)}
            | chosen
            | {name: getattr(self._order, name) for name in of_order}
        )

    def _passes(self, workers: int) -> list[Pass]:
        if self._resumed.get("epoch") != self.epoch:
            return []
        if (before := self._resumed["workers"]) != workers:
            message = f"the checkpoint is of {before} workers, not {workers}: finish its epoch with as many"
            raise InvalidArgumentError(message)
        return [Pass(*each) for each in self._resumed["passes"]]


def _register_with_torch() -> None:
    """The loader iterates over a data set only if it counts as an `IterableDataset`."""
    if importlib.util.find_spec("torch"):
        importlib.import_module("torch.utils.data").IterableDataset.register(Dataset)


def _worker() -> tuple[int, int]:
    """Returns the number of this worker of a loader, and how many there are."""
    data = sys.modules.get("torch.utils.data")
    worker = data and data.get_worker_info()
    return (worker.id, worker.num_workers) if worker else (0, 1)


def _rank_and_world_size(rank: int | None, world_size: int | None) -> tuple[int, int]:
    if rank is None and world_size is None:
        distributed = sys.modules.get("torch.distributed")
        if distributed and distributed.is_available() and distributed.is_initialized():
            return distributed.get_rank(), distributed.get_world_size()
        rank, world_size = (int(text) if (text := os.environ.get(name)) else None for name in ("RANK", "WORLD_SIZE"))
        if world_size is None:
            return 0, 1
    if rank is None or world_size is None or not 0 <= rank < world_size:
        raise InvalidArgumentError(f"rank {rank} and world_size {world_size} do not fit: give both, and count from 0")
    return rank, world_size


def _warn_of_uncommitted(ref: Ref, prefix: str) -> None:
    place = ref._place
    if not (name := branch_of(place, resolve(place))):
        return
    request = commit_pb2.ListDiffRequest(
        repository=place.repository,
        left=f"{name}@",
        right=f"{name}$",
        mode=commit_pb2.DIFF_MODE_TWO_DOT,
        prefix=prefix,
        page_size=1,
    )
    if any(page.items for page in place.connection.rpc.pages(request, commit_pb2.ListDiffResponse)):
        message = f"the data set leaves out the uncommitted changes in '{place.address(prefix)}': commit them first"
        warnings.warn(message, RuntimeWarning, stacklevel=3)
