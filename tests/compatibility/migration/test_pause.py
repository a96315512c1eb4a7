"""With lakeFS's database, the last pass reads only the repositories that have changed, and misses no change."""

import json

import pytest
from answers import assert_same, by_rest
from harness.postgres import url_of
from proxy import Proxy
from switch import Switch

RULES = {"default_retention_days": 9, "branches": [{"branch_id": "main", "retention_days": 20}]}


def commit_on_a_deleted_branch(repository):
    repository.branch("brief", "v1")
    repository.put("brief", "only-here")
    repository.dangling = repository.commit("brief")
    repository.call("DELETE", "branches/brief")


def edit_pull(repository):
    repository.call("PATCH", f"pulls/{repository.ids('pulls')[0]}", {"description": "edited"})


# Each has a repository of that name.
CHANGES = {
    "upload": lambda repository: repository.put("main", "late"),
    "overwrite": lambda repository: repository.put("main", "staged", b"STAGED"),
    "deletion": lambda repository: repository.delete("main", "staged"),
    "like-a-task": lambda repository: repository.put("main", "tasks/DR1"),
    "commit": lambda repository: repository.commit("side"),
    "dangling": commit_on_a_deleted_branch,
    "tag": lambda repository: repository.call("POST", "tags", {"id": "late", "ref": "main"}),
    "protection": lambda repository: repository.protect("side"),
    "retention": lambda repository: repository.call("PUT", "settings/gc_rules", RULES),
    "pull": edit_pull,
    "metadata": lambda repository: repository.call("POST", "metadata", {"metadata": {"team": "late"}}),
}


@pytest.fixture(scope="module")
def shared(module_cluster):
    return Switch(module_cluster)


def choose(*names):
    return [word for name in names for word in ("--repository", name)]


def summary_of(said):
    return json.loads([line for line in said.splitlines() if line.startswith("{")][-1])


def test_each_kind_of_change_is_found_and_the_other_repositories_are_not_read(shared):
    switch, names = shared.with_new_folder(), [*CHANGES, "quiet", "rehearsed"]
    switch.fill(*names)
    pull = {"title": "Review", "source_branch": "side", "destination_branch": "main"}
    switch.old.repository("pull").call("POST", "pulls", pull)
    repositories, requests = {name: switch.old.repository(name) for name in names}, []
    with Proxy(switch.lakefs.http, lambda method, target, answer: requests.append(target)) as proxy:
        switch.source = proxy.url
        switch.first_pass(*choose(*names), *switch.reading_database())
        switch.rehearse(*choose("rehearsed"), *switch.reading_database())
        for name, change in CHANGES.items():
            change(repositories[name])
        requests.clear()
        summary = summary_of(switch.last_pass(*choose(*names), *switch.reading_database(), "-o", "json"))
    assert (summary["read"], summary["copied"]) == (len(names) - 1, len(names) - 1)
    assert not [target for target in requests if "/quiet/" in target and ("/diff" in target or "task_id" in target)]
    switch.start_braid()
    assert_same(by_rest(switch.old, names), by_rest(switch.new, names))
    assert "only-here" in switch.new.repository("dangling").paths(repositories["dangling"].dangling)
    switch.stop_braid()


@pytest.mark.parametrize("kind", ["object", "tag"])
def test_what_came_and_went_during_the_first_pass_does_not_stay(shared, kind):
    """lakeFS's rows are the same before and after that pass, although the pass has seen another one."""
    switch, name = shared.with_new_folder(), f"fleeting-{kind}"
    switch.fill(name)
    repository = switch.old.repository(name)
    come, go = {
        "object": (lambda: repository.put("main", "fleeting", b""), lambda: repository.delete("main", "fleeting")),
        "tag": (
            lambda: repository.call("POST", "tags", {"id": "fleeting", "ref": "main"}),
            lambda: repository.call("DELETE", "tags/fleeting"),
        ),
    }[kind]
    # The plan asks for a dump after it has read the rows, and the pass downloads an object after it has read all else.
    pending = [("/dump", come), ("/objects?", go)]

    def act(method, target, answer):
        if pending and pending[0][0] in target:
            pending.pop(0)[1]()

    with Proxy(switch.lakefs.http, act) as proxy:
        switch.source = proxy.url
        switch.first_pass(*choose(name), *switch.reading_database())
        assert not pending
        assert "read 1 and copied 1" in switch.last_pass(*choose(name), *switch.reading_database())


@pytest.mark.parametrize("change", ["overwrite", "dangling", "retention"])
def test_a_change_during_the_last_pass_fails_it_although_the_repository_is_skipped(shared, change):
    switch, name, pending = shared.with_new_folder(), f"late-{change}", []
    switch.fill(name)

    def change_after_the_plan(method, target, answer):
        if "/auth/users" in target and pending:
            pending.pop()(switch.old.repository(name))

    with Proxy(switch.lakefs.http, change_after_the_plan) as proxy:
        switch.source = proxy.url
        switch.first_pass(*choose(name), *switch.reading_database())
        pending.append(CHANGES[change])
        said = switch.refused("--last-pass", "--yes", *choose(name), *switch.reading_database())
    assert "since its copy was verified" in said and "stop lakeFS's writes" in said


def test_a_copy_of_the_database_is_refused(shared):
    switch = shared.with_new_folder()
    switch.fill("copied")
    switch.postgres.sql(
        "create role stale login password 'secret'",
        "create schema authorization stale",
        "create table stale.kv as table kv",
        "grant select on stale.kv to stale",
    )
    stale = url_of(switch.postgres.address, user="stale", password="secret")
    assert "lacks what lakeFS has just written" in switch.refused("--dry-run", "--lakefs-database", stale)
