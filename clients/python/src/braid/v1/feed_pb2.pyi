import datetime

from braid.v1 import object_pb2 as _object_pb2
from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class WatchRequest(_message.Message):
    __slots__ = ("repository", "filter", "consumer", "until_now")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    CONSUMER_FIELD_NUMBER: _ClassVar[int]
    UNTIL_NOW_FIELD_NUMBER: _ClassVar[int]
    repository: str
    filter: EventFilter
    consumer: str
    until_now: bool
    def __init__(self, repository: _Optional[str] = ..., filter: _Optional[_Union[EventFilter, _Mapping]] = ..., consumer: _Optional[str] = ..., until_now: _Optional[bool] = ..., **kwargs) -> None: ...

class WatchResponse(_message.Message):
    __slots__ = ("items",)
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[Event]
    def __init__(self, items: _Optional[_Iterable[_Union[Event, _Mapping]]] = ...) -> None: ...

class SetConsumerRequest(_message.Message):
    __slots__ = ("repository", "name", "position", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    position: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ..., position: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class SetConsumerResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class DeleteConsumerRequest(_message.Message):
    __slots__ = ("repository", "name", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class DeleteConsumerResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ListConsumersRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class ListConsumersResponse(_message.Message):
    __slots__ = ("items",)
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[Consumer]
    def __init__(self, items: _Optional[_Iterable[_Union[Consumer, _Mapping]]] = ...) -> None: ...

class CreateWebhookRequest(_message.Message):
    __slots__ = ("repository", "webhook", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    WEBHOOK_FIELD_NUMBER: _ClassVar[int]
    FROM_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    webhook: Webhook
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., webhook: _Optional[_Union[Webhook, _Mapping]] = ..., request_id: _Optional[str] = ..., **kwargs) -> None: ...

class GetWebhookSecretRequest(_message.Message):
    __slots__ = ("repository", "name")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ...) -> None: ...

class DeleteWebhookRequest(_message.Message):
    __slots__ = ("repository", "name", "request_id")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    request_id: str
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ..., request_id: _Optional[str] = ...) -> None: ...

class DeleteWebhookResponse(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ListWebhooksRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class ListWebhooksResponse(_message.Message):
    __slots__ = ("items",)
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[WebhookStatus]
    def __init__(self, items: _Optional[_Iterable[_Union[WebhookStatus, _Mapping]]] = ...) -> None: ...

class ReadDeadLettersRequest(_message.Message):
    __slots__ = ("repository", "name", "redeliver", "discard")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    REDELIVER_FIELD_NUMBER: _ClassVar[int]
    DISCARD_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    redeliver: bool
    discard: bool
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ..., redeliver: _Optional[bool] = ..., discard: _Optional[bool] = ...) -> None: ...

class ReadDeadLettersResponse(_message.Message):
    __slots__ = ("items",)
    ITEMS_FIELD_NUMBER: _ClassVar[int]
    items: _containers.RepeatedCompositeFieldContainer[DeadLetter]
    def __init__(self, items: _Optional[_Iterable[_Union[DeadLetter, _Mapping]]] = ...) -> None: ...

class Event(_message.Message):
    __slots__ = ("position", "kind", "time", "user", "request_id", "reference", "path", "source", "old", "new", "old_commit", "commit", "message", "layer", "tree", "attributes")
    class AttributesEntry(_message.Message):
        __slots__ = ("key", "value")
        KEY_FIELD_NUMBER: _ClassVar[int]
        VALUE_FIELD_NUMBER: _ClassVar[int]
        key: str
        value: str
        def __init__(self, key: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...
    POSITION_FIELD_NUMBER: _ClassVar[int]
    KIND_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    REQUEST_ID_FIELD_NUMBER: _ClassVar[int]
    REFERENCE_FIELD_NUMBER: _ClassVar[int]
    PATH_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    OLD_FIELD_NUMBER: _ClassVar[int]
    NEW_FIELD_NUMBER: _ClassVar[int]
    OLD_COMMIT_FIELD_NUMBER: _ClassVar[int]
    COMMIT_FIELD_NUMBER: _ClassVar[int]
    MESSAGE_FIELD_NUMBER: _ClassVar[int]
    LAYER_FIELD_NUMBER: _ClassVar[int]
    TREE_FIELD_NUMBER: _ClassVar[int]
    ATTRIBUTES_FIELD_NUMBER: _ClassVar[int]
    position: str
    kind: str
    time: _timestamp_pb2.Timestamp
    user: str
    request_id: str
    reference: str
    path: str
    source: str
    old: _object_pb2.Object
    new: _object_pb2.Object
    old_commit: str
    commit: str
    message: str
    layer: int
    tree: str
    attributes: _containers.ScalarMap[str, str]
    def __init__(self, position: _Optional[str] = ..., kind: _Optional[str] = ..., time: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., user: _Optional[str] = ..., request_id: _Optional[str] = ..., reference: _Optional[str] = ..., path: _Optional[str] = ..., source: _Optional[str] = ..., old: _Optional[_Union[_object_pb2.Object, _Mapping]] = ..., new: _Optional[_Union[_object_pb2.Object, _Mapping]] = ..., old_commit: _Optional[str] = ..., commit: _Optional[str] = ..., message: _Optional[str] = ..., layer: _Optional[int] = ..., tree: _Optional[str] = ..., attributes: _Optional[_Mapping[str, str]] = ...) -> None: ...

class EventFilter(_message.Message):
    __slots__ = ("refs", "prefix", "list_branches")
    REFS_FIELD_NUMBER: _ClassVar[int]
    PREFIX_FIELD_NUMBER: _ClassVar[int]
    LIST_BRANCHES_FIELD_NUMBER: _ClassVar[int]
    refs: _containers.RepeatedScalarFieldContainer[str]
    prefix: str
    list_branches: bool
    def __init__(self, refs: _Optional[_Iterable[str]] = ..., prefix: _Optional[str] = ..., list_branches: _Optional[bool] = ...) -> None: ...

class Consumer(_message.Message):
    __slots__ = ("name", "position", "lag")
    NAME_FIELD_NUMBER: _ClassVar[int]
    POSITION_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    name: str
    position: str
    lag: int
    def __init__(self, name: _Optional[str] = ..., position: _Optional[str] = ..., lag: _Optional[int] = ...) -> None: ...

class Webhook(_message.Message):
    __slots__ = ("name", "url", "filter", "attempts")
    NAME_FIELD_NUMBER: _ClassVar[int]
    URL_FIELD_NUMBER: _ClassVar[int]
    FILTER_FIELD_NUMBER: _ClassVar[int]
    ATTEMPTS_FIELD_NUMBER: _ClassVar[int]
    name: str
    url: str
    filter: EventFilter
    attempts: int
    def __init__(self, name: _Optional[str] = ..., url: _Optional[str] = ..., filter: _Optional[_Union[EventFilter, _Mapping]] = ..., attempts: _Optional[int] = ...) -> None: ...

class WebhookStatus(_message.Message):
    __slots__ = ("webhook", "lag", "dead_letters", "error")
    WEBHOOK_FIELD_NUMBER: _ClassVar[int]
    LAG_FIELD_NUMBER: _ClassVar[int]
    DEAD_LETTERS_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    webhook: Webhook
    lag: int
    dead_letters: int
    error: str
    def __init__(self, webhook: _Optional[_Union[Webhook, _Mapping]] = ..., lag: _Optional[int] = ..., dead_letters: _Optional[int] = ..., error: _Optional[str] = ...) -> None: ...

class DeadLetter(_message.Message):
    __slots__ = ("id", "time", "error", "body")
    ID_FIELD_NUMBER: _ClassVar[int]
    TIME_FIELD_NUMBER: _ClassVar[int]
    ERROR_FIELD_NUMBER: _ClassVar[int]
    BODY_FIELD_NUMBER: _ClassVar[int]
    id: str
    time: _timestamp_pb2.Timestamp
    error: str
    body: str
    def __init__(self, id: _Optional[str] = ..., time: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., error: _Optional[str] = ..., body: _Optional[str] = ...) -> None: ...

class WebhookSecret(_message.Message):
    __slots__ = ("secret",)
    SECRET_FIELD_NUMBER: _ClassVar[int]
    secret: str
    def __init__(self, secret: _Optional[str] = ...) -> None: ...
