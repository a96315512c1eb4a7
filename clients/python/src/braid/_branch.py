"""Changing a branch."""

import io
import threading
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import IO, Any, Literal, overload

from braid import _diffs, _files, _folders, _imports, _listing, _names, _object_changes, _publish
from braid._arguments import (
    PathLike,
    Paths,
    as_bool,
    as_choice,
    as_count,
    as_data,
    as_function,
    as_list,
    as_local_path,
    as_metadata,
    as_path,
    as_str,
    as_str_or_empty,
    optional,
    wrong_type,
)
from braid._conflicts import Conflict, Keys, add_keys, list_conflicts
from braid._connection import Place
from braid._folders import OnProgress, Progress
from braid._imports import Import
from braid._new_names import as_new_path
from braid._prefixes import as_prefix
from braid._publish import MergePreview, Side, Take, choices_of, strategy_of
from braid._records import Change, Commit, CommitJob, commit_job_of
from braid._ref import Ref, RefLike, name_of
from braid._transaction import Transaction
from braid._upload import Body, Target
from braid.errors import InvalidArgumentError
from braid.v1 import commit_pb2, import_pb2, publish_pb2, ref_pb2, undo_pb2


class Branch(Ref):
    """A branch, which you can read like any `Ref`, and change. You get one from `Repository.branch`.

    Each change is staged: everyone who reads the branch sees it at once, and `commit` adds it to the history.
    """

    def __init__(self, place: Place) -> None:
        super().__init__(place)
        self._transaction: Transaction | None = None
        # The thread that may use the transaction through this object, if not all may.
        self._owner: int | None = None

    @contextmanager
    def transaction(self) -> Iterator[Branch]:
        """Stages all changes of a `with` block together when the block ends, or none of them if the block raises.

        It does not commit them, and reads inside the block do not see them. The transaction covers the calls that this
        thread makes on this object. Other threads can take part by using the object that `with` yields.
        """
        self._refuse_in_transaction("another transaction")
        inner = Branch(self._place)
        inner._transaction = transaction = Transaction(self._place.connection)
        self._transaction, self._owner = transaction, threading.get_ident()
        try:
            yield inner
            _object_changes.warn_of_directories(self._place, transaction, transaction.apply())
        finally:
            self._transaction, self._owner = None, None
            transaction.discard()

    def write(
        self,
        path: PathLike,
        data: bytes | bytearray | memoryview | str,
        *,
        content_type: str | None = None,
        metadata: Mapping[str, str] | None = None,
        if_generation: int | None = None,
    ) -> None:
        """Uploads `data`, and stages it at `path`. A string is stored as UTF-8.

        The default `content_type` follows from the path's extension.

        With `if_generation`, the write raises `PreconditionFailedError` unless the object at the path still has that
        `Object.generation`. With `if_generation=0`, it raises `AlreadyExistsError` if the path has an object. In a
        transaction, either condition raises `PreconditionFailedError` when the block ends.
        """
        target = _target(as_path(path, "path"), content_type, metadata, if_generation)
        _files.store(self._place, target, Body(io.BytesIO(as_data(data, "data"))), self._current())

    @overload
    def open(
        self,
        path: PathLike,
        mode: Literal["rb", "wb", "xb"] = "rb",
        *,
        content_type: str | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> IO[bytes]: ...

    @overload
    def open(
        self,
        path: PathLike,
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
        path: PathLike,
        mode: Any = "rb",
        *,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        content_type: str | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> Any:
        """Opens an object for reading (`"rb"`, `"r"`), for writing (`"wb"`, `"w"`), or as a new one (`"xb"`, `"x"`).

        What you write is buffered locally, and staged when you close the file. Nothing is staged if the file's `with`
        block raises. A file that is never closed is not staged either, and gives a warning. To append, use fsspec.
        """
        name, mode = as_path(path, "path"), as_str(mode, "mode")
        if mode not in ("wb", "w", "wt", "xb", "x", "xt"):
            if content_type is not None or metadata is not None:
                raise InvalidArgumentError(f"mode '{mode}' takes no content type or metadata: use 'wb' to write")
            return super().open(name, mode, encoding=encoding, errors=errors, newline=newline)
        _files.check_text_options(mode, encoding, errors, newline)
        target = _target(name, content_type, metadata, 0 if "x" in mode else None)
        if "x" in mode and self.exists(name):
            raise _files.exists(self._place, name)
        transaction = self._current()

        def store(content: IO[bytes]) -> None:
            _files.store(self._place, target, Body(content), transaction)
            if transaction:
                transaction.unstored.discard(name)

        if transaction:
            transaction.unstored.add(name)
        file = _files.Writer(self._place.address(name), store)
        return file if "b" in mode else _files.as_text(file, encoding, errors, newline)

    def upload(
        self,
        local: PathLike,
        path: PathLike = "",
        *,
        metadata: Mapping[str, str] | None = None,
        parallel: int | None = None,
        progress: OnProgress | None = None,
    ) -> Progress:
        """Uploads and stages the file or the folder `local`, without the files that a `.braidignore` matches.

        If `path` is a directory, a single file goes into it. Every object gets `metadata`. `parallel` and `progress`
        work as in `download`. If the upload fails, some files may already be staged.
        """
        source, path = Path(as_local_path(local, "local")), as_new_path(path, "path")
        parallel = None if parallel is None else as_count(parallel, "parallel", least=1)
        progress = as_function(progress, "progress")
        metadata = as_metadata(metadata, "metadata")
        return _folders.upload(self._place, source, path, metadata, self._current(), parallel, progress)

    def delete(self, path: PathLike, *, if_generation: int | None = None) -> None:
        """Deletes one object, if it exists. `if_generation` works as in `write`.

        If the path is a directory, the call deletes nothing and gives a warning.
        """
        path, generation = as_path(path, "path"), optional(as_count, if_generation, "if_generation")
        _object_changes.delete(self._place, path, generation, self._current())

    def delete_directory(self, directory: PathLike) -> None:
        """Deletes a directory of any size atomically.

        If the path is an object, the call deletes nothing and gives a warning.
        """
        _object_changes.delete_directory(self._place, as_path(directory, "directory"), self._current())

    def copy(self, source: PathLike, destination: PathLike, *, ref: RefLike | None = None) -> None:
        """Copies an object without transferring its data. If `destination` is a directory, the copy goes into it.

        `source` is a path on this branch, or at `ref`, which is another ref of the same repository.
        """
        source, destination = as_path(source, "source"), as_new_path(destination, "destination")
        origin = self._place if ref is None else replace(self._place, reference=self._name_of(ref, "ref"))
        _object_changes.copy(origin, source, self._place, destination, self._current())

    def move(self, source: PathLike, destination: PathLike, *, overwrite: bool = False) -> None:
        """Renames an object, or a directory of any size, atomically.

        If you move an object and `destination` is a directory, the object goes into it. To replace what is at the
        destination, pass `overwrite=True`.
        """
        source, destination = as_path(source, "source"), as_new_path(destination, "destination")
        _object_changes.move(self._place, source, destination, as_bool(overwrite, "overwrite"), self._current())

    def changes(self, prefix: PathLike = "") -> Iterator[Change]:
        """Yields the uncommitted changes under `prefix`, compared with the branch's head."""
        return _diffs.uncommitted(self._place, as_prefix(prefix, "prefix"))

    def changes_digest(self, paths: Paths | None = None) -> str:
        """Returns a hash of the uncommitted changes, which `commit` takes as `expect_changes`.

        Get it before you review the changes. If you will commit only some `paths`, pass the same paths here.
        """
        named = None if paths is None else as_list(as_path, paths, "paths")
        if named == []:
            raise InvalidArgumentError("paths is empty: name at least one, or pass None for all changes")
        request = publish_pb2.GetChangesDigestRequest(repository=self._place.repository, branch=self.name, paths=named)
        return self._place.connection.rpc.call(request, publish_pb2.ChangesDigest).digest

    def reset(self, path: PathLike | None = None) -> None:
        """Discards the uncommitted changes of an object or a directory. Without `path`, it discards all of them."""
        self._refuse_in_transaction("a reset")
        request = ref_pb2.ResetBranchRequest(repository=self._place.repository, branch=self.name)
        if path is None:
            request.all.SetInParent()
        elif not (path := as_path(path, "path")):
            raise InvalidArgumentError("path is empty: name an object or a directory, or pass None for all changes")
        elif _names.is_directory(path, self._place, self._place.at_head()):
            request.prefix = _listing.directory(path)
        else:
            request.path = path
        self._place.connection.rpc.call(request, ref_pb2.Branch)

    def commit(
        self,
        message: str,
        *,
        metadata: Mapping[str, str] | None = None,
        paths: Paths | None = None,
        allow_empty: bool = False,
        expect_head: Commit | str | None = None,
        expect_changes: str | None = None,
    ) -> Commit:
        """Commits the branch's uncommitted changes, and returns the new commit.

        * With `paths`, it commits only the changes of these objects and directories.
        * If there are no changes, it raises `NothingToDoError`, unless you pass `allow_empty=True`.
        * `expect_head` is the commit at which the branch must be: a `Commit`, or at least 7 digits of its id.
          `expect_changes` is an earlier result of `changes_digest`. If either differs now, the call raises
          `UnexpectedStateError` and commits nothing.
        """
        self._refuse_in_transaction("a commit")
        named = None if paths is None else as_list(as_path, paths, "paths")
        request = commit_pb2.CommitRequest() if named is None else commit_pb2.CommitPathsRequest(paths=named)
        request.repository, request.branch = self._place.repository, self.name
        request.message, request.allow_empty = as_str(message, "message"), as_bool(allow_empty, "allow_empty")
        request.metadata.update(as_metadata(metadata, "metadata"))
        return _publish.publish(self._place, request, head=expect_head, changes=expect_changes)

    def commit_job(self) -> CommitJob | None:
        """Returns the progress of a long commit that is running on this branch, or `None`.

        `commit` blocks, so call this from another thread or process.
        """
        request = commit_pb2.GetCommitJobRequest(repository=self._place.repository, branch=self.name)
        found = self._place.connection.rpc.call(request, commit_pb2.GetCommitJobResponse)
        return commit_job_of(found.job) if found.HasField("job") else None

    def cancel_commit(self) -> bool:
        """Cancels a long commit that is running on this branch, and returns whether there was one.

        The changes stay uncommitted. The waiting `commit` call raises `PreconditionFailedError` with the reason
        `commit_cancelled`.
        """
        self._refuse_in_transaction("cancelling a commit")
        request = commit_pb2.CancelCommitJobRequest(repository=self._place.repository, branch=self.name)
        return self._place.connection.rpc.call(request, commit_pb2.CancelCommitJobResponse).cancelled

    def merge(
        self,
        source: RefLike,
        message: str = "",
        *,
        prefer: Side | None = None,
        take: Take | None = None,
        keys: Keys | None = None,
        squash: bool = False,
        metadata: Mapping[str, str] | None = None,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Merges `source` into this branch, and returns the merge commit. See docs/guides/merges.md.

        A conflict raises `MergeConflictError`, unless one of the first three options resolves it.

        * `prefer` names the side that wins every conflict.
        * `take` names the winning side for the paths that match a pattern, as in `{"sales/": "source"}`. If several
          patterns match a path, the last one counts.
        * `keys` names the key columns of files, as in `{"labels/*.csv": "id"}`. If both sides changed such a file,
          Braid merges its rows.
        * With `squash=True`, the new commit has only this branch's head as its parent.
        * `expect_head` and `expect_source` are the commits at which this branch and the source must be. If either has
          moved, the call raises `UnexpectedStateError` and merges nothing.
        """
        self._refuse_in_transaction("a merge")
        request = self._merge_request(source, prefer, take, add_keys(metadata, keys))
        request.message, request.squash = as_str(message, "message"), as_bool(squash, "squash")
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def preview_merge(
        self,
        source: RefLike,
        *,
        prefer: Side | None = None,
        take: Take | None = None,
        keys: Keys | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> MergePreview:
        """Returns what `merge` would do with these options, or raises the error that `merge` would raise.

        It changes no branch, and runs no checks.
        """
        return _publish.preview(self._place, self._merge_request(source, prefer, take, add_keys(metadata, keys)))

    def conflicts(
        self,
        source: RefLike,
        *,
        operation: Literal["merge", "revert", "cherry_pick"] = "merge",
        parent: int | None = None,
        prefer: Side | None = None,
        take: Take | None = None,
        keys: Keys | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> list[Conflict]:
        """Returns the conflicts that would make a merge of `source` fail, given these options of `merge`.

        For the conflicts of a revert or a cherry-pick, set `operation`, and pass the commit as `source`.
        """
        merge = self._merge_request(source, prefer, take, add_keys(metadata, keys))
        parent_number = _parent_number(parent)
        request = commit_pb2.ListConflictsRequest()
        if as_choice(operation, "operation", ["merge", "revert", "cherry_pick"]) == "merge":
            if parent is not None:
                raise InvalidArgumentError("a merge has no parent: that is for a revert or a cherry-pick")
            request.merge.CopyFrom(merge)
        else:
            pick = request.revert if operation == "revert" else request.cherry_pick
            pick.repository, pick.branch, pick.reference = merge.repository, self.name, merge.source
            pick.parent_number, pick.strategy = parent_number, merge.strategy
            pick.choices.extend(merge.choices)
            pick.metadata.update(merge.metadata)
        return list_conflicts(self._place, request)

    def promote(
        self,
        source: RefLike,
        path: PathLike,
        message: str = "",
        *,
        metadata: Mapping[str, str] | None = None,
        allow_empty: bool = False,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Makes one commit that replaces a directory or an object on this branch with its version at `source`.

        The commit must pass the same checks as a merge. If the source has nothing at `path`, the call fails, unless you
        pass `allow_empty=True` to delete the path here too. The other options are those of `merge`.
        """
        self._refuse_in_transaction("a promotion")
        request = publish_pb2.PromoteRequest(
            repository=self._place.repository,
            source=self._name_of(source, "source"),
            destination=self.name,
            path=as_path(path, "path"),
            message=as_str_or_empty(message, "message"),
            metadata=as_metadata(metadata, "metadata"),
            allow_empty=as_bool(allow_empty, "allow_empty"),
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def revert(
        self,
        commit: RefLike,
        message: str = "",
        *,
        parent: int | None = None,
        prefer: Side | None = None,
        take: Take | None = None,
        keys: Keys | None = None,
        metadata: Mapping[str, str] | None = None,
        allow_empty: bool = False,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Makes a new commit that undoes the changes of `commit`.

        To revert a merge, pass `parent=1`, which undoes what the merge brought into its destination. With
        `allow_empty=True`, the call makes a commit even if nothing changes.

        The other options are those of `merge`. In a conflict, `"source"` means the version from before `commit`.
        """
        self._refuse_in_transaction("a revert")
        request = commit_pb2.RevertRequest(
            repository=self._place.repository,
            branch=self.name,
            reference=self._name_of(commit, "commit"),
            parent_number=_parent_number(parent),
            message=as_str_or_empty(message, "message"),
            metadata=add_keys(metadata, keys),
            strategy=strategy_of(prefer),
            choices=choices_of(take),
            allow_empty=as_bool(allow_empty, "allow_empty"),
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def cherry_pick(
        self,
        commit: RefLike,
        message: str = "",
        *,
        parent: int | None = None,
        prefer: Side | None = None,
        take: Take | None = None,
        keys: Keys | None = None,
        metadata: Mapping[str, str] | None = None,
        allow_empty: bool = False,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Makes a new commit that applies the changes of `commit` to this branch. It takes the options of `revert`."""
        self._refuse_in_transaction("a cherry-pick")
        request = commit_pb2.CherryPickRequest(
            repository=self._place.repository,
            branch=self.name,
            reference=self._name_of(commit, "commit"),
            parent_number=_parent_number(parent),
            message=as_str_or_empty(message, "message"),
            metadata=add_keys(metadata, keys),
            strategy=strategy_of(prefer),
            choices=choices_of(take),
            allow_empty=as_bool(allow_empty, "allow_empty"),
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def import_objects(
        self,
        uri: str | Mapping[str, PathLike],
        directory: PathLike,
        *,
        inventory: str | None = None,
        message: str | None = None,
        metadata: Mapping[str, str] | None = None,
        allow_empty: bool = False,
    ) -> Import:
        """Replaces `directory` with objects that are already in a bucket, without copying their data.

        The call waits for the import to end. It fails if the import would discard an uncommitted upload. See
        docs/guides/existing-bucket.md.

        * `uri` is the prefix of the objects, such as `s3://bucket/photos/`. The last slash is required if the prefix
          would also match other objects, such as those in `photos-old/`.
        * `uri` can also be a dictionary that maps up to 1,000 prefixes to subdirectories of `directory`. The import
          then replaces only these subdirectories, all at once.
        * `inventory` is the address of an S3 Inventory's `manifest.json`. Braid reads it instead of listing the bucket.
        * With `message`, Braid commits the import, and gives the commit `metadata`. Otherwise the import is staged.
        * If no object has the prefix, the call fails, unless you pass `allow_empty=True`.
        """
        self._refuse_in_transaction("an import")
        prefixes = as_metadata(uri, "uri") if isinstance(uri, Mapping) else {as_str(uri, "uri"): ""}
        inventory = optional(as_str, inventory, "inventory")
        if not prefixes:
            raise InvalidArgumentError("uri is empty: give at least one prefix")
        if inventory is not None and len(prefixes) > 1:
            raise InvalidArgumentError("an inventory is for one prefix: give one, or leave the inventory out")
        message, metadata = optional(as_str, message, "message"), as_metadata(metadata, "metadata")
        if metadata and message is None:
            raise InvalidArgumentError("metadata belongs to a commit: give the import a message")
        destination = _listing.directory("" if directory is None else as_new_path(directory, "directory"))
        sources = [
            import_pb2.ImportSource(
                kind=import_pb2.IMPORT_SOURCE_KIND_PREFIX,
                uri=prefix,
                destination=destination + _listing.directory(as_new_path(below, f"uri[{prefix!r}]")),
            )
            for prefix, below in prefixes.items()
        ]
        request = (
            import_pb2.StartImportRequest(sources=sources)
            if inventory is None
            else import_pb2.StartInventoryImportRequest(source=sources[0], manifest=inventory)
        )
        request.repository = self._place.repository
        request.branch = self.name
        request.allow_empty = as_bool(allow_empty, "allow_empty")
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
        """Makes a new commit that gives this branch the content of `to`. This also works on a protected branch.

        The only possible conflict is a table whose earlier rows Braid cannot restore. Pass `prefer="destination"` to
        leave such a table as it is now. The other options are those of `merge`.
        """
        self._refuse_in_transaction("a rollback")
        request = undo_pb2.RollbackRequest(
            repository=self._place.repository,
            branch=self.name,
            reference=self._name_of(to, "to"),
            message=as_str_or_empty(message, "message"),
            metadata=as_metadata(metadata, "metadata"),
            strategy=strategy_of(prefer),
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def as_of(self, time: datetime) -> Ref:
        """Returns a ref for the commit that was this branch's head at `time`, which must have a time zone."""
        if not isinstance(time, datetime):
            raise wrong_type(time, "time", "a datetime with a time zone")
        if time.utcoffset() is None:
            message = f"the time {time} is ambiguous, because it has no time zone: pass tzinfo, or call astimezone()"
            raise InvalidArgumentError(message)
        in_utc = time.astimezone(UTC).isoformat().replace("+00:00", "Z")
        return Ref(replace(self._place, reference=f"{self.name}@{{{in_utc}}}"))

    def _merge_request(
        self, source: RefLike, prefer: Side | None, take: Take | None, metadata: Mapping[str, str] | None
    ) -> commit_pb2.MergeRequest:
        return commit_pb2.MergeRequest(
            repository=self._place.repository,
            source=self._name_of(source, "source"),
            destination=self.name,
            strategy=strategy_of(prefer),
            choices=choices_of(take),
            metadata=as_metadata(metadata, "metadata"),
        )

    def _name_of(self, ref: RefLike, argument: str) -> str:
        return name_of(ref, argument, self._place.repository)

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

    def _refuse_in_transaction(self, what: str) -> None:
        if self._current():
            raise InvalidArgumentError(f"{what} cannot be part of a transaction: make it after the `with` block")


def _target(path: str, content_type: str | None, metadata: Mapping[str, str] | None, generation: int | None) -> Target:
    content_type = _files.content_type_of(path) if content_type is None else as_str(content_type, "content_type")
    condition = optional(as_count, generation, "if_generation")
    return Target(path, content_type, as_metadata(metadata, "metadata"), condition)


def _parent_number(parent: int | None) -> int:
    """Parents are counted from 1, and 0 stands for none."""
    return 0 if parent is None else as_count(parent, "parent", least=1, bits=32)
