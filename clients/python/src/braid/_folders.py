"""Files and folders, up and down."""

import os
import stat
import threading
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from braid import _batches, _files, _listing, _saving, _states
from braid._batches import Outgoing, Staging
from braid._connection import INLINE, Place
from braid._download import Download, stream_urls
from braid._ignores import warn_of_unwanted
from braid._left_out import LeftOut
from braid._limit import Limit, weight_of
from braid._own_files import refuse_own
from braid._transaction import Transaction, stage
from braid._upload import Body, FileBody, Target
from braid.errors import InvalidArgumentError, NotFoundError, PermissionDeniedError
from braid.v1 import object_pb2

_Found = tuple[Path, str, os.stat_result]


@dataclass(frozen=True)
class Progress:
    """How many files and bytes an upload or a download has transferred, and how many it has to transfer in all."""

    files: int
    total_files: int
    bytes: int
    total_bytes: int


OnProgress = Callable[[Progress], object]
"""A function that receives the progress of an upload or a download, such as `print`."""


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

    def omit(self, size: int) -> None:
        """Takes a file out of the totals."""
        with self._lock:
            was = self.progress
            self.progress = Progress(was.files, was.total_files - 1, was.bytes, was.total_bytes - size)
        self.add()


def download(place: Place, path: str, local: Path, parallel: int | None, tell: OnProgress | None) -> Progress:
    """Saves an object as a file, or a directory's objects in a folder."""
    single = _object_at(place, path)
    if not single:
        return _download_directory(place, _listing.directory(path), local, parallel, tell)
    meter = _Meter(1, single.entry.size, tell)
    if local.is_dir():
        _saving.check_name(name := path.rpartition("/")[2], path)
        local /= name
    refuse_own(str(local))
    _saving.save(single, local, meter.add)
    meter.add(files=1)
    return meter.progress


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
    ref: Place, prefix: str, local: Path, parallel: int | None, tell: OnProgress | None
) -> Progress:
    folder, place = _saving.Folder(local, follows_links=False), _states.pin(ref, prefix)
    usage = _listing.measure_usage(place, prefix)
    if not usage.objects:
        raise NotFoundError(f"there is no object in '{ref.address(prefix)}'", subject=prefix)
    meter = _Meter(usage.objects, usage.bytes, tell)
    failures, limit = _saving.Failures(), Limit(place.connection, parallel)
    limited = limit.apply_to(place)

    def admitted(downloads: Iterator[object_pb2.Download]) -> Iterator[object_pb2.Download]:
        for found in downloads:
            path, is_admitted = found.object.path, False
            with failures.noting():
                is_admitted = (path == prefix and not found.object.size) or folder.admits(name_of(found), path)
            if is_admitted:
                yield found
            else:
                meter.omit(found.object.size)

    def name_of(found: object_pb2.Download) -> str:
        name = found.object.path[len(prefix) :]
        return name.removesuffix("/") if _is_marker(found.object) else name

    @failures.noting()
    def fetch(found: object_pb2.Download) -> None:
        file = local / name_of(found)
        if _is_marker(found.object):
            file.mkdir(parents=True, exist_ok=True)
        else:
            _saving.save(Download(limited, found.object, found.url, found.expires_at.seconds), file, meter.add)
        meter.add(files=1)

    downloads = admitted(stream_urls(place, prefix, INLINE + place.connection.cache_headers()))
    with limit.running(fetch, downloads, lambda found: weight_of(found.object.size)) as fetched:
        for _ in fetched:
            pass
    folder.warn_of_skipped()
    failures.raise_any()
    return meter.progress


def _is_marker(entry: object_pb2.Object) -> bool:
    return entry.path.endswith("/") and not entry.size


def upload(
    place: Place,
    local: Path,
    path: str,
    metadata: Mapping[str, str],
    transaction: Transaction | None,
    parallel: int | None,
    tell: OnProgress | None,
) -> Progress:
    """Stages a file, or the files of a folder."""
    selected = _selected(place, local, path, transaction or Transaction(place.connection))
    meter = _Meter(len(selected), sum(found.st_size for _, _, found in selected), tell)

    @contextmanager
    def open_body(file: Path, found: os.stat_result) -> Iterator[Body]:
        with file.open("rb") as content:
            yield FileBody(content, found, meter.add)

    files = [
        Outgoing(Target(name, _files.content_type_of(name), metadata), found.st_size, partial(open_body, file, found))
        for file, name, found in selected
    ]
    staging = Staging(
        transaction,
        stage_links=lambda links: stage(place, links, None),
        store_large=partial(_files.store, transaction=transaction),
        count_files=lambda count: meter.add(files=count),
    )
    _batches.upload_all(place, files, staging, parallel)
    return meter.progress


def _selected(place: Place, local: Path, path: str, changes: Transaction) -> list[_Found]:
    """Returns the files to upload, each with its path in the repository."""
    if not local.is_dir():
        refuse_own(str(local))
        if changes.is_directory(place, path):
            path = _listing.inside(path, local.name)
        return [(local, path, _checked(local, path))]
    left_out = LeftOut(local)
    files = list(_walk(local, "", left_out, ()))
    left_out.warn()
    if not files:
        raise NotFoundError(f"there is no file in '{local}', or .braidignore leaves out all", subject=str(local))
    warn_of_unwanted(local, [name for _, name, _ in files])
    return [(file, _listing.directory(path) + name, found) for file, name, found in files]


def _walk(folder: Path, prefix: str, left_out: LeftOut, around: tuple[Path, ...]) -> Iterator[_Found]:
    """Yields each file with its relative path. Links are followed; what cannot be uploaded is an error."""
    if (real := folder.resolve()) in around:
        raise InvalidArgumentError(f"'{folder}' is a link to a folder around it: remove it", subject=str(folder))
    for entry in sorted(folder.iterdir()):
        path, is_folder = prefix + entry.name, os.path.isdir(entry)
        if left_out.covers(path, is_folder):
            continue
        if is_folder:
            yield from _walk(entry, f"{path}/", left_out, (*around, real))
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
