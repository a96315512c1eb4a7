"""The command line lands only what was seen, and serves users with limited roles."""

import re
import shutil

import pytest
from servers import Refused


def commit(user, branch, **files):
    for folder, text in files.items():
        user.run(f"put - braid://lake/{branch}/{folder}/a", text)
    return user.json(f"commit braid://lake/{branch} -m change")[0]["id"]


@pytest.fixture
def admin(server):
    server.admin.run("repo create lake")
    commit(server.admin, "main", hr="1", ml="1")
    server.admin.run("branch create braid://lake/side")
    return server.admin


def test_a_commit_takes_only_the_changes_of_its_digest(admin):
    admin.run("put - braid://lake/main/ml/a", "101")
    seen = admin.run("diff braid://lake/main --digest").strip()
    admin.run("put - braid://lake/main/hr/a", "999")
    with pytest.raises(Refused, match="not the expected ones"):
        admin.run(f"commit braid://lake/main -m late --expect-changes {seen}")
    assert admin.run("diff braid://lake/main --digest --path ml/").strip() == seen
    admin.run(f"commit braid://lake/main -m part --expect-changes {seen} -- ml/")


@pytest.mark.parametrize("by_pull_request", [False, True])
def test_the_options_of_a_dry_run_land_its_result_or_nothing(admin, by_pull_request):
    commit(admin, "main", ml="main")
    commit(admin, "side", ml="101")
    pull = admin.json("pr create braid://lake/side main --title change")[0]["id"]
    merge = f"pr merge braid://lake/{pull}" if by_pull_request else "merge braid://lake/side main"
    merge += " --strategy source-wins"
    first = admin.run(f"{merge} --dry-run").splitlines()
    assert first[0] == "~ ml/a"
    commit(admin, "side", ml="999")
    result = re.search(r"braid://\S+", first[2])[0]
    assert admin.run(f"cat {result}/ml/a") == "101"
    with pytest.raises(Refused, match="not at the expected"):
        admin.run(f"{merge} {first[-1]}")
    admin.run(f"{merge} {admin.run(f'{merge} --dry-run').splitlines()[-1]}")
    assert admin.run("cat braid://lake/main/ml/a") == "999"


def test_a_limited_reviewer_is_told_of_hidden_changes_and_conflicts(server, admin):
    writer = server.create_user("ml", "writer --repo lake --path ml/")
    head = commit(admin, "side", hr="2", ml="2")
    pull = "braid://lake/" + admin.json("pr create braid://lake/side main --title change")[0]["id"]
    for user, is_hidden in [(admin, False), (writer, True)]:
        for line in [f"pr show {pull}", f"pr diff {pull} --summary", "diff braid://lake/main side --summary"]:
            [shown] = user.json(line)
            assert (shown["source_commit_id"], shown["has_hidden_changes"]) == (head, is_hidden)
    commit(admin, "main", hr="3")
    with pytest.raises(Refused, match="hint: ask someone"):
        writer.run("merge braid://lake/side main")


def test_a_reader_of_a_path_clones_it_without_its_slash(server, admin, tmp_path):
    server.create_user("reader", "reader --repo lake --path ml/").run(f"clone braid://lake/main/ml {tmp_path / 'ml'}")
    assert (tmp_path / "ml/a").read_text() == "1"


@pytest.mark.parametrize("loses_index", [False, True])
def test_a_reader_of_a_ref_follows_it_also_after_a_hard_reset(server, admin, tmp_path, loses_index):
    reader, folder = server.create_user("reader", "reader --repo lake --ref main"), tmp_path / "copy"
    reader.variables["XDG_CACHE_HOME"] = tmp_path / "cache"
    reader.run(f"clone braid://lake/main {folder}")
    commit(admin, "main", ml="2")
    reader.run(f"pull {folder}")
    assert "~ ml/a" in reader.run("show braid://lake/main")
    admin.run("branch reset braid://lake/main --hard main~1 --yes")
    if loses_index:
        shutil.rmtree(tmp_path / "cache")
    with pytest.raises(Refused, match="1 path changed here"):
        reader.run(f"pull {folder}")
    reader.run(f"pull {folder} --force")
    assert (folder / "ml/a").read_text() == "1"
