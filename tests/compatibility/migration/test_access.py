"""Users, keys, groups and policies. lakeFS asks its real ACL server, which shares its database."""

import json
import time

import pytest
from api import Api
from harness import Key, program
from harness.lakefs import SECRET_KEY, database_on, protobuf, write_rows
from switch import Switch, credentials

REPOSITORY = "arn:lakefs:fs:::repository"
READ, ALL = ["fs:Read*", "fs:List*"], ["fs:*"]
CROWD = 20


def statement(effect, actions, resource="*", **conditions):
    """Encodes a statement. A condition is the name of its operator, with one field and one value."""
    fields = [(1, effect), *((2, action) for action in actions), (3, resource)]
    for operator, (field, value) in conditions.items():
        values = protobuf((1, protobuf((1, field), (2, protobuf((1, value))))))
        fields.append((4, protobuf((1, operator), (2, values))))
    return protobuf(*fields)


def allow(*arguments, **conditions):
    return statement("allow", *arguments, **conditions)


def deny(*arguments, **conditions):
    return statement("deny", *arguments, **conditions)


# Each policy has one user, whose name is the policy's in lower case. These mean the same in Braid.
EQUAL = {
    "OneRepository": [allow(ALL, f"{REPOSITORY}/one*")],
    "NoSecrets": [allow(ALL), deny(ALL, f"{REPOSITORY}/*/object/secret/*")],
    "Home": [allow(READ), allow(["fs:WriteObject"], f"{REPOSITORY}/one/object/home/${{user}}/*")],
    "Listed": [allow(READ, json.dumps([f"{REPOSITORY}/two", f"{REPOSITORY}/two/*"]))],
    "NoCommits": [allow(ALL), deny(["fs:CreateCommit"], f"{REPOSITORY}/one/branch/main")],
    "NoListing": [allow(ALL), deny(["fs:ListObjects"], f"{REPOSITORY}/one")],
    # Braid has built-in policies of these names, which allow more.
    "FSFullAccess": [allow(READ, f"{REPOSITORY}/one*")],
    "BraidFullAccess": [allow(READ, f"{REPOSITORY}/two*")],
}
# These must allow no more in Braid than in lakeFS.
NARROWED = {
    "Foreign": [allow([*READ, "catalog:ReadTable", "fs:NoSuchAction"]), deny(["fs:Unknown", "fs:ReadObject"])],
    "OtherAccount": [allow(ALL, "arn:lakefs:fs::123:repository/*")],
    "OnlyObjects": [allow(ALL, f"{REPOSITORY}/one/object/*")],
    "WrongKind": [allow(ALL), deny(["fs:ReadObject", "fs:DeleteBranch", "fs:CreateTag"], f"{REPOSITORY}/one")],
    "Extension": [allow(["braid:*"]), allow(READ)],
    "AnyService": [allow(["*:Read*", "*Branch"])],
    "BadList": [allow(ALL), deny(ALL, "[not a list]")],
    "Region": [allow(ALL), deny(ALL, "arn:lakefs:fs:eu::repository/two*")],
    "OwnKeys": [allow(["auth:*"], "arn:lakefs:auth:::user/${user}")],
}
# The ACL server drops conditions, so it cannot judge these. Each has whether a client on this machine may read.
CONDITIONAL = {
    "FromHere": ([allow(READ, IpAddress=("SourceIp", "127.0.0.0/8"))], True),
    "FromElsewhere": ([allow(READ, IpAddress=("SourceIp", "192.0.2.0/24"))], False),
    "OnlyElsewhere": ([allow(READ), deny(READ, NotIpAddress=("SourceIp", "192.0.2.0/24"))], False),
    "UnknownAllow": ([allow(READ, StringLike=("lakefs:RepositoryMetadata/env", "dev"))], False),
    "UnknownDeny": ([allow(READ), deny(READ, StringNotLike=("lakefs:RepositoryMetadata/env", "dev"))], False),
}
POLICIES = EQUAL | NARROWED | {name: statements for name, (statements, _) in CONDITIONAL.items()}
# Braid has built-in groups `Developers` and `Viewers`, which allow more.
MEMBERS = {
    "reader@example.com": ["Readers"],
    "writer": ["Writers"],
    "super": ["Supers"],
    "second admin": ["Admins"],
    "limited": ["Admins", "Viewers"],
    "developer": ["Developers"],
    "nobody": [],
}
GROUPS = {"Developers": ["OneRepository"], "Viewers": ["NoSecrets"]}


def start_acl_server(switch):
    cluster = switch.cluster
    address, file = cluster.address(), cluster.folder / "acl.yaml"
    settings = {"listen_address": address, "database": database_on(switch.postgres)}
    file.write_text(json.dumps(settings | {"encrypt": {"secret_key": SECRET_KEY}, "cache": {"enabled": False}}))
    cluster.start("acl", [program("LAKEFS_ACL"), "run", "--config", str(file)], address)
    endpoint = f"http://{address}/api/v1"
    return {"auth.ui_config.rbac": "simplified", "auth.api.endpoint": endpoint, "auth.cache.enabled": False}


def create_user(api, name, groups=()):
    api.call("POST", "auth/users", {"id": name})
    for group in groups:
        api.call("PUT", f"auth/groups/{group}/members/{name}")
    created = api.call("POST", f"auth/users/{name}/credentials").json()
    return Key(created["access_key_id"], created["secret_access_key"])


def policy_rows():
    """Yields what the ACL server serves, but has no calls to create."""
    created = protobuf((1, int(time.time())))
    for name, statements in POLICIES.items():
        key = f"policies/{name}"
        yield "auth", key, protobuf((1, created), (2, name), *((3, encoded) for encoded in statements))
        yield "auth", f"uPolicies/{name.lower()}/{key}", protobuf((1, key))
    for group, names in GROUPS.items():
        for name in names:
            yield "auth", f"gPolicies/{group}/policies/{name}", protobuf((1, f"policies/{name}"))


def allowed(url, key, user):
    """Returns the requests that are not refused for lack of permission, even if they fail for another reason."""
    api, own = Api(url, key), f"try-{key.id}"
    requests = {"list users": ("GET", "auth/users", None, {})}
    requests["list own keys"] = ("GET", f"auth/users/{user}/credentials", None, {})
    requests["list other keys"] = ("GET", "auth/users/admin/credentials", None, {})
    requests["create a user"] = ("POST", "auth/users", {"id": "admin"}, {})
    requests["join a group"] = ("PUT", "auth/groups/Admins/members/missing", None, {})
    for name in ("one", "two"):
        below = {
            "read": ("GET", "refs/main/objects", None, {"path": "committed"}),
            "read a secret": ("GET", "refs/main/objects", None, {"path": "secret/file"}),
            "list": ("GET", "refs/main/objects/ls", None, {}),
            "log": ("GET", "refs/main/commits", None, {}),
            "diff": ("GET", "branches/main/diff", None, {}),
            "write": ("POST", "branches/side/objects", None, {"path": own, "data": b"1"}),
            "write at home": ("POST", "branches/side/objects", None, {"path": "home/home/file", "data": b"1"}),
            "delete": ("DELETE", "branches/side/objects", None, {"path": own}),
            "commit": ("POST", "branches/main/commits", {"message": "m", "allow_empty": True}, {}),
            "create a branch": ("POST", "branches", {"name": "side", "source": "main"}, {}),
            "delete a branch": ("DELETE", "branches/missing", None, {}),
            "tag": ("POST", "tags", {"id": "v1", "ref": "main"}, {}),
            "read the rules": ("GET", "settings/gc_rules", None, {}),
            "protect": ("PUT", "settings/branch_protection", [], {}),
            "list pull requests": ("GET", "pulls", None, {}),
            "list runs": ("GET", "actions/runs", None, {}),
        }
        for what, (method, route, *rest) in below.items():
            requests[f"{name}: {what}"] = (method, f"repositories/{name}/{route}", *rest)
    listing = api.send("GET", "repositories")
    granted = {f"{found['id']}: see" for found in listing.json()["results"]} if listing.ok else set()
    for what, (method, route, body, query) in requests.items():
        headers = {"Content-Type": "application/octet-stream"} if "data" in query else None
        if api.send(method, route, body, headers=headers, **query).status_code not in (401, 403):
            granted.add(what)
    return granted


@pytest.fixture(scope="module")
def moved(module_cluster):
    switch = Switch(module_cluster, start_acl_server)
    old = switch.old
    switch.fill("one", "two")
    for name in ("one", "two"):
        old.repository(name).put("main", "secret/file")
        old.repository(name).commit("main")
    for group in GROUPS:
        old.call("POST", "auth/groups", {"id": group})
    members = MEMBERS | {name.lower(): [] for name in POLICIES} | {f"crowd{n}": ["Readers"] for n in range(CROWD)}
    switch.keys = {name: create_user(old, name, groups) for name, groups in members.items()}
    write_rows(switch.postgres, policy_rows())
    switch.revoked = [create_user(old, name, ["Admins"]) for name in ("deleted", "revoked")]
    old.call("DELETE", "auth/users/deleted")
    switch.lakefs.dump_kv(switch.dump)
    old.call("DELETE", f"auth/users/revoked/credentials/{switch.revoked[1].id}")
    judged = [*MEMBERS, *(name.lower() for name in EQUAL | NARROWED)]
    switch.before = {user: allowed(old.url, switch.keys[user], user) for user in judged}
    assert all(switch.before[name.lower()] for name in EQUAL), "lakeFS does not see the policies"
    switch.freeze(switch.first_pass())
    switch.plan = switch.last_pass()
    switch.start_braid()
    return switch


@pytest.mark.parametrize("user", [*MEMBERS, *map(str.lower, EQUAL)])
def test_a_user_may_do_the_same(moved, user):
    assert allowed(moved.new.url, moved.keys[user], user) == moved.before[user]


@pytest.mark.parametrize("policy", NARROWED)
def test_nobody_gains_access_and_losses_are_named(moved, policy):
    user = policy.lower()
    after = allowed(moved.new.url, moved.keys[user], user)
    assert after - moved.before[user] == set()
    assert after == moved.before[user] or policy in moved.plan


@pytest.mark.parametrize("policy", CONDITIONAL)
def test_conditions_hold_or_fail_safely(moved, policy):
    user = policy.lower()
    assert ("one: read" in allowed(moved.new.url, moved.keys[user], user)) == CONDITIONAL[policy][1]
    is_named = any(policy in line and "its condition" in line for line in moved.plan.splitlines())
    assert is_named == policy.startswith("Unknown")


def test_all_keys_work(moved):
    for user, key in moved.keys.items():
        response = Api(moved.new.url, key).send("GET", "user")
        # A policy may deny this request too, and the refusal then names the user.
        assert response.json()["user"]["id"] == user if response.ok else f"user '{user}' lacks" in response.text


def test_only_unlimited_administrators_join_the_built_in_group(moved):
    assert sorted(moved.new.ids("auth/groups/Admins/members")) == ["admin", "revoked", "second admin"]
    assert "limited" in moved.new.ids("auth/groups/lakeFS-Admins/members")


def test_keys_that_lakefs_refuses_stay_behind(moved):
    assert [Api(moved.new.url, key).send("GET", "user").status_code for key in moved.revoked] == [401, 401]
    assert moved.revoked[1].id in moved.plan


def test_a_new_user_has_no_access(moved):
    assert allowed(moved.new.url, create_user(moved.new, "newcomer"), "newcomer") == set()


def test_users_in_two_partitions_need_a_choice(switch):
    """An upgrade has left a user in `auth`, whose key lakeFS no longer accepts."""
    switch.fill("one")
    stale = Key("AKIAJSTALESTALESTALQ", "referee")
    # This is that secret, encrypted with SECRET_KEY.
    encrypted = bytes.fromhex(
        "10eb7814ae6d9e76e427a23257d928df9ddb19748884a083a7094a9d2654d03ff396ee82a738ecf963266f880694c52262645fcfbd63d3"
    )
    created = protobuf((1, int(time.time())))
    key = protobuf((1, stale.id), (2, encrypted), (3, created), (4, "former"))
    rows = {"users/former": protobuf((1, created), (2, "former")), f"uCredentials/former/credentials/{stale.id}": key}
    write_rows(switch.postgres, (("auth", *row) for row in rows.items()))
    switch.lakefs.dump_kv(switch.dump)
    assert "--users-from" in switch.refused("--last-pass", "--yes")
    switch.refused("--last-pass", "--yes", "--users-from", "auth")
    switch.refused("--last-pass", "--yes", "--users-from", "auth", **credentials(switch.key))
    switch.last_pass("--users-from", "basicAuth")
    switch.start_braid()
    assert switch.new.ids("auth/users") == ["admin"]
    assert Api(switch.new.url, stale).send("GET", "user").status_code == 401


def test_users_can_stay_behind(switch):
    switch.fill("one")
    command = switch.command("--last-pass", "--yes", "--no-users")
    del command[command.index("--kv-dump") : command.index("--data")]
    assert switch.run(command, **credentials(switch.key)).code == 0
    switch.start_braid()
    assert switch.new.send("GET", "user").status_code == 401
    Api(switch.node.url, switch.node.first_key()).repository("one").put("main", "new")


def test_users_that_stayed_behind_move_later_and_only_once(switch):
    switch.fill("one")
    command = switch.command("--last-pass", "--yes", "--no-users")
    del command[command.index("--kv-dump") : command.index("--data")]
    assert switch.run(command, **credentials(switch.key)).code == 0
    assert "were moved before" not in switch.last_pass()
    assert "were moved before" in switch.last_pass()
    switch.start_braid()
    assert switch.new.send("GET", "user").ok
