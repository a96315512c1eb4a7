"""Turns the modes and options of fsspec into writes."""

import shutil
from collections.abc import Mapping
from typing import IO, Any

from fsspec.compression import compr

from braid import _files, _writes
from braid._arguments import (
    as_choice,
    as_metadata,
    as_str,
)
from braid._paths import Location
from braid._rooms import check_rooms
from braid._upload import Body, Target
from braid.errors import (
    InvalidArgumentError,
    UnsupportedError,
)

_BUFFER_OPTIONS = {"block_size", "cache_type", "cache_options", "size", "batch_size"}
TEXT_OPTIONS = ("encoding", "errors", "newline")


def open_writer(
    at: Location, mode: str, compression: str | None, autocommit: bool | None = None, **options: Any
) -> _files.Writer:
    if mode not in ("wb", "xb", "ab"):
        raise UnsupportedError(f"mode '{mode}' is not possible, because an object is written whole: use 'wb'")
    _files.check_text_options(mode, *(options.pop(name, None) for name in TEXT_OPTIONS))
    if mode == "ab" and compression == "zip":
        raise UnsupportedError(f"cannot append to '{at.name}': a second ZIP archive would hide the first")
    if autocommit:
        at = at._replace(transaction=None)
    if autocommit is False and not at.transaction:
        raise UnsupportedError("autocommit=False needs a transaction: use `with fs.transaction:`")
    if mode == "xb" and at.kind():
        raise _files.exists(at.place, at.path)
    if old := at.entry() if mode == "ab" else None:
        options = {"content_type": old.content_type, "metadata": old.metadata} | options
    target, name = target_of(at, "create" if mode == "xb" else "overwrite", **options), at.place.address(at.path)
    if at.transaction:
        # A refusal at the close would fail the whole transaction.
        check_rooms([(at, "file")])
    unstored = at.transaction.unstored if at.transaction else set()

    def store(content: IO[bytes]) -> None:
        if mode == "ab":
            _writes.append(at, target, content)
        else:
            _writes.create_file(at, target, Body(content))
        unstored.discard(at.name)

    # A compressor need not close the file below it, so it cannot be what the caller closes.
    def compress(content: IO[bytes]) -> None:
        content.seek(0)
        with _files.Writer(name, store) as file:
            compressor = compr[compression](file, mode="w")
            shutil.copyfileobj(content, compressor)
            compressor.close()

    unstored.add(at.name)
    if mode == "ab":
        return _files.Appender(name, compress if compression else store, old.size if old else 0)
    return _files.Writer(name, compress if compression else store)


def target_of(
    at: Location, mode: str, content_type: str | None = None, metadata: Mapping[str, str] | None = None, **others: Any
) -> Target:
    if unknown := others.keys() - _BUFFER_OPTIONS:
        raise InvalidArgumentError(f"a write takes content_type and metadata, but not '{min(unknown)}'")
    generation = 0 if as_choice(mode, "mode", ("overwrite", "create")) == "create" else None
    content_type = _files.content_type_of(at.path) if content_type is None else as_str(content_type, "content_type")
    return Target(at.file_path(), content_type, as_metadata(metadata, "metadata"), generation)
