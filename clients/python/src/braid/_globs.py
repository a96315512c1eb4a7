"""The lines of an ignore file as regular expressions over the bytes of a path.

The syntax is that of the command line: gitignore's, with `{a,b}` added. The libraries for Python differ from it, such
as in those braces and in `[[:digit:]]`, and a difference would upload a file that is meant to stay local.
"""

import re
from typing import NamedTuple

_NAMED_CLASSES = {
    "alnum": "09AZaz",
    "alpha": "AZaz",
    "blank": "\t\t  ",
    "cntrl": "\0\x1f\x7f\x7f",
    "digit": "09",
    "graph": "!~",
    "lower": "az",
    "print": " ~",
    "punct": "!/:@[`{~",
    "space": "\t\r  ",
    "upper": "AZ",
    "xdigit": "09AFaf",
}
_NAMED_CLASS = re.compile(r"\[:([a-z]{0,8}):\]")
_WITHOUT_LAST_SPACES = re.compile(r"((?:\\.?|[^\\])*?) *", re.DOTALL)
_ONLY_DOUBLE_STARS = re.compile(r"(\*\*/)+(\*\*)?|\*\*")
_ANY_FOLDERS = b"(?:.*/)?"
_ANY_NAME = b"[^/]*"


class Rule(NamedTuple):
    expression: bytes
    # It began with `!`, and so keeps what an earlier rule leaves out.
    keeps: bool
    only_folders: bool


def rule_of(line: str) -> Rule | None:
    """Returns nothing for a comment or an empty line. Raises `ValueError` for an invalid pattern."""
    trimmed = _WITHOUT_LAST_SPACES.fullmatch(line)
    if line.startswith("#") or not trimmed:
        return None
    keeps, glob = trimmed[1].startswith("!"), trimmed[1].removeprefix("!")
    is_anchored, glob = glob.startswith("/"), glob.removeprefix("/")
    if not glob:
        return None
    if only_folders := glob.endswith("/"):
        glob = glob[:-1].removesuffix("\\")
    if not is_anchored and "/" not in glob:
        glob = "**/" + glob
    expression = b".*" if _ONLY_DOUBLE_STARS.fullmatch(glob) else _Translation(glob).whole()
    return Rule(expression, keeps, only_folders)


class _Translation:
    """Reads a glob from left to right."""

    def __init__(self, glob: str) -> None:
        self._glob, self._at = glob, 0
        self._has_unclosed_class = False

    def whole(self) -> bytes:
        expression = self._sequence(ends="}")
        if self._next():
            raise ValueError("a '}' has no '{'")
        return expression

    def _next(self) -> str:
        return self._glob[self._at : self._at + 1]

    def _take(self) -> str:
        taken = self._next()
        self._at += len(taken)
        return taken

    def _sequence(self, ends: str) -> bytes:
        """Translates up to one of the characters in `ends`, or to the end of the glob."""
        parts: list[bytes] = []
        while self._next() not in ("", *ends):
            character = self._take()
            if character == "*":
                part = self._stars(parts, ends)
                # Repeated wildcards mean no more than one, but would take much longer to fail.
                parts += [] if parts[-1:] == [part] else [part]
            elif character == "?":
                parts.append(b"[^/]")
            elif character == "{":
                parts.append(self._alternatives())
            elif character == "[" and (found := self._class()):
                parts.append(found)
            elif character == "\\" and not (character := self._take()):
                raise ValueError("it ends with a backslash")
            else:
                parts.append(re.escape(character.encode()))
        return b"".join(parts)

    def _stars(self, before: list[bytes], ends: str) -> bytes:
        """Two stars match across folders only if they are a whole name."""
        if self._next() != "*":
            return _ANY_NAME
        self._take()
        if before and before[-1] not in (b"/", _ANY_FOLDERS):
            return _ANY_NAME
        if self._next() == "/":
            self._take()
            return _ANY_FOLDERS
        return b".*" if before and self._next() in ("", *ends) else _ANY_NAME

    def _alternatives(self) -> bytes:
        choices = [self._sequence(ends=",}")]
        while (end := self._take()) == ",":
            choices.append(self._sequence(ends=",}"))
        if not end:
            raise ValueError("a '{' has no '}'")
        choices = [choice for choice in choices if choice]
        return b"(?:%s)" % b"|".join(choices) if choices else b""

    def _class(self) -> bytes | None:
        """Returns nothing if there is no closing bracket. This `[` and all later ones are then plain characters."""
        if self._has_unclosed_class:
            return None
        start = self._at
        negation = b"^" if self._next() in ("!", "^") and self._take() else b""
        ranges: list[tuple[str, str]] = []
        while self._next() and not (ranges and self._next() == "]"):
            self._add_range(ranges)
        if not self._take():
            self._at, self._has_unclosed_class = start, True
            return None
        members = (b"-".join(re.escape(end.encode()) for end in dict.fromkeys(ends)) for ends in ranges)
        return b"(?!/)[%s%s]" % (negation, b"".join(members))

    def _add_range(self, ranges: list[tuple[str, str]]) -> None:
        if named := _NAMED_CLASS.match(self._glob, self._at):
            self._at, ends = named.end(), _NAMED_CLASSES.get(named[1], "[[")
            ranges += zip(ends[::2], ends[1::2], strict=True)
        elif (character := self._take()) == "-" and ranges and self._next() not in ("", "]"):
            first, last = ranges.pop()[0], self._take()
            if last < first:
                raise ValueError(f"the range '{first}-{last}' runs backwards")
            ranges.append((first, last))
        else:
            ranges.append((character, character))
