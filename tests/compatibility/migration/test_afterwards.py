"""The way back to lakeFS, and GC after it has been given up."""

import csv
import io
import itertools
import random
import re
import time

from answers import assert_same, by_rest, contents, history, refs_of
from harness import BUCKET
from harness.clock import DAY, Clock
from switch import Switch
from workload import Workload


def test_gc_waits_for_the_release_and_then_keeps_what_lakefs_keeps(cluster):
    # Only the dates of Braid and of the bucket move, so lakeFS is of no use once this clock has advanced.
    clock = Clock(cluster)
    switch = Switch(cluster)
    workloads = [Workload(switch.old.create(name), switch.bucket, random.Random(name)) for name in ("ruled", "free")]
    for workload in workloads:
        workload.run(0)
    workloads[0].repository.call("PUT", "settings/gc_rules", {"default_retention_days": 15, "branches": []})
    kept = {workload.repository.name: workload.commits for workload in workloads}
    oldest = {}
    for name, days, long_days in [("aged", 15, 50), ("brief", 1, 1)]:
        repository = switch.old.create(name)
        oldest[name] = write_old_commits(repository)
        rules = {"default_retention_days": days, "branches": [{"branch_id": "long", "retention_days": long_days}]}
        repository.call("PUT", "settings/gc_rules", rules)
        kept[name] = active_commits(switch, repository)
        assert kept[name] and oldest[name] not in kept[name]

    def readable(api):
        answers = {}
        for name, kept_commits in kept.items():
            answers |= contents(api.repository(name), refs_of(api.repository(name)) + kept_commits)
        return answers

    expected = readable(switch.old)
    switch.freeze(switch.first_pass())
    switch.last_pass()
    # GC spares each upload for 25 hours.
    clock.advance(2 * DAY)
    switch.start_braid()
    for name in kept:
        assert "legal hold" in switch.try_braid("gc", "run", name, "--quarantine", "0", "--yes").said
        assert not switch.new.repository(name).send("DELETE", "").ok
        switch.braid("erase", "hold", "release", name)
        switch.braid("gc", "run", name, "--quarantine", "0", "--full", "--yes")
    switch.stop_braid()
    switch.start_braid()
    assert_same(expected, readable(switch.new))
    assert not switch.new.repository("brief").send("GET", f"refs/{oldest['brief']}/objects", path="report").ok


def write_old_commits(repository):
    """Overwrites a file on two branches in the course of 100 days, and returns the first commit."""
    repository.branch("long", "main")
    commits = []
    for days, branch in itertools.product((100, 60, 40, 20, 10, 2), ("main", "long")):
        repository.put(branch, "report", f"{branch} {days}".encode())
        body = {"message": str(days), "date": int(time.time()) - days * DAY}
        commits.append(repository.call("POST", f"branches/{branch}/commits", body).json()["id"])
    repository.put("main", "uncommitted")
    return commits[0]


def active_commits(switch, repository):
    """Returns the commits that lakeFS's own GC would keep."""
    location = repository.call("POST", "gc/prepare_commits").json()["gc_commits_location"]
    text = switch.bucket.get_object(Bucket=BUCKET, Key=location.removeprefix(f"s3://{BUCKET}/"))["Body"].read().decode()
    return [row["commit_id"] for row in csv.DictReader(io.StringIO(text)) if row["expired"] == "false"]


def work_in_braid(switch):
    """Moves a repository, changes it in Braid, and returns what lakeFS had."""
    Workload(switch.old.create("lake"), switch.bucket, random.Random(1)).run(0)
    before = by_rest(switch.old)
    switch.freeze(switch.first_pass())
    switch.last_pass()
    switch.start_braid()
    lake = switch.new.repository("lake")
    lake.put("main", "from-braid", b"from Braid")
    lake.call("POST", "tags", {"id": "in-braid", "ref": lake.commit("main")})
    lake.call("DELETE", f"branches/{lake.ids('branches')[0]}")
    return before


def test_lakefs_still_has_everything_and_can_move_again(switch):
    before = work_in_braid(switch)
    switch.stop_braid()
    switch.thaw()
    assert_same(before, by_rest(switch.old))
    lake = switch.old.repository("lake")
    lake.put("main", "from-lakefs")
    lake.commit("main")

    # The installation that has taken over has changes of its own, which another pass must not replace or ignore.
    assert "migrated before" in switch.refused("--last-pass", "--yes")
    second = switch.with_new_folder()
    assert "--take-over" in second.refused("--first-pass", "--yes")
    second.freeze(second.first_pass("--take-over"))
    second.last_pass("--take-over")
    second.start_braid()
    assert_same(by_rest(second.old), by_rest(second.new))
    second.new.repository("lake").put("main", "again")
    switch.start_braid()
    assert switch.new.repository("lake").read("main", "from-braid") == b"from Braid"
    assert not switch.new.repository("lake").try_put("main", "again").ok


def test_later_commits_return_by_a_dump(switch):
    work_in_braid(switch)
    new, old = switch.new.repository("lake"), switch.old.repository("lake")
    for branch in new.ids("branches", show_hidden="true"):
        if new.all(f"branches/{branch}/diff"):
            new.commit(branch)
    new.branch("release-1.2", "main", hidden=True)
    assert re.search("lakeFS would .* refuse .*: release-1.2$", switch.try_braid("dump", "lake").said, re.MULTILINE)
    new.call("DELETE", "branches/release-1.2")
    manifest = switch.cluster.folder / "manifest.json"
    manifest.write_text(switch.braid("dump", "lake", "--all-commits", "-o", "json"))
    switch.thaw()
    switch.lakectl(switch.old, "repo", "delete", "lakefs://lake", "--yes")
    switch.lakectl(switch.old, "repo", "create-bare", "lakefs://lake", f"s3://{BUCKET}/lakefs/lake")
    switch.lakectl(switch.old, "refs-restore", "lakefs://lake", "--manifest", str(manifest))
    assert_same(history(new) | contents(new, refs_of(new)), history(old) | contents(old, refs_of(old)))
    old.put("main", "from-lakefs")
    old.commit("main")

    # The installation forgets its repository, and then takes the one of lakeFS again.
    switch.braid("erase", "hold", "release", "lake")
    switch.braid("repo", "delete", "lake", "--yes")
    switch.stop_braid()
    switch.freeze(switch.first_pass())
    switch.last_pass()
    switch.start_braid()
    assert_same(by_rest(switch.old), by_rest(switch.new))
