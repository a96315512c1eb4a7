"""Lists that outlast their snapshot, which ends with a slow reader or with its server."""

import hashlib
import math
from collections.abc import Callable, Generator, Hashable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass
from typing import Any

from google.protobuf.message import Message

from braid import _states
from braid._connection import Place
from braid._retries import Retries
from braid._rpc import SNAPSHOT, Headers, Rpc
from braid.errors import BraidError, ExpiredError

# A shorter list has arrived whole before its reader sees an item, so it needs no commit to fall back on.
_LONG_ITEMS = 100


@dataclass(frozen=True)
class Shape[T: Message]:
    """A kind of list. `describe` tells items apart, and `after` gives the request's field that goes on behind one.

    A list without `after` comes in pages, and any other as a stream.
    """

    response: type[Message]
    field: str
    describe: Callable[[T], str]
    after: Callable[[T], str] | None


class _Digest:
    def __init__(self, describe: Callable[[Any], str]) -> None:
        self.count = 0
        self.hash = hashlib.sha256()
        self._describe = describe

    def add(self, items: Sequence[Any]) -> None:
        self.count += len(items)
        self.hash.update("".join([f"{self._describe(item)}\n" for item in items]).encode())


class OneState[T: Message]:
    """The items of one state of a ref, without a gap or a repeat.

    A list that breaks goes on behind its last item, if the ref is a commit or the server still has the snapshot.
    Otherwise it is read again, and goes on only if it begins with the items that were given. A long list calls `pin`
    early, and is read again from that commit, so that later changes of the branch do not matter.
    """

    def __init__(
        self, place: Place, request: Any, shape: Shape[T], pin: Callable[[], Place] | None, headers: Headers = ()
    ) -> None:
        self._place, self._request, self._shape, self._pin, self._headers = place, request, shape, pin, headers
        self._fallback = place
        self._is_fixed = _states.is_pinned(place)
        self._given = _Digest(shape.describe)
        # The snapshot of the given items, and that of the latest attempt, which may yet prove to be another state.
        self._after = self._snapshot = self._offered = ""

    def __iter__(self) -> Iterator[T]:
        for batch in self.batches():
            yield from batch

    def batches(self) -> Iterator[Sequence[T]]:
        attempts = self._place.connection.attempts
        retries = Retries(attempts)
        while True:
            has_advanced, had_snapshot = False, bool(self._snapshot)
            try:
                with closing(self._rest()) as batches:
                    for batch in filter(None, batches):
                        self._note(batch)
                        retries, has_advanced = Retries(attempts), True
                        yield batch
                return
            except ExpiredError:
                self._snapshot = ""
                if not (has_advanced or had_snapshot):
                    raise
            except BraidError as error:
                retries.wait_after(error)

    def _note(self, batch: Sequence[T]) -> None:
        if self._pin and not self._is_fixed and (self._given.count or len(batch) >= _LONG_ITEMS):
            self._fallback, self._pin = self._pin(), None
        self._snapshot = self._offered
        if self._shape.after:
            self._after = self._shape.after(batch[-1])
        if not (self._is_fixed and self._after):
            self._given.add(batch)

    def _rest(self) -> Generator[Sequence[T]]:
        if self._after and (self._is_fixed or self._snapshot):
            with closing(self._open(self._after)) as batches:
                yield from batches
            return
        if self._fallback != self._place:
            self._request.reference = self._fallback.reference
        self._snapshot, again = "", _Digest(self._shape.describe)
        with closing(self._open("")) as batches:
            rest: Sequence[T] = ()
            while (missing := self._given.count - again.count) and (batch := next(batches, None)) is not None:
                again.add(batch[:missing])
                rest = batch[missing:]
            if again.hash.digest() != self._given.hash.digest():
                raise _states.lost_state(self._place, getattr(self._request, "prefix", ""))
            self._is_fixed = _states.is_pinned(self._fallback)
            yield rest
            yield from batches

    def _open(self, after: str) -> Generator[Sequence[T]]:
        rpc, request, shape = self._place.connection.rpc, self._request, self._shape
        if not shape.after:
            request.page_token = ""
            yield from (getattr(page, shape.field) for page in rpc.pages(request, shape.response, self._headers))
            return
        request.after, wanted = after, "" if self._is_fixed else self._snapshot
        headers = (*self._headers, (SNAPSHOT, wanted)) if wanted else self._headers
        with closing(rpc.attempt_stream(request, shape.response, headers)) as batches:
            for batch, snapshot in batches:
                if wanted and snapshot != wanted:
                    raise ExpiredError("the server does not have the snapshot of the list")
                self._offered = snapshot
                yield getattr(batch, shape.field)


def in_order_of(key: str, rpc: Rpc, request: Any, response: type[Message], field: str) -> Iterator[Any]:
    """Yields the items of pages. If their token expires, it goes on after the last item's field `key`."""
    last = ""
    while True:
        try:
            for page in rpc.pages(request, response):
                for item in getattr(page, field):
                    last = getattr(item, key)
                    yield item
            return
        except ExpiredError:
            if not request.page_token or last == request.after:
                raise
            request.page_token, request.after = "", last


def newest_first(
    rpc: Rpc, request: Any, response: type[Message], field: str, identify: Callable[[Any], tuple[int, Hashable]]
) -> Iterator[Any]:
    """Yields the items of pages. If their token expires, it reads them again, and skips those given or newer.

    `identify` returns an item's time, and what tells it from others of that time.
    """
    given: set[tuple[int, Hashable]] = set()
    newest = math.inf
    while True:
        before = len(given)
        try:
            for page in rpc.pages(request, response):
                for item in getattr(page, field):
                    if (identity := identify(item))[0] <= newest and identity not in given:
                        given.add(identity)
                        yield item
            return
        except ExpiredError:
            if len(given) == before:
                raise
            request.page_token, newest = "", max(time for time, _ in given)
