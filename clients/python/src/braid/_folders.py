"""Files and folders, up and down."""

import itertools
import os
import stat
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import IO

from braid import _batches, _files, _listing, _upload
from braid._connection import INLINE, Place
from braid._download import WHOLE_BYTES, Download, stream_urls
from braid._erased import ErasedFiles
from braid._ignores import Ignores, warn_of_unwanted
from braid._limit import MULTIPART_BYTES, Limit, weight_of
from braid._transaction import Transaction
from braid._upload import Body, Target
from braid._warnings import held_in, warn
from braid.errors import ConflictError, InvalidArgumentError, NotFoundError, PermissionDeniedError
from braid.v1 import object_pb2

_Found = tuple[Path, str, os.stat_result]


@dataclass(frozen=True)
class Progress:
    """What a transfer has done, and its totals."""

    files: int
    total_files: int
    bytes: int
    total_bytes: int


OnProgress = Callable[[Progress], object]


class _Meter:
    """Adds up what threads report, and tells it one call at a time."""

    def __init__(self, files: int, size: int, tell: OnProgress | None) -> None:
        self.progress = Progress(0, files, 0, size)
        self._tell = tell
        self._lock = threading.Lock()

    def add(self, size: int = 0, files: int = 0) -> None:
        with self._lock:
            was = self.progress
            self.progress = Progress(was.files + files, was.total_files, was.bytes + size, was.total_bytes)
            if self._tell:
                self._tell(self.progress)


def download(place: Place, path: str, local: Path, parallel: int | None, tell: OnProgress | None) -> Progress:
    """Saves an object as a file, or a directory's objects in a folder."""
    single = _object_at(place, path)
    if not single:
        return _download_directory(place, _listing.directory(path), local, parallel, tell)
    meter = _Meter(1, single.entry.size, tell)
    save(single, file_in(local, path.rpartition("/")[2], path) if local.is_dir() else local, meter.add)
    meter.add(files=1)
    return meter.progress


def save(source: Download, file: Path, received: Callable[[int], object]) -> None:
    """Writes an object to a file, which appears once all of it has been verified."""
    unfinished = file.with_name(f".braid-{os.urandom(8).hex()}.part")
    try:
        with _created(unfinished) as output:
            _write(source, output, received)
        unfinished.replace(file)
    except BaseException:
        with suppress(OSError):
            unfinished.unlink()
        raise


def _created(file: Path) -> IO[bytes]:
    try:
        return file.open("xb")
    except (FileNotFoundError, NotADirectoryError):
        file.parent.mkdir(parents=True, exist_ok=True)
        return file.open("xb")


def save_through(source: Download, file: Path, received: Callable[[int], object]) -> None:
    """Like `save`, but writes to the target of a link, and into a pipe or a device."""
    if file.exists() and not file.is_file():
        with file.open("wb") as output:
            _write(source, output, received)
    else:
        save(source, file.resolve(), received)


def _write(source: Download, output: IO[bytes], received: Callable[[int], object]) -> None:
    size = source.entry.size
    for chunk in [source.read()] if size <= WHOLE_BYTES else source.chunks(0, size):
        output.write(chunk)
        received(len(chunk))


def _object_at(place: Place, path: str) -> Download | None:
    try:
        return None if path == _listing.directory(path) else Download.of(place, path)
    except NotFoundError as error:
        if error.code != "object_not_found":
            raise
        return None
    except PermissionDeniedError:
        if not _listing.is_visible_directory(place, path):
            raise
        return None


def _download_directory(
    place: Place, prefix: str, folder: Path, parallel: int | None, tell: OnProgress | None
) -> Progress:
    request = object_pb2.GetUsageRequest(repository=place.repository, reference=place.reference, prefix=prefix)
    usage = place.connection.rpc.call(request, object_pb2.Usage)
    if not usage.objects:
        raise NotFoundError(f"there is no object in '{place.address(prefix)}'", subject=prefix)
    meter = _Meter(usage.objects, usage.bytes, tell)
    erased, limit = ErasedFiles(), Limit(place, parallel)

    @erased.noting()
    def fetch(found: object_pb2.Download) -> None:
        path = found.object.path
        name = path[len(prefix) :]
        if path.endswith("/") and not found.object.size:
            (file_in(folder, name[:-1], path) if name else folder).mkdir(parents=True, exist_ok=True)
        else:
            source = Download(limit.place, found.object, found.url, found.expires_at.seconds)
            save(source, file_in(folder, name, path), meter.add)
        meter.add(files=1)

    downloads = stream_urls(place, prefix, INLINE + place.connection.cache_headers())
    with limit.running(fetch, downloads, lambda found: weight_of(found.object.size)) as fetched:
        for _ in fetched:
            pass
    erased.raise_any()
    return meter.progress


def file_in(folder: Path, name: str, path: str) -> Path:
    """Returns the file for a relative path. No path leads out of the folder, or to the file of another path."""
    parts = name.split("/")
    if any(part in ("", ".", "..") or "\0" in part or Path(part).name != part for part in parts):
        raise InvalidArgumentError(f"'{path}' cannot be the name of a file: move it, or read it", subject=path)
    return folder.joinpath(*parts)


@dataclass(frozen=True)
class _File:
    local: Path
    target: Target
    found: os.stat_result

    def check_unchanged(self) -> None:
        now = self.local.stat()
        if (now.st_size, now.st_mtime_ns) != (self.found.st_size, self.found.st_mtime_ns):
            raise ConflictError(f"'{self.local}' changed during its upload: upload it again", subject=str(self.local))


# A file that is sent in parts has no URL yet.
_Job = tuple[_File, object_pb2.Upload | None]


def upload(
    place: Place,
    local: Path,
    path: str,
    metadata: Mapping[str, str],
    transaction: Transaction | None,
    parallel: int | None,
    tell: OnProgress | None,
) -> Progress:
    """Stages a file, or the files of a folder. Small ones get their URLs, and are staged, in batches."""
    files = [
        _File(file, Target(name, _files.content_type_of(name), metadata), found)
        for file, name, found in _selected(place, local, path, transaction or Transaction(place.connection))
    ]
    meter = _Meter(len(files), sum(file.found.st_size for file in files), tell)

    limit = Limit(place, parallel)
    warnings: list[str] = []

    def put(job: _Job) -> object_pb2.Link | None:
        file, to = job
        file.check_unchanged()
        with file.local.open("rb") as content:
            body = Body(content, meter.add)
            if to is None:
                with held_in(warnings):
                    _files.store(limit.place, file.target, body, transaction, file.check_unchanged)
                meter.add(files=1)
                return None
            link = _upload.put(limit.place, file.target, body, to)
        file.check_unchanged()
        return link

    def weight(job: _Job) -> int:
        file, to = job
        return MULTIPART_BYTES if to is None else weight_of(file.found.st_size)

    # Large files come first, because they take longest.
    large = [(file, None) for file in files if file.found.st_size > _upload.IN_PARTS_ABOVE]
    small = [file for file in files if file.found.st_size <= _upload.IN_PARTS_ABOVE]
    uploads = _batches.uploads(place, [(file.target, file.found.st_size) for file in small])
    jobs: Iterator[_Job] = itertools.chain(large, zip(small, uploads, strict=True))
    with limit.running(put, jobs, weight) as links:
        _batches.stage_all(place, filter(None, links), transaction, lambda count: meter.add(files=count))
    for warning in warnings:
        warn(warning)
    return meter.progress


def _selected(place: Place, local: Path, path: str, changes: Transaction) -> list[_Found]:
    """Returns the files to upload, each with its path in the repository."""
    if not local.is_dir():
        if changes.is_directory(place, path):
            path = _listing.inside(path, local.name)
        return [(local, path, _checked(local, path))]
    files = list(_walk(local, "", Ignores(local), ()))
    if not files:
        raise NotFoundError(f"there is no file in '{local}', or .braidignore leaves out all", subject=str(local))
    warn_of_unwanted(local, [name for _, name, _ in files])
    return [(file, _listing.directory(path) + name, found) for file, name, found in files]


def _walk(folder: Path, prefix: str, ignores: Ignores, around: tuple[Path, ...]) -> Iterator[_Found]:
    """Yields each file with its relative path. Links are followed; what cannot be uploaded is an error."""
    if (real := folder.resolve()) in around:
        raise InvalidArgumentError(f"'{folder}' is a link to a folder around it: remove it", subject=str(folder))
    for entry in sorted(folder.iterdir()):
        path, is_folder = prefix + entry.name, os.path.isdir(entry)
        if ignores.leaves_out(path, is_folder):
            continue
        if is_folder:
            yield from _walk(entry, f"{path}/", ignores, (*around, real))
        else:
            yield entry, path, _checked(entry, path)


def _checked(file: Path, path: str) -> os.stat_result:
    found = file.stat()
    try:
        path.encode()
    except UnicodeEncodeError:
        raise InvalidArgumentError(f"the name of {str(file)!r} is not UTF-8: rename it") from None
    if not stat.S_ISREG(found.st_mode):
        raise InvalidArgumentError(f"'{file}' is neither a file nor a folder: move it away", subject=str(file))
    return found
