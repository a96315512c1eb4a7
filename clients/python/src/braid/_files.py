"""Objects as Python's files."""

import io
import sys
import tempfile
import traceback
import warnings
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import IO, Any

from braid import _names, _upload
from braid._arguments import (
    as_bytes,
    as_str,
)
from braid._connection import Place
from braid._download import Download
from braid._new_names import check_marker
from braid._transaction import Transaction, stage
from braid._upload import Body, Target
from braid.errors import AlreadyExistsError, InvalidArgumentError, PreconditionFailedError
from braid.v1._content_types import BY_EXTENSION

_BUFFER_BYTES = 4 << 20
_IN_MEMORY_BYTES = 32 << 20
# The modules whose context managers close a file in the same way after an exception as without one.
_CLOSING_WRAPPERS = {"fsspec.core", "pandas.io.common"}


class _Reader(io.RawIOBase):
    mode = "rb"

    def __init__(self, download: Download, name: str) -> None:
        self.name = name
        self._download = download
        self._position = 0

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = io.SEEK_SET) -> int:
        position = offset + (0, self._position, self._download.entry.size)[whence]
        if position < 0:
            raise InvalidArgumentError(f"cannot seek before the start of '{self.name}'")
        self._position = position
        return position

    def readinto(self, buffer: Any) -> int:
        view = memoryview(buffer).cast("B")
        data = self._read(self._position + len(view))
        view[: len(data)] = data
        return len(data)

    def readall(self) -> bytes:
        return self._read(None)

    def _read(self, end: int | None) -> bytes:
        data = self._download.read(self._position, end)
        self._position += len(data)
        return data


class Writer(io.BufferedIOBase):
    """Collects data in a temporary file, and hands it to `store` when it is closed.

    If its `with` block raises, a write fails or it is never closed, nothing is stored.
    """

    mode = "wb"

    def __init__(self, name: str, store: Callable[[IO[bytes]], None]) -> None:
        self.name = name
        self._store = store
        self._file = tempfile.SpooledTemporaryFile(_IN_MEMORY_BYTES)  # noqa: SIM115
        self._has_failed = False
        self._earlier_error = sys.exc_info()[1]

    def writable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        content = as_bytes(data, "data")
        try:
            return self._file.write(content)
        except OSError:
            self._has_failed = True
            raise

    def seek(self, offset: int, whence: int = io.SEEK_SET) -> int:
        return self._file.seek(offset, whence)

    def truncate(self, size: int | None = None) -> int:
        size = self.tell() if size is None else size
        # In memory, a file would not grow.
        self._file.rollover()
        self._file.truncate(size)
        return size

    def close(self) -> None:
        if self.closed:
            return
        try:
            if self._has_failed:
                raise OSError(f"'{self.name}' was not stored, because a write to its temporary file failed")
            if not self._is_abandoned():
                self._store(self._file)
        finally:
            self.discard()

    def _is_abandoned(self) -> bool:
        """Returns whether it is being closed because the `with` block of a wrapper has failed."""
        error = sys.exc_info()[1]
        if error is None or error is self._earlier_error:
            return False
        # These end a block without a failure, so nothing would tell the program that its file is missing.
        if isinstance(error, GeneratorExit) or (isinstance(error, SystemExit) and error.code in (None, 0)):
            return False
        return any(
            frame.f_code.co_name == "__exit__" and frame.f_globals.get("__name__") in _CLOSING_WRAPPERS
            for frame, _ in traceback.walk_stack(sys._getframe())
        )

    def discard(self) -> None:
        """Closes the file without storing it."""
        super().close()
        self._file.close()

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind:
            self.discard()
        self.close()

    def __del__(self) -> None:
        if not self.closed:
            self.discard()
            warnings.warn(f"'{self.name}' was never closed, so it was not stored", RuntimeWarning, stacklevel=2)


class Appender(Writer):
    """Collects what is added to a file of `size` bytes. Its position is always the end."""

    mode = "ab"

    def __init__(self, name: str, store: Callable[[IO[bytes]], None], size: int) -> None:
        super().__init__(name, store)
        self._size = size

    def seek(self, offset: int, whence: int = io.SEEK_SET) -> int:
        end = self._size + self._file.tell()
        if offset != (end if whence == io.SEEK_SET else 0):
            raise io.UnsupportedOperation(f"cannot seek in '{self.name}', which is open for appending")
        return end

    def truncate(self, size: int | None = None) -> int:
        raise io.UnsupportedOperation(f"cannot truncate '{self.name}', which is open for appending")


class _TextWriter(io.TextIOWrapper):
    """Leaves it to its `Writer` what becomes of an unfinished file."""

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind and isinstance(self.buffer, Writer):
            self.buffer.discard()
        self.close()

    def __del__(self) -> None:
        pass


def reader(place: Place, download: Download) -> IO[bytes]:
    raw = _Reader(download, place.address(download.entry.path))
    return io.BufferedReader(raw, max(min(download.entry.size, _BUFFER_BYTES), 1))


def check_text_options(mode: str, encoding: str | None, errors: str | None, newline: str | None) -> None:
    """Refuses what `as_text` would refuse only after the file has been opened."""
    given = {"encoding": encoding, "errors": errors, "newline": newline}
    options: dict[str, Any] = {name: as_str(value, name) for name, value in given.items() if value is not None}
    if "b" in mode and options:
        raise InvalidArgumentError(f"mode '{mode}' takes no encoding, errors or newline: use a mode without 'b'")
    for name, value in options.items():
        alone: dict[str, Any] = {"encoding": "utf-8", name: value or None}
        try:
            io.TextIOWrapper(io.BytesIO(), **alone)
        except (LookupError, ValueError) as error:
            raise InvalidArgumentError(f"{name} cannot be {value!r}: {error}", subject=name) from None


def as_text(file: Any, encoding: str | None, errors: str | None, newline: str | None) -> IO[str]:
    wrapper = _TextWriter if isinstance(file, Writer) else io.TextIOWrapper
    return wrapper(file, encoding or "utf-8", errors, newline)


def content_type_of(path: str) -> str:
    """Returns the type that the command line gives, by the last extension. A name such as `.json` has none."""
    stem, _, extension = path.rpartition("/")[2].rpartition(".")
    return BY_EXTENSION.get(extension.lower(), "") if stem and extension.isascii() else ""


def store(place: Place, target: Target, body: Body, transaction: Transaction | None) -> None:
    """Uploads a body, and stages it: with the transaction, or else now."""
    check_marker(target.path, body.size)
    with creating(place, [target]):
        if body.size <= (_upload.SINGLE_BYTES if transaction else _upload.IN_PARTS_ABOVE):
            link = _upload.put(place, target, body)
            if transaction:
                transaction.put(place, link, body)
            else:
                stage(place, [link], None)
            return
        with _upload.put_in_parts(place, target, body) as parts:
            if transaction:
                transaction.put(place, parts.assemble())
            else:
                with _names.noting_hidden(place, target.path):
                    parts.stage()


@contextmanager
def creating(place: Place, targets: Sequence[Target]) -> Iterator[None]:
    """Raises `AlreadyExistsError` if the block fails because the path of a target had to be free."""
    try:
        yield
    except PreconditionFailedError as error:
        if error.code == "precondition_failed" and not error.reason:
            for target in targets:
                if target.if_generation == 0 and (len(targets) == 1 or target.path == error.subject):
                    raise exists(place, target.path) from None
        raise


def exists(place: Place, path: str) -> AlreadyExistsError:
    return AlreadyExistsError(f"'{place.address(path)}' exists already", subject=path)
