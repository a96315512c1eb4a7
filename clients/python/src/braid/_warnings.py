"""Warnings that point at the caller's line."""

import sys
import warnings
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from types import FrameType

# The packages whose frames lie between a program's call and a warning.
_BETWEEN = {"braid", "contextlib", "fsspec"}
_NAMED_PATHS = 5

_held: ContextVar[list[str] | None] = ContextVar("braid_held_warnings", default=None)


class Names:
    """Counts paths, and keeps the first ones for a message."""

    def __init__(self, paths: Iterable[str] = ()) -> None:
        self._first: list[str] = []
        self._count = 0
        for path in paths:
            self.add(path)

    def add(self, path: str) -> None:
        self._count += 1
        if len(self._first) < _NAMED_PATHS:
            self._first.append(path)

    def __len__(self) -> int:
        return self._count

    def __str__(self) -> str:
        others = self._count - len(self._first)
        return ", ".join(map(repr, self._first)) + (f" and {others:,} more" if others else "")


def warn(message: str) -> None:
    if (messages := _held.get()) is not None:
        messages.append(message)
        return
    frame: FrameType | None = sys._getframe()
    level = 1
    while frame and frame.f_globals.get("__name__", "").partition(".")[0] in _BETWEEN:
        frame, level = frame.f_back, level + 1
    warnings.warn(message, RuntimeWarning, stacklevel=level)


@contextmanager
def held_in(messages: list[str]) -> Iterator[None]:
    """Collects the warnings of this thread inside the block, so that the caller's thread can give them."""
    before = _held.set(messages)
    try:
        yield
    finally:
        _held.reset(before)


def muted() -> AbstractContextManager[None]:
    """Drops the warnings of this thread inside the block."""
    return held_in([])
