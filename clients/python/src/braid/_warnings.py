"""Warnings that point at the caller's line."""

import sys
import warnings
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from types import FrameType

# The packages whose frames lie between a program's call and a warning.
_BETWEEN = {"braid", "contextlib", "fsspec"}

_held: ContextVar[list[str] | None] = ContextVar("braid_held_warnings", default=None)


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
