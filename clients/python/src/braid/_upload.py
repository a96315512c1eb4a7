"""Puts data into the object store by presigned URLs. Nothing is staged until it is linked."""

import base64
import hashlib
import io
import os
import threading
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from typing import IO

from braid._connection import INLINE, INLINE_PREFIX, Connection, Place
from braid._http import BrokenError
from braid._new_names import check_new
from braid._parallel import in_order
from braid._retries import Retries
from braid._store import NeedsMd5Error, StaleUrlError, Tag, broken, refusal
from braid.errors import BraidError, ConflictError, UnavailableError
from braid.v1 import multipart_pb2, object_pb2

IN_PARTS_ABOVE = 64 << 20
# The most that a store takes in one request.
SINGLE_BYTES = 5 << 30
_PART_BYTES = 16 << 20
_PARTS = 10_000
_PARALLEL_PARTS = 4
_CHUNK_BYTES = 1 << 20


@dataclass(frozen=True)
class Target:
    """Where data goes, and on which condition. Generation 0 means that the path is free."""

    path: str
    content_type: str = ""
    metadata: Mapping[str, str] = field(default_factory=dict)
    if_generation: int | None = None
    # The path of the object that this is a copy of.
    source: str = ""

    def __post_init__(self) -> None:
        check_new(self.path, self.source)


class Body:
    """The content of a seekable file, which threads read in pieces. `sent` is told the size of each stored piece."""

    def __init__(self, file: IO[bytes], sent: Callable[[int], None] = lambda _: None) -> None:
        self.size = file.seek(0, io.SEEK_END)
        self._sent = sent
        self._file = file
        self._lock = threading.Lock()

    def read(self, start: int, length: int) -> bytes:
        with self._lock:
            self._file.seek(start)
            return self._file.read(length)

    def note_sent(self, size: int) -> None:
        self._sent(size)


class FileBody(Body):
    """The content of a file that others can write. Its upload fails if the file is no longer as it was `found`."""

    def __init__(self, file: IO[bytes], found: os.stat_result, sent: Callable[[int], None]) -> None:
        super().__init__(file, sent)
        self._stamp = _stamp_of(found)
        # A URL may have been signed for that size.
        self.size = found.st_size

    def read(self, start: int, length: int) -> bytes:
        data = super().read(start, length)
        self._check(is_whole=len(data) == length)
        return data

    def note_sent(self, size: int) -> None:
        super().note_sent(size)
        self._check(is_whole=True)

    def _check(self, is_whole: bool) -> None:
        name = self._file.name
        with suppress(FileNotFoundError):
            if is_whole and _stamp_of(os.stat(name)) == self._stamp:
                return
        raise ConflictError(f"'{name}' changed during its upload: upload it again", subject=name)


def _stamp_of(found: os.stat_result) -> tuple[int, int, int]:
    """A writer can set the time of modification back, but not that of the status."""
    return found.st_size, found.st_mtime_ns, found.st_ctime_ns


class _Piece:
    """A range of a body. Each iteration reads it anew, and leaves the MD5 of what it has read."""

    def __init__(self, body: Body, start: int, size: int) -> None:
        self.body, self.size, self._start = body, size, start
        self.md5 = hashlib.md5(usedforsecurity=False)

    def __iter__(self) -> Iterator[bytes]:
        self.md5 = hashlib.md5(usedforsecurity=False)
        for offset in range(0, self.size, _CHUNK_BYTES):
            chunk = self.body.read(self._start + offset, min(_CHUNK_BYTES, self.size - offset))
            self.md5.update(chunk)
            yield chunk


def create_uploads(place: Place, targets: Sequence[tuple[Target, int]]) -> Sequence[object_pb2.Upload]:
    """Returns a URL for each target and size."""
    request = object_pb2.CreateUploadsRequest(repository=place.repository, branch=place.reference)
    for target, size in targets:
        request.targets.add(path=target.path, content_type=target.content_type, size=size)
    return place.connection.rpc.call(request, object_pb2.CreateUploadsResponse, INLINE).uploads


def put(place: Place, target: Target, body: Body, upload: object_pb2.Upload | None = None) -> object_pb2.Link:
    """Puts the body in one request, and returns the link that would stage it."""
    piece, retries = _Piece(body, 0, body.size), Retries(place.connection.attempts)
    while True:
        upload = upload or create_uploads(place, [(target, body.size)])[0]
        if upload.physical_address == INLINE_PREFIX:
            intent = INLINE_PREFIX + base64.b64encode(b"".join(piece)).decode()
            checksum = piece.md5.hexdigest()
            body.note_sent(body.size)
            break
        try:
            intent = upload.intent
            checksum = _put(place.connection, upload, upload.physical_address, target.path, piece, retries)
            break
        except StaleUrlError as error:
            # Also after a lost response, which leaves the address taken.
            retries.allow_renewal(error)
            upload = None
    return object_pb2.Link(
        path=target.path,
        intent=intent,
        checksum=checksum,
        size=body.size,
        content_type=target.content_type,
        metadata=target.metadata,
        if_generation=target.if_generation,
    )


@dataclass(frozen=True)
class Parts:
    """A multipart upload that is not staged yet."""

    connection: Connection
    request: multipart_pb2.CompleteMultipartUploadRequest

    def stage(self) -> None:
        self.connection.rpc.call(self.request, object_pb2.Object)

    def assemble(self) -> object_pb2.Link:
        """Returns the link that would stage it."""
        request = multipart_pb2.AssembleMultipartUploadRequest(upload=self.request.upload, parts=self.request.parts)
        link = self.connection.rpc.call(request, object_pb2.Link)
        if self.request.HasField("if_generation"):
            link.if_generation = self.request.if_generation
        return link

    def abort(self) -> None:
        # If this fails, the server aborts the upload later.
        with suppress(BraidError):
            abort = multipart_pb2.AbortMultipartUploadRequest(upload=self.request.upload)
            self.connection.rpc.call(abort, multipart_pb2.AbortMultipartUploadResponse)


@contextmanager
def put_in_parts(place: Place, target: Target, body: Body) -> Iterator[Parts]:
    """Puts the body as a multipart upload, which is aborted if that or the `with` block fails."""
    rpc, where = place.connection.rpc, {"repository": place.repository, "branch": place.reference, "path": target.path}
    create = multipart_pb2.CreateMultipartUploadRequest(
        content_type=target.content_type, metadata=target.metadata, **where
    )
    begun = rpc.call(create, multipart_pb2.MultipartUpload)
    upload = multipart_pb2.UploadAddress(upload_id=begun.upload_id, **where)
    length = max(_PART_BYTES, -(-body.size // _PARTS))

    def put_part(start: int) -> multipart_pb2.CompletedPart:
        piece, retries = _Piece(body, start, min(length, body.size - start)), Retries(place.connection.attempts)
        request = multipart_pb2.PresignPartsRequest(upload=upload)
        part = request.parts.add(number=start // length + 1, size=piece.size)
        while True:
            (to,) = rpc.call(request, multipart_pb2.PresignPartsResponse).parts
            try:
                tag = _put(place.connection, to, begun.physical_address, target.path, piece, retries)
                return multipart_pb2.CompletedPart(number=part.number, etag=tag)
            except StaleUrlError as error:
                retries.allow_renewal(error)

    complete = multipart_pb2.CompleteMultipartUploadRequest(upload=upload, if_generation=target.if_generation)
    parts = Parts(place.connection, complete)
    try:
        complete.parts.extend(list(in_order(put_part, range(0, body.size, length), _PARALLEL_PARTS)))
        yield parts
    except BaseException:
        parts.abort()
        raise


def _put(
    connection: Connection,
    to: object_pb2.Upload | multipart_pb2.PartUpload,
    address: str,
    path: str,
    piece: _Piece,
    retries: Retries,
) -> str:
    """Puts a piece to one URL, and returns the store's entity tag."""
    headers = {name.lower(): value for name, value in to.headers.items()} | {"content-length": str(piece.size)}
    while True:
        try:
            tag = _put_once(connection, to.url, headers, address, path, piece)
        except StaleUrlError:
            raise
        except BraidError as error:
            if isinstance(error, NeedsMd5Error) and "content-md5" not in headers:
                for _ in piece:
                    pass
                headers["content-md5"] = base64.b64encode(piece.md5.digest()).decode()
            else:
                retries.wait_after(error)
        else:
            piece.body.note_sent(piece.size)
            return tag


def _put_once(
    connection: Connection, url: str, headers: Mapping[str, str], address: str, path: str, piece: _Piece
) -> str:
    try:
        response = connection.http.request("PUT", url, headers, piece)
        if response.status >= 300:
            raise refusal(response, path)
        b"".join(response.body())
    except BrokenError as cause:
        raise broken(url, path, cause) from None
    tag = Tag.of(response.headers, address)
    if not tag.text:
        raise BraidError(f"the object store returned no entity tag for '{path}'", subject=path)
    if tag.is_md5(tag.text) and tag.text.lower() != piece.md5.hexdigest():
        message = f"the stored data of '{path}' differs from what was sent: its entity tag is '{tag.text}'"
        raise UnavailableError(message, code="upload_mismatch", subject=path, retryable=True)
    return tag.text
