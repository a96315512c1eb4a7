"""The file of a large download, which a later run can go on with. The Rust client writes the same file.

After the object's bytes it has a CRC-32 for each block, and then a title that names the object. Nothing is synced: a
block counts only if its bytes have its CRC.
"""

import hashlib
import os
import re
import stat
import sys
import time
import zlib
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import IO

from braid.v1 import object_pb2

_BLOCK_BYTES = 1 << 20
_CRC_BYTES = 4
_DAY_SECONDS = 24 * 3600
_ABANDONED_AFTER_SECONDS = 7 * _DAY_SECONDS
_NAME = re.compile(r"\.braid-[0-9a-fA-F]{16}\.part")


def locate_unfinished(file: Path) -> Path:
    digest = hashlib.md5(os.fsencode(file.name), usedforsecurity=False).hexdigest()
    return file.with_name(f".braid-{digest[:16]}.part")


def open_locked(unfinished: Path, creates: bool = True) -> IO[bytes] | None:
    """Returns the file, unless another download has it, or it is not a plain file of this user."""
    if sys.platform == "win32":
        return None
    import fcntl

    # The name is predictable, so another user of the folder may have put a symlink or a pipe there.
    flags = os.O_RDWR | os.O_NOFOLLOW | os.O_NONBLOCK
    is_new = creates and not os.path.lexists(unfinished)
    try:
        descriptor = os.open(unfinished, flags | (os.O_CREAT | os.O_EXCL if is_new else 0), 0o666)
    except OSError:
        return None
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        found = os.fstat(descriptor)
        is_own = is_new or (stat.S_ISREG(found.st_mode) and found.st_nlink == 1 and found.st_uid == os.geteuid())
        # The download that had the lock may have given this very file its final name.
        if is_own and os.path.samestat(found, unfinished.lstat()):
            return open(descriptor, "r+b")
    except (BlockingIOError, FileNotFoundError):
        pass
    except OSError:
        # The file system has no locks.
        if is_new:
            unfinished.unlink(missing_ok=True)
    os.close(descriptor)
    return None


def remove_abandoned(folder: Path) -> None:
    """Deletes the unfinished downloads that nobody has written to for a week."""
    _remove_abandoned_once(folder.absolute(), int(time.time() // _DAY_SECONDS))


@lru_cache(maxsize=1024)
def _remove_abandoned_once(folder: Path, _day: int) -> None:
    """The cache keeps a download of many files from listing their folder for each."""
    with suppress(OSError):
        for file in [folder / name for name in os.listdir(folder) if _NAME.fullmatch(name)]:
            is_old = time.time() - file.lstat().st_ctime > _ABANDONED_AFTER_SECONDS
            if is_old and (locked := open_locked(file, creates=False)):
                with locked:
                    file.unlink()


class BlockRecord:
    """The blocks that a file has of an object, whose data the store sends with `etag`."""

    def __init__(self, file: IO[bytes], entry: object_pb2.Object, etag: str) -> None:
        self._file, self._size = file, entry.size
        self._title = f"braid download 1\n{entry.size}\n{entry.checksum}\n{etag}\n{entry.physical_address}".encode()
        self._starts = range(0, entry.size, _BLOCK_BYTES)
        self._title_start = entry.size + len(self._starts) * _CRC_BYTES

    def reset(self) -> None:
        """Replaces whatever the file has with a record without blocks."""
        # On ext4, a file that was truncated to nothing is flushed when it is closed.
        if self._file.seek(0, os.SEEK_END):
            self._file.truncate(0)
        self._write_at(self._title_start, self._title)

    def has_title(self) -> bool:
        return self._read_at(self._title_start, len(self._title) + 1) == self._title

    def find_gaps(self) -> list[range]:
        """Returns the bytes of the missing and the damaged blocks."""
        gaps: list[range] = []
        for start in self._starts:
            recorded = int.from_bytes(self._read_at(self._locate_crc(start), _CRC_BYTES))
            if not recorded or zlib.crc32(self._read_block(start)) != recorded:
                first = gaps.pop().start if gaps and gaps[-1].stop == start else start
                gaps.append(range(first, self._find_end(start)))
        return gaps

    def write(self, position: int, chunks: Iterable[bytes]) -> Iterator[int]:
        """Writes data that begins with a block, and yields the size of each chunk."""
        crc = 0
        for chunk in chunks:
            rest = memoryview(chunk)
            while rest:
                end = self._find_end(position)
                piece, rest = rest[: end - position], rest[end - position :]
                self._write_at(position, piece)
                crc = zlib.crc32(piece, crc)
                position += len(piece)
                if position == end:
                    self._write_at(self._locate_crc(end - 1), crc.to_bytes(_CRC_BYTES))
                    crc = 0
            yield len(chunk)

    def read_blocks(self) -> Iterator[bytes]:
        return map(self._read_block, self._starts)

    def _read_block(self, start: int) -> bytes:
        return self._read_at(start, self._find_end(start) - start)

    def _find_end(self, position: int) -> int:
        return min(position - position % _BLOCK_BYTES + _BLOCK_BYTES, self._size)

    def _locate_crc(self, position: int) -> int:
        return self._size + position // _BLOCK_BYTES * _CRC_BYTES

    def _read_at(self, position: int, length: int) -> bytes:
        self._file.seek(position)
        return self._file.read(length)

    def _write_at(self, position: int, data: bytes | memoryview) -> None:
        self._file.seek(position)
        self._file.write(data)
        self._file.flush()
