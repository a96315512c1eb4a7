"""Reads one version of an object by presigned URLs.

A transfer that breaks goes on at the same byte. URLs are renewed, and the object store stands in for a worker that
fails. Every response is held to the range and the version that were asked for. Data that is read from its first byte
to its last is also held to its checksum, before the last bytes are handed out.
"""

import base64
import time
from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import islice

from braid import _states
from braid._check import Check
from braid._connection import INLINE, INLINE_PREFIX, Connection, Place
from braid._erased import refuse_erased
from braid._http import OF_WORKER, BrokenError, Response
from braid._integrity import Origin, Verdict, judge
from braid._lookups import BATCH_PATHS, Answer, Kind
from braid._resuming import OneState, Shape
from braid._retries import Retries
from braid._rpc import Headers
from braid._store import StaleUrlError, Tag, broken, refusal
from braid.errors import BraidError, ConflictError, CorruptError, ErasedError, NotFoundError
from braid.v1 import file_system_pb2, object_pb2

# Objects up to this size are always read whole, so that every read of them is verified.
WHOLE_BYTES = 1 << 20
# Half of the longest lifetime of a URL.
_OLDEST_SECONDS = 450

_URLS: Shape[object_pb2.Download] = Shape(
    object_pb2.StreamDownloadsResponse,
    "downloads",
    describe=lambda found: _states.describe(found.object),
    after=lambda found: found.object.path,
)


class Download:
    """One version of an object, for one thread at a time. `expires_at` is in seconds since 1970."""

    def __init__(self, place: Place, entry: object_pb2.Object, url: str, expires_at: float) -> None:
        self.entry = entry
        self._place, self._url, self._expires_at = place, url, expires_at
        self._whole: bytes | None = None
        self._check: Check | None = None
        self._tag = Tag(None, may_be_md5=True)
        self._origin: Origin | None = None

    @staticmethod
    def of(place: Place, path: str, answer: Answer | None = None) -> Download:
        """Returns the version that is at the path now, or the one that a bulk lookup has found."""
        found = answer() if answer else request_url(place, path, INLINE + place.connection.cache_headers())
        return Download(place, found.object, found.url, found.expires_at.seconds)

    def use_connection(self, connection: Connection) -> None:
        self._place = replace(self._place, connection=connection)

    def read(self, start: int = 0, end: int | None = None) -> bytes:
        """Returns the bytes from `start` to before `end`; fewer only at the end of the object."""
        refuse_erased(self.entry)
        size = self.entry.size
        end = size if end is None else min(end, size)
        if start >= end:
            return b""
        if size <= WHOLE_BYTES:
            self._whole = self._whole or self._read_whole()
            return self._whole[start:end]
        return self._read_whole() if end - start == size else b"".join(self.chunks(start, end))

    def chunks(self, start: int, end: int) -> Iterator[bytes]:
        """Yields a range as it arrives. Use it only if the iteration ends without an error."""
        refuse_erased(self.entry)
        if self.entry.physical_address.startswith(INLINE_PREFIX):
            yield base64.b64decode(self.entry.physical_address[len(INLINE_PREFIX) :])[start:end]
            return
        if time.time() >= self._expires_at:
            self._renew(cached=OF_WORKER in self._url)
        retries = Retries(self._place.connection.attempts)
        while start < end:
            before = start
            try:
                for chunk in self._chunks_once(start, end):
                    start += len(chunk)
                    yield chunk
            except (_MismatchError, ErasedError):
                raise
            except BraidError as error:
                if start > before:
                    retries = Retries(self._place.connection.attempts)
                self._recover(error, retries)

    @property
    def etag(self) -> str:
        """The store's tag in the last response. A worker stands for the recorded one."""
        return self.entry.checksum if OF_WORKER in self._url else self._tag.text or ""

    def begin_check(self) -> Check:
        """Returns a check for data that arrives in ranges. Only the store's response for all of it has the CRC."""
        refuse_erased(self.entry)
        if OF_WORKER in self._url or time.time() >= self._expires_at:
            self._renew(cached=False)
        retries = Retries(self._place.connection.attempts)
        while True:
            try:
                return Check(self.entry, self._get(0, self.entry.size).headers, self._tag)
            except BrokenError as cause:
                self._recover(broken(self._url, self.entry.path, cause), retries)
            except BraidError as error:
                self._recover(error, retries)

    def _read_whole(self) -> bytes:
        try:
            return b"".join(self.chunks(0, self.entry.size))
        except _MismatchError:
            # Nothing was handed out yet, and the damage may have happened on the way.
            return b"".join(self.chunks(0, self.entry.size))

    def _recover(self, error: BraidError, retries: Retries) -> None:
        if OF_WORKER in self._url:
            self._renew(cached=False)
        elif isinstance(error, StaleUrlError):
            retries.allow_renewal(error)
            self._renew(cached=False)
        elif error.code == "data_not_found":
            raise self._erasure() or error from None
        else:
            retries.wait_after(error)

    def _erasure(self) -> ErasedError | None:
        """Asks the server about missing data: the object store cannot tell whether it was erased or lost."""
        try:
            self._renew(cached=False)
        except BraidError as error:
            return error if isinstance(error, ErasedError) else None
        return None

    def _chunks_once(self, start: int, end: int) -> Iterator[bytes]:
        path, size = self.entry.path, self.entry.size
        try:
            response = self._get(start, end)
            if start == 0:
                self._check = Check(self.entry, response.headers, self._tag)
            check = self._check if self._check and self._check.position == start else None
            # Only the MD5 of all of it can show that data with another tag is the same.
            is_judged_later = check and end == size and "-" not in self.entry.checksum
            if not is_judged_later and self._verdict() is Verdict.NEEDS_MD5:
                raise self._mismatch()
            for chunk in _part(response, start, end, size, path):
                if check:
                    check.update(chunk)
                    if check.position == size:
                        self.verify(check)
                start += len(chunk)
                yield chunk
        except BrokenError as cause:
            raise broken(self._url, path, cause) from None
        if start < end:
            raise broken(self._url, path, f"it ended after {start} of {size} bytes")

    def _get(self, start: int, end: int) -> Response:
        headers = {} if end - start == self.entry.size else {"Range": f"bytes={start}-{end - 1}"}
        response = self._place.connection.http.request("GET", self._url, headers)
        if response.status not in (200, 206):
            raise refusal(response, self.entry.path)
        self._tag = Tag.of(response.headers, self.entry.physical_address, self.entry.checksum)
        return response

    def verify(self, check: Check) -> None:
        """Raises an error unless the data that a check has seen is the object's."""
        try:
            if check.passes(self._verdict()):
                return
            if OF_WORKER in self._url:
                # Only the store can tell whether the checksum is an MD5.
                self._renew(cached=False)
                self._check = None
                b"".join(self.chunks(self.entry.size - 1, self.entry.size))
                if check.passes(self._verdict()):
                    return
        except ErasedError:
            raise
        except BraidError as error:
            raise _MismatchError(f"the data of '{self.entry.path}' cannot be verified: {error}") from None
        raise self._mismatch()

    def _mismatch(self) -> CorruptError:
        message = (
            f"the data of '{self.entry.path}' does not match its checksum '{self.entry.checksum}' "
            f"(entity tag '{self._tag.text}'): it was damaged, or its imported source was overwritten; "
            "if the repository's own bucket was copied or encrypted anew, "
            "run 'braid repo options REPOSITORY --storage-copied-at now'"
        )
        return _MismatchError(message, subject=self.entry.path)

    def _renew(self, cached: bool) -> None:
        headers = INLINE + self._place.connection.cache_headers(cached)
        found = _renewed(self._place, self.entry, partial(request_url, self._place, self.entry.path, headers))
        self._url, self._expires_at = found.url, found.expires_at.seconds

    def _verdict(self) -> Verdict:
        def origin() -> Origin:
            self._origin = self._origin or Origin.ask(self._place, self.entry)
            return self._origin

        return judge(self.entry, self._tag, origin)


class LocalCopy(Download):
    """A version whose data this process has."""

    def __init__(self, place: Place, entry: object_pb2.Object, data: bytes) -> None:
        super().__init__(place, entry, "", 0)
        self._data = data

    def chunks(self, start: int, end: int) -> Iterator[bytes]:
        yield self._data[start:end]


class UnstagedDownload(Download):
    """An upload that no path has yet."""

    def __init__(self, place: Place, link: object_pb2.Link) -> None:
        found = presign(place, link.path, upload=link)
        super().__init__(place, found.object, found.url, found.expires_at.seconds)
        self._link = link

    def _renew(self, cached: bool) -> None:
        found = presign(self._place, self._link.path, upload=self._link)
        self._url, self._expires_at = found.url, found.expires_at.seconds


class _MismatchError(CorruptError):
    """The bytes that have arrived are not those of the entry, so the transfer cannot go on from them."""


def request_url(place: Place, path: str, headers: Headers) -> object_pb2.Download:
    kind = Kind(place.repository, place.reference, True, headers)
    found: object_pb2.Download = place.connection.lookups.one(kind, path)
    return found


def presign(
    place: Place, path: str, seconds: int | None = None, upload: object_pb2.Link | None = None
) -> object_pb2.Download:
    request = file_system_pb2.PresignFileRequest(
        repository=place.repository, reference=place.reference, path=path, lifetime_seconds=seconds, upload=upload
    )
    return place.connection.rpc.call(request, object_pb2.Download)


def request_urls(place: Place, paths: Sequence[str], headers: Headers) -> list[Answer]:
    return place.connection.lookups.each(Kind(place.repository, place.reference, True, headers), paths)


def stream_urls(place: Place, prefix: str, headers: Headers) -> Iterator[object_pb2.Download]:
    request = object_pb2.StreamDownloadsRequest(repository=place.repository, reference=place.reference, prefix=prefix)
    return iter(OneState(place, request, _URLS, partial(_states.pin, place, prefix), headers))


def stream_fresh_urls(place: Place, prefix: str, headers: Headers) -> Iterator[object_pb2.Download]:
    """Like `stream_urls`, for a reader that cannot renew them. Each has about half of its lifetime left, or more."""
    place = _states.pin(place, prefix)
    stream, least = stream_urls(place, prefix, headers), None
    while waiting := deque(islice(stream, BATCH_PATHS)):
        while waiting:
            if waiting[0].url:
                # The first URL is new, and so shows both the lifetime and the error of this machine's clock.
                left = waiting[0].expires_at.seconds - time.time()
                least = left - min(max(left / 2, 1), _OLDEST_SECONDS) if least is None else least
                if left < least:
                    waiting = _renew_all(place, waiting, headers)
            yield waiting.popleft()


def _renew_all(place: Place, old: deque[object_pb2.Download], headers: Headers) -> deque[object_pb2.Download]:
    """An erased object has no URL, and keeps its place."""
    answers = iter(request_urls(place, [found.object.path for found in old if found.url], headers))
    return deque(_renewed(place, found.object, next(answers)) if found.url else found for found in old)


def _renewed(place: Place, entry: object_pb2.Object, answer: Answer) -> object_pb2.Download:
    """Returns the new URL of an entry, if that is for the very same data."""
    try:
        found: object_pb2.Download = answer()
    except NotFoundError:
        raise changed(place, entry.path) from None
    if (found.object.physical_address, found.object.checksum) != (entry.physical_address, entry.checksum):
        raise changed(place, entry.path)
    return found


def changed(place: Place, path: str) -> ConflictError:
    """Returns the error for a version that is no longer at its path."""
    message = f"'{place.address(path)}' was replaced or deleted meanwhile: open it again, or read from a commit"
    return ConflictError(message, subject=path)


def _part(response: Response, start: int, end: int, size: int, path: str) -> Iterator[bytes]:
    """Yields what a response has of a range. A store that knows no ranges sends the whole object."""
    if response.status == 206:
        said, expected, position = response.headers.get("content-range"), f"bytes {start}-{end - 1}/{size}", start
    else:
        said, expected, position = response.headers.get("content-length", str(size)), str(size), 0
    if said != expected:
        raise CorruptError(f"the object store sent '{said}' of '{path}' in place of '{expected}'", subject=path)
    last = end if response.status == 206 else size
    for chunk in response.body():
        if position + len(chunk) > last:
            raise _MismatchError(f"the object store sent more of '{path}' than was asked for", subject=path)
        if wanted := chunk[max(start - position, 0) : end - position]:
            yield wanted
        position += len(chunk)
        if end <= position and end < last:
            return
