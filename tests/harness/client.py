"""A gRPC client for chosen nodes, with connections of its own. Its messages are made from `proto/` at first use."""

import base64
import functools
import http.client
import random
import subprocess
import sys
import tempfile
import time
import uuid
from collections.abc import Callable, Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import grpc
from google.protobuf import any_pb2, descriptor_pb2, descriptor_pool, empty_pb2, message_factory, unknown_fields

from .failures import Failure
from .processes import Key

PROTO = Path(__file__).resolve().parents[2] / "proto"
# The time for a call with all its retries.
CALL_SECONDS = 120
# The field `details` of google.rpc.Status.
DETAILS = 3


@functools.cache
def contract() -> dict[str, Any]:
    """Returns the descriptors of methods and messages by their short names."""
    with tempfile.NamedTemporaryFile() as compiled:
        files = [str(file) for file in sorted(PROTO.glob("braid/v1/*.proto"))]
        options = [f"-I{PROTO}", "--include_imports", f"--descriptor_set_out={compiled.name}"]
        subprocess.run([sys.executable, "-m", "grpc_tools.protoc", *options, *files], check=True)
        described = descriptor_pb2.FileDescriptorSet.FromString(compiled.read())
    pool = descriptor_pool.DescriptorPool()
    found = {}
    for file in described.file:
        pool.Add(file)
        for service in pool.FindFileByName(file.name).services_by_name.values():
            if not file.name.endswith(("worker.proto", "coordinator.proto", "data_cache.proto", "peer.proto")):
                found.update(service.methods_by_name)
    return found | {"ErrorDetail": pool.FindMessageTypeByName("braid.v1.ErrorDetail")}


class Refused(Failure):
    """A failed call. `code` is Braid's, or gRPC's if the failure does not come from Braid."""

    def __init__(self, method: str, error: Any) -> None:
        self.code: str = error.code().name.lower()
        self.reason = ""
        self.retryable = self.code in ("unavailable", "deadline_exceeded", "cancelled")
        status = dict(error.trailing_metadata() or ()).get("grpc-status-details-bin", b"")
        for field in unknown_fields.UnknownFieldSet(empty_pb2.Empty.FromString(status)):
            if field.field_number == DETAILS:
                kind = message_factory.GetMessageClass(contract()["ErrorDetail"])
                detail = kind.FromString(any_pb2.Any.FromString(field.data).value)
                self.code, self.reason, self.retryable = detail.code, detail.reason, detail.retryable
        super().__init__(f"{method}: {self.code}: {error.details()}")


class Method:
    """A method on one connection. `send` takes a request, and returns encoded responses."""

    def __init__(self, channel: Any, name: str) -> None:
        described = contract()[name]
        self.request = message_factory.GetMessageClass(described.input_type)
        self.response = message_factory.GetMessageClass(described.output_type)
        bind = channel.unary_stream if described.server_streaming else channel.unary_unary
        self.send = bind(f"/{described.containing_service.full_name}/{name}", self.request.SerializeToString)


class Client:
    """Calls the first of `nodes`, each IP:PORT. A retry has the same request id, and goes to the next node."""

    def __init__(self, nodes: Sequence[str], key: Key, repository: str = "lake") -> None:
        contract()
        options = [
            ("grpc.use_local_subchannel_pool", 1),
            ("grpc.enable_http_proxy", 0),
            ("grpc.initial_reconnect_backoff_ms", 100),
            ("grpc.max_reconnect_backoff_ms", 500),
        ]
        self.repository = repository
        self.login = [("authorization", "Basic " + base64.b64encode(f"{key.id}:{key.secret}".encode()).decode())]
        self.retries = 0
        self._channels = [grpc.insecure_channel(f"ipv4:{node}", options) for node in nodes]
        self._methods: dict[tuple[str, int], Method] = {}
        self._storage: http.client.HTTPConnection | None = None

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        for channel in self._channels:
            channel.close()
        if self._storage:
            self._storage.close()

    def method(self, name: str, attempt: int = 0) -> Method:
        node = attempt % len(self._channels)
        if (name, node) not in self._methods:
            self._methods[name, node] = Method(self._channels[node], name)
        return self._methods[name, node]

    def request(self, method: str, /, **fields: Any) -> Any:
        """Returns a request with the client's repository and a new request id, if it has these fields."""
        kind = self.method(method).request
        usual = {"repository": self.repository, "request_id": uuid.uuid4().hex}
        return kind(**{name: value for name, value in usual.items() if name in kind.DESCRIPTOR.fields_by_name} | fields)

    def call(self, name: str, /, **fields: Any) -> Any:
        """Makes a call, and repeats it while that may help."""
        request = self.request(name, **fields)
        deadline = time.monotonic() + CALL_SECONDS
        attempt = 0
        while True:
            method = self.method(name, attempt)
            try:
                encoded = method.send(request, timeout=deadline - time.monotonic(), metadata=self.login)
                return method.response.FromString(encoded)
            except grpc.RpcError as error:
                refused = Refused(name, error)
                if not refused.retryable or time.monotonic() > deadline:
                    raise refused from None
            time.sleep(random.uniform(0, min(0.01 * 2**attempt, 1)))
            attempt += 1
            self.retries += 1

    def stream(self, name: str, /, **fields: Any) -> Iterator[Any]:
        """Yields the responses of a streaming call, which is not repeated."""
        method = self.method(name)
        try:
            for encoded in method.send(self.request(name, **fields), metadata=self.login):
                yield method.response.FromString(encoded)
        except grpc.RpcError as error:
            raise Refused(name, error) from None

    def put(self, branch: str, path: str, data: bytes) -> Any:
        """Uploads by a presigned URL, and returns the staged object."""
        upload = self.call("CreateUpload", branch=branch, target={"path": path, "size": len(data)})
        checksum = self._transfer("PUT", upload.url, data, dict(upload.headers))[0]
        link = {"path": path, "intent": upload.intent, "checksum": checksum, "size": len(data)}
        return self.call("LinkUpload", branch=branch, link=link)

    def get(self, reference: str, path: str) -> bytes:
        return self._transfer("GET", self.call("GetDownloadUrl", reference=reference, path=path).url, None, {})[1]

    def create_repository(self) -> None:
        """Creates the repository, with one commit of the object `seed`."""
        self.call("CreateRepository", name=self.repository)
        self.put("main", "seed", b"seed")
        self.call("Commit", branch="main", message="seed")

    def _transfer(self, verb: str, url: str, data: bytes | None, headers: dict[str, str]) -> tuple[str, bytes]:
        """Returns the entity tag and the body of the storage's response."""
        parts = urlsplit(url)
        kept, self._storage = self._storage, self._storage or http.client.HTTPConnection(parts.netloc, timeout=60)
        try:
            self._storage.request(verb, f"{parts.path}?{parts.query}", data, headers)
            response = self._storage.getresponse()
            body = response.read()
        except OSError as error:
            self._storage.close()
            self._storage = None
            if kept and isinstance(error, ConnectionError):
                # The storage closes idle connections.
                return self._transfer(verb, url, data, headers)
            raise Failure(f"{verb} {parts.path}: {error}") from None
        if response.status != 200:
            raise Failure(f"{verb} {parts.path}: {response.status} {body[:200]!r}")
        return response.getheader("etag", "").strip('"'), body


def at_once[Item, Result](work: Callable[[Item], Result], items: Iterable[Item]) -> list[Result]:
    """Works on each item in a thread of its own."""
    every = list(items)
    pool = ThreadPoolExecutor(len(every))
    try:
        return list(pool.map(work, every))
    finally:
        # After a failure or Ctrl-C, the others end when their clients are closed.
        pool.shutdown(wait=False)
