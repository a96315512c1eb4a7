"""A ref as files and directories, for the file system."""

from collections.abc import Iterator
from typing import Any, NamedTuple

from braid import _listing
from braid._connection import Place
from braid._records import time_of
from braid._transaction import Transaction
from braid.errors import InvalidArgumentError, NotFoundError, PermissionDeniedError
from braid.v1 import object_pb2

Info = dict[str, Any]


class Location(NamedTuple):
    """A path at a ref, without a slash at its end. It is empty for the root."""

    place: Place
    path: str
    # It was written with a slash at its end, and so never means a file.
    has_slash: bool = False

    @property
    def name(self) -> str:
        """The whole name in the file system."""
        return f"{self.place.repository}/{self.place.reference}/{self.path}".removesuffix("/")

    @property
    def prefix(self) -> str:
        return _listing.directory(self.path)

    def child(self, name: str) -> "Location":
        return Location(self.place, self.prefix + name)

    def info(self) -> Info:
        """Describes the file, or else the directory. A directory exists if any path begins with it."""
        try:
            if self.path and not self.has_slash and (entry := self._entry(self.path)):
                return file_info(self.place, entry)
        except PermissionDeniedError as denied:
            # Permissions that begin at a directory or below it do not cover a file of its name.
            if _listing.is_visible_directory(self.place, self.path):
                return directory_info(self.name)
            try:
                self._entry(self.prefix)
            except PermissionDeniedError:
                raise denied from None
        if _listing.first_path(self.place, self.prefix) is None and self.path:
            raise self.not_found()
        return directory_info(self.name)

    def kind(self, transaction: Transaction | None) -> str | None:
        """Returns `file`, `directory` or nothing, as it would be after the transaction."""
        changed = transaction.changed(self.place) if transaction else {}
        if changed.get(self.path) and not self.has_slash:
            return "file"
        if any(exists and path.startswith(self.prefix) for path, exists in changed.items()):
            return "directory"
        try:
            kind: str = self.info()["type"]
        except NotFoundError as error:
            if error.code != "object_not_found":
                raise
            return None
        if kind == "file":
            return None if self.path in changed else kind
        if self.path and any(path.startswith(self.prefix) for path in changed):
            return kind if any(item.object.path not in changed for item in self._below()) else None
        return kind

    def tree(self, with_directories: bool) -> dict[str, Info]:
        """Describes all that is below a directory, and the directory itself, from one listing."""
        found: dict[str, Info] = {}
        root = f"{self.place.repository}/{self.place.reference}/"
        for item in self._below():
            name = root + item.object.path
            if not name.endswith("/"):
                found[name] = file_info(self.place, item.object)
            while with_directories and len(name := name.rpartition("/")[0]) >= len(self.name) and name not in found:
                found[name] = directory_info(name)
        return found

    def refuse_hidden(self, empty_names: bool) -> None:
        """Refuses a directory with data that a copy would leave out."""
        for item in self._below():
            path = item.object.path
            if item.object.size if path.endswith("/") else empty_names and "//" in path[len(self.path) :]:
                raise InvalidArgumentError(f"'{path}' cannot be the name of a file: move it, or read it", subject=path)

    def file_path(self) -> str:
        """Returns the path for a file that is written."""
        if self.has_slash:
            raise IsADirectoryError(f"'{self.name}/' names a directory: add the name of the file")
        return self.path

    def not_found(self) -> NotFoundError:
        what = "directory" if self.has_slash else "file or directory"
        return NotFoundError(f"there is no {what} '{self.place.address(self.path)}'", subject=self.path)

    def _entry(self, path: str) -> object_pb2.Object | None:
        try:
            return _listing.stat(self.place, path)
        except NotFoundError as error:
            if error.code != "object_not_found":
                raise
            return None

    def _below(self) -> Iterator[object_pb2.ListItem]:
        return _listing.items(self.place, self.prefix)


def file_info(place: Place, entry: object_pb2.Object) -> Info:
    return {
        "name": f"{place.repository}/{place.reference}/{entry.path}",
        "type": "file",
        "size": entry.size,
        "mtime": time_of(entry.mtime),
        "checksum": entry.checksum,
        "content_type": entry.content_type,
        "metadata": dict(entry.metadata),
        "generation": entry.generation,
    }


def directory_info(name: str) -> Info:
    return {"name": name, "type": "directory", "size": 0}
