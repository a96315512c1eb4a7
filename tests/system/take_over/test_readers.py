"""Nothing that was handed out after a backup means something else after its restore."""

import base64

import grpc
import pytest
from harness import Key
from harness.client import Refused
from harness.connection import Connection, HttpError


def watch(installation, start):
    return installation.json(f"watch lake --until-now --from {start}")


def summary(events):
    return [event["data"].get("path", event["type"]) for event in events]


def test_positions_of_the_original_and_of_another_copy_are_refused(original):
    kept = watch(original, "earliest")
    backup = original.backup()
    copy, sibling = original.restore(backup, "copy"), original.restore(backup, "sibling")
    assert watch(copy, "earliest") == kept
    lost_events = []
    for other, successor in ((original, sibling), (sibling, copy)):
        other.client.put("main", "lost", b"lost")
        lost_events.append(watch(other, "earliest")[-1])
        successor.take_over()
    for path in "abc":
        copy.client.put("main", path, b"new")
    new = watch(copy, kept[-1]["data"]["position"])
    assert summary(new) == ["braid.feed.incomplete", "a", "b", "c"]

    for lost in lost_events:
        assert lost["id"] not in [event["id"] for event in new]
        refusal = copy.refusal(f"watch lake --until-now -o json --from {lost['data']['position']}")
        assert '"snapshot_expired"' in refusal and '"restored"' in refusal

    gateway = copy.cluster.server("gateway", variables=copy.variables)
    login = base64.b64encode(f"{copy.key.id}:{copy.key.secret}".encode()).decode()
    headers = {"Authorization": f"Basic {login}", "Last-Event-ID": lost["data"]["position"]}
    with pytest.raises(HttpError, match="410.*restored to an earlier state"):
        Connection(gateway.http).send("GET", "/api/v1/repositories/lake/events?until_now=true", headers=headers)


def test_consumers_are_told_whatever_their_filter_and_permissions(original):
    original.run("user create bo --role none")
    original.run("grant reader --user bo --repo lake --ref main")
    limited = Key.printed_in(original.run("user key create bo").stdout)
    consume = "watch braid://lake/main/folder/ --until-now --consumer indexer"
    original.run(consume)
    copy = original.restore(original.backup(), "copy")
    copy.take_over()
    [event] = copy.json(consume)
    assert event["type"] == "braid.feed.incomplete" and "restored" in event["data"]["message"]
    assert copy.json(consume) == []
    assert copy.json("watch braid://lake/main/ --until-now --from earliest", limited)[-1] == event


def test_a_page_token_of_the_original_is_refused(original):
    original.run("branch create braid://lake/side")
    backup = original.backup()
    token = original.client.call("ListBranches", page_size=1).next_page_token
    copy = original.restore(backup, "copy")
    with pytest.raises(Refused, match="a backup was restored"):
        copy.client.call("ListBranches", page_token=token)
    own = copy.client.call("ListBranches", page_size=1).next_page_token
    assert [branch.name for branch in copy.client.call("ListBranches", page_token=own).branches] == ["side"]


def test_a_stream_of_the_original_is_not_continued(original):
    def open_listing(client, *headers):
        listing = client.request("StreamObjects", reference="main")
        return client.method("StreamObjects").send(listing, metadata=[*client.login, *headers])

    def snapshot_of(client):
        return "braid-snapshot", dict(open_listing(client).initial_metadata())["braid-snapshot"]

    copy = original.restore(original.backup(), "copy")
    assert list(open_listing(copy.client, snapshot_of(copy.client)))
    with pytest.raises(grpc.RpcError, match="OUT_OF_RANGE"):
        list(open_listing(copy.client, snapshot_of(original.client)))
