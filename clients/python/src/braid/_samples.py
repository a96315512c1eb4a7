"""The objects of a data set: their runs, their URLs and their data."""

import time
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from braid import _listing, _ranks
from braid._connection import INLINE, Place
from braid._download import Download, request_urls, stream_urls
from braid._lookups import BATCH_PATHS
from braid._order import Run, Slot
from braid._parallel import in_order
from braid._prefixes import Prefix
from braid._rpc import Headers
from braid._states import branch_of, resolve
from braid._warnings import warn
from braid.errors import ConflictError, NotFoundError, PermissionDeniedError
from braid.v1 import commit_pb2, object_pb2, ref_pb2, search_pb2

# The share of their lifetime after which URLs are renewed.
_RENEW_AT = 0.75
# A wrong clock must not make a call for each sample.
_SHORTEST_USE_SECONDS = 1.0

Found = object_pb2.Download | search_pb2.SearchHit


class Sample(NamedTuple):
    """One object of a dataset. PyTorch's `DataLoader` makes a batch of each of the three fields."""

    path: str
    data: bytes
    metadata: dict[str, str]


@dataclass(frozen=True)
class Selection:
    """The objects of a commit that have a prefix and match a query. Markers of directories are none of them."""

    place: Place
    commit: str
    prefix: str
    query: str | None
    cached: bool | None
    # The address of the branch, if other ranks may have found it at another commit.
    unagreed: str | None = None

    def paths(self) -> list[str]:
        entries: Iterable[object_pb2.Object]
        if self.query is None:
            headers = (("braid-omit-generations", "1"),)
            entries = (item.object for item in _listing.items(self.place, self.prefix, headers=headers))
        else:
            entries = (hit.object for hit in _listing.hits(self.place, self.prefix, self.query))
        paths = [entry.path for entry in entries if _is_sample(entry)]
        self._check_commit()
        return paths

    def read(self, runs: Sequence[Run], windows: Iterable[list[Slot]], parallel: int) -> Iterator[Sample]:
        """Yields the samples of the slots in order, and reads ahead."""
        downloads = (download for window in windows for download in self._downloads(runs, window))
        return in_order(_sample_of, downloads, parallel, lambda download: download.entry.size)

    def read_paths(self, paths: Sequence[str], parallel: int) -> Iterator[Sample]:
        """Yields the samples with these paths in order."""
        downloads = (Download(self.place, each.object, each.url, each.expires_at.seconds) for each in self._urls(paths))
        return in_order(_sample_of, downloads, parallel)

    def _urls(self, paths: Sequence[str]) -> list[object_pb2.Download]:
        urls = [answer() for answer in request_urls(self.place, paths, self._headers())]
        self._check_commit()
        return urls

    def _headers(self) -> Headers:
        return INLINE + self.place.connection.cache_headers(self.cached)

    def _downloads(self, runs: Sequence[Run], window: list[Slot]) -> Iterator[Download]:
        signed: dict[int, tuple[list[Found], float]] = {}
        singles = [number for number, _ in window if runs[number].objects == 1]
        passed = 0
        for number, index in window:
            is_single, now = runs[number].objects == 1, time.time()
            if number not in signed or now >= signed[number][1]:
                if is_single:
                    numbers = singles[passed : passed + BATCH_PATHS]
                    for each, url in zip(numbers, self._urls([runs[each].prefix for each in numbers]), strict=True):
                        signed[each] = _with_renewal([url], now)
                else:
                    signed[number] = _with_renewal(self._sign(runs[number]), now)
            passed += is_single
            found = signed[number][0][index]
            yield Download(self.place, found.object, found.url, found.expires_at.seconds)

    def _sign(self, run: Run) -> list[Found]:
        headers = self._headers()
        listed: Iterable[Found]
        if self.query is None:
            listed = stream_urls(self.place, run.prefix, headers)
        else:
            listed = _listing.hits(self.place, run.prefix, self.query, presign=True, headers=headers)
        urls = [found for found in listed if _is_sample(found.object)]
        self._check_commit()
        if len(urls) != run.objects:
            message = f"{len(urls)} objects with prefix '{run.prefix}' can be read, but {run.objects} were listed"
            kind = PermissionDeniedError if len(urls) < run.objects else ConflictError
            raise kind(f"{message}: check the rights to '{self.place.address(self.prefix)}'", subject=run.prefix)
        return urls

    def _check_commit(self) -> None:
        if self.place.reference != self.commit and resolve(self.place).commit_id != self.commit:
            message = f"'{self.place.address()}' has moved, and you may not read its old commit: use a tag"
            raise ConflictError(message, subject=self.place.reference)


def select(
    place: Place, wanted: Prefix, query: str | None, cached: bool | None, ranks: _ranks.Ranks | None
) -> tuple[Selection, list[str]]:
    """Selects from the commit that a ref names now, or that it named for the first rank. Returns the paths too."""
    prefix, resolved = wanted.of_directory, resolve(place)
    commit, branch = resolved.commit_id, branch_of(place, resolved)
    unagreed = place.address(prefix) if resolved.kind == ref_pb2.REF_KIND_BRANCH else None
    if unagreed and ranks and ranks[1] > 1 and (agreed := _ranks.agree(f"{unagreed} {query}", commit)):
        commit, unagreed = agreed, None
    pinned = replace(place, reference=commit)
    try:
        _listing.first_path(pinned, prefix)
    except PermissionDeniedError:
        # The server searches only 100 of a role's refs for a commit that is no head. It then needs the ref's name.
        pinned = replace(place, reference=f"{branch}@") if branch else place
    if branch:
        _warn_of_uncommitted(place, branch, prefix)
    selection = Selection(pinned, commit, prefix, query, cached, unagreed)
    if not (paths := selection.paths()):
        which = "object" if query is None else f"match for '{query}'"
        raise NotFoundError(f"there is no committed {which} in '{place.address(prefix)}'", subject=prefix)
    wanted.hint(paths)
    return selection, paths


def _warn_of_uncommitted(place: Place, name: str, prefix: str) -> None:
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
        warn(message)


def _with_renewal(urls: list[Found], now: float) -> tuple[list[Found], float]:
    """Adds the time at which URLs are renewed. Inline objects have no URL that could end."""
    lifetime = min((found.expires_at.seconds for found in urls if found.url), default=float("inf")) - now
    return urls, now + max(lifetime * _RENEW_AT, _SHORTEST_USE_SECONDS)


def _is_sample(entry: object_pb2.Object) -> bool:
    return bool(entry.size) or not entry.path.endswith("/")


def _sample_of(download: Download) -> Sample:
    return Sample(download.entry.path, download.read(), dict(download.entry.metadata))
