"""Writers that never overwrite. In a history, a lost put stays hidden if another replaces it before any read."""

import threading
from collections import Counter
from collections.abc import Sequence

from .history import PAUSE_SECONDS, Client

TRUNK = "ledger"
MEETING_SECONDS = 0.5


class Ledger:
    """Until `stop`, each client puts a new path on its own branch, commits, and merges into a branch that all share.

    The clients begin their merges together, so that this branch is busy.
    """

    def __init__(self, clients: Sequence[Client]) -> None:
        branches = [f"{TRUNK}-{number}" for number in range(len(clients))]
        for branch in (TRUNK, *branches):
            clients[0].must(kind="branch", branch=branch)
        # The outcomes of the put, the commit and the merge of each path, which begins with its branch.
        self._entries: dict[str, list[str]] = {}
        self._over, self._barrier = threading.Event(), threading.Barrier(len(clients))
        self._threads = [
            threading.Thread(target=self._work, args=pair, daemon=True) for pair in zip(clients, branches, strict=True)
        ]
        for thread in self._threads:
            thread.start()

    def stop(self) -> None:
        self._over.set()
        for thread in self._threads:
            thread.join()

    def outcomes(self) -> Counter[str]:
        return Counter(outcome for outcomes in self._entries.values() for outcome in outcomes)

    def check(self, reader: Client) -> list[str]:
        """Each path must be as far as was acknowledged, and absent if its put failed. Returns what is wrong."""
        wrong = [] if ["done"] * 3 in self._entries.values() else ["no path of the ledger was merged"]
        for path, (put, commit, merge) in self._entries.items():
            branch = TRUNK if commit == merge == "done" else path.split("/")[0]
            found = reader.must(kind="get", branch=branch, head=commit == "done", path=path)["value"]
            allowed: dict[str, list[str | None]] = {"done": [path], "unknown": [path, None]}
            if found not in allowed.get(put, [None]):
                wrong.append(f"{path} has {found} on {branch}: put {put}, commit {commit}, merge {merge}")
        return wrong

    def _work(self, client: Client, branch: str) -> None:
        def send(**request: str) -> str:
            return str((client.send(request) or {"outcome": "unknown"})["outcome"])

        number = 0
        while not self._over.wait(PAUSE_SECONDS):
            path = f"{branch}/{number}"
            outcomes = [send(kind="put", branch=branch, path=path, value=path), send(kind="commit", branch=branch)]
            self._meet()
            self._entries[path] = [*outcomes, send(kind="merge", source=branch, branch=TRUNK)]
            number += 1

    def _meet(self) -> None:
        """Waits briefly for the other clients, of which some may be cut off."""
        try:
            self._barrier.wait(MEETING_SECONDS)
        except threading.BrokenBarrierError:
            self._barrier.reset()
