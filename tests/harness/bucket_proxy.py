"""A proxy in front of the local S3, which holds chosen requests back as a slow bucket would."""

import http.client
import http.server
import threading
from collections.abc import Callable

from .connection import RESPONSE_SECONDS
from .network import LOOPBACK

# It takes a request's method, and its target followed by its body.
Rule = Callable[[str, bytes], bool]


class BucketProxy(http.server.ThreadingHTTPServer):
    """Forwards to the S3 at HOST:PORT during a `with` block. Requests that match `holds` wait for `release`."""

    request_queue_size = 512

    def __init__(self, s3_address: str, holds: Rule) -> None:
        super().__init__((LOOPBACK, 0), Forwarder)
        self.s3_address, self.holds = s3_address, holds
        self.url = f"http://{LOOPBACK}:{self.server_port}"
        # These replace the headers of responses, by the path of the request. Names are in lower case.
        self.response_headers: dict[str, dict[str, str]] = {}
        # Requests for these paths get 403, as under a bucket policy that denies them.
        self.denied_paths: set[str] = set()
        # So do requests with one of these parameters.
        self.denied_parameters: set[str] = set()
        self.is_holding = threading.Event()
        self.is_released = threading.Event()

    def __enter__(self) -> "BucketProxy":
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.release()
        self.shutdown()
        self.server_close()

    def release(self) -> None:
        """Lets the held requests arrive, even if their client has given up. Later ones are not held."""
        self.is_released.set()


class Forwarder(http.server.BaseHTTPRequestHandler):
    server: BucketProxy
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        try:
            super().handle()
        except ConnectionError:
            self.close_connection = True

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        path, _, query = self.path.partition("?")
        parameters = {parameter.partition("=")[0] for parameter in query.split("&")}
        if path in self.server.denied_paths or parameters & self.server.denied_parameters:
            self.send_response_only(http.HTTPStatus.FORBIDDEN)
            self.send_header("content-length", "0")
            self.end_headers()
            return
        if self.server.holds(self.command, self.path.encode() + body):
            self.server.is_holding.set()
            self.server.is_released.wait()
        # The signature covers `Host`, so that stays the proxy's.
        headers = {name: value for name, value in self.headers.items() if name.lower() != "expect"}
        s3 = http.client.HTTPConnection(self.server.s3_address, timeout=RESPONSE_SECONDS)
        try:
            s3.request(self.command, self.path, body, headers)
            self._relay(s3.getresponse())
        finally:
            s3.close()

    def _relay(self, response: http.client.HTTPResponse) -> None:
        body = response.read()
        self.send_response_only(response.status)
        replaced = self.server.response_headers.get(self.path.partition("?")[0], {})
        for name, value in response.headers.items():
            if name.lower() not in {"transfer-encoding", *replaced}:
                self.send_header(name, value)
        for name, value in replaced.items():
            self.send_header(name, value)
        if "content-length" not in response.headers:
            self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward
