#!/usr/bin/env python3
"""Checks the length of the manual and of ARCHITECTURE.md, and the form of the changelog's unreleased section."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
USERS_WORDS = 92_500
ARCHITECTURE_WORDS = 3_200
UNRELEASED_WORDS = 700
HEADINGS = ["Security", "Breaking changes", "Features", "Fixes"]
NOT_FOR_USERS = ["docs/internals", "docs/releases", "docs/reference/commands.md"]


def words(text: str) -> int:
    """Counts as `wc -w` does."""
    return len(text.split())


def users_pages(root: Path) -> list[Path]:
    pages = root.glob("docs/**/*.md")
    return [page for page in pages if not any(page.is_relative_to(root / other) for other in NOT_FOR_USERS)]


def too_long(what: str, count: int, limit: int, advice: str) -> Iterator[str]:
    if count > limit:
        yield f"{what} has {count:,} words, and may have {limit:,}: {advice}"


def changelog_faults(text: str) -> Iterator[str]:
    """A changelog without an unreleased section passes, because the commit of a release has none."""
    for section in re.split(r"^(?=## )", text, flags=re.MULTILINE)[1:]:
        title = section.splitlines()[0].removeprefix("## ")
        if "unreleased" not in title.lower():
            continue
        what = f"the section '{title}' of CHANGELOG.md"
        if re.findall(r"^### (.*)", section, re.MULTILINE) != HEADINGS:
            yield f"{what} must have exactly these headings, in this order: {', '.join(HEADINGS)}"
        yield from too_long(what, words(section), UNRELEASED_WORDS, "join lines, and move details to docs/releases")


def faults(root: Path) -> Iterator[str]:
    yield from changelog_faults((root / "CHANGELOG.md").read_text(encoding="utf-8"))
    count = words((root / "ARCHITECTURE.md").read_text(encoding="utf-8"))
    yield from too_long("ARCHITECTURE.md", count, ARCHITECTURE_WORDS, "move details to a module or to docs/internals")
    count = sum(words(page.read_text(encoding="utf-8")) for page in users_pages(root))
    yield from too_long("the users' manual", count, USERS_WORDS, "state each fact on one page, and link to it")


if __name__ == "__main__":
    sys.exit("\n".join(faults(ROOT)) or None)
