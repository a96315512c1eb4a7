"""A server for webhooks, and as much of Airflow as hooks use. The path says how it answers."""

import contextlib
import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from types import SimpleNamespace

PASSED = b"HTTP/1.0 200 OK\r\nContent-Length: 0\r\n\r\n"
FAILED = b"HTTP/1.0 400 Bad Request\r\nContent-Length: 10\r\n\r\nwrong data"


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.calls.append(SimpleNamespace(path=self.path, headers=self.headers, body=body and json.loads(body)))
        with contextlib.suppress(OSError):
            self.answer(self.path.split("?")[0].split("/")[1:], self.wfile.write)

    do_GET = do_POST

    def answer(self, path, write):
        match path:
            case ["api", "v1", "dags", state, "dagRuns", *_]:
                body = json.dumps({"state": state}).encode()
                write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
            case ["endless" | "dripping" as how]:
                write(b"HTTP/1.0 200 OK\r\n\r\n")
                while not self.server.released.is_set():
                    write(b"x" * (1 << 16 if how == "endless" else 1))
                    time.sleep(0 if how == "endless" else 0.05)
            case ["held"]:
                self.server.released.wait()
                write(PASSED)
            case ["redirect", status, *_]:
                location = self.path.split("/", 3)[3]
                write(f"HTTP/1.0 {status} Redirect\r\nLocation: {location}\r\nContent-Length: 0\r\n\r\n".encode())
            case [how]:
                write({"pass": PASSED, "fail": FAILED, "twice": FAILED + PASSED, "closed": b""}[how])

    def log_message(self, *_):
        pass


class Endpoint(ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.calls, self.released, self.url = [], threading.Event(), f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[0.02]).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
