"""Reading a branch, a tag or a commit."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import IO, Any, Literal, get_args, overload

from braid import _diffs, _files, _folders, _listing, _names, _states
from braid._arguments import (
    PathLike,
    Paths,
    as_bool,
    as_choice,
    as_count,
    as_function,
    as_list,
    as_local_path,
    as_path,
    as_path_or_root,
    as_str,
    as_str_or_empty,
    optional,
)
from braid._connection import Place
from braid._download import Download, request_url, stream_fresh_urls
from braid._folders import OnProgress, Progress
from braid._prefixes import as_prefix
from braid._records import Change, Commit, Directory, Object, Url, commit_of, object_of, url_of
from braid._resuming import OneState, Shape
from braid._rows import OnRowProgress, RowDiff, diff_rows
from braid._warnings import warn
from braid.errors import InvalidArgumentError, NotFoundError, PermissionDeniedError
from braid.v1 import commit_pb2, rows_pb2

Order = Literal["path", "smallest", "largest", "oldest", "newest"]

# The most bytes in a path, and so in a prefix.
_PATH_BYTES = 1024

_COMMITS: Shape[commit_pb2.Commit] = Shape(
    commit_pb2.LogResponse, "commits", describe=lambda commit: commit.id, after=lambda commit: commit.id
)


class Ref:
    """A branch with its uncommitted changes, a tag, a commit, or an expression such as `main~2`.

    A path means the object if there is one, and else the directory. A `prefix` that is a string selects all paths that
    begin with it, so end a directory with its slash. One that is a `Path` selects an object or a directory.
    """

    def __init__(self, place: Place) -> None:
        self._place = place

    @property
    def name(self) -> str:
        return self._place.reference

    def __repr__(self) -> str:
        return f"{type(self).__name__}('{self._place.address()}')"

    def head(self) -> Commit:
        """Returns the commit that it names now."""
        request = commit_pb2.GetCommitRequest(repository=self._place.repository, reference=self.name)
        return commit_of(self._place.connection.rpc.call(request, commit_pb2.Commit))

    def pin(self) -> Ref:
        """Returns the commit that it names now as a ref, which never changes."""
        return Ref(replace(self._place, reference=self.head().id))

    def stat(self, path: PathLike) -> Object:
        return object_of(self._place, _listing.stat(self._place, as_path(path, "path")))

    def exists(self, path: PathLike) -> bool:
        """Returns whether there is an object at the path. A missing ref is an error."""
        return _names.has_object(self._place, as_path(path, "path"))

    def objects(self, prefix: PathLike = "") -> Iterator[Object]:
        """Yields all objects whose paths begin with the prefix, by path."""
        wanted = as_prefix(prefix, "prefix")
        found = (object_of(self._place, item.object) for item in _listing.items(self._place, wanted.text))
        return wanted.select(found, lambda each: each.path)

    def ls(self, directory: PathLike = "") -> Iterator[Object | Directory]:
        """Yields the objects and directories in one directory, by path. For an object, it yields that."""
        return self._ls(as_path_or_root(directory, "directory"))

    def find(self, query: str, prefix: PathLike = "", *, order: Order = "path") -> Iterator[Object]:
        """Yields the objects that match a query, such as `label:cat size>1MB`."""
        wanted, order = as_prefix(prefix, "prefix"), as_choice(order, "order", get_args(Order))
        hits = _listing.hits(self._place, wanted.text, as_str_or_empty(query, "query"), order)
        found = (object_of(self._place, hit.object) for hit in hits)
        return wanted.select(found, lambda each: each.path, is_sorted=order == "path")

    def url(self, path: PathLike) -> Url:
        found = request_url(self._place, as_path(path, "path"), self._place.connection.cache_headers())
        return url_of(self._place, found)

    def urls(self, prefix: PathLike = "") -> Iterator[Url]:
        """Yields a URL for each object with the prefix, from one call. Those that wait too long are renewed."""
        wanted, headers = as_prefix(prefix, "prefix"), self._place.connection.cache_headers()
        urls = (url_of(self._place, found) for found in stream_fresh_urls(self._place, wanted.text, headers))
        return wanted.select(urls, lambda each: each.object.path)

    def read(self, path: PathLike) -> bytes:
        return self._version(as_path(path, "path")).read()

    @overload
    def open(self, path: PathLike, mode: Literal["rb"] = "rb") -> IO[bytes]: ...

    @overload
    def open(
        self,
        path: PathLike,
        mode: Literal["r", "rt"],
        *,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
    ) -> IO[str]: ...

    def open(
        self,
        path: PathLike,
        mode: str = "rb",
        *,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
    ) -> IO[Any]:
        """Opens the version that is at the path now. Text is UTF-8 by default."""
        path, mode = as_path(path, "path"), as_str(mode, "mode")
        if mode not in ("rb", "r", "rt"):
            raise InvalidArgumentError(f"mode '{mode}' is not 'rb' or 'r'; a branch also takes 'wb', 'w', 'xb' and 'x'")
        _files.check_text_options(mode, encoding, errors, newline)
        file = _files.reader(self._place, self._version(path))
        return file if mode == "rb" else _files.as_text(file, encoding, errors, newline)

    def download(
        self, path: PathLike, local: PathLike, *, parallel: int | None = None, progress: OnProgress | None = None
    ) -> Progress:
        """Saves an object as a file, or the objects of a directory in a folder. Files that exist are replaced."""
        path, folder = as_path(path, "path"), Path(as_local_path(local, "local"))
        parallel = None if parallel is None else as_count(parallel, "parallel", least=1)
        progress = as_function(progress, "progress")
        return _folders.download(self._place, path, folder, parallel, progress)

    def log(self, *, paths: Paths = (), first_parent: bool = False) -> Iterator[Commit]:
        """Yields the history, newest first, or only the commits that changed some objects or directories."""
        named = as_list(as_path, paths, "paths")
        # A name can be an object in some commits, and a directory in others.
        prefixes = [_listing.directory(path) for path in named]
        request = commit_pb2.LogRequest(
            repository=self._place.repository,
            reference=self.name,
            first_parent=as_bool(first_parent, "first_parent"),
            paths=[path for path in named if path not in prefixes],
            prefixes=[prefix for prefix in prefixes if prefix in named or len(prefix.encode()) <= _PATH_BYTES],
        )
        return self._log(request, named)

    def diff(self, other: RefLike, prefix: PathLike = "", *, merge: bool = False) -> Iterator[Change]:
        """Yields the changes from this ref's commit to the other's. With `merge`, from their merge base to the other's.

        A branch stands for its head, with a warning if it has uncommitted changes. `other="main$"` includes those.
        """
        right = replace(self._place, reference=name_of(other, "other", self._place.repository))
        return _diffs.between(self._place, right, as_prefix(prefix, "prefix"), as_bool(merge, "merge"))

    def diff_rows(
        self,
        other: RefLike,
        path: PathLike,
        *,
        key: Sequence[str] = (),
        merge: bool = False,
        examples: int | None = None,
        format: Literal["csv", "jsonl", "parquet"] | None = None,
        delimiter: str | None = None,
        header: bool | None = None,
        quoting: bool | None = None,
        skip_lines: int | None = None,
        encoding: str | None = None,
        max_seconds: int | None = None,
        max_bytes: int | None = None,
        progress: OnRowProgress | None = None,
    ) -> RowDiff:
        """Compares the rows of a file, a directory or a table, in the two states that `diff` compares.

        `key` names the columns that identify a row. Text is UTF-8, or what its byte order mark or `encoding` says.
        The other options for text are detected unless they are given. At a limit, the result's `not_compared` says
        what is missing. An exception from `progress` ends the work on the server.
        """
        path, progress = as_path(path, "path"), as_function(progress, "progress")
        options = rows_pb2.ReadOptions(
            format=optional(as_str, format, "format"),
            delimiter=optional(as_str, delimiter, "delimiter"),
            skip_lines=optional(as_count, skip_lines, "skip_lines"),
            encoding=optional(as_str, encoding, "encoding"),
        )
        if header is not None:
            options.header = as_bool(header, "header")
        if quoting is not None:
            options.quoting = as_bool(quoting, "quoting")
        request = rows_pb2.DiffRowsRequest(
            repository=self._place.repository,
            left=self._place.reference,
            right=name_of(other, "other", self._place.repository),
            mode=commit_pb2.DIFF_MODE_THREE_DOT if as_bool(merge, "merge") else commit_pb2.DIFF_MODE_TWO_DOT,
            path=path,
            key=as_list(as_str, key, "key"),
            options=options,
            examples=optional(as_count, examples, "examples"),
            max_seconds=None if max_seconds is None else as_count(max_seconds, "max_seconds", bits=32),
            max_bytes=optional(as_count, max_bytes, "max_bytes"),
        )
        try:
            return diff_rows(self._place.connection.rpc, request, progress)
        except (NotFoundError, PermissionDeniedError) as error:
            lacks_object = error.code in ("object_not_found", "permission_denied") and path != _listing.directory(path)
            if not (lacks_object and self._is_directory_in(request)):
                raise
        request.path = _listing.directory(path)
        return diff_rows(self._place.connection.rpc, request, progress)

    def _is_directory_in(self, request: rows_pb2.DiffRowsRequest) -> bool:
        """Looks at the commits that the diff compares, because a branch shows its uncommitted changes too."""
        with suppress(PermissionDeniedError):
            sides = [_diffs.pinned(replace(self._place, reference=name)) for name in (request.right, request.left)]
            return _names.is_directory(request.path, *sides)
        return False

    def _version(self, path: str) -> Download:
        with _names.needing_object(self._place, path, "use ls or download"):
            return Download.of(self._place, path)

    def _ls(self, path: str) -> Iterator[Object | Directory]:
        is_empty = True
        for item in _listing.items(self._place, _listing.directory(path), "/"):
            is_empty = False
            yield Directory(item.common_prefix) if item.common_prefix else object_of(self._place, item.object)
        if not is_empty or not path:
            return
        if path != _listing.directory(path) and _names.is_visible_object(self._place, path):
            yield self.stat(path)
        else:
            warn(f"there is nothing at '{self._place.address(path)}'")

    def _log(self, request: commit_pb2.LogRequest, paths: list[str]) -> Iterator[Commit]:
        is_empty = True
        for commit in OneState(self._place, request, _COMMITS, partial(_states.pin_history, self._place)):
            is_empty = False
            yield commit_of(commit)
        if paths and is_empty:
            warn(f"no commit of '{self.name}' has changed {' or '.join(map(repr, paths))}")


RefLike = Ref | Commit | str


def name_of(ref: RefLike, argument: str, repository: str) -> str:
    """Returns the expression for a ref of this repository."""
    if isinstance(ref, Ref):
        if ref._place.repository != repository:
            raise InvalidArgumentError(f"{argument} is {ref!r}, which is not in repository '{repository}'")
        return ref.name
    return ref.id if isinstance(ref, Commit) else as_str(ref, argument, "a Ref, a Commit or the name of one")
