"""A look into a bucket of the local S3, without Braid in between."""

import hashlib
import hmac
import http.client
import re
import time
from collections.abc import Mapping
from datetime import datetime
from urllib.parse import quote, urlencode
from xml.etree import ElementTree

from harness import Cluster, Failure


class Bucket:
    def __init__(self, cluster: Cluster, name: str) -> None:
        self.cluster, self.name = cluster, name

    def has(self, key: str) -> bool:
        return self._request("HEAD", key, {}) is not None

    def files(self) -> dict[str, int]:
        """Returns the second in which each file of a tree was written, by the file's id."""
        files, query = {}, {"list-type": "2"}
        while True:
            page = ElementTree.fromstring(self._request("GET", "", query) or b"")
            for item in page.findall("{*}Contents"):
                if found := re.search(r"/([0-9a-f]{64})$", item.findtext("{*}Key", "")):
                    written = item.findtext("{*}LastModified", "")
                    files[found[1]] = int(datetime.fromisoformat(written).timestamp())
            if not (token := page.findtext("{*}NextContinuationToken")):
                return files
            query["continuation-token"] = token

    def _request(self, method: str, key: str, query: Mapping[str, str]) -> bytes | None:
        """Returns the body, or None if there is no such key."""
        path, parameters = quote(f"/{self.name}/{key}"), urlencode(sorted(query.items()), quote_via=quote)
        connection = http.client.HTTPConnection(self.cluster.s3_address, timeout=30)
        try:
            connection.request(method, f"{path}?{parameters}", headers=self._signed(method, path, parameters))
            response = connection.getresponse()
            body = response.read()
        finally:
            connection.close()
        if response.status != 200 and not (key and response.status == 404):
            raise Failure(f"{method} {path} got {response.status}: {body.decode()}")
        return body if response.status == 200 else None

    def _signed(self, method: str, path: str, parameters: str) -> dict[str, str]:
        """Returns the headers of a request with AWS's Signature Version 4."""
        variables, now = self.cluster.variables, time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        payload = "UNSIGNED-PAYLOAD"
        headers = {"host": self.cluster.s3_address, "x-amz-content-sha256": payload, "x-amz-date": now}
        names, lines = ";".join(headers), "".join(f"{name}:{value}\n" for name, value in headers.items())
        digest = hashlib.sha256("\n".join([method, path, parameters, lines, names, payload]).encode()).hexdigest()
        scope = f"{now[:8]}/{variables['AWS_REGION']}/s3/aws4_request"
        signature = f"AWS4{variables['AWS_SECRET_ACCESS_KEY']}".encode()
        for part in [*scope.split("/"), f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{digest}"]:
            signature = hmac.digest(signature, part.encode(), "sha256")
        fields = f"Credential={variables['AWS_ACCESS_KEY_ID']}/{scope}, SignedHeaders={names}"
        return headers | {"authorization": f"AWS4-HMAC-SHA256 {fields}, Signature={signature.hex()}"}
