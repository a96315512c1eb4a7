"""A client of lakeFS's REST API, for Braid and for lakeFS."""

import base64
import http.client
import json

from harness import Failure, Key


class Rest:
    """One connection to a repository."""

    def __init__(self, address: str, key: Key, repository: str) -> None:
        self.connection = http.client.HTTPConnection(address, timeout=300)
        self.login = "Basic " + base64.b64encode(f"{key.id}:{key.secret}".encode()).decode()
        self.repository = f"/{repository}"

    def send(self, path: str, body: bytes | dict[str, str] | None) -> tuple[int, bytes]:
        """Posts a body, or gets, below `/repositories`."""
        kind = "application/octet-stream" if isinstance(body, bytes) else "application/json"
        data = json.dumps(body).encode() if isinstance(body, dict) else body
        headers = {"Authorization": self.login, "Content-Type": kind}
        self.connection.request("GET" if body is None else "POST", f"/api/v1/repositories{path}", data, headers)
        response = self.connection.getresponse()
        return response.status, response.read()

    def call(self, path: str, body: bytes | dict[str, str] | None = None) -> bytes:
        status, answer = self.send(f"{self.repository}/{path}", body)
        if status >= 300:
            raise Failure(f"{path}: {status} {answer!r}")
        return answer

    def commit(self, branch: str, path: str, data: bytes) -> None:
        self.call(f"branches/{branch}/objects?path={path}", data)
        self.call(f"branches/{branch}/commits", {"message": path})
