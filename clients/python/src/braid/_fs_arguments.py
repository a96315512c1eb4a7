"""The converters for arguments that only fsspec has."""

from collections.abc import Iterable, Mapping
from typing import Any

from fsspec.utils import stringify_path

from braid._arguments import (
    as_count,
    as_int,
    as_list,
    as_local_path,
    as_path,
    wrong_type,
)


def as_name(value: Any, name: str) -> str:
    """Also takes what has a `path`, such as an open file."""
    return as_path(stringify_path(value), name)


def as_local_name(value: Any, name: str) -> str:
    return as_local_path(stringify_path(value), name)


def as_names(value: Any, name: str) -> str | list[str]:
    """Keeps one name apart from a list of one, for which fsspec has other rules."""
    return as_list(as_name, value, name) if _is_list(value) else as_name(value, name)


def as_local_names(value: Any, name: str) -> str | list[str]:
    return as_list(as_local_name, value, name) if _is_list(value) else as_local_name(value, name)


def as_depth(value: object) -> int | None:
    return None if value is None else as_count(value, "maxdepth", least=1)


def as_parallel(options: Mapping[str, Any]) -> int | None:
    """Reads `batch_size`, which limits the transfers in flight. In fsspec, 0 and -1 set no limit."""
    given = options.get("batch_size")
    return None if given is None else max(as_int(given, "batch_size"), 0) or None


def check_callback(value: object) -> None:
    if not hasattr(value, "relative_update"):
        raise wrong_type(value, "callback", "an fsspec.Callback")


def _is_list(value: object) -> bool:
    return isinstance(value, Iterable) and not isinstance(stringify_path(value), str | bytes)
