"""Which files an upload of a folder leaves out, by the same rule as `braid put`."""

import codecs
import os
import re
from collections.abc import Sequence
from contextlib import suppress
from itertools import accumulate
from pathlib import Path

from braid._globs import Rule, rule_of
from braid._warnings import warn
from braid.errors import InvalidArgumentError

_IGNORE_FILE = ".braidignore"
_UNFINISHED_DOWNLOAD = re.compile(r"\.braid-[0-9a-fA-F]{16}\.part")
_NAMED_ENTRIES = 5


class _Rules:
    """The rules of one ignore file. The last one that matches decides."""

    def __init__(self, rules: Sequence[Rule]) -> None:
        self._rules = rules[::-1]
        self._expressions = {is_folder: self._joined(is_folder) for is_folder in (False, True)}

    def _joined(self, is_folder: bool) -> re.Pattern[bytes]:
        """Returns one expression with a group for each rule, which is much faster than to try them in turn."""
        each = (rule.expression if is_folder or not rule.only_folders else b"(?!)" for rule in self._rules)
        return re.compile(b"|".join(b"(?:%s)()" % expression for expression in each), re.DOTALL)

    def decisive(self, path: str, is_folder: bool) -> Rule | None:
        found = self._expressions[is_folder].fullmatch(os.fsencode(path))
        return self._rules[found.lastindex - 1] if found and found.lastindex else None


class Ignores:
    """The `.braidignore` files of a folder, each read when it first matters. Paths are relative, with slashes."""

    def __init__(self, root: Path) -> None:
        self._root = root
        self._rules: dict[str, _Rules | None] = {}
        self._folders: dict[str, bool] = {}

    def leaves_out(self, path: str, is_folder: bool) -> bool:
        is_unfinished = not is_folder and _UNFINISHED_DOWNLOAD.fullmatch(path.rpartition("/")[2])
        return bool(self.ignored_entry(path, is_folder) or is_unfinished)

    def ignored_entry(self, path: str, is_folder: bool) -> str | None:
        """Returns the outermost ignored folder around the path with its slash, or else the path if it is ignored."""
        around = ["", *accumulate(f"{name}/" for name in path.split("/")[:-1])]
        for depth, folder in enumerate(around[1:], 1):
            if folder not in self._folders:
                self._folders[folder] = self._matches(around[:depth], folder[:-1], is_folder=True)
            if self._folders[folder]:
                return folder
        return path if self._matches(around, path, is_folder) else None

    def _matches(self, around: list[str], path: str, is_folder: bool) -> bool:
        """The nearest ignore file with a match decides."""
        for folder in reversed(around):
            if folder not in self._rules:
                found = self._read(self._root / folder)
                self._rules[folder] = _Rules(found) if found else None
            if (rules := self._rules[folder]) and (rule := rules.decisive(path[len(folder) :], is_folder)):
                return not rule.keeps
        return False

    def _read(self, folder: Path) -> list[Rule]:
        """A fault is an error, because any file of the folder may be one to leave out."""
        if not _has_ignore_file(folder):
            return []
        file, rules = folder / _IGNORE_FILE, []
        try:
            lines = _lines_in(file)
        except (OSError, ValueError) as error:
            message = f"'{file}' cannot be read: {error}; nothing was uploaded, so repair or remove it"
            raise InvalidArgumentError(message, subject=str(file)) from None
        for number, line in enumerate(lines, 1):
            try:
                rules.append(rule_of(line))
            except ValueError as error:
                message = (
                    f"line {number} of '{file}' is an invalid pattern: {error}; nothing was uploaded, so correct it"
                )
                raise InvalidArgumentError(message, subject=str(file)) from None
        return [rule for rule in rules if rule]


class _GitIgnores(Ignores):
    """The `.gitignore` files of a folder. They lead only to a warning, so their faults are passed over."""

    def _read(self, folder: Path) -> list[Rule]:
        rules = []
        with suppress(OSError, ValueError):
            for line in _lines_in(folder / ".gitignore"):
                with suppress(ValueError):
                    rules.append(rule_of(line))
        return [rule for rule in rules if rule]


def warn_of_git(root: Path, files: Sequence[str]) -> None:
    """Names the files of an upload that Git would not take, unless a `.braidignore` shows that someone has chosen."""
    if _has_ignore_file(root):
        return
    ignores, own = _GitIgnores(root), root / _IGNORE_FILE
    of_project = (file for file in files if ".git" not in file.lower().split("/"))
    matched = [entry for file in of_project if (entry := ignores.ignored_entry(file, is_folder=False))]
    if matched:
        entries = sorted(set(matched))
        named = ", ".join(map(repr, entries[:_NAMED_ENTRIES]))
        more = f" and {len(entries) - _NAMED_ENTRIES:,} more" if len(entries) > _NAMED_ENTRIES else ""
        warn(
            f"the upload includes {len(matched):,} {'file' if len(matched) == 1 else 'files'} that .gitignore names: "
            f"{named}{more}. To leave them out, put them in '{own}'; an empty one ends this warning"
        )
    if any(file.startswith(".git/") for file in files):
        warn(f"the upload includes '.git/'. To leave it out, put it in '{own}'; an empty one ends this warning")


def _has_ignore_file(folder: Path) -> bool:
    file = folder / _IGNORE_FILE
    return os.path.islink(file) or (os.path.exists(file) and not os.path.isdir(file))


def _lines_in(file: Path) -> list[str]:
    """Reads UTF-8, or UTF-16 with its byte order mark."""
    # Reading a named pipe would wait for a writer.
    if not file.is_file():
        raise ValueError("it is not a file")
    content = file.read_bytes()
    text = content.decode("utf-16" if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8")
    if "\0" in text:
        raise ValueError("it is not UTF-8 text: it has NUL characters")
    return re.split("\r?\n", text.lstrip("\ufeff"))
