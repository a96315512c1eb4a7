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
"""The order of the results of `Ref.find`."""

# The most bytes in a path, and so in a prefix.
_PATH_BYTES = 1024

_COMMITS: Shape[commit_pb2.Commit] = Shape(
    commit_pb2.LogResponse, "commits", describe=lambda commit: commit.id, after=lambda commit: commit.id
)


class Ref:
    """Something to read from: a branch with its uncommitted changes, a tag, a commit or an expression like `main~2`.

    You get one from `Repository.ref`.

    A `path` names the object at that path if there is one, and otherwise the directory. A `prefix` that is a string
    selects all paths that begin with it, so `"train"` also selects `train_old/a.png`. To select only the directory,
    pass `"train/"` or `Path("train")`.
    """

    def __init__(self, place: Place) -> None:
        self._place = place

    @property
    def name(self) -> str:
        """The name, the commit id or the expression with which this ref was made."""
        return self._place.reference

    def __repr__(self) -> str:
        return f"{type(self).__name__}('{self._place.address()}')"

    def head(self) -> Commit:
        """Returns the commit that this ref points to now."""
        request = commit_pb2.GetCommitRequest(repository=self._place.repository, reference=self.name)
        return commit_of(self._place.connection.rpc.call(request, commit_pb2.Commit))

    def pin(self) -> Ref:
        """Returns a ref for the commit that this ref points to now, without uncommitted changes. It never changes."""
        return Ref(replace(self._place, reference=self.head().id))

    def stat(self, path: PathLike) -> Object:
        """Returns the size, the checksum and the metadata of an object. Raises `NotFoundError` if there is none."""
        return object_of(self._place, _listing.stat(self._place, as_path(path, "path")))

    def exists(self, path: PathLike) -> bool:
        """Returns whether there is an object at the path. Raises `NotFoundError` if the ref itself does not exist."""
        return _names.has_object(self._place, as_path(path, "path"))

    def objects(self, prefix: PathLike = "") -> Iterator[Object]:
        """Yields all objects whose paths begin with `prefix`, at any depth, sorted by path."""
        wanted = as_prefix(prefix, "prefix")
        found = (object_of(self._place, item.object) for item in _listing.items(self._place, wanted.text))
        return wanted.select(found, lambda each: each.path)

    def ls(self, directory: PathLike = "") -> Iterator[Object | Directory]:
        """Yields the objects and directories directly in a directory, sorted by path.

        If you pass the path of an object, it yields that object.
        """
        return self._ls(as_path_or_root(directory, "directory"))

    def find(self, query: str, prefix: PathLike = "", *, order: Order = "path") -> Iterator[Object]:
        """Yields the objects under `prefix` that match a query, such as `label:cat size>1MB`.

        The syntax of queries is in docs/guides/search.md.
        """
        wanted, order = as_prefix(prefix, "prefix"), as_choice(order, "order", get_args(Order))
        hits = _listing.hits(self._place, wanted.text, as_str_or_empty(query, "query"), order)
        found = (object_of(self._place, hit.object) for hit in hits)
        return wanted.select(found, lambda each: each.path, is_sorted=order == "path")

    def url(self, path: PathLike) -> Url:
        """Returns a presigned URL from which anyone can download the object."""
        found = request_url(self._place, as_path(path, "path"), self._place.connection.cache_headers())
        return url_of(self._place, found)

    def urls(self, prefix: PathLike = "") -> Iterator[Url]:
        """Yields a presigned URL for each object whose path begins with `prefix`.

        This is faster than calling `url` for each object. If you iterate slowly, it renews the URLs that it has not
        yielded yet.
        """
        wanted, headers = as_prefix(prefix, "prefix"), self._place.connection.cache_headers()
        urls = (url_of(self._place, found) for found in stream_fresh_urls(self._place, wanted.text, headers))
        return wanted.select(urls, lambda each: each.object.path)

    def read(self, path: PathLike) -> bytes:
        """Downloads an object, and returns its data."""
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
        """Opens an object for reading, as bytes in mode `"rb"` or as text in mode `"r"`. Text is UTF-8 by default.

        The file keeps reading the version that it opened, even if someone replaces the object.
        """
        path, mode = as_path(path, "path"), as_str(mode, "mode")
        if mode not in ("rb", "r", "rt"):
            raise InvalidArgumentError(f"mode '{mode}' is not 'rb' or 'r'; a branch also takes 'wb', 'w', 'xb' and 'x'")
        _files.check_text_options(mode, encoding, errors, newline)
        file = _files.reader(self._place, self._version(path))
        return file if mode == "rb" else _files.as_text(file, encoding, errors, newline)

    def download(
        self, path: PathLike, local: PathLike, *, parallel: int | None = None, progress: OnProgress | None = None
    ) -> Progress:
        """Saves an object as the file `local`, or the objects of a directory in the folder `local`.

        It replaces files that exist. `parallel` sets how many files are transferred at once. `progress` is called as
        the download advances, and the result has the final counts.
        """
        path, folder = as_path(path, "path"), Path(as_local_path(local, "local"))
        parallel = None if parallel is None else as_count(parallel, "parallel", least=1)
        progress = as_function(progress, "progress")
        return _folders.download(self._place, path, folder, parallel, progress)

    def log(self, *, paths: Paths = (), first_parent: bool = False) -> Iterator[Commit]:
        """Yields the commits in this ref's history, newest first.

        With `paths`, it yields only the commits that changed these objects or directories. With `first_parent=True`, it
        does not enter the branches that were merged.
        """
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
        """Yields the changes under `prefix` that lead from this ref's commit to the commit of `other`.

        With `merge=True`, the comparison starts at the merge base of the two, as in `git diff A...B`.

        A branch stands for its head, and you get a warning if it has uncommitted changes. To include the uncommitted
        changes of `other`, add `$` to its name, as in `"main$"`.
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
        """Compares the rows of a file, a directory or a table. See docs/guides/row-diffs.md.

        * `other` and `merge` choose the two versions, as in `diff`.
        * `key` names the columns that identify a row.
        * `examples` is how many rows the result shows for each kind of change. The default is 20.
        * `format`, `delimiter`, `header`, `quoting` and `skip_lines` say how to read the files. The server detects
          those that you leave out.
        * `encoding` is the encoding of text. Without it, text is UTF-8 unless a byte order mark says otherwise.
        * `max_seconds` and `max_bytes` end the comparison early. The result's `not_compared` then says what was left
          out. The defaults are 600 seconds and no limit on bytes.
        * `progress` is called as the comparison advances. If it raises an exception, the server stops comparing.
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
"""A `Ref`, a `Commit`, or a ref as a string, such as `"main"`, `"v1.0"`, `"main~2"` or a commit id."""


def name_of(ref: RefLike, argument: str, repository: str) -> str:
    """Returns the expression for a ref of this repository."""
    if isinstance(ref, Ref):
        if ref._place.repository != repository:
            raise InvalidArgumentError(f"{argument} is {ref!r}, which is not in repository '{repository}'")
        return ref.name
    return ref.id if isinstance(ref, Commit) else as_str(ref, argument, "a Ref, a Commit or the name of one")
