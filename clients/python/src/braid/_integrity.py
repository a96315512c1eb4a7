"""Decides whether a response has the data that an entry records, by the same rule as the servers."""

import base64
import hashlib
import math
import re
from collections.abc import Callable
from contextlib import suppress
from enum import Enum, auto
from typing import NamedTuple

from google.protobuf.timestamp_pb2 import Timestamp

from braid._connection import Place
from braid._store import Tag, is_in_directory_bucket
from braid.errors import NotFoundError
from braid.v1 import object_pb2, repository_pb2, settings_pb2

_MD5 = re.compile("[0-9a-fA-F]{32}")
_MULTIPART = re.compile("[0-9a-fA-F]{32}-[0-9]+")
_UPLOAD = re.compile(".*/data/([0-9a-v]{20})/([0-9a-v]{20})")
# The characters of an xid that hold only its machine and process.
_XID_PROCESS = slice(7, 14)
_COPIED_AT_KEY = ".braid.storage.copied-at"
# How long after a repository's creation the data of a dump that it was restored from may still have been arriving.
_ARRIVAL_SECONDS = 24 * 3600


class Verdict(Enum):
    """What the headers of a response say about its data."""

    # It may be read, and the recorded checksum need not be its MD5.
    READABLE = auto()
    # It may be read, and all of it must have the recorded MD5.
    HAS_MD5 = auto()
    # It may be used only if all of it is read and has the recorded MD5.
    NEEDS_MD5 = auto()


class Origin(NamedTuple):
    """Whether data is in its repository's own storage, and up to which time a copy may have given it another ETag."""

    is_own: bool
    copied_until: float
    # The ETag that the data had when it was linked with another checksum.
    store_etag: str = ""

    @staticmethod
    def ask(place: Place, entry: object_pb2.Object) -> Origin:
        """Asks the server."""
        request = object_pb2.GetDownloadUrlRequest(
            repository=place.repository, reference=place.reference, path=entry.path, with_origin=True
        )
        with suppress(NotFoundError):
            found = place.connection.rpc.call(request, object_pb2.Download)
            if found.HasField("origin") and found.object.physical_address == entry.physical_address:
                origin = found.origin
                until = origin.copied_until.seconds if origin.HasField("copied_until") else -math.inf
                # The file may have been replaced and linked again.
                is_same_link = (found.object.checksum, found.object.mtime) == (entry.checksum, entry.mtime)
                return Origin(origin.is_own, until, origin.store_etag if is_same_link else "")
        # The object is no longer at its path.
        return Origin._of_repository(place, entry)

    @staticmethod
    def _of_repository(place: Place, entry: object_pb2.Object) -> Origin:
        """A repository knows of all copies except replicas."""
        call, name = place.connection.rpc.call, place.repository
        repository = call(repository_pb2.GetRepositoryRequest(repository=name), repository_pb2.Repository)
        settings = call(settings_pb2.GetRepositoryMetadataRequest(repository=name), settings_pb2.RepositoryMetadata)
        is_own = entry.physical_address.startswith(repository.storage_namespace.rstrip("/") + "/")
        times: list[float] = []
        with suppress(ValueError):
            copied_at = Timestamp()
            copied_at.FromJsonString(settings.metadata.get(_COPIED_AT_KEY, ""))
            times.append(copied_at.seconds)
        # An entry that is older than its repository came from a dump. A copy of it is newer, but has its address.
        created = repository.created_at.seconds
        if entry.mtime.seconds < created or _was_made_before(entry.physical_address, created):
            times.append(created + _ARRIVAL_SECONDS)
        return Origin(is_own, max(times) if times and is_own else -math.inf)


def judge(entry: object_pb2.Object, tag: Tag, origin: Callable[[], Origin]) -> Verdict:
    """Judges a response. `origin` is called only if the ETag is not the recorded one."""
    checksum = entry.checksum
    readable = Verdict.HAS_MD5 if tag.is_md5(checksum) else Verdict.READABLE
    if not tag.text or tag.text.lower() == checksum.lower() or tag.text == _etag_of_one_part(checksum):
        return readable
    # Entries from lakeFS can have a multipart ETag without its number of parts.
    if tag.text.partition("-")[0] == checksum:
        return Verdict.READABLE
    if tag.is_md5(checksum) and tag.is_md5(tag.text):
        return Verdict.NEEDS_MD5
    (is_own, copied_until, store_etag), modified = origin(), tag.modified()
    if tag.text == store_etag or (modified or 0) <= copied_until:
        return readable
    if not is_own or is_in_directory_bucket(entry.physical_address) or _MULTIPART.fullmatch(checksum):
        return Verdict.NEEDS_MD5
    if not _MD5.fullmatch(checksum):
        return Verdict.NEEDS_MD5 if _was_replaced(entry, tag.text, modified) else Verdict.READABLE
    # lakeFS records the MD5 whatever the ETag is. Its objects are no newer than their entries.
    is_untouched = modified is not None and modified <= entry.mtime.seconds
    return Verdict.HAS_MD5 if is_untouched and not _is_upload_of_braid(entry.physical_address) else Verdict.NEEDS_MD5


def _was_replaced(entry: object_pb2.Object, etag: str, modified: int | None) -> bool:
    """The checksum counts as an earlier ETag, whatever its form, unless the store shows that it gives those of S3."""
    if _is_upload_of_braid(entry.physical_address):
        return True
    if modified is None or _MD5.fullmatch(etag) or _MULTIPART.fullmatch(etag):
        return False
    return modified > entry.mtime.seconds or (modified == entry.mtime.seconds and len(etag) == len(entry.checksum))


def _is_upload_of_braid(address: str) -> bool:
    """Braid records the ETag. lakeFS has the same layout, but both parts of its addresses are xids of one process."""
    parts = _UPLOAD.fullmatch(address)
    return parts is not None and parts[1][_XID_PROCESS] != parts[2][_XID_PROCESS]


def _was_made_before(address: str, seconds: int) -> bool:
    """Returns whether Braid made an address before this second. Its name begins with the time, in the same order."""
    if not _is_upload_of_braid(address) or not 0 <= seconds < 1 << 32:
        return False
    first = base64.b32hexencode(seconds.to_bytes(4, "big") + bytes(8)).decode().rstrip("=").lower()
    return address.rpartition("/")[2] < first


def _etag_of_one_part(checksum: str) -> str | None:
    if not _MD5.fullmatch(checksum):
        return None
    return hashlib.md5(bytes.fromhex(checksum), usedforsecurity=False).hexdigest() + "-1"
