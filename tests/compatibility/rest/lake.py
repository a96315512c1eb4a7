"""Sends the requests of the description to one server."""

import base64
import json
import re
from dataclasses import dataclass
from urllib.parse import quote, urlencode, urlsplit

from description import OPERATIONS, ask
from harness import BUCKET, wait_until
from harness.connection import Connection, HttpError

HEADERS = ("Content-Length", "Content-Range", "Content-Type", "ETag", "Last-Modified")
# The operations that begin a task, with the one that reports on it and its parameter.
TASKS = {
    "importStart": ("importStatus", "id"),
    "dumpSubmit": ("dumpStatus", "task_id"),
    "restoreSubmit": ("restoreStatus", "task_id"),
}


class Each(dict):
    """A value that differs between the servers, such as an id, by the server's name."""


@dataclass(frozen=True)
class Answer:
    status: int
    body: object

    @property
    def ok(self):
        return self.status < 400


class Lake:
    def __init__(self, name, address, key):
        self.name, self._connection = name, Connection(address)
        self._login = "Basic " + base64.b64encode(f"{key.id}:{key.secret}".encode()).decode()
        self.storage = f"s3://{BUCKET}/{name.lower()}"

    def send(self, repository, request):
        """Returns the answer. That of a task has its final status as `outcome`."""
        answer = self._exchange(repository, request)
        if answer.ok and request.operation in TASKS:
            operation, parameter = TASKS[request.operation]
            poll = ask(operation, *request.segments, **{parameter: answer.body["id"]})

            def has_ended():
                status = answer.body["outcome"] = self._exchange(repository, poll).body
                return status.get("completed") or status.get("done") or status.get("error")

            wait_until(f"{request} has ended on {self.name}", has_ended)
        return answer

    def _exchange(self, repository, request):
        operation, fields = OPERATIONS[request.operation], self._choose(request.fields)
        segments = iter(self._choose(list(request.segments)))
        route = re.sub(
            "{.*?}", lambda _: quote(next(segments), ""), operation.route.replace("{repository}", repository)
        )
        headers = {name: fields.pop(name) for name in list(fields) if name[0].isupper()}
        query = {name: fields.pop(name) for name in list(fields) if name in operation.query}
        query = {name: str(value).lower() if isinstance(value, bool) else value for name, value in query.items()}
        body = encode_body(fields, headers) if operation.has_body else b""
        target = f"/api/v1{route}?{urlencode(query, doseq=True)}"
        try:
            response = self._connection.send(operation.method, target, body, headers | {"Authorization": self._login})
        except HttpError as error:
            if error.status is None:
                raise
            return Answer(error.status, error.text)
        return Answer(response.status, decode_body(request.operation, response))

    def _choose(self, value):
        if isinstance(value, Each):
            return value[self.name]
        if isinstance(value, dict):
            return {name: self._choose(inner) for name, inner in value.items()}
        return [self._choose(inner) for inner in value] if isinstance(value, list) else value


def encode_body(fields, headers):
    """Returns the body, and sets its type. An upload has either `data`, or `content` in a form."""
    kind = headers.setdefault("Content-Type", "text/plain" if {"content", "data"} & set(fields) else "application/json")
    if "content" in fields:
        headers["Content-Type"] = "multipart/form-data; boundary=cut"
        part = f'Content-Disposition: form-data; name="content"; filename="f"\r\nContent-Type: {kind}'
        return f"--cut\r\n{part}\r\n\r\n{fields['content']}\r\n--cut--\r\n".encode()
    return (fields["data"] if "data" in fields else json.dumps(fields.get("items", fields))).encode()


def decode_body(operation, response):
    if response.status == 302:
        return {"presigned_url": response.headers["Location"]}
    if operation in ("getObject", "headObject"):
        headers = {name: response.headers[name] for name in HEADERS if name in response.headers}
        return {"data": response.body.decode(), **headers} if response.status != 304 else {}
    if operation == "getMetadataObject":
        return {"has_data": bool(response.body)}
    if operation == "uploadPartCopy":
        return {"ETag": response.headers["ETag"]}
    if operation == "getBranchProtectionRules":
        # lakeFS returns the rules in any order.
        return {"rules": sorted(json.loads(response.body), key=str), "revision": response.headers["ETag"]}
    is_json = response.body and "json" in response.headers.get("Content-Type", "")
    return json.loads(response.body) if is_json else response.body.decode()


def use_url(method, url, data=""):
    """Sends a request to a presigned URL, and returns the response."""
    connection = Connection(urlsplit(url).netloc)
    try:
        return connection.send(method, url, data.encode())
    finally:
        connection.close()
