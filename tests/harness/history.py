"""Random calls of clients, their record, and the history checker's verdict on it.

Clients move on to three new branches after a number of calls. Calls on different sets of branches cannot affect each
other, so each set has a history of its own, which is short enough for a complete search.
"""

import copy
import itertools
import json
import math
import random
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass, field
from typing import Any

from .failures import Failure
from .settings import program

KINDS = ["put", "get", "commit", "merge"]
WEIGHTS = [3, 4, 2, 1]
SET_CALLS = 100
PAUSE_SECONDS = 0.1
FILES = ["x", "y"]
# The client that reads everything at the end.
READER = 1000

Json = dict[str, Any]


class Client:
    """A process of `braid-history`, which has the Rust client. `prefix` is as in `Cluster`."""

    def __init__(self, executable: str, repository: str, variables: dict[str, str], prefix: Sequence[str] = ()) -> None:
        self.prefix = prefix
        command = [*prefix, executable, "client", repository]
        self.child = subprocess.Popen(command, env=variables, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def send(self, request: Json) -> Json | None:
        """Returns the response, or None if the client has ended."""
        assert self.child.stdin and self.child.stdout
        try:
            self.child.stdin.write(json.dumps(request).encode() + b"\n")
        except BrokenPipeError:
            return None
        line = self.child.stdout.readline()
        return json.loads(line) if line.endswith(b"\n") else None

    def must(self, **request: object) -> Json:
        response = self.send(request)
        if not response or response["outcome"] != "done":
            raise Failure(f"{str(request)[:200]} got {response}")
        return response

    def kill(self) -> None:
        self.child.kill()
        self.child.wait()


@dataclass
class Call:
    """Instants are nanoseconds of the monotonic clock."""

    client: int
    request: Json
    response: Json
    called: int
    answered: int

    def did(self, kind: str) -> bool:
        return bool(self.request["kind"] == kind and self.response["outcome"] == "done")

    def was_served(self) -> bool:
        return self.response["outcome"] in ("done", "refused")


@dataclass
class History:
    """The calls on two branches that are written and committed, and on a trunk into which they are merged."""

    branches: list[str]
    calls: list[Call] = field(default_factory=list)

    @staticmethod
    def numbered(number: int) -> "History":
        return History([f"{name}-{number}" for name in ("left", "right", "trunk")])

    def record(self, number: int, client: Client, request: Json) -> bool:
        """Sends a request. Returns whether the client still runs."""
        called = time.monotonic_ns()
        response = client.send(request)
        ended = {"outcome": "unknown", "error": "the client has ended"}
        self.calls.append(Call(number, request, response or ended, called, time.monotonic_ns()))
        return response is not None

    def random_request(self, chance: random.Random, value: str) -> Json:
        *sources, trunk = self.branches
        source = chance.choice(sources)
        # Each source has paths of its own, so that merges have no conflicts.
        path = f"{source}/{chance.choice(FILES)}"
        requests: dict[str, Json] = {
            "put": {"branch": source, "path": path, "value": value},
            "get": {"branch": chance.choice([source, trunk]), "head": chance.random() < 0.5, "path": path},
            "commit": {"branch": source},
            "merge": {"source": source, "branch": trunk},
        }
        kind = chance.choices(KINDS, WEIGHTS)[0]
        return {"kind": kind} | requests[kind]

    def reads_of_everything(self) -> Iterator[Json]:
        *sources, trunk = self.branches
        for source in sources:
            for file in FILES:
                for branch, head in [(source, False), (source, True), (trunk, True)]:
                    yield {"kind": "get", "branch": branch, "head": head, "path": f"{source}/{file}"}

    def overlaps(self) -> int:
        """Returns the number of pairs of calls whose order is open."""
        ends = [math.inf if call.response["outcome"] == "unknown" else call.answered for call in self.calls]
        spans = [(call.called, end) for call, end in zip(self.calls, ends, strict=True)]
        return sum(begun < other < end for begun, end in spans for other, _ in spans)

    def falsified(self) -> dict[str, "History"]:
        """Returns copies in which the last reader misses a put, a commit and a merge, if one followed the other."""
        for put in (call for call in self.calls if call.did("put")):
            source, path = put.request["branch"], put.request["path"]
            commit = self._first_after(put, "commit", branch=source)
            if commit and self._first_after(commit, "merge", source=source):
                return {
                    "put": self._missing(branch=source, head=False, path=path),
                    "commit": self._missing(branch=source, head=True, path=path),
                    "merge": self._missing(branch=self.branches[-1], head=True, path=path),
                }
        return {}

    def _first_after(self, earlier: Call, kind: str, **fields: str) -> Call | None:
        later = (call for call in self.calls if call.did(kind) and call.called > earlier.answered)
        return next((call for call in later if fields.items() <= call.request.items()), None)

    def _missing(self, **fields: object) -> "History":
        false = copy.deepcopy(self)
        for call in false.calls:
            if call.client == READER and fields.items() <= call.request.items():
                call.response["value"] = None
        return false

    def line(self) -> str:
        return json.dumps(asdict(self)) + "\n"


class Load:
    """Clients that call until `stop`. Each has one call in flight.

    All branches are made first. There are enough for `seconds` in which every call is answered at once.
    """

    def __init__(self, clients: list[Client], seconds: float, seed: int) -> None:
        sets = int(seconds * len(clients) / PAUSE_SECONDS / SET_CALLS) + 1
        self.histories = [History.numbered(number) for number in range(sets)]
        for history in self.histories:
            for branch in history.branches:
                clients[0].must(kind="branch", branch=branch)
        self._begun = itertools.count()
        self._over = threading.Event()
        self._threads = [
            threading.Thread(target=self._work, args=(number, client, seed), daemon=True)
            for number, client in enumerate(clients)
        ]
        for thread in self._threads:
            thread.start()

    def stop(self, seconds: float) -> None:
        """Begins no more calls, and waits at most this long for the last ones."""
        self._over.set()
        deadline = time.monotonic() + seconds
        for thread in self._threads:
            thread.join(max(0, deadline - time.monotonic()))

    def calls(self) -> list[Call]:
        return sorted((call for history in self.histories for call in history.calls), key=lambda call: call.called)

    def used(self) -> list[History]:
        return [history for history in self.histories if history.calls]

    def has_served(self, since: int, clients: Sequence[int] | None = None) -> bool:
        """Returns whether each of these clients, or of all, and each kind has had a success that began after then."""
        wanted = set(range(len(self._threads)) if clients is None else clients)
        later = (call for call in self.calls() if call.called > since and call.client in wanted)
        done = [call for call in later if call.response["outcome"] == "done"]
        return {call.client for call in done} == wanted and {call.request["kind"] for call in done} == set(KINDS)

    def outcomes(self) -> Counter[str]:
        return Counter(call.response["outcome"] for call in self.calls() if call.client != READER)

    def _work(self, number: int, client: Client, seed: int) -> None:
        chance = random.Random(f"{seed} {number}")
        while not self._over.wait(chance.uniform(0, 2 * PAUSE_SECONDS)):
            begun = next(self._begun)
            # The last set takes the calls for which there are no more branches.
            history = self.histories[min(begun // SET_CALLS, len(self.histories) - 1)]
            if not history.record(number, client, history.random_request(chance, f"{number} in call {begun}")):
                return


def read_back(histories: list[History], new_client: Callable[[], Client]) -> list[str]:
    """Adds reads of all paths to the histories. Returns what is wrong."""

    def read(history: History) -> None:
        client = new_client()
        for request in history.reads_of_everything():
            history.record(READER, client, request)
        client.kill()

    with ThreadPoolExecutor(8) as pool:
        list(pool.map(read, histories))
    calls = (call for history in histories for call in history.calls if call.client == READER)
    return [f"{call.request} got {call.response}" for call in calls if not call.did("get")][:3]


def judge(histories: list[History]) -> list[str]:
    """Returns `linearizable`, `impossible` or `undecided` for each."""
    lines = "".join(history.line() for history in histories)
    ended = subprocess.run([program("BRAID_HISTORY"), "judge"], input=lines, capture_output=True, text=True)
    if ended.returncode != 0:
        raise Failure(f"the judge ended with {ended.returncode}: {ended.stderr}")
    return ended.stdout.split()


def judge_histories(histories: list[History]) -> list[str]:
    """All histories must be linearizable, and none that is falsified."""
    verdicts = zip(histories, judge(histories), strict=True)
    wrong = [f"the history of {one.branches} is {verdict}" for one, verdict in verdicts if verdict != "linearizable"]
    print(f"{len(histories) - len(wrong)} of {len(histories)} histories are linearizable")
    # To refute a history, the checker must try every order of its calls. It can run out of steps even for the one
    # with the fewest overlaps. The loss is noticed then too, because an undecided history fails the check above.
    falsified = next(filter(None, map(History.falsified, sorted(histories, key=History.overlaps))), None)
    if not falsified:
        return [*wrong, "no history has a put that was committed and merged"]
    for kind, verdict in zip(falsified, judge(list(falsified.values())), strict=True):
        print(f"falsified by the loss of a {kind}, a history is {verdict}")
        if verdict == "linearizable":
            wrong.append(f"the checker did not find a lost {kind}")
    return wrong
