"""Runs the commands of one seed in a shell, and remembers what the users did to their files."""

import os
import shlex
import signal
import subprocess
import sys
from collections import Counter
from contextlib import ExitStack
from dataclasses import dataclass, field
from posixpath import basename, dirname

from disk import RULES, Disk, is_below, list_above, rebase
from harness import Failure
from harness.connection import RESPONSE_SECONDS
from kills import Relay


@dataclass
class Copy:
    """A working copy. `bases` has the trees that its files may come from: one, unless an update was broken off."""

    folder: str
    repository: str
    prefix: str = ""
    branch: str = "main"
    bases: list = field(default_factory=list)

    def place(self, objects):
        """Returns the objects of its directory by the paths of their files."""
        return rebase(objects, self.prefix, f"{self.folder}/")

    def tracks(self, path):
        return any(path in self.place(base) for base in self.bases)


@dataclass
class Outcome:
    """An ended command, with the disk and the branches before and after it."""

    status: int
    said: str
    disk_before: Disk
    disk: Disk
    branches_before: dict
    branches: dict
    uncovered: set = field(default_factory=set)

    @property
    def is_done(self):
        return self.status == 0

    @property
    def is_killed(self):
        return self.status == -signal.SIGKILL

    def list_changed_files(self):
        before, after = self.disk_before.files, self.disk.files
        return sorted(path for path in before.keys() | after.keys() if before.get(path) != after.get(path))


class World:
    """All paths are relative to `home`. `random` belongs to the current step, and `script` has the commands so far."""

    def __init__(self, cluster, lake, cache):
        self.lake, self.home = lake, cluster.folder / "home"
        self.home.mkdir()
        programs = cluster.folder / "bin"
        programs.mkdir()
        (programs / "braid").symlink_to(cluster.braid)
        self._variables = cluster.variables | lake.key.variables()
        self._variables |= {
            "BRAID_ENDPOINT": lake.server.endpoint,
            "PATH": os.pathsep.join([str(programs), dirname(sys.executable), os.environ["PATH"]]),
            "XDG_CACHE_HOME": str(self.home / cache),
        }
        self.script = [f"export XDG_CACHE_HOME=$PWD/{cache}"]
        self.random, self.copies, self.seen = None, {}, Counter()
        self.disk, self.branches, self.data_folder = Disk(self.home), {}, "braid-data"
        # The files that a user has written or deleted, and that no update or commit has settled since.
        self.edited, self.deleted = set(), set()
        # The deletions at the place of a moved folder, which count again when it has left.
        self._deleted_beneath = {}
        # Pairs of a folder and a file that an upload of it would leave out, if Braid had not changed the rules.
        self.uncovered = set()
        # The marks that some command was entitled to upload.
        self.released = set()
        self._writes = 0

    def make_content(self, text=""):
        """Returns a content that no other write has. Its mark is a comment in ignore files and in YAML."""
        self._writes += 1
        return f"{text}# write-{self._writes}\n".encode()

    def edit(self, line):
        """Runs a command of a user that does not involve Braid."""
        self.script.append(line)
        subprocess.run(["bash", "-ec", line], cwd=self.home, env=self._variables, check=True)
        before, self.disk = self.disk, Disk(self.home)
        self.note_edits(before)
        self.forget_covered()

    def write(self, path, text=""):
        """Writes a file, in place of whatever is in its way."""
        in_the_way = [above for above in list_above(path) if above in self.disk.files]
        in_the_way += [path] if path in self.disk.folders else []
        commands = [f"rm -r {each}" for each in in_the_way]
        commands += [f"mkdir -p {dirname(path)}"] if dirname(path) not in self.disk.folders else []
        self.edit("; ".join([*commands, f"{spell_printf(self.make_content(text))} > {path}"]))

    def move(self, old, new):
        """Moves a folder with all that is known of its files."""

        def rename(path):
            return new + path[len(old) :] if path == old or is_below(path, old) else path

        self._deleted_beneath[new] = {path for path in self.deleted if is_below(path, new)}
        edited = {rename(path) for path in self.edited}
        deleted = {rename(path) for path in self.deleted - self._deleted_beneath[new]}
        deleted |= self._deleted_beneath.pop(old, set())
        uncovered = {(rename(root), rename(path)) for root, path in self.uncovered}
        self.edit(f"mkdir -p ./{dirname(new)}; mv {old} {new}")
        self.edited, self.deleted, self.uncovered = edited, deleted, uncovered
        for copy in self.copies.values():
            copy.folder = rename(copy.folder)

    def change_branch(self, repository, branch, objects):
        """Commits what is staged and these objects as a colleague, who uses none of Braid's clients."""
        for path, content in objects.items():
            uri = f"s3://{repository}/{branch}/{path}"
            self.script.append(f"{spell_printf(content)} | aws s3 cp - {uri}" if content else f"aws s3 rm {uri}")
        self.script.append(f"braid commit braid://{repository}/{branch} --allow-empty -m Change")
        self.lake.change(repository, branch, objects)
        self.branches = self.lake.read_branches()

    def run(self, line, folder=".", kill=None):
        """Runs a client in a folder. The caller judges the outcome."""
        self.script.append(line if folder == "." else f"(cd {folder}; {line})")
        status, said = self._execute(line, folder, kill)
        outcome = Outcome(status, said, self.disk, Disk(self.home), self.branches, self.lake.read_branches())
        self.disk, self.branches = outcome.disk, outcome.branches
        if not outcome.is_done:
            self.script[-1] += f"  # killed at {kill}" if outcome.is_killed else f"  # ended with {status}"
        self._note_uncovered(outcome)
        return outcome

    def prepare(self, line):
        """Runs a command that sets the scene, and must succeed."""
        outcome = self.run(line)
        if not outcome.is_done:
            raise Failure(outcome.said)

    def note_edits(self, before):
        """Counts all changes of the disk as a user's."""
        self.edited |= {path for path, content in self.disk.files.items() if before.files.get(path) != content}
        self.deleted = (self.deleted | before.files.keys()) - self.disk.files.keys()

    def is_uncovered(self, path):
        return any(path == file for _, file in self.uncovered)

    def forget_covered(self):
        """A file that is gone, ignored again, or part of a commit needs no protection."""
        ignored = {root: self.disk.find_ignored(root) for root in {root for root, _ in self.uncovered}}
        self.uncovered = {
            (root, path)
            for root, path in self.uncovered
            if path in self.disk.files
            and path not in ignored[root]
            and not any(copy.tracks(path) for copy in self.copies.values())
        }

    def count(self, command, outcome, root):
        """Notes in `seen` what a command on the folder `root` has met."""
        if outcome.is_killed:
            has_changed_files = any(not self.disk.name_own(path, root) for path in outcome.list_changed_files())
            is_halfway = has_changed_files or outcome.branches != outcome.branches_before
            self.seen[f"{command} is killed {'halfway' if is_halfway else 'early'}"] += 1
        if outcome.uncovered & self.uncovered:
            self.seen[f"{command} uncovers a file"] += 1
        if outcome.is_done:
            self.seen[f"{command} succeeds"] += 1
            kinds = {self.describe(path, outcome.disk_before, root) for path in outcome.disk_before.list_files(root)}
            self.seen.update(f"{command} succeeds beside: {kind}" for kind in kinds - {"file"})

    def describe(self, path, disk, root):
        """Returns what kind of file a path is for a transfer of the folder `root`."""
        if own := disk.name_own(path, root):
            return own
        if self.is_uncovered(path):
            return "uncovered file"
        return "ignored file" if path in disk.find_ignored(root) else "file"

    def _execute(self, line, folder, kill):
        with ExitStack() as stack:
            relay = kill and stack.enter_context(Relay(self.lake.server.grpc, kill))

            def launch():
                self.lake.relay = relay
                return subprocess.Popen(
                    ["bash", "-c", f"exec {line}"],
                    cwd=self.home / folder,
                    env=self._variables | ({"BRAID_ENDPOINT": relay.endpoint} if relay else {}),
                    stdin=subprocess.DEVNULL,
                    stdout=subprocess.PIPE,
                    stderr=subprocess.STDOUT,
                    text=True,
                )

            process = stack.enter_context(relay.start(launch) if relay else launch())
            stack.callback(process.kill)
            said = process.communicate(timeout=RESPONSE_SECONDS)[0]
            return process.returncode, said

    def _note_uncovered(self, outcome):
        before, changed = outcome.disk_before, outcome.list_changed_files()
        self.uncovered = {(root, path) for root, path in self.uncovered if path not in changed}
        for root in {above for path in changed if basename(path) == RULES for above in list_above(path)}:
            for path in before.find_ignored(root) - self.disk.find_ignored(root):
                if path in before.files and path not in changed and not before.name_own(path, root):
                    outcome.uncovered.add((root, path))
        self.uncovered |= outcome.uncovered
        self.forget_covered()


def spell_printf(content):
    return "printf " + shlex.quote(content.decode().replace("\n", r"\n"))
