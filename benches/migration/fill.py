"""Fills lakeFS quickly, by writing commits and uncommitted changes as rows into its PostgreSQL.

Each repository and its two trees are made by lakeFS itself. The other commits form one chain, and alternate between
those trees. The uncommitted changes add paths to `main`, and all refer to the data of one uploaded object.
"""

import base64
import hashlib
import http.client
import json
import time
from collections.abc import Iterator
from typing import Any

from harness import BUCKET, Failure, LakeFs, Postgres
from harness.lakefs import protobuf, write_rows

Row = tuple[str, str, bytes]
# These are made through the API: the initial commit, and one for each tree.
REAL_COMMITS = 3
CONTENT_TYPE = "application/octet-stream"
RELATIVE_ADDRESS = 1
COMMIT_VERSION = 1


def call(lakefs: LakeFs, route: str, body: bytes | dict[str, str] | None = None) -> Any:
    """Posts a body, or gets, below `/repositories`."""
    login = base64.b64encode(f"{lakefs.key.id}:{lakefs.key.secret}".encode()).decode()
    kind = CONTENT_TYPE if isinstance(body, bytes) else "application/json"
    data = json.dumps(body).encode() if isinstance(body, dict) else body
    connection = http.client.HTTPConnection(lakefs.http, timeout=300)
    try:
        headers = {"Authorization": f"Basic {login}", "Content-Type": kind}
        connection.request("GET" if body is None else "POST", f"/api/v1/repositories{route}", data, headers)
        response = connection.getresponse()
        if response.status >= 300:
            raise Failure(f"{route}: {response.status} {response.read()!r}")
        return json.load(response)
    finally:
        connection.close()


def hashed(*values: int | str) -> bytes:
    """Encodes numbers and strings as lakeFS does for its ids."""
    encoded = b""
    for value in values:
        if isinstance(value, int):
            encoded += b"\x02\x08" + value.to_bytes(8, "big")
        else:
            encoded += b"\x01" + hashed(len(value.encode())) + value.encode()
    return encoded


NO_METADATA = b"\x04" + hashed(0)


def commit_id(message: str, tree: str, seconds: int, parent: str) -> str:
    parents = hashlib.sha256(b"\x03" + hashed(1, parent)).digest()
    fields = hashed("commit:v1", "admin", message, tree, seconds) + NO_METADATA
    return hashlib.sha256(fields + b"\x05\x00" + hashed(len(parents)) + parents).hexdigest()


def commit_rows(partition: str, real: list[Any], count: int) -> Iterator[Row]:
    """Yields a chain of commits, and the branch `main` at its end, whose staging token is `token_of(partition)`."""
    head, seconds = real[-1]["id"], int(time.time())
    for number in range(count):
        message, tree, parent = f"Load batch {number}", real[number % 2]["meta_range_id"], head
        head = commit_id(message, tree, seconds, parent)
        described = protobuf((1, head), (2, "admin"), (3, message), (4, protobuf((1, seconds))), (5, tree))
        position = protobuf((7, parent), (8, COMMIT_VERSION), (9, REAL_COMMITS + number + 1))
        yield partition, f"commits/{head}", described + position
    yield partition, "branches/main", protobuf((1, "main"), (2, head), (3, token_of(partition)))


def token_of(partition: str) -> str:
    return f"{partition}:staged"


def change_rows(partition: str, upload: Any, count: int) -> Iterator[Row]:
    address = upload["physical_address"][upload["physical_address"].rindex("data/") :]
    size, checksum = upload["size_bytes"], upload["checksum"]
    identity = hashlib.sha256(hashed(size, checksum) + NO_METADATA + hashed(CONTENT_TYPE)).digest()
    modified = protobuf((1, upload["mtime"]))
    entry = protobuf((1, address), (2, modified), (3, size), (4, checksum), (6, RELATIVE_ADDRESS), (7, CONTENT_TYPE))
    for number in range(count):
        path = f"events/day={number // 100:05}/part-{number:08}.parquet"
        yield token_of(partition), path, protobuf((1, path), (2, identity), (3, entry))


def fill(lakefs: LakeFs, postgres: Postgres, names: list[str], commits: int, changes: int) -> None:
    """Creates the repositories, each with this many commits and uncommitted changes."""

    def rows() -> Iterator[Row]:
        for name in names:
            call(lakefs, "", {"name": name, "storage_namespace": f"s3://{BUCKET}/lakefs/{name}"})
            real = []
            for path in ("first", "second"):
                upload = call(lakefs, f"/{name}/branches/main/objects?path={path}", path.encode())
                real.append(call(lakefs, f"/{name}/branches/main/commits", {"message": path}))
            query = f"select encode(partition_key, 'escape') from kv where key = 'commits/{real[-1]['id']}'"
            partition = postgres.sql(f"{query} and partition_key like '{name}-%'")
            yield from commit_rows(partition, real, commits - REAL_COMMITS)
            yield from change_rows(partition, upload, changes)

    write_rows(postgres, rows())
    postgres.sql("vacuum analyze")
