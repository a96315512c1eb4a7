"""Pairs the local files of a `put` with their destinations, without those that an upload leaves out, and sends them."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from glob import has_magic
from pathlib import Path
from typing import Any

from fsspec.implementations.local import LocalFileSystem, make_path_posix

from braid import _writes
from braid._batches import Outgoing
from braid._fs_arguments import as_parallel
from braid._fs_callbacks import TransferCallbacks
from braid._fs_listing import has_slash, listed
from braid._fs_places import folder_of_pattern, place_below, place_flat, place_matches
from braid._fs_writing import target_of
from braid._ignores import warn_of_unwanted
from braid._left_out import LeftOut
from braid._own_files import refuse_own
from braid._upload import Body, FileBody
from braid.errors import NotFoundError

Pair = tuple[str, str]


def pairs_of(
    fs: Any, source: str | list[str], destination: str | list[str], recursive: bool, maxdepth: int | None
) -> list[Pair]:
    sources = [make_path_posix(each) for each in listed(source)]
    is_paired = isinstance(source, list) and isinstance(destination, list)
    for each in sources:
        if is_paired or not has_magic(each):
            refuse_own(each)
    if is_paired:
        return list(zip(source, destination, strict=False))
    names: list[str] = LocalFileSystem().expand_path(sources, recursive=recursive, maxdepth=maxdepth)
    if isinstance(source, str) and (not recursive or maxdepth is not None):
        names = [name for name in names if not os.path.isdir(name)]
    if not names:
        return []
    if not (kept := _kept(sources, names)):
        raise NotFoundError(f".braidignore leaves out all that matches '{source}'", subject=str(source))
    if isinstance(source, list):
        names = kept
    root = sources[0].rstrip("/")
    if isinstance(source, list) or isinstance(destination, list):
        places = place_flat(names, destination, os.path.isdir)
    elif has_magic(root):
        places = place_matches(root, names, destination)
    else:
        goes_inside = not has_slash(sources[0]) and (has_slash(destination) or fs.isdir(destination))
        places = place_below(root.rpartition("/")[0] if goes_inside else root, names, destination)
    wanted = set(kept)
    return [pair for pair in zip(names, places, strict=True) if pair[0] in wanted]


def put_all(fs: Any, pairs: list[Pair], callback: Any, mode: str = "overwrite", **options: Any) -> None:
    """Uploads files, and folders that are empty. It refuses wrong names and missing files before anything is sent."""
    callbacks = TransferCallbacks(callback, len(pairs))

    @contextmanager
    def open_body(local: str, name: str) -> Iterator[Body]:
        with open(local, "rb") as content:
            found = os.fstat(content.fileno())
            with callbacks.branch(local, name, found.st_size) as count_bytes:
                yield FileBody(content, found, count_bytes)

    files, folders = [], []
    for local, name in pairs:
        refuse_own(local)
        if os.path.isdir(local):
            folders.append((local, name))
        else:
            target = target_of(at := fs._locate(name), mode, **options)
            files.append((at, Outgoing(target, os.path.getsize(local), partial(open_body, local, name))))
    _writes.make_directories([(fs._locate(name), "") for local, name in folders if not os.listdir(local)], True)
    for local, name in folders:
        with callbacks.branch(local, name, None):
            callbacks.count_files()
    _writes.create_files(files, as_parallel(options), callbacks.count_files)


def _kept(sources: list[str], names: list[str]) -> list[str]:
    """A file that is named itself is never ignored."""
    named = {each.rstrip("/") for each in sources}
    folders = sorted({folder for each in sources if (folder := _folder_of(each))})
    for folder in folders:
        left_out = LeftOut(Path(folder))
        names = [name for name in names if name in named or not _is_left_out(left_out, folder, name)]
        left_out.warn()
    files = [file for file in names if file not in named and not os.path.isdir(file)]
    for folder in folders:
        warn_of_unwanted(Path(folder), [file[len(folder) :] for file in files if file.startswith(folder)])
    return names


def _folder_of(source: str) -> str | None:
    """Returns the uploaded folder with its slash. That of a pattern is the one before its first wildcard."""
    if has_magic(source):
        return folder_of_pattern(source) + "/"
    return source.rstrip("/") + "/" if os.path.isdir(source) else None


def _is_left_out(left_out: LeftOut, folder: str, local: str) -> bool:
    inside = local[len(folder) :].rstrip("/") if local.startswith(folder) else ""
    return bool(inside) and left_out.covers(inside, os.path.isdir(local))
