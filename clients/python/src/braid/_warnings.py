"""Warnings that point at the caller's line."""

import sys
import warnings
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from types import FrameType

# The packages whose frames lie between a program's call and a warning.
_BETWEEN = {"braid", "contextlib", "fsspec"}

_is_muted: ContextVar[bool] = ContextVar("braid_is_muted", default=False)


def warn(message: str) -> None:
    if _is_muted.get():
        return
    frame: FrameType | None = sys._getframe()
    level = 1
    while frame and frame.f_globals.get("__name__", "").partition(".")[0] in _BETWEEN:
        frame, level = frame.f_back, level + 1
    warnings.warn(message, RuntimeWarning, stacklevel=level)


@contextmanager
def muted() -> Iterator[None]:
    """Drops the warnings of this thread inside the block."""
    before = _is_muted.set(True)
    try:
        yield
    finally:
        _is_muted.reset(before)
