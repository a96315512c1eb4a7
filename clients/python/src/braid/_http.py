"""HTTP/1.1 for presigned URLs, over connections that are kept open.

`http.client` makes the connections. Messages are written and read here, because its parser takes more time than
all else in the read of a small object.
"""

import base64
import http.client
import os
import socket
import ssl
import threading
import urllib.request
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from urllib.parse import SplitResult, unquote, urlsplit

from braid._settings import is_this_machine

_CONNECT_SECONDS = 10
_IDLE_SECONDS = 60
_HEAD_BYTES = 64 << 10
# A small object comes with its head, in one call to the system.
_FIRST_BYTES = 120 << 10
_CHUNK_BYTES = 1 << 20
_KEPT_CONNECTIONS = 256
# This is in the URL of data that a worker serves.
OF_WORKER = "/_braid/data?grant="
# And this in the URL of data that a gateway passes on.
OF_GATEWAY = "/_braid/relay?grant="


class BrokenError(Exception):
    """The connection failed, or what came is not HTTP. The message has no URL, which is as secret as a password."""


class UnreachableError(BrokenError):
    """No connection could be made."""


@dataclass
class _Connection:
    socket: socket.socket
    # What goes before the path of a request and after its first line: more if a proxy reads it.
    before_path: str
    headers: str
    received: bytes = b""

    def receive(self, most: int) -> bytes:
        """Returns the next bytes; none at the end."""
        if not self.received:
            return self.socket.recv(most)
        data, self.received = self.received[:most], self.received[most:]
        return data

    def receive_until(self, end: bytes) -> bytes:
        while (found := self.received.find(end)) < 0:
            more = self.socket.recv(_FIRST_BYTES)
            if not more or len(self.received) > _HEAD_BYTES:
                raise ConnectionError("the response ended early")
            self.received += more
        data, self.received = self.received[:found], self.received[found + len(end) :]
        return data

    def receive_exactly(self, length: int) -> Iterator[bytes]:
        while length > 0:
            if not (data := self.receive(min(length, _CHUNK_BYTES))):
                raise ConnectionError("the response ended early")
            length -= len(data)
            yield data

    def __del__(self) -> None:
        self.socket.close()


class Response:
    """A response whose head has been read. The names of `headers` are in lower case."""

    def __init__(self, connection: _Connection, pool: list[_Connection]) -> None:
        self._connection, self._pool = connection, pool
        self.status = 100
        while self.status < 200:
            first, *lines = connection.receive_until(b"\r\n\r\n").decode("latin-1").split("\r\n")
            self.status = int(first[9:12])
        self.headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}
        self._stays_open = first.startswith("HTTP/1.1") and self.headers.get("connection", "").lower() != "close"

    def body(self) -> Iterator[bytes]:
        """Yields the body. Only a connection whose response was a success, and was read to its end, is used again."""
        connection = self._connection
        try:
            if self.headers.get("transfer-encoding", "").lower() == "chunked":
                while length := int(connection.receive_until(b"\r\n").partition(b";")[0], 16):
                    yield from connection.receive_exactly(length)
                    connection.receive_until(b"\r\n")
                while connection.receive_until(b"\r\n"):
                    pass
            elif "content-length" in self.headers:
                yield from connection.receive_exactly(int(self.headers["content-length"]))
            elif self.status != 204:
                yield from iter(lambda: connection.receive(_CHUNK_BYTES), b"")
                return
        except (OSError, ValueError) as error:
            raise BrokenError(str(error)) from None
        if self._stays_open and self.status < 300 and not connection.received and len(self._pool) < _KEPT_CONNECTIONS:
            self._pool.append(connection)


class Http:
    """Connections by process and origin. Redirects are not followed: a URL is signed for one place."""

    def __init__(self, authorities: str | None) -> None:
        self._authorities = authorities
        self._pools: dict[tuple[int, str], list[_Connection]] = {}
        self._tls_locks: dict[int, threading.Lock] = {}

    def request(self, method: str, url: str, headers: Mapping[str, str], body: Iterable[bytes] = ()) -> Response:
        """Sends a request. `body` may be iterated again; its own errors are passed on."""
        origin = origin_of(url)
        pool = self._pools.setdefault((os.getpid(), origin), [])
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        path = url[len(origin) :]
        if pool:
            with suppress(IndexError, BrokenError):
                return self._exchange(pool.pop(), pool, method, path, lines, body)
            # The other side closes connections that are idle.
            pool.clear()
        try:
            connection = self._connect(urlsplit(origin))
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise UnreachableError(f"cannot connect: {error}") from None
        return self._exchange(connection, pool, method, path, lines, body)

    def close(self) -> None:
        self._pools.clear()

    @staticmethod
    def _exchange(
        connection: _Connection, pool: list[_Connection], method: str, path: str, lines: str, body: Iterable[bytes]
    ) -> Response:
        head = f"{method} {connection.before_path}{path} HTTP/1.1\r\n{connection.headers}{lines}\r\n"
        is_sent = _send(connection, head.encode()) and all(_send(connection, chunk) for chunk in body)
        try:
            # A store may refuse an upload, and say why, before it has all of it.
            response = Response(connection, pool)
        except (OSError, ValueError) as error:
            raise BrokenError(str(error)) from None
        if not is_sent and response.status < 300:
            raise BrokenError("the request was answered before it was sent")
        return response

    def _connect(self, origin: SplitResult) -> _Connection:
        proxy = _proxy_for(origin)
        peer = (proxy or origin).netloc.rpartition("@")[2]
        login = _proxy_login(proxy)
        before_path, headers = "", {"Host": origin.netloc}
        made: http.client.HTTPConnection
        if origin.scheme == "https":
            # Threads that connect together must not each read the machine's certificate authorities.
            with self._tls_locks.setdefault(os.getpid(), threading.Lock()):
                context = self._tls
            made = http.client.HTTPSConnection(peer, timeout=_CONNECT_SECONDS, context=context)
            if proxy:
                made.set_tunnel(origin.netloc, headers=login)
        else:
            made = http.client.HTTPConnection(peer, timeout=_CONNECT_SECONDS)
            if proxy:
                before_path, headers = origin.geturl(), headers | login
        made.connect()
        made.sock.settimeout(_IDLE_SECONDS)
        return _Connection(made.sock, before_path, "".join(f"{name}: {value}\r\n" for name, value in headers.items()))

    @cached_property
    def _tls(self) -> ssl.SSLContext:
        context = ssl.create_default_context()
        if self._authorities:
            context.load_verify_locations(cadata=self._authorities.encode("ascii", "ignore").decode())
        return context


def origin_of(url: str) -> str:
    """Returns the scheme, host and port."""
    return "/".join(url.split("/", 3)[:3])


def _send(connection: _Connection, data: bytes) -> bool:
    try:
        connection.socket.sendall(data)
    except OSError:
        return False
    return True


def _proxy_for(origin: SplitResult) -> SplitResult | None:
    if is_this_machine(origin.hostname or ""):
        return None
    proxies = urllib.request.getproxies()
    address = proxies.get(origin.scheme) or proxies.get("all")
    if not address or urllib.request.proxy_bypass(origin.netloc):
        return None
    proxy = urlsplit(address if "://" in address else f"http://{address}")
    if proxy.scheme != "http":
        raise ValueError(f"a proxy must be reached by http://, not by {proxy.scheme}://")
    return proxy if proxy.port else proxy._replace(netloc=f"{proxy.netloc}:80")


def _proxy_login(proxy: SplitResult | None) -> dict[str, str]:
    if not proxy or not proxy.username:
        return {}
    login = f"{unquote(proxy.username)}:{unquote(proxy.password or '')}"
    return {"Proxy-Authorization": "Basic " + base64.b64encode(login.encode()).decode()}
