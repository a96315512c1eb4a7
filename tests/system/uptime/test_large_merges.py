"""Many large merges at once wait or are refused. The server is never killed, and small merges pass them.

Variables:
    CONFLICTS  the number of paths that both sides change: 200000
"""

import os
from collections import Counter
from itertools import count, product
from typing import Any

import grpc
from harness.cgroup import LIMIT, Cgroup, peak_mebibytes
from harness.client import Client, Refused, at_once
from harness.failures import wait_until
from harness.writers import Load
from lake import fill

CONFLICTS = int(os.environ.get("CONFLICTS", "200000"))
EACH = 12
SOURCE_WINS = "MERGE_STRATEGY_SOURCE_WINS"


def copy(client: Client, branch: str, source: str, paths: list[str]) -> None:
    for first in range(0, len(paths), 1000):
        copies = [{"reference": branch, "source": source, "path": path} for path in paths[first : first + 1000]]
        client.call("Apply", operations=[{"repository": "lake", "branch": branch, "copy": copy} for copy in copies])
    client.call("Commit", branch=branch, message="copy")


def diverge(client: Client) -> None:
    """Makes the branches `ours` and `theirs` write the same paths."""
    for branch in ("ours", "theirs"):
        client.call("CreateBranch", name=branch, source="main")
    paths = fill(client, CONFLICTS, "ours")
    client.call("Commit", branch="ours", message="fill")
    client.put("theirs", "other", b"other")
    copy(client, "theirs", "other", paths)


def once(client: Client, name: str, **fields: Any) -> None:
    """Makes a call without retries."""
    try:
        client.method(name).send(client.request(name, **fields), metadata=client.login)
    except grpc.RpcError as error:
        raise Refused(name, error) from None


def merge(client: Client, branch: str) -> None:
    once(client, "Merge", source="theirs", destination=branch, strategy=SOURCE_WINS)


def conflicting_merge(client: Client, branch: str) -> None:
    once(client, "Merge", source="theirs", destination=branch)


def revert(client: Client, branch: str) -> None:
    once(client, "Revert", branch=branch, reference="theirs")


def preview(client: Client, branch: str) -> None:
    change = {"repository": "lake", "source": "theirs", "destination": branch, "strategy": SOURCE_WINS}
    once(client, "Preview", change={"merge": change})


def list_conflicts(client: Client, branch: str) -> None:
    messages = client.stream("ListMergeConflicts", source="theirs", destination=branch)
    assert sum(len(message.conflicts) for message in messages) == CONFLICTS


KINDS = [merge, conflicting_merge, revert, preview, list_conflicts]


def outcome(client: Client, kind: Any, branch: str) -> str:
    before = client.call("GetBranch", branch=branch).commit_id
    try:
        kind(client, branch)
    except Refused as refused:
        assert client.call("GetBranch", branch=branch).commit_id == before
        if refused.code == "busy":
            assert refused.retryable, refused
            return "refused"
        assert kind in (conflicting_merge, revert) and f"{CONFLICTS} paths conflict" in str(refused), refused
    else:
        assert kind not in (conflicting_merge, revert)
    return "answered"


def test_large_merges_wait_or_are_refused_while_small_ones_pass(cluster: Any, cgroup: Cgroup, notes: list[str]) -> None:
    server = cluster.server("up", prefix=cgroup.prefix)
    numbers = count()
    with Client([server.grpc], server.first_key()) as client:
        client.create_repository()
        diverge(client)
        work = [(kind, f"{kind.__name__}-{number}") for number, kind in product(range(EACH + 1), KINDS)]
        for _, branch in work:
            client.call("CreateBranch", name=branch, source="ours")

        def small_merge() -> None:
            branch = f"small-{next(numbers)}"
            client.call("CreateBranch", name=branch, source="main")
            copy(client, branch, "seed", [branch])
            client.call("Merge", source=branch, destination="main")

        try:
            assert {outcome(client, *each) for each in work[: len(KINDS)]} == {"answered"}
            alone = peak_mebibytes(server)
            with Load() as load:
                load.repeat(small_merge, interval=0.2)
                outcomes = Counter(at_once(lambda each: outcome(client, *each), work[len(KINDS) :]))
        finally:
            assert cgroup.kills() == 0, "the server was killed"
    notes.append(
        f"merges of {CONFLICTS} paths: peak of {alone} MiB one by one, and {peak_mebibytes(server)} MiB at once; "
        f"{dict(outcomes)}, beside {next(numbers)} small merges"
    )
    assert outcomes["answered"] > 0
    assert peak_mebibytes(server) << 20 < LIMIT * 0.7
    assert server.metric("braid_memory_waits_total", pool="merges") > 0
    assert server.metric("braid_memory_waits_total", pool="small_merges") == 0
    wait_until("all memory is returned", lambda: server.metric("braid_memory_pool_used_bytes") == 0)
