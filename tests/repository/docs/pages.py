"""What the generators of the manual's reference pages share."""

import argparse
import difflib
import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


def find_binary() -> str:
    """Returns the binary in BRAID, which is built if that is unset."""
    binary = os.environ.get("BRAID") or subprocess.check_output([ROOT / "tools/binary", "braid"], text=True).strip()
    return os.path.abspath(binary)


def write_or_check(page: Path, render: Callable[[], str], description: str | None) -> None:
    """Runs a generator's command line: it writes the page, or with `--check` fails if the page is stale."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the page is stale")
    arguments = parser.parse_args()
    text = render()
    if not arguments.check:
        page.write_text(text, encoding="utf-8")
    elif text != (committed := page.read_text(encoding="utf-8")):
        sys.stderr.writelines(difflib.unified_diff(committed.splitlines(True), text.splitlines(True), "page", "source"))
        sys.exit(f"{page.relative_to(ROOT)} is stale: run tests/repository/docs/{Path(sys.argv[0]).name}")


def render_table(headings: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |\n" for row in [headings, *rows]]
    return lines[0] + "|---" * len(headings) + "|\n" + "".join(lines[1:])
