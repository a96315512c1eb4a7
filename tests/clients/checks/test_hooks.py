"""What hooks see, whose rights they have, and how they are bounded."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest
from endpoint import Endpoint
from lakes import Lake, action, lua, start_braid, webhook
from servers import Refused, eventually

HOOK = "_lakefs_actions/guard.yaml"


def assert_refused_and_not_lost(lake, hook, cause):
    head = lake.head()
    lake.put("main", "a")
    lake.put("main", HOOK, action("pre-commit", hook))
    response = lake.try_commit()
    assert response.status_code == 412 and "hook 'hook0' of action 'guard'" in response.text, response.text
    assert cause in response.text and lake.head() == head
    assert len(lake.hooks(lake.runs()[0])[0][1]) < 100_000
    commit = lake.install(action("pre-commit", lua("x = 1")))
    assert lake.call("GET", f"commits/{commit}").json()["parents"] == [head]
    assert lake.run(f"cat @{commit}/a") == "1"


@pytest.mark.parametrize(
    ("how", "timeout", "cause"),
    [
        ("held", "1s", "did not end within 1s"),
        ("dripping", "1s", "did not end within 1s"),
        ("endless", "1m", "longer than 16 MiB"),
        ("twice", "1m", "400 Bad Request: wrong data"),
        ("closed", "1m", ""),
        ("redirect/302//pass", "1m", "only 307 and 308"),
    ],
)
def test_a_webhook_that_misbehaves_refuses_the_commit(lake, endpoint, how, timeout, cause):
    assert_refused_and_not_lost(lake, webhook(f"{endpoint.url}/{how}", timeout=timeout), cause)
    assert len(endpoint.calls) <= 1


def test_a_webhook_logs_in_by_its_url_and_follows_redirects(both, endpoint):
    url = endpoint.url.replace("//", "//user:pass%2Fword@") + "/redirect/307//redirect/308//pass"
    for lake in both:
        lake.install(action("pre-commit", webhook(url, timeout=100)))
        call = endpoint.calls.pop()
        assert (call.path, call.body["repository_id"]) == ("/pass", lake.name)
        assert call.headers["Authorization"] == "Basic dXNlcjpwYXNzL3dvcmQ="
    assert "word" not in both[0].hooks(both[0].runs()[0])[0][1]


def test_a_webhook_is_not_redirected_to_a_host_that_is_not_allowed(lake, endpoint):
    with Endpoint() as other:
        hook = webhook(f"{endpoint.url}/redirect/307/{other.url}/pass")
        assert_refused_and_not_lost(lake, hook, "after a redirect: this server sends no webhooks")
        assert not other.calls


@pytest.mark.parametrize(
    ("script", "timeout", "cause"),
    [
        ("while true do pcall(function() while true do end end) end", "500ms", "did not end within"),
        ("string.match(string.rep('a', 1e5), '.-.-.-.-b')", "500ms", "did not end within"),
        ("local t = {} while true do t[#t + 1] = string.rep('x', 1e5) .. #t end", "1m", "32 MiB of memory"),
        ("while true do print(string.rep('x', 1e5)) end", "1m", "printed more than"),
        ("local function f() return 1 + f() end f()", "1m", ""),
        ("local t = {} t.t = t require('encoding/json').marshal(t)", "1m", ""),
        ("io.open('a')", "1m", "'io'"),
        ("dofile('a')", "1m", "'dofile'"),
        ("require('azure')", "1m", "no Lua module 'azure'"),
        ("if then", "1m", "lua:1:"),
    ],
)
def test_a_script_that_misbehaves_refuses_the_commit(lake, script, timeout, cause):
    assert_refused_and_not_lost(lake, lua(script, timeout=timeout), cause)


def test_hooks_reach_only_the_allowed_hosts_and_variables(server, lake, endpoint):
    other = endpoint.url.replace("127.0.0.1", "localhost")
    assert_refused_and_not_lost(lake, webhook(f"{other}/pass"), "--webhook-hosts")
    script = f"require('net/http').request('{other}/pass')"
    assert_refused_and_not_lost(Lake.on(server.admin), lua(script), "--webhook-hosts")
    script = f"print(args.a, args.b, (require('net/http').request('{endpoint.url}/pass')))"
    args = {"a": "{{ ENV.LAKEFSACTION_TOKEN }}", "b": "{{ ENV.OTHER_SECRET }}"}
    lake.install(action("pre-commit", lua(script, args=args)))
    log = lake.hooks(lake.runs()[0])[-1][1]
    assert "*******\t\t200" in log and "planted" not in log + server.log.read_text()


@pytest.mark.parametrize(("state", "status"), [("success", 201), ("failed", 412), ("running", 412)])
def test_a_dag_is_waited_for(lake, endpoint, state, status):
    properties = {"url": endpoint.url, "dag_id": state, "username": "u", "password": "p", "wait_for_dag": True}
    timeout = {"timeout": "1s" if state == "running" else "1m"}
    lake.put("main", HOOK, action("pre-commit", {"type": "airflow", "properties": properties | timeout}))
    assert lake.try_commit().status_code == status


def test_a_long_password_of_a_dag_is_taken(lake, endpoint):
    properties = {"url": endpoint.url, "dag_id": "success", "username": "u", "password": "p" * 7000}
    lake.put("main", HOOK, action("pre-commit", {"type": "airflow", "properties": properties}))
    assert lake.try_commit().status_code == 201


def test_a_change_cannot_remove_or_replace_its_check(lake):
    hook = {"type": "lua", "properties": {"script_path": "check.lua"}}
    lake.install(action("pre-merge", hook), **{"check.lua": "error('closed')"})
    for files in [{HOOK: None}, {"check.lua": "x = 1"}, {HOOK: action("pre-commit", lua("x = 1"))}]:
        assert "closed" in lake.try_merge(lake.side(files)).text
    lake.run("check hooks LAKE off")
    assert lake.try_merge(lake.side({HOOK: None})).ok


def test_a_script_sees_the_prepared_tree_and_a_late_answer_blocks_no_other(lake, endpoint):
    listing = "select(2, require('lakefs').list_objects(action.repository_id, action.branch_id, '', 'data/'))"
    script = f"if action.commit.metadata.wait then require('net/http').request('{endpoint.url}/held') end\n"
    lake.install(action("pre-commit", lua(script + f"for _, o in ipairs({listing}.results) do print(o.path) end")))
    lake.put("main", "data/early")
    with ThreadPoolExecutor() as pool:
        commit = pool.submit(lake.commit, wait="yes")
        eventually(lambda: endpoint.calls)
        lake.put("main", "data/late")
        lake.side({"data/side": "1"})
        endpoint.released.set()
    assert lake.hooks(lake.runs(commit=commit.result())[0]) == [("completed", "data/early\n")]
    assert "late" not in lake.run(f"ls -r @{commit.result()}/") and "late" in lake.run("diff @main")


def test_a_script_has_the_rights_of_its_user(server, lake):
    other = Lake.on(server.admin)
    lake.run("group create hooks:LAKE")
    lake.run(f"grant reader --repo {other.name} --group hooks:LAKE")
    lake.install(action("pre-commit", lua(f"print((require('lakefs').list_objects('{other.name}', 'main')))")))
    user = server.create_user("writer")
    resource = f"arn:lakefs:fs:::repository/{lake.name}*"
    policy = {"id": "one", "statement": [{"effect": "allow", "action": ["fs:*"], "resource": resource}]}
    server.admin.run("policy create one -", json.dumps(policy))
    server.admin.run("policy attach one --user writer")
    writer = Lake.on(user, lake.name)
    writer.put("main", "a")
    writer.commit()
    assert [lake.hooks(run)[0][1] for run in lake.runs()] == ["401\n", "200\n"]
    for line in ["check hooks LAKE off", "check set LAKE --none --yes", "check list LAKE"]:
        with pytest.raises(Refused, match="permission|allowed|may not"):
            writer.run(line)


def test_hooks_that_cause_each_other_end(lake):
    script = "require('lakefs').create_tag(action.repository_id, 'main', action.tag_id .. 'x')"
    lake.install(action("post-create-tag", lua(script)))
    lake.call("POST", "tags", {"id": "v", "ref": "main"})
    eventually(lambda: any(run["status"] == "failed" for run in lake.runs()))
    assert len(lake.call("GET", "tags").json()["results"]) == 5


def test_resets_and_working_copies_have_events(lake, endpoint, tmp_path):
    first = lake.install(action("pre-commit pre-reset post-reset", webhook(f"{endpoint.url}/pass")))
    lake.run(f"clone @main/ {tmp_path}/copy")
    (tmp_path / "copy/a").write_text("1")
    lake.run(f"commit {tmp_path}/copy -m copy")
    lake.call("PUT", "branches/main/hard_reset", params={"ref": first})
    eventually(lambda: len(endpoint.calls) == 4)
    events = [(call.body["event_type"], call.body["branch_id"]) for call in endpoint.calls]
    assert events == [(event, "main") for event in ["pre-commit", "pre-commit", "pre-reset", "post-reset"]]


@pytest.mark.parametrize("event", ["pre-commit", "post-commit"])
def test_a_kill_while_a_hook_runs_loses_nothing_and_repeats_no_commit(cluster, endpoint, event):
    server = start_braid(cluster, endpoint)
    lake = Lake.on(server.admin)
    lake.put("main", HOOK, action(event, webhook(f"{endpoint.url}/held")))
    with ThreadPoolExecutor() as pool:
        pool.submit(lake.try_commit)
        eventually(lambda: endpoint.calls)
        server.process.kill()
    endpoint.released.set()
    server = start_braid(cluster, endpoint, like=server)
    lake = Lake.on(server.admin, lake.name)
    assert lake.try_commit().status_code == (201 if event == "pre-commit" else 400)
    (run,) = eventually(lake.runs, 60)
    assert (run["event_type"], run["commit_id"], len(endpoint.calls)) == (event, lake.head(), 2)
    assert len(lake.call("GET", "refs/main/commits").json()["results"]) == 2
