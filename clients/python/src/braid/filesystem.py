"""The fsspec file system `braid://REPOSITORY/REF/PATH`.

Only a missing name counts as missing. The defaults of fsspec would take any failure for that.
"""

import io
import itertools
import os
import re
import shutil
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from datetime import datetime, timezone
from functools import partial
from glob import has_magic
from pathlib import Path
from typing import IO, Any

import fsspec
from fsspec.callbacks import DEFAULT_CALLBACK
from fsspec.compression import compr
from fsspec.core import get_compression
from fsspec.implementations.local import make_path_posix, trailing_sep
from fsspec.spec import AbstractBufferedFile, AbstractFileSystem
from fsspec.utils import other_paths

from braid import _files, _folders, _moves, _writes
from braid._branch import Branch
from braid._client import Client
from braid._connection import Place
from braid._download import Download, changed
from braid._parallel import in_order
from braid._paths import Info, Location, directory_info, file_info, looked_up, needing_ref
from braid._pending import Spool
from braid._records import time_of
from braid._ref import check_text_options
from braid._transaction import Transaction
from braid._upload import Body, Target
from braid.errors import (
    InvalidArgumentError,
    MissingRefError,
    NotFoundError,
    PreconditionFailedError,
    UnsupportedError,
)

# What fsspec and its users pass to every file system. There is no cache of listings that they could tune.
_COMMON_OPTIONS = {"use_listings_cache", "listings_expiry_time", "max_paths", "asynchronous", "loop"}
_BUFFER_OPTIONS = {"block_size", "cache_type", "cache_options", "size", "batch_size"}
_PARALLEL_READS = 16
_TEXT_OPTIONS = ("encoding", "errors", "newline")

# The transactions that the running code is inside of. asyncio passes them on to its tasks and their threads.
_surrounding: ContextVar[tuple[tuple[str, Transaction], ...]] = ContextVar("braid_transactions", default=())


class BraidTransaction(fsspec.transaction.Transaction):  # type: ignore[misc]
    """Stages the changes of a `with` block together at its end, on any branches and repositories."""

    def start(self) -> None:
        if self.fs._intrans:
            raise InvalidArgumentError("a transaction has begun already: they cannot be nested")
        connection = self.fs.client._connection
        self.fs._own_changes = changes = Transaction(connection, Spool())
        _surrounding.set((*_surrounding.get(), (connection.fingerprint(), changes)))
        super().start()

    def complete(self, commit: bool = True) -> None:
        fs = self.fs
        changes = fs._own_changes
        fs._own_changes, fs._intrans, fs._transaction = None, False, None
        _surrounding.set(tuple(each for each in _surrounding.get() if each[1] is not changes))
        self.files.clear()
        try:
            if commit:
                changes.apply()
        finally:
            changes.discard()


class BraidFile(AbstractBufferedFile):  # type: ignore[misc]
    """One version of a file, for reading."""

    def __init__(self, fs: "BraidFileSystem", at: Location, download: Download, **options: Any) -> None:
        self._download = download
        self._details = file_info(at.name, download.entry)
        self._options = options | {"checksum": download.entry.checksum}
        super().__init__(fs, at.name, "rb", size=download.entry.size, **options)

    def __reduce__(self) -> Any:
        # The copy is opened with the checksum, and so finds out if the file was replaced.
        return partial(self.fs.open, **self._options), (self.path,), {"loc": self.loc}

    def _fetch_range(self, start: int, end: int) -> bytes:
        return self._download.read(start, end)


class BraidFileSystem(AbstractFileSystem):  # type: ignore[misc]
    """Repositories, their refs and their files. Takes a `client`, or the arguments of `Client`."""

    protocol = "braid"
    transaction_type = BraidTransaction

    def __init__(self, client: Client | None = None, **options: Any) -> None:
        super().__init__()
        self._serves_event_loop = bool(options.get("asynchronous"))
        options = {name: value for name, value in options.items() if name not in _COMMON_OPTIONS}
        if client and options:
            raise InvalidArgumentError(f"give either a client or its arguments, such as '{min(options)}'")
        self.client = client or Client(**options)
        self._own_changes: Transaction | None = None

    @property
    def _changes(self) -> Transaction | None:
        """zarr makes an instance of its own for its event loop, which takes part in its caller's transaction."""
        if self._own_changes or not self._serves_event_loop:
            return self._own_changes
        return dict(_surrounding.get()).get(self.client._connection.fingerprint())

    def __reduce__(self) -> Any:
        if self._changes:
            raise TypeError("the file system is in a transaction, which another process cannot take part in")
        return super().__reduce__()

    def start_transaction(self) -> Any:
        self.transaction.start()
        return self.transaction

    def info(self, path: str, **_: Any) -> Info:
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
        return modified or datetime.fromtimestamp(0, timezone.utc)

    def ls(self, path: str, detail: bool = True, **_: Any) -> list[Any]:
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
        if not _has_slash(path) or self._strip_protocol(path).count("/") < 2 or self.isdir(path):
            yield from super().walk(path, maxdepth, topdown, on_error or _raise_unless_missing, **options)

    def find(
        self, path: str, maxdepth: int | None = None, withdirs: bool = False, detail: bool = False, **options: Any
    ) -> Any:
        name = self._strip_protocol(path)
        if maxdepth is not None or "/" not in name:
            found = super().find(name, maxdepth, withdirs, True, **options)
            if _has_slash(path) and found.get(name, {}).get("type") != "directory":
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
        if has_magic(path) or not _has_slash(path):
            return super().glob(path, maxdepth, **options)
        name = self._strip_protocol(path)
        found = {name: directory_info(name)} if self.isdir(path) else {}
        return found if options.get("detail") else list(found)

    def expand_path(self, path: Any, recursive: bool = False, maxdepth: int | None = None, **_: Any) -> list[str]:
        """Returns the names that paths stand for. A directory has a slash if a file has its name too."""
        if maxdepth is not None and maxdepth < 1:
            raise InvalidArgumentError("maxdepth must be at least 1")
        found: set[str] = set()
        for each in _as_list(path):
            if self._is_pattern(each):
                matches, depth = self._glob(each, maxdepth), maxdepth and maxdepth - 1
                found.update(self._plain(name) for name in matches)
                below = [name for name, kind in matches.items() if kind == "directory" and recursive and depth != 0]
            else:
                if (recursive or _has_slash(each)) and not self.exists(each):
                    raise NotFoundError(f"there is nothing at '{each}'", subject=each)
                found.add(self._plain(each))
                below, depth = [each] if recursive else [], maxdepth
            for name in below:
                found.update(set(self.find(name, depth, withdirs=True)) - {self._strip_protocol(name)})
        if not found:
            raise NotFoundError(f"no file matches '{path}'", subject=str(path))
        return sorted(found)

    def sign(self, path: str, expiration: int | None = None, **_: Any) -> str:
        """Returns a download URL that lasts `expiration` seconds. The server's limit of 900 is also the default."""
        if expiration is not None and not 1 <= expiration < 1 << 32:
            raise InvalidArgumentError(f"expiration is {expiration}: give the URL's lifetime in seconds")
        return self._locate(path).url(expiration and int(expiration))

    def cat_file(self, path: str, start: int | None = None, end: int | None = None, **_: Any) -> bytes:
        return _read(self._locate(path), start, end)

    def cat(self, path: Any, recursive: bool = False, on_error: str = "raise", **options: Any) -> Any:
        names = self.expand_path(path, recursive, options.get("maxdepth"))
        if len(names) == 1 and not isinstance(path, list) and names[0] == self._strip_protocol(path):
            return self.cat_file(names[0], **options)
        handling = "raise" if on_error == "raise" else "return"
        read = self.cat_ranges(names, options.get("start"), options.get("end"), on_error=handling)
        found = zip(names, read, strict=True)
        return {name: data for name, data in found if on_error == "return" or not isinstance(data, Exception)}

    def cat_ranges(
        self, paths: list[str], starts: Any, ends: Any, max_gap: int | None = None, on_error: str = "return", **_: Any
    ) -> list[Any]:
        def read(job: tuple[str, Location | None, int | None, int | None]) -> bytes | Exception:
            path, at, start, end = job
            try:
                return _read(at or self._locate(path), start, end)
            except Exception as error:
                if on_error != "return":
                    raise
                return error

        if max_gap is not None:
            raise UnsupportedError("ranges are not merged: give no max_gap")
        if not isinstance(paths, list):
            raise TypeError("paths must be a list")
        starts, ends = (each if isinstance(each, list) else [each] * len(paths) for each in (starts, ends))
        jobs = zip(paths, self._look_up(paths, with_urls=True), starts, ends, strict=True)
        return list(in_order(read, jobs, _PARALLEL_READS))

    def sizes(self, paths: Any) -> list[int]:
        names = _as_list(paths)
        found = zip(names, self._look_up(names), strict=True)
        return [(at.info() if at else self.info(name))["size"] for name, at in found]

    def du(self, path: str, total: bool = True, maxdepth: int | None = None, withdirs: bool = False, **_: Any) -> Any:
        sizes = {name: info["size"] for name, info in self.find(path, maxdepth, withdirs, detail=True).items()}
        return sum(sizes.values()) if total else sizes

    def get(
        self,
        rpath: Any,
        lpath: Any,
        recursive: bool = False,
        callback: Any = DEFAULT_CALLBACK,
        maxdepth: int | None = None,
        **options: Any,
    ) -> None:
        lpath = lpath if isinstance(lpath, list) else make_path_posix(os.fspath(lpath))
        names, files = self._copies(rpath, lpath, recursive, maxdepth, _is_folder)
        if isinstance(lpath, str):
            for name, file in zip(names, files, strict=True):
                if inside := file[len(lpath.rstrip("/")) + 1 :].removesuffix("/"):
                    _folders.file_in(Path(lpath), inside, name)
        callback.set_size(len(files))
        for name, at, file in callback.wrap(zip(names, self._look_up(names, with_urls=True), files, strict=True)):
            with callback.branched(name, file) as child:
                if at and isinstance(file, str | os.PathLike):
                    _save(at, Path(file), child)
                else:
                    self.get_file(name, file, child, **options)

    def get_file(
        self, rpath: str, lpath: Any = None, callback: Any = DEFAULT_CALLBACK, outfile: Any = None, **options: Any
    ) -> None:
        if outfile is not None or not isinstance(lpath, str | os.PathLike):
            super().get_file(rpath, lpath, callback, outfile, **options)
        else:
            _save(self._locate(rpath), Path(lpath), callback)

    def pipe(self, path: Any, value: Any = None, **options: Any) -> None:
        for name, content in (path if isinstance(path, Mapping) else {path: value}).items():
            self.pipe_file(name, content, **options)

    def pipe_file(self, path: str, value: bytes, mode: str = "overwrite", **options: Any) -> None:
        at = self._locate(path)
        _writes.create_file(at, _target(at, mode, **options), Body(io.BytesIO(value)))

    def put_file(
        self, lpath: str, rpath: str, callback: Any = DEFAULT_CALLBACK, mode: str = "overwrite", **options: Any
    ) -> None:
        if os.path.isdir(lpath):
            if not os.listdir(lpath):
                self.makedirs(rpath, exist_ok=True)
            return
        at = self._locate(rpath)
        with open(lpath, "rb") as content:
            body = Body(content, callback.relative_update)
            callback.set_size(body.size)
            _writes.create_file(at, _target(at, mode, **options), body)

    def cp_file(self, path1: str, path2: str, **_: Any) -> None:
        source, destination = self._locate(path1), self._locate(path2)
        kind = source.kind()
        if kind is None:
            raise source.not_found()
        if kind == "directory":
            if not source.has_objects(but_marker=True):
                self.makedirs(path2, exist_ok=True)
        elif source.place.repository == destination.place.repository:
            _writes.copy_file(source, destination)
        else:
            download = source.download()
            kept: dict[str, Any] = {"content_type": download.entry.content_type, "metadata": download.entry.metadata}
            with self.open(path2, "wb", **kept) as file:
                file.writelines(download.chunks(0, download.entry.size))

    def copy(
        self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None, **options: Any
    ) -> None:
        old, new = self._copies(path1, path2, recursive, maxdepth, lambda path: _has_slash(path) or self.isdir(path))
        # By default, a recursive copy would skip a file that has disappeared.
        super().copy(old, new, recursive, maxdepth, options.pop("on_error", None) or "raise", **options)

    def mv(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None, **_: Any) -> None:
        """Moves atomically. A directory that is named moves whole; one that a pattern matches only if `recursive`."""
        if maxdepth is not None:
            raise UnsupportedError("a move takes no maxdepth: name the files by a pattern")
        _moves.move(self._pairs(path1, path2, recursive), self._changes)

    def rm_file(self, path: str) -> None:
        self._remove([self._locate(path)], recursive=False)

    def rm(self, path: Any, recursive: bool = False, maxdepth: int | None = None) -> None:
        """Removes atomically. A directory that is named alone may have any size."""
        if maxdepth is not None:
            names = self._without_directories(self.expand_path(path, recursive, maxdepth))
        else:
            names = [name for each in _as_list(path) for name in self._matches(each, recursive)]
        self._remove([self._locate(name) for name in names], recursive and maxdepth is None)

    def mkdir(self, path: str, create_parents: bool = True, **_: Any) -> None:
        """Stages the empty object `DIRECTORY/`. A directory that is there already is accepted with `create_parents`."""
        if not create_parents:
            parent = self._locate(self._parent(path))
            if parent.kind() != "directory":
                raise parent.not_found()
        self.makedirs(path, exist_ok=create_parents)

    def makedirs(self, path: str, exist_ok: bool = False) -> None:
        at = self._locate(path)
        kind = at.kind()
        if kind is None and at.has_slash:
            kind = at._replace(has_slash=False).kind()
        if kind is None:
            _writes.make_directory(at)
        elif kind == "file" or not exist_ok:
            raise _files.exists(at.place, at.path)

    def rmdir(self, path: str) -> None:
        at = self._locate(path)
        kind = at.kind()
        if kind != "directory":
            raise NotADirectoryError(f"'{at.name}' is a file: use rm") if kind else at.not_found()
        if at.has_objects(but_marker=True):
            raise PreconditionFailedError(f"'{at.name}' is not empty: use rm", reason="directory_not_empty")
        self._branch(at).delete(at.prefix)

    def open(
        self,
        path: str,
        mode: str = "rb",
        block_size: int | None = None,
        cache_options: Mapping[str, Any] | None = None,
        compression: str | None = None,
        **options: Any,
    ) -> Any:
        if "b" not in mode:
            text = [options.pop(name, None) for name in _TEXT_OPTIONS]
            file = self.open(path, mode.replace("t", "") + "b", block_size, cache_options, compression, **options)
            return _files.as_text(file, *text)
        if mode == "rb":
            if _has_slash(path):
                raise IsADirectoryError(f"'{path}' names a directory")
            return super().open(path, mode, block_size, cache_options, compression, **options)
        return self._writer(self._locate(path), mode, get_compression(path, compression), **options)

    def _open(
        self,
        path: str,
        mode: str = "rb",
        block_size: int | None = None,
        autocommit: bool = True,
        cache_options: Mapping[str, Any] | None = None,
        **options: Any,
    ) -> Any:
        at = self._locate(path)
        if mode != "rb":
            return self._writer(at, mode, None, autocommit, **options)
        download = at.download()
        if options.get("checksum", download.entry.checksum) != download.entry.checksum:
            raise changed(at.place, at.path)
        cache = {"cache_type": options.get("cache_type", "readahead"), "cache_options": cache_options}
        return BraidFile(self, at, download, block_size=block_size, **cache)

    def _writer(
        self, at: Location, mode: str, compression: str | None, autocommit: bool | None = None, **options: Any
    ) -> _files.Writer:
        if mode not in ("wb", "xb", "ab"):
            raise UnsupportedError(f"mode '{mode}' is not possible, because an object is written whole: use 'wb'")
        check_text_options(mode, *(options.pop(name, None) for name in _TEXT_OPTIONS))
        if mode == "ab" and compression == "zip":
            raise UnsupportedError(f"cannot append to '{at.name}': a second ZIP archive would hide the first")
        if autocommit:
            at = at._replace(transaction=None)
        if autocommit is False and not self._changes:
            raise UnsupportedError("autocommit=False needs a transaction: use `with fs.transaction:`")
        if mode == "xb" and at.kind():
            raise _files.exists(at.place, at.path)
        if old := at.entry() if mode == "ab" else None:
            options = {"content_type": old.content_type, "metadata": old.metadata} | options
        target, name = _target(at, "create" if mode == "xb" else "overwrite", **options), at.place.address(at.path)
        if at.transaction:
            # A refusal at the close would fail the whole transaction.
            at.check_room("file")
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

    def _locate(self, path: str) -> Location:
        repository, _, rest = self._strip_protocol(path).partition("/")
        reference, _, inside = rest.partition("/")
        if not repository or not reference:
            raise InvalidArgumentError(f"'{path}' names no ref: write braid://REPOSITORY/REF/PATH", subject=str(path))
        return Location(Place(self.client._connection, repository, reference), inside, _has_slash(path), self._changes)

    def _look_up(self, paths: list[str], with_urls: bool = False) -> Iterator[Location | None]:
        """Yields each path's location from a bulk lookup, or nothing if it is not inside a ref."""
        are_inside = [bool(re.match("[^/]+/[^/]+/", self._strip_protocol(path))) for path in paths]
        found = looked_up([self._locate(path) for path in itertools.compress(paths, are_inside)], with_urls)
        return (next(found) if is_inside else None for is_inside in are_inside)

    def _without_directories(self, paths: list[str]) -> list[str]:
        found = zip(paths, self._look_up(paths), strict=True)
        return [path for path, at in found if (at.kind() if at else self._type(path)) != "directory"]

    def _branch(self, at: Location) -> Branch:
        branch = Branch(at.place)
        branch._transaction = at.transaction
        return branch

    def _type(self, path: str) -> str | None:
        try:
            return str(self.info(path)["type"])
        except NotFoundError:
            return None

    def _is_pattern(self, path: str) -> bool:
        """The name of something that exists is no pattern. It is refused if as one it would match something else."""
        name = self._strip_protocol(path)
        if not has_magic(name):
            return False
        if any(map(has_magic, name.split("/")[:2])) or not self.exists(path):
            return True
        if others := set(self.glob(path)) - {name}:
            raise InvalidArgumentError(
                f"'{path}' is a name, and also a pattern that matches '{min(others)}': "
                "use glob.escape(), or cat_file, cp_file, get_file or rm_file",
                subject=path,
            )
        return False

    def _glob(self, pattern: str, maxdepth: int | None = None) -> dict[str, str]:
        """Returns the type of each match. Matches keep the slash at the end of the pattern."""
        slash = "/" if _has_slash(pattern) else ""
        found = {name + slash: info.get("type") for name, info in self.glob(pattern, maxdepth, detail=True).items()}
        return {name: kind for name, kind in found.items() if kind == "directory" or not slash}

    def _plain(self, path: str) -> str:
        """Returns the shortest name that means the same."""
        name: str = self._strip_protocol(path)
        return f"{name}/" if _has_slash(path) and self.isfile(name) else name

    def _copies(
        self, source: Any, destination: Any, recursive: bool, maxdepth: int | None, is_directory: Callable[[str], bool]
    ) -> tuple[list[str], list[str]]:
        """Returns the sources and destinations of a copy. They are those of fsspec, but by the rule for patterns."""
        if isinstance(source, list) and isinstance(destination, list):
            return source, destination
        names = self.expand_path(source, recursive, maxdepth)
        if recursive or any("**" in each for each in _as_list(source)):
            self._refuse_hidden(source, maxdepth)
        if not isinstance(destination, list):
            destination = os.fspath(destination)
        if not isinstance(source, str | os.PathLike):
            return names, other_paths(names, destination, flatten=True)
        source = os.fspath(source)
        if not recursive or maxdepth is not None:
            names = self._without_directories([name for name in names if not _has_slash(name)])
        if not names:
            return [], []
        if self._is_pattern(source):
            goes_inside = len(names) == 1
        else:
            goes_inside = isinstance(destination, str) and not _has_slash(source) and is_directory(destination)
        return names, other_paths(names, destination, exists=goes_inside)

    def _refuse_hidden(self, source: Any, maxdepth: int | None) -> None:
        for each in _as_list(source):
            matches = self._glob(each, maxdepth) if self._is_pattern(each) else {each: self._type(each)}
            checked: tuple[str, ...] = ()
            for path, kind in matches.items():
                name = self._strip_protocol(path)
                if kind == "directory" and "/" in name and not name.startswith(checked):
                    # A listing by levels has no empty names.
                    self._locate(name).refuse_hidden(empty_names=maxdepth is not None)
                    checked += (f"{name}/",)

    def _matches(self, path: str, recursive: bool) -> list[str]:
        """Returns what a pattern matches, or else the name."""
        if not self._is_pattern(path):
            return [path]
        if names := [name for name, kind in self._glob(path).items() if recursive or kind == "file"]:
            return names
        raise NotFoundError(f"no file matches '{path}'", subject=path)

    def _pairs(self, source: Any, destination: Any, recursive: bool) -> list[_moves.Move]:
        if isinstance(destination, list):
            return [(self._locate(old), self._locate(new)) for old, new in zip(source, destination, strict=True)]
        to = self._locate(destination)
        if isinstance(source, list):
            names = [name for each in source for name in self._matches(each, recursive)]
            return [(at, to.child(at.name.rpartition("/")[2])) for at in map(self._locate, names)]
        source = os.fspath(source)
        if (names := self._matches(source, recursive)) != [source]:
            root = re.split(r"[*?\[]", self._strip_protocol(source))[0].rpartition("/")[0]
            return [(at, to.child(at.name[len(root) + 1 :])) for at in map(self._locate, names) if at.name != root]
        at = self._locate(source)
        is_directory = os.fspath(destination).endswith("/") or to.kind() == "directory"
        goes_inside = is_directory and not source.endswith("/") and at.name != to.name
        return [(at, to.child(at.name.rpartition("/")[2]) if goes_inside else to)]

    def _remove(self, locations: list[Location], recursive: bool) -> None:
        changes = self._changes or Transaction(self.client._connection)
        kinds = [(at, at.kind()) for at in looked_up(locations)]
        for at, kind in kinds:
            if kind is None:
                raise at.not_found()
            if not at.path:
                raise InvalidArgumentError(f"'{at.name}' is a whole ref: remove '{at.name}/*', or delete the branch")
            if kind == "directory" and not recursive:
                raise IsADirectoryError(f"'{at.name}' is a directory: pass recursive=True")
        for at, kind in kinds:
            if kind == "directory" and len(kinds) == 1:
                self._branch(at).delete_directory(at.path)
                continue
            # A directory that the file hides would otherwise appear in its place.
            if kind == "directory" or (recursive and at.is_visible_directory()):
                for path in changes.paths(at.place, at.prefix):
                    changes.delete(at.place, path)
            if kind == "file":
                changes.delete(at.place, at.path)
        if not self._changes:
            changes.apply()


def _read(at: Location, start: int | None, end: int | None) -> bytes:
    download = at.download()
    start, end, _step = slice(start, end).indices(download.entry.size)
    return download.read(start, end)


def _save(at: Location, file: Path, callback: Any) -> None:
    try:
        download = at.download()
    except IsADirectoryError:
        os.makedirs(file, exist_ok=True)
        return
    callback.set_size(download.entry.size)
    _folders.save_through(download, file, callback.relative_update)


def _target(
    at: Location, mode: str, content_type: str | None = None, metadata: Mapping[str, str] | None = None, **others: Any
) -> Target:
    if unknown := others.keys() - _BUFFER_OPTIONS:
        raise InvalidArgumentError(f"a write takes content_type and metadata, but not '{min(unknown)}'")
    if mode not in ("overwrite", "create"):
        raise InvalidArgumentError(f"mode '{mode}' is neither 'overwrite' nor 'create'")
    content_type = _files.content_type_of(at.path) if content_type is None else content_type
    return Target(at.file_path(), content_type, dict(metadata or {}), 0 if mode == "create" else None)


def _has_slash(path: Any) -> bool:
    return str(path).endswith("/")


def _as_list(path: Any) -> list[str]:
    return [os.fspath(each) for each in ([path] if isinstance(path, str | os.PathLike) else path)]


def _is_folder(local: str) -> bool:
    return bool(trailing_sep(local)) or os.path.isdir(local)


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
