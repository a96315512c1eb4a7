"""Calls to the servers: channels, credentials, request ids, retries, pages and streams.

The type of a request names its method: `StatObjectRequest` goes to `StatObject`.
"""

import atexit
import os
import re
import ssl
import sys
import weakref
from collections import defaultdict
from collections.abc import Callable, Generator, Iterator
from contextlib import closing
from functools import cache
from itertools import count
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import grpc
from google.protobuf.message import Message

from braid import _fork
from braid._credentials import Proof
from braid._request_ids import RequestIds
from braid._retries import Retries
from braid._settings import Settings
from braid._status import error_of, error_of_renewal
from braid._warnings import warn
from braid.errors import BraidError, ExpiredError, UnauthenticatedError, UnsupportedError
from braid.v1._time_limits import LONG_REQUESTS, LONG_SECONDS, SHORT_SECONDS

Headers = tuple[tuple[str, str], ...]
# A process, an endpoint, the number of the channel among theirs, and its client certificate.
_ChannelKey = tuple[int, str, int, tuple[str, str] | None]

SNAPSHOT = "braid-snapshot"
# A server takes 1,000 calls at once on a connection. Further ones would wait for a stream that nobody may be reading.
_STREAMS_PER_CHANNEL = 500

_OPTIONS = [
    ("grpc.max_receive_message_length", 64 << 20),
    ("grpc.enable_http_proxy", 0),
    ("grpc.enable_retries", 0),
    ("grpc.initial_reconnect_backoff_ms", 100),
    ("grpc.max_reconnect_backoff_ms", 1000),
    # Pings end a call or a stream whose server is gone or frozen. Newer versions of gRPC use the second timeout.
    ("grpc.keepalive_time_ms", 10_000),
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
    # After a fork, no connection of the parent is found again, and no thread of a stream is inside gRPC.
    ("grpc.use_local_subchannel_pool", 1),
    ("SingleThreadedUnaryStream", 1),
]

# The calls of streams, each with its process.
_streams: weakref.WeakKeyDictionary[Any, int] = weakref.WeakKeyDictionary()


class Rpc:
    """Calls one node until it fails, and then the next. Each process opens channels of its own."""

    # It grows after each change that any client of this process has tried.
    changes_tried = 0

    def __init__(self, settings: Settings, attempts: int) -> None:
        self._settings = settings
        self._attempts = attempts
        self._channels: dict[_ChannelKey, grpc.Channel] = {}
        self._open_streams: defaultdict[tuple[int, str, int], set[Any]] = defaultdict(set)
        self._failures = 0
        self._ids = RequestIds()

    def call[R: Message](self, request: Any, response: type[R], headers: Headers = ()) -> R:
        """Makes a call. A change gets one request id for all its attempts, so that it is made once."""
        is_write = hasattr(request, "request_id")
        if is_write:
            request.request_id = self._ids.make(request)
        return self._call_with_retries(request, response, headers, is_write=is_write, is_repeatable=True)

    def change_once[R: Message](self, request: Message, response: type[R]) -> R:
        """Makes a change that has no request id. It is sent again only if it has certainly not happened."""
        return self._call_with_retries(request, response, (), is_write=True, is_repeatable=False)

    def pages[R: Message](self, request: Any, response: type[R], headers: Headers = ()) -> Iterator[R]:
        """Yields the pages of a list."""
        while True:
            page: Any = self.call(request, response, headers)
            yield page
            if not page.next_page_token:
                return
            request.page_token = page.next_page_token

    def stream[R: Message](
        self, request: Message, response: type[R], advance: Callable[[R], bool] | None
    ) -> Generator[R]:
        """Yields the batches of a stream that has no snapshot to keep to, and opens it again if it breaks.

        `advance` changes the request so that it goes on after a batch, and returns whether it could. Otherwise the
        stream starts over.
        """
        retries = Retries(self._attempts)
        while True:
            has_advanced = False
            try:
                with closing(self.attempt_stream(request, response)) as batches:
                    for batch, _ in batches:
                        if advance and advance(batch):
                            retries, has_advanced = Retries(self._attempts), True
                        yield batch
                return
            except BraidError as error:
                if not (has_advanced and isinstance(error, ExpiredError)):
                    retries.wait_after(error)

    def attempt_stream[R: Message](
        self, request: Message, response: type[R], headers: Headers = ()
    ) -> Generator[tuple[R, str]]:
        """Yields the batches of one call, each with the name of its snapshot if other nodes can read that."""
        endpoint, proof = self._endpoint(), self._settings.credentials.load_proof()
        try:
            for message, snapshot in self._stream_once(endpoint, proof, request, headers):
                yield response.FromString(message), snapshot
        except grpc.RpcError as failure:
            raise self._failed(failure, endpoint, proof, is_write=False) from None

    def whole_stream[R: Message](self, request: Any, response: type[R]) -> list[R]:
        """Returns the batches of the first attempt that does not break. A change gets one request id for all."""
        is_write = hasattr(request, "request_id")
        if is_write:
            request.request_id = self._ids.make(request)
        retries = Retries(self._attempts)
        while True:
            endpoint, proof = self._endpoint(), self._settings.credentials.load_proof()
            try:
                return [response.FromString(message) for message, _ in self._stream_once(endpoint, proof, request, ())]
            except grpc.RpcError as failure:
                error = self._failed(failure, endpoint, proof, is_write)
            finally:
                _note_attempt(is_write)
            retries.wait_after(error)

    def close(self) -> None:
        for key in [key for key in list(self._channels) if key[0] == os.getpid()]:
            with _fork.gate:
                self._channels.pop(key).close()

    def __del__(self) -> None:
        _fork.inherited.extend(channel for key, channel in self._channels.items() if key[0] != os.getpid())

    def _call_with_retries[R: Message](
        self, request: Message, response: type[R], headers: Headers, *, is_write: bool, is_repeatable: bool
    ) -> R:
        retries = Retries(self._attempts)
        while True:
            endpoint, proof = self._endpoint(), self._settings.credentials.load_proof()
            try:
                answer: R = response.FromString(self._call_once(endpoint, proof, request, headers))
                return answer
            except grpc.RpcError as failure:
                error = self._failed(failure, endpoint, proof, is_write)
            finally:
                _note_attempt(is_write)
            if error.may_have_happened and not is_repeatable:
                raise error
            retries.wait_after(error)

    def _call_once(self, endpoint: str, proof: Proof, request: Message, headers: Headers) -> bytes:
        seconds = LONG_SECONDS if type(request).__name__ in LONG_REQUESTS else SHORT_SECONDS
        metadata = _add_authorization(headers, proof)
        with _fork.gate:
            method: Any = self._channel(endpoint, proof).unary_unary(_method_of(request.DESCRIPTOR))
            answer, call = method.with_call(request.SerializeToString(), timeout=seconds, metadata=metadata)
        _pass_on_warnings(call.initial_metadata())
        self._ids.note(request, call.initial_metadata() or ())
        return bytes(answer)

    def _stream_once(
        self, endpoint: str, proof: Proof, request: Message, headers: Headers
    ) -> Iterator[tuple[bytes, str]]:
        process, metadata = os.getpid(), _add_authorization(headers, proof)
        with _fork.gate:
            number = next(n for n in count() if len(self._open_streams[process, endpoint, n]) < _STREAMS_PER_CHANNEL)
            method: Any = self._channel(endpoint, proof, number).unary_stream(_method_of(request.DESCRIPTOR))
            call = method(request.SerializeToString(), metadata=metadata)
        _streams[call] = process
        (of_channel := self._open_streams[process, endpoint, number]).add(call)
        try:
            while os.getpid() == process:
                with _fork.gate:
                    message = next(call, None)
                    received = (*call.initial_metadata(), *(call.trailing_metadata() if message is None else ()))
                if message is None:
                    _pass_on_warnings(received)
                    return
                yield message, dict(received).get(SNAPSHOT, "")
            raise UnsupportedError("this iterator was begun before a fork: make a new one in this process")
        finally:
            of_channel.discard(call)
            if os.getpid() != process:
                _fork.inherited.append(call)
            elif not sys.is_finalizing():
                # At the end of a program, a thread that was stopped may hold the gate.
                with _fork.gate:
                    call.cancel()

    def _endpoint(self) -> str:
        """Processes begin at different nodes, which spreads a job's workers over them."""
        endpoints = self._settings.endpoints
        return endpoints[(os.getpid() + self._failures) % len(endpoints)]

    def _failed(self, failure: grpc.RpcError, endpoint: str, proof: Proof, is_write: bool) -> BraidError:
        error = error_of(failure, endpoint, is_write)
        if isinstance(error, UnauthenticatedError) and self._settings.credentials.is_renewed_since(proof):
            return error_of_renewal(error)
        if error.retryable and endpoint == self._endpoint():
            self._failures += 1
        return error

    def _channel(self, endpoint: str, proof: Proof, number: int = 0) -> grpc.Channel:
        """A connection keeps the certificate of its handshake, so a renewed one gets new channels."""
        key = (os.getpid(), endpoint, number, proof.certificate)
        if channel := self._channels.get(key):
            return channel
        for old in [old for old in list(self._channels) if old[0] == key[0] and old[3] != proof.certificate]:
            # To close it would cancel its calls.
            self._channels.pop(old, None)
        return self._channels.setdefault(key, _connect(endpoint, self._settings, proof))


def _note_attempt(is_write: bool) -> None:
    if is_write:
        Rpc.changes_tried += 1


def _add_authorization(headers: Headers, proof: Proof) -> Headers:
    return (*headers, ("authorization", proof.authorization)) if proof.authorization else headers


def _pass_on_warnings(headers: Headers | None) -> None:
    def restored(escape: re.Match[str]) -> str:
        letter = chr(int(escape[1], 16))
        return letter if letter.isalnum() else escape[0]

    for name, value in headers or ():
        if name == "braid-warning":
            warn(re.sub(r"\\u\{([0-9a-f]{2,5})\}", restored, value))


@atexit.register
def _end_streams() -> None:
    """gRPC prints an error for a stream that is still open when its modules are gone."""
    for reference in _streams.keyrefs():
        if (call := reference()) is not None and _streams[call] == os.getpid():
            call.cancel()


@cache
def _method_of(request: Any) -> str:
    name = request.name.removesuffix("Request")
    (service,) = request.file.services_by_name.values()
    return f"/{service.full_name}/{service.methods_by_name[name].name}"


def _connect(endpoint: str, settings: Settings, proof: Proof) -> grpc.Channel:
    url = urlsplit(endpoint)
    has_port = url.netloc.rpartition(":")[2].isdecimal()
    target = "dns:///" + (url.netloc if has_port else f"{url.netloc}:{80 if url.scheme == 'http' else 443}")
    if url.scheme == "http":
        return grpc.insecure_channel(target, _OPTIONS)
    of_system = ssl.get_default_verify_paths().cafile
    authorities = (Path(of_system).read_bytes() + b"\n" if of_system else b"") + (settings.authorities or "").encode()
    chain, key = (pem.encode() if pem else None for pem in proof.certificate or (None, None))
    return grpc.secure_channel(target, grpc.ssl_channel_credentials(authorities or None, key, chain), _OPTIONS)
