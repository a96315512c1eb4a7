"""A server that describes each request. `/STATUS?LOCATION` answers with that status and location."""

import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Handler(BaseHTTPRequestHandler):
    server: Echo

    def do_GET(self) -> None:
        self.server.paths.append(self.path)
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        headers = [sorted(self.headers.get_all(name, [])) for name in ["Authorization", "Content-Type", "X-Token"]]
        said = repr([self.command, self.path, headers, body]).encode()
        status, _, location = self.path[1:].partition("?")
        self.send_response_only(int(status[:3]) if status[:3].isdigit() else 200)
        for name, value in [("location", location), ("x-twice", "1"), ("X-TWICE", "2"), ("Content-Length", len(said))]:
            if value:
                self.send_header(name, str(value))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(said)

    do_POST = do_PUT = do_DELETE = do_PATCH = do_HEAD = do_GET


class Echo(ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.paths: list[str] = []
        self.address = f"127.0.0.1:{self.server_port}"
        self.url = f"http://{self.address}"
        threading.Thread(target=self.serve_forever, args=[0.02]).start()

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
