"""What keeps an erasure from taking more than its plan, or than its user may."""

import json

from harness import BUCKET
from harness.connection import S3, Connection
from lake import ERASE


def test_a_selection_must_match_something_and_not_everything(lake):
    for item in ("keys", "--prefix none/", "--checksum 0123"):
        lake.fails(f"{ERASE} {item}", 1, "matches nothing")
    lake.fails(f"{ERASE} --prefix k", 1, "whole repository")
    lake.run("repo read-only lake")
    lake.fails(ERASE, 1, "read-only")
    lake.assert_intact()


def test_equal_bytes_stay_until_their_checksum_is_selected(lake):
    lake.put("twin", "secret")
    lake.fails(ERASE, 3, "'twin' has had the same content")
    assert lake.run("cat @/twin") == "secret"
    lake.run(f"erase lake --checksum {lake.json('stat @/twin')['checksum']} --reason Leaked --yes")
    lake.fails("cat @/twin", 1, "was erased")


def test_only_the_unfinished_uploads_of_selected_paths_are_aborted(lake):
    gateway = S3(Connection(lake.node.http), lake.keys["admin"])
    for path in ("keys/a", "keys/b"):
        gateway.send("POST", f"lake/main/{path}", uploads="")
    assert len(lake.json(ERASE)["plan"]["objects"]) == 2
    assert lake.bucket.send("GET", BUCKET, uploads="").body.count(b"<UploadId>") == 1


def test_a_repository_that_links_the_data_has_its_say(lake):
    lake.run(f"import {lake.address('keys/a').rsplit('/', 1)[0]}/ braid://pond/main/linked/")
    lake.fails(ERASE, 1, "'pond' shares the data.*braid:EraseData", "ada")
    lake.run("erase hold add pond linked --reason Case")
    lake.fails(ERASE, 1, "in repository 'pond' is under a legal hold")
    lake.run("erase hold release pond linked")
    lake.run("erase approval pond on")
    lake.fails(ERASE, 3, "approv")
    erasure = lake.json("erase list lake")["id"]
    for line in (f"erase show lake {erasure}", f"erase approve lake {erasure} --yes"):
        lake.fails(line, 1, "'pond' shares the data", "ada")
    lake.assert_intact()


def test_a_mistyped_path_is_explained_and_not_held_unless_it_exists(lake):
    for path, mistake in [("/keys/a", "leading '/'"), ("keys/*", "patterns are not expanded")]:
        lake.fails(f"erase lake {path} --dry-run", 1, mistake)
        lake.fails(f"erase hold add lake {path} --reason Case", 1, f"is not held: .*{mistake}")
    lake.put("keys/*", "starred")
    lake.run("erase hold add lake keys/* --reason Case")


def test_a_hold_that_covers_nothing_needs_a_confirmation(lake):
    for path in ("kyes/", "key", "keys/a/"):
        lake.fails(f"erase hold add lake {path} --reason Case", 2, "use --yes to hold")
    assert lake.run("erase hold list lake") == ""
    for path in ("deleted/a", "staged"):
        lake.put(path, "1")
    lake.run("commit @ -m Add -- deleted/a")
    lake.run("rm @/deleted/a")
    lake.run("commit @ -m Remove -- deleted/a")
    lake.run("branch create braid://lake/other")
    lake.run("cp @/staged braid://lake/other/elsewhere")
    held = ["deleted", "deleted/a", "elsewhere", "keys", "staged"]
    for path in [*held, "later --yes", "later"]:
        lake.run(f"erase hold add lake {path} --reason Case")
    assert len(lake.run("erase hold list lake").splitlines()) == len(held) + 1


def test_a_reader_does_not_see_holds(lake):
    lake.run("grant reader --user ada --repo pond")
    lake.run("erase hold add pond linked --reason Case --yes")
    lake.fails("erase hold list pond", 1, "ManageErasureRules", "ada")


def test_an_approval_is_refused_once_the_data_has_another_path(lake):
    erasure = lake.request()
    lake.run("cp @/keys/a @/needed")
    lake.fails(f"erase approve lake {erasure} --yes", 1, "has come to 'lake/needed'", "ada")
    lake.assert_intact()


def test_an_approval_is_refused_if_the_requester_has_lost_the_permission(lake):
    erasure = lake.request("ada")
    lake.run("user suspend ada")
    lake.fails(f"erase approve lake {erasure} --yes", 1, "may no longer")
    lake.assert_intact()


def test_a_version_from_after_the_plan_stays_and_is_in_the_receipt(lake):
    erasure = lake.request()
    lake.put("keys/a", "rotated")
    lake.fails(f"erase approve lake {erasure} --yes", 3, "unplanned", "ada")
    assert lake.run("cat @/keys/a") == "rotated"


def test_a_plan_that_was_changed_in_the_bucket_deletes_nothing(lake):
    lake.proxy.holds = lambda method, request: method == "GET" and b"/plan.json" in request
    erasure = lake.json(f"{ERASE} --no-wait")["id"]
    uri = f"{lake.json('repo show lake')['storage_namespace']}/_braid/erasures/{erasure}/plan.json"
    plan = lake.bucket.send("GET", uri).body.decode()
    lake.bucket.send("PUT", uri, plan.replace(lake.address("keys/a"), lake.address("kept")).encode())
    lake.proxy.release()
    lake.node.wait_until("has noticed", lambda: "not the plan" in lake.run(f"job show erase:lake:{erasure}"))
    lake.fails("repo delete lake --data --yes", 1, "an erasure is running")
    lake.run(f"job cancel erase:lake:{erasure}")
    lake.assert_intact()


def test_the_record_of_a_dump_binds_no_other_repository(lake):
    lake.bucket.send("PUT", f"{BUCKET}/theirs/file", b"theirs")
    for name in ("lake", "pond"):
        lake.run(f"import s3://{BUCKET}/theirs/ braid://{name}/main/imported/ -m Import")
    namespace = lake.json("repo show pond")["storage_namespace"]
    objects = [lake.json(f"stat @/{path}") for path in ("kept", "imported/file")]
    data = [{"address": one["physical_address"], "size": 6, "checksum": one["checksum"]} for one in objects]
    record = json.dumps({"format": 1, "erased_at": 1, "data": data})
    lake.bucket.send("PUT", f"{namespace}/_braid/erasures/{'a' * 32}/record.json", record.encode())
    for line in ("dump pond", "repo delete pond --yes", f"restore pond --storage-namespace {namespace}"):
        lake.run(line)
    lake.fails("cat braid://pond/main/imported/file", 1, "was erased")
    assert lake.run("cat @/imported/file") == "theirs"
    lake.assert_intact()


def test_a_receipt_is_verified_in_a_repository_that_was_restored_under_another_name(lake):
    namespace = lake.json("repo show lake")["storage_namespace"]
    lake.run(f"{ERASE} --receipt receipt.json")
    for line in ("dump lake", "repo delete lake --yes", f"restore sea --storage-namespace {namespace}"):
        lake.run(line)
    assert "is valid" in lake.run("erase verify receipt.json --repo sea")
