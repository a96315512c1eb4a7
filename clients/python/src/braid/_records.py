"""What calls return. Times are in UTC."""

from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from typing import IO, Literal

from google.protobuf.timestamp_pb2 import Timestamp

from braid import _files
from braid._connection import Place
from braid._download import Download, changed
from braid.v1 import commit_pb2, feed_pb2, job_pb2, object_pb2, ref_pb2, undo_pb2


@dataclass(frozen=True)
class Object:
    """One version of an object."""

    path: str
    size: int
    checksum: str = field(repr=False)
    content_type: str = field(repr=False)
    metadata: dict[str, str] = field(repr=False, hash=False)
    modified: datetime = field(repr=False)
    generation: int = field(repr=False)
    """Identifies this version. It changes whenever the data or the metadata changes."""
    _place: Place = field(repr=False, compare=False)

    def read(self) -> bytes:
        """Downloads the data. Raises `ConflictError` if someone has since put other data at the path."""
        return self._download().read()

    def open(self) -> IO[bytes]:
        """Opens the data for reading. Raises `ConflictError` if someone has since put other data at the path."""
        return _files.reader(self._place, self._download())

    def _download(self) -> Download:
        download = Download.of(self._place, self.path)
        if (download.entry.size, download.entry.checksum) != (self.size, self.checksum):
            raise changed(self._place, self.path)
        return download


@dataclass(frozen=True)
class Directory:
    """A directory in the result of `Ref.ls`. Its path ends with a slash."""

    path: str


@dataclass(frozen=True)
class Url:
    """A presigned URL. Anyone who has it can download the object until the URL expires."""

    object: Object
    url: str = field(repr=False)
    """It is empty if the object's data was erased, or was replaced in the bucket."""
    expires_at: datetime


@dataclass(frozen=True)
class Commit:
    """A commit."""

    id: str
    message: str
    committer: str
    created_at: datetime
    parents: tuple[str, ...] = field(repr=False)
    """The ids of its parents. In a merge commit, the first is the former head of the destination."""
    metadata: dict[str, str] = field(repr=False, hash=False)


@dataclass(frozen=True)
class CommitJob:
    """The progress of a long commit."""

    user: str
    started_at: datetime
    restarts: int
    """How often the commit has started again because its node was lost."""
    files_written: int
    """How many files of the commit's tree the node has written."""
    worker_parts: int
    """How many parts of that tree workers have computed."""


@dataclass(frozen=True)
class Change:
    """A path that differs between two versions. An added path has no `old` object, and a removed path no `new` one."""

    path: str
    kind: Literal["added", "removed", "changed"]
    old: Object | None = field(repr=False)
    new: Object | None = field(repr=False)
    conflict: bool
    """Whether a merge would have a conflict at this path."""


@dataclass(frozen=True)
class Event:
    """An event of the change feed. Fields that its `kind` does not use are empty. See docs/reference/change-feed.md."""

    kind: str
    """What happened, such as `object.created`."""
    ref: str
    path: str
    position: str
    """Pass it to `Repository.watch` to continue after this event. It is empty inside a snapshot."""
    time: datetime = field(repr=False)
    user: str = field(repr=False)
    request_id: str = field(repr=False)
    source: str = field(repr=False)
    """The former name of a moved directory."""
    old: Object | None = field(repr=False)
    new: Object | None = field(repr=False)
    old_commit: str = field(repr=False)
    commit: str = field(repr=False)
    message: str = field(repr=False)
    layer: int | None = field(repr=False)
    """A number that relates staged changes to commits. A commit includes the changes up to its own `layer`."""
    attributes: dict[str, str] = field(repr=False, hash=False)


@dataclass(frozen=True)
class BranchDetails:
    """A branch in the result of `Repository.branch_details`."""

    name: str
    commit: str
    """The id of its head."""
    last_activity: datetime
    """When the branch was created, or when its head last moved."""


@dataclass(frozen=True)
class ReflogEntry:
    """One change of a branch or a tag. A creation has no `old_commit`, and a deletion no `commit`."""

    ref: str
    kind: Literal["branch", "tag"]
    action: str
    """What changed the ref, such as `create`, `commit`, `merge`, `reset` or `delete`."""
    time: datetime
    user: str
    old_commit: str | None
    commit: str | None


@dataclass(frozen=True)
class Job:
    """Work that the server does in the background. A field is `None` if this kind of job does not record it."""

    id: str
    kind: str
    state: str
    """`running`, `waiting`, `retrying`, `finished`, `failed` or `cancelled`."""
    repository: str | None
    user: str | None
    started: datetime | None
    progress: str
    """How far the job is, in a few words."""
    runs: int | None
    """How many runs of the job have started."""
    error: str | None
    """The last error."""


def time_of(stamp: Timestamp) -> datetime:
    return stamp.ToDatetime(UTC)


def object_of(place: Place, entry: object_pb2.Object) -> Object:
    metadata, modified = dict(entry.metadata), time_of(entry.mtime)
    return Object(
        entry.path, entry.size, entry.checksum, entry.content_type, metadata, modified, entry.generation, place
    )


def url_of(place: Place, found: object_pb2.Download) -> Url:
    return Url(object_of(place, found.object), found.url, time_of(found.expires_at))


def commit_of(commit: commit_pb2.Commit) -> Commit:
    created_at, parents = time_of(commit.created_at), tuple(commit.parents)
    return Commit(commit.id, commit.message, commit.committer, created_at, parents, dict(commit.metadata))


def commit_job_of(job: commit_pb2.CommitJob) -> CommitJob:
    return CommitJob(job.user, time_of(job.started_at), job.restarts, job.files_written, job.worker_parts)


def change_of(left: Place, right: Place, entry: commit_pb2.DiffEntry) -> Change:
    old = object_of(left, entry.left) if entry.HasField("left") else None
    new = object_of(right, entry.right) if entry.HasField("right") else None
    return Change(entry.path, "changed" if old and new else "added" if new else "removed", old, new, entry.conflict)


def event_of(place: Place, event: feed_pb2.Event) -> Event:
    return Event(
        kind=event.kind,
        ref=event.reference,
        path=event.path,
        position=event.position,
        time=time_of(event.time),
        user=event.user,
        request_id=event.request_id,
        source=event.source,
        old=object_of(place, event.old) if event.HasField("old") else None,
        new=object_of(place, event.new) if event.HasField("new") else None,
        old_commit=event.old_commit,
        commit=event.commit,
        message=event.message,
        layer=event.layer if event.HasField("layer") else None,
        attributes=dict(event.attributes),
    )


def details_of(branch: ref_pb2.Branch) -> BranchDetails:
    return BranchDetails(branch.name, branch.commit_id, time_of(branch.last_activity))


def job_of(job: job_pb2.Job) -> Job:
    return Job(
        id=job.id,
        kind=job.kind,
        state=job.state,
        repository=job.repository or None,
        user=job.user or None,
        started=time_of(job.started_at) if job.HasField("started_at") else None,
        progress=job.progress,
        runs=job.runs if job.HasField("runs") else None,
        error=job.error or None,
    )


def reflog_entry_of(entry: undo_pb2.ReflogEntry) -> ReflogEntry:
    # Rounded up to microseconds, so that the branch as of this time has the change.
    time = time_of(entry.time) + timedelta(microseconds=entry.time.nanos % 1000 > 0)
    return ReflogEntry(
        ref=entry.name,
        kind="tag" if entry.kind == ref_pb2.REF_KIND_TAG else "branch",
        action=entry.action,
        time=time,
        user=entry.user,
        old_commit=entry.old_commit_id or None,
        commit=entry.commit_id or None,
    )
