"""The part of the fsspec file system that finds and lists names."""

import itertools
import os
import re
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from datetime import UTC, datetime
from functools import partial
from glob import has_magic
from typing import Any, Self

from fsspec.spec import AbstractFileSystem

from braid._arguments import (
    as_bool,
    wrong_type,
)
from braid._client import Client
from braid._connection import Place
from braid._fs_arguments import as_depth, as_name, as_names
from braid._paths import Info, Location, directory_info, looked_up, needing_ref
from braid._records import time_of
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


class _Listing(AbstractFileSystem):  # type: ignore[misc]
    client: Client
    _own_changes: Transaction | None
    _serves_event_loop: bool
    _reading: Reading | None = None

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
                found = at.children() or [info for info in [at.info()] if info["type"] == "file"]
        return found if detail else [info["name"] for info in found]

    def walk(
        self, path: str, maxdepth: int | None = None, topdown: bool = True, on_error: Any = None, **options: Any
    ) -> Iterator[Any]:
        path, maxdepth, topdown = as_name(path, "path"), as_depth(maxdepth), as_bool(topdown, "topdown")
        if not isinstance(on_error, str | None) and not callable(on_error):
            raise wrong_type(on_error, "on_error", "'omit', 'raise' or a function")
        return self._walk_from(path, maxdepth, topdown, on_error or _raise_unless_missing, options)

    def find(
        self, path: str, maxdepth: int | None = None, withdirs: bool = False, detail: bool = False, **options: Any
    ) -> Any:
        path, maxdepth = as_name(path, "path"), as_depth(maxdepth)
        withdirs, detail = as_bool(withdirs, "withdirs"), as_bool(detail, "detail")
        name = self._strip_protocol(path)
        if maxdepth is not None or "/" not in name:
            found = self._find_by_levels(name, maxdepth, withdirs, options)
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
        if has_magic(path) or not has_slash(path):
            return super().glob(path, maxdepth, **options)
        name = self._strip_protocol(path)
        found = {name: directory_info(name)} if self.isdir(path) else {}
        return found if options.get("detail") else list(found)

    def sizes(self, paths: Any) -> list[int]:
        names = listed(as_names(paths, "paths"))
        found = zip(names, self._look_up(names), strict=True)
        return [(at.info() if at else self.info(name))["size"] for name, at in found]

    def du(self, path: str, total: bool = True, maxdepth: int | None = None, withdirs: bool = False, **_: Any) -> Any:
        total = as_bool(total, "total")
        sizes = {name: info["size"] for name, info in self.find(path, maxdepth, withdirs, detail=True).items()}
        return sum(sizes.values()) if total else sizes

    def _walk_from(
        self, path: str, maxdepth: int | None, topdown: bool, on_error: Any, options: dict[str, Any]
    ) -> Iterator[Any]:
        if not has_slash(path) or self._strip_protocol(path).count("/") < 2 or self.isdir(path):
            view = self if maxdepth == 1 else self._in_one_state([path], keeps_versions=False)
            yield from AbstractFileSystem.walk(view, path, maxdepth, topdown, on_error, **options)

    def _find_by_levels(self, name: str, maxdepth: int | None, withdirs: bool, options: dict[str, Any]) -> Any:
        """Levels that come from a changing branch are one state if they are the same a second time."""
        view = self if maxdepth == 1 else self._in_one_state([name], keeps_versions=False)
        find = partial(AbstractFileSystem.find, view, name, maxdepth, withdirs, True, **options)
        found = find()
        if maxdepth in (None, 1) or "/" not in name or not view._can_change() or found == find():
            return found
        # One listing has one snapshot, but goes through all that is deeper too.
        below = ((each[len(name) :], info) for each, info in view.find(name, None, withdirs, detail=True).items())
        return {name + rest: info for rest, info in below if rest.count("/") <= (maxdepth or 0) and "//" not in rest}

    def _in_one_state(self, paths: list[str], keeps_versions: bool = True) -> Self:
        """Returns a view of the file system for one operation, which reads these paths or patterns in several steps."""
        if self._reading:
            return self
        prefixes: dict[Place, str] = {}
        for path in paths:
            repository, reference, inside = f"{before_wildcard(self._strip_protocol(path))}//".split("/", 2)
            place, prefix = Place(self.client._connection, repository, reference), inside[:-2]
            prefixes[place] = os.path.commonprefix([prefixes.get(place, prefix), prefix])
        view: Self = object.__new__(type(self))
        view.__dict__ = self.__dict__ | {"_reading": Reading(prefixes, keeps_versions)}
        return view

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
        return Location(place, inside, has_slash(path), self._changes, reading=self._reading)

    def _is_in_ref(self, path: str) -> bool:
        return bool(re.match("[^/]+/[^/]+/", self._strip_protocol(path)))

    def _look_up(self, paths: list[str], with_urls: bool = False) -> Iterator[Location | None]:
        """Yields each path's location from a bulk lookup, or nothing if it is not inside a ref."""
        are_inside = [self._is_in_ref(path) for path in paths]
        found = looked_up([self._locate(path) for path in itertools.compress(paths, are_inside)], with_urls)
        return (next(found) if is_inside else None for is_inside in are_inside)

    def _without_directories(self, paths: list[str]) -> list[str]:
        found = zip(paths, self._look_up(paths), strict=True)
        return [path for path, at in found if (at.kind() if at else self._type(path)) != "directory"]

    def _type(self, path: str) -> str | None:
        try:
            return str(self.info(path)["type"])
        except NotFoundError:
            return None


def has_slash(path: Any) -> bool:
    return str(path).endswith("/")


def before_wildcard(pattern: str) -> str:
    return re.split(r"[*?\[]", pattern, maxsplit=1)[0]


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


def _raise_unless_missing(error: OSError) -> None:
    with suppress(NotFoundError), needing_ref():
        raise error
