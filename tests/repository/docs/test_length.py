"""Puts one fault at a time into a small checkout. length.py must fail, and name it."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import length

SCRIPT = "tests/repository/docs/length.py"


def filler(words: int) -> str:
    return "word\n" * words


def section(title: str = "2.0 (unreleased)", headings: list[str] = length.HEADINGS) -> str:
    return f"## {title}\n\n" + "".join(f"### {heading}\n\n" for heading in headings)


class Length(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("CHANGELOG.md", section())
        self.write("ARCHITECTURE.md", "")
        self.write(SCRIPT, "")
        shutil.copy(length.__file__, self.root / SCRIPT)

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def expect(self, fault: str = "") -> None:
        ended = subprocess.run([sys.executable, self.root / SCRIPT], capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, 1 if fault else 0, ended.stderr)
        self.assertIn(fault, ended.stderr)

    def test_the_unreleased_section_needs_each_heading_in_its_place(self) -> None:
        missing = [[other for other in length.HEADINGS if other != heading] for heading in length.HEADINGS]
        for headings in [*missing, [], length.HEADINGS[::-1], [*length.HEADINGS, "Other"]]:
            with self.subTest(headings):
                self.write("CHANGELOG.md", section(headings=headings) + section("1.0"))
                self.expect("must have exactly these headings")

    def test_the_unreleased_section_has_700_words(self) -> None:
        full = section() + filler(700 - length.words(section()))
        self.write("CHANGELOG.md", "# Changelog\n\n" + full + section("1.0"))
        self.expect()
        self.write("CHANGELOG.md", full + filler(1))
        self.expect("'2.0 (unreleased)' of CHANGELOG.md has 701 words")

    def test_released_sections_are_free(self) -> None:
        self.write("CHANGELOG.md", section("1.0", []) + filler(701))
        self.expect()

    def test_the_architecture_is_bounded(self) -> None:
        self.write("ARCHITECTURE.md", filler(length.ARCHITECTURE_WORDS))
        self.expect()
        self.write("ARCHITECTURE.md", filler(length.ARCHITECTURE_WORDS + 1))
        self.expect("ARCHITECTURE.md has")

    def test_only_the_pages_for_users_count_towards_their_bound(self) -> None:
        self.write("docs/guides/page.md", filler(length.USERS_WORDS))
        for other in "internals/formats/page.md", "releases/1.0.md", "reference/commands.md", "start/picture.svg":
            self.write(f"docs/{other}", filler(1))
        self.expect()
        self.write("docs/reference/page.md", filler(1))
        self.expect("the users' manual has")


if __name__ == "__main__":
    unittest.main()
