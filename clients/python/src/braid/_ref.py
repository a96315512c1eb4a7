"""Reading a branch, a tag or a commit."""

import os
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import IO, Any, Literal, get_args, overload

from braid import _files, _folders, _listing
from braid._connection import Place
from braid._download import Download, request_url, stream_urls
from braid._folders import OnProgress, Progress
from braid._records import Change, Commit, Directory, Object, Url, change_of, commit_of, object_of, url_of
from braid._rows import OnRowProgress, RowDiff, diff_rows
from braid.errors import InvalidArgumentError, NotFoundError
from braid.v1 import commit_pb2, rows_pb2

Order = Literal["path", "smallest", "largest", "oldest", "newest"]


class Ref:
    """A branch with its uncommitted changes, a tag, a commit, or an expression such as `main~2`."""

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

    def pin(self) -> "Ref":
        """Returns the commit that it names now as a ref, which never changes."""
        return Ref(replace(self._place, reference=self.head().id))

    def stat(self, path: str) -> Object:
        return object_of(self._place, _listing.stat(self._place, path))

    def exists(self, path: str) -> bool:
        """Returns whether there is an object at the path. A missing ref is an error."""
        try:
            _listing.stat(self._place, path)
        except NotFoundError as error:
            if error.code != "object_not_found":
                raise
            return False
        return True

    def objects(self, prefix: str = "") -> Iterator[Object]:
        """Yields all objects whose paths begin with the prefix, by path."""
        return (object_of(self._place, item.object) for item in _listing.items(self._place, prefix))

    def ls(self, directory: str = "") -> Iterator[Object | Directory]:
        """Yields the objects and directories in one directory, by path."""
        for item in _listing.items(self._place, _listing.directory(directory), "/"):
            yield Directory(item.common_prefix) if item.common_prefix else object_of(self._place, item.object)

    def find(self, query: str, prefix: str = "", *, order: Order = "path") -> Iterator[Object]:
        """Yields the objects that match a query, such as `label:cat size>1MB`."""
        if order not in get_args(Order):
            raise InvalidArgumentError(f"order '{order}' is none of {', '.join(get_args(Order))}")
        return (object_of(self._place, hit.object) for hit in _listing.hits(self._place, prefix, query, order))

    def url(self, path: str) -> Url:
        return url_of(self._place, request_url(self._place, path, self._place.connection.cache_headers()))

    def urls(self, prefix: str = "") -> Iterator[Url]:
        """Yields a URL for each object with the prefix, from one call."""
        headers = self._place.connection.cache_headers()
        return (url_of(self._place, found) for found in stream_urls(self._place, prefix, headers))

    def read(self, path: str) -> bytes:
        return Download.of(self._place, path).read()

    @overload
    def open(self, path: str, mode: Literal["rb"] = "rb") -> IO[bytes]: ...

    @overload
    def open(
        self,
        path: str,
        mode: Literal["r", "rt"],
        *,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
    ) -> IO[str]: ...

    def open(
        self,
        path: str,
        mode: str = "rb",
        *,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
    ) -> IO[Any]:
        """Opens the version that is at the path now. Text is UTF-8 by default."""
        if mode not in ("rb", "r", "rt"):
            raise InvalidArgumentError(f"mode '{mode}' is not 'rb' or 'r'; a branch also takes 'wb', 'w', 'xb' and 'x'")
        check_text_options(mode, encoding, errors, newline)
        file = _files.reader(self._place, Download.of(self._place, path))
        return file if mode == "rb" else _files.as_text(file, encoding, errors, newline)

    def download(
        self, path: str, local: str | os.PathLike[str], *, parallel: int = 16, progress: OnProgress | None = None
    ) -> Progress:
        """Saves an object as a file, or the objects of a directory in a folder. Files that exist are replaced."""
        return _folders.download(self._place, path, Path(local), parallel, progress)

    def log(self, *, paths: Sequence[str] = (), first_parent: bool = False) -> Iterator[Commit]:
        """Yields the history, newest first. `paths` are objects, or directories with their slash."""
        paths = listed(paths)
        request = commit_pb2.LogRequest(
            repository=self._place.repository,
            reference=self.name,
            first_parent=first_parent,
            paths=[path for path in paths if not path.endswith("/")],
            prefixes=[path for path in paths if path.endswith("/")],
        )

        def advance(batch: commit_pb2.LogResponse) -> None:
            request.after = batch.commits[-1].id

        for batch in self._place.connection.rpc.stream(request, commit_pb2.LogResponse, advance):
            yield from map(commit_of, batch.commits)

    def diff(self, other: "RefLike", prefix: str = "", *, merge: bool = False) -> Iterator[Change]:
        """Yields the changes from this commit to another. With `merge`, those that a merge of the other would make."""
        left, right = self.pin()._place, replace(self._place, reference=name_of(other, self._place.repository))
        if not right.reference.endswith("$"):
            right = Ref(right).pin()._place
        request = commit_pb2.DiffRequest(
            repository=left.repository,
            left=left.reference,
            right=right.reference,
            mode=commit_pb2.DIFF_MODE_THREE_DOT if merge else commit_pb2.DIFF_MODE_TWO_DOT,
            prefix=prefix,
        )
        return stream_changes(request, left, right)

    def diff_rows(
        self,
        other: "RefLike",
        path: str,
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
        """Compares the rows of a file, a folder that ends in `/`, or a table. The refs are taken as by `diff`.

        `key` names the columns that identify a row. Options for text are detected unless they are given. At a limit,
        the result's `not_compared` says what is missing. An exception from `progress` ends the work on the server.
        """
        options = rows_pb2.ReadOptions(format=format, delimiter=delimiter, skip_lines=skip_lines, encoding=encoding)
        if header is not None:
            options.header = header
        if quoting is not None:
            options.quoting = quoting
        request = rows_pb2.DiffRowsRequest(
            repository=self._place.repository,
            left=self._place.reference,
            right=name_of(other, self._place.repository),
            mode=commit_pb2.DIFF_MODE_THREE_DOT if merge else commit_pb2.DIFF_MODE_TWO_DOT,
            path=path,
            key=listed(key),
            options=options,
            examples=examples,
            max_seconds=max_seconds,
            max_bytes=max_bytes,
        )
        return diff_rows(self._place.connection.rpc, request, progress)


RefLike = Ref | Commit | str


def name_of(ref: RefLike, repository: str) -> str:
    """Returns the expression for a ref of this repository."""
    if isinstance(ref, Ref):
        if ref._place.repository != repository:
            raise InvalidArgumentError(f"{ref!r} is not in repository '{repository}'")
        return ref.name
    return ref.id if isinstance(ref, Commit) else ref


def listed(names: Sequence[str]) -> list[str]:
    """Takes one string as one name, and not as its letters."""
    return [names] if isinstance(names, str) else list(names)


def check_text_options(mode: str, *options: str | None) -> None:
    if "b" in mode and any(option is not None for option in options):
        raise InvalidArgumentError(f"mode '{mode}' takes no encoding, errors or newline: use a mode without 'b'")


def stream_changes(
    request: commit_pb2.DiffRequest | commit_pb2.DiffBranchRequest, left: Place, right: Place
) -> Iterator[Change]:
    def advance(batch: commit_pb2.DiffResponse) -> None:
        request.after = batch.items[-1].entry.path

    for batch in left.connection.rpc.stream(request, commit_pb2.DiffResponse, advance):
        yield from (change_of(left, right, item.entry) for item in batch.items)
