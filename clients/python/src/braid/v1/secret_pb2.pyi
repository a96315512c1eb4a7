import datetime

from google.protobuf import timestamp_pb2 as _timestamp_pb2
from google.protobuf.internal import containers as _containers
from google.protobuf import descriptor as _descriptor
from google.protobuf import message as _message
from collections.abc import Iterable as _Iterable, Mapping as _Mapping
from typing import ClassVar as _ClassVar, Optional as _Optional, Union as _Union

DESCRIPTOR: _descriptor.FileDescriptor

class SecretInfo(_message.Message):
    __slots__ = ("name", "source", "user", "set_at", "revision")
    NAME_FIELD_NUMBER: _ClassVar[int]
    SOURCE_FIELD_NUMBER: _ClassVar[int]
    USER_FIELD_NUMBER: _ClassVar[int]
    SET_AT_FIELD_NUMBER: _ClassVar[int]
    REVISION_FIELD_NUMBER: _ClassVar[int]
    name: str
    source: str
    user: str
    set_at: _timestamp_pb2.Timestamp
    revision: str
    def __init__(self, name: _Optional[str] = ..., source: _Optional[str] = ..., user: _Optional[str] = ..., set_at: _Optional[_Union[datetime.datetime, _timestamp_pb2.Timestamp, _Mapping]] = ..., revision: _Optional[str] = ...) -> None: ...

class Secrets(_message.Message):
    __slots__ = ("secrets", "hosts")
    SECRETS_FIELD_NUMBER: _ClassVar[int]
    HOSTS_FIELD_NUMBER: _ClassVar[int]
    secrets: _containers.RepeatedCompositeFieldContainer[SecretInfo]
    hosts: _containers.RepeatedCompositeFieldContainer[SecretInfo]
    def __init__(self, secrets: _Optional[_Iterable[_Union[SecretInfo, _Mapping]]] = ..., hosts: _Optional[_Iterable[_Union[SecretInfo, _Mapping]]] = ...) -> None: ...

class ListSecretsRequest(_message.Message):
    __slots__ = ("repository",)
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    repository: str
    def __init__(self, repository: _Optional[str] = ...) -> None: ...

class SetSecretRequest(_message.Message):
    __slots__ = ("repository", "name", "value")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    VALUE_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    value: str
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ..., value: _Optional[str] = ...) -> None: ...

class DeleteSecretRequest(_message.Message):
    __slots__ = ("repository", "name")
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    repository: str
    name: str
    def __init__(self, repository: _Optional[str] = ..., name: _Optional[str] = ...) -> None: ...

class ServerBinding(_message.Message):
    __slots__ = ("name", "server_wide", "repositories", "configured", "unbound")
    NAME_FIELD_NUMBER: _ClassVar[int]
    SERVER_WIDE_FIELD_NUMBER: _ClassVar[int]
    REPOSITORIES_FIELD_NUMBER: _ClassVar[int]
    CONFIGURED_FIELD_NUMBER: _ClassVar[int]
    UNBOUND_FIELD_NUMBER: _ClassVar[int]
    name: str
    server_wide: bool
    repositories: _containers.RepeatedScalarFieldContainer[str]
    configured: bool
    unbound: bool
    def __init__(self, name: _Optional[str] = ..., server_wide: _Optional[bool] = ..., repositories: _Optional[_Iterable[str]] = ..., configured: _Optional[bool] = ..., unbound: _Optional[bool] = ...) -> None: ...

class ServerBindings(_message.Message):
    __slots__ = ("variables", "hosts")
    VARIABLES_FIELD_NUMBER: _ClassVar[int]
    HOSTS_FIELD_NUMBER: _ClassVar[int]
    variables: _containers.RepeatedCompositeFieldContainer[ServerBinding]
    hosts: _containers.RepeatedCompositeFieldContainer[ServerBinding]
    def __init__(self, variables: _Optional[_Iterable[_Union[ServerBinding, _Mapping]]] = ..., hosts: _Optional[_Iterable[_Union[ServerBinding, _Mapping]]] = ...) -> None: ...

class ListServerBindingsRequest(_message.Message):
    __slots__ = ()
    def __init__(self) -> None: ...

class ChangeServerBindingRequest(_message.Message):
    __slots__ = ("kind", "name", "action", "repository")
    KIND_FIELD_NUMBER: _ClassVar[int]
    NAME_FIELD_NUMBER: _ClassVar[int]
    ACTION_FIELD_NUMBER: _ClassVar[int]
    REPOSITORY_FIELD_NUMBER: _ClassVar[int]
    kind: str
    name: str
    action: str
    repository: str
    def __init__(self, kind: _Optional[str] = ..., name: _Optional[str] = ..., action: _Optional[str] = ..., repository: _Optional[str] = ...) -> None: ...
