"""Real clients fill a lakeFS with many repositories. Each moves, gives the same answers, and passes fsck and GC.

Variables:
    HISTORIES  5, with one seed each
    SEED       1, the first of these seeds
"""

import itertools
import json
import os
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from answers import assert_same, by_rest, contents
from harness.clock import DAY, Clock
from real_clients import delta_options
from real_history import RealHistory
from switch import Switch
from test_afterwards import active_commits

SEED, HISTORIES = int(os.environ.get("SEED") or 1), int(os.environ.get("HISTORIES") or 5)
BATCHES = list(itertools.batched(range(SEED, SEED + HISTORIES), 25, strict=False))
STEPS, LATER_STEPS = 12, 3
# The days for which GC keeps old commits, by seed. With None, it keeps all.
RETENTIONS = [None, 1, 15]


def for_each(items, work):
    """Hides the waits for imports and child processes. Each history has random numbers of its own."""
    with ThreadPoolExecutor(3) as pool:
        return list(pool.map(work, items))


def choose_kept_commits(switch, history):
    """Sets the rules of GC, and returns the commits that must stay readable two days later, beside those of refs."""
    days = RETENTIONS[history.seed % len(RETENTIONS)]
    if days is None:
        return history.commits
    branches = [{"branch_id": history.default, "retention_days": days}]
    history.rest.call("PUT", "settings/gc_rules", {"default_retention_days": days, "branches": branches})
    return active_commits(switch, history.rest) if days > 2 else []


def ask_for_merge_bases(repository):
    """Of several equally good bases, the servers may choose different ones. These have one generation."""
    answers = {}
    for source, destination in itertools.pairwise(repository.ids("branches", show_hidden="true")):
        base = repository.get(f"refs/{source}/merge/{destination}")["base_commit_id"]
        answers[repository.name, source, "merge base", destination] = repository.get(f"commits/{base}")["generation"]
    return answers


def ask(api, commits):
    """Returns the answers about these repositories, with the objects of some commits of each."""
    answers = by_rest(api, list(commits))
    for name, ids in commits.items():
        answers |= contents(api.repository(name), ids) | ask_for_merge_bases(api.repository(name))
    return answers


def find_tables(answers, histories):
    """Returns the address of each Delta table on each branch that may have written it."""
    logs = {question for question in answers if question[2:3] == ("object",) and "/_delta_log/" in question[3]}
    branches = {(history.name, branch) for history in histories for branch in history.branches}
    tables = {(name, ref, path.partition("/_delta_log/")[0]) for name, ref, _, path in logs if (name, ref) in branches}
    return [f"lakefs://{name}/{ref}/{path}" for name, ref, path in sorted(tables)]


def read_tables(switch, api, tables):
    options = json.dumps(delta_options(api.url, api.key))
    ended = switch.run([sys.executable, str(Path(__file__).with_name("read_tables.py")), options, *tables])
    assert ended.code == 0, ended.said
    return json.loads(ended.output)


def count_skipping_commits(answers):
    """Counts the commits whose generation is more than one above their parents'."""
    logs = (log for question, log in answers.items() if question[2:] == ("log",))
    commits = {id: commit for log in logs for id, commit in log.items()}
    steps = (
        [commit["generation"] - commits[id]["generation"] for id in commit["parents"]] for commit in commits.values()
    )
    return sum(min(to_parents, default=1) > 1 for to_parents in steps)


def collect_garbage(switch, name):
    """Returns the number of deleted objects."""
    switch.braid("fsck", name, "--history")
    switch.braid("erase", "hold", "release", name)
    run = json.loads(switch.braid("gc", "run", name, "--quarantine", "0", "--full", "--yes", "-o", "json"))
    switch.braid("fsck", name, "--history", "--data")
    return run["deleted"]["objects"]


@pytest.fixture(autouse=True)
def stay_on_loopback(monkeypatch):
    """The clients in this process take these from its environment."""
    for name in [
        name for name in os.environ if name.startswith(("AWS_", "LAKECTL_")) or name.lower().endswith("_proxy")
    ]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")


@pytest.mark.parametrize("seeds", BATCHES, ids=lambda seeds: f"{seeds[0]}-{seeds[-1]}")
def test_real_histories_move_and_survive_gc(cluster, notes, seeds):
    # Only the dates of Braid and of the bucket move, so lakeFS is of no use once this clock has advanced.
    clock = Clock(cluster)
    switch = Switch(cluster)
    histories = [RealHistory(switch, seed) for seed in seeds]
    for_each(histories, lambda history: history.begin(STEPS))
    plan = switch.first_pass()
    for_each([history for history in histories if history.seed % 4 == 0], lambda history: history.run(LATER_STEPS))
    kept = {history.name: choose_kept_commits(switch, history) for history in histories}
    switch.freeze(plan)
    switch.last_pass()

    expected = ask(switch.old, kept)
    tables = find_tables(expected, histories)
    rows = read_tables(switch, switch.old, tables)
    # GC spares each upload for 25 hours.
    clock.advance(2 * DAY)
    switch.start_braid()
    assert_same(expected, ask(switch.new, kept))

    deleted = sum(for_each(kept, lambda name: collect_garbage(switch, name)))
    # A new process has no cached trees.
    switch.stop_braid()
    switch.start_braid()
    assert_same(expected, ask(switch.new, kept))
    assert read_tables(switch, switch.new, tables) == rows

    taken, skipping = sum((history.taken for history in histories), Counter()), count_skipping_commits(expected)
    notes.append(
        f"Seeds {seeds[0]} to {seeds[-1]}: {taken.total()} steps, {skipping} commits that skip generations, "
        f"{len(tables)} Delta tables, {len(expected)} answers; GC deleted {deleted} objects."
    )
    if len(seeds) >= 5:
        assert set(taken) == {step.__name__ for step in histories[0].list_steps()[0]}
        assert skipping and tables and deleted
