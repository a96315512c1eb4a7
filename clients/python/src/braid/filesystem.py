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

from braid import _files, _folders, _fs_uploads, _moves, _writes
from braid._arguments import (
    as_bool,
    as_data,
    as_int,
    as_list,
    as_number,
    as_str,
    optional,
    wrong_type,
)
from braid._branch import Branch
from braid._client import Client
from braid._download import Download, changed
from braid._erased import ErasedFiles
from braid._fs_arguments import as_depth, as_local_name, as_local_names, as_name, as_names, check_callback
from braid._fs_listing import has_slash, listed, surrounding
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
        if not isinstance(client, Client | None):
            raise wrong_type(client, "client", "a braid.Client")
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
        if expiration is not None and not 1 <= as_number(expiration, "expiration") < 1 << 32:
            raise InvalidArgumentError(f"expiration is {expiration}: give the URL's lifetime in seconds")
        return self._locate(path).url(expiration and int(expiration))

    def cat_file(self, path: str, start: int | None = None, end: int | None = None, **_: Any) -> bytes:
        return _read(self._locate(path), optional(as_int, start, "start"), optional(as_int, end, "end"))

    def cat(self, path: Any, recursive: bool = False, on_error: str = "raise", **options: Any) -> Any:
        path, on_error = as_names(path, "path"), as_str(on_error, "on_error")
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

        if optional(as_int, max_gap, "max_gap") is not None:
            raise UnsupportedError("ranges are not merged: give no max_gap")
        if not isinstance(paths, list):
            raise wrong_type(paths, "paths", "a list")
        paths, on_error = as_list(as_name, paths, "paths"), as_str(on_error, "on_error")
        starts, ends = _offsets(starts, "starts", len(paths)), _offsets(ends, "ends", len(paths))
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
        rpath, recursive, maxdepth = as_names(rpath, "rpath"), as_bool(recursive, "recursive"), as_depth(maxdepth)
        check_callback(callback)
        # A list may hold open files.
        lpath = lpath if isinstance(lpath, list) else make_path_posix(as_local_name(lpath, "lpath"))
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
        rpath = as_name(rpath, "rpath")
        check_callback(callback)
        if outfile is not None and not hasattr(outfile, "write"):
            raise wrong_type(outfile, "outfile", "an open file")
        if outfile is not None or (hasattr(lpath, "write") and not isinstance(lpath, os.PathLike)):
            super().get_file(rpath, lpath, callback, outfile, **options)
        else:
            _save(self._locate(rpath), Path(as_local_name(lpath, "lpath")), callback)

    def pipe(self, path: Any, value: Any = None, **options: Any) -> None:
        given = path.items() if isinstance(path, Mapping) else [(path, value)]
        for name, content in [(as_name(name, "path"), as_data(content, "value")) for name, content in given]:
            self.pipe_file(name, content, **options)

    def pipe_file(self, path: str, value: Any, mode: str = "overwrite", **options: Any) -> None:
        at = self._locate(path)
        _writes.create_file(at, target_of(at, mode, **options), Body(io.BytesIO(as_data(value, "value"))))

    def put(
        self,
        lpath: Any,
        rpath: Any,
        recursive: bool = False,
        callback: Any = DEFAULT_CALLBACK,
        maxdepth: int | None = None,
        **options: Any,
    ) -> None:
        """Leaves out the files of a folder or a pattern that `.braidignore` files name."""
        lpath, rpath = as_local_names(lpath, "lpath"), as_names(rpath, "rpath")
        recursive, maxdepth = as_bool(recursive, "recursive"), as_depth(maxdepth)
        check_callback(callback)
        pairs = _fs_uploads.pairs_of(self, lpath, rpath, recursive, maxdepth)
        super().put([file for file, _ in pairs], [name for _, name in pairs], callback=callback, **options)

    def put_file(
        self, lpath: str, rpath: str, callback: Any = DEFAULT_CALLBACK, mode: str = "overwrite", **options: Any
    ) -> None:
        lpath, rpath = as_local_name(lpath, "lpath"), as_name(rpath, "rpath")
        check_callback(callback)
        if os.path.isdir(lpath):
            if not os.listdir(lpath):
                self.makedirs(rpath, exist_ok=True)
            return
        at = self._locate(rpath)
        target = target_of(at, mode, **options)
        with open(lpath, "rb") as content:
            body = Body(content, callback.relative_update)
            callback.set_size(body.size)
            _writes.create_file(at, target, body)

    def cp_file(self, path1: str, path2: str, **_: Any) -> None:
        source, destination = self._locate(as_name(path1, "path1")), self._locate(as_name(path2, "path2"))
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
        path1, path2 = as_names(path1, "path1"), as_names(path2, "path2")
        recursive, maxdepth = as_bool(recursive, "recursive"), as_depth(maxdepth)
        old, new = self._copies(path1, path2, recursive, maxdepth, lambda path: has_slash(path) or self.isdir(path))
        # By default, a recursive copy would skip a file that has disappeared.
        super().copy(old, new, recursive, maxdepth, options.pop("on_error", None) or "raise", **options)

    def mv(self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None, **_: Any) -> None:
        """Moves atomically. A directory that is named moves whole; one that a pattern matches only if `recursive`."""
        path1, path2 = as_names(path1, "path1"), as_names(path2, "path2")
        recursive, maxdepth = as_bool(recursive, "recursive"), as_depth(maxdepth)
        if maxdepth is not None:
            raise UnsupportedError("a move takes no maxdepth: name the files by a pattern")
        _moves.move(self._pairs(path1, path2, recursive), self._changes)

    def rm_file(self, path: str) -> None:
        self._remove([self._locate(path)], recursive=False)

    def rm(self, path: Any, recursive: bool = False, maxdepth: int | None = None) -> None:
        """Removes atomically. A directory that is named alone may have any size."""
        path, recursive, maxdepth = as_names(path, "path"), as_bool(recursive, "recursive"), as_depth(maxdepth)
        if maxdepth is not None:
            names = self._without_directories(self.expand_path(path, recursive, maxdepth))
        else:
            names = [name for each in listed(path) for name in self._matches(each, recursive)]
        self._remove([self._locate(name) for name in names], recursive and maxdepth is None)

    def mkdir(self, path: str, create_parents: bool = True, **_: Any) -> None:
        """Stages the empty object `DIRECTORY/`. A directory that is there already is accepted with `create_parents`."""
        path = as_name(path, "path")
        if not as_bool(create_parents, "create_parents"):
            parent = self._locate(self._parent(path))
            if parent.kind() != "directory":
                raise parent.not_found()
        self.makedirs(path, exist_ok=create_parents)

    def makedirs(self, path: str, exist_ok: bool = False) -> None:
        at, exist_ok = self._locate(path), as_bool(exist_ok, "exist_ok")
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
        block_size: int | str | None = None,
        cache_options: Mapping[str, Any] | None = None,
        compression: str | None = None,
        **options: Any,
    ) -> Any:
        path, mode = as_name(path, "path"), as_str(mode, "mode")
        compression = optional(as_str, compression or None, "compression")
        if block_size not in (None, "default"):
            block_size = as_int(block_size, "block_size")
        if not isinstance(cache_options, Mapping | None):
            raise wrong_type(cache_options, "cache_options", "a dictionary")
        if "b" not in mode:
            text = [options.pop(name, None) for name in TEXT_OPTIONS]
            _files.check_text_options(mode, *text)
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


def _offsets(given: Any, name: str, count: int) -> list[int | None]:
    return [optional(as_int, each, name) for each in (given if isinstance(given, list) else [given] * count)]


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
