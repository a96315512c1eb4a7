"""Which hooks run when the sides of a change have different actions."""

from endpoint import Endpoint
from lakes import Lake, action, lua, webhook

HOOK = "_lakefs_actions/guard.yaml"


def test_a_hook_of_both_versions_runs_once(lake: Lake, endpoint: Endpoint) -> None:
    kept, old, new = (webhook(f"{endpoint.url}/pass?{name}") for name in ["kept", "old", "new"])
    lake.install(action("pre-merge", kept, old))
    assert lake.try_merge(lake.side({HOOK: "# A comment.\n" + action("pre-merge", kept, old)})).ok
    assert lake.try_merge(lake.side({HOOK: action("pre-merge", kept, new)})).ok
    assert [call.path.split("?")[1] for call in endpoint.calls] == ["kept", "old", "kept", "old", "new"]


def test_a_shared_failure_counts_for_the_conditions_of_both(lake: Lake, endpoint: Endpoint) -> None:
    failing, onward, alarm = (webhook(f"{endpoint.url}/{path}") for path in ["fail", "pass?onward", "pass?alarm"])
    lake.install(action("pre-merge", failing))
    side = lake.side({HOOK: action("pre-merge", failing, onward, alarm | {"if": "failure()"})})
    assert lake.try_merge(side).status_code == 412
    assert [call.path for call in endpoint.calls] == ["/fail", "/pass?alarm"]


def test_each_run_of_a_dag_has_its_own_id(lake: Lake, endpoint: Endpoint) -> None:
    properties = {"url": endpoint.url, "dag_id": "success", "username": "u", "password": "p"}
    old, new = ({"type": "airflow", "properties": properties | {"dag_conf": {"n": n}}} for n in [1, 2])
    lake.install(action("pre-merge", old))
    files = {HOOK: action("pre-merge", new), "_lakefs_actions/other.yaml": action("pre-merge", old, name="other")}
    assert lake.try_merge(lake.side(files)).ok
    first = f"lakeFS_hook_hook0_{lake.runs()[0]['run_id']}"
    assert sorted(call.body["dag_run_id"] for call in endpoint.calls) == [first, f"{first}_2", f"{first}_3"]


def test_a_merge_can_bring_a_missing_script_but_not_avoid_one(lake: Lake) -> None:
    lake.install(action("pre-merge", {"type": "lua", "properties": {"script_path": "check.lua"}}))
    assert "there is no script" in lake.try_merge(lake.side({HOOK: None})).text
    side = lake.side({"check.lua": "assert(action.commit.metadata.ticket, 'no ticket')"})
    assert "no ticket" in lake.try_merge(side).text
    assert lake.try_merge(side, ticket="1").ok
    assert "no ticket" in lake.try_merge(lake.side({"check.lua": "x = 1"})).text


def test_an_uncommitted_action_guards_the_creation_of_branches(both: list[Lake]) -> None:
    for lake in both:
        head = lake.install(action("pre-merge", lua("x = 1")))
        # lakeFS caches the actions of a ref that has had an event.
        lake.call("POST", "branches", {"name": "work", "source": head})
        lake.put("work", HOOK, action("pre-create-branch", lua("error('no branches')")))
        assert "no branches" in lake.send("POST", "branches", {"name": "new", "source": "work"}).text
        lake.call("POST", "branches", {"name": "new", "source": head})


def test_an_uncommitted_deletion_avoids_no_action(lake: Lake) -> None:
    side = lake.side({HOOK: action("pre-create-branch", lua("error('no branches')"))})
    lake.call("DELETE", f"branches/{side}/objects", params={"path": HOOK})
    assert "no branches" in lake.send("POST", "branches", {"name": "new", "source": side}).text
