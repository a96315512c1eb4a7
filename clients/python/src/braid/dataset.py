"""A data set for PyTorch's loader. It works without PyTorch too."""

import importlib
import importlib.util
import warnings
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from multiprocessing.context import get_spawning_popen
from typing import Any, get_args

from braid import _ranks
from braid._arguments import (
    PathLike,
    as_bool,
    as_choice,
    as_count,
    as_function,
    as_int,
    optional,
    wrong_type,
)
from braid._order import Order, Pass, Remainder, runs_of
from braid._position import MOST_WORKERS, Cursor, Position, Resumption, Shared
from braid._ref import Ref
from braid._samples import Sample
from braid._sources import selection_of
from braid.errors import InvalidArgumentError

# The places in the memory that a loader's workers share with their parent. The last two describe the latest iteration.
_EPOCH, _HAS_SET_EPOCH, _RESUMPTIONS, _IS_IN_WORKERS, _IS_FROM_STATE = _PLACES = range(5)
_WITH_WORKERS = "use torchdata's StatefulDataLoader, or checkpoint() and resume()"


class Dataset:
    """An iterable dataset of the objects in one commit, for PyTorch's `DataLoader`. It also works without PyTorch.

    Each epoch yields every object once, divided among the ranks and the loader's workers. The rules for shuffling and
    resuming are in docs/reference/python.md.

    * `ref` is a `Ref`, or an address such as `braid://lake/v1/train`. The dataset resolves it to a commit once.
    * `prefix` and `query` select objects, as in `Ref.find`.
    * `transform` is called with each `Sample` in the loader's worker, and the dataset yields its result. Without it,
      the dataset yields the samples, and all samples of a batch need the same metadata keys.
    * `shuffle` and `seed` set the order. It also depends on the epoch, and on the numbers of ranks and workers. All
      ranks need the same seed.
    * `rank` and `world_size` choose this process's share. By default they come from `torch.distributed`, or else from
      the variables `RANK` and `WORLD_SIZE`. If neither is set yet, the dataset looks again when you use it.
    * `remainder` applies if the samples cannot be divided equally. With `"keep"`, some ranks get one more sample, and
      you get a warning. DDP needs equal shares, so use `"drop"` to leave out some samples, or `"repeat"` to yield some
      twice.
    * `window` is how many samples each worker shuffles at a time. Each takes about 1 KB of memory.
    * `parallel` is how many requests each worker sends at once. A worker prefetches 4 to 16 times as many samples, up
      to 256 MiB.
    * With `cached=True`, the dataset reads from the cluster's data cache if there is one.
    """

    def __init__(
        self,
        ref: Ref | str,
        prefix: PathLike = "",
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
        rank, world_size = optional(as_int, rank, "rank"), optional(as_int, world_size, "world_size")
        shuffle, remainder = as_bool(shuffle, "shuffle"), as_choice(remainder, "remainder", get_args(Remainder))
        window, parallel = as_count(window, "window", least=1), as_count(parallel, "parallel", least=1)
        transform = as_function(transform, "transform")
        # The order depends on how the seed prints, so these must stay as they are.
        if not isinstance(seed, int | float | str | None):
            seed = as_int(seed, "seed")
        # Ranks that are not known yet are looked up at each use.
        self._ranks = _ranks.known() if rank is None and world_size is None else _ranks.checked(rank, world_size)
        self._selection, paths = selection_of(ref, prefix, query, cached, self._ranks)
        self._samples = len(paths)
        self._order = Order(runs_of(paths), shuffle, seed, window, 0, 1, remainder)
        self._transform = transform
        self._parallel = parallel
        # Shared, because persistent workers keep the copy of the data set with which they began.
        self._shared = Shared("q", len(_PLACES))
        self._resumed: Resumption | None = None
        self._resumptions = 0
        # This process's latest iteration, and the one that `load_state_dict` has prepared.
        self._cursor: Cursor | None = None
        self._loaded: Cursor | None = None
        self._has_checked_ranks = False
        if self._ranks:
            self._check_ranks(self._order_of_rank())

    @property
    def commit(self) -> str:
        """The id of the commit that the dataset reads."""
        return self._selection.commit

    @property
    def epoch(self) -> int:
        """The current epoch, which `set_epoch` and `resume` set."""
        return int(self._shared.values[_EPOCH])

    def set_epoch(self, epoch: int) -> None:
        """Sets the epoch, which determines the order of the next iteration. Call it before each epoch."""
        epoch = as_int(epoch, "epoch")
        # Accelerate calls this in every process, whereas only the first may read. So all of them get the error.
        self._check_not_split_again()
        shared = self._shared.values
        if epoch != self.epoch:
            self._cursor, shared[_IS_IN_WORKERS], shared[_IS_FROM_STATE] = None, False, False
        if self._loaded and self._loaded.start.epoch != epoch:
            self._loaded = None
        if self._resumed:
            self._resumed.renew()
        shared[_EPOCH], shared[_HAS_SET_EPOCH] = epoch, True

    def __len__(self) -> int:
        """Returns the number of this rank's samples in a whole epoch."""
        return len(self._order_of_rank().of_rank())

    def __iter__(self) -> Iterator[Any]:
        # An error here would end a persistent worker, so all that can fail is left to the generator.
        worker, workers = _ranks.worker() or (0, 1)
        self._cursor, self._loaded = self._loaded, None
        self._shared.values[_IS_IN_WORKERS] = bool(_ranks.worker())
        self._shared.values[_IS_FROM_STATE] = bool(self._cursor)
        if self._resumed and workers <= MOST_WORKERS:
            self._resumed.begin(worker, workers)
        return self._iterate(self._cursor, worker, workers)

    def checkpoint(self, batches: int, loader: Any = None) -> dict[str, Any]:
        """Returns the position after `batches` batches of the current iteration of `loader`, for `resume`.

        Without a loader, each sample counts as a batch. The position is plain data, and is the same on all ranks.
        """
        batches = as_count(batches, "batches")
        if not getattr(loader, "in_order", True):
            raise InvalidArgumentError("a loader with in_order=False has no position: turn that off")
        if _ranks.is_splitter(loader):
            raise InvalidArgumentError("a loader that Accelerate splits has no position: use its skip_first_batches()")
        if self._loaded or self._shared.values[_IS_FROM_STATE]:
            raise InvalidArgumentError("this iteration continues from load_state_dict(): save it with state_dict()")
        workers, latest = 1, Pass(batches, 1, False)
        if loader is not None:
            if not all(hasattr(loader, name) for name in ("num_workers", "batch_size", "drop_last")):
                raise wrong_type(loader, "loader", "a DataLoader")
            workers, latest = max(loader.num_workers, 1), Pass(batches, loader.batch_size or 1, loader.drop_last)
        return self._identity() | self._start(workers).after(latest).as_data()

    def resume(self, checkpoint: Mapping[str, Any]) -> None:
        """Continues from a result of `checkpoint`: it sets that epoch, and skips the samples that were already used.

        The numbers of ranks and workers may differ from those at the time of the checkpoint.
        """
        _check_saved(checkpoint, "checkpoint", "checkpoint()")
        if "delivered" in checkpoint:
            raise InvalidArgumentError("this is a result of state_dict(): pass it to load_state_dict()")
        position = self._parse(checkpoint)
        *earlier, last = position.stages
        order = replace(self._order, world_size=last.world_size).after(position.epoch, earlier)
        if not order.has_room(last.workers, last.passes):
            raise InvalidArgumentError(
                f"the checkpoint is past the end of an epoch of {checkpoint['samples']} samples: "
                "give checkpoint() the batches of the current iteration only"
            )
        self._resumed, self._cursor, self._loaded = Resumption(position), None, None
        self._resumptions += 1
        shared = self._shared.values
        shared[_EPOCH], shared[_RESUMPTIONS] = position.epoch, self._resumptions
        shared[_IS_IN_WORKERS] = shared[_IS_FROM_STATE] = False

    def state_dict(self) -> dict[str, Any]:
        """Returns the position of this process's iteration, for `load_state_dict`.

        If your loader has workers, use torchdata's `StatefulDataLoader`, which calls this method in each worker.
        """
        worker = _ranks.worker()
        if self._shared.values[_IS_IN_WORKERS] and not worker and not self._loaded:
            raise InvalidArgumentError(f"only the loader's workers know their state: {_WITH_WORKERS}")
        cursor = self._loaded or self._cursor or Cursor(self._start(worker[1] if worker else 1), worker)
        return self._identity() | cursor.start.as_data() | {"delivered": cursor.delivered}

    def load_state_dict(self, state: Mapping[str, Any]) -> None:
        """Makes the next iteration continue from a result of `state_dict`.

        It also sets `epoch`, unless you have called `set_epoch`.
        """
        _check_saved(state, "state", "state_dict()")
        if "delivered" not in state:
            raise InvalidArgumentError("this is no result of state_dict(): pass a checkpoint to resume()")
        self._loaded = Cursor(self._parse(state), _ranks.worker(), state["delivered"])
        # A loader passes its state on only when it is iterated, by when the loop may have chosen the next epoch.
        if not self._shared.values[_HAS_SET_EPOCH]:
            self._shared.values[_EPOCH] = state["epoch"]

    def __getstate__(self) -> dict[str, Any]:
        if not get_spawning_popen():
            return self.__dict__
        # A spawned worker has no process group to ask, and does not see who reads its batches.
        self._check_not_split_again()
        return self.__dict__ | {"_ranks": self._ranks or _ranks.known()}

    def __setstate__(self, state: dict[str, Any]) -> None:
        _register_with_torch()
        self.__dict__.update(_upgraded(state) if isinstance(state["_shared"], list) else state)

    def _iterate(self, loaded: Cursor | None, worker: int, workers: int) -> Iterator[Any]:
        self._check_not_split_again()
        if self._shared.values[_RESUMPTIONS] != self._resumptions:
            raise InvalidArgumentError("the loader's workers began before resume(): make a new loader")
        if (resumed := self._resumed) and workers > MOST_WORKERS:
            raise InvalidArgumentError(f"a resumed data set takes {MOST_WORKERS} workers, but there are {workers}")
        cursor = self._continued(loaded, workers) if loaded else Cursor(self._start(workers), _ranks.worker())
        self._cursor = cursor
        epoch, (*earlier, stage) = cursor.start.epoch, cursor.start.stages
        order = self._order_of_rank().after(epoch, earlier)
        if worker == 0 and (earlier or not self._has_checked_ranks):
            self._check_ranks(order)
        windows = order.windows(epoch, worker, workers, stage.passes, cursor.delivered)
        end = order.left(worker, workers, stage.passes)
        if resumed and cursor.delivered >= end:
            resumed.end(worker, workers)
        for sample in self._selection.read(order.runs, windows, self._parallel):
            made = self._transform(sample) if self._transform else sample
            cursor.delivered += 1
            # A loop that counts its steps never asks for more than the last sample.
            if resumed and cursor.delivered == end:
                resumed.end(worker, workers)
            yield made

    def _start(self, workers: int) -> Position:
        """Returns where the current iteration began, or the next one will."""
        resumed = self._resumed
        position = resumed.position if resumed and resumed.holds_for(self.epoch) else Position(self.epoch)
        return position.continued_by(self._order_of_rank().world_size, workers)

    def _continued(self, loaded: Cursor, workers: int) -> Cursor:
        stage, world_size = loaded.start.stages[-1], self._order_of_rank().world_size
        if loaded.worker != _ranks.worker():
            raise InvalidArgumentError(f"the state was loaded outside of the loader's workers: {_WITH_WORKERS}")
        if (stage.world_size, stage.workers) == (world_size, workers):
            return loaded
        if stage.workers > 1:
            raise InvalidArgumentError(
                f"the state is of {stage.world_size} ranks with {stage.workers} workers, "
                f"not {world_size} with {workers}: use checkpoint() and resume() to change these numbers"
            )
        position = loaded.start.after(Pass(loaded.delivered, 1, False))
        return Cursor(position.continued_by(world_size, workers), loaded.worker)

    def _order_of_rank(self) -> Order:
        rank, world_size = self._ranks or _ranks.current()
        return replace(self._order, rank=rank, world_size=world_size)

    def _check_not_split_again(self) -> None:
        if ranks := self._ranks or _ranks.known():
            _ranks.check_not_split_again(ranks[1])

    def _check_ranks(self, order: Order) -> None:
        if order.world_size == 1:
            return
        if self._selection.unagreed and not self._has_checked_ranks:
            _ranks.warn_of_branch(self._selection.unagreed)
        self._has_checked_ranks = True
        if order.remainder == "keep" and (samples := len(order.places())) % order.world_size:
            message = (
                f"{order.world_size} ranks cannot share {samples} samples equally, so some may take one more step, "
                "at which DDP hangs: pass remainder='drop' or 'repeat', or use DDP's join()"
            )
            warnings.warn(message, RuntimeWarning, stacklevel=3)

    def _identity(self) -> dict[str, Any]:
        chosen = {"commit": self.commit, "prefix": self._selection.prefix, "query": self._selection.query}
        of_order = {name: getattr(self._order, name) for name in ("shuffle", "seed", "window", "remainder")}
        return {"samples": self._samples} | chosen | of_order

    def _parse(self, saved: Mapping[str, Any]) -> Position:
        if saved["format"] not in (1, 2):
            raise InvalidArgumentError(f"the checkpoint has format {saved['format']!r}: upgrade this package")
        for name, value in self._identity().items():
            if saved[name] != value:
                raise InvalidArgumentError(
                    f"the checkpoint has {name} {saved[name]!r}, but the data set has {value!r}: "
                    "make the data set as it was, from the checkpoint's commit"
                )
        return Position.parse(saved)


def _check_saved(saved: object, argument: str, method: str) -> None:
    if not isinstance(saved, Mapping):
        raise wrong_type(saved, argument, f"a result of {method}")
    if "format" not in saved:
        raise InvalidArgumentError(f"{argument} must be a result of {method}, but has no 'format'", subject=argument)


def _register_with_torch() -> None:
    """The loader iterates over a data set only if it counts as an `IterableDataset`."""
    if importlib.util.find_spec("torch"):
        importlib.import_module("torch.utils.data").IterableDataset.register(Dataset)


def _upgraded(state: dict[str, Any]) -> dict[str, Any]:
    """Converts a pickle of release c70d8e5, which can be part of a model's checkpoint."""
    order, shared = state["_order"], Shared("q", len(_PLACES))
    shared.values[_EPOCH], shared.values[_RESUMPTIONS] = state["_shared"]
    return state | {
        "_ranks": (order.rank, order.world_size),
        "_samples": len(order.places()),
        "_shared": shared,
        "_resumed": Resumption(Position.parse(state["_resumed"])) if state["_resumed"] else None,
        "_cursor": None,
        "_loaded": None,
        "_has_checked_ranks": True,
    }
