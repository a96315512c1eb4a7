"""Changing a branch."""

import io
import os
import threading
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from datetime import datetime, timezone
from pathlib import Path
from typing import IO, Any, Literal, overload

from braid import _files, _folders, _imports, _publish
from braid._connection import Place
from braid._folders import OnProgress, Progress
from braid._imports import Import
from braid._publish import MergePreview, Side, choices_of, strategy_of
from braid._records import Change, Commit, CommitJob, commit_job_of
from braid._ref import Ref, RefLike, check_text_options, listed, name_of, stream_changes
from braid._transaction import Transaction
from braid._upload import Body, Target
from braid.errors import AlreadyExistsError, InvalidArgumentError, NotFoundError
from braid.v1 import commit_pb2, import_pb2, object_pb2, publish_pb2, ref_pb2, undo_pb2


class Branch(Ref):
    """A branch. Readers see a change at once; `commit` puts it into history.

    `if_generation` makes a change depend on the generation of the object at the path. 0 means that there is none.
    """

    def __init__(self, place: Place) -> None:
        super().__init__(place)
        self._transaction: Transaction | None = None
        # The thread that may use the transaction through this object, if not all may.
        self._owner: int | None = None

    @contextmanager
    def transaction(self) -> Iterator["Branch"]:
        """Stages the changes of a `with` block together at its end, or none if it raises. Reads do not see them before.

        They are those made through this object by this thread, and through the yielded object by any thread.
        """
        self._refuse_in_transaction("another transaction")
        inner = Branch(self._place)
        inner._transaction = transaction = Transaction(self._place.connection)
        self._transaction, self._owner = transaction, threading.get_ident()
        try:
            yield inner
            transaction.apply()
        finally:
            self._transaction, self._owner = None, None
            transaction.discard()

    def write(
        self,
        path: str,
        data: bytes | bytearray | memoryview | str,
        *,
        content_type: str | None = None,
        metadata: Mapping[str, str] | None = None,
        if_generation: int | None = None,
    ) -> None:
        """Stages an object. Text is stored as UTF-8. The content type is guessed from the path by default."""
        body = Body(io.BytesIO(data.encode() if isinstance(data, str) else memoryview(data)))
        _files.store(self._place, _target(path, content_type, metadata, if_generation), body, self._current())

    @overload
    def open(
        self,
        path: str,
        mode: Literal["rb", "wb", "xb"] = "rb",
        *,
        content_type: str | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> IO[bytes]: ...

    @overload
    def open(
        self,
        path: str,
        mode: Literal["r", "rt", "w", "wt", "x", "xt"],
        *,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        content_type: str | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> IO[str]: ...

    def open(
        self,
        path: str,
        mode: Any = "rb",
        *,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        content_type: str | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> Any:
        """Opens an object. One that is written is staged when it is closed, unless its `with` block raises."""
        if mode not in ("wb", "w", "wt", "xb", "x", "xt"):
            if content_type is not None or metadata is not None:
                raise InvalidArgumentError(f"mode '{mode}' takes no content type or metadata: use 'wb' to write")
            return super().open(path, mode, encoding=encoding, errors=errors, newline=newline)
        check_text_options(mode, encoding, errors, newline)
        if "x" in mode and self.exists(path):
            raise _files.exists(self._place, path)
        target = _target(path, content_type, metadata, 0 if "x" in mode else None)
        transaction = self._current()

        def store(content: IO[bytes]) -> None:
            _files.store(self._place, target, Body(content), transaction)
            if transaction:
                transaction.unstored.discard(path)

        if transaction:
            transaction.unstored.add(path)
        file = _files.Writer(self._place.address(path), store)
        return file if "b" in mode else _files.as_text(file, encoding, errors, newline)

    def upload(
        self,
        local: str | os.PathLike[str],
        path: str = "",
        *,
        metadata: Mapping[str, str] | None = None,
        parallel: int = 16,
        progress: OnProgress | None = None,
    ) -> Progress:
        """Stages a file at a path, or the files of a folder in a directory. After a failure, some may be staged."""
        return _folders.upload(self._place, Path(local), path, metadata or {}, self._current(), parallel, progress)

    def delete(self, path: str, *, if_generation: int | None = None) -> None:
        """Deletes one object, if it exists."""
        with self._changing() as transaction:
            transaction.delete(self._place, path, if_generation)

    def delete_directory(self, directory: str) -> None:
        """Deletes all objects in a directory atomically, however many they are."""
        if not directory:
            raise InvalidArgumentError("the directory to delete needs a name")
        prefix = directory.removesuffix("/") + "/"
        if transaction := self._current():
            for path in transaction.paths(self._place, prefix):
                transaction.delete(self._place, path)
        else:
            request = object_pb2.DeletePrefixRequest(repository=self._place.repository, branch=self.name, prefix=prefix)
            self._place.connection.rpc.call(request, object_pb2.DeletePrefixResponse)

    def copy(self, source: str, destination: str, *, ref: RefLike | None = None) -> None:
        """Copies an object of this branch, or of another ref of the repository. Both paths share the data."""
        if destination.endswith("/") and not source.endswith("/"):
            raise InvalidArgumentError(f"'{destination}' names a directory: add the name of the object")
        origin = self._place if ref is None else replace(self._place, reference=name_of(ref, self._place.repository))
        with self._changing() as transaction:
            transaction.copy(origin, source, self._place, destination)

    def move(self, source: str, destination: str, *, overwrite: bool = False) -> None:
        """Moves an object atomically, or a directory of any size if both paths end with a slash."""
        is_directory = source.endswith("/")
        if is_directory != destination.endswith("/"):
            raise InvalidArgumentError(f"'{source}' and '{destination}' must both end with a slash, or neither")
        if transaction := self._current():
            if is_directory:
                return _move_directory(transaction, self._place, source, destination, overwrite)
            return transaction.move(self._place, source, self._place, destination, overwrite)
        kind = object_pb2.MoveDirectoryRequest if is_directory else object_pb2.MoveObjectRequest
        request = kind(
            repository=self._place.repository,
            branch=self.name,
            source=source,
            destination=destination,
            overwrite=overwrite,
        )
        self._place.connection.rpc.call(request, object_pb2.MoveObjectResponse)

    def changes(self, prefix: str = "") -> Iterator[Change]:
        """Yields the uncommitted changes."""
        request = commit_pb2.DiffBranchRequest(repository=self._place.repository, branch=self.name, prefix=prefix)
        return stream_changes(request, replace(self._place, reference=f"{self.name}@"), self._place)

    def changes_digest(self, paths: Sequence[str] | None = None) -> str:
        """Returns a digest of the uncommitted changes, for a commit of the same paths. Take it before a review."""
        if paths is not None and not listed(paths):
            raise InvalidArgumentError("paths is empty: name at least one, or pass None for all changes")
        request = publish_pb2.GetChangesDigestRequest(
            repository=self._place.repository, branch=self.name, paths=listed(paths or ())
        )
        return self._place.connection.rpc.call(request, publish_pb2.ChangesDigest).digest

    def reset(self, path: str | None = None) -> None:
        """Drops uncommitted changes: all, those of an object, or those of a directory with its slash."""
        self._refuse_in_transaction("a reset")
        request = ref_pb2.ResetBranchRequest(repository=self._place.repository, branch=self.name)
        if path is None:
            request.all.SetInParent()
        elif path.endswith("/"):
            request.prefix = path
        else:
            request.path = path
        self._place.connection.rpc.call(request, ref_pb2.Branch)

    def commit(
        self,
        message: str,
        *,
        metadata: Mapping[str, str] | None = None,
        paths: Sequence[str] | None = None,
        allow_empty: bool = False,
        expect_head: Commit | str | None = None,
        expect_changes: str | None = None,
    ) -> Commit:
        """Commits the uncommitted changes, or those of some objects and directories.

        Raises `UnexpectedStateError` unless the branch is at `expect_head`, and `changes_digest` is `expect_changes`.
        """
        self._refuse_in_transaction("a commit")
        request = commit_pb2.CommitRequest() if paths is None else commit_pb2.CommitPathsRequest(paths=listed(paths))
        request.repository, request.branch = self._place.repository, self.name
        request.message, request.allow_empty = message, allow_empty
        request.metadata.update(metadata or {})
        return _publish.publish(self._place, request, head=expect_head, changes=expect_changes)

    def commit_job(self) -> CommitJob | None:
        """Returns the progress of the branch's long commit, if one is running."""
        request = commit_pb2.GetCommitJobRequest(repository=self._place.repository, branch=self.name)
        found = self._place.connection.rpc.call(request, commit_pb2.GetCommitJobResponse)
        return commit_job_of(found.job) if found.HasField("job") else None

    def cancel_commit(self) -> bool:
        """Cancels the branch's long commit, and returns whether one was running. Its changes stay uncommitted."""
        self._refuse_in_transaction("cancelling a commit")
        request = commit_pb2.CancelCommitJobRequest(repository=self._place.repository, branch=self.name)
        return self._place.connection.rpc.call(request, commit_pb2.CancelCommitJobResponse).cancelled

    def merge(
        self,
        source: RefLike,
        message: str = "",
        *,
        prefer: Side | None = None,
        take: Mapping[str, Side] | None = None,
        squash: bool = False,
        metadata: Mapping[str, str] | None = None,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Merges a ref into this branch. `prefer` names the side that wins a conflict.

        `take` does so for the paths that match a pattern, as in `{"sales/": "source"}`. The last match counts.
        Raises `UnexpectedStateError` unless the branch is at `expect_head`, and the source at `expect_source`.
        """
        self._refuse_in_transaction("a merge")
        request = self._merge_request(source, prefer, take, metadata)
        request.message, request.squash = message, squash
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def preview_merge(
        self,
        source: RefLike,
        *,
        prefer: Side | None = None,
        take: Mapping[str, Side] | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> MergePreview:
        """Returns what `merge` would do, or raises its error. No branch changes, and no check runs."""
        return _publish.preview(self._place, self._merge_request(source, prefer, take, metadata))

    def promote(
        self,
        source: RefLike,
        path: str,
        message: str = "",
        *,
        metadata: Mapping[str, str] | None = None,
        allow_empty: bool = False,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Gives this branch exactly the source's version of a directory or an object, by one commit.

        It passes the checks of a merge. A path that the source lacks is deleted only with `allow_empty`.
        """
        self._refuse_in_transaction("a promotion")
        request = publish_pb2.PromoteRequest(
            repository=self._place.repository,
            source=name_of(source, self._place.repository),
            destination=self.name,
            path=path,
            message=message,
            metadata=metadata,
            allow_empty=allow_empty,
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def revert(
        self,
        commit: RefLike,
        message: str = "",
        *,
        parent: int | None = None,
        prefer: Side | None = None,
        take: Mapping[str, Side] | None = None,
        metadata: Mapping[str, str] | None = None,
        allow_empty: bool = False,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Undoes one commit by a new one. For a merge, `parent=1` undoes what it brought to its destination.

        In a conflict, the source is the version before the commit. The other options are those of `merge`.
        """
        self._refuse_in_transaction("a revert")
        request = commit_pb2.RevertRequest(
            repository=self._place.repository,
            branch=self.name,
            reference=name_of(commit, self._place.repository),
            parent_number=_parent_number(parent),
            message=message,
            metadata=metadata,
            strategy=strategy_of(prefer),
            choices=choices_of(take),
            allow_empty=allow_empty,
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def cherry_pick(
        self,
        commit: RefLike,
        message: str = "",
        *,
        parent: int | None = None,
        prefer: Side | None = None,
        take: Mapping[str, Side] | None = None,
        metadata: Mapping[str, str] | None = None,
        allow_empty: bool = False,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Applies the changes of one commit by a new one. The options are those of `revert`."""
        self._refuse_in_transaction("a cherry-pick")
        request = commit_pb2.CherryPickRequest(
            repository=self._place.repository,
            branch=self.name,
            reference=name_of(commit, self._place.repository),
            parent_number=_parent_number(parent),
            message=message,
            metadata=metadata,
            strategy=strategy_of(prefer),
            choices=choices_of(take),
            allow_empty=allow_empty,
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def import_objects(
        self,
        uri: str,
        directory: str,
        *,
        inventory: str | None = None,
        message: str | None = None,
        metadata: Mapping[str, str] | None = None,
        allow_empty: bool = False,
    ) -> Import:
        """Replaces a directory with the objects whose addresses begin with `uri`, without copying them, and waits.

        `inventory` is the `manifest.json` of an S3 Inventory to read instead of listing. With `message`, the import is
        committed. It fails if there is no such object, unless `allow_empty` is set.
        """
        self._refuse_in_transaction("an import")
        if metadata and message is None:
            raise InvalidArgumentError("metadata belongs to a commit: give the import a message")
        destination = directory.removesuffix("/") + "/" if directory else ""
        source = import_pb2.ImportSource(kind=import_pb2.IMPORT_SOURCE_KIND_PREFIX, uri=uri, destination=destination)
        request = (
            import_pb2.StartImportRequest(sources=[source])
            if inventory is None
            else import_pb2.StartInventoryImportRequest(source=source, manifest=inventory)
        )
        request.repository = self._place.repository
        request.branch = self.name
        request.allow_empty = allow_empty
        if message is not None:
            request.commit.CopyFrom(import_pb2.ImportCommit(message=message, metadata=metadata))
        return _imports.run(self._place, request)

    def rollback(
        self,
        to: RefLike,
        message: str = "",
        *,
        prefer: Side | None = None,
        metadata: Mapping[str, str] | None = None,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Gives this branch the content of another ref, by a new commit. It also works on a protected branch.

        Only a table that cannot get its former rows conflicts. With `prefer="destination"`, it stays as it is.
        """
        self._refuse_in_transaction("a rollback")
        request = undo_pb2.RollbackRequest(
            repository=self._place.repository,
            branch=self.name,
            reference=name_of(to, self._place.repository),
            message=message,
            metadata=metadata,
            strategy=strategy_of(prefer),
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def as_of(self, time: datetime) -> Ref:
        """Returns the commit that was the branch's head at a time, for reading. The time needs a time zone."""
        if not isinstance(time, datetime):
            raise InvalidArgumentError(f"the time must be a datetime with a time zone, but is {time!r}")
        if time.utcoffset() is None:
            message = f"the time {time} is ambiguous, because it has no time zone: pass tzinfo, or call astimezone()"
            raise InvalidArgumentError(message)
        in_utc = time.astimezone(timezone.utc).isoformat().replace("+00:00", "Z")
        return Ref(replace(self._place, reference=f"{self.name}@{{{in_utc}}}"))

    def _merge_request(
        self, source: RefLike, prefer: Side | None, take: Mapping[str, Side] | None, metadata: Mapping[str, str] | None
    ) -> commit_pb2.MergeRequest:
        return commit_pb2.MergeRequest(
            repository=self._place.repository,
            source=name_of(source, self._place.repository),
            destination=self.name,
            strategy=strategy_of(prefer),
            choices=choices_of(take),
            metadata=metadata,
        )

    def _current(self) -> Transaction | None:
        """Another thread's change could be meant for the transaction or not, and a guess could lose it."""
        transaction, owner = self._transaction, self._owner
        if owner not in (None, threading.get_ident()):
            message = (
                f"another thread has a transaction on this {self!r}: use the object that transaction() yields "
                "to take part in it, or one from repository.branch() not to"
            )
            raise InvalidArgumentError(message)
        return transaction

    @contextmanager
    def _changing(self) -> Iterator[Transaction]:
        current = self._current()
        transaction = current or Transaction(self._place.connection)
        yield transaction
        if not current:
            transaction.apply()

    def _refuse_in_transaction(self, what: str) -> None:
        if self._current():
            raise InvalidArgumentError(f"{what} cannot be part of a transaction: make it after the `with` block")


def _target(path: str, content_type: str | None, metadata: Mapping[str, str] | None, generation: int | None) -> Target:
    content_type = _files.content_type_of(path) if content_type is None else content_type
    return Target(path, content_type, dict(metadata or {}), generation)


def _parent_number(parent: int | None) -> int:
    if parent is not None and parent < 1:
        raise InvalidArgumentError(f"parents are counted from 1, so there is no parent {parent}")
    return parent or 0


def _move_directory(transaction: Transaction, place: Place, source: str, destination: str, overwrite: bool) -> None:
    if source.startswith(destination) or destination.startswith(source):
        raise InvalidArgumentError(f"one of '{source}' and '{destination}' is in the other", code="into_itself")
    moved, replaced = transaction.paths(place, source), transaction.paths(place, destination)
    if not moved:
        raise NotFoundError(f"there is no object in '{place.address(source)}'", subject=source)
    if replaced and not overwrite:
        raise AlreadyExistsError(f"'{destination}' has objects: pass overwrite=True to replace it", subject=destination)
    for path in replaced:
        transaction.delete(place, path)
    for path in moved:
        transaction.move(place, path, place, destination + path[len(source) :], overwrite)
