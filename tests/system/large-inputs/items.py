"""The sizes, names and contents of the items, and their comparison.

Variables:
    ITEMS  the number of items, by default 20,000. With fewer, whole streams fit into buffers, and the tests find less.
"""

import hashlib
import os
import shutil
import tempfile
from contextlib import contextmanager
from itertools import zip_longest
from pathlib import Path

from harness import MIB, setting

ITEMS = int(setting("ITEMS", 20_000))
# For items that take a request each: more than the largest page.
PAGED = min(ITEMS, 1_100)
# For methods that make requests for each file, one after the other: more than any of their batches.
SERIAL = min(ITEMS, 300)

# Names are long, so that even a stream of paths does not fit into the windows and buffers on its way to the reader.
DATA = f"data-{'d' * 235}/"
NAMES = [f"{number:05}-{'n' * 234}" for number in range(ITEMS)]
PATHS = [DATA + name for name in NAMES]

# Objects are copies of a few seeds, each of which exists inline and in the bucket.
SEEDS = 53
INLINE_BYTES = 64


def seed_of(number):
    """Most objects are inline, which is quicker. The first are not, so that all transfers after a pause need URLs."""
    return number % SEEDS + (SEEDS if number < 800 or number % 100 == 99 else 0)


def content_of_seed(version, seed):
    return f"{version} {seed}\n".encode() * (1 if seed < SEEDS else INLINE_BYTES)


def content_of(version, number):
    return content_of_seed(version, seed_of(number))


def files_of(version, count=ITEMS):
    return {NAMES[number]: content_of(version, number) for number in range(count)}


def checksums_of(version, directory=DATA, count=ITEMS):
    """Returns the path and the checksum of each object, in order."""
    return [(directory + name, hashlib.md5(data).hexdigest()) for name, data in files_of(version, count).items()]


@contextmanager
def make_scratch():
    """Yields a temporary folder, in memory if there is room: a disk can take a minute to delete 20,000 files."""
    has_room = os.path.isdir("/dev/shm") and shutil.disk_usage("/dev/shm").free > 1024 * MIB
    with tempfile.TemporaryDirectory(prefix="braid-files-", dir="/dev/shm" if has_room else None) as folder:
        yield Path(folder)


def write_files(folder, files):
    folder.mkdir(parents=True, exist_ok=True)
    for name, data in files.items():
        (folder / name).write_bytes(data)
    return folder


def read_files(folder):
    """Returns the files of a flat folder, without those of a working copy."""
    return {name: (folder / name).read_bytes() for name in os.listdir(folder) if not name.startswith(".lakefs")}


def assert_same(found, expected):
    """Compares two sequences or two mappings. pytest would take minutes to explain a difference of this size."""
    found, expected = (sorted(it.items()) if isinstance(it, dict) else list(it) for it in (found, expected))
    for number, (one, other) in enumerate(zip_longest(found, expected)):
        if one != other:
            counts = f"{len(found)} items were found, and {len(expected)} expected"
            raise AssertionError(f"{counts}; item {number} is {one!r} in place of {other!r}")
