"""A ref as files and directories, for the file system.

All reads of the file system pass through `Location`, which lays the changes of a transaction over the server's state.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from heapq import merge
from itertools import chain
from typing import Any, NamedTuple

from braid import _listing, _names
from braid._connection import INLINE, Place
from braid._download import Download, LocalCopy, UnstagedDownload, presign, request_url, request_urls
from braid._fs_levels import ANY_NAME, NameFilter
from braid._lookups import BATCH_PATHS, Answer
from braid._pending import PendingPaths, Stored, Uploaded
from braid._read_ahead import ReadAhead, Stretch, find_common_prefixes
from braid._records import time_of
from braid._states import Reading
from braid._transaction import Transaction
from braid.errors import (
    InvalidArgumentError,
    MissingRefError,
    NotFoundError,
    PermissionDeniedError,
)
from braid.v1 import object_pb2

Info = dict[str, Any]

_OF_REFS = {"repository_not_found", "branch_not_found", "tag_not_found", "commit_not_found", "ref_not_found"}
_UNCHANGED = PendingPaths()


@contextmanager
def needing_ref() -> Iterator[None]:
    """Keeps a missing ref from being taken for a missing file."""
    try:
        yield
    except NotFoundError as error:
        if error.code in _OF_REFS:
            raise MissingRefError(str(error), code=error.code, subject=error.subject) from None
        raise


class Location(NamedTuple):
    """A path at a ref, without a slash at its end. It is empty for the root."""

    place: Place
    path: str
    # It was written with a slash at its end, and so never means a file.
    has_slash: bool = False
    transaction: Transaction | None = None
    # What `looked_up` has found.
    known_entry: Answer | None = None
    known_url: Answer | None = None
    # It is part of an operation that reads one state.
    reading: Reading | None = None
    # It is part of an operation that may ask for many directories.
    read_ahead: ReadAhead | None = None

    @property
    def name(self) -> str:
        """The whole name in the file system."""
        return f"{self.place.repository}/{self.place.reference}/{self.path}".removesuffix("/")

    @property
    def prefix(self) -> str:
        return _listing.directory(self.path)

    @property
    def source(self) -> Place:
        """The ref from which unchanged paths are read."""
        return self.reading.source_of(self.place) if self.reading else self.place

    @property
    def pending(self) -> PendingPaths:
        return self.transaction.pending(self.place) if self.transaction else _UNCHANGED

    def at(self, path: str) -> Location:
        """Returns another path of the same ref."""
        return Location(
            self.place, path, transaction=self.transaction, reading=self.reading, read_ahead=self.read_ahead
        )

    def child(self, name: str) -> Location:
        return self.at(self.prefix + name)

    def entry(self) -> object_pb2.Object | None:
        """Returns the object with exactly this path."""
        source = self._origin()
        if isinstance(source, Stored):
            entry = None
            with suppress(NotFoundError), needing_ref():
                entry = self.known_entry() if self.known_entry else _listing.stat(*source)
            self._meet(source, entry)
            return entry
        return source.entry if isinstance(source, Uploaded) else None

    def info(self) -> Info:
        """Describes the file, or else the directory. A directory exists if any path begins with it."""
        try:
            if self.path and not self.has_slash and (entry := self.entry()):
                return file_info(self.name, entry)
        except PermissionDeniedError as denied:
            # Permissions that begin at a directory or below it do not cover a file of its name.
            if self.is_visible_directory():
                return directory_info(self.name)
            try:
                self.child("").entry()
            except PermissionDeniedError:
                raise denied from None
        if not self.has_objects() and self.path:
            raise self.not_found()
        return directory_info(self.name)

    def kind(self) -> str | None:
        """Returns `file`, `directory` or nothing."""
        try:
            return str(self.info()["type"])
        except NotFoundError:
            return None

    @needing_ref()
    def has_objects(self, but_marker: bool = False) -> bool:
        """Returns whether there is an object in the directory of this name."""
        pending, marker = self.pending, self.prefix if but_marker else ""
        if not (stretch := self._fetch_stretch(self.prefix)):
            return _names.has_objects_after(pending, self.source, self.prefix, marker)
        unchanged = (path for path in stretch.list_paths(self.prefix) if path not in pending)
        return any(path != marker for path in chain(unchanged, pending.existing(self.prefix)))

    def is_known_directory(self) -> bool:
        """Returns whether what was read ahead shows that this is a directory, and no file."""
        stretch = self.read_ahead.find(self.place, self.path) if self.read_ahead else None
        if not stretch or self.path in self.pending or next(stretch.list_paths(self.path), None) == self.path:
            return False
        return self.has_objects()

    @needing_ref()
    def measure_size(self) -> int | None:
        """Returns the size of all objects in the directory, if they have data and the server knows them all."""
        if self.pending.existing(self.prefix) or self.pending.has_deleted_in(self.prefix):
            return None
        usage = _listing.measure_usage(self.source, self.prefix)
        return usage.bytes or None

    def is_visible_directory(self) -> bool:
        with suppress(PermissionDeniedError):
            return self.has_objects()
        return False

    def download(self) -> Download:
        """Returns the version that the file has now."""
        try:
            if self.path and not self.has_slash:
                return self._download()
        except NotFoundError:
            if not self.has_objects():
                raise
        except PermissionDeniedError:
            if self.kind() != "directory":
                raise
        else:
            self.info()
        raise IsADirectoryError(f"'{self.name}' is a directory")

    @needing_ref()
    def url(self, seconds: int | None) -> str:
        self.file_path()
        source = self._origin()
        if isinstance(source, Uploaded):
            return presign(source.place, source.link.path, seconds, source.link).url
        if source is None:
            raise self.not_found()
        if seconds:
            return presign(*source, seconds).url
        return request_url(*source, self.place.connection.cache_headers()).url

    def children(self, wanted: NameFilter = ANY_NAME) -> list[Info]:
        """Describes what is in a directory, by path."""
        root, pending = self.at("").name, self.pending
        found: dict[str, object_pb2.Object | None] = {}
        for item in self._unchanged("/", wanted.start):
            if not item.common_prefix:
                found[item.object.path] = item.object
            elif not pending.has_deleted_in(item.common_prefix) or self.at(item.common_prefix).has_objects():
                found[item.common_prefix] = None
        added = [path[len(self.prefix) :].partition("/") for path in pending.existing(self.prefix)]
        found.update((f"{self.prefix}{name}/", None) for name, slash, _ in added if slash)
        found.update(self._entries([self.prefix + name for name, slash, _ in added if not slash]))
        return [
            file_info(f"{root}/{path}", entry) if entry else directory_info(f"{root}/{path[:-1]}")
            for path, entry in sorted(found.items())
            # Neither the directory's marker nor an empty name can be told from the directory itself.
            if path not in (self.prefix, self.prefix + "/") and wanted.matches(path[len(self.prefix) :].rstrip("/"))
        ]

    def tree(self, with_directories: bool) -> dict[str, Info]:
        """Describes all that is below a directory, and the directory itself, from one listing."""
        found: dict[str, Info] = {}
        root = f"{self.place.repository}/{self.place.reference}/"
        for path, entry in self._below():
            name = root + path
            if not name.endswith("/"):
                found[name] = file_info(name, entry)
            while with_directories and len(name := name.rpartition("/")[0]) >= len(self.name) and name not in found:
                found[name] = directory_info(name)
        return found

    def refuse_hidden(self, empty_names: bool) -> None:
        """Refuses a directory with data that a copy would leave out."""
        for path, entry in self._below():
            if entry.size if path.endswith("/") else empty_names and "//" in path[len(self.path) :]:
                raise InvalidArgumentError(f"'{path}' cannot be the name of a file: move it, or read it", subject=path)

    def list_paths(self, changes: Transaction) -> list[str]:
        """Returns the paths in the directory as they would be after some changes."""
        return changes.paths(self.place, self.prefix, self._list(self.prefix))

    def file_path(self) -> str:
        """Returns the path for a file that is written."""
        if self.has_slash:
            raise IsADirectoryError(f"'{self.name}/' names a directory: add the name of the file")
        return self.path

    def not_found(self) -> NotFoundError:
        what = "directory" if self.has_slash else "file or directory"
        return NotFoundError(f"there is no {what} '{self.place.address(self.path)}'", subject=self.path)

    def _origin(self) -> Uploaded | Stored | None:
        """Returns where the object is to be found. An unchanged path is its own source."""
        pending = self.pending
        return pending[self.path] if self.path in pending else Stored(self.source, self.path)

    def _meet(self, source: Stored, entry: object_pb2.Object | None) -> None:
        if self.reading:
            self.reading.meet(source.place, source.path, entry)

    @needing_ref()
    def _download(self) -> Download:
        source = self._origin()
        if isinstance(source, Stored):
            try:
                download = Download.of(*source, self.known_url)
            except NotFoundError:
                self._meet(source, None)
                raise
            self._meet(source, download.entry)
            return download
        if source and self.transaction:
            if (data := self.transaction.local_copy(source)) is None:
                return UnstagedDownload(source.place, source.link)
            return LocalCopy(self.place, source.entry, data)
        raise self.not_found()

    def _entries(self, paths: Sequence[str]) -> Iterator[tuple[str, object_pb2.Object]]:
        return ((at.path, entry) for at in looked_up([self.at(path) for path in paths]) if (entry := at.entry()))

    def _fetch_stretch(self, prefix: str) -> Stretch | None:
        stretch = self.read_ahead.fetch(self.place, self.source, prefix) if self.read_ahead else None
        # No lookup has preceded this question, and only the server can tell a missing directory from a forbidden one.
        if stretch and self.has_slash and not any(stretch.list_paths(prefix)):
            return None
        return stretch

    def _list(self, prefix: str, delimiter: str = "") -> Iterator[object_pb2.ListItem]:
        if stretch := self._fetch_stretch(prefix):
            return stretch.list_items(prefix, delimiter)
        return _listing.items(self.source, prefix, delimiter)

    def _unchanged(self, delimiter: str = "", start: str = "") -> Iterator[object_pb2.ListItem]:
        pending, source = self.pending, self.source
        with needing_ref():
            for item in self._list(self.prefix + start, delimiter):
                if item.common_prefix:
                    yield item
                elif item.object.path not in pending:
                    if self.reading:
                        self.reading.meet(source, item.object.path, item.object)
                    yield item

    def _below(self) -> Iterator[tuple[str, object_pb2.Object]]:
        unchanged = ((item.object.path, item.object) for item in self._unchanged())
        return merge(unchanged, self._entries(self.pending.existing(self.prefix)), key=lambda found: found[0])


def looked_up(locations: Sequence[Location], with_urls: bool = False) -> Iterator[Location]:
    """Yields the locations with their entries or URLs, which are fetched a batch at a time."""
    locations = share_read_ahead(locations)
    for start in range(0, len(locations), BATCH_PATHS):
        batch = list(locations[start : start + BATCH_PATHS])
        wanted: dict[Place, dict[int, str]] = {}
        for index, at in enumerate(batch):
            if at.path and not at.has_slash and isinstance(source := at._origin(), Stored):
                wanted.setdefault(source.place, {})[index] = source.path
        for place, by_index in wanted.items():
            paths, headers = list(by_index.values()), INLINE + place.connection.cache_headers()
            answers = request_urls(place, paths, headers) if with_urls else _listing.stat_each(place, paths)
            for index, answer in zip(by_index, answers, strict=True):
                at = batch[index]
                batch[index] = at._replace(known_url=answer) if with_urls else at._replace(known_entry=answer)
        yield from batch


def share_read_ahead(locations: Sequence[Location]) -> Sequence[Location]:
    """Returns locations whose listings share calls, unless they do so already."""
    if len(locations) < 2 or locations[0].read_ahead:
        return locations
    shared = ReadAhead(find_common_prefixes((at.place, at.path) for at in locations))
    return [at._replace(read_ahead=shared) for at in locations]


def find_kinds(locations: Sequence[Location]) -> list[str | None]:
    """Returns the `kind` of each location. It asks in the order of paths, so that neighbours share their listings."""
    order = sorted(range(len(locations)), key=lambda index: f"{locations[index].name}/")
    kinds = dict(zip(order, map(Location.kind, looked_up([locations[index] for index in order])), strict=True))
    return [kinds[index] for index in range(len(locations))]


def file_info(name: str, entry: object_pb2.Object) -> Info:
    return {
        "name": name,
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
