"""A search for planted bytes, also as Base64.

Random bytes stay as they are under compression. Their Base64 does under Snappy, but not in trees and packs.
"""

import base64
import hashlib
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

from harness.azurite import Blobs
from harness.connection import S3, HttpError

PIECE_BYTES = 24


def patterns(data: bytes) -> list[bytes]:
    """Takes two pieces, because the end of a block can cut one. Base64 has three forms, by what precedes the data."""
    pieces = [data[start : start + PIECE_BYTES + 2] for start in (0, len(data) // 2)]
    return pieces + [base64.b64encode(piece[shift : shift + PIECE_BYTES]) for piece in pieces for shift in range(3)]


class Search:
    """Each method returns the places that have planted bytes, each with the names of those contents."""

    def __init__(self, s3: S3 | Blobs, contents: dict[str, bytes]) -> None:
        self._s3 = s3
        self._patterns = {name: patterns(data) for name, data in contents.items()}
        # S3 does not serve unfinished parts, so only their ETags tell what they hold.
        self._by_etag = {f'"{hashlib.md5(data).hexdigest()}"': {name} for name, data in contents.items()}

    def in_folder(self, folder: Path) -> dict[str, set[str]]:
        found = {str(file): self._in_file(file) for file in folder.rglob("*") if file.is_file()}
        return {place: names for place, names in found.items() if names}

    def in_bucket(self, bucket: str) -> dict[str, set[str]]:
        """Covers objects, their noncurrent versions, and unfinished parts."""
        if isinstance(self._s3, Blobs):
            # There a part is a blob too.
            held = {uri: self._in_bytes(self._get(uri, {}) or b"") for uri in self._s3.uris(bucket)}
            return {uri: names for uri, names in held.items() if names}
        found = self._in_parts(bucket)
        is_versioned = self._s3.send("GET", bucket, versioning="").elements("Status")
        query = {"versions": ""} if is_versioned else {"list-type": "2"}
        for item in self._list(bucket, "Version" if is_versioned else "Contents", query):
            uri = f"s3://{bucket}/{item['Key']}"
            if names := self._in_object(uri, item):
                found.setdefault(uri, set()).update(names)
        return found

    def _in_parts(self, bucket: str) -> dict[str, set[str]]:
        found = {}
        for upload in self._list(bucket, "Upload", {"uploads": ""}):
            uri = f"s3://{bucket}/{upload['Key']}"
            for part in self._list(uri, "Part", {"uploadId": upload["UploadId"]}):
                if names := self._by_etag.get(part["ETag"]):
                    found[f"part {part['PartNumber']} of {uri}"] = names
        return found

    def _in_bytes(self, data: bytes) -> set[str]:
        return {name for name, wanted in self._patterns.items() if any(pattern in data for pattern in wanted)}

    def _in_file(self, file: Path) -> set[str]:
        try:
            return self._in_bytes(file.read_bytes())
        except FileNotFoundError:
            return set()

    def _in_object(self, uri: str, item: dict[str, str]) -> set[str]:
        if item["ETag"] not in self._by_etag:
            version = {"versionId": item["VersionId"]} if item.get("IsLatest") == "false" else {}
            if (data := self._get(uri, version)) is None:
                return set()
            self._by_etag[item["ETag"]] = self._in_bytes(data)
        return self._by_etag[item["ETag"]]

    def _get(self, uri: str, query: dict[str, str]) -> bytes | None:
        """Returns None for what a background task has deleted since it was listed."""
        try:
            return self._s3.send("GET", uri, **query).body
        except HttpError as error:
            if error.status != 404:
                raise
            return None

    def _list(self, uri: str, element: str, query: dict[str, str]) -> Iterator[dict[str, str]]:
        markers = ["continuation-token", "key-marker", "version-id-marker", "upload-id-marker", "part-number-marker"]
        while body := self._get(uri, query):
            page = ElementTree.fromstring(body)
            for item in page.findall("{*}" + element):
                yield {field.tag.rpartition("}")[2]: field.text or "" for field in item}
            if page.findtext("{*}IsTruncated") != "true":
                return
            following = {name: page.findtext("{*}Next" + name.title().replace("-", "")) for name in markers}
            query = query | {name: value for name, value in following.items() if value}
