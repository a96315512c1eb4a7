"""The fsspec file system `braid://REPOSITORY/REF/PATH`.

Only a missing name counts as missing. The defaults of fsspec would take any failure for that.
"""

import io
import os
from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from typing import Any

import fsspec
from fsspec.asyn import running_async
from fsspec.callbacks import DEFAULT_CALLBACK
from fsspec.core import get_compression
from fsspec.implementations.local import make_path_posix, trailing_sep
from fsspec.spec import AbstractBufferedFile

from braid import _files, _fs_copies, _fs_downloads, _fs_uploads, _moves, _saving, _writes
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
from braid._fs_arguments import as_depth, as_local_name, as_local_names, as_name, as_names, as_parallel, check_callback
from braid._fs_callbacks import TransferCallbacks
from braid._fs_downloads import ByteRange, LocalTarget
from braid._fs_listing import has_slash, listed, surrounding
from braid._fs_patterns import _Patterns
from braid._fs_writing import TEXT_OPTIONS, open_writer, target_of
from braid._limit import Limit
from braid._lookups import BATCH_PATHS
from braid._own_files import refuse_own
from braid._paths import Location, file_info, find_kinds, share_read_ahead
from braid._pending import Spool
from braid._transaction import Transaction
from braid._upload import Body, FileBody
from braid.errors import (
    InvalidArgumentError,
    PreconditionFailedError,
    UnsupportedError,
)

# What fsspec and its users pass to every file system. There is no cache of listings that they could tune.
_COMMON_OPTIONS = {"use_listings_cache", "listings_expiry_time", "max_paths", "asynchronous", "loop"}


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

    def __init__(self, fs: BraidFileSystem, at: Location, download: Download, **options: Any) -> None:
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
        self._serves_event_loop = bool(options.get("asynchronous")) or running_async()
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
        at, part = self._locate(path), ByteRange(optional(as_int, start, "start"), optional(as_int, end, "end"))
        return part.read_from(at.download())

    def cat(self, path: Any, recursive: bool = False, on_error: str = "raise", **options: Any) -> Any:
        path, on_error = as_names(path, "path"), as_str(on_error, "on_error")
        view = self._for_reading(path, as_bool(recursive, "recursive"))
        names = view._expand_once(path, recursive, options.get("maxdepth"))
        if len(names) == 1 and not isinstance(path, list) and names[0] == self._strip_protocol(path):
            return view.cat_file(names[0], **options)
        handling = "raise" if on_error == "raise" else "return"
        start, end = options.get("start"), options.get("end")
        read = view.cat_ranges(names, start, end, on_error=handling, batch_size=options.get("batch_size"))
        found = zip(names, read, strict=True)
        return {name: data for name, data in found if on_error == "return" or not isinstance(data, Exception)}

    def cat_ranges(
        self,
        paths: list[str],
        starts: Any,
        ends: Any,
        max_gap: int | None = None,
        on_error: str = "return",
        **options: Any,
    ) -> list[Any]:
        if optional(as_int, max_gap, "max_gap") is not None:
            raise UnsupportedError("ranges are not merged: give no max_gap")
        if not isinstance(paths, list):
            raise wrong_type(paths, "paths", "a list")
        paths, on_error = as_list(as_name, paths, "paths"), as_str(on_error, "on_error")
        starts, ends = _offsets(starts, "starts", len(paths)), _offsets(ends, "ends", len(paths))
        parallel = as_parallel(options)
        ranges: dict[str, dict[int, ByteRange]] = {}
        for number, (path, start, end) in enumerate(zip(paths, starts, ends, strict=True)):
            ranges.setdefault(path, {})[number] = ByteRange(start, end)

        def locate(path: str, at: Location | None) -> Location:
            return at or self._locate(path)

        found = zip(ranges, self._look_up_urls(list(ranges)), strict=True)
        files = ((partial(locate, path, at), ranges[path]) for path, at in found)
        return _fs_downloads.read_ranges(self.client._connection, files, parallel, on_error == "return")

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
        view, failures = self._for_reading(rpath, recursive), _saving.Failures()
        copies = zip(*view._copies(rpath, lpath, recursive, maxdepth, _is_folder), strict=False)
        named = {self._strip_protocol(each) for each in listed(rpath)}
        view._save_pairs(_fs_downloads.admit_copies(copies, named, lpath, failures), callback, failures, options)
        failures.raise_any()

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
            refuse_own(file := as_local_name(lpath, "lpath"))
            _fs_downloads.save_one(self._locate(rpath), Path(file), callback)

    def pipe(self, path: Any, value: Any = None, **options: Any) -> None:
        given = path.items() if isinstance(path, Mapping) else [(path, value)]
        contents = [(self._locate(name), as_data(content, "value")) for name, content in given]
        mode = options.pop("mode", "overwrite")
        files = [(at, _writes.build_outgoing(target_of(at, mode, **options), content)) for at, content in contents]
        _writes.create_files(files, as_parallel(options))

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
        _fs_uploads.put_all(self, _fs_uploads.pairs_of(self, lpath, rpath, recursive, maxdepth), callback, **options)

    def put_file(
        self, lpath: str, rpath: str, callback: Any = DEFAULT_CALLBACK, mode: str = "overwrite", **options: Any
    ) -> None:
        lpath, rpath = as_local_name(lpath, "lpath"), as_name(rpath, "rpath")
        check_callback(callback)
        refuse_own(lpath)
        if os.path.isdir(lpath):
            if not os.listdir(lpath):
                self.makedirs(rpath, exist_ok=True)
            return
        at = self._locate(rpath)
        target = target_of(at, mode, **options)
        with open(lpath, "rb") as content:
            body = FileBody(content, os.fstat(content.fileno()), callback.relative_update)
            callback.set_size(body.size)
            _writes.create_file(at, target, body)

    def cp_file(self, path1: str, path2: str, **_: Any) -> None:
        _fs_copies.copy_all([(self._locate(as_name(path1, "path1")), self._locate(as_name(path2, "path2")))])

    def copy(
        self, path1: Any, path2: Any, recursive: bool = False, maxdepth: int | None = None, **options: Any
    ) -> None:
        path1, path2 = as_names(path1, "path1"), as_names(path2, "path2")
        recursive, maxdepth = as_bool(recursive, "recursive"), as_depth(maxdepth)
        view = self._for_reading(path1, recursive, in_one_step=1)
        old, new = view._copies(path1, path2, recursive, maxdepth, lambda path: has_slash(path) or self.isdir(path))
        pairs = [(view._locate(source), self._locate(to)) for source, to in zip(old, new, strict=False)]
        view._meet(old)
        _fs_copies.copy_all(pairs, (options.get("on_error") or "raise") != "raise", as_parallel(options))
        # The server copies what is at a path by then, so only a later look shows that this was the version met.
        replaced = {destination.name for _, destination in pairs}
        view._meet([name for name in old if self._strip_protocol(name) not in replaced], again=True)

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
        _writes.make_directories([(self._locate(path), "")], as_bool(exist_ok, "exist_ok"))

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

    def _save_pairs(
        self, pairs: list[tuple[str, Any]], callback: Any, failures: _saving.Failures, options: dict[str, Any]
    ) -> None:
        """Open files, and paths that come again, are written afterwards and in order, by the caller's thread."""
        callbacks, parallel = TransferCallbacks(callback, len(pairs)), as_parallel(options)
        found = zip(pairs, self._look_up_urls([name for name, _ in pairs]), strict=True)
        one_by_one: list[tuple[str, Location | None, Any]] = []

        def select_targets() -> Iterator[LocalTarget]:
            taken: set[str] = set()
            for (name, file), at in found:
                if len(pairs) > 1 and at and isinstance(file, str | os.PathLike) and os.path.abspath(file) not in taken:
                    taken.add(os.path.abspath(file))
                    yield LocalTarget(name, at, file)
                else:
                    one_by_one.append((name, at, file))

        _fs_downloads.save_all(Limit(self.client._connection, parallel), select_targets(), callbacks, failures)
        for name, at, file in callback.wrap(one_by_one):
            with callback.branched(name, file) as child, failures.noting():
                if at and isinstance(file, str | os.PathLike):
                    _fs_downloads.save_one(at, Path(file), child)
                else:
                    self.get_file(name, file, child, **options)

    def _look_up_urls(self, paths: list[str]) -> Iterator[Location | None]:
        """One lookup has one snapshot. More must agree with a first look at all their files."""
        if len(paths) <= BATCH_PATHS:
            return self._look_up(paths, with_urls=True)
        view = self._in_one_state(paths)
        view._meet(paths)
        return view._look_up(paths, with_urls=True)

    def _branch(self, at: Location) -> Branch:
        branch = Branch(at.place)
        branch._transaction = at.transaction
        return branch

    def _remove(self, locations: list[Location], recursive: bool) -> None:
        changes = self._changes or Transaction(self.client._connection)
        kinds = list(zip(share_read_ahead(locations), find_kinds(locations), strict=True))
        for at, kind in kinds:
            if kind is None:
                raise at.not_found()
            if not at.path:
                raise InvalidArgumentError(f"'{at.name}' is a whole ref: remove '{at.name}/*', or delete the branch")
            if kind == "directory" and not recursive:
                raise IsADirectoryError(f"'{at.name}' is a directory: pass recursive=True")
        for at, kind in sorted(kinds, key=lambda each: f"{each[0].name}/"):
            if kind == "directory" and len(kinds) == 1:
                self._branch(at).delete_directory(at.path)
                continue
            # A directory that the file hides would otherwise appear in its place.
            if kind == "directory" or (recursive and at.is_visible_directory()):
                for path in at.list_paths(changes):
                    changes.delete(at.place, path)
            if kind == "file":
                changes.delete(at.place, at.path)
        if not self._changes:
            changes.apply()


def _offsets(given: Any, name: str, count: int) -> list[int | None]:
    return [optional(as_int, each, name) for each in (given if isinstance(given, list) else [given] * count)]


def _is_folder(local: str) -> bool:
    return bool(trailing_sep(local)) or os.path.isdir(local)
