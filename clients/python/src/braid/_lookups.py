"""Batches `StatObject` and `GetDownloadUrl` calls into `StatObjects`.

A lookup is sent at once while few of its kind are in flight. Otherwise its thread *leads* a batch, which others join
until one of those requests ends. A batch is closed before it is sent, so each lookup sees all that happened before it
began. Whatever a batch leaves unanswered, also because its leader was interrupted, is asked by the single call.
"""

import copy
import os
import threading
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from functools import partial
from typing import Any, NamedTuple

from braid._rpc import Headers, Rpc
from braid._status import error_of_lookup
from braid.errors import BraidError, UnsupportedError
from braid.v1 import object_pb2

BATCH_PATHS = 256
_IN_FLIGHT = 4
# Requests that hang or are retried hold up a batch no longer than this.
_LONGEST_WAIT_SECONDS = 0.05

# Returns an `Object` or a `Download`, or raises, as the single call would.
Answer = Callable[[], Any]
_Results = dict[str, object_pb2.LookupResult | BraidError]


class Kind(NamedTuple):
    """What the lookups of one request have in common."""

    repository: str
    reference: str
    with_url: bool = False
    headers: Headers = ()


class _Batch:
    """Has only plain locks, which a `KeyboardInterrupt` cannot leave held after a `with` block."""

    def __init__(self, kind: Kind, path: str) -> None:
        self.kind, self.paths = kind, [path]
        self.results: _Results = {}
        self.leader = threading.get_ident()
        self.is_open = True
        self.unfinished, self.held_back = threading.Lock(), threading.Lock()
        self.held_back.acquire()

    def close(self) -> None:
        if self.is_open:
            self.is_open = False
            self.held_back.release()


class _Queue:
    """The unfinished batches of one process. A signal handler can enter it again on a leader's thread."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._batches: list[_Batch] = []

    def enter(self, own: _Batch) -> _Batch:
        """Returns the batch that takes the path of `own`, which is that one if no other is open."""
        with self._lock:
            alike = [batch for batch in self._batches if batch.kind == own.kind and batch.unfinished.locked()]
            for batch in alike:
                if batch.is_open and batch.leader != own.leader:
                    batch.paths += own.paths
                    if len(batch.paths) >= BATCH_PATHS:
                        batch.close()
                    return batch
            self._batches.append(own)
            if len(alike) < _IN_FLIGHT:
                own.close()
            return own

    def wait_for_turn(self, own: _Batch) -> None:
        own.held_back.acquire(timeout=_LONGEST_WAIT_SECONDS)
        with self._lock:
            own.close()

    def leave(self, own: _Batch) -> None:
        with self._lock:
            self._batches = [batch for batch in self._batches if batch is not own and batch.unfinished.locked()]
            for batch in self._batches:
                if batch.kind == own.kind:
                    batch.close()


def _was_refused_as_busy(result: object_pb2.LookupResult | BraidError | None) -> bool:
    return isinstance(result, object_pb2.LookupResult) and result.failure.code == "busy"


class Lookups:
    """The lookups of one client."""

    def __init__(self, rpc: Rpc) -> None:
        self._rpc = rpc
        self._queues: dict[int, _Queue] = {}

    def one(self, kind: Kind, path: str) -> Any:
        """Looks up a path, together with those of other threads."""
        queue = self._queues.get(os.getpid()) or self._queues.setdefault(os.getpid(), _Queue())
        own = _Batch(kind, path)
        with own.unfinished:
            if (batch := queue.enter(own)) is own:
                try:
                    queue.wait_for_turn(own)
                    if len(own.paths) == 1:
                        return self._single(kind, path)
                    own.results = self._send(kind, own.paths)
                finally:
                    queue.leave(own)
        with batch.unfinished:
            results = batch.results
        return self._answer(kind, path, results)

    def each(self, kind: Kind, paths: Sequence[str]) -> list[Answer]:
        """Looks up many paths now."""
        results: _Results = {}
        for start in range(0, len(paths), BATCH_PATHS):
            results |= self._send(kind, paths[start : start + BATCH_PATHS])
        in_turn = threading.Lock()

        def answer(path: str) -> Any:
            # Threads that compete for a rate limit would use up each other's attempts.
            with in_turn if _was_refused_as_busy(results.get(path)) else nullcontext():
                return self._answer(kind, path, results)

        return [partial(answer, path) for path in paths]

    def _send(self, kind: Kind, paths: Sequence[str]) -> _Results:
        if len(paths) == 1:
            return {}
        try:
            distinct = list(dict.fromkeys(paths))
            lookups = [object_pb2.Lookup(path=path, with_url=kind.with_url) for path in distinct]
            request = object_pb2.StatObjectsRequest(
                repository=kind.repository, reference=kind.reference, lookups=lookups
            )
        except (TypeError, ValueError):
            # Only the caller whose path is no valid text gets that error.
            return {}
        try:
            response = self._rpc.call(request, object_pb2.StatObjectsResponse, kind.headers)
        except BraidError as error:
            # A retryable error has used up everyone's attempts. Most others may be due to one path of the batch.
            is_shared = error.retryable or isinstance(error, UnsupportedError)
            return dict.fromkeys(distinct, error) if is_shared else {}
        return dict(zip(distinct, response.results, strict=False))

    def _answer(self, kind: Kind, path: str, results: _Results) -> Any:
        result = results.get(path)
        if isinstance(result, BraidError):
            raise copy.copy(result)
        if result is not None and (field := result.WhichOneof("result")):
            if field != "failure":
                # A part of the response would keep all of it in memory.
                return copy.deepcopy(getattr(result, field))
            if error := error_of_lookup(result.failure):
                raise error
        return self._single(kind, path)

    def _single(self, kind: Kind, path: str) -> Any:
        where: dict[str, Any] = {"repository": kind.repository, "reference": kind.reference, "path": path}
        if kind.with_url:
            return self._rpc.call(object_pb2.GetDownloadUrlRequest(**where), object_pb2.Download, kind.headers)
        return self._rpc.call(object_pb2.StatObjectRequest(**where), object_pb2.Object, kind.headers)
