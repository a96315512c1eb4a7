"""Runs an erasure, also while its node is killed, and enters its receipt into the model."""

import json
from typing import Any

from harness.bucket_proxy import BucketProxy, Rule
from harness.clock import MINUTE

from ..expectations import expect, expect_equal
from ..installation import Node, poll
from ..state import Repository
from ..world import World

# Where a node can be killed. Only on a cluster does the job wait for other nodes.
KILLS = ("plan", "wait", "deletion", "record", "receipt", "second record", "second deletion")


def kills_of(has_tikv: bool) -> list[str]:
    return [kill for kill in KILLS if has_tikv or kill != "wait"]


def request_at(kill: str, namespaces: list[str]) -> Rule:
    """Returns the rule for the requests of a step. A second one is in another namespace than the first."""
    step = kill.removeprefix("second ")
    prefixes = [f"{namespace.split('/', 3)[3].rstrip('/')}/".encode() for namespace in namespaces]
    seen = []

    def holds(method: str, request: bytes) -> bool:
        if step in ("wait", "deletion"):
            matches = (method == "DELETE" or b"?delete" in request) and b"/data/" in request
        else:
            request, found, _ = request.partition(f"/{step}.json".encode())
            matches = method == "PUT" and bool(found) and b"/_braid/erasures/" in request
        if not matches or step == kill:
            return matches
        namespace = [prefix in request for prefix in prefixes]
        seen.append(namespace)
        return namespace != seen[0]

    return holds


class DrainingProxy(BucketProxy):
    """Its block ends when the held requests have reached the bucket."""

    daemon_threads = False


class Erasure:
    """An erasure that has been planned. Once it has finished, it has a `receipt`, whose file is `signed`."""

    def __init__(self, world: World, repository: Repository, **selection: list[str]) -> None:
        self.world = world
        self.repository = repository
        self.summary = world.node().items("PlanErasure", repository, selection=selection)[-1].summary
        self.reason = world.unique("erasure")
        self._start = {
            "selection": selection,
            "plan_digest": self.summary.plan_digest,
            "reason": self.reason,
            "request_id": self.reason,
        }
        self.id = ""
        self.signed = ""
        self.receipt: dict[str, Any] = {}

    def run(self) -> None:
        """After a kill, the same request id must lead to the same erasure."""
        node = self.world.live.nodes[0]
        self.id = node.items("StartErasure", self.repository, **self._start)[-1].erasure.id
        poll("the erasure has ended", lambda: self._states(node) != ["running"])
        expect_equal("the states of the erasures that one request has started", self._states(node), ["finished"])
        self.signed = "".join(part.text for part in node.items("GetErasureReceipt", self.repository, id=self.id))
        self.receipt = json.loads(self.signed)["receipt"]
        self.world.erased.add(self.receipt, self.world.state)
        self.world.totals["erasures"] += 1

    def run_with_kill(self, kill: str, path: str, arrives_late: bool) -> None:
        """Kills the node within a request to the bucket, which arrives at once, or after the erasure has finished."""
        world = self.world
        holds = request_at(kill, [world.state.repositories[name].namespace for name in self.summary.repositories])
        with DrainingProxy(world.cluster.s3_address, holds) as proxy:
            world.live.restart("node0", world.store_at(proxy.url))
            try:
                self._run_until(kill, path, proxy)
            finally:
                world.live.servers["node0"].kill()
            if not arrives_late:
                proxy.release()
            world.live.restart("node0")
            # This ends the lease, except on a real store.
            world.pass_time(MINUTE)
            self.run()

    def objects(self) -> set[tuple[str, str, str]]:
        """Returns the repository, path and address of each object in the receipt."""
        return {(one["repository"], one["path"], one["address"]) for one in self.receipt["plan"]["objects"]}

    def remnants_with_content(self) -> set[str]:
        return {one["kind"] for one in self.receipt["plan"]["remnants"] if one["has_content"]}

    def verify(self, node: Node) -> None:
        reports = node.items("VerifyErasure", self.repository, id=self.id)
        expect_equal(f"the faults of {self.reason}", [str(one) for one in reports if one.finding.is_fault], [])
        stored = "".join(part.text for part in node.items("GetErasureReceipt", self.repository, id=self.id))
        expect(stored == self.signed, "the receipt has changed since it was first given out")

    def _states(self, node: Node) -> list[str]:
        return [one.state for one in node.call("ListErasures", self.repository).erasures if one.reason == self.reason]

    def _run_until(self, kill: str, path: str, proxy: BucketProxy) -> None:
        node = self.world.live.nodes[0]
        request = node.grpc.request("StartErasure", repository=self.repository.name, **self._start)
        # A call is cancelled when nothing refers to it.
        self._call = node.grpc.method("StartErasure").send(request, metadata=node.grpc.login)

        def is_reached() -> bool:
            if kill != "wait":
                return proxy.is_holding.is_set()
            shown = node.call("StatObject", self.repository, reference="main", path=path)
            return shown.physical_address.startswith("erased://")

        poll(f"the erasure has reached its {kill}", lambda: is_reached() or self._states(node) == ["finished"])
        if is_reached():
            self.world.totals[f"kills at the {kill} of an erasure"] += 1
        else:
            # In rare cases, another node takes a new job first.
            expect(self.world.layout.is_shared, f"the erasure has finished without its {kill}")
