"""Only one installation is the primary of a storage namespace."""

import itertools
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import request, wait_until
from harness.client import Refused

OWNER_FILE = "s3://lake/sales/_braid/gc/owner/id"


def test_a_new_installation_with_the_same_master_key_must_take_a_namespace_over(install, original):
    other = install("other", "--new-installation")
    assert "another installation" in other.refusal("repo create lake --storage-namespace s3://lake/sales")
    copy = original.restore(original.backup(), "copy")
    copy.take_over()
    other.run("repo create own")

    copy.run("dump lake")
    other.run("restore lake --storage-namespace s3://lake/sales --take-over")
    assert "'s3://lake/sales' was not taken over" in copy.take_over()
    assert "another installation" in copy.refusal("gc run lake")
    other.run("gc run lake")


def test_the_previous_holder_of_a_namespace_refuses_writes_to_it(install, original):
    original.run("dump lake")
    original.run("repo create kept")
    original.client.put("main", "before", b"renews the lease")
    other = install("other", "--new-installation")
    other.run("restore lake --storage-namespace s3://lake/sales --take-over")

    with pytest.raises(Refused, match="was taken over"):
        original.client.put("main", "after", b"lost")
    for line in ["commit braid://lake/main -m lost", "branch create braid://lake/side", "rm braid://lake/main/first"]:
        assert "was taken over" in original.refusal(line)
    assert "was taken over" in original.refusal("repo options lake --inline-limit 1")
    original.run("cat braid://lake/main/first")
    original.run("branch create braid://kept/side")
    other.run("branch create braid://lake/side")

    other.run("dump lake")
    original.run("repo delete lake --yes")
    original.run("restore lake --storage-namespace s3://lake/sales --take-over")
    original.run("branch delete braid://lake/side --yes")
    assert "was taken over" in other.refusal("branch create braid://lake/late")


def test_the_original_acknowledges_no_write_after_a_take_over(original):
    copy = original.restore(original.backup(), "copy")
    wait_until("the copy reports its role", lambda: copy.node.metric("braid_installation_standby") == 1)
    with pytest.raises(Refused, match="refuses writes.*braid backup take-over"):
        copy.client.put("main", "early", b"lost")
    assert "braid backup take-over" in copy.run("info").stderr
    assert "is on standby" in copy.node.log.read_text() and copy.node.ready()
    acknowledged, finished = [], []

    def write():
        for number in itertools.count():
            original.client.put("main", str(number), b"lost")
            acknowledged.append(time.monotonic())
            assert not finished

    with ThreadPoolExecutor() as pool:
        writing = pool.submit(write)
        try:
            wait_until("the original is written to", lambda: bool(acknowledged))
            copy.take_over()
        finally:
            finished.append(time.monotonic())
        with pytest.raises(Refused, match="has taken over"):
            writing.result()
    assert acknowledged[-1] < finished[0]
    assert "take-over" not in copy.run("info").stderr

    for line in [
        "commit braid://lake/main -m lost",
        "branch create braid://lake/side",
        "tag create braid://lake/v1 main",
        "rm braid://lake/main/first",
        "repo create other",
        "repo delete lake --yes",
        "gc run lake",
        "dump lake",
    ]:
        assert "has taken over" in original.refusal(line), line
    assert original.client.get("main", "0") == b"lost"
    wait_until("the original is unready", lambda: not original.node.ready())
    assert "has taken over" in request(original.node.http, "GET", "/readyz")[1]
    wait_until("the metric is set", lambda: original.node.metric("braid_installation_replaced") == 1)


def test_a_take_over_is_undone_even_if_the_default_storage_differs(original):
    copy = original.restore(original.backup(), "copy", "--storage", "s3://lake/elsewhere")
    copy.take_over()
    assert "has taken over" in original.refusal("commit braid://lake/main -m refused")
    original.take_over()
    assert "has taken over" in copy.refusal("commit braid://lake/main -m refused")
    for line in ["commit braid://lake/main -m kept", "gc run lake", "fsck braid://lake --history"]:
        original.run(line)
    wait_until("the original is ready", original.node.ready)
    kinds = [event["type"] for event in original.json("watch lake --from earliest --until-now")]
    assert kinds.count("braid.feed.incomplete") == 1


def test_nobody_deletes_without_an_intact_owner_file(original, bucket):
    copy = original.restore(original.backup(), "copy")
    copy.take_over()
    intact = bucket.send("GET", OWNER_FILE).body
    for method, body in [("PUT", b""), ("PUT", intact[:-1]), ("PUT", bytes(8)), ("DELETE", b"")]:
        bucket.send(method, OWNER_FILE, body)
        assert OWNER_FILE in copy.refusal("gc run lake")
        assert "has taken over" in original.refusal("gc run lake")

    [installation_file] = bucket.uris("s3://lake/braid/_braid/installations/")
    bucket.send("PUT", installation_file, b"damaged")
    wait_until("the file is named", lambda: installation_file in request(copy.node.http, "GET", "/readyz")[1])
    copy.take_over()
    copy.run("gc run lake")

    copy.run(f"backup delete {copy.json('backup list')[0]['name']} --yes")
    copy.run("repo delete lake --data --yes")
    copy.run("repo create lake --storage-namespace s3://lake/sales")
    copy.run("gc run lake")


def test_a_lost_bucket_does_not_block_a_take_over(install, bucket):
    original = install("original", "--storage", "s3://vault/braid")
    original.run("repo create lake --storage-namespace s3://lake/sales")
    original.run("repo create gone")
    backup = original.backup()
    copy = original.restore(backup, "copy")
    original.node.kill()
    for uri in bucket.uris("s3://vault/"):
        bucket.send("DELETE", uri)
    bucket.send("DELETE", "vault")

    warnings = copy.take_over()
    assert f"'{backup}' was not taken over" in warnings
    assert "'s3://vault/braid/gone" in warnings
    assert "may still accept writes" in warnings
    copy.run(f"backup delete {backup.rpartition('/')[2]} --yes")
    copy.run("gc run lake")
