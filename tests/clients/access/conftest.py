import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from servers import Server


@pytest.fixture
def server(cluster):
    with Server(cluster) as server:
        yield server


@pytest.fixture
def receiver():
    """Takes traces and webhooks. Has their bodies by path."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            receiver.bodies.setdefault(self.path, []).append(self.rfile.read(int(self.headers["content-length"])))
            self.send_response(200)
            self.send_header("content-length", "0")
            self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as receiver:
        receiver.bodies, receiver.host = {}, f"127.0.0.1:{receiver.server_port}"
        threading.Thread(target=receiver.serve_forever).start()
        yield receiver
        receiver.shutdown()
