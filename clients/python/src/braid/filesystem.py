"""The fsspec file system `braid://REPOSITORY/REF/PATH`.

Only a missing name counts as missing. The defaults of fsspec would take any failure for that.
"""

import io
import os
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any

import fsspec
from fsspec.callbacks import DEFAULT_CALLBACK
from fsspec.core import get_compression
from fsspec.implementations.local import make_path_posix, trailing_sep
from fsspec.spec import AbstractBufferedFile

from braid import _files, _folders, _moves, _writes
from braid._branch import Branch
from braid._client import Client
from braid._download import Download, changed
from braid._erased import ErasedFiles
from braid._fs_listing import as_list, has_slash, surrounding
from braid._fs_patterns import _Patterns
from braid._fs_writing import TEXT_OPTIONS, open_writer, target_of
from braid._parallel import in_order
from braid._paths import Location, file_info, looked_up
from braid._pending import Spool
from braid._transaction import Transaction
from braid._upload import Body
from braid.errors import (
    InvalidArgumentError,
    PreconditionFailedError,
    UnsupportedError,
)

# What fsspec and its users pass to every file system. There is no cache of listings that they could tune.
_COMMON_OPTIONS = {"use_listings_cache", "listings_expiry_time", "max_paths", "asynchronous", "loop"}
_PARALLEL_READS = 16


class BraidTransaction(fsspec.transaction.Transaction):  # type: ignore[misc]
    """Stages the changes of a `with` block together at its end, on any branches and repositories."""

    def start(self) -> None:
        if self.fs._intrans:
            raise InvalidArgumentError("a transaction has begun already: they cannot be nested")
        connection = self.fs.client._connection
        self.fs._own_changes = changes = Transaction(connection, Spool())
        surrounding.set((*surrounding.get(), (connection.fingerprint(), changes)))
        super().start()

    def complete(self, commit: bool = True) -> None:
        fs = self.fs
        changes = fs._own_changes
        fs._own_changes, fs._intrans, fs._transaction = None, False, None
        surrounding.set(tuple(each for each in surrounding.get() if each[1] is not changes))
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


class BraidFileSystem(_Patterns):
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
        self._own_changes = None

    def __reduce__(self) -> Any:
        if self._changes:
            raise TypeError("the file system is in a transaction, which another process cannot take part in")
        return super().__reduce__()

    def start_transaction(self) -> Any:
        self.transaction.start()
        return self.transaction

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
        erased = ErasedFiles()
        for name, at, file in callback.wrap(zip(names, self._look_up(names, with_urls=True), files, strict=True)):
            with callback.branched(name, file) as child, erased.noting():
                if at and isinstance(file, str | os.PathLike):
                    _save(at, Path(file), child)
                else:
                    self.get_file(name, file, child, **options)
        erased.raise_any()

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
        _writes.create_file(at, target_of(at, mode, **options), Body(io.BytesIO(value)))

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
            _writes.create_file(at, target_of(at, mode, **options), body)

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
        old, new = self._copies(path1, path2, recursive, maxdepth, lambda path: has_slash(path) or self.isdir(path))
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
            names = [name for each in as_list(path) for name in self._matches(each, recursive)]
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
            text = [options.pop(name, None) for name in TEXT_OPTIONS]
            file = self.open(path, mode.replace("t", "") + "b", block_size, cache_options, compression, **options)
            return _files.as_text(file, *text)
        if mode == "rb":
            if has_slash(path):
                raise IsADirectoryError(f"'{path}' names a directory")
            return super().open(path, mode, block_size, cache_options, compression, **options)
        return open_writer(self._locate(path), mode, get_compression(path, compression), **options)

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
            return open_writer(at, mode, None, autocommit, **options)
        download = at.download()
        if options.get("checksum", download.entry.checksum) != download.entry.checksum:
            raise changed(at.place, at.path)
        cache = {"cache_type": options.get("cache_type", "readahead"), "cache_options": cache_options}
        return BraidFile(self, at, download, block_size=block_size, **cache)

    def _branch(self, at: Location) -> Branch:
        branch = Branch(at.place)
        branch._transaction = at.transaction
        return branch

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


def _is_folder(local: str) -> bool:
    return bool(trailing_sep(local)) or os.path.isdir(local)
