"""Seeded cases of a merge with one base, and what a merge of each path on its own makes of them.

A base has about 30 files: six partitions of two Hive-style tables, and three plain directories. A fifth of the plain
files have one of a few common contents, one of which is empty. Three more are copies, and in Braid share an address.
Half of the partitions have a `_SUCCESS`.

Each side makes 1 to 3 changes, or 1 time in 25 none. Of these, 20% upload a new file, 20% append to a partition, 14%
overwrite a file, 12% rewrite a partition, 10% delete a file, 10% move one, 6% copy one, 4% upload one again with the
same content, and 4% move a directory. A third go to the directory that the case is about, if their kind fits there.

Before that, both sides make the very same change in 1 case of 10. In 1 of 5 they run the same job: each makes its own
change of one kind in one directory. So the sides meet far more often than independent jobs in a large repository do,
and the share of refusals is that of a busy directory.

Half of the merges have no strategy, a quarter `source-wins`, and a quarter `dest-wins`.
"""

import random
from dataclasses import dataclass
from posixpath import basename, dirname

# So many consecutive cases branch from one commit.
CASES_OF_A_BASE = 25
# The share of each kind of change, in percent.
MIX = {
    "upload": 20,
    "append": 20,
    "overwrite": 14,
    "rewrite": 12,
    "delete": 10,
    "move": 10,
    "copy": 6,
    "upload_again": 4,
    "move_directory": 4,
}
STRATEGIES = (None, None, "source-wins", "dest-wins")
PLAIN = ("config", "images", "reports")
PARTITIONS = (*(f"events/day=2026-01-0{day}" for day in range(1, 5)), "sales/region=eu", "sales/region=us")
COMMON = ("", "{}", "id,name")

# The content of each path.
Tree = dict[str, str]


@dataclass(frozen=True)
class Step:
    """`put PATH CONTENT`, `copy FROM TO` or `delete PATH…`, as a part of a kind of change."""

    kind: str
    verb: str
    arguments: tuple[str, ...]

    def __str__(self):
        return f"{self.kind:<15} {self.verb} {' '.join(map(repr, self.arguments))}"


class Side:
    """A tree, and the steps that made it. A change chooses among the files that are there at its time."""

    def __init__(self, chance, tree=(), topic=None):
        self.chance, self.tree, self.topic = chance, dict(tree), topic
        # `focus` is the share of the current change's choices that go to the topic.
        self.steps, self.kind, self.focus = [], "base", 0

    def take(self, step):
        self.steps.append(step)
        if step.verb == "put":
            self.tree[step.arguments[0]] = step.arguments[1]
        elif step.verb == "copy":
            self.tree[step.arguments[1]] = self.tree[step.arguments[0]]
        else:
            for path in step.arguments:
                del self.tree[path]

    def change(self, kind, focus=1 / 3):
        self.kind, self.focus = kind, focus
        getattr(self, kind)()

    def upload(self):
        self._do("put", self._new_path(self._directory(PLAIN)), self._content())

    def append(self):
        self._write_parts(self._directory(PARTITIONS), self.chance.randint(1, 2))

    def overwrite(self):
        self._do("put", self._file(), self._content())

    def upload_again(self):
        path = self._file()
        self._do("put", path, self.tree[path])

    def delete(self):
        self._do("delete", self._file())

    def copy(self):
        path = self._file()
        self._do("copy", path, self._place_for(path))

    def move(self):
        path = self._file()
        self._do("copy", path, self._place_for(path))
        self._do("delete", path)

    def move_directory(self):
        old = dirname(self._file())
        new = self.chance.choice([f"archive/{old}", f"{old}-old"])
        paths = self._files_in(old)
        for path in paths:
            self._do("copy", path, f"{new}/{basename(path)}")
        self._do("delete", *paths)

    def rewrite(self):
        """Replaces the files of a partition, as a compaction or `INSERT OVERWRITE` does."""
        partition = self._directory(PARTITIONS)
        old = self._files_in(partition)
        if old:
            self._do("delete", *old)
        self._write_parts(partition, self.chance.randint(1, 3))
        if f"{partition}/_SUCCESS" in old:
            self._do("put", f"{partition}/_SUCCESS", "")

    def fill(self):
        """Writes a base."""
        for partition in PARTITIONS:
            self._write_parts(partition, self.chance.randint(1, 3))
            if self.chance.random() < 1 / 2:
                self._do("put", f"{partition}/_SUCCESS", "")
        for directory in PLAIN:
            for _ in range(self.chance.randint(3, 5)):
                self._do("put", self._new_path(directory), self._content())
        for _ in range(3):
            self.copy()

    def _do(self, verb, *arguments):
        self.take(Step(self.kind, verb, arguments))

    def _write_parts(self, partition, count):
        job = self._unique()
        for number in range(count):
            self._do("put", f"{partition}/part-{number:05}-{job}.parquet", self._unique())

    def _unique(self):
        return f"{self.chance.getrandbits(32):08x}"

    def _content(self):
        return self.chance.choice(COMMON) if self.chance.random() < 1 / 5 else self._unique()

    def _directory(self, among):
        return self.topic if self.topic in among and self.chance.random() < self.focus else self.chance.choice(among)

    def _files_in(self, directory):
        return sorted(path for path in self.tree if dirname(path) == directory)

    def _file(self):
        near = self._files_in(self.topic) if self.chance.random() < self.focus else []
        return self.chance.choice(near or sorted(self.tree))

    def _new_path(self, directory):
        """Names are few, so that both sides sometimes choose the same."""
        names = (f"{directory}/file-{number:02}.csv" for number in range(20))
        return self.chance.choice([path for path in names if path not in self.tree])

    def _place_for(self, path):
        """Returns a new name in the same directory, or the same name in another, where it may replace a file."""
        if self.chance.random() < 1 / 2:
            return self._new_path(dirname(path))
        others = [directory for directory in (*PLAIN, "archive", "staging") if directory != dirname(path)]
        return f"{self.chance.choice(others)}/{basename(path)}"


def some_kind(chance):
    return chance.choices(list(MIX), list(MIX.values()))[0]


def base_number(case_number):
    return (case_number - 1) // CASES_OF_A_BASE


def new_base(seed, number):
    base = Side(random.Random(f"{seed} base {number}"))
    base.fill()
    return base


class Case:
    """A merge, which depends only on the seed and its number."""

    def __init__(self, seed, number):
        self.seed, self.number = seed, number
        self.base = new_base(seed, base_number(number))
        chance = random.Random(f"{seed} case {number}")
        self.strategy = chance.choice(STRATEGIES)
        opening, kind = chance.choices(["same change", "same job", None], [1, 2, 7])[0], some_kind(chance)
        fitting = {"upload": PLAIN, "append": PARTITIONS, "rewrite": PARTITIONS}
        topic = chance.choice(fitting.get(kind, PLAIN + PARTITIONS))
        self.source, self.destination = (Side(chance, self.base.tree, topic) for _ in range(2))
        if opening == "same job":
            self.source.change(kind, focus=1)
            self.destination.change(kind, focus=1)
        elif opening == "same change":
            self.source.change(kind)
            for step in self.source.steps:
                self.destination.take(step)
        for side in (self.source, self.destination):
            for _ in range(0 if chance.random() < 1 / 25 else chance.randint(1, 3)):
                side.change(some_kind(chance))

    def changed(self) -> set[str]:
        """Returns the paths that either side has changed."""
        return differences(self.base.tree, self.source.tree) | differences(self.base.tree, self.destination.tree)

    def conflicts(self) -> set[str]:
        """Returns the paths that the sides have changed in different ways."""
        base, source, destination = self.base.tree, self.source.tree, self.destination.tree
        return differences(base, source) & differences(base, destination) & differences(source, destination)

    def merged(self) -> Tree:
        """Returns the destination with the source's changes. Conflicts go to the source only if it wins."""
        taken = differences(self.base.tree, self.source.tree)
        if self.strategy != "source-wins":
            taken -= self.conflicts()
        kept = {path: content for path, content in self.destination.tree.items() if path not in taken}
        return kept | {path: content for path, content in self.source.tree.items() if path in taken}

    def misread_by_lakefs(self) -> set[str]:
        """Returns the new paths that lakeFS 1.84 can take for unchanged, and then loses in a merge.

        It looks for a path in the base, finds the next one, and in two places compares only their contents: if both
        sides have the path, and if it sorts after all paths of the other side (pkg/graveler/committed/merge.go).
        """
        base, found = self.base.tree, set()
        for side, other in [(self.source.tree, self.destination.tree), (self.destination.tree, self.source.tree)]:
            for path in side.keys() - base.keys():
                following = min((old for old in base if old > path), default=None)
                if side[path] == base.get(following) and (path in other or path > max(other)):
                    found.add(path)
        return found


def differences(one: Tree, other: Tree) -> set[str]:
    return {path for path in one.keys() | other.keys() if one.get(path) != other.get(path)}
