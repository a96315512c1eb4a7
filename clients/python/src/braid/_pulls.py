"""Pull requests."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime
from typing import Literal

from braid import _publish
from braid._connection import Place
from braid._publish import Side, strategy_of
from braid._records import Commit, time_of
from braid.errors import InvalidArgumentError
from braid.v1 import pull_pb2

Status = Literal["open", "closed", "merged"]
Selection = Literal["open", "closed", "all"]

_STATUSES: dict[int, Status] = {
    pull_pb2.PULL_REQUEST_STATUS_OPEN: "open",
    pull_pb2.PULL_REQUEST_STATUS_CLOSED: "closed",
    pull_pb2.PULL_REQUEST_STATUS_MERGED: "merged",
}

_FILTERS = {
    "open": pull_pb2.PULL_REQUEST_FILTER_OPEN,
    "closed": pull_pb2.PULL_REQUEST_FILTER_CLOSED,
    "all": pull_pb2.PULL_REQUEST_FILTER_UNSPECIFIED,
}


@dataclass(frozen=True)
class PullRequest:
    """A pull request as it was when it was read. In a list, its `description` is empty."""

    id: str
    title: str
    source: str
    destination: str
    status: Status
    author: str = field(repr=False)
    description: str = field(repr=False)
    created_at: datetime = field(repr=False)
    closed_at: datetime | None = field(repr=False)
    merged_commit: str | None = field(repr=False)
    _place: Place = field(repr=False, compare=False)

    def merge(
        self,
        message: str = "",
        *,
        prefer: Side | None = None,
        squash: bool = False,
        metadata: Mapping[str, str] | None = None,
        expect_head: Commit | str | None = None,
        expect_source: Commit | str | None = None,
    ) -> Commit:
        """Merges it, and returns the merge commit. The options are those of `Branch.merge`."""
        request = pull_pb2.MergePullRequestRequest(
            repository=self._place.repository,
            id=self.id,
            message=message,
            strategy=strategy_of(prefer),
            squash=squash,
            metadata=metadata,
        )
        return _publish.publish(self._place, request, head=expect_head, source=expect_source)

    def close(self) -> "PullRequest":
        """Closes it without a merge, and returns its new state."""
        return self._set_status(pull_pb2.PULL_REQUEST_STATUS_CLOSED)

    def reopen(self) -> "PullRequest":
        """Opens a closed pull request again, and returns its new state."""
        return self._set_status(pull_pb2.PULL_REQUEST_STATUS_OPEN)

    def _set_status(self, status: pull_pb2.PullRequestStatus) -> "PullRequest":
        request = pull_pb2.UpdatePullRequestRequest(repository=self._place.repository, id=self.id, status=status)
        return pull_request_of(self._place, self._place.connection.rpc.call(request, pull_pb2.PullRequest))


def filter_of(status: Selection) -> pull_pb2.PullRequestFilter:
    if status not in _FILTERS:
        raise InvalidArgumentError(f"status must be 'open', 'closed' or 'all', but is '{status}'")
    return _FILTERS[status]


def pull_request_of(destination: Place, pull: pull_pb2.PullRequest) -> PullRequest:
    return PullRequest(
        id=pull.id,
        title=pull.title,
        source=pull.source,
        destination=pull.destination,
        status=_STATUSES[pull.status],
        author=pull.author,
        description=pull.description,
        created_at=time_of(pull.created_at),
        closed_at=time_of(pull.closed_at) if pull.HasField("closed_at") else None,
        merged_commit=pull.merged_commit_id or None,
        _place=destination,
    )
