"""Which files an upload of a folder leaves out, by the same rule as `braid put`."""

import os
import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import accumulate
from pathlib import Path
from typing import NamedTuple

from braid import _text_files
from braid._globs import Rule, rule_of
from braid._own_files import LINK_FILE
from braid._warnings import Names, warn
from braid.errors import InvalidArgumentError

IGNORE_FILE = ".braidignore"
_GIT_IGNORE_FILE = ".gitignore"
# What the top of a Git repository has, and that of a working copy.
_MARKS_OF_TOP = (".git", LINK_FILE)
# Templates for macOS have a carriage return in the pattern `Icon[\r]`.
_LINE_END = r"\r?\n|\r(?!\])"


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


class _Match(NamedTuple):
    """An ignored file, or folder with its slash, and the ignore file as a message names it."""

    entry: str
    source: str


class Ignores:
    """The `.braidignore` files of a folder, each read when it first matters. Paths are relative, with slashes."""

    _name = IGNORE_FILE

    def __init__(self, root: Path) -> None:
        self._root = root
        self._rules: dict[str, _Rules | None] = {}
        self._folders: dict[str, str | None] = {}

    def match(self, path: str, is_folder: bool) -> _Match | None:
        """Returns the outermost ignored folder around the path with its slash, or else the path if it is ignored."""
        around = ["", *accumulate(f"{name}/" for name in path.split("/")[:-1])]
        for depth, folder in enumerate(around[1:], 1):
            if folder not in self._folders:
                self._folders[folder] = self._source(around[:depth], folder[:-1], is_folder=True)
            if source := self._folders[folder]:
                return _Match(folder, source)
        return _Match(path, source) if (source := self._source(around, path, is_folder)) else None

    def _source(self, around: list[str], path: str, is_folder: bool) -> str | None:
        """Names the ignore file that leaves out a path, if one does. The nearest one with a match decides."""
        for folder in reversed(around):
            if folder not in self._rules:
                found = self._read(self._root / folder)
                self._rules[folder] = _Rules(found) if found else None
            if (rules := self._rules[folder]) and (rule := rules.decisive(path[len(folder) :], is_folder)):
                return None if rule.keeps else self._name
        return self._source_above(path, is_folder)

    def _source_above(self, path: str, is_folder: bool) -> str | None:
        """The folders above the uploaded one leave out nothing."""
        return None

    def _read(self, folder: Path) -> list[Rule]:
        """A fault is an error, because any file of the folder may be one to leave out."""
        if not _has_ignore_file(folder):
            return []
        return _rules_in(folder / IGNORE_FILE)


class _Hints(Ignores):
    """The ignore files of one name, in a folder and above it. They lead only to a warning, so faults are passed over.

    Only what is inside the folder is matched, because whoever uploads an ignored folder has chosen it.
    """

    def __init__(self, root: Path, name: str, above: Sequence[Path]) -> None:
        super().__init__(root)
        self._name = name
        self._above = [
            (folder / name, root.relative_to(folder).as_posix(), _Rules(found))
            for folder in above
            if (found := self._read(folder))
        ]

    def _source_above(self, path: str, is_folder: bool) -> str | None:
        for file, way_down, rules in self._above:
            if rule := rules.decisive(f"{way_down}/{path}", is_folder):
                return None if rule.keeps else f"'{file}'"
        return None

    def _read(self, folder: Path) -> list[Rule]:
        rules = []
        with suppress(OSError, ValueError):
            for line in read_lines(folder / self._name):
                with suppress(ValueError):
                    rules.append(rule_of(line))
        return [rule for rule in rules if rule]


class _Supposed(_Hints):
    """The rules of a folder as they are if its own ignore file has some others."""

    def __init__(self, root: Path, above: Sequence[Path], own: list[Rule]) -> None:
        super().__init__(root, IGNORE_FILE, above)
        self._rules[""] = _Rules(own) if own else None


def uncovering(file: Path, new: Path) -> Callable[[str, bool], bool] | None:
    """Returns a test for the paths that are ignored only until `new` replaces an ignore file, if there can be any.

    Either counts: an upload of the file's folder, or of one above. The file's path is real.
    """
    folder = file.parent
    before, after = _rules_or(file, "*") if _has_ignore_file(folder) else [], _rules_or(new, "")
    if before == after or not (before or any(rule.keeps for rule in after)):
        return None
    above = (_up_to_top([folder, *folder.parents]) or [folder, *folder.parents])[1:]
    views = [(_Supposed(folder, each, before), _Supposed(folder, each, after)) for each in ([], above)]

    def is_uncovered(path: str, is_folder: bool) -> bool:
        return any(old.match(path, is_folder) and not now.match(path, is_folder) for old, now in views)

    return is_uncovered


def _rules_or(file: Path, line: str) -> list[Rule]:
    """A faulty file counts as one with that line."""
    try:
        return _rules_in(file)
    except InvalidArgumentError:
        return [rule] if (rule := rule_of(line)) else []


def _rules_in(file: Path) -> list[Rule]:
    rules = []
    try:
        lines = read_lines(file)
    except (OSError, ValueError) as error:
        message = f"'{file}' cannot be read: {error}; nothing was uploaded, so repair or remove it"
        raise InvalidArgumentError(message, subject=str(file)) from None
    for number, line in enumerate(lines, 1):
        try:
            rules.append(rule_of(line))
        except ValueError as error:
            message = f"line {number} of '{file}' is an invalid pattern: {error}; nothing was uploaded, so correct it"
            raise InvalidArgumentError(message, subject=str(file)) from None
    return [rule for rule in rules if rule]


def _up_to_top(folders: list[Path]) -> list[Path]:
    """Returns the folders up to the first that is the top of a project, or none if none is."""
    tops = (index for index, each in enumerate(folders) if any(os.path.lexists(each / mark) for mark in _MARKS_OF_TOP))
    return folders[: next(tops, -1) + 1]


def _hints_for(root: Path) -> list[_Hints]:
    """Looks up to the top of the project. Outside of one, a `.gitignore` above the folder means nothing."""
    above = list(root.parents)
    in_project = _up_to_top(above)
    return [_Hints(root, IGNORE_FILE, in_project or above), _Hints(root, _GIT_IGNORE_FILE, in_project)]


def warn_of_unwanted(root: Path, files: Sequence[str]) -> None:
    """Names the files of an upload that Git would not take, or an upload of a folder above.

    A `.braidignore` at the folder's top shows that someone has chosen.
    """
    if _has_ignore_file(root):
        return
    hints, own = _hints_for(root.resolve()), root / IGNORE_FILE
    by_source: dict[str, list[str]] = {}
    for file in files:
        matches = (match for each in hints if (match := each.match(file, is_folder=False)))
        if ".git" not in file.lower().split("/") and (first := next(matches, None)):
            by_source.setdefault(first.source, []).append(first.entry)
    for source, matched in by_source.items():
        warn(
            f"the upload includes {len(matched):,} {'file' if len(matched) == 1 else 'files'} that {source} names: "
            f"{Names(sorted(set(matched)))}. To leave them out, put them in '{own}'; an empty one ends this warning"
        )
    if any(file.startswith(".git/") for file in files):
        warn(f"the upload includes '.git/'. To leave it out, put it in '{own}'; an empty one ends this warning")


def _has_ignore_file(folder: Path) -> bool:
    file = folder / IGNORE_FILE
    return os.path.islink(file) or (os.path.exists(file) and not os.path.isdir(file))


def read_lines(file: Path) -> list[str]:
    # Reading a named pipe would wait for a writer.
    if not file.is_file():
        raise ValueError("it is not a file")
    try:
        return re.split(_LINE_END, _text_files.decode(file.read_bytes()))
    except ValueError as error:
        raise ValueError(f"it {error}") from None
