"""Braid's own files, which no transfer reads or writes as data. The local path decides, and never an object's name."""

import os
import re
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from braid.errors import InvalidArgumentError

LINK_FILE = ".lakefs_ref.yaml"
HELD_BACK_FILE = ".braid-held-back"

# The ends of absolute paths.
_ENDS = {
    "the link file of a working copy": f"(?ai:{re.escape(LINK_FILE)})",
    "the selection of a working copy": r"(?ai:\.braid-selection)",
    "an unfinished download": r"\.braid-[0-9a-fA-F]{16}\.part",
    "a list of files that are held back": f"(?ai:{re.escape(HELD_BACK_FILE)})",
    "the index of a working copy": "braid/working-copies/[0-9a-fA-F]{64}",
    "a part of the cache of working copies": "braid/cached-files/[0-9a-fA-F]{64}",
    "the session of a login": "braid/sessions/[0-9a-fA-F]{32}",
}
_END = re.compile("/(?:" + "|".join(f"({end})" for end in _ENDS.values()) + r")\Z")
_FORMAT_FILE, _FORMAT = "FORMAT", b"braid data folder\n"
_DATA_FOLDER = "a server's data folder"
_WORKING_COPY = "another working copy"


class Own(NamedTuple):
    """The outermost own entry of a path. `is_folder` tells the folders of others from entries with an own name."""

    entry: str
    what: str
    is_folder: bool


def unfinished_beside(file: Path) -> Path:
    """Returns a new name under which a file is written until it is whole."""
    return file.with_name(f".braid-{os.urandom(8).hex()}.part")


def refuse_own(path: str) -> None:
    """Refuses a file or a folder that a transfer is given by name."""
    if own := _by_name(path, os.path.abspath(path)) or _by_real_path(path, path):
        verb = "is or lies in" if own.is_folder else "is"
        message = f"'{path}' {verb} {own.what}, which Braid never transfers: choose another path"
        raise InvalidArgumentError(message, subject=path)


class OwnFiles:
    """The own files below the folder of a transfer. Each folder is judged once, so a download cannot trip itself up."""

    def __init__(self, root: Path) -> None:
        refuse_own(str(root))
        self._root = root.resolve().as_posix().rstrip("/")
        self._folders: dict[str, Own | None] = {"": None}

    def find(self, path: str, may_be_folder: bool, follows_link: bool = True) -> Own | None:
        """Takes a relative path with slashes."""
        if may_be_folder:
            return self._in_folder(path)
        local = f"{self._root}/{path}"
        own = self._in_folder(path.rpartition("/")[0]) or _by_name(path, local)
        return own or (_by_real_path(path, local) if follows_link and os.path.islink(local) else None)

    def _in_folder(self, path: str) -> Own | None:
        if path not in self._folders:
            self._folders[path] = self.find(path, may_be_folder=False) or self._by_content(path)
        return self._folders[path]

    def _by_content(self, path: str) -> Own | None:
        local = f"{self._root}/{path}"
        if _is_data_folder(local):
            return Own(path, _DATA_FOLDER, True)
        link_file = f"{local}/{LINK_FILE}"
        is_linked = os.path.lexists(link_file) and (os.path.islink(link_file) or not os.path.isdir(link_file))
        return Own(path, _WORKING_COPY, True) if is_linked else None


def _by_name(entry: str, absolute: str) -> Own | None:
    found = _END.search(absolute.replace(os.sep, "/"))
    return Own(entry, list(_ENDS)[found.lastindex - 1], False) if found and found.lastindex else None


def _by_real_path(entry: str, local: str) -> Own | None:
    real = Path(os.path.realpath(local))
    if any(_is_data_folder(str(folder)) for folder in (real, *real.parents)):
        return Own(entry, _DATA_FOLDER, True)
    return _by_name(entry, str(real))


def _is_data_folder(folder: str) -> bool:
    mark = os.path.join(folder, _FORMAT_FILE)
    # Reading a named pipe would wait for a writer.
    if os.path.isfile(mark):
        with suppress(OSError), open(mark, "rb") as file:
            return file.read(len(_FORMAT)) == _FORMAT
    return False
