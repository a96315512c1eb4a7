"""A lakeFS with a random history moves once, and its clients and jobs go on with their old key.

Variables:
    SEED   1
    STEPS  40, for each of two repositories before the first pass, and half as many after it
"""

import os
import random
from dataclasses import dataclass

import pytest
from answers import assert_same, by_boto3, by_lakectl, by_rest, by_sdk, contents
from api import Api
from harness import Key, wait_until
from switch import Switch, s3_client
from workload import REFUSAL, Workload

SEED, STEPS = int(os.environ.get("SEED") or 1), int(os.environ.get("STEPS") or 40)
PATTERNS = ["{rel,hot}-[0-9]*", "stable", "q?", "env-[!d]*"]
PROTECTED = ["rel-1", "hot-99x", "stable", "q1", "env-prod"]
UNPROTECTED = ["rel-x", "stable2", "q12"]
USES_TOKEN = {"token": "{{ ENV.LAKEFSACTION_TOKEN }}"}
SHOW = b"error(string.reverse(args.token))"
CLIENTS = {
    "rest": lambda switch, api: by_rest(api),
    "sdk": lambda switch, api: by_sdk(api),
    "boto3": lambda switch, api: by_boto3(api),
    "lakectl": lambda switch, api: by_lakectl(switch, api, "beta"),
}


@dataclass
class Moved:
    switch: Switch
    workloads: list
    plan: str
    # The answers of lakeFS and of Braid right after the last pass, by client.
    answers: dict


def fill_jobs(api):
    """Makes the repository that the tests change after the switch."""
    jobs = api.create("jobs")
    jobs.put("main", "old")
    jobs.add_action("main", "pre-commit", "lua", script=f'if action.commit.metadata.refuse then error("{REFUSAL}") end')
    jobs.commit("main")
    for branch in ["carried", "review", "refused", "s3", *PROTECTED, *UNPROTECTED]:
        jobs.branch(branch, "main")
    jobs.put("carried", "sealed", b"sealed")
    assert jobs.try_commit("carried", refuse="yes").status_code == 412
    jobs.put("carried", "staged", b"staged")
    jobs.delete("carried", "old")
    jobs.put("review", "reviewed")
    jobs.commit("review")
    jobs.call("POST", "pulls", {"title": "Review", "source_branch": "review", "destination_branch": "main"})
    jobs.put("stable", "before-the-rule")
    jobs.protect(*PATTERNS)


def fill_exports(api):
    """Makes a repository whose hook refuses tags, and shows the variable that it has got."""
    exports = api.create("exports")
    exports.put("main", "show.lua", SHOW)
    exports.add_action("main", "pre-create-tag", "lua", script_path="show.lua", args=USES_TOKEN)
    exports.commit("main")


@pytest.fixture(scope="module")
def moved(module_cluster, notes):
    notes.append(f"The history is that of SEED={SEED} STEPS={STEPS}.")
    switch = Switch(module_cluster)
    old, chance = switch.old, random.Random(SEED)
    alpha, beta = old.create("alpha"), old.create("beta", "production")
    workloads = [Workload(repository, switch.bucket, chance) for repository in (alpha, beta)]
    beta.branch("main", "production")
    for workload in workloads:
        for status in ("open", "closed", "merged"):
            workload.pull_request(workload.default, status)
        workload.run(STEPS)
    rules = {"default_retention_days": 21, "branches": [{"branch_id": "production", "retention_days": 28}]}
    beta.call("PUT", "settings/gc_rules", rules)
    fill_jobs(old)
    fill_exports(old)
    old.create("empty")
    archive = old.create("archive", read_only=True)
    archive.put("main", "kept", force="true")
    archive.call("POST", "branches/main/commits", {"message": "forced", "force": True})
    archive.put("main", "uncommitted", force="true")
    for name in ("deleted", "recreated", "overwritten"):
        old.create(name).put("main", "first", b"first")

    plan = switch.first_pass()

    for workload in workloads:
        workload.run(STEPS // 2)
    for name in ("deleted", "recreated"):
        old.repository(name).call("DELETE", "")
    # lakeFS keeps a deleted repository in its cache for some seconds.
    wait_until("lakeFS has forgotten it", lambda: old.send("GET", "repositories/recreated").status_code == 404)
    old.create("recreated", "trunk", "s3://lake/lakefs/recreated-again").put("trunk", "second")
    old.create("created").put("main", "new")
    old.repository("overwritten").put("main", "first", b"other")

    switch.freeze(plan)
    rows = switch.rows()
    switch.last_pass()
    assert switch.rows() == rows
    switch.start_braid(LAKEFSACTION_TOKEN="planted-token")
    answers = {name: (ask(switch, old), ask(switch, switch.new)) for name, ask in CLIENTS.items()}
    return Moved(switch, workloads, plan, answers)


@pytest.fixture
def jobs(moved):
    return moved.switch.new.repository("jobs")


def test_the_printed_statements_stop_the_writes_of_lakefs(moved):
    assert not moved.switch.old.repository("empty").try_put("main", "late").ok


@pytest.mark.parametrize("client", CLIENTS)
def test_clients_get_the_same_answers(moved, client):
    assert_same(*moved.answers[client])


def test_all_commits_arrive_including_those_of_deleted_branches(moved):
    for workload in moved.workloads:
        copy = moved.switch.new.repository(workload.repository.name)
        assert_same(contents(workload.repository, workload.commits), contents(copy, workload.commits))
        moved.switch.braid("fsck", copy.name, "--history", "--data")


def test_carried_changes_are_committed_and_merged(moved, jobs):
    moved.switch.lakectl(moved.switch.new, "commit", "lakefs://jobs/carried", "-m", "carried")
    moved.switch.lakectl(moved.switch.new, "merge", "lakefs://jobs/carried", "lakefs://jobs/main")
    assert [jobs.read("main", path) for path in ("sealed", "staged")] == [b"sealed", b"staged"]
    assert "old" not in jobs.paths("main")


def test_an_open_pull_request_is_merged(jobs):
    (pull,) = jobs.ids("pulls")
    jobs.call("PUT", f"pulls/{pull}/merge")
    assert jobs.get(f"pulls/{pull}")["status"] == "merged"
    assert "reviewed" in jobs.paths("main")


def test_boto3_writes(moved, jobs):
    key = moved.switch.key
    s3_client(moved.switch.new.url, key.id, key.secret).put_object(Bucket="jobs", Key="s3/new", Body=b"new")
    assert jobs.read(jobs.commit("s3"), "new") == b"new"


def test_a_hook_refuses_as_before(jobs):
    jobs.put("refused", "new")
    response = jobs.try_commit("refused", refuse="yes")
    assert (response.status_code, REFUSAL in response.text) == (412, True)
    jobs.commit("refused")


def test_a_hook_keeps_the_variable_that_the_plan_names_until_it_changes(moved):
    def refusal(repository):
        return repository.send("POST", "tags", {"id": "v1", "ref": "main"}).text

    switch = moved.switch
    assert "exports: _lakefs_actions/lua.yaml gets the variable LAKEFSACTION_TOKEN" in moved.plan
    assert "only exports" in switch.braid("secret", "list")
    assert "nekot" in refusal(switch.new.repository("exports"))

    # As the author of these files, a writer would not get a bound variable.
    switch.braid("user", "create", "guest", "--role", "writer", "--repo", "exports")
    exports = Api(switch.new.url, Key.printed_in(switch.braid("user", "key", "create", "guest"))).repository("exports")
    for script, is_given in [(SHOW + b" ", False), (SHOW, True)]:
        exports.put("main", "show.lua", script)
        exports.commit("main")
        assert ("nekot" in refusal(exports)) == is_given


def test_protection_holds(moved, jobs):
    assert [branch for branch in PROTECTED + UNPROTECTED if not jobs.try_put(branch, "new").ok] == PROTECTED
    assert not jobs.try_commit("stable").ok
    assert PATTERNS[0] in moved.plan and PATTERNS[3] in moved.plan


def test_only_the_read_only_repository_refuses_writes(moved):
    assert not moved.switch.new.repository("archive").try_put("main", "new").ok
    moved.switch.new.repository("created").put("main", "newer")
