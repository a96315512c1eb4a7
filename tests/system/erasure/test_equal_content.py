"""Diffs take equal content at one path for one version, but readers notice if only one of its uploads is erased."""

import time

import pytest
from lake import ERASE

DEV = "braid://lake/dev"
in_both_directions = pytest.mark.parametrize(("source", "destination"), [("dev", "main"), ("main", "dev")])


def upload_again(lake, path="keys/a"):
    lake.put(path, "secret")
    lake.run("commit @ -m Again")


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
    upload_again(lake)
    assert lake.run("cat braid://lake/main~0/keys/a") == "secret"
    lake.fails("cat braid://lake/main~1/keys/a", 1, "was erased")
    lake.run(f"branch rollback {DEV} main")
    assert lake.run(f"cat {DEV}/keys/a") == "secret"


@in_both_directions
def test_an_upload_over_erased_data_conflicts_with_a_move_of_it(lake, source, destination):
    lake.run(f"branch create {DEV}")
    lake.run(ERASE)
    lake.put("kept", "public")
    upload_again(lake)
    for line in (f"mv {DEV}/keys/a {DEV}/b", f"mv {DEV}/kept {DEV}/c", f"commit {DEV} -m Moves"):
        lake.run(line)
    merge = f"merge braid://lake/{source} {destination}"
    lake.fails(merge, 1, "moved 'keys/a' to 'b'")
    lake.run(f"{merge} --strategy {'source' if source == 'main' else 'dest'}-wins")
    assert lake.run(f"cat braid://lake/{destination}/c") == "public"
    assert lake.run(f"cat braid://lake/{destination}/keys/a") == "secret"


@in_both_directions
@pytest.mark.parametrize("change", [f"rm {DEV}/keys/a", f"cp {DEV}/kept {DEV}/keys/a"])
def test_an_upload_over_erased_data_conflicts_with_a_deletion_or_other_content(lake, source, destination, change):
    lake.run(f"branch create {DEV}")
    lake.run(ERASE)
    upload_again(lake)
    lake.run(change)
    lake.run(f"commit {DEV} -m Change")
    merge = f"merge braid://lake/{source} {destination}"
    lake.fails(merge, 1, "stored 'keys/a' again after it was erased")
    lake.run(f"{merge} --take {'theirs' if source == 'main' else 'ours'}:keys/a")
    assert lake.run(f"cat braid://lake/{destination}/keys/a") == "secret"


@in_both_directions
@pytest.mark.parametrize("attributes", [[], ["team=ml"]])
def test_a_merge_keeps_the_readable_one_of_two_equal_additions(lake, source, destination, attributes):
    lake.run(f"branch create {DEV}")
    lake.run(ERASE)
    lake.run(f"mv {DEV}/keys/a {DEV}/b")
    for attribute in attributes:
        lake.run(f"attr set {DEV}/b {attribute}")
    lake.run(f"commit {DEV} -m Move")
    upload_again(lake, "b")
    lake.run(f"merge braid://lake/{source} {destination}")
    assert lake.run(f"cat braid://lake/{destination}/b") == "secret"
    assert len(lake.json(f"stat braid://lake/{destination}/b")["metadata"]) == len(attributes)


def test_a_merge_into_an_unchanged_branch_keeps_its_upload_if_an_equal_import_is_erased(lake):
    (lake.cluster.folder / "file").write_text("secret")
    for line in (
        "put file braid://pond/main/a",
        "commit braid://pond/main -m Upload",
        "branch create braid://pond/dev",
        f"import --object {lake.address('keys/a')} braid://pond/dev/a -m Import",
    ):
        lake.run(line)
    lake.fails(ERASE, 3, "former_path a: .*braid erase pond a")
    lake.run("merge braid://pond/dev main")
    lake.fails("cat braid://pond/dev/a", 1, "was erased")
    assert lake.run("cat braid://pond/main/a") == "secret"


def test_a_move_of_readable_data_does_not_conflict_with_a_return_to_the_erased_data(lake):
    lake.run("tag create braid://lake/old main")
    lake.run(ERASE)
    upload_again(lake)
    for line in (
        f"branch create {DEV}",
        f"rm {DEV}/keys/a",
        f"commit {DEV} -m Deletion",
        f"branch rollback {DEV} old",
        "mv @/keys/a @/b",
        "commit @ -m Move",
        f"merge {DEV} main",
    ):
        lake.run(line)
    assert lake.run("cat @/b") == "secret"


@in_both_directions
def test_of_two_merge_bases_the_readable_data_counts(lake, source, destination):
    for line in ("branch create braid://lake/erased", "mv braid://lake/erased/keys/a braid://lake/erased/b"):
        lake.run(line)
    lake.run("commit braid://lake/erased -m Move")
    lake.run(ERASE)
    upload_again(lake, "b")
    for line in (
        f"branch create {DEV} erased",
        "merge @ dev",
        "merge braid://lake/erased main",
        f"rm {DEV}/b",
        f"commit {DEV} -m Deletion",
        f"merge braid://lake/{source} {destination}",
    ):
        lake.run(line)
    lake.fails(f"cat braid://lake/{destination}/b", 1, "not found|no object")


def test_a_rollback_with_other_changes_keeps_or_restores_readable_data(lake):
    lake.run(f"branch create {DEV}")
    lake.run(ERASE)
    lake.put("other", "text")
    upload_again(lake)
    lake.run(f"branch rollback {DEV} main")
    assert lake.run(f"cat {DEV}/keys/a") == "secret"
    lake.run("branch rollback @ main~1")
    assert lake.run("cat @/keys/a") == "secret"


@in_both_directions
def test_an_upload_over_erased_data_is_a_change_of_its_unit(lake, source, destination):
    lake.run("repo options lake --unit keys")
    lake.run(f"branch create {DEV}")
    lake.run(ERASE)
    upload_again(lake)
    lake.run(f"cp {DEV}/kept {DEV}/keys/new")
    lake.run(f"commit {DEV} -m Addition")
    lake.fails(f"merge braid://lake/{source} {destination}", 1, "'keys/'")


@pytest.mark.parametrize("order", [("erased", "readable"), ("readable", "erased")])
def test_the_order_of_a_readable_and_an_erased_merge_base_does_not_matter(lake, order):
    lake.run("tag create braid://lake/old main")
    lake.run(ERASE)
    upload_again(lake)
    for name in (*order, "dev"):
        lake.run(f"branch create braid://lake/{name}")
    lake.run("rm braid://lake/erased/keys/a")
    lake.run("commit braid://lake/erased -m Deletion")
    lake.run("branch rollback braid://lake/erased old")
    for name in order:
        time.sleep(1)  # Bases are ordered by their dates, in seconds.
        lake.run(f"cp @/kept braid://lake/{name}/{name}")
        lake.run(f"commit braid://lake/{name} -m Copy")
        for destination in ("main", "dev"):
            lake.run(f"merge braid://lake/{name} {destination}")
    for line in (f"rm {DEV}/keys/a", f"commit {DEV} -m Deletion", f"merge {DEV} main"):
        lake.run(line)
    lake.fails("cat @/keys/a", 1, "not found|no object")
