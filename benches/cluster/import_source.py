"""A generated bucket and its inventory, served beside the buckets of the local S3. Its objects have no data."""

import bisect
import gzip
import hashlib
import json
import random
from urllib.parse import parse_qsl, urlsplit

from harness.bucket_proxy import BucketProxy, Forwarder

PREFIX = "s3://generated/lake/"
MANIFEST = "s3://generated/inventory/today/manifest.json"
MODIFIED = "2026-01-01T00:00:00.000Z"
INVENTORY_FILES = 16
PER_DIRECTORY = 500


def md5(content: bytes) -> str:
    return hashlib.md5(content).hexdigest()


class Source:
    def __init__(self, objects: int) -> None:
        self.keys = sorted(f"lake/{at // PER_DIRECTORY:06}/{md5(b'%d' % at)}.jpg" for at in range(objects))
        self.files = inventory(self.keys)

    def page(self, query: dict[str, str]) -> bytes:
        prefix = query.get("prefix", "")
        limit = int(query.get("max-keys", 1000))
        start = bisect.bisect_right(self.keys, max(prefix, query.get("start-after", "")))
        keys = [key for key in self.keys[start : start + limit + 1] if key.startswith(prefix)]
        contents = "".join(
            f"<Contents><Key>{key}</Key><LastModified>{MODIFIED}</LastModified>"
            f'<ETag>"{etag(key)}"</ETag><Size>1</Size></Contents>'
            for key in keys[:limit]
        )
        more = "true" if len(keys) > limit else "false"
        return f"<ListBucketResult><IsTruncated>{more}</IsTruncated>{contents}</ListBucketResult>".encode()


def etag(key: str) -> str:
    return key[-5:-37:-1]


def inventory(keys: list[str]) -> dict[str, bytes]:
    """Returns its files by key. The rows are in random order, which costs the most."""
    shuffled = random.Random(1).sample(keys, len(keys))
    files = {}
    for number in range(INVENTORY_FILES):
        rows = (f'"generated","{key}","1","{MODIFIED}","{etag(key)}"\n' for key in shuffled[number::INVENTORY_FILES])
        files[f"inventory/data/{number}.csv.gz"] = gzip.compress("".join(rows).encode(), 1)
    manifest = {
        "sourceBucket": "generated",
        "version": "2016-11-30",
        "fileFormat": "CSV",
        "fileSchema": "Bucket, Key, Size, LastModifiedDate, ETag",
        "files": [{"key": key, "size": len(content), "MD5checksum": md5(content)} for key, content in files.items()],
    }
    text = json.dumps(manifest).encode()
    return files | {"inventory/today/manifest.json": text, "inventory/today/manifest.checksum": md5(text).encode()}


class SourceProxy(BucketProxy):
    def __init__(self, s3_address: str, source: Source) -> None:
        super().__init__(s3_address, lambda *_: False)
        self.RequestHandlerClass = _Handler
        self.source = source
        self.listings = 0


class _Handler(Forwarder):
    server: SourceProxy

    def read(self) -> None:
        target = urlsplit(self.path)
        bucket, _, key = target.path[1:].partition("/")
        if bucket != "generated":
            self.forward()
        elif key:
            self.answer(self.server.source.files[key])
        else:
            self.server.listings += 1
            self.answer(self.server.source.page(dict(parse_qsl(target.query))))

    def answer(self, content: bytes) -> None:
        span = self.headers.get("range")
        self.send_response_only(206 if span else 200)
        if span:
            first, last = map(int, span.removeprefix("bytes=").split("-"))
            self.send_header("content-range", f"bytes {first}-{min(last, len(content) - 1)}/{len(content)}")
            content = content[first : last + 1]
        self.send_header("etag", '"generated"')
        self.send_header("last-modified", self.date_time_string(0))
        self.send_header("content-length", str(len(content)))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(content)

    do_GET = do_HEAD = read
