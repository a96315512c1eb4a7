"""The two dialects of Lua, large files, and what is said of a script before it runs."""

import json
import random

import pytest
from lakes import action, lua, parquet
from servers import Refused
from test_required import require
from test_rules import warnings
from test_script_permissions import member

BY_PATH = {"type": "lua", "properties": {"script_path": "scripts/export.lua"}}
MISSING = "line 1: Braid has no Lua module 'azure'"


def test_find_takes_text_in_an_action_and_a_pattern_in_a_required_check(lake):
    script = "assert(not (action.commit.metadata.path or ''):find('raw-pii'), 'found by WHOM')"
    lake.install(action("pre-commit", lua(script.replace("WHOM", "the action"))))
    require(lake, **lua(script.replace("WHOM", "the check")))
    lake.put("main", "a")
    assert "found by the action" in lake.try_commit(path="raw-pii").text
    assert "found by the check" in lake.try_commit(path="rawwpii").text
    lake.commit(path="clean")


def test_floats_in_arguments_arrive_exactly(lake):
    lake.put(
        "main",
        "_lakefs_actions/a.yaml",
        action("pre-commit", lua("print(args.a == 944.2351234567891)", args={"a": 944.2351234567891})),
    )
    lake.commit()
    assert lake.hooks(lake.runs()[0]) == [("completed", "true\n")]


def test_the_schema_of_a_file_larger_than_the_memory_is_read(lake):
    script = """
        local _, file = require("lakefs").get_object(action.repository_id, action.branch_id, "large")
        print(require("encoding/parquet").get_schema(file)[1].name, #file)
        if action.commit.metadata.digest then require("crypto/sha256").digest(file) end"""
    file = parquet(image=[random.Random(row).randbytes(1 << 20) for row in range(34)])
    lake.install(action("pre-commit", lua(script, timeout="10m")), large=file)
    assert lake.hooks(lake.runs()[0]) == [("completed", f"image\t{len(file)}\n")]
    lake.put("main", "a")
    assert "32 MiB of memory" in lake.try_commit(digest="yes").text


def test_the_actions_of_a_ref_are_validated_while_hooks_are_off(lake):
    lake.run("check hooks LAKE off")
    lake.install(action("post-merge", BY_PATH))
    with pytest.raises(Refused, match="guard.yaml: the script 'scripts/export.lua': it does not exist"):
        lake.run("check validate @main")
    lake.put("main", "scripts/export.lua", "require('azure')")
    with pytest.raises(Refused, match=MISSING):
        lake.run("check validate @main")
    lake.put("main", "scripts/export.lua", "username:find('%d')")
    (warning,) = warnings(lake, "check validate braid://LAKE/main")
    assert "takes '%d' as plain text" in warning


def test_a_local_action_is_validated_with_its_script(lake, tmp_path):
    for folder in ["_lakefs_actions", "scripts"]:
        (tmp_path / folder).mkdir()
    (tmp_path / "_lakefs_actions/a.yaml").write_text(action("post-merge", BY_PATH))
    command = f"check validate {tmp_path}/_lakefs_actions"
    assert "is not checked" in warnings(lake, command)[0]
    (tmp_path / "scripts/export.lua").write_text("require('azure')")
    with pytest.raises(Refused, match=MISSING):
        lake.run(command)


@pytest.mark.parametrize("may_read", [True, False])
def test_a_commit_names_the_missing_modules_of_scripts_that_its_user_may_read(lake, may_read):
    writer = member(lake, "writer --repo LAKE")
    if not may_read:
        scripts = f"arn:lakefs:fs:::repository/{lake.name}/object/scripts/*"
        deny = {"effect": "deny", "action": ["fs:ReadObject"], "resource": scripts}
        lake.run(f"policy create {writer.login} -", json.dumps({"statement": [deny]}))
        lake.run(f"policy attach {writer.login} --user {writer.login}")
    lake.put("main", "_lakefs_actions/a.yaml", action("post-merge", lua("require('azure')"), BY_PATH))
    lake.put("main", "scripts/export.lua", "require('azure')")
    places = ["_lakefs_actions/a.yaml: the script of 'hook0'"] + ["scripts/export.lua"] * may_read
    assert warnings(writer, "commit braid://LAKE/main -m next") == [f"warning: {at}: {MISSING}" for at in places]
