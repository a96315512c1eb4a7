#!/usr/bin/env python3
"""Checks the headings of the changelog's unreleased section."""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
HEADINGS = ["Security", "Breaking changes", "Features", "Fixes"]


def find_faults(text: str) -> Iterator[str]:
    """A changelog without an unreleased section passes, because the commit of a release has none."""
    for section in re.split(r"^(?=## )", text, flags=re.MULTILINE)[1:]:
        title = section.splitlines()[0].removeprefix("## ")
        if "unreleased" in title.lower() and re.findall(r"^### (.*)", section, re.MULTILINE) != HEADINGS:
            what = f"the section '{title}' of CHANGELOG.md"
            yield f"{what} must have exactly these headings, in this order: {', '.join(HEADINGS)}"


if __name__ == "__main__":
    sys.exit("\n".join(find_faults((ROOT / "CHANGELOG.md").read_text(encoding="utf-8"))) or None)
