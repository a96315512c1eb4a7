"""The users' folders at one moment, and which of their files are no data. Git judges the ignore rules."""

import functools
import json
import os
import re
import subprocess
import tempfile
from pathlib import Path
from posixpath import basename, dirname

LINK = ".lakefs_ref.yaml"
RULES = ".braidignore"
HELD_BACK = ".braid-held-back"
OWN_NAMES = {
    "link file": re.compile(r"(^|/)\.lakefs_ref\.yaml(/|$)", re.IGNORECASE),
    "selection": re.compile(r"(^|/)\.braid-selection(/|$)", re.IGNORECASE),
    "unfinished download": re.compile(r"(^|/)\.braid-[0-9a-f]{16}\.part(/|$)"),
    "list of held-back files": re.compile(r"(^|/)\.braid-held-back(/|$)", re.IGNORECASE),
    "cached file": re.compile(r"/braid/cached-files/"),
    "index": re.compile(r"/braid/working-copies/"),
}
DATA_FOLDER_FORMAT = b"braid data folder\n"


def is_below(path, folder):
    return path.startswith(f"{folder}/")


def clashes(path, others):
    """Returns whether one of the others needs a folder where `path` is a file, or the reverse."""
    return any(is_below(path, other) or is_below(other, path) for other in others)


def list_above(path):
    """Returns the folders above a path, the nearest first."""
    return [path[: slash.start()] for slash in re.finditer("/", path)][::-1]


def rebase(contents, old, new):
    """Returns the entries whose path begins with `old`, with `new` in its place."""
    return {new + path[len(old) :]: content for path, content in contents.items() if path.startswith(old)}


@functools.cache
def ask_git(rules, paths):
    """Returns those of the paths that these pairs of a folder and its patterns ignore. A folder ends in a slash."""
    with tempfile.TemporaryDirectory() as scratch:
        git = ["git", "-C", scratch]
        variables = {"PATH": os.environ["PATH"], "HOME": scratch, "GIT_CONFIG_NOSYSTEM": "1"}
        subprocess.run([*git, "init", "--quiet", "--template="], env=variables, check=True)
        for folder in [*dict(rules), *(path for path in paths if path.endswith("/"))]:
            Path(scratch, folder).mkdir(parents=True, exist_ok=True)
        for folder, patterns in rules:
            Path(scratch, folder, ".gitignore").write_bytes(patterns)
        asked = "\0".join(path.rstrip("/") for path in paths)
        command = [*git, "check-ignore", "--stdin", "-z"]
        answer = subprocess.run(command, env=variables, input=asked, capture_output=True, text=True)
        assert answer.returncode in (0, 1), answer.stderr
        return answer.stdout.split("\0")[:-1]


class Disk:
    """`files` has the content of each path below `home`."""

    def __init__(self, home):
        self.files, self.folders = {}, set()
        self.find_ignored = functools.cache(self._find_ignored)
        for folder, _, names in os.walk(home):
            inside = os.path.relpath(folder, home)
            self.folders.add(inside)
            self.files |= {f"{inside}/{name}": Path(folder, name).read_bytes() for name in names}
        self.copies = {dirname(path) for path in self.files if basename(path) == LINK}
        formats = (path for path in self.files if basename(path) == "FORMAT")
        self.data_folders = {dirname(path) for path in formats if self.files[path].startswith(DATA_FOLDER_FORMAT)}

    def list_files(self, folder):
        return sorted(path for path in self.files if is_below(path, folder))

    def find_top(self, path):
        """Returns the nearest working copy above a path, or else its outermost folder."""
        return next((folder for folder in list_above(path) if folder in self.copies), path.partition("/")[0])

    def name_own(self, path, root):
        """Returns which kind of Braid's own files a path is for a transfer of the folder `root`, or None."""
        if self.data_folders & {path, *list_above(path)}:
            return "data folder"
        if any(folder in self.copies and is_below(folder, root) for folder in [path, *list_above(path)]):
            return "inner working copy"
        return next((kind for kind, name in OWN_NAMES.items() if name.search(path)), None)

    def _find_ignored(self, root):
        """Returns the files and folders below `root` that the ignore files from there down leave out."""
        files = rebase(self.files, f"{root}/", "")
        rules = tuple(sorted((dirname(path), files[path]) for path in files if basename(path) == RULES))
        folders = [f"{folder[len(root) + 1 :]}/" for folder in self.folders if is_below(folder, root)]
        return {f"{root}/{path}" for path in ask_git(rules, tuple(sorted([*files, *folders])))} if rules else set()

    def read_held_back(self):
        """Returns the files that Braid says it holds back."""
        lists = {dirname(path): text for path, text in self.files.items() if basename(path) == HELD_BACK}
        lines = ((folder, line) for folder, text in lists.items() for line in text.splitlines())
        return {f"{folder}/{json.loads(line)}" for folder, line in lines if line.startswith(b'"')}

    def read_link(self, folder):
        """Returns the fields of a working copy's link file."""
        return dict(re.findall(r'^(\w+): "?([^"\n]*)', self.files.get(f"{folder}/{LINK}", b"").decode(), re.MULTILINE))
