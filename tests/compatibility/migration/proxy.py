"""A proxy in front of a test's own server, which lets the test act at a chosen request."""

import http.client
import http.server
import threading

from harness import LOOPBACK


class Proxy(http.server.ThreadingHTTPServer):
    """Forwards to HOST:PORT during a `with` block.

    `watch` gets the method, the target and the body of the response, before the client does. It may return a new body,
    or a new status with one.
    """

    request_queue_size = 512

    def __init__(self, address, watch):
        super().__init__((LOOPBACK, 0), Forwarder)
        self.address, self.watch, self.lock = address, watch, threading.Lock()
        self.url = f"http://{LOOPBACK}:{self.server_port}"

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Forwarder(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        try:
            super().handle()
        except ConnectionError:
            self.close_connection = True

    def forward(self):
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        upstream = http.client.HTTPConnection(self.server.address, timeout=60)
        try:
            upstream.request(self.command, self.path, body, dict(self.headers))
            response = upstream.getresponse()
            answer = response.read()
        finally:
            upstream.close()
        with self.server.lock:
            answer = self.server.watch(self.command, self.path, answer) or answer
        status, answer = answer if isinstance(answer, tuple) else (response.status, answer)
        self.send_response_only(status)
        for name, value in response.headers.items():
            if name.lower() not in ("transfer-encoding", "content-length"):
                self.send_header(name, value)
        length = response.getheader("content-length", "0") if self.command == "HEAD" else str(len(answer))
        self.send_header("content-length", length)
        self.end_headers()
        self.wfile.write(answer)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward
