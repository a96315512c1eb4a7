"""Ids of requests. They count up, so that the server stores the results of one process side by side."""

import os
import uuid
from collections.abc import Iterator
from itertools import count

# The random prefix and the counter of each process. A forked child must not go on with those of its parent.
_series: dict[int, tuple[str, Iterator[int]]] = {}

if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_series.clear)


def new_request_id() -> str:
    """Returns an id that no other request has, and whose beginning tells the server so."""
    process = os.getpid()
    prefix, numbers = _series.get(process) or _series.setdefault(process, (uuid.uuid4().hex, count()))
    return f"once-{prefix}-{next(numbers):08x}"
