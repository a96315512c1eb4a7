"""Persistent HTTP connections, and S3 requests that are signed at a given time."""

import hashlib
import hmac
import http.client
import re
import select
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from urllib.parse import quote, urlencode

from .failures import Failure
from .processes import Key

RESPONSE_SECONDS = 120


class HttpError(Failure):
    """A failed request. `status` is None if the connection ended before the response did."""

    def __init__(self, request: str, status: int | None, text: str) -> None:
        super().__init__(f"{request}: {status or 'aborted'}: {text[:600]}")
        self.status, self.text = status, text


@dataclass(frozen=True)
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def elements(self, name: str) -> list[str]:
        """Returns the texts of the XML elements with this name."""
        return re.findall(f"<{name}>(.*?)</{name}>", self.body.decode())


class Connection:
    """A connection to HOST:PORT, which is opened when it is needed. No request is repeated."""

    def __init__(self, address: str) -> None:
        self.address = address
        self._http = http.client.HTTPConnection(address, timeout=RESPONSE_SECONDS)

    def close(self) -> None:
        self._http.close()

    def send(self, method: str, target: str, body: bytes = b"", headers: Mapping[str, str] | None = None) -> Response:
        """Sends a request for a path, or for a URL of this server. Raises `HttpError` from status 400 on."""
        target = target.removeprefix(f"http://{self.address}")
        request = f"{method} {target[:160]}"
        # An idle connection is readable only if the server has closed it.
        if self._http.sock and select.select([self._http.sock], [], [], 0)[0]:
            self.close()
        try:
            self._http.request(method, target, body or None, headers or {})
            received = self._http.getresponse()
            response = Response(received.status, received.headers, received.read())
        except (ConnectionError, http.client.IncompleteRead) as error:
            self.close()
            raise HttpError(request, None, repr(error)) from None
        if response.status >= 400:
            # A server that has not read the request's body is about to close the connection.
            self.close()
            raise HttpError(request, response.status, response.body.decode(errors="replace"))
        return response


@dataclass(frozen=True)
class S3:
    """A client of the local S3 or of Braid's S3 API. `now` returns the server's Unix time."""

    connection: Connection
    key: Key
    now: Callable[[], float] = time.time
    session_token: str = ""

    def send(
        self, method: str, uri: str, body: bytes = b"", headers: Mapping[str, str] | None = None, **query: str
    ) -> Response:
        """Sends a request for `BUCKET/KEY`, with or without `s3://`. The names of headers are in lower case."""
        path, parameters = "/" + quote(uri.removeprefix("s3://")), urlencode(sorted(query.items()), quote_via=quote)
        signed = {
            "host": self.connection.address,
            "x-amz-content-sha256": "UNSIGNED-PAYLOAD",
            "x-amz-date": time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(self.now())),
            **({"x-amz-security-token": self.session_token} if self.session_token else {}),
            **(headers or {}),
        }
        signed["authorization"] = self._authorization(f"{method}\n{path}\n{parameters}", signed)
        response = self.connection.send(method, f"{path}?{parameters}".rstrip("?"), body, signed)
        # A copy or the completion of an upload can fail after its status was sent.
        if method != "GET" and b"<Error>" in response.body:
            raise HttpError(f"{method} {path}", response.status, response.body.decode())
        return response

    def upload_one_part(self, uri: str, body: bytes, headers: Mapping[str, str] | None = None) -> None:
        """Writes an object by a multipart upload, so that its ETag is not its MD5. `headers` are those of the part."""
        upload = self.send("POST", uri, uploads="").elements("UploadId")[0]
        part = self.send("PUT", uri, body, headers, uploadId=upload, partNumber="1")
        etag = part.headers["etag"] or part.elements("ETag")[0]
        listed = f"<Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part>"
        self.send("POST", uri, f"<CompleteMultipartUpload>{listed}</CompleteMultipartUpload>".encode(), uploadId=upload)

    def uris(self, prefix: str) -> list[str]:
        """Lists the objects under `s3://BUCKET/PREFIX`."""
        bucket, _, start = prefix.removeprefix("s3://").partition("/")
        keys: list[str] = []
        while True:
            page = self.send("GET", bucket, prefix=start, marker=keys[-1] if keys else "")
            keys += page.elements("Key")
            if page.elements("IsTruncated") != ["true"]:
                return [f"s3://{bucket}/{key}" for key in keys]

    def _authorization(self, request: str, headers: Mapping[str, str]) -> str:
        names, date = ";".join(sorted(headers)), headers["x-amz-date"]
        lines = "".join(f"{name}:{headers[name]}\n" for name in sorted(headers))
        digest = hashlib.sha256(f"{request}\n{lines}\n{names}\nUNSIGNED-PAYLOAD".encode()).hexdigest()
        scope = f"{date[:8]}/us-east-1/s3/aws4_request"
        key = f"AWS4{self.key.secret}".encode()
        for part in scope.split("/"):
            key = hmac.digest(key, part.encode(), "sha256")
        signature = hmac.digest(key, f"AWS4-HMAC-SHA256\n{date}\n{scope}\n{digest}".encode(), "sha256").hex()
        return f"AWS4-HMAC-SHA256 Credential={self.key.id}/{scope}, SignedHeaders={names}, Signature={signature}"
