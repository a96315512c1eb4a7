"""Planning, starting, approving and verifying erasures, and legal holds."""

import json

import pytest
from harness import Key
from lakes import Proxy

import braid


@pytest.fixture(autouse=True)
def leaked(main):
    main.write("keep", b"harmless")
    main.write("keys/a", b"secret")
    main.commit("Leak")


def test_an_erasure_covers_its_plan_and_its_receipt_verifies(repository, main):
    main.copy("keys/a", "copied")
    plan = repository.plan_erasure("keys/")
    assert {found.path: found.relation for found in plan.objects} == {"keys/a": "selected", "copied": "shared"}
    assert repository.plan_erasure(checksums=f'"{main.stat("copied").checksum}"').files == plan.files == 1
    erasure = repository.wait_for_erasure(repository.start_erasure(plan, reason="Fuite de clé"))
    assert erasure.content_remains is False
    assert list(repository.erasures()) == [erasure]
    with pytest.raises(braid.BraidError, match=erasure.id):
        main.read("copied")

    receipt = repository.erasure_receipt(erasure.id)
    assert repository.verify_erasure(erasure, receipt=json.dumps(json.loads(receipt)).encode("utf-16"))
    assert not repository.verify_erasure(erasure, receipt=receipt.replace("Fuite", "Perte"))
    assert not repository.verify_erasure(erasure, public_key="ab" * 32)
    with pytest.raises(braid.InvalidArgumentError, match="repeated"):
        repository.verify_erasure(erasure, receipt=receipt.replace('"reason"', '"reason": "", "reason"'))


def test_a_plan_that_is_stale_or_of_another_repository_starts_nothing(client, repository, main):
    plan = repository.plan_erasure("keys/a")
    with pytest.raises(braid.InvalidArgumentError, match="must come from"):
        client.repository("other").start_erasure(plan, reason="Leak")
    main.write("keys/a", b"rotated")
    with pytest.raises(braid.PreconditionFailedError) as raised:
        repository.start_erasure(plan, reason="Leak")
    assert raised.value.reason == "plan_changed"
    assert list(repository.erasures()) == []


def test_lost_responses_repeat_no_object_and_start_one_erasure(lake, repository):
    with Proxy(lake.node.grpc) as proxy:
        remote = lake.client(proxy.endpoint).repository(repository.name)
        expected = repository.plan_erasure("keys/a")
        proxy.cut_at_word = expected.digest.encode()
        assert remote.plan_erasure("keys/a") == expected
        proxy.cut_at_word = b"LOST_ANSWER"
        erasure = remote.start_erasure(expected, reason="LOST_ANSWER")
    assert proxy.cuts == 2
    assert [listed.id for listed in repository.erasures()] == [erasure.id]


def test_a_hold_refuses_an_erasure_until_it_is_released(repository):
    repository.add_legal_hold("keys/", reason="Case 114")
    assert [(hold.path, hold.reason) for hold in repository.erasure_rules().holds] == [("keys/", "Case 114")]
    with pytest.raises(braid.PreconditionFailedError) as raised:
        repository.plan_erasure("keys/a")
    assert raised.value.reason == "legal_hold"
    assert repository.release_legal_hold("keys/").holds == ()
    assert repository.plan_erasure("keys/a").files == 1


def test_a_hold_that_covers_nothing_must_be_allowed(repository):
    with pytest.raises(braid.NotFoundError, match="allow_unmatched"):
        repository.add_legal_hold("kyes/", reason="Case 114")
    with pytest.warns(RuntimeWarning, match="may protect nothing"):
        assert len(repository.add_legal_hold("kyes/", reason="Case 114", allow_unmatched=True).holds) == 1


def test_a_requested_erasure_waits_until_it_is_cancelled_or_approved(lake, client, repository):
    assert repository.set_erasure_approval(True).needs_approval
    plan = repository.plan_erasure("keys/a")
    rejected = repository.start_erasure(plan, reason="Leak")
    with pytest.raises(TimeoutError):
        repository.wait_for_erasure(rejected, timeout=0)
    client.cancel_job(f"erase:{repository.name}:{rejected.id}")
    with pytest.raises(braid.PreconditionFailedError, match="was cancelled"):
        repository.wait_for_erasure(rejected)

    erasure = repository.start_erasure(plan, reason="Leak")
    lake.run("user", "create", "approver", "--role", "admin", "--repo", repository.name)
    key = Key.printed_in(lake.run("user", "key", "create", "approver"))
    with braid.Client(access_key_id=key.id, secret_access_key=key.secret) as approver:
        assert approver.repository(repository.name).read_erasure(erasure).objects == plan.objects
        approver.repository(repository.name).approve_erasure(erasure)
    assert repository.wait_for_erasure(erasure).approved_by == "approver"


def test_waiting_outlasts_the_attempts_of_one_call(lake, repository):
    erasure = repository.start_erasure(repository.plan_erasure("keys/a"), reason="LOST_ANSWER")
    with Proxy(lake.node.grpc) as proxy:
        proxy.cut_at_word = b"LOST_ANSWER"
        remote = lake.client(proxy.endpoint, attempts=1).repository(repository.name)
        assert remote.wait_for_erasure(erasure).state == "finished"
    assert proxy.cuts == 1
