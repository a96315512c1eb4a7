"""Commits and merges that land only what the caller has seen."""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any, Literal

from braid._arguments import (
    as_choice,
    as_str,
    wrong_type,
)
from braid._conflicts import build_choice
from braid._connection import Place
from braid._records import Change, Commit, commit_of
from braid._ref import Ref
from braid._states import resolve
from braid.errors import InvalidArgumentError, PermissionDeniedError
from braid.v1 import commit_pb2, publish_pb2, pull_pb2, ref_pb2, undo_pb2
from braid.v1.publish_pb2 import PromoteRequest

_COMMIT_ID = re.compile("[0-9a-f]{7,64}")
_FULL = re.compile("[0-9a-f]{64}")

_STRATEGIES = {
    "source": commit_pb2.MERGE_STRATEGY_SOURCE_WINS,
    "destination": commit_pb2.MERGE_STRATEGY_DESTINATION_WINS,
}

_SIDES = {"source": commit_pb2.MERGE_SIDE_SOURCE, "destination": commit_pb2.MERGE_SIDE_DESTINATION}

Side = Literal["source", "destination"]
"""The side that wins a conflict."""
Take = Mapping[Any, Side]
"""Maps conflicts to their winning side. A key is a pattern of paths, a `Rows` or a `RowConflict`."""

Request = (
    commit_pb2.CommitRequest
    | commit_pb2.CommitPathsRequest
    | commit_pb2.MergeRequest
    | commit_pb2.RevertRequest
    | commit_pb2.CherryPickRequest
    | undo_pb2.RollbackRequest
    | pull_pb2.MergePullRequestRequest
    | PromoteRequest
)


@dataclass(frozen=True)
class MergePreview:
    """What a merge would do.

    To get exactly this result, call `Branch.merge` with the same options, `expect_head=preview.head` and
    `expect_source=preview.source`.
    """

    head: str
    """The id of the destination's commit."""
    source: str
    """The id of the source's commit."""
    result: Ref
    """The merged content. You can read it for two hours."""
    has_hidden_changes: bool
    """Whether the merge changes paths that you may not read."""

    def changes(self) -> Iterator[Change]:
        """Yields what the merge would add, change and remove."""
        return Ref(replace(self.result._place, reference=self.head)).diff(self.result)


def publish(
    place: Place,
    request: Request,
    *,
    head: Commit | str | None,
    source: Commit | str | None = None,
    changes: str | None = None,
) -> Commit:
    """Makes a change. One that expects nothing uses the calls that every server knows."""
    # Only `Publish` returns the commit of a pull request's merge, and makes a promotion.
    has_own_call = not isinstance(request, pull_pb2.MergePullRequestRequest | PromoteRequest)
    if has_own_call and head is None and source is None and changes is None:
        return commit_of(place.connection.rpc.call(request, commit_pb2.Commit))
    digest = "a result of changes_digest()"
    if changes is not None and not _FULL.fullmatch(as_str(changes, "expect_changes", digest)):
        raise InvalidArgumentError(f"expect_changes must be {digest}, but is {changes!r}")
    expected = publish_pb2.ExpectedState(
        head_commit_id=full_id(place, "expect_head", head),
        source_commit_id=full_id(place, "expect_source", source),
        changes_digest=changes,
    )
    expecting = publish_pb2.PublishRequest(change=_change_of(request), expected=expected)
    return commit_of(place.connection.rpc.call(expecting, commit_pb2.Commit))


def strategy_of(prefer: Side | None) -> commit_pb2.MergeStrategy:
    if prefer is None:
        return commit_pb2.MERGE_STRATEGY_UNSPECIFIED
    return _STRATEGIES[as_choice(prefer, "prefer", _STRATEGIES)]


def choices_of(take: Take | None) -> list[commit_pb2.ConflictChoice]:
    sides = {} if take is None else take
    if not isinstance(sides, Mapping):
        raise wrong_type(take, "take", "a dictionary that maps patterns of paths to 'source' or 'destination'")
    return [
        build_choice(subject, _SIDES[as_choice(side, f"take[{subject!r}]", _SIDES)]) for subject, side in sides.items()
    ]


def preview(place: Place, merge: commit_pb2.MergeRequest) -> MergePreview:
    call, source = place.connection.rpc.call, resolve(replace(place, reference=merge.source)).commit_id
    expected = publish_pb2.ExpectedState(source_commit_id=source)
    result = call(publish_pb2.PreviewRequest(change=_change_of(merge), expected=expected), commit_pb2.Commit)
    head = result.parents[0]
    refs = publish_pb2.CompareRefsRequest(repository=place.repository, source=result.id, destination=head, two_dot=True)
    has_hidden_changes = call(refs, publish_pb2.Comparison).has_hidden_changes
    return MergePreview(head, source, Ref(replace(place, reference=result.id)), has_hidden_changes)


def _change_of(request: Request) -> publish_pb2.HeadChange:
    if isinstance(request, commit_pb2.RevertRequest):
        return publish_pb2.HeadChange(revert=request)
    if isinstance(request, commit_pb2.CherryPickRequest):
        return publish_pb2.HeadChange(cherry_pick=request)
    if isinstance(request, undo_pb2.RollbackRequest):
        return publish_pb2.HeadChange(rollback=request)
    if isinstance(request, pull_pb2.MergePullRequestRequest):
        return publish_pb2.HeadChange(merge_pull_request=request)
    if isinstance(request, publish_pb2.PromoteRequest):
        return publish_pb2.HeadChange(promote=request)
    if isinstance(request, commit_pb2.MergeRequest):
        return publish_pb2.HeadChange(merge=request)
    if isinstance(request, commit_pb2.CommitPathsRequest):
        return publish_pb2.HeadChange(commit_paths=request)
    return publish_pb2.HeadChange(commit=request)


def full_id(place: Place, argument: str, commit: Commit | str | None) -> str | None:
    """The server completes a shortened id, so it is refused if a second commit begins with it."""
    if commit is None:
        return None
    name = commit.id if isinstance(commit, Commit) else commit
    wanted, hint = "a Commit, or at least 7 digits of its id", "head() returns the commit of a branch or a tag"
    if not isinstance(name, str):
        raise wrong_type(name, argument, wanted, hint)
    if not _COMMIT_ID.fullmatch(name):
        raise InvalidArgumentError(f"{argument} must be {wanted}, but is {name!r}: {hint}")
    if _FULL.fullmatch(name):
        return name
    way_out = f"give all 64 digits of commit '{name}'"
    try:
        found = resolve(replace(place, reference=name))
    except PermissionDeniedError as denied:
        raise PermissionDeniedError(f"{way_out}: {denied}", subject=denied.subject, reason=denied.reason) from None
    # Whoever creates such a ref would decide what is expected.
    if found.kind != ref_pb2.REF_KIND_COMMIT:
        raise InvalidArgumentError(f"{way_out}: a branch or a tag has that name", subject=name)
    return found.commit_id
