"""Puts one changelog at a time into a small checkout. changelog.py must fail on a fault, and name it."""

import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import changelog


def write_section(title: str, headings: list[str]) -> str:
    return f"## {title}\n\n" + "".join(f"### {heading}\n\n" for heading in headings)


class Changelog(unittest.TestCase):
    def expect(self, text: str, fault: str = "") -> None:
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        folder = root / "tests/repository/docs"
        folder.mkdir(parents=True)
        script = shutil.copy(changelog.__file__, folder)
        (root / "CHANGELOG.md").write_text(text)
        ended = subprocess.run([sys.executable, script], capture_output=True, text=True, check=False)
        self.assertEqual(ended.returncode, 1 if fault else 0, ended.stderr)
        self.assertIn(fault, ended.stderr)

    def test_the_unreleased_section_needs_each_heading_in_its_place(self) -> None:
        self.expect(write_section("2.0 (unreleased)", changelog.HEADINGS))
        missing = [[other for other in changelog.HEADINGS if other != heading] for heading in changelog.HEADINGS]
        for headings in [*missing, [], changelog.HEADINGS[::-1], [*changelog.HEADINGS, "Other"]]:
            with self.subTest(headings):
                text = write_section("2.0 (unreleased)", headings) + write_section("1.0", changelog.HEADINGS)
                self.expect(text, "must have exactly these headings")

    def test_released_sections_are_free(self) -> None:
        self.expect(write_section("1.0", []))


if __name__ == "__main__":
    unittest.main()
