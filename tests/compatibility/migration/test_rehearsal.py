"""Jobs are tried against the copies with their old keys. lakeFS loses nothing by it, and Braid keeps nothing of it."""

import base64
import json

from answers import assert_same, by_rest
from api import Api
from harness import BUCKET, Key
from harness.postgres import DATABASE, url_of
from proxy import Proxy
from switch import Switch, s3_client
from test_access import create_user, start_acl_server


def test_a_rehearsal_changes_nothing_of_lakefs_and_the_last_pass_names_its_writes(switch):
    switch.fill("one", "unmarked", "untouched")
    switch.old.repository("one").add_action("side", "pre-create-tag", "lua", script='error("a hook has run")')
    switch.old.repository("one").commit("side")
    # Without this file, only the record of the migration says whose namespace it is.
    switch.bucket.delete_object(Bucket=BUCKET, Key="lakefs/unmarked/_lakefs/dummy")
    switch.old.repository("unmarked").call("PUT", "refs/dump")
    switch.rehearse()
    rows, objects, answers = switch.rows(), switch.objects(), by_rest(switch.old)

    switch.start_braid()
    one = switch.new.repository("one")
    one.put("main", "tried", b"tried")
    one.call("POST", "tags", {"id": "trial", "ref": one.commit("main")})
    one.call("POST", "tags", {"id": "no-hook", "ref": "side"})
    s3_client(switch.new.url, switch.key.id, switch.key.secret).put_object(Bucket="one", Key="side/by-s3", Body=b"1")
    one.protect("main")
    switch.new.repository("unmarked").delete("main", "committed")
    switch.braid("erase", "hold", "release", "unmarked")
    for command in (
        ["gc", "run", "unmarked", "--quarantine", "0", "--full", "--yes"],
        ["erase", "unmarked", "doomed", "--reason", "trial", "--yes"],
        ["dump", "unmarked"],
        ["repo", "delete", "unmarked", "--data", "--yes"],
    ):
        ended = switch.try_braid(*command)
        assert ended.code != 0 and "is lakeFS's until" in ended.said, command
    switch.stop_braid()
    assert switch.rows() == rows
    assert {key: tag for key, tag in objects.items() if "lakefs/" in key}.items() <= switch.objects().items()
    assert_same(answers, by_rest(switch.old))

    plan = switch.last_pass().split("the next pass discards:\n")[1].split("[1/3]")[0].split("Braid has taken")[0]
    assert "one: 'main': commit (1) by admin" in plan and "one: 'trial': create (1) by admin" in plan
    assert "one: 'side' has uncommitted writes (1): \"by-s3\"" in plan
    assert "one: changes of its protection rules" in plan and plan.count("changes of its") == 1
    assert "unmarked: 'main' has uncommitted" in plan and "untouched" not in plan
    switch.start_braid()
    assert_same(answers, by_rest(switch.new))
    assert "a hook has run" in switch.new.repository("one").send("POST", "tags", {"id": "v2", "ref": "side"}).text
    assert "lakeFS" in switch.braid("erase", "hold", "list", "unmarked")


def test_users_end_up_as_lakefs_has_them_at_the_last_pass(cluster):
    switch = Switch(cluster, start_acl_server)
    old = switch.old
    switch.fill("one")
    old.call("POST", "auth/groups", {"id": "Brief"})
    keys = {name: create_user(old, name, ["Writers", "Brief"]) for name in ("deleted", "demoted", "rotated")}
    switch.lakefs.dump_kv(switch.dump)

    # The plan tries the users, and so finds what only their creation would.
    dump = json.loads(switch.dump.read_text())
    dump["entries"].append({"partition": "auth", "key": "groups/a/b", "value": base64.b64encode(b"").decode()})
    switch.dump.write_text(json.dumps(dump))
    assert "'a/b' is not the name of a group" in switch.refused("--first-pass", "--yes")

    switch.lakefs.dump_kv(switch.dump)
    switch.rehearse()
    switch.start_braid()
    for name, key in keys.items():
        Api(switch.new.url, key).repository("one").put("main", name)
    keys["made in the rehearsal"] = Key.printed_in(switch.braid("user", "key", "create", "rotated"))
    switch.stop_braid()

    old.call("DELETE", "auth/users/deleted")
    old.call("DELETE", "auth/groups/Brief")
    old.call("DELETE", "auth/groups/Writers/members/demoted")
    old.call("PUT", "auth/groups/Readers/members/demoted")
    old.call("DELETE", f"auth/users/rotated/credentials/{keys['rotated'].id}")
    created = old.call("POST", "auth/users/rotated/credentials").json()
    keys["new key"] = Key(created["access_key_id"], created["secret_access_key"])
    keys["new user"] = create_user(old, "new", ["Writers"])
    said = switch.refused("--last-pass", "--yes")
    assert all(words in said for words in ("'new' is new", "'deleted' was", keys["new key"].id, "user 'demoted' have"))

    switch.lakefs.dump_kv(switch.dump)
    switch.last_pass()
    switch.start_braid()

    def rights_of(key):
        one = Api(switch.new.url, key).repository("one")
        return one.send("GET", "branches").ok, one.try_put("main", "after").ok

    nothing, everything = (False, False), (True, True)
    assert {name: rights_of(key) for name, key in keys.items()} == {
        "deleted": nothing,
        "demoted": (True, False),
        "rotated": nothing,
        "made in the rehearsal": nothing,
        "new key": everything,
        "new user": everything,
    }
    assert "Brief" not in switch.new.ids("auth/groups")


def test_a_write_after_the_plan_stops_the_pass_that_would_discard_it(switch):
    cluster = switch.cluster
    switch.fill("one")
    switch.postgres.sql("create role nodes login password 'secret'", f"grant create on database {DATABASE} to nodes")
    cluster.variables["BRAID_KV"] = url_of(switch.postgres.address, user="nodes", password="secret")
    master_key = cluster.folder / "master-key"
    master_key.write_text(cluster.variables["BRAID_MASTER_KEY"])
    switch.store = ["--kv", cluster.variables["BRAID_KV"], "--master-key-file", str(master_key)]
    own_key = cluster.create_key("admin")
    node, pending = cluster.server("up", "--data", "node"), []

    def write_after_the_plan(method, target, answer):
        if "/auth/users" in target and pending:
            Api(node.url, switch.key).repository("one").put("side", pending.pop())

    with Proxy(switch.lakefs.http, write_after_the_plan) as proxy:
        switch.source = proxy.url
        switch.rehearse()
        pending.append("late")
        assert "more than the plan names" in switch.refused("--first-pass", "--yes")
        assert '"late"' in switch.first_pass()
    # The rehearsal has ended: the administrator of both systems keeps only its own key.
    own = Api(node.url, own_key)
    assert [key["access_key_id"] for key in own.all("auth/users/admin/credentials")] == [own_key.id]
    assert not own.repository("one").try_put("main", "closed").ok


def test_a_rehearsed_repository_that_stays_behind_is_not_served(switch):
    switch.fill("moved", "left")
    switch.rehearse()
    switch.start_braid()
    left = switch.new.repository("left")
    left.put("main", "tried")
    left.call("POST", "pulls", {"title": "Try", "source_branch": "side", "destination_branch": "main"})
    left.call("PUT", "settings/gc_rules", {"default_retention_days": 3, "branches": []})
    switch.stop_braid()
    objects = switch.objects()
    said = switch.last_pass("--skip", "left")
    assert "left: the rehearsal ends for it too" in said and "left: 'main' has uncommitted writes" in said
    assert "left: changes of its pull requests" in said and "left: changes of its GC rules" in said
    switch.start_braid()
    assert [each["id"] for each in switch.new.all("repositories")] == ["moved"]
    assert {key: tag for key, tag in objects.items() if "lakefs/left/" in key}.items() <= switch.objects().items()
