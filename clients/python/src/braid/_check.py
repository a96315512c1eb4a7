"""Compares the data of an object, as it arrives, with its entry."""

import base64
import hashlib
from collections.abc import Mapping

from awscrt import checksums

from braid._integrity import Verdict
from braid._store import Tag
from braid.v1 import object_pb2


class Check:
    """The running checksum of one object's data from its first byte: the store's CRC64NVME, or else the MD5."""

    def __init__(self, entry: object_pb2.Object, headers: Mapping[str, str], tag: Tag) -> None:
        self.position = 0
        self._checksum = entry.checksum
        self._stored_crc = headers.get("x-amz-checksum-crc64nvme")
        self._crc = 0
        self._md5 = hashlib.md5(usedforsecurity=False)
        # A tag that is no MD5 vouches for the version, and hashing would show nothing more.
        self._needs_md5 = tag.text != entry.checksum or tag.is_md5(entry.checksum)

    def update(self, data: bytes) -> None:
        self.position += len(data)
        if self._stored_crc:
            self._crc = checksums.crc64nvme(data, self._crc)
        if self._needs_md5:
            self._md5.update(data)

    def passes(self, verdict: Verdict) -> bool:
        """Judges the whole data, given the verdict on its headers."""
        if self._stored_crc and base64.b64encode(self._crc.to_bytes(8, "big")).decode() != self._stored_crc:
            return False
        if self._needs_md5 and self._md5.hexdigest() == self._checksum.lower():
            return True
        return verdict is Verdict.READABLE
