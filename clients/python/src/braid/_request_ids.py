"""Ids of requests. They count up, so that the server stores the results of one process side by side."""

import os
import uuid
from collections.abc import Iterable, Iterator
from itertools import count

from google.protobuf.message import Message

# The number of suggestions at which all are forgotten.
_SUGGESTIONS = 1024

# The random prefix and the counter of each process. A forked child must not go on with those of its parent.
_series: dict[int, tuple[str, Iterator[int]]] = {}

if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_series.clear)


def new_request_id(beginning: str = "once-") -> str:
    """Returns an id that no other request has, and whose beginning tells the server so."""
    process = os.getpid()
    prefix, numbers = _series.get(process) or _series.setdefault(process, (uuid.uuid4().hex, count()))
    return f"{beginning}{prefix}-{next(numbers):08x}"


class RequestIds:
    """Makes ids that begin as the server has suggested for a kind of request and its branch, which saves it writes."""

    def __init__(self) -> None:
        self._suggested: dict[tuple[object, ...], str] = {}

    def make(self, request: Message) -> str:
        return new_request_id(self._suggested.get(_place_of(request), "once-"))

    def note(self, request: Message, response_headers: Iterable[tuple[str, str]]) -> None:
        if beginning := dict(response_headers).get("braid-id-prefix"):
            if len(self._suggested) >= _SUGGESTIONS:
                self._suggested.clear()
            self._suggested[_place_of(request)] = beginning


def _place_of(request: Message) -> tuple[object, ...]:
    return type(request), getattr(request, "repository", ""), getattr(request, "branch", "")
