"""The chart on PostgreSQL."""

import json

from kube import CHECKOUT, HERE, TIMEOUT, run, wait_for
from lake import SMALL, SMALL_WORKERS, Release

RELEASE_0_6 = "59865db9578b2a37aad5dbb65f58f1c701b4625a"


class Writers:
    """Two clients, each of which writes to its own branch and merges that into main."""

    NAMES = ("ada", "bob")

    def __init__(self, lake):
        self.lake = lake
        lake.sh("braid repo create work; cat >/tmp/writer.sh", stdin=(HERE / "writer.sh").read_text())
        for name in self.NAMES:
            lake.sh(f"braid branch create braid://work/{name}; sh /tmp/writer.sh {name} >/tmp/{name}.log 2>&1 &")

    def read_log(self, name):
        return self.lake.sh(f"cat /tmp/{name}.log").splitlines()

    def find_acknowledged(self, name, step):
        return {line.split()[2] for line in self.read_log(name) if line.startswith(f"acknowledged {step} ")}

    def find_failures(self):
        return [line for name in self.NAMES for line in self.read_log(name) if line.startswith("failed")]

    def wait_for_progress(self):
        for name, before in [(name, len(self.find_acknowledged(name, "merge"))) for name in self.NAMES]:
            wait_for(f"{name} merges twice", lambda: len(self.find_acknowledged(name, "merge")) >= before + 2)  # noqa: B023

    def stop(self):
        self.lake.sh("touch /tmp/stop")
        wait_for("the writers end", lambda: all(self.read_log(name)[-1] == "ended" for name in self.NAMES))

    def download(self, ref):
        """Returns the names of the ref's files that hold what was written."""
        script = f"cd $(mktemp -d); braid get braid://work/{ref}/ . >&2; grep -H . *"
        return {name for name, content in (line.split(":") for line in self.lake.sh(script).split()) if name == content}


def list_claims(release):
    """Returns the name and the id of each volume claim that is not being deleted."""
    claims = release.namespace.get("pvc", "--selector", f"app.kubernetes.io/instance={release.name}")["items"]
    return {
        each["metadata"]["name"]: each["metadata"]["uid"]
        for each in claims
        if "deletionTimestamp" not in each["metadata"]
    }


def test_a_new_installation_has_two_or_three_pods_and_does_the_main_job(lake):
    assert len(lake.find_pods()) in (2, 3)
    assert not list_claims(lake)
    assert "All of it worked" in lake.namespace.helm("test", lake.name, "--logs", TIMEOUT).stdout


def test_no_acknowledged_write_is_lost_in_an_upgrade_to_workers_or_when_pods_are_killed(lake, stores, machines, notes):
    writers = Writers(lake)
    try:
        writers.wait_for_progress()
        before = {pod.name for pod in lake.find_pods()}
        lake.values |= SMALL_WORKERS
        lake.install("--set", "worker.replicas=2")
        assert len(lake.find_pods("worker")) == 2
        assert before.isdisjoint(pod.name for pod in lake.find_pods())
        writers.wait_for_progress()
        assert writers.find_failures() == []

        for victims in lake.find_pods("metadata") + lake.find_pods("worker")[:1], [stores.postgres]:
            machines.kill(*victims)
            writers.wait_for_progress()
    finally:
        writers.stop()

    merged = writers.download("main")
    for name in writers.NAMES:
        assert writers.find_acknowledged(name, "put") <= writers.download(name)
        assert writers.find_acknowledged(name, "commit") <= writers.download(f"{name}@")
        assert writers.find_acknowledged(name, "merge") <= merged
    lake.sh("braid fsck braid://work")
    notes.append(
        f"On PostgreSQL, {len(merged)} files were merged; {len(writers.find_failures())} commands failed at the kills."
    )

    # An upgrade that forgets the workers keeps them, and one that says so removes them.
    claims = list_claims(lake)
    refused = lake.install(check=False)
    assert "worker.replicas is not set" in refused.stderr
    assert len(lake.find_pods("worker")) == 2
    assert list_claims(lake) == claims != {}
    lake.install("--set", "worker.replicas=0")
    wait_for("the workers are gone", lambda: len(lake.find_pods()) == len(before))


def test_an_upgrade_from_the_chart_of_0_6_keeps_the_workers_and_their_volumes(stores, tmp_path):
    run("git", "-C", CHECKOUT, "archive", "--output", tmp_path / "chart.tar", RELEASE_0_6, "helm/braid")
    run("tar", "--extract", "--file", tmp_path / "chart.tar", "--directory", tmp_path)
    old = Release(stores, "old")
    old.values |= SMALL_WORKERS | {part: {"replicas": 1, "resources": SMALL} for part in ("metadata", "gateway")}
    old.install(chart=tmp_path / "helm/braid")
    old.sh("braid repo create kept")
    claims = list_claims(old)
    assert sum("worker" in name for name in claims) == 2

    old.install()
    assert [len(old.find_pods(part)) for part in ("metadata", "gateway", "worker", "coordinator")] == [1, 1, 2, 1]
    assert list_claims(old) == claims
    assert json.loads(old.sh("braid repo show kept -o json"))["name"] == "kept"
    old.namespace.helm("uninstall", old.name)
