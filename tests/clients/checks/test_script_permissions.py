"""Whose permissions hooks and required scripts have."""

import json
import secrets

import boto3
import pytest
from lakes import Lake, action, lua
from servers import Refused, Server, eventually

READ = 'print(require("lakefs").get_object("{}", "main", "{}"))'
NO_TMP = """local code, diff = require("lakefs").diff_branch(action.repository_id, action.branch_id)
if code ~= 200 then error("status " .. code) end
for _, change in ipairs(diff.results) do if change.path:sub(-4) == ".tmp" then error("found " .. change.path) end end"""


def member(lake, *grants):
    """Returns the repository as a new user with these grants has it."""
    name = f"user-{secrets.token_hex(4)}"
    user = lake.user.server.create_user(name)
    for grant in grants:
        lake.run(f"grant {grant} --user {name}")
    own = Lake.on(user, lake.name)
    own.login = name
    return own


def without_hr(lake):
    """Returns a writer of all but `hr/`."""
    own = member(lake, "writer --repo LAKE")
    deny = {"effect": "deny", "action": ["fs:*"], "resource": f"arn:lakefs:fs:::repository/{lake.name}/object/hr/*"}
    lake.run(f"policy create {own.login} -", json.dumps({"statement": [deny]}))
    lake.run(f"policy attach {own.login} --user {own.login}")
    return own


def printed(lake):
    """Commits as the administrator, and returns the output of the hooks."""
    lake.put("main", secrets.token_hex(4))
    lake.commit()
    return "".join(output for _, output in lake.hooks(lake.runs()[0]))


def planted(lake):
    """Commits a file in `hr/` and one outside, and returns a script that prints both."""
    lake.put("main", "hr/pay", "PLANTED")
    lake.put("main", "open", "PUBLIC")
    lake.commit()
    return READ.format(lake.name, "hr/pay") + "\n" + READ.format(lake.name, "open")


@pytest.fixture
def secret(lake):
    return planted(lake)


def test_a_hook_has_no_more_than_its_author_even_if_an_administrator_commits_it(lake, secret):
    author = without_hr(lake)
    author.put("main", "_lakefs_actions/a.yaml", action("pre-commit", lua(secret)))
    output = printed(lake)
    assert "PUBLIC" in output
    assert "PLANTED" not in output
    assert f"'{author.login}', who wrote '_lakefs_actions/a.yaml'" in output
    for user in [lake, author]:
        user.run("cp @main/_lakefs_actions/a.yaml @main/copy.lua")
    assert "PLANTED" not in printed(lake)
    lake.run(f"user delete {author.login} --yes")
    assert "PUBLIC" not in printed(lake)
    lake.put("main", "_lakefs_actions/a.yaml", action("pre-commit", lua(secret), name="adopted"))
    assert "PLANTED" in printed(lake)


def tagging(lake, tag):
    return lua(f'require("lakefs").create_tag("{lake.name}", "main", "{tag}")')


def outputs_after_tags(lake, count):
    def runs():
        return [run for run in lake.runs() if run["event_type"] == "post-create-tag"]

    eventually(lambda: len(runs()) == count)
    return [("PLANTED" in output, "PUBLIC" in output) for output in (str(lake.hooks(run)) for run in runs())]


def test_a_hooks_author_limits_all_hooks_that_it_leads_to(lake, secret):
    lake.install(action("post-create-tag", lua(secret), tagging(lake, "second")))
    without_hr(lake).put("main", "_lakefs_actions/a.yaml", action("post-commit", tagging(lake, "first"), name="tags"))
    lake.commit()
    assert outputs_after_tags(lake, 2) == [(False, True)] * 2


def test_the_group_of_a_hook_limits_the_hooks_that_it_triggers_in_another_repository(lake, server):
    other = Lake.on(server.admin)
    other.install(action("post-create-tag", lua(planted(other))))
    lake.run("group create hooks:LAKE")
    lake.run(f"grant writer --repo {other.name} --group hooks:LAKE")
    lake.run(f"policy attach {without_hr(other).login} --group hooks:LAKE")
    lake.install(action("post-commit", tagging(other, "first")))
    assert outputs_after_tags(other, 1) == [(False, True)]


def test_an_imported_hook_has_no_more_than_its_importer(cluster):
    cluster.s3()
    keys = {name.lower(): cluster.variables[name] for name in ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"]}
    bucket = boto3.client("s3", endpoint_url=f"http://{cluster.s3_address}", region_name="us-east-1", **keys)
    with Server(cluster) as server:
        lake = Lake.on(server.admin)
        script, importer = planted(lake), without_hr(lake)
        allow = {"effect": "allow", "action": ["fs:ImportFromStorage"], "resource": "*"}
        lake.run("policy create imports -", json.dumps({"statement": [allow]}))
        lake.run(f"policy attach imports --user {importer.login}")
        for user, name in [(lake, "first"), (importer, "replaced")]:
            bucket.put_object(Bucket="lake", Key="hooks/a.yaml", Body=action("pre-commit", lua(script), name=name))
            user.run("import s3://lake/hooks/ @main/_lakefs_actions/")
            output = printed(lake)
            assert ("PLANTED" in output, "PUBLIC" in output) == (user is lake, True)
            lake.run("rm @main/_lakefs_actions/a.yaml")
            lake.commit()


def test_a_hook_keeps_its_author_through_a_dump_and_a_restore(lake, secret):
    without_hr(lake).put("main", "_lakefs_actions/a.yaml", action("pre-commit", lua(secret)))
    printed(lake)
    namespace = lake.call("GET", "").json()["storage_namespace"]
    for line in ["dump LAKE", "repo delete LAKE --yes", f"restore LAKE --storage-namespace {namespace}"]:
        lake.run(line)
    output = printed(lake)
    assert ("PLANTED" in output, "PUBLIC" in output) == (False, True)


def test_a_hook_keeps_its_author_when_its_repository_is_restored_from_a_backup(cluster):
    cluster.s3()
    master_key = {"BRAID_MASTER_KEY": cluster.variables["BRAID_MASTER_KEY"]}
    with Server(cluster, **master_key) as server:
        lake = Lake.on(server.admin)
        script = planted(lake)
        without_hr(lake).put("main", "_lakefs_actions/a.yaml", action("pre-commit", lua(script)))
        printed(lake)
        backup = server.admin.json("backup create")[-1]["location"]
        lake.run("repo delete LAKE --yes")
    restore = [cluster.braid, "backup", "restore", backup, "--data", str(server.data), "--repository", lake.name]
    cluster.execute(restore)
    with Server(cluster, like=server, **master_key) as restored:
        output = printed(Lake.on(restored.admin, lake.name))
    assert ("PLANTED" in output, "PUBLIC" in output) == (False, True)


@pytest.mark.parametrize(("path", "reads_open"), [("scripts/a.lua", True), ("scripts/a.txt", False)])
def test_the_author_of_a_script_counts_too(lake, secret, path, reads_open):
    lake.put(
        "main", "_lakefs_actions/a.yaml", action("pre-commit", {"type": "lua", "properties": {"script_path": path}})
    )
    without_hr(lake).put("main", path, secret)
    output = printed(lake)
    assert ("PLANTED" in output, "PUBLIC" in output) == (False, reads_open)


def test_a_hook_that_a_token_wrote_has_not_the_permissions_of_the_tokens_maker(lake, secret):
    token = lake.user.json(f"token writer --repo {lake.name} --path _lakefs_actions/")[0]["token"]
    job = type(lake.user)(lake.user.server, BRAID_TOKEN=token)
    job.run(f"put - braid://{lake.name}/main/_lakefs_actions/a.yaml", action("pre-commit", lua(secret)))
    assert "PLANTED" not in printed(lake)


def test_a_hook_has_no_more_than_its_trigger_and_its_script_need_not_be_readable(lake, secret):
    hook = {"type": "lua", "properties": {"script_path": "hr/a.lua"}}
    lake.install(action("pre-commit", hook), **{"hr/a.lua": secret})
    trigger = without_hr(lake)
    trigger.put("main", "a")
    trigger.commit()
    output = trigger.hooks(trigger.runs()[0])[0][1]
    assert ("PLANTED" in output, "PUBLIC" in output) == (False, True)


@pytest.mark.parametrize("is_required", [False, True])
def test_scripts_reach_another_repository_only_with_the_permissions_of_their_group(lake, server, is_required):
    other = Lake.on(server.admin)
    other.put("main", "pay", "PLANTED")
    hook = lua(READ.format(other.name, "pay"))
    if is_required:
        lake.run("check set LAKE -", json.dumps({"checks": [{"name": "rule", "branches": ["main"], **hook}]}))
    else:
        lake.install(action("pre-commit", hook))
    assert "PLANTED" not in printed(lake)
    lake.run("group create hooks:LAKE")
    lake.run(f"grant reader --repo {other.name} --group hooks:LAKE")
    assert "PLANTED" in printed(lake)


def test_a_required_script_gives_all_users_one_verdict_and_hides_only_its_reason(lake):
    lake.run("check set LAKE -", json.dumps({"checks": [{"name": "rule", "branches": ["main"], **lua(NO_TMP)}]}))
    limited = member(lake, "writer --repo LAKE --path ml/")
    blind = {"effect": "allow", "action": ["fs:WriteObject"], "resource": "*"}
    lake.run(f"policy create {limited.login} -", json.dumps({"statement": [blind]}))
    lake.run(f"policy attach {limited.login} --user {limited.login}")
    limited.put("main", "ml/a.tmp")
    assert "found ml/a.tmp" in limited.try_commit().text
    limited.run("rm @main/ml/a.tmp")
    limited.put("main", "ml/a")
    lake.put("main", "hr/hidden.tmp")
    refusal = limited.try_commit()
    assert refusal.status_code == 412
    with pytest.raises(Refused) as trial:
        limited.run("check run @main")
    assert "hidden.tmp" not in refusal.text + str(trial.value) + str(limited.hooks(limited.runs()[0]))
    assert "hidden.tmp" in str(lake.hooks(lake.runs()[0]))
    assert "found hr/hidden.tmp" in lake.try_commit().text
    eventually(lambda: lake.run("audit --repo LAKE --refused -o json").count("the checks failed in the run") == 3)
    assert "hidden.tmp" not in lake.run("audit --repo LAKE --refused -o json")
    lake.run("rm @main/hr/hidden.tmp")
    token = lake.user.json(f"token writer --repo {lake.name} --ref main")[0]["token"]
    type(lake.user)(lake.user.server, BRAID_TOKEN=token).run(f"commit braid://{lake.name}/main -m clean")


def test_what_a_required_script_read_on_another_ref_is_shown_only_to_its_readers(lake):
    script = f'error(select(2, require("lakefs").get_object("{lake.name}", "{lake.side({"pay": "PLANTED"})}", "pay")))'
    lake.run("check set LAKE -", json.dumps({"checks": [{"name": "rule", "branches": ["main"], **lua(script)}]}))
    limited = member(lake, "reader --repo LAKE --ref main")
    lake.put("main", "a")
    token = lake.user.json(f"token writer --repo {lake.name} --ref main")[0]["token"]
    with pytest.raises(Refused, match="check 'rule' failed") as refusal:
        type(lake.user)(lake.user.server, BRAID_TOKEN=token).run(f"commit braid://{lake.name}/main -m a")
    assert "PLANTED" not in str(refusal.value)
    assert "PLANTED" in lake.try_commit().text
    assert ["PLANTED" in str(limited.hooks(run)) for run in limited.runs()] == [False, False]
    assert "PLANTED" in str(lake.hooks(lake.runs()[0]))
