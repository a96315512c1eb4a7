"""What keeps the verdict on a plain file from being complete, and the way there."""

import json

from harness.connection import S3, Connection
from lake import ERASE


def hook(script):
    hooks = [{"id": "quote", "type": "lua", "properties": {"script": script}}]
    return json.dumps({"name": "audit", "on": {"pre-commit": None}, "hooks": hooks})


def test_an_ordinary_file_is_complete_beside_a_hook_that_reads_nothing(lake):
    lake.put("_lakefs_actions/a.yaml", hook('print("fine")'))
    lake.run("commit @ -m Hook")
    erasure = lake.json(ERASE)
    assert erasure["verdict"] == erasure["plan"]["verdict"] == "complete"
    assert erasure["content_remains"] is False
    receipt = json.loads(lake.run(f"erase receipt lake {erasure['id']}"))["receipt"]
    assert (receipt["format"], receipt["verdict"], len(receipt["plan"]["searched"])) == (2, "complete", 9)


def test_the_output_of_a_hook_counts_and_is_deleted_on_request(lake):
    lake.put("_lakefs_actions/a.yaml", hook('print(require("lakefs").get_object("lake", "main", "keys/a"))'))
    lake.run("commit @ -m Hook")
    run = lake.json("check list braid://lake")["id"]
    lake.fails(ERASE, 3, f"check_log lake: .*{run}.*--check-logs.*verdict: unknown")
    assert "secret" in lake.run(f"check show braid://lake/{run}")
    lake.fails(f"{ERASE} --check-logs", 3, "output was deleted: 1")
    assert "secret" not in lake.run(f"check show braid://lake/{run}")


def test_files_that_a_directory_had_before_its_move_are_named(lake):
    for name in ("a", "b"):
        lake.put(f"inbox/7/{name}", name)
    lake.run("commit @ -m Inbox")
    lake.run("rm @/inbox/7/b")
    lake.run("mv @/inbox/7/ @/people/7/")
    lake.run("commit @ -m Move")
    lake.fails("erase lake people/7/ --reason Asked --yes", 3, "former_path inbox/7/b: .*braid erase lake inbox/7/b")
    assert lake.run("cat @~1/inbox/7/b") == "b"
    lake.run("erase lake people/7/ inbox/7/b --reason Asked --yes")


def test_the_other_copies_of_a_deleted_original_are_named(lake):
    gateway = S3(Connection(lake.node.http), lake.keys["admin"])
    lake.run("repo create landing")
    gateway.send("PUT", "landing/main/a", b"a person")
    for name in ("lake", "pond"):
        gateway.send("PUT", f"{name}/main/copy", headers={"x-amz-copy-source": "landing/main/a"})
    lake.run("repo delete landing --data --yes")
    checksum = lake.json("stat @/copy")["checksum"]
    hint = f"braid erase pond --checksum {checksum}"
    lake.fails("erase lake copy --reason Asked --yes", 3, f"sibling .*{hint}.*incomplete")
    lake.run(f"erase pond --checksum {checksum} --reason Asked --yes")
    lake.run(f"erase verify lake {lake.json('erase list lake')['id']}")


def test_hidden_versions_of_the_copies_of_an_inline_object_are_named(lake):
    lake.cluster.set_s3(quirks=["keeps-versions"])
    lake.run("repo options lake --inline-limit")
    lake.put("small", "hush")
    lake.proxy.denied_parameters.add("versions")
    lake.fails("erase lake small --reason Leaked --yes --receipt denied.json", 3, "")
    remnants = json.loads((lake.cluster.folder / "denied.json").read_text())["receipt"]["plan"]["remnants"]
    assert sorted(remnant["kind"] for remnant in remnants if remnant["has_content"]) == ["inline", "unchecked"]
