"""A small Cargo project with these tools and a build cache of its own."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

TOOLS = Path(__file__).resolve().parents[1]
MAIN = 'mod word;\nfn main() { print!("{}{}", word::WORD, include_str!("mark.txt")) }\n'


class ProjectTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(prefix="braid tools ")).resolve()
        self.addCleanup(shutil.rmtree, self.folder)
        self.variables = {}
        self.cache, self.checkout = self.folder / "cache", self.folder / "checkout"
        shutil.copytree(TOOLS, self.checkout / "tools", ignore=shutil.ignore_patterns("__pycache__", "tests"))
        self.write("Cargo.toml", '[workspace]\nmembers = ["app"]\nresolver = "3"\n')
        self.write("Cargo.lock", 'version = 4\n\n[[package]]\nname = "app"\nversion = "0.1.0"\n')
        self.write("app/Cargo.toml", '[package]\nname = "app"\nversion = "0.1.0"\nedition = "2024"\n')
        self.write("app/src/main.rs", MAIN)
        self.write("app/src/mark.txt", ".")
        self.set_word("one")
        subprocess.run(["git", "init", "--quiet"], cwd=self.checkout, check=True)

    def write(self, name, text):
        """Every file has the same old time, so that only its content can show a change."""
        path = self.checkout / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        os.utime(path, (1e9, 1e9))

    def set_word(self, word):
        self.write("app/src/word.rs", f'pub const WORD: &str = "{word}";\n')

    def move_to_fresh_clone(self):
        self.checkout = shutil.copytree(self.checkout, self.folder / "clone", copy_function=shutil.copy)

    def start(self, tool, *arguments):
        environment = {**os.environ, "BUILD_CACHE": str(self.cache), "PYTHONDONTWRITEBYTECODE": "1", **self.variables}
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        return subprocess.Popen([self.checkout / "tools" / tool, *arguments], env=environment, text=True, **pipes)

    def tool(self, *command, fails=False):
        process = self.start(*command)
        output, errors = process.communicate(timeout=300)
        self.assertEqual(process.returncode != 0, fails, output + errors)
        return output, errors
