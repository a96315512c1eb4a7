"""`braid erase verify` finds what contradicts a receipt."""

import json
from collections.abc import Callable

from leak import RECEIPT, Leak
from system.model.world import World


def test_a_file_that_was_put_back_is_found_and_not_served(start: Callable[..., World]) -> None:
    world = start()
    leak = Leak(world)
    erasure = leak.erase()
    file = leak.files[1]
    world.bucket.send("PUT", file.address, file.data)
    for receipt in (RECEIPT, f"sales {erasure.id}"):
        assert file.address in leak.refused(world.live, f"erase verify {receipt}", 4)
    leak.check(world.live)
    # This leaves a noncurrent version.
    world.bucket.send("DELETE", file.address)
    assert file.address in leak.refused(world.live, f"erase verify {RECEIPT}", 4)
    leak.erase()
    leak.run(world.live, f"erase verify sales {erasure.id}")
    leak.check(world.live)


def test_a_changed_receipt_is_found_in_a_file_and_in_the_bucket(start: Callable[..., World]) -> None:
    world = start()
    leak = Leak(world)
    erasure = leak.erase()
    changed = erasure.signed.replace(erasure.reason, "another reason")
    (world.cluster.folder / "changed.json").write_text(changed)
    assert "sign" in leak.refused(world.live, "erase verify changed.json", 4)
    leak.run(world.live, f"erase verify {RECEIPT}")

    world.bucket.send("PUT", f"{leak.sales.namespace}/_braid/erasures/{erasure.id}/receipt.json", changed.encode())
    for receipt in (RECEIPT, f"sales {erasure.id}"):
        assert "sign" in leak.refused(world.live, f"erase verify {receipt}", 4)


def test_a_changed_or_lost_record_is_found_because_restores_need_it(start: Callable[..., World]) -> None:
    world = start()
    leak = Leak(world)
    uri = f"{leak.sales.namespace}/_braid/erasures/{leak.erase().id}/record.json"
    record = json.loads(world.bucket.send("GET", uri).body)
    record["data"].pop()
    for method, body in [("PUT", json.dumps(record).encode()), ("DELETE", b"")]:
        world.bucket.send(method, uri, body)
        assert "record.json" in leak.refused(world.live, f"erase verify {RECEIPT}", 4)
