"""The part of the fsspec file system that finds and lists names."""

import itertools
import re
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from datetime import UTC, datetime
from glob import has_magic
from typing import Any, NamedTuple, Self

from fsspec.spec import AbstractFileSystem

from braid._arguments import (
    as_bool,
    wrong_type,
)
from braid._client import Client
from braid._connection import Place
from braid._fs_arguments import as_depth, as_name, as_names
from braid._fs_levels import ANY_NAME, NameFilter, before_wildcard, build_filters
from braid._paths import Info, Location, directory_info, find_kinds, looked_up, needing_ref
from braid._read_ahead import ReadAhead, find_common_prefixes
from braid._records import time_of
from braid._rpc import Rpc
from braid._states import Reading, is_pinned
from braid._transaction import Transaction
from braid.errors import (
    InvalidArgumentError,
    MissingRefError,
    NotFoundError,
    PermissionDeniedError,
)

# The transactions that the running code is inside of. asyncio passes them on to its tasks and their threads.
surrounding: ContextVar[tuple[tuple[str, Transaction], ...]] = ContextVar("braid_transactions", default=())
# The option by which `glob` tells `find` what it needs.
_FILTERS = "_braid_filters"


class _Search(NamedTuple):
    """What `find` looks for below a directory."""

    depth: int | None
    withdirs: bool
    filters: tuple[NameFilter, ...]
    on_error: Any


class _Listing(AbstractFileSystem):  # type: ignore[misc]
    client: Client
    _own_changes: Transaction | None
    _serves_event_loop: bool
    _reading: Reading | None = None
    _read_ahead: ReadAhead | None = None

    @property
    def _changes(self) -> Transaction | None:
        """zarr makes an instance of its own for its event loop, which takes part in its caller's transaction."""
        if self._own_changes or not self._serves_event_loop:
            return self._own_changes
        return dict(surrounding.get()).get(self.client._connection.fingerprint())

    def info(self, path: str, **_: Any) -> Info:
        path = as_name(path, "path")
        name = self._strip_protocol(path)
        if "/" in name:
            with _asking_about(self._locate(path)) as at:
                return at.info()
        if name:
            self.client.repository(name).default_branch()
        return directory_info(name)

    def exists(self, path: str, **_: Any) -> bool:
        return self._type(path) is not None

    def isdir(self, path: str) -> bool:
        return self._type(path) == "directory"

    def isfile(self, path: str) -> bool:
        return self._type(path) == "file"

    def modified(self, path: str) -> datetime:
        """Returns when a file or a directory's marker was written, or the start of 1970 if there is no marker."""
        at = self._locate(path)
        modified: datetime | None = at.info().get("mtime")
        if not modified and at.path and (marker := at.child("").entry()):
            return time_of(marker.mtime)
        return modified or datetime.fromtimestamp(0, UTC)

    def ls(self, path: str, detail: bool = True, **_: Any) -> list[Any]:
        path, detail = as_name(path, "path"), as_bool(detail, "detail")
        name = self._strip_protocol(path)
        if not name:
            found = [directory_info(repository.name) for repository in self.client.repositories()]
        elif "/" not in name:
            repository = self.client.repository(name)
            found = [directory_info(f"{name}/{ref.name}") for ref in (*repository.branches(), *repository.tags())]
        else:
            with _asking_about(self._locate(path)) as at:
                found = at.children()
                if not found and not at.is_known_directory():
                    found = [info for info in [at.info()] if info["type"] == "file"]
        return found if detail else [info["name"] for info in found]

    def walk(
        self, path: str, maxdepth: int | None = None, topdown: bool = True, on_error: Any = None, **options: Any
    ) -> Iterator[Any]:
        path, maxdepth, topdown = as_name(path, "path"), as_depth(maxdepth), as_bool(topdown, "topdown")
        return self._walk_from(path, maxdepth, topdown, _as_error_handling(on_error), options)

    def find(
        self, path: str, maxdepth: int | None = None, withdirs: bool = False, detail: bool = False, **options: Any
    ) -> Any:
        path, maxdepth = as_name(path, "path"), as_depth(maxdepth)
        withdirs, detail = as_bool(withdirs, "withdirs"), as_bool(detail, "detail")
        name = self._strip_protocol(path)
        filters, on_error = options.get(_FILTERS, ()), _as_error_handling(options.get("on_error"))
        if maxdepth is not None or filters or "/" not in name:
            found = self._find_by_levels(name, _Search(maxdepth, withdirs, filters, on_error))
            if has_slash(path) and found.get(name, {}).get("type") != "directory":
                found.pop(name, None)
            return found if detail else list(found)
        at = self._locate(path)
        try:
            found = at.tree(withdirs)
            if not found and ((info := at.info())["type"] == "file" or withdirs):
                found = {name: info}
        except NotFoundError:
            found = {}
        return dict(sorted(found.items())) if detail else sorted(found)

    def glob(self, path: str, maxdepth: int | None = None, **options: Any) -> Any:
        path, maxdepth = as_name(path, "path"), as_depth(maxdepth)
        if has_magic(path):
            # fsspec passes its options on to `find`, and matches the pattern against what that returns.
            return super().glob(path, maxdepth, **options, **{_FILTERS: build_filters(self._strip_protocol(path))})
        if not has_slash(path):
            return super().glob(path, maxdepth, **options)
        name = self._strip_protocol(path)
        found = {name: directory_info(name)} if self.isdir(path) else {}
        return found if options.get("detail") else list(found)

    def sizes(self, paths: Any) -> list[int]:
        names = listed(as_names(paths, "paths"))
        found = zip(names, self._look_up(names), strict=True)
        return [(at.info() if at else self.info(name))["size"] for name, at in found]

    def du(self, path: str, total: bool = True, maxdepth: int | None = None, withdirs: bool = False, **_: Any) -> Any:
        path, total = as_name(path, "path"), as_bool(total, "total")
        maxdepth, withdirs = as_depth(maxdepth), as_bool(withdirs, "withdirs")
        is_whole_directory = total and maxdepth is None and "/" in self._strip_protocol(path)
        if is_whole_directory and (size := self._locate(path).measure_size()) is not None:
            return size
        sizes = {name: info["size"] for name, info in self.find(path, maxdepth, withdirs, detail=True).items()}
        return sum(sizes.values()) if total else sizes

    def _walk_from(
        self, path: str, maxdepth: int | None, topdown: bool, on_error: Any, options: dict[str, Any]
    ) -> Iterator[Any]:
        if has_slash(path) and self._strip_protocol(path).count("/") >= 2 and not self.isdir(path):
            return
        view = self if maxdepth == 1 else self._in_one_state([path], keeps_versions=False)
        steps = AbstractFileSystem.walk(view, path, maxdepth, topdown, on_error, **options)
        yield from steps if view is self else view._showing_own_changes(steps)

    def _showing_own_changes(self, steps: Iterator[Any]) -> Iterator[Any]:
        """A program may change a directory before its walk gets there."""
        seen = Rpc.changes_tried
        for step in steps:
            yield step
            if seen != Rpc.changes_tried:
                seen = Rpc.changes_tried
                self._forget_listings()

    def _find_by_levels(self, name: str, search: _Search) -> dict[str, Info]:
        """Levels that come from a changing branch are one state if they are the same a second time."""
        view = self if search.depth == 1 else self._in_one_state([name], keeps_versions=False)
        found = view._find_with_root(name, search)
        if search.depth == 1 or "/" not in name or not view._can_change():
            return found
        view._forget_listings()
        if found == view._find_with_root(name, search):
            return found
        # One listing has one snapshot, but goes through all that is deeper too.
        everything: dict[str, Info] = view.find(name, None, search.withdirs, detail=True)
        if search.depth is None:
            return everything
        below = ((each[len(name) :], info) for each, info in everything.items())
        return {name + rest: info for rest, info in below if rest.count("/") <= search.depth and "//" not in rest}

    def _find_with_root(self, name: str, search: _Search) -> dict[str, Info]:
        found = self._find_below(name, search)
        # A pattern with filters cannot match its root.
        if name and not search.filters and (search.withdirs or not found):
            try:
                info = self.info(name)
                if search.withdirs if info["type"] == "directory" else not found:
                    found[name] = info
            except NotFoundError as error:
                _handle_error(error, search.on_error)
        return dict(sorted(found.items()))

    def _find_below(self, name: str, search: _Search) -> dict[str, Info]:
        found: dict[str, Info] = {}
        # The next directory is the last, so that they are listed in the order of their paths.
        waiting = [(f"{name}/" if search.filters else name, 0)]
        while waiting:
            directory, level = waiting.pop()
            wanted = search.filters[level] if level < len(search.filters) else ANY_NAME
            is_whole = search.depth is None and wanted is ANY_NAME and "/" in self._strip_protocol(directory)
            try:
                infos = self._list_whole(directory, search.withdirs) if is_whole else self._list(directory, wanted)
            except OSError as error:
                _handle_error(error, search.on_error)
                continue
            # Of a file and a directory with one name, fsspec's levels show the directory, and `Location.tree` the file.
            for info in infos:
                if info["type"] == "file" or (search.withdirs and (search.depth or info["name"] not in found)):
                    found[info["name"]] = info
            if not is_whole and level + 1 != search.depth:
                waiting += [(info["name"], level + 1) for info in reversed(infos) if info["type"] == "directory"]
        return found

    def _list_names_below(self, directory: str, depth: int | None) -> Iterable[str]:
        return self._find_below(self._strip_protocol(directory), _Search(depth, True, (), _raise_unless_missing))

    def _list_whole(self, directory: str, withdirs: bool) -> list[Info]:
        at = self._locate(directory)
        return [info for name, info in at.tree(withdirs).items() if name != at.name]

    def _list(self, directory: str, wanted: NameFilter) -> list[Info]:
        if "/" not in self._strip_protocol(directory):
            return [info for info in self.ls(directory) if wanted.matches(info["name"].rpartition("/")[2])]
        at = self._locate(directory)
        if wanted.start:
            # The directory may be allowed although nothing with that start is, or the start may be too long for a path.
            with suppress(InvalidArgumentError, PermissionDeniedError):
                return at.children(wanted)
        return at.children(wanted._replace(start=""))

    def _in_one_state(self, paths: list[str], keeps_versions: bool = True) -> Self:
        """Returns a view of the file system for one operation, which reads these paths or patterns in several steps."""
        if self._reading:
            return self
        prefixes = find_common_prefixes(map(self._split_before_wildcard, paths))
        view: Self = object.__new__(type(self))
        view.__dict__ = self.__dict__ | {"_reading": Reading(prefixes, keeps_versions)}
        view._read_ahead = ReadAhead(prefixes)
        return view

    def _split_before_wildcard(self, path: str) -> tuple[Place, str]:
        repository, reference, inside = f"{before_wildcard(self._strip_protocol(path))}//".split("/", 2)
        return Place(self.client._connection, repository, reference), inside[:-2]

    def _forget_listings(self) -> None:
        if self._read_ahead and self._can_change():
            self._read_ahead.forget()

    def _can_change(self) -> bool:
        return bool(self._reading and self._reading.can_change())

    def _meet(self, paths: list[str], again: bool = False) -> None:
        """Looks at the files that this view has not met yet, or `again` at all, unless their ref is pinned."""
        if reading := self._reading:
            inside = [self._locate(path) for path in paths if self._is_in_ref(path)]
            changing = [at for at in inside if not at.has_slash and not is_pinned(at.source)]
            for at in looked_up([at for at in changing if again or not reading.has_met(at.source, at.path)]):
                # The read itself reports these, for its own file.
                with suppress(InvalidArgumentError, MissingRefError, PermissionDeniedError):
                    at.entry()

    def _locate(self, path: str) -> Location:
        path = as_name(path, "path")
        repository, _, rest = self._strip_protocol(path).partition("/")
        reference, _, inside = rest.partition("/")
        if not repository or not reference:
            raise InvalidArgumentError(f"'{path}' names no ref: write braid://REPOSITORY/REF/PATH", subject=str(path))
        place = Place(self.client._connection, repository, reference)
        reading, read_ahead = self._reading, self._read_ahead
        return Location(place, inside, has_slash(path), self._changes, reading=reading, read_ahead=read_ahead)

    def _is_in_ref(self, path: str) -> bool:
        return bool(re.match("[^/]+/[^/]+/", self._strip_protocol(path)))

    def _look_up(self, paths: list[str], with_urls: bool = False) -> Iterator[Location | None]:
        """Yields each path's location from a bulk lookup, or nothing if it is not inside a ref."""
        are_inside = [self._is_in_ref(path) for path in paths]
        found = looked_up([self._locate(path) for path in itertools.compress(paths, are_inside)], with_urls)
        return (next(found) if is_inside else None for is_inside in are_inside)

    def _without_directories(self, paths: list[str]) -> list[str]:
        return [path for path, kind in self._find_types(paths).items() if kind != "directory"]

    def _find_types(self, paths: list[str]) -> dict[str, str | None]:
        inside = list(filter(self._is_in_ref, paths))
        kinds = dict(zip(inside, find_kinds([self._locate(path) for path in inside]), strict=True))
        return {path: kinds[path] if path in kinds else self._type(path) for path in paths}

    def _type(self, path: str) -> str | None:
        try:
            return str(self.info(path)["type"])
        except NotFoundError:
            return None


def has_slash(path: Any) -> bool:
    return str(path).endswith("/")


def listed(names: str | list[str]) -> list[str]:
    return [names] if isinstance(names, str) else names


@contextmanager
def _asking_about(at: Location) -> Iterator[Location]:
    """A ref that is itself asked about is a name like any other, and so may be missing."""
    try:
        yield at
    except MissingRefError as error:
        if at.path:
            raise
        raise NotFoundError(str(error), code=error.code, subject=error.subject) from None


def _as_error_handling(value: object) -> Any:
    if not isinstance(value, str | None) and not callable(value):
        raise wrong_type(value, "on_error", "'omit', 'raise' or a function")
    return value or _raise_unless_missing


def _handle_error(error: OSError, on_error: Any) -> None:
    if on_error == "raise":
        raise error
    if callable(on_error):
        on_error(error)


def _raise_unless_missing(error: OSError) -> None:
    with suppress(NotFoundError), needing_ref():
        raise error
