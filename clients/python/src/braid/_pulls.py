"""Pull requests."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Literal

from braid import _publish
from braid._arguments import (
    as_bool,
    as_choice,
    as_str_or_empty,
)
from braid._conflicts import Conflict, Keys, add_keys, list_conflicts
from braid._connection import Place
from braid._publish import Side, Take, choices_of, strategy_of
from braid._records import Commit, time_of
from braid.v1 import check_pb2, commit_pb2, pull_pb2

Status = Literal["open", "closed", "merged"]
Obstacle = Literal["nothing_to_merge", "source_deleted", "destination_deleted"]
Selection = Literal["open", "closed", "all"]

_STATUSES: dict[int, Status] = {
    pull_pb2.PULL_REQUEST_STATUS_OPEN: "open",
    pull_pb2.PULL_REQUEST_STATUS_CLOSED: "closed",
    pull_pb2.PULL_REQUEST_STATUS_MERGED: "merged",
}

_OBSTACLES: dict[int, Obstacle] = {
    pull_pb2.PULL_REQUEST_OBSTACLE_NOTHING_TO_MERGE: "nothing_to_merge",
    pull_pb2.PULL_REQUEST_OBSTACLE_SOURCE_DELETED: "source_deleted",
    pull_pb2.PULL_REQUEST_OBSTACLE_DESTINATION_DELETED: "destination_deleted",
}

_FILTERS = {
    "open": pull_pb2.PULL_REQUEST_FILTER_OPEN,
    "closed": pull_pb2.PULL_REQUEST_FILTER_CLOSED,
    "all": pull_pb2.PULL_REQUEST_FILTER_UNSPECIFIED,
}


@dataclass(frozen=True)
class Approval:
    """A user's approval of one commit. It is no longer current once the source has moved, or if it does not count."""

    user: str
    commit: str
    is_current: bool
    approved_at: datetime = field(repr=False)


@dataclass(frozen=True)
class PullRequest:
    """A pull request as it was when it was read. In a list, its `description` is empty."""

    id: str
    # One that was stored without a number has none while the server cannot write.
    number: int | None
    title: str
    source: str
    destination: str
    status: Status
    author: str = field(repr=False)
    description: str = field(repr=False)
    created_at: datetime = field(repr=False)
    closed_at: datetime | None = field(repr=False)
    merged_commit: str | None = field(repr=False)
    # Why it cannot be merged although it is open.
    obstacle: Obstacle | None = field(repr=False)
    _place: Place = field(repr=False, compare=False)

    def merge(
        self,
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
        """Merges it, and returns the merge commit. The options are those of `Branch.merge`."""
        request = pull_pb2.MergePullRequestRequest(
            repository=self._place.repository,
            id=self.id,
            message=as_str_or_empty(message, "message"),
            strategy=strategy_of(prefer),
            choices=choices_of(take),
            squash=as_bool(squash, "squash"),
            metadata=add_keys(metadata, keys),
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def conflicts(
        self,
        *,
        prefer: Side | None = None,
        take: Take | None = None,
        keys: Keys | None = None,
        metadata: Mapping[str, str] | None = None,
    ) -> list[Conflict]:
        """Returns the conflicts on which `merge` would fail with these options."""
        merge = commit_pb2.MergeRequest(
            repository=self._place.repository,
            source=self.source,
            destination=self.destination,
            strategy=strategy_of(prefer),
            choices=choices_of(take),
            metadata=add_keys(metadata, keys),
        )
        return list_conflicts(self._place, commit_pb2.ListConflictsRequest(merge=merge))

    def approve(self, *, expect_source: Commit | str | None = None) -> list[Approval]:
        """Approves the head of its source, and returns all approvals. It fails if that head is not `expect_source`."""
        commit = _publish.full_id(self._place, "expect_source", expect_source)
        return self._approvals(
            check_pb2.ApprovePullRequestRequest(repository=self._place.repository, id=self.id, commit_id=commit)
        )

    def withdraw_approval(self) -> list[Approval]:
        """Takes back the user's approval, and returns those that remain."""
        return self._approvals(
            check_pb2.ApprovePullRequestRequest(repository=self._place.repository, id=self.id, withdraw=True)
        )

    def approvals(self) -> list[Approval]:
        """Reads its approvals, also those of earlier commits."""
        return self._approvals(check_pb2.ListApprovalsRequest(repository=self._place.repository, id=self.id))

    def close(self) -> PullRequest:
        """Closes it without a merge, and returns its new state."""
        return self._set_status(pull_pb2.PULL_REQUEST_STATUS_CLOSED)

    def reopen(self) -> PullRequest:
        """Opens a closed pull request again, and returns its new state."""
        return self._set_status(pull_pb2.PULL_REQUEST_STATUS_OPEN)

    def _approvals(
        self, request: check_pb2.ApprovePullRequestRequest | check_pb2.ListApprovalsRequest
    ) -> list[Approval]:
        found = self._place.connection.rpc.call(request, check_pb2.Approvals).approvals
        return [Approval(one.user, one.commit_id, one.current, time_of(one.approved_at)) for one in found]

    def _set_status(self, status: pull_pb2.PullRequestStatus) -> PullRequest:
        request = pull_pb2.UpdatePullRequestRequest(repository=self._place.repository, id=self.id, status=status)
        return pull_request_of(self._place, self._place.connection.rpc.call(request, pull_pb2.PullRequest))


def filter_of(status: Selection) -> pull_pb2.PullRequestFilter:
    return _FILTERS[as_choice(status, "status", _FILTERS)]


def pull_request_of(destination: Place, pull: pull_pb2.PullRequest) -> PullRequest:
    return PullRequest(
        id=pull.id,
        number=pull.number or None,
        title=pull.title,
        source=pull.source,
        destination=pull.destination,
        status=_STATUSES[pull.status],
        author=pull.author,
        description=pull.description,
        created_at=time_of(pull.created_at),
        closed_at=time_of(pull.closed_at) if pull.HasField("closed_at") else None,
        merged_commit=pull.merged_commit_id or None,
        obstacle=_OBSTACLES.get(pull.obstacle),
        _place=destination,
    )
