"""Diffs take equal content at one path for one version, but readers notice if only one of its uploads is erased."""

import pytest
from lake import ERASE

DEV = "braid://lake/dev"


def test_another_upload_at_a_path_that_shares_the_data_is_in_the_plan(lake):
    lake.run(f"branch create {DEV}")
    (lake.cluster.folder / "file").write_text("secret")
    for line in (f"put file {DEV}/selected", f"cp {DEV}/selected {DEV}/keys/a", f"commit {DEV} -m Uploads"):
        lake.run(line)
    objects = lake.json("erase lake selected --reason Leaked --yes")["plan"]["objects"]
    assert sorted(each["path"] for each in objects) == ["keys/a", "keys/a", "selected"]
    lake.fails("cat @/keys/a", 1, "was erased")
    assert lake.run("cat @/kept") == "public"


def test_an_upload_over_erased_data_is_a_change_to_commit_and_to_roll_back_to(lake):
    lake.run(f"branch create {DEV}")
    lake.run(ERASE)
    lake.put("kept", "public")
    lake.fails("commit @ -m Again", 1, "no changes to commit")
    lake.put("keys/a", "secret")
    lake.run("commit @ -m Again")
    assert lake.run("cat braid://lake/main~0/keys/a") == "secret"
    lake.fails("cat braid://lake/main~1/keys/a", 1, "was erased")
    lake.run(f"branch rollback {DEV} main")
    assert lake.run(f"cat {DEV}/keys/a") == "secret"


@pytest.mark.parametrize(("source", "destination"), [("dev", "main"), ("main", "dev")])
def test_an_upload_over_erased_data_conflicts_with_a_move_of_it(lake, source, destination):
    lake.run(f"branch create {DEV}")
    lake.run(ERASE)
    lake.put("kept", "public")
    lake.put("keys/a", "secret")
    lake.run("commit @ -m Again")
    for line in (f"mv {DEV}/keys/a {DEV}/b", f"mv {DEV}/kept {DEV}/c", f"commit {DEV} -m Moves"):
        lake.run(line)
    merge = f"merge braid://lake/{source} {destination}"
    lake.fails(merge, 1, "moved 'keys/a' to 'b'")
    lake.run(f"{merge} --take theirs:b")
    assert lake.run(f"cat braid://lake/{destination}/c") == "public"
