"""Required checks, by the command line."""

import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from lakes import Lake, action, lua, parquet, webhook
from servers import Refused, eventually

START = {f"raw/{number}": "1" for number in range(4)} | {"t/day=1/a.parquet": parquet(id=[1], name=["a"])}


def require(lake, **check):
    lake.run("check set LAKE -", json.dumps({"checks": [{"name": "rule", "branches": ["main"], **check}]}))


@pytest.mark.parametrize(
    ("check", "wrong", "cause", "right"),
    [
        ({"type": "frozen", "paths": "raw"}, {"raw/9": "1"}, "'raw/9' was added", {"rawer": "1"}),
        ({"type": "append_only", "paths": "raw/"}, {"raw/1": "2"}, "'raw/1' was changed", {"raw/9": "1"}),
        (
            {"type": "max_deleted", "prefix": "raw/", "percent": 25},
            {"raw/1": None, "raw/2": None},
            "2 of 4 objects",
            {"raw/1": None},
        ),
        ({"type": "file_endings", "allow": ".csv"}, {"a.txt": "1"}, "'a.txt' was added", {"a.CSV": "1", "raw/1": None}),
        ({"type": "attributes", "paths": "raw/", "require": "owner"}, {"raw/9": "1"}, "'owner' is missing", {"a": "1"}),
        ({"type": "quota", "prefix": "raw/", "objects": 5}, {"raw/8": "", "raw/9": ""}, "6 objects", {"raw/9": ""}),
        ({"type": "quota", "prefix": "raw/", "bytes": "1KB"}, {"raw/1": "x" * 999}, "1002 bytes", {"raw/1": "x" * 9}),
        (
            {"type": "parquet_schema"},
            {"t/day=2/a.parquet": parquet(id=["1"], name=["a"])},
            "column 'id' is optional BYTE_ARRAY",
            {"t/day=2/a.parquet": parquet(name=["a"], id=[1], more=[1.5]), "u/a.parquet": parquet(other=[1])},
        ),
        (
            {"type": "parquet_schema"},
            {f"t/{name}.parquet": parquet(id=[1], name=["a"], more=[more]) for name, more in [("b", 1), ("c", "1")]},
            "the new column 'more'",
            {f"t/{name}.parquet": parquet(id=[1], name=["a"], more=[1]) for name in "bc"},
        ),
        ({"type": "file_endings", "allow": "csv"}, {"notcsv": "1"}, "'notcsv' was added", {"a.csv": "1"}),
        ({"type": "parquet_schema"}, {"t/b.parquet": "id,name"}, "not a Parquet file", {"t/_SUCCESS": ""}),
    ],
)
def test_a_rule_refuses_by_name_and_path_and_its_verdict_stays(lake, check, wrong, cause, right):
    assert lake.try_merge(lake.side(START)).ok
    require(lake, **check)
    side, head = lake.side(wrong), lake.head()
    for line in [f"check run @main --merge {side}", f"merge @{side} main"]:
        with pytest.raises(Refused, match=re.escape(cause)) as refusal:
            lake.run(line)
    assert "check 'rule' failed" in str(refusal.value)
    assert cause in lake.user.run(re.search("`braid (check show .*?)`", str(refusal.value))[1])
    side = lake.side(right)
    lake.run(f"check run @main --merge {side}")
    assert (lake.head(), len(lake.runs())) == (head, 1)
    lake.run(f"merge @{side} main")
    assert re.search("passed.*rule|rule.*passed", lake.run("show @main"))
    assert len(lake.run("check list LAKE --failed -o json").splitlines()) == 1


def test_attributes_and_commit_metadata_must_match(lake):
    require(lake, type="attributes", require={"owner": "team-.*"})
    for owner, status in [("me", 412), ("team-ml", 201)]:
        lake.put("main", "a", owner=owner)
        assert lake.try_commit().status_code == status
    require(lake, type="commit_metadata", require={"ticket": r"\d+"})
    lake.put("main", "b")
    assert [lake.try_commit(ticket=ticket).status_code for ticket in ["", "1x", "12"]] == [412, 412, 201]


def test_a_new_commit_voids_approvals(server, lake):
    require(lake, type="approvals")
    side = lake.side({"a": "1"})
    reviewer = Lake.on(server.create_user("reviewer", f"writer --repo {lake.name}"), lake.name)
    assert "only by pull requests" in lake.try_merge(side).text
    pull = lake.call("POST", "pulls", {"title": "t", "source_branch": side, "destination_branch": "main"}).json()["id"]
    with pytest.raises(Refused, match="someone else"):
        lake.run(f"pr approve @{pull}")
    assert "0 of 1 approvals" in lake.send("PUT", f"pulls/{pull}/merge").text
    reviewer.run(f"pr approve @{pull}")
    lake.put(side, "b")
    lake.commit(side)
    assert "voided 1" in lake.send("PUT", f"pulls/{pull}/merge").text
    reviewer.run(f"pr approve @{pull}")
    lake.call("PUT", f"pulls/{pull}/merge")
    assert "approved by reviewer" in lake.hooks(lake.runs()[0])[0][1]


def test_a_status_counts_for_its_commit_and_from_its_user(server, lake):
    sides = [lake.side({name: "1"}) for name in "ab"]
    require(lake, type="status", status="tests", users=["ci"], up_to_date=True)
    ci = Lake.on(server.create_user("ci", f"writer --repo {lake.name}"), lake.name)
    lake.run(f"check report @{sides[0]} tests success")
    assert "has no status 'tests' from ci" in lake.try_merge(sides[0]).text
    ci.run(f"check report @{sides[0]} tests failure -d broken")
    assert "broken" in lake.try_merge(sides[0]).text
    for side in sides:
        ci.run(f"check report @{lake.head(side)} tests success")
    lake.run("user suspend ci")
    assert "'ci' was deleted or suspended" in lake.try_merge(sides[0]).text
    lake.run("user resume ci")
    assert lake.try_merge(sides[0]).ok
    assert "lacks changes of 'main'" in lake.try_merge(sides[1]).text


def test_a_guarded_branch_cannot_be_replaced_by_way_of_its_name(lake):
    assert lake.try_merge(lake.side(START)).ok
    require(lake, type="frozen", paths="raw/", branches=["release-*"])
    side = lake.side({"raw/1": "2"})
    assert lake.send("POST", "branches", {"name": "release-1", "source": side}).status_code == 412
    lake.call("POST", "branches", {"name": "release-1", "source": "main"})
    assert lake.send("DELETE", "branches/release-1").status_code == 412
    assert lake.send("PUT", "branches/release-1/hard_reset", params={"ref": side}).status_code == 412


def test_a_new_branch_gets_nothing_unchecked_from_an_open_default_branch(lake):
    require(lake, type="file_endings", allow=".csv", branches=["prod"])
    for files, status in [({"a.exe": "1"}, 412), ({"a.exe": None, "a.csv": "1"}, 201)]:
        assert lake.try_merge(lake.side(files)).ok
        assert lake.send("POST", "branches", {"name": "prod", "source": "main"}).status_code == status


def test_a_failure_that_is_reported_while_other_checks_run_stops_the_merge(lake, endpoint):
    checks = [{"type": "status", "status": "tests", "users": ["admin"]}, webhook(f"{endpoint.url}/held")]
    checks = [{"name": check["type"], "branches": ["main"], **check} for check in checks]
    side = lake.side({"a": "1"})
    lake.run("check set LAKE -", json.dumps({"checks": checks}))
    lake.run(f"check report @{side} tests success")
    with ThreadPoolExecutor() as pool:
        merge = pool.submit(lake.try_merge, side)
        eventually(lambda: endpoint.calls)
        lake.run(f"check report @{side} tests failure -d broken")
        endpoint.released.set()
    assert "broken" in merge.result().text


def test_a_trial_changes_nothing(lake):
    require(lake, **lua("print((require('lakefs').create_tag(action.repository_id, 'main', 'v1')))"))
    lake.put("main", "a")
    assert "403" in lake.run("check run @main")
    assert lake.call("GET", "tags").json()["results"] == lake.runs() == []
    assert "a" in lake.run("diff @main")


def test_checks_are_restored_with_a_dump(server, lake):
    require(lake, type="frozen")
    namespace = json.loads(lake.run("repo show LAKE -o json"))["storage_namespace"]
    lake.run("dump LAKE")
    lake.call("DELETE", "")
    lake.run(f"restore LAKE --storage-namespace {namespace}")
    lake.put("main", "a")
    assert lake.try_commit().status_code == 412


def test_files_are_validated_without_a_server(lake, tmp_path):
    (tmp_path / "good.yaml").write_text(action("pre-commit", lua("x = 1")))
    lake.run(f"check validate {tmp_path}")
    (tmp_path / "bad.yaml").write_text(action("pre-commit", lua("x ="), name="other"))
    with pytest.raises(Refused, match="bad.yaml.*lua:1:"):
        lake.run(f"check validate {tmp_path}")
    with pytest.raises(Refused, match="'pathes' is not a key"):
        require(lake, type="frozen", pathes="a")


def test_a_schema_that_crashes_its_decoder_is_refused_and_the_next_file_is_still_read(lake):
    require(lake, type="parquet_schema")
    # In Thrift: a list of 300,000 groups that each hold the next.
    footer = b"\x29\xfc\xe0\xa7\x12" + b"\x35\x02\x18\x01g\x15\x02\x00" * 300_000
    deep = b"PAR1" + footer + len(footer).to_bytes(4, "little") + b"PAR1"
    side = lake.side({"t/a.parquet": deep, "t/b.parquet": parquet(id=[1]), "t/c.parquet": parquet(id=["1"])})
    with pytest.raises(Refused, match="(?s)t/a.parquet.*nested too deeply.*t/c.parquet.*column 'id'"):
        lake.run(f"merge @{side} main")
