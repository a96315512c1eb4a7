"""Clients that put, commit and merge, and a check of the repository against what was acknowledged to them."""

import threading
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import contextmanager

from .client import Client, Refused
from .cluster import Cluster
from .failures import Failure
from .processes import Key, Server

# All writers put and commit on this branch, and merge into `main`.
SHARED = "shared"


class Load:
    """Threads that each repeat a step until the `with` block ends or one of them fails."""

    def __init__(self) -> None:
        self._over = threading.Event()
        self._threads: list[threading.Thread] = []
        self._failures: list[Exception] = []
        self._lock = threading.Lock()
        self._waits: dict[str, list[float]] = defaultdict(list)

    def __enter__(self) -> "Load":
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self._over.set()
        if kind is None:
            for thread in self._threads:
                thread.join()
            self.check()

    def repeat(self, step: Callable[[], None], interval: float = 0) -> None:
        """Begins a step at most every `interval` seconds."""

        def repeat() -> None:
            pause = 0.0
            try:
                while not self._over.wait(pause):
                    begun = time.monotonic()
                    step()
                    pause = max(begun + interval - time.monotonic(), 0)
            except Exception as failure:
                self._failures.append(failure)
                self._over.set()

        self._threads.append(threading.Thread(target=repeat, daemon=True))
        self._threads[-1].start()

    def go_on(self, seconds: float) -> None:
        """Waits, and raises the failure of a step as soon as there is one."""
        self._over.wait(seconds)
        self.check()

    def check(self) -> None:
        if self._failures:
            raise self._failures[0]

    @contextmanager
    def timed(self, kind: str) -> Iterator[None]:
        begun = time.monotonic()
        yield
        with self._lock:
            self._waits[kind].append(time.monotonic() - begun)

    def take_waits(self) -> dict[str, list[float]]:
        """Returns the seconds of the timed blocks that have succeeded since the last call, by kind."""
        with self._lock:
            waits, self._waits = self._waits, defaultdict(list)
        return dict(sorted(waits.items()))


class Writer:
    """Writes through `client`, and reads each merge back through `other`.

    With `paths`, it overwrites that many in turn, so that trees stay small and there is garbage.
    """

    def __init__(self, name: str, client: Client, other: Client, load: Load, paths: int | None = None) -> None:
        self.name, self.client, self.other, self.load, self.paths = name, client, other, load, paths
        self.rounds = 0
        # What was acknowledged, by branch: the latest data of each path, and the id of each commit by its message.
        self.objects: dict[str, dict[str, bytes]] = {"main": {}, SHARED: {}}
        self.commits: dict[str, dict[str, str]] = {"main": {}, SHARED: {}}
        # The path and the physical address of each put, on any branch.
        self.puts: list[tuple[str, str]] = []

    def round(self) -> None:
        name = f"{self.name}-{self.rounds}"
        path = f"{self.name}/{self.rounds % self.paths if self.paths else self.rounds}"
        self._merge_new_branch(name, path)
        # The put comes last, so that there are always staged changes to lose.
        self._commit_shared(name)
        self._put(SHARED, path, name.encode())
        self.objects[SHARED][path] = name.encode()
        self.rounds += 1

    def _merge_new_branch(self, name: str, path: str) -> None:
        with self.load.timed("branch"):
            self.client.call("CreateBranch", name=name, source="main")
        self._put(name, path, name.encode())
        self._commit("main", "Commit", f"commit {name}", branch=name)
        self._commit("main", "Merge", f"merge {name}", source=name, destination="main")
        self.objects["main"][path] = name.encode()
        with self.load.timed("get"):
            found = self.other.get("main", path)
        if found != name.encode():
            raise Failure(f"after the merge of {name}, main/{path} has {found!r}")
        self.client.call("DeleteBranch", branch=name)

    def _commit_shared(self, name: str) -> None:
        try:
            self._commit(SHARED, "Commit", f"shared {name}", branch=SHARED)
        except Refused as refused:
            # Another writer has committed the changes.
            if refused.code != "nothing_to_commit":
                raise

    def _put(self, branch: str, path: str, data: bytes) -> None:
        with self.load.timed("put"):
            self.puts.append((path, self.client.put(branch, path, data).physical_address))

    def _commit(self, history: str, method: str, message: str, **fields: str) -> None:
        with self.load.timed(method.lower()):
            self.commits[history][message] = self.client.call(method, message=message, **fields).id


def create_repository(client: Client) -> None:
    client.create_repository()
    client.call("CreateBranch", name=SHARED, source="main")


def compare(what: str, acknowledged: Iterable[object], found: Iterable[object]) -> None:
    """Fails unless both have the same items, equally often."""
    wanted, there = Counter(acknowledged), Counter(found)
    if wanted != there:
        lost, excess = list(wanted - there), list(there - wanted)
        raise Failure(f"{what}: {len(lost)} lost, {lost[:3]}; {len(excess)} made twice or unacknowledged, {excess[:3]}")


def check_branches(client: Client, writers: Sequence[Writer]) -> None:
    """Checks that the branches have exactly the acknowledged commits and objects. The writers must have stopped."""
    for branch in ("main", SHARED):
        log = [commit for page in client.stream("Log", reference=branch) for commit in page.commits]
        commits = [(commit.message, commit.id) for commit in log if commit.parents and commit.message != "seed"]
        made = (each for writer in writers for each in writer.commits[branch].items())
        compare(f"commits of {branch}", made, commits)
        paths = [item.object.path for page in client.stream("StreamObjects", reference=branch) for item in page.items]
        objects = [(path, client.get(branch, path)) for path in paths if path != "seed"]
        written = (each for writer in writers for each in writer.objects[branch].items())
        compare(f"objects of {branch}", written, objects)
    compare("branches", ("main", SHARED), (branch.name for branch in client.call("ListBranches").branches))


class Consumer:
    """Reads the change feed from a position that the server keeps."""

    def __init__(self, client: Client) -> None:
        self.client = client
        self.puts: list[tuple[str, str]] = []
        self.heads: list[str] = []

    def catch_up(self) -> None:
        position = ""
        start = {"from": "earliest", "consumer": "check", "until_now": True}
        for event in (event for page in self.client.stream("Watch", **start) for event in page.items):
            position = event.position or position
            # On `main`, objects change by merges.
            if event.kind in ("object.created", "object.changed") and event.reference != "main":
                self.puts.append((event.path, event.new.physical_address))
            elif event.kind in ("branch.committed", "branch.merged") and event.message != "seed":
                self.heads.append(event.commit)
        if position:
            self.client.call("SetConsumer", name="check", position=position)

    def check(self, writers: Sequence[Writer]) -> None:
        """Checks that the feed had each put, commit and merge once. The writers must have stopped."""
        self.catch_up()
        compare("puts in the feed", (put for writer in writers for put in writer.puts), self.puts)
        commits = (commit for writer in writers for made in writer.commits.values() for commit in made.values())
        compare("commits in the feed", commits, self.heads)


def fsck(cluster: Cluster, node: Server, key: Key, braid: str | None = None) -> None:
    """The command fails if it finds a fault."""
    cluster.command(node, key, "fsck", "lake", "--history", braid=braid)
