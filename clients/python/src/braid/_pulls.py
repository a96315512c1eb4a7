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
"""The status of a pull request."""
Obstacle = Literal["nothing_to_merge", "source_deleted", "destination_deleted"]
"""The reason why an open pull request cannot be merged."""
Selection = Literal["open", "closed", "all"]
"""Which pull requests to list."""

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
    """A user's approval of one commit of a pull request's source."""

    user: str
    commit: str
    is_current: bool
    """False if the source has moved since, or if the approval does not count for the open pull request."""
    approved_at: datetime = field(repr=False)


@dataclass(frozen=True)
class PullRequest:
    """A pull request, as it was when you read it. Call `Repository.pull_request` to get its current state."""

    id: str
    number: int | None
    """`None` only if the pull request was stored without a number, and the server cannot write one now."""
    title: str
    source: str
    destination: str
    status: Status
    author: str = field(repr=False)
    description: str = field(repr=False)
    """It is empty in the results of `Repository.pull_requests`."""
    created_at: datetime = field(repr=False)
    closed_at: datetime | None = field(repr=False)
    merged_commit: str | None = field(repr=False)
    obstacle: Obstacle | None = field(repr=False)
    """Why the pull request cannot be merged although it is open, or `None`."""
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
        """Merges the pull request, and returns the merge commit. The options are those of `Branch.merge`."""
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
        """Returns the conflicts that would make `merge` fail with these options."""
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
        """Approves the head of the source branch, and returns all approvals.

        Pass the commit that you reviewed as `expect_source`. The call then raises `InvalidArgumentError` if the source
        has moved.
        """
        commit = _publish.full_id(self._place, "expect_source", expect_source)
        return self._approvals(
            check_pb2.ApprovePullRequestRequest(repository=self._place.repository, id=self.id, commit_id=commit)
        )

    def withdraw_approval(self) -> list[Approval]:
        """Takes back your approval, and returns the approvals that remain."""
        return self._approvals(
            check_pb2.ApprovePullRequestRequest(repository=self._place.repository, id=self.id, withdraw=True)
        )

    def approvals(self) -> list[Approval]:
        """Returns all approvals, including those of earlier commits."""
        return self._approvals(check_pb2.ListApprovalsRequest(repository=self._place.repository, id=self.id))

    def close(self) -> PullRequest:
        """Closes the pull request without merging it, and returns its new state."""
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
