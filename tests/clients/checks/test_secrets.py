"""Which hooks and required checks get secrets, variables and hosts."""

import json
import re

import pytest
from lakes import Lake, action, lua, start_braid, webhook
from servers import Refused, User, eventually
from test_script_permissions import member

VARIABLE = "LAKEFSACTION_TOKEN"


def leaking(name):
    """Returns a hook that gets past the masking of logs."""
    return lua("print(args.value) error(string.reverse(args.value))", args={"value": f"{{{{ ENV.{name} }}}}"})


def outcome(lake, hook, author=None):
    """Returns what a commit says whose new hook is by `author`, and discards the hook."""
    (author or lake).put("main", "_lakefs_actions/guard.yaml", action("pre-commit", hook))
    response = lake.try_commit()
    assert response.status_code == 412, response.text
    lake.run("branch reset @main --yes")
    return response.json()["message"]


def check(hook):
    return json.dumps({"checks": [{"name": "script", "branches": ["main"], **hook}]})


def required_outcome(lake):
    lake.put("main", "a")
    response = lake.try_commit()
    return "" if response.ok else response.json()["message"]


def warnings(user, line):
    process = user.start(line)
    _, errors = process.communicate(timeout=120)
    assert process.returncode == 0, errors
    return errors


@pytest.fixture
def own_server(cluster, endpoint):
    """Bindings change a whole installation."""
    with start_braid(cluster, endpoint) as server:
        yield server


def test_a_secret_reaches_only_the_maintainers_hooks_of_its_repository(lake, server):
    maintainer = member(lake, "maintainer --repo LAKE")
    writer = member(lake, "writer --repo LAKE")
    maintainer.run("secret set LAKE KEY", "stored-value\r\n")
    with pytest.raises(Refused, match="braid:ManageSecrets"):
        writer.run("secret set LAKE KEY", "other")
    assert "eulav-derots;" in outcome(writer, leaking("KEY"), maintainer)
    assert "lacks braid:UseSecrets" in outcome(maintainer, leaking("KEY"), writer)
    assert "eulav" not in outcome(Lake.on(server.admin), leaking("KEY"))

    script = {"type": "lua", "properties": {"script_path": "a.lua", "args": leaking("KEY")["properties"]["args"]}}
    writer.put("main", "a.lua", "error(string.reverse(args.value))")
    assert "who wrote 'a.lua', lacks" in outcome(maintainer, script)

    logs = [output for run in lake.runs() for _, output in lake.hooks(run)]
    shown = [lake.run("secret list LAKE -o json"), lake.run("audit"), server.log.read_text(), *logs]
    assert "KEY" in shown[0]
    assert "*******" in "".join(logs)
    assert not [text for text in shown if "stored-value" in text]
    lake.run("secret delete LAKE KEY")
    assert "eulav" not in outcome(maintainer, leaking("KEY"))


def test_a_new_repository_of_the_same_name_inherits_nothing(own_server):
    lake = Lake.on(own_server.admin)
    lake.run("secret set LAKE KEY", "stored-value")
    lake.run(f"secret bind LAKE {VARIABLE}")
    lake.run("repo delete LAKE --yes")
    lake.run("repo create LAKE")
    assert lake.run("secret list LAKE") == ""
    assert "no repository" in lake.run("secret list")


def test_variables_and_hosts_reach_the_hooks_that_they_were_given_to(own_server, endpoint):
    finance = Lake.on(own_server.admin)
    sandbox = Lake.on(own_server.admin)
    writer = member(finance, "writer --repo LAKE")
    host = endpoint.url.removeprefix("http://")
    call = webhook(f"{endpoint.url}/fail")
    assert "nekot" in outcome(sandbox, leaking(VARIABLE))
    assert "only hooks that administrators wrote" in finance.run("secret list")
    assert "unbound" in finance.run("secret list LAKE")
    for author in writer, member(finance, "admin --repo LAKE"):
        said = outcome(finance, leaking(VARIABLE), author)
        assert "nekot" not in said and f"braid secret bind {finance.name}" in said
    assert "wrong data" in outcome(writer, call)

    with pytest.raises(Refused, match="braid:ManageServerBindings"):
        member(sandbox, "admin --repo LAKE").run(f"secret bind LAKE {VARIABLE}")
    finance.run(f"secret bind LAKE {VARIABLE}")
    finance.run(f"host bind LAKE {host}")
    assert "nekot" in outcome(finance, leaking(VARIABLE))
    assert "wrong data" in outcome(finance, call)
    endpoint.calls.clear()
    assert f"no variable {VARIABLE}" in outcome(sandbox, leaking(VARIABLE))
    assert "is not bound to repository" in outcome(sandbox, call)
    assert "lacks braid:UseSecrets" in outcome(writer, call)
    with pytest.raises(Refused, match="is not bound to repository"):
        sandbox.run(f"webhook create LAKE events {endpoint.url}/pass")
    assert not endpoint.calls

    finance.run(f"secret unbind LAKE {VARIABLE}")
    assert "nekot" not in outcome(finance, leaking(VARIABLE)) + outcome(sandbox, leaking(VARIABLE))
    finance.run(f"secret share {VARIABLE}")
    assert "nekot" in outcome(writer, leaking(VARIABLE))
    assert "all repositories" in finance.run("secret list")


def test_an_administrator_who_commits_the_file_of_another_gives_it_no_unbound_variable(lake):
    member(lake, "writer --repo LAKE").put("main", "drafts/a.yaml", action("pre-commit", leaking(VARIABLE)))
    member(lake, "maintainer --repo LAKE").run("mv @main/drafts/ @main/_lakefs_actions/")
    lake.run("check hooks LAKE off")
    lake.commit()
    lake.run("check hooks LAKE on")
    said = required_outcome(lake)
    assert "nekot" not in said and "it is not bound" in said


def test_a_webhook_of_the_feed_stops_when_its_host_is_bound_elsewhere(own_server, endpoint):
    lake = Lake.on(own_server.admin)
    lake.run(f"webhook create LAKE events {endpoint.url}/fail")
    Lake.on(own_server.admin).run(f"host bind LAKE {endpoint.url.removeprefix('http://')}")
    lake.put("main", "a")
    eventually(lambda: "is not bound to repository" in lake.run("webhook list LAKE"))


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ("user suspend NAME", "deleted or suspended"),
        ("user delete NAME --yes", "deleted or suspended"),
        ("revoke maintainer --repo LAKE --user NAME", "has no access"),
    ],
)
def test_what_a_former_author_wrote_gets_nothing(lake, endpoint, line, reason):
    author = member(lake, "maintainer --repo LAKE")
    author.install(action("pre-create-branch", webhook(f"{endpoint.url}/pass")))
    author.run("secret set LAKE KEY", "stored-value")
    author.run("check set LAKE -", check(lua("print()", args={"value": "{{ ENV.KEY }}"})))
    assert required_outcome(lake) == ""
    lake.run("branch create @before")
    lake.run(line.replace("NAME", author.login))
    lake.put("main", "b")
    assert reason in required_outcome(lake)
    with pytest.raises(Refused, match=reason):
        lake.run("branch create @after")
    assert len(endpoint.calls) == 1


def test_required_checks_get_nothing_while_hooks_are_off(lake, endpoint):
    lake.run("check set LAKE -", check(leaking(VARIABLE)))
    assert "nekot" in required_outcome(lake)
    lake.run("check hooks LAKE off")
    assert "hooks are off" in required_outcome(lake)
    for hook in leaking(VARIABLE), webhook(f"{endpoint.url}/pass"):
        with pytest.raises(Refused, match="hooks are off"):
            lake.run("check run @main --hooks --file -", check(hook))
    assert not endpoint.calls


def test_a_hook_after_a_merge_has_the_scope_of_its_token_and_the_merge_says_if_that_may_not_do(own_server):
    lake = Lake.on(own_server.admin)
    lake.run(f"secret share {VARIABLE}")
    script = f'print(require("lakefs").get_object("{lake.name}", action.commit_id, "hr/pay"))'
    hook = lua(script, args={"value": f"{{{{ ENV.{VARIABLE} }}}}"})
    member(lake, "writer --repo LAKE").install(action("post-merge", hook), **{"hr/pay": "PLANTED"})
    for count, (scope, printed) in enumerate([("", "PLANTED"), ("--path docs/", "the token's scope does not")], 1):
        token = lake.user.json(f"token writer --repo {lake.name} {scope}")[0]["token"]
        source = lake.side({f"docs/{count}": "1"})
        said = warnings(User(lake.user.server, BRAID_TOKEN=token), f"merge braid://{lake.name}/{source} main")
        assert ("an export can fail" in said) == bool(scope), said
        eventually(lambda count=count: len(lake.runs()) == count)
        assert printed in lake.hooks(lake.runs()[0])[0][1]

    lake.install(action("post-merge", leaking("LAKEFSACTION_ABSENT")))
    said = warnings(lake.user, f"merge braid://{lake.name}/{lake.side({'c': '1'})} main")
    assert "will fail after this merge" in said


def test_a_merge_says_that_its_hook_failed_last_time(lake):
    lake.install(action("post-merge", lua("error()")))
    assert warnings(lake.user, f"merge braid://{lake.name}/{lake.side({'a': '1'})} main") == ""
    [run] = eventually(lake.runs)
    assert run["run_id"] in warnings(lake.user, f"merge braid://{lake.name}/{lake.side({'b': '1'})} main")


def test_a_dry_run_names_what_a_commit_would_leave_and_naming_that_is_refused(lake):
    limited = member(lake, "writer --repo LAKE --path ml/", "reader --repo LAKE")
    limited.put("main", "ml/a")
    lake.put("main", "hr/a")
    said = warnings(limited.user, f"commit braid://{lake.name}/main -m a --dry-run")
    assert "'hr/a' stay uncommitted" in said
    with pytest.raises(Refused, match="lacks the permission fs:WriteObject"):
        limited.run("commit @main -m a -- ml/a hr/a")
    digest = re.search(r"--expect-changes (\w+)", said)[1]
    limited.run(f"commit @main -m a --expect-changes {digest}")
    assert [one["path"] for one in lake.call("GET", "branches/main/diff").json()["results"]] == ["hr/a"]


def test_a_check_keeps_its_author_when_a_maintainer_edits_the_others(lake):
    lake.run("secret set LAKE KEY", "stored-value")
    author = member(lake, "writer --repo LAKE")
    allowed = {"effect": "allow", "action": ["branches:SetBranchProtectionRules"], "resource": "*"}
    lake.run(f"policy create {author.login} -", json.dumps({"statement": [allowed]}))
    lake.run(f"policy attach {author.login} --user {author.login}")
    author.run("check set LAKE -", check(leaking("KEY")))
    lake.run("check set LAKE --add -", check({"name": "other", **lua("print()")}))
    assert "lacks braid:UseSecrets" in required_outcome(lake)
    lake.run("check set LAKE --remove other")
    assert "lacks braid:UseSecrets" in required_outcome(lake)
    lake.run("check set LAKE -", check(leaking("KEY")))
    assert "eulav-derots" in required_outcome(lake)
