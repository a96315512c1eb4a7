"""What the product has acknowledged. A backup is a deep copy of `State`.

A tree is a dictionary from paths to entries. Times are the seconds by which the clock has been advanced.
"""

from dataclasses import dataclass, field

from harness.clock import HOUR

# The servers' clocks also advance by the real duration of a seed, which must be shorter than this.
REAL_TIME = 2 * HOUR


class Immutable:
    def __deepcopy__(self, memo):
        return self


@dataclass(frozen=True, eq=False)
class Entry(Immutable):
    """One version of an object. A subclass has `check(world, node, repository, ref, path)`, which reads its data."""

    size: int
    checksum: str
    label: str
    address: str = field(repr=False)

    @classmethod
    def of(cls, stored, *more):
        return cls(*summary(stored), stored.physical_address, *more)

    @property
    def summary(self):
        return self.size, self.checksum, self.label

    @property
    def usage(self):
        """The bytes that `du` counts."""
        return self.size


def summary(stored):
    """Returns what the model compares of the API's `Object`."""
    return stored.size, stored.checksum, stored.metadata.get("label", "")


def summaries(tree):
    return {path: entry.summary for path, entry in tree.items()}


def changed_paths(left, right):
    return sorted(path for path in left.keys() | right.keys() if left.get(path) is not right.get(path))


def without_prefix(tree, prefix):
    return {path: entry for path, entry in tree.items() if not path.startswith(prefix)}


def with_directory_moved(tree, source, target):
    moved = {target + path.removeprefix(source): entry for path, entry in tree.items() if path.startswith(source)}
    return without_prefix(tree, (source, target)) | moved


@dataclass(frozen=True, eq=False, repr=False)
class Commit(Immutable):
    number: int
    id: str
    parents: tuple
    tree: dict
    time: int

    def __repr__(self):
        return f"#{self.number}"

    def first_parents(self):
        commits = [self]
        while commits[-1].parents:
            commits.append(commits[-1].parents[0])
        return commits

    def ancestors(self):
        """Returns the commit and all that it descends from."""
        found, waiting = set(), [self]
        while waiting:
            if (commit := waiting.pop()) not in found:
                found.add(commit)
                waiting += commit.parents
        return found


@dataclass(eq=False)
class Branch:
    name: str
    head: Commit
    # Includes the uncommitted changes.
    tree: dict

    def __repr__(self):
        return self.name

    def move_to(self, commit):
        self.head, self.tree = commit, dict(commit.tree)


@dataclass(frozen=True)
class FormerHead(Immutable):
    """A commit that a branch or a tag has left."""

    ref: str
    commit: Commit
    left_at: int
    is_of_tag: bool = False


@dataclass(eq=False)
class Parts:
    _parts: dict = field(default_factory=dict, kw_only=True)

    def part(self, kind):
        """Returns a family's own state, which starts as `kind()`."""
        return self._parts.setdefault(kind, kind())


@dataclass(eq=False)
class Repository(Parts):
    name: str
    namespace: str
    # Only one family changes the objects and refs of a reserved repository.
    is_reserved: bool = False
    # A minor one has too little data to be worth a GC run, or a step that chooses any repository.
    is_minor: bool = False
    branches: dict = field(default_factory=dict)
    tags: dict = field(default_factory=dict)
    commits: list = field(default_factory=list)
    former_heads: list = field(default_factory=list)
    # The commits that a GC run was allowed to expire.
    expirable: set = field(default_factory=set)
    # The commits whose content a race has decided.
    raced: set = field(default_factory=set)

    def __repr__(self):
        return self.name

    def retained(self):
        return [commit for commit in self.commits if commit not in self.expirable]

    def choosable(self):
        """Returns the commits that a step may build on. For a seed to repeat, their content must not vary."""
        return [commit for commit in self.retained() if commit not in self.raced]

    def add_commit(self, commit_id, parents, tree, time):
        self.commits.append(Commit(len(self.commits), commit_id, tuple(parents), dict(tree), time))
        return self.commits[-1]


@dataclass(eq=False)
class State(Parts):
    repositories: dict = field(default_factory=dict)
