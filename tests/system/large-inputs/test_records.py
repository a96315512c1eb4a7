"""Lists of refs, commits, users and other records are complete, although their reader outlasts a page token."""

import json
import time
from contextlib import closing

import pytest
from items import ITEMS, PAGED, assert_same
from lake import select, split_into_batches, start_lake
from listing import exercises


def make_names(kind, count=PAGED):
    """Returns sorted names, of which one page does not fit into a pipe."""
    return [f"{kind}-{number:05}-".ljust(63, "x") for number in range(count)]


def keep_own(kind, names):
    return [name for name in names if name.startswith(f"{kind}-")]


@pytest.fixture(scope="module")
def receiver(module_cluster):
    """The address for webhooks, at which nobody listens."""
    return module_cluster.address()


@pytest.fixture(scope="module")
def lake(module_cluster, receiver):
    """A server of its own, because many repositories give it work whenever time passes."""
    lake = start_lake(module_cluster, "--webhook-hosts", receiver)
    lake.create_repository("lake")
    with lake.grpc:
        yield lake


# Commits and refs


@pytest.fixture(scope="module")
def history(lake):
    """The messages of the commits of the branch `history`, newest first. Each commit has the object `kept`."""
    lake.grpc.call("CreateBranch", name="history", source="empty")
    lake.fill("history", "old", ["kept"])
    # Together they are as long as the paths of the other tests.
    messages = [f"{number:05} {'m' * 9_000}" for number in range(PAGED)]
    for batch in split_into_batches(messages, 100):
        commit = {"op": "commit", "branch": "braid://lake/history", "allow_empty": True}
        (lake.cluster.folder / "set").write_text("\n".join(json.dumps(commit | {"message": text}) for text in batch))
        assert len(lake.run("commit-set set")) == len(batch)
    return messages[::-1]


@pytest.fixture(scope="module")
def tags(lake):
    names = make_names("tag", ITEMS)
    for batch in split_into_batches(names):
        members = [{"tag": {"repository": "lake", "name": name, "reference": "main"}} for name in batch]
        lake.grpc.call("CommitSet", members=members)
    return names


@pytest.fixture(scope="module")
def branches(lake):
    names = make_names("job")
    lake.call_for_each("CreateBranch", [{"name": name, "source": "main"} for name in names])
    return names


@exercises("braid log", "braid commit-set", "Ref.log")
def test_log(lake, repository, history):
    expected = [*history, "Repository created"]
    assert_same(select("message", lake.read_slowly("log braid://lake/history")), expected)
    assert_same([commit.message for commit in lake.iterate_slowly(repository.branch("history").log())], expected)


@exercises("braid pack", "braid contains")
def test_contains(lake, history):
    assert lake.run("pack lake")[-1]["commits"] > PAGED
    assert_same(sorted(select("message", lake.read_slowly("contains braid://lake/history/kept"))), history[::-1])


@exercises("braid tag list")
def test_tag_list(lake, tags):
    assert_same(select("name", lake.read_slowly("tag list lake --prefix tag-")), tags)


@exercises("Repository.tags")
def test_tags(lake, repository, tags):
    assert_same([tag.name for tag in lake.iterate_slowly(repository.tags("tag-"))], tags)


@exercises("braid reflog")
def test_reflog(lake, tags):
    assert_same(sorted(keep_own("tag", select("name", lake.read_slowly("reflog lake")))), tags)


@exercises("Repository.reflog")
def test_reflog_in_python(lake, repository, tags):
    assert_same(sorted(keep_own("tag", [entry.ref for entry in lake.iterate_slowly(repository.reflog())])), tags)


@exercises("braid branch list")
def test_branch_list(lake, branches):
    assert_same(select("name", lake.read_slowly("branch list lake --prefix job-")), branches)


@exercises("Repository.branches", "Repository.branch_details")
def test_branches(lake, repository, branches):
    for listed in repository.branches, repository.branch_details:
        assert_same([branch.name for branch in lake.iterate_slowly(listed("job-"))], branches)


@pytest.fixture(scope="module")
def deleted_branches(lake):
    names = make_names("ended")
    lake.run("repo create deleted")
    lake.call_for_each("CreateBranch", [{"repository": "deleted", "name": name, "source": "main"} for name in names])
    lake.read_slowly("branch delete --yes " + " ".join(f"braid://deleted/{name}" for name in names))
    return names


@exercises("braid branch delete", "braid branch list")
def test_deleted_branches(lake, deleted_branches):
    assert select("name", lake.run("branch list deleted")) == ["main"]
    assert_same(sorted(select("name", lake.read_slowly("branch list deleted --deleted"))), deleted_branches)


@exercises("Repository.deleted_branches")
def test_deleted_branches_in_python(lake, deleted_branches):
    entries = lake.iterate_slowly(lake.connect().repository("deleted").deleted_branches())
    assert_same(sorted(entry.ref for entry in entries), deleted_branches)


# Pull requests and checks


@pytest.fixture(scope="module")
def pulls(lake, branches):
    """The titles of the pull requests."""
    requests = [{"title": name, "source": name, "destination": "main"} for name in branches]
    lake.call_for_each("CreatePullRequest", requests)
    return branches


@exercises("braid pr list")
def test_pr_list(lake, pulls):
    assert_same(sorted(keep_own("job", select("title", lake.read_slowly("pr list lake")))), pulls)


@exercises("Repository.pull_requests")
def test_pull_requests(lake, repository, pulls):
    titles = [pull.title for pull in lake.iterate_slowly(repository.pull_requests())]
    assert_same(sorted(keep_own("job", titles)), pulls)


@pytest.fixture(scope="module")
def pull(lake, history):
    return lake.grpc.call("CreatePullRequest", title="History", source="history", destination="main")


@exercises("braid pr commits")
def test_commits_of_a_pull_request(lake, history, pull):
    """The command leaves older commits to `braid log`."""
    assert_same(select("message", lake.read_slowly(f"pr commits braid://lake/{pull.number}")), history[:100])


@exercises("braid pr comments")
def test_comments(lake, pull):
    texts = make_names("comment", min(ITEMS, 1_000))
    lake.call_for_each("AddComment", [{"pull_request_id": pull.id, "text": text} for text in texts])
    assert_same(sorted(select("text", lake.read_slowly(f"pr comments braid://lake/{pull.number}"))), texts)


@exercises("braid check list")
def test_check_runs(lake):
    lake.run("repo create checked")
    checks = json.dumps({"checks": [{"name": "grows", "branches": ["main"], "type": "append_only"}]})
    lake.grpc.call("SetChecks", repository="checked", replace_document=True, document=checks)
    commit = {"repository": "checked", "branch": "main", "message": "Nothing", "allow_empty": True}
    commits = lake.call_for_each("Commit", [commit] * PAGED)
    runs = lake.read_slowly("check list checked")
    assert_same(sorted(select("commit_id", runs)), sorted(commit.id for commit in commits))


# Users


@pytest.fixture(scope="module")
def users(lake):
    names = make_names("user")
    grants = [{"role": "reader", "repository": "lake"}]
    lake.call_for_each("CreateUserWithGrants", [{"name": name, "grants": grants} for name in names])
    return names


@exercises("braid user list", "braid grants")
def test_users_and_their_grants(lake, users):
    assert_same(select("name", lake.read_slowly("user list --prefix user-")), users)
    for line in "grants", "grants --repo lake":
        assert_same(sorted(user for user in select("user", lake.read_slowly(line)) if user != "admin"), users)


@exercises("braid group list", "braid group members")
def test_groups_and_their_members(lake, users):
    groups = make_names("group")
    lake.call_for_each("CreateGroup", [{"name": name} for name in groups])
    lake.call_for_each("AddGroupMember", [{"group": groups[0], "user": name} for name in users])
    assert_same(keep_own("group", select("name", lake.read_slowly("group list"))), groups)
    assert_same(select("name", lake.read_slowly(f"group members {groups[0]}")), users)


@exercises("braid policy list")
def test_policies(lake):
    names = make_names("policy")
    document = json.dumps({"statement": [{"effect": "allow", "action": ["fs:ReadObject"], "resource": "*"}]})
    lake.call_for_each("CreatePolicy", [{"name": name, "document": document} for name in names])
    assert_same(keep_own("policy", select("name", lake.read_slowly("policy list"))), names)


@exercises("braid token list")
def test_tokens(lake):
    token = {"scope": {"role": "reader", "repository": "lake"}, "lifetime_seconds": 86_400}
    created = lake.call_for_each("CreateToken", [token] * PAGED)
    assert_same(sorted(select("id", lake.read_slowly("token list"))), sorted(token.id for token in created))


# The change feed


@exercises("braid consumer list")
def test_consumers(lake):
    names = make_names("consumer")
    position = next(lake.grpc.stream("Watch", **{"from": "earliest"}, until_now=True)).items[0].position
    lake.call_for_each("SetConsumer", [{"name": name, "position": position} for name in names])
    assert_same(select("name", lake.read_slowly("consumer list lake")), names)


@exercises("braid webhook dead-letters")
def test_dead_letters(lake, receiver):
    paths = make_names("undelivered")
    lake.grpc.call("CreateBranch", name="hooked", source="empty")
    lake.run(f"webhook create braid://lake/hooked lost http://{receiver}/ --attempts 1")
    lake.fill("hooked", "old", paths)
    while next(lake.grpc.stream("ListWebhooks")).items[0].dead_letters < PAGED:
        time.sleep(1)
    for line in "webhook dead-letters lake lost", "webhook dead-letters lake lost --discard":
        assert_same([letter["event"]["data"]["path"] for letter in lake.read_slowly(line)], paths)
    assert lake.run("webhook dead-letters lake lost") == []


@pytest.fixture(scope="module")
def webhooks(lake, receiver):
    """The ids of the jobs that deliver events. Each repository has as many webhooks as it may."""
    places = [(f"hooks-{number // 100:02}", name) for number, name in enumerate(make_names("hook"))]
    lake.call_for_each("CreateRepository", [{"name": repository} for repository, _ in places[::100]])
    url = f"http://{receiver}/"
    hooks = [{"repository": at, "webhook": {"name": name, "url": url, "filter": {}}} for at, name in places]
    lake.call_for_each("CreateWebhook", hooks)
    yield [f"webhook:{repository}:{name}" for repository, name in places]
    lake.call_for_each("DeleteRepository", [{"repository": repository} for repository, _ in places[::100]])


def keep_own_jobs(ids):
    return sorted(job for job in ids if job.startswith("webhook:hooks-"))


@exercises("braid webhook list", "braid job list")
def test_job_list(lake, webhooks):
    assert_same(select("name", lake.read_slowly("webhook list hooks-00")), make_names("hook")[:100])
    assert_same(keep_own_jobs(select("id", lake.read_slowly("job list --kind webhook"))), webhooks)


@exercises("Client.jobs")
def test_jobs(lake, webhooks):
    assert_same(keep_own_jobs(job.id for job in lake.iterate_slowly(lake.connect().jobs(kind="webhook"))), webhooks)


# Repositories. These tests come last, because they replace `lake`, and slow the server down.


@exercises("braid dump", "braid restore", "braid fsck")
def test_dump_and_restore(lake, history, tags):
    (dump,) = lake.run("dump lake")
    assert (dump["commits"], dump["tags"]) == (PAGED + 1, ITEMS + 1)
    namespace = lake.run("repo show lake")[0]["storage_namespace"]
    lake.run("repo delete lake --yes")
    lake.run(f"restore lake --storage-namespace {namespace}")
    summary = lake.run("fsck lake --history")[-1]["summary"]
    assert (summary["commits"], summary["faults"]) == (PAGED + 1, 0)
    assert_same(select("name", lake.run("tag list lake --prefix tag-")), tags)


@pytest.fixture(scope="module")
def repositories(lake):
    names = make_names("repository")
    lake.call_for_each("CreateRepository", [{"name": name} for name in names])
    return names


@exercises("braid repo list")
def test_repo_list(lake, repositories):
    assert_same(select("name", lake.read_slowly("repo list --prefix repository-")), repositories)


@exercises("Client.repositories")
def test_repositories(lake, repositories):
    with closing(lake.connect()) as client:
        assert_same([found.name for found in lake.iterate_slowly(client.repositories("repository-"))], repositories)
