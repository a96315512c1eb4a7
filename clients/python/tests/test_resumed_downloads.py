"""A large download goes on where it stopped."""

import fcntl
import os
import zlib

import pytest
from lakes import data, files_in

import braid
from braid import _download, _unfinished

MIB = 1 << 20
SIZE = 9 * MIB + 1
CONTENT = data(SIZE)
# The name for the file `abc`, as the Rust client derives it.
UNFINISHED = ".braid-900150983cd24fb0.part"


class StopError(Exception):
    pass


def stop(progress):
    if progress.bytes >= 4 * MIB:
        raise StopError


@pytest.fixture
def folder(main, tmp_path):
    """A folder in which the download of `abc` has stopped in its fifth block."""
    main.write("abc", CONTENT)
    with pytest.raises(StopError):
        main.download("abc", tmp_path / "to" / "abc", progress=stop)
    assert os.listdir(tmp_path / "to") == [UNFINISHED]
    return tmp_path / "to"


@pytest.fixture
def fetched(folder, monkeypatch):
    """The ranges that are downloaded from now on."""
    ranges, chunks = [], _download.Download.chunks
    monkeypatch.setattr(_download.Download, "chunks", lambda self, *ends: ranges.append(ends) or chunks(self, *ends))
    return ranges


def overwrite(file, position, content):
    with file.open("r+b") as opened:
        opened.seek(position)
        opened.write(content)


def test_only_missing_and_damaged_blocks_are_fetched(main, folder, fetched):
    entry = _download.Download.of(main._place, "abc").entry
    crcs = b"".join(zlib.crc32(CONTENT[block * MIB : (block + 1) * MIB]).to_bytes(4) for block in range(4))
    title = f"braid download 1\n{SIZE}\n{entry.checksum}\n{entry.checksum}\n{entry.physical_address}"
    assert (folder / UNFINISHED).read_bytes()[SIZE:] == crcs + bytes(6 * 4) + title.encode()
    overwrite(folder / UNFINISHED, MIB + 5, bytes(100))
    assert main.download("abc", folder).bytes == SIZE
    assert files_in(folder) == {"abc": CONTENT}
    assert fetched == [(MIB, 2 * MIB), (4 * MIB, SIZE)]


def test_a_wrong_block_with_its_crc_starts_the_download_again(main, folder, fetched):
    overwrite(folder / UNFINISHED, 0, bytes(MIB))
    overwrite(folder / UNFINISHED, SIZE, zlib.crc32(bytes(MIB)).to_bytes(4))
    assert main.download("abc", folder).bytes == SIZE
    assert files_in(folder) == {"abc": CONTENT}
    assert fetched == [(4 * MIB, SIZE), (0, SIZE)]


def test_the_blocks_of_another_version_are_dropped(fs, root, main, folder, fetched):
    main.write("abc", other := data(SIZE, 1))
    fs.get_file(f"{root}/abc", folder / "abc")
    assert files_in(folder) == {"abc": other}
    assert fetched == [(0, SIZE)]


def test_a_lost_connection_keeps_the_file_and_damaged_data_does_not(lake, repository, folder):
    main = lake.client(attempts=1).repository(repository.name).branch("main")
    lake.faults(slow_down=1)
    with pytest.raises(braid.UnavailableError):
        main.download("abc", folder)
    assert os.listdir(folder) == [UNFINISHED]
    lake.faults(flipped_bit=1)
    with pytest.raises(braid.CorruptError):
        main.download("abc", folder)
    assert os.listdir(folder) == []


def test_a_file_that_is_in_use_or_a_link_is_left_alone(main, folder):
    unfinished, other = folder / UNFINISHED, folder / "other"
    before = unfinished.read_bytes()
    with unfinished.open("rb") as used:
        fcntl.flock(used, fcntl.LOCK_EX)
        main.download("abc", folder)
    unfinished.rename(other)
    for link in (unfinished.symlink_to, unfinished.hardlink_to):
        link(other)
        main.download("abc", folder)
        unfinished.unlink()
    assert files_in(folder) == {"abc": CONTENT, "other": before}


def test_only_old_files_that_nobody_uses_are_removed(main, folder, monkeypatch):
    _unfinished._remove_abandoned_once.cache_clear()
    main.download("abc", folder / "young")
    assert UNFINISHED in os.listdir(folder)
    _unfinished._remove_abandoned_once.cache_clear()
    monkeypatch.setattr(_unfinished, "_ABANDONED_AFTER_SECONDS", -1)
    main.download("abc", folder / "old")
    assert sorted(os.listdir(folder)) == ["old", "young"]
