"""What a transaction will leave at the paths that it changes."""

import io
import tempfile
import threading
from bisect import bisect_left, bisect_right, insort
from typing import NamedTuple

from braid._connection import Place
from braid._upload import Body
from braid.v1 import object_pb2

_IN_MEMORY_BYTES = 32 << 20
_KEPT_FILE_BYTES = 64 << 20
_KEPT_BYTES = 1 << 30


class Uploaded(NamedTuple):
    """New data. `offset` is its place in the spool, if it is kept there."""

    place: Place
    link: object_pb2.Link
    entry: object_pb2.Object
    offset: int | None


class Stored(NamedTuple):
    """The object that the server has at a path, such as the source of a copy."""

    place: Place
    path: str


# `None` is a deletion.
Pending = Uploaded | Stored | None


class PendingPaths:
    """The changes of one branch. Threads may share it."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._changes: dict[str, Pending] = {}
        self._existing: list[str] = []
        self._deleted: list[str] = []

    def __contains__(self, path: str) -> bool:
        return path in self._changes

    def __getitem__(self, path: str) -> Pending:
        return self._changes[path]

    def __setitem__(self, path: str, change: Pending) -> None:
        with self._lock:
            if self._changes.get(path):
                del self._existing[bisect_left(self._existing, path)]
            insort(self._existing if change else self._deleted, path)
            self._changes[path] = change

    def redirect(self, path: str, to: str) -> None:
        """Gives the new object of one path to another, and leaves the first one unchanged."""
        self[to] = self[path]
        with self._lock:
            del self._changes[path], self._existing[bisect_left(self._existing, path)]

    def touches(self, path: str) -> bool:
        """Returns whether the object or the directory of a name changes."""
        return path in self or bool(self.existing(f"{path}/")) or self.has_deleted_in(f"{path}/")

    def existing(self, prefix: str) -> list[str]:
        """Returns the paths with a prefix that get an object, in order."""
        with self._lock:
            return _with_prefix(self._existing, prefix)

    def has_deleted_in(self, prefix: str) -> bool:
        with self._lock:
            return bool(_with_prefix(self._deleted, prefix))


class Spool:
    """Local copies of small uploads. They save requests."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._file = tempfile.SpooledTemporaryFile(_IN_MEMORY_BYTES)  # noqa: SIM115

    def keep(self, body: Body) -> int | None:
        """Returns the offset of the copy, if there is room for one."""
        with self._lock:
            offset = self._file.seek(0, io.SEEK_END)
            if body.size > min(_KEPT_FILE_BYTES, _KEPT_BYTES - offset):
                return None
            self._file.write(body.read(0, body.size))
            # A forked child would write the buffer again.
            self._file.flush()
            return offset

    def read(self, upload: Uploaded) -> bytes | None:
        if upload.offset is None:
            return None
        with self._lock:
            self._file.seek(upload.offset)
            return self._file.read(upload.entry.size)

    def close(self) -> None:
        self._file.close()


def _with_prefix(paths: list[str], prefix: str) -> list[str]:
    return paths[bisect_left(paths, prefix) : bisect_right(paths, prefix, key=lambda path: path[: len(prefix)])]
