"""A data set that is read by index."""

from array import array
from collections.abc import Callable, Iterable, Sequence
from itertools import accumulate
from typing import Any

from braid import _ranks
from braid._arguments import (
    PathLike,
    as_count,
    as_function,
    as_int,
    wrong_type,
)
from braid._ref import Ref
from braid._samples import Sample
from braid._sources import selection_of


class IndexedDataset:
    """A map-style dataset of the objects in one commit, sorted by path. `dataset[i]` reads one sample.

    Every rank sees all samples, so use a sampler to divide them. The arguments mean the same as for `Dataset`.
    """

    def __init__(
        self,
        ref: Ref | str,
        prefix: PathLike = "",
        *,
        query: str | None = None,
        transform: Callable[[Sample], Any] | None = None,
        parallel: int = 32,
        cached: bool = True,
    ) -> None:
        self._parallel = as_count(parallel, "parallel", least=1)
        self._transform = as_function(transform, "transform")
        self._selection, paths = selection_of(ref, prefix, query, cached, _ranks.known())
        # Forked workers would copy a list of strings, by counting references to them.
        self._paths = "".join(paths)
        self._starts = array("q", accumulate(map(len, paths), initial=0))

    @property
    def commit(self) -> str:
        """The id of the commit that the dataset reads."""
        return self._selection.commit

    def __len__(self) -> int:
        # A sampler asks for the length once the ranks are known.
        if self._selection.unagreed and (ranks := _ranks.known()) and ranks[1] > 1:
            _ranks.warn_of_branch(self._selection.unagreed)
        return len(self._starts) - 1

    def __getitem__(self, index: int) -> Any:
        return self.__getitems__([as_int(index, "index")])[0]

    def __getitems__(self, indexes: Sequence[int]) -> list[Any]:
        """Reads the samples of a batch concurrently. PyTorch's loader calls this."""
        if not isinstance(indexes, Iterable):
            raise wrong_type(indexes, "indexes", "a list of integers")
        paths = [self._path(as_int(index, "each item of indexes")) for index in indexes]
        samples = self._selection.read_paths(paths, self._parallel)
        return [self._transform(sample) if self._transform else sample for sample in samples]

    def _path(self, index: int) -> str:
        count = len(self._starts) - 1
        if not -count <= index < count:
            raise IndexError(f"there is no sample {index} among {count}")
        return self._paths[self._starts[index % count] : self._starts[index % count + 1]]
