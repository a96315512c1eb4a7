"""Answers the listings of many small directories from a few pages of all their objects.

A call costs about as much as a few hundred listed objects. Each directory that an operation asks for therefore earns
it the right to read that many ahead, and no more. So small directories share their calls, and a large one that the
operation does not enter costs it almost nothing.
"""

import os
import threading
from bisect import bisect_left
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice

from braid._connection import Place
from braid.errors import ExpiredError, InvalidArgumentError, PermissionDeniedError
from braid.v1 import object_pb2

_PAGE_OBJECTS = 1000
_DIRECTORIES_PER_PAGE = 4
_MAX_PAGES = 10


class Stretch:
    """The objects that follow a path, from one snapshot. `is_last` says that no others follow them."""

    def __init__(self, after: str, items: list[object_pb2.ListItem], is_last: bool) -> None:
        self._after, self._items, self._is_last = after, items, is_last
        self._paths = [item.object.path for item in items]

    def covers(self, prefix: str) -> bool:
        """Returns whether it has all objects with a prefix."""
        ends_behind = bool(self._paths) and self._paths[-1][: len(prefix)] > prefix
        return (prefix > self._after or not self._after) and (self._is_last or ends_behind)

    def list_paths(self, prefix: str) -> Iterator[str]:
        return map(self._paths.__getitem__, range(bisect_left(self._paths, prefix), self._find_end(prefix)))

    def list_items(self, prefix: str, delimiter: str) -> Iterator[object_pb2.ListItem]:
        """Yields what the server would list."""
        index, end = bisect_left(self._paths, prefix), self._find_end(prefix)
        while index < end:
            path = self._paths[index]
            if delimiter and (found := path.find(delimiter, len(prefix))) >= 0:
                common_prefix = path[: found + len(delimiter)]
                yield object_pb2.ListItem(common_prefix=common_prefix)
                index = self._find_end(common_prefix)
            else:
                yield self._items[index]
                index += 1

    def _find_end(self, prefix: str) -> int:
        return bisect_left(self._paths, True, key=lambda path: path[: len(prefix)] > prefix)


class ReadAhead:
    """Serves one operation, which asks for directories mostly in the order of their paths. Threads may share it.

    `prefixes` has what all paths of the operation begin with, for each ref.
    """

    def __init__(self, prefixes: dict[Place, str]) -> None:
        self._prefixes = prefixes
        self._lock = threading.Lock()
        self._unspent = 0
        self._refused: set[Place] = set()
        self._last: tuple[Place, Stretch] | None = None

    def fetch(self, place: Place, source: Place, prefix: str) -> Stretch | None:
        """Returns a stretch that covers a prefix, unless the server must be asked. The ref is read from `source`."""
        with self._lock:
            self._unspent = min(self._unspent + 1, _MAX_PAGES * _DIRECTORIES_PER_PAGE)
            if stretch := self.find(place, prefix):
                return stretch
            scope = self._prefixes.get(place, "")
            if self._unspent < _DIRECTORIES_PER_PAGE or place in self._refused or not prefix.startswith(scope):
                return None
            pages, self._unspent = divmod(self._unspent, _DIRECTORIES_PER_PAGE)
            try:
                self._last = place, _read_stretch(source, scope, _path_before(prefix), pages)
            except (InvalidArgumentError, PermissionDeniedError):
                # The listing of the directory itself may be allowed, and otherwise has the right error.
                self._refused.add(place)
            return self.find(place, prefix)

    def find(self, place: Place, prefix: str) -> Stretch | None:
        """Like `fetch`, but never calls the server."""
        if not (last := self._last) or last[0] != place or not prefix.startswith(self._prefixes.get(place, "")):
            return None
        return last[1] if last[1].covers(prefix) else None

    def forget(self) -> None:
        """Makes later answers as new as this moment."""
        self._last = None


def find_common_prefixes(paths: Iterable[tuple[Place, str]]) -> dict[Place, str]:
    by_place: dict[Place, list[str]] = {}
    for place, path in paths:
        by_place.setdefault(place, []).append(path)
    return {place: os.path.commonprefix(each) for place, each in by_place.items()}


def _path_before(prefix: str) -> str:
    """Returns a path that sorts just before the prefix's directory, so that a listing after it has the marker too."""
    directory, slash, _ = prefix.rpartition("/")
    return f"{directory}.\U0010ffff" if slash else ""


def _read_stretch(source: Place, prefix: str, after: str, pages: int) -> Stretch:
    request = object_pb2.ListObjectsRequest(
        repository=source.repository, reference=source.reference, prefix=prefix, after=after, page_size=_PAGE_OBJECTS
    )
    items: list[object_pb2.ListItem] = []
    is_last = False
    with suppress(ExpiredError):
        for page in islice(source.connection.rpc.pages(request, object_pb2.ListObjectsResponse), pages):
            items += page.items
            is_last = not page.next_page_token
    return Stretch(after, items, is_last)
