"""The converters that every public argument passes, at the call.

Each takes a value and the argument's name. An error shows the value's type and not the value, which may be a secret.
"""

import numbers
import operator
import os
import re
from collections.abc import Callable, Iterable
from contextlib import suppress
from pathlib import PurePath
from typing import Any

from braid.errors import ArgumentTypeError, InvalidArgumentError

PathLike = str | os.PathLike[str]
"""A string or a `Path`. A `Path` that names something in a repository must be relative, and must not contain `..`."""
Paths = PathLike | Iterable[PathLike]
"""One path, or several."""

# In the format of a buffer: the names of fields, and the codes of Python's objects and of C's pointers.
_FIELD_NAME = re.compile(":[^:]*:")
_POINTER = re.compile("[OPXz&]|Z(?![efdg])")
_SAVE_IT = "save it in a format, as with to_parquet(file) or numpy.save(file, array)"


def wrong_type(value: object, name: str, wanted: str, way_out: str = "") -> ArgumentTypeError:
    found = "None" if value is None else f"of type {type(value).__name__}"
    return ArgumentTypeError(f"{name} must be {wanted}, but is {found}{way_out and ': '}{way_out}", subject=name)


def optional[T](convert: Callable[[Any, str], T], value: object, name: str) -> T | None:
    return None if value is None else convert(value, name)


def as_str(value: object, name: str, wanted: str = "a string") -> str:
    """Also takes bytes in UTF-8, as the messages of gRPC do."""
    if not isinstance(value, str | bytes):
        raise wrong_type(value, name, wanted)
    try:
        if isinstance(value, bytes):
            return value.decode()
        value.encode()
    except UnicodeError:
        raise InvalidArgumentError(f"{name} is not UTF-8 text", subject=name) from None
    return value


def as_str_or_empty(value: object, name: str) -> str:
    return "" if value is None else as_str(value, name)


def as_path(value: object, name: str) -> str:
    """Returns a path in a repository. `Path(".")` is its root."""
    text = as_str(os.fspath(value) if isinstance(value, os.PathLike) else value, name, "a string or a Path")
    if not isinstance(value, os.PathLike):
        return text
    path = value if isinstance(value, PurePath) else PurePath(text)
    if path.anchor or ".." in path.parts:
        message = (
            f"{name} must be a path in the repository, but is a Path that is absolute or has '..', like a local one: "
            "make it relative to the repository's root, or pass a string if an object has that name"
        )
        raise InvalidArgumentError(message, subject=name)
    if isinstance(value, PurePath):
        return value.as_posix() if value.parts else ""
    return text


def as_path_or_root(value: object, name: str) -> str:
    return "" if value is None else as_path(value, name)


def as_local(value: object, name: str) -> str:
    """Returns the name of a local file, which need not be UTF-8."""
    if not isinstance(value, str | bytes | os.PathLike):
        raise wrong_type(value, name, "a string or a Path", _way_out_for_file(value))
    return os.fsdecode(value)


def as_local_path(value: object, name: str) -> str:
    """Returns a file or a folder of a transfer. An empty string, as from a variable that is not set, names none."""
    if not (path := as_local(value, name)):
        raise InvalidArgumentError(f"{name} is empty: name a file or a folder, such as '.'", subject=name)
    return path


def as_list[T](convert: Callable[[Any, str], T], values: object, name: str) -> list[T]:
    """Takes one string or `Path` as one item, and not as its letters."""
    if isinstance(values, str | bytes | os.PathLike):
        return [convert(values, name)]
    if not isinstance(values, Iterable):
        raise wrong_type(values, name, "a string or a list of them")
    return [convert(value, f"each item of {name}") for value in values]


def as_metadata(value: Any, name: str) -> dict[str, str]:
    """Takes what `dict` takes. A number is refused, because it would be read back as a string."""
    try:
        pairs = {} if value is None else dict(value)
    except (TypeError, ValueError):
        raise wrong_type(value, name, "a dictionary of strings") from None
    converted = {}
    for key, item in pairs.items():
        text, item_name = as_str(key, f"each key of {name}"), f"{name}[{key!r}]"
        if not isinstance(item, str | bytes | os.PathLike):
            raise wrong_type(item, item_name, "a string", "convert it with str()")
        converted[text] = as_str(os.fspath(item), item_name)
    return converted


def as_data(value: Any, name: str) -> bytes | memoryview:
    """Returns the content for an object. Text becomes UTF-8."""
    if isinstance(value, str):
        return as_str(value, name).encode()
    wanted = "bytes or a string"
    data = as_bytes(value, name, wanted)
    # No program could read the memory of numbers back without their type and shape. A memoryview asks for just that.
    if not isinstance(value, bytes | memoryview):
        view = memoryview(value)
        if view.ndim == 0:
            raise wrong_type(value, name, wanted, "convert it with str()")
        if view.ndim > 1 or view.format.lstrip("@=<>!") not in ("B", "b", "c"):
            raise wrong_type(value, name, wanted, f"{_SAVE_IT}, or pass its tobytes()")
    return data


def as_bytes(value: Any, name: str, wanted: str = "bytes") -> bytes | memoryview:
    """Takes any buffer that holds its data itself. That of an array of objects holds their addresses in memory."""
    if isinstance(value, bytes):
        return value
    with suppress(TypeError, ValueError, BufferError):
        view = memoryview(value)
        if not _POINTER.search(_FIELD_NAME.sub("", view.format)):
            return view if view.c_contiguous else view.tobytes()
    if isinstance(value, os.PathLike):
        raise wrong_type(value, name, wanted, "upload() sends a local file")
    if hasattr(value, "shape"):
        raise wrong_type(value, name, wanted, _SAVE_IT)
    raise wrong_type(value, name, wanted, _way_out_for_file(value))


def _way_out_for_file(value: object) -> str:
    if hasattr(value, "getvalue"):
        return "pass its getvalue() to write(), or write into open(path, 'wb')"
    return "copy it into open(path, 'wb')" if hasattr(value, "read") else ""


def as_bool(value: object, name: str) -> bool:
    """Also takes `None`, integers and NumPy's booleans. A string is refused, because "false" would count as true."""
    is_of_numpy = getattr(value, "dtype", None) == "bool" and getattr(value, "ndim", None) == 0
    if value is None or isinstance(value, numbers.Integral) or is_of_numpy:
        return bool(value)
    raise wrong_type(value, name, "True or False")


def as_int(value: Any, name: str) -> int:
    """Also takes NumPy's integers, and a whole number such as `1e9`."""
    try:
        return int(value) if isinstance(value, float) and value.is_integer() else operator.index(value)
    except TypeError:
        raise wrong_type(value, name, "an integer") from None


def as_count(value: object, name: str, least: int = 0, bits: int = 64) -> int:
    count = as_int(value, name)
    if not least <= count < 1 << bits:
        limit = f"at least {least}" if count < least else f"below {1 << bits}"
        raise InvalidArgumentError(f"{name} must be {limit}, but is {count}", subject=name)
    return count


def as_number(value: object, name: str) -> float:
    if not isinstance(value, numbers.Real):
        raise wrong_type(value, name, "a number")
    return float(value)


def as_choice[T](value: T, name: str, choices: Iterable[str]) -> T:
    *others, last = choices = list(choices)
    wanted = f"{', '.join(map(repr, others))} or {last!r}"
    if not isinstance(value, str):
        raise wrong_type(value, name, wanted)
    if value not in choices:
        raise InvalidArgumentError(f"{name} must be {wanted}, but is {value!r}", subject=name)
    return value


def as_function[T](value: T, name: str) -> T | None:
    """Takes `False` for none, as in `progress=verbose and print`."""
    if value is None or value is False:
        return None
    if not callable(value):
        raise wrong_type(value, name, "a function")
    return value
