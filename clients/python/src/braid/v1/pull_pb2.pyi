import datetime

from braid.v1 import commit_pb2 as _commit_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf.internal import enum_type_wrapper as _enum_type_wrapper
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class PullRequestStatus(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    PULL_REQUEST_STATUS_UNSPECIFIED: _ClassVar[PullRequestStatus]
    PULL_REQUEST_STATUS_OPEN: _ClassVar[PullRequestStatus]
    PULL_REQUEST_STATUS_CLOSED: _ClassVar[PullRequestStatus]
    PULL_REQUEST_STATUS_MERGED: _ClassVar[PullRequestStatus]

class PullRequestObstacle(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    PULL_REQUEST_OBSTACLE_UNSPECIFIED: _ClassVar[PullRequestObstacle]
    PULL_REQUEST_OBSTACLE_NOTHING_TO_MERGE: _ClassVar[PullRequestObstacle]
    PULL_REQUEST_OBSTACLE_SOURCE_DELETED: _ClassVar[PullRequestObstacle]
    PULL_REQUEST_OBSTACLE_DESTINATION_DELETED: _ClassVar[PullRequestObstacle]

class PullRequestFilter(int, metaclass=_enum_type_wrapper.EnumTypeWrapper):
    __slots__ = ()
    PULL_REQUEST_FILTER_UNSPECIFIED: _ClassVar[PullRequestFilter]
    PULL_REQUEST_FILTER_OPEN: _ClassVar[PullRequestFilter]
    PULL_REQUEST_FILTER_CLOSED: _ClassVar[PullRequestFilter]
PULL_REQUEST_STATUS_UNSPECIFIED: PullRequestStatus
PULL_REQUEST_STATUS_OPEN: PullRequestStatus
PULL_REQUEST_STATUS_CLOSED: PullRequestStatus
PULL_REQUEST_STATUS_MERGED: PullRequestStatus
PULL_REQUEST_OBSTACLE_UNSPECIFIED: PullRequestObstacle
PULL_REQUEST_OBSTACLE_NOTHING_TO_MERGE: PullRequestObstacle
PULL_REQUEST_OBSTACLE_SOURCE_DELETED: PullRequestObstacle
PULL_REQUEST_OBSTACLE_DESTINATION_DELETED: PullRequestObstacle
PULL_REQUEST_FILTER_UNSPECIFIED: PullRequestFilter
PULL_REQUEST_FILTER_OPEN: PullRequestFilter
PULL_REQUEST_FILTER_CLOSED: PullRequestFilter

class PullRequest(_message.Message):
    __slots__ = ("id", "title", "description", "author", "source", "destination", "status", "created_at", "closed_at", "merged_commit_id", "number", "obstacle")
    ID_FIELD_NUMBER: _ClassVar[int]
    TITLE_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    AUTHOR_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    CLOSED_AT_FIELD_NUMBER: _ClassVar[int]
    MERGED_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    NUMBER_FIELD_NUMBER: _ClassVar[int]
    OBSTACLE_FIELD_NUMBER: _ClassVar[int]
    id: str
    title: str
    description: str
    author: str
    source: str
    destination: str
    status: PullRequestStatus
    created_at: _timestamp_pb2.Timestamp
    closed_at: _timestamp_pb2.Timestamp
    merged_commit_id: str
    number: int
    obstacle: PullRequestObstacle
    def __init__(self, id: _Optional[str] = ..., title: _Optional[str] = ..., description: _Optional[str] = ..., author: _Optional[str] = ..., source: _Optional[str] = ..., destination: _Optional[str] = ..., status: _Optional[_Union[PullRequestStatus, str]] = ..., created_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., closed_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., merged_commit_id: _Optional[str] = ..., number: _Optional[int] = ..., obstacle: _Optional[_Union[PullRequestObstacle, str]] = ...) -> None: ...

class CreatePullRequestRequest(_message.Message):
    __slots__ = ("repository", "title", "description", "source", "destination", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    TITLE_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    title: str
    description: str
    source: str
    destination: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., title: _Optional[str] = ..., description: _Optional[str] = ..., source: _Optional[str] = ..., destination: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class GetPullRequestRequest(_message.Message):
    __slots__ = ("repository", "id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class ListPullRequestsRequest(_message.Message):
    __slots__ = ("repository", "filter", "prefix", "after", "page_size", "page_token")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    AFTER_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    filter: PullRequestFilter
    prefix: str
    after: str
    page_size: int
    page_token: str
    def __init__(self, repository: _Optional[str] = ..., filter: _Optional[_Union[PullRequestFilter, str]] = ..., prefix: _Optional[str] = ..., after: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListPullRequestsResponse(_message.Message):
    __slots__ = ("pull_requests", "next_page_token")
    PULL_REQUESTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    pull_requests: _containers.RepeatedCompositeFieldContainer[PullRequest]
    next_page_token: str
    def __init__(self, pull_requests: _Optional[_Iterable[_Union[PullRequest, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class UpdatePullRequestRequest(_message.Message):
    __slots__ = ("repository", "id", "title", "description", "status", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    TITLE_FIELD_NUMBER: _ClassVar[int]
    DESCRIPTION_FIELD_NUMBER: _ClassVar[int]
    STATUS_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    title: str
    description: str
    status: PullRequestStatus
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ..., title: _Optional[str] = ..., description: _Optional[str] = ..., status: _Optional[_Union[PullRequestStatus, str]] = ..., request_id: _Optional[str] = ...) -> None: ...

class MergePullRequestRequest(_message.Message):
    __slots__ = ("repository", "id", "strategy", "message", "metadata", "squash", "request_id", "choices")
    class MetadataEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    STRATEGY_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    METADATA_FIELD_NUMBER: _ClassVar[int]
    SQUASH_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    CHOICES_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    strategy: _commit_pb2.MergeStrategy
    message: str
    metadata: _containers.ScalarMap[str, str]
    squash: bool
    request_id: str
    choices: _containers.RepeatedCompositeFieldContainer[_commit_pb2.ConflictChoice]
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ..., strategy: _Optional[_Union[_commit_pb2.MergeStrategy, str]] = ..., message: _Optional[str] = ..., metadata: _Optional[_Mapping[str, str]] = ..., squash: _Optional[bool] = ..., request_id: _Optional[str] = ..., choices: _Optional[_Iterable[_Union[_commit_pb2.ConflictChoice, _Mapping]]] = ...) -> None: ...

class ListPullRequestCommitsRequest(_message.Message):
    __slots__ = ("repository", "id", "commit_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    commit_id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ..., commit_id: _Optional[str] = ...) -> None: ...

class PullRequestCommits(_message.Message):
    __slots__ = ("source_commit_id", "destination_commit_id", "commits", "has_more", "is_unrecorded")
    SOURCE_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    DESTINATION_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    COMMITS_FIELD_NUMBER: _ClassVar[int]
    HAS_MORE_FIELD_NUMBER: _ClassVar[int]
    IS_UNRECORDED_FIELD_NUMBER: _ClassVar[int]
    source_commit_id: str
    destination_commit_id: str
    commits: _containers.RepeatedCompositeFieldContainer[_commit_pb2.Commit]
    has_more: bool
    is_unrecorded: bool
    def __init__(self, source_commit_id: _Optional[str] = ..., destination_commit_id: _Optional[str] = ..., commits: _Optional[_Iterable[_Union[_commit_pb2.Commit, _Mapping]]] = ..., has_more: _Optional[bool] = ..., is_unrecorded: _Optional[bool] = ...) -> None: ...

class ListPullRequestChecksRequest(_message.Message):
    __slots__ = ("repository", "id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    id: str
    def __init__(self, repository: _Optional[str] = ..., id: _Optional[str] = ...) -> None: ...

class PullRequestChecks(_message.Message):
    __slots__ = ("source_commit_id", "checks")
    SOURCE_COMMIT_ID_FIELD_NUMBER: _ClassVar[int]
    CHECKS_FIELD_NUMBER: _ClassVar[int]
    source_commit_id: str
    checks: _containers.RepeatedCompositeFieldContainer[PullRequestCheck]
    def __init__(self, source_commit_id: _Optional[str] = ..., checks: _Optional[_Iterable[_Union[PullRequestCheck, _Mapping]]] = ...) -> None: ...

class PullRequestCheck(_message.Message):
    __slots__ = ("name", "state", "detail", "run_id")
    NAME_FIELD_NUMBER: _ClassVar[int]
    STATE_FIELD_NUMBER: _ClassVar[int]
    DETAIL_FIELD_NUMBER: _ClassVar[int]
    RUN_ID_FIELD_NUMBER: _ClassVar[int]
    name: str
    state: str
    detail: str
    run_id: str
    def __init__(self, name: _Optional[str] = ..., state: _Optional[str] = ..., detail: _Optional[str] = ..., run_id: _Optional[str] = ...) -> None: ...

class Comment(_message.Message):
    __slots__ = ("id", "user", "text", "created_at", "is_own")
    ID_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    CREATED_AT_FIELD_NUMBER: _ClassVar[int]
    IS_OWN_FIELD_NUMBER: _ClassVar[int]
    id: str
    user: str
    text: str
    created_at: _timestamp_pb2.Timestamp
    is_own: bool
    def __init__(self, id: _Optional[str] = ..., user: _Optional[str] = ..., text: _Optional[str] = ..., created_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., is_own: _Optional[bool] = ...) -> None: ...

class AddCommentRequest(_message.Message):
    __slots__ = ("repository", "pull_request_id", "text", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PULL_REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    TEXT_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    pull_request_id: str
    text: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., pull_request_id: _Optional[str] = ..., text: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class ListCommentsRequest(_message.Message):
    __slots__ = ("repository", "pull_request_id", "page_size", "page_token")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PULL_REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    PAGE_SIZE_FIELD_NUMBER: _ClassVar[int]
    PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    repository: str
    pull_request_id: str
    page_size: int
    page_token: str
    def __init__(self, repository: _Optional[str] = ..., pull_request_id: _Optional[str] = ..., page_size: _Optional[int] = ..., page_token: _Optional[str] = ...) -> None: ...

class ListCommentsResponse(_message.Message):
    __slots__ = ("comments", "next_page_token")
    COMMENTS_FIELD_NUMBER: _ClassVar[int]
    NEXT_PAGE_TOKEN_FIELD_NUMBER: _ClassVar[int]
    comments: _containers.RepeatedCompositeFieldContainer[Comment]
    next_page_token: str
    def __init__(self, comments: _Optional[_Iterable[_Union[Comment, _Mapping]]] = ..., next_page_token: _Optional[str] = ...) -> None: ...

class DeleteCommentRequest(_message.Message):
    __slots__ = ("repository", "pull_request_id", "id", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    PULL_REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    ID_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    pull_request_id: str
    id: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., pull_request_id: _Optional[str] = ..., id: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class DeleteCommentResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...
