"""Compares the data of an object, as it arrives, with its entry."""

import base64
import hashlib
from collections.abc import Callable, Mapping
from contextlib import suppress

from awscrt import checksums

from braid._integrity import Verdict
from braid._store import Tag
from braid.v1 import object_pb2

_Crc = Callable[[bytes, int], int]
# The CRCs that stores keep, the best first, each with its number of bytes.
_CRCS: list[tuple[str, _Crc, int]] = [
    ("x-amz-checksum-crc64nvme", checksums.crc64nvme, 8),
    ("x-amz-checksum-crc32c", checksums.crc32c, 4),
    ("x-amz-checksum-crc32", checksums.crc32, 4),
]


class Check:
    """The running checksum of one object's data from its first byte: the store's CRC, and the MD5."""

    def __init__(self, entry: object_pb2.Object, headers: Mapping[str, str], tag: Tag) -> None:
        self.position = 0
        self._checksum = entry.checksum
        self._update_crc, self._stored_crc = _find_crc(headers)
        self._crc = 0
        self._md5 = hashlib.md5(usedforsecurity=False)
        # A tag that is no MD5 vouches for the version, and hashing would show nothing more.
        self._needs_md5 = tag.text != entry.checksum or tag.is_md5(entry.checksum)

    def update(self, data: bytes) -> None:
        self.position += len(data)
        if self._update_crc:
            self._crc = self._update_crc(data, self._crc)
        if self._needs_md5:
            self._md5.update(data)

    def passes(self, verdict: Verdict) -> bool:
        """Judges the whole data, given the verdict on its headers."""
        if self._crc != self._stored_crc:
            return False
        if self._needs_md5 and self._md5.hexdigest() == self._checksum.lower():
            return True
        return verdict is Verdict.READABLE


def _find_crc(headers: Mapping[str, str]) -> tuple[_Crc | None, int]:
    """Returns the function and the value of the whole object's CRC. A composite one covers the CRCs of parts."""
    for name, update, length in _CRCS if headers.get("x-amz-checksum-type") != "COMPOSITE" else ():
        with suppress(ValueError):
            if len(value := base64.b64decode(headers.get(name, ""), validate=True)) == length:
                return update, int.from_bytes(value, "big")
    return None, 0
