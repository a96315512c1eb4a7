"""Rules mean what was typed, and one that can guard nothing is refused or warned of."""

import json

import pytest
from servers import Refused
from test_script_permissions import member

HOOK = "name: stop\non: {pre-commit: {branches: [NAME]}}\nhooks: [{id: stop, type: lua, properties: {script: error()}}]"


def document(keys: str) -> str:
    return "checks:\n- " + "\n  ".join(["name: rule", *keys.split("; ")])


def warnings(lake, line: str, stdin: str = "") -> list[str]:
    process = lake.user.start(line.replace("LAKE", lake.name))
    said = "".join(process.communicate(stdin, timeout=120))
    assert process.returncode == 0, said
    return [line for line in said.splitlines() if line.startswith("warning: ")]


@pytest.mark.parametrize("name", ["1.10", "2024_01", "007", "0x10", "1e3", "True"])
@pytest.mark.parametrize("is_hook", [False, True])
def test_a_branch_that_is_named_like_a_number_is_guarded(lake, name: str, is_hook: bool) -> None:
    lake.call("POST", "branches", {"name": name, "source": "main"})
    if is_hook:
        lake.put(name, "_lakefs_actions/stop.yaml", HOOK.replace("NAME", name))
    else:
        lake.run("check set LAKE -", document(f"branches: [{name}]; type: frozen"))
    lake.put(name, "a")
    assert lake.try_commit(name).status_code == 412


def test_several_paths_in_one_text_are_refused(lake) -> None:
    with pytest.raises(Refused, match="read as one path"):
        lake.run("check set LAKE -", document("branches: main; type: frozen; paths: hr/, ml/"))


def test_the_server_warns_of_names_that_match_nothing(lake) -> None:
    keys = "branches: [main, mai, ma*, relase-*]; type: approvals; users: [admin, nobody]; groups: [Admins, nogroup]"
    assert warnings(lake, "check set LAKE -", document(keys)) == [
        f"warning: no branch of '{lake.name}' matches 'mai' now",
        f"warning: no branch of '{lake.name}' matches 'relase-*' now",
        "warning: there is no user 'nobody' now",
        "warning: there is no group 'nogroup' now",
    ]


def test_validating_and_setting_give_the_same_warnings(lake, tmp_path) -> None:
    file = tmp_path / "checks.yaml"
    file.write_text(document("branches: main; type: frozen; paths: hr, ml"))
    said = warnings(lake, f"check validate {file}")
    assert len(said) == 1 and "'hr, ml' is read as one path" in said[0]
    assert warnings(lake, f"check set LAKE {file}") == said


def test_the_commit_of_an_action_warns_of_patterns_that_match_nothing(lake) -> None:
    path, commit = "_lakefs_actions/stop.yaml", "commit braid://LAKE/main -m next"
    hook = HOOK.replace("pre-commit:", "pre-create-branch: {branches: [later]}, pre-merge:")
    lake.put("main", path, hook.replace("NAME", "main, 'm[a-c]i?', mai, relase-*"))
    assert warnings(lake, commit) == [
        f"warning: {path}: no branch of '{lake.name}' matches '{pattern}' now" for pattern in ["mai", "relase-*"]
    ]
    lake.put("main", "a")
    assert warnings(lake, commit) == []


@pytest.mark.parametrize("denied", ["fs:ListBranches", "fs:ReadObject"])
def test_a_warning_tells_nothing_that_its_user_may_not_read(lake, denied: str) -> None:
    writer, deny = member(lake, "writer --repo LAKE"), {"effect": "deny", "action": [denied], "resource": "*"}
    lake.run(f"policy create {writer.login} -", json.dumps({"statement": [deny]}))
    lake.run(f"policy attach {writer.login} --user {writer.login}")
    lake.put("main", "_lakefs_actions/stop.yaml", HOOK.replace("NAME", "absent"))
    assert warnings(writer, "commit braid://LAKE/main -m next") == []
