"""Pairs the local files of a `put` with their destinations, without those that `.braidignore` files leave out."""

import os
import re
from glob import has_magic
from pathlib import Path
from typing import Any

from fsspec.implementations.local import make_path_posix
from fsspec.spec import AbstractFileSystem

from braid._ignores import Ignores, warn_of_unwanted
from braid.errors import NotFoundError

Pair = tuple[str, str]


class _Rehearsal:
    """Stands in for the file system in fsspec's own `put`, and so learns where that would put each file."""

    def __init__(self, fs: Any) -> None:
        self.pairs: list[Pair] = []
        self._fs = fs

    def put_file(self, lpath: str, rpath: str, **_: Any) -> None:
        self.pairs.append((lpath, rpath))

    def __getattr__(self, name: str) -> Any:
        return getattr(self._fs, name)


def pairs_of(
    fs: Any, source: str | list[str], destination: str | list[str], recursive: bool, maxdepth: int | None
) -> list[Pair]:
    """A file that is named itself is never left out, as in the command line."""
    rehearsal = _Rehearsal(fs)
    AbstractFileSystem.put(rehearsal, source, destination, recursive, maxdepth=maxdepth)
    if isinstance(source, list) and isinstance(destination, list):
        return rehearsal.pairs
    sources = [make_path_posix(each) for each in ([source] if isinstance(source, str) else source)]
    pairs, named = rehearsal.pairs, {each.rstrip("/") for each in sources}
    folders = sorted({folder for each in sources if (folder := _folder_of(each))})
    for folder in folders:
        ignores = Ignores(Path(folder))
        pairs = [pair for pair in pairs if pair[0] in named or not _is_left_out(ignores, folder, pair[0])]
    if rehearsal.pairs and not pairs:
        raise NotFoundError(f".braidignore leaves out all that matches '{source}'", subject=str(source))
    files = [file for file, _ in pairs if file not in named and not os.path.isdir(file)]
    for folder in folders:
        warn_of_unwanted(Path(folder), [file[len(folder) :] for file in files if file.startswith(folder)])
    return pairs


def _folder_of(source: str) -> str | None:
    """Returns the uploaded folder with its slash. That of a pattern is the one before its first wildcard."""
    if has_magic(source):
        return re.split(r"[*?\[]", source)[0].rpartition("/")[0] + "/"
    return source.rstrip("/") + "/" if os.path.isdir(source) else None


def _is_left_out(ignores: Ignores, folder: str, local: str) -> bool:
    inside = local[len(folder) :].rstrip("/") if local.startswith(folder) else ""
    return bool(inside) and ignores.leaves_out(inside, os.path.isdir(local))
