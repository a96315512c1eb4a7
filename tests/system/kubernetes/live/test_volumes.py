"""Pods without privileges read through the CSI driver. After each test, `jobs` checks that no volume stays."""

import hashlib
import json
import re

import pytest
from kube import wait_for
from volumes import JWT

# What `seq 200000` prints.
LARGE = hashlib.md5("".join(f"{number}\n" for number in range(1, 200001)).encode()).hexdigest()


def hash_file(pod, path):
    return pod.sh(f"md5sum {path}").split()[0]


def resolve(lake, address):
    return json.loads(lake.sh(f"braid log {address} --limit 1 -o json"))["id"]


def read_commit(pod):
    return pod.sh("getfattr --only-values --name user.braid.commit /lake")


def name_account(team, account):
    return f"pods:system:serviceaccount:{team.namespace.name}:{account}"


def test_restricted_pods_read_by_service_account_and_by_secret_and_leave_nothing(jobs, driver, lake):
    pods = [jobs.start("by-account"), jobs.start("by-secret", secret="braid-reader")]
    commit = resolve(lake, "braid://photos/v1")
    for pod in pods:
        pod.wait_until_ready()
        assert pod.sh("ls /lake").split() == ["early", "late", "private"]
        assert hash_file(pod, "/lake/early/large") == LARGE
        assert "Read-only file system" in pod.try_sh("touch /lake/new").stderr
        assert read_commit(pod) == commit
        assert f"braid://photos/{commit}/2026" in pod.sh("df /lake")
        assert any(pod.name in line and commit in line for line in driver.find_pod().read_log().splitlines())
    assert len(jobs.list_mounts()) == len(driver.list_records()) == 2
    jobs.delete()


def test_a_pod_cannot_read_what_another_has_cached(jobs, team, lake):
    deny = {
        "effect": "deny",
        "action": ["fs:ReadObject"],
        "resource": "arn:lakefs:fs:::repository/photos/object/2026/private/*",
    }
    user = name_account(team, "intern")
    lake.sh(f"braid user create {user} --role reader --repo photos")
    lake.sh(
        f"braid policy create private -; braid policy attach private --user {user}", json.dumps({"statement": [deny]})
    )
    team.namespace.create("ServiceAccount", "intern")
    trainer, intern = (
        pod.wait_until_ready() for pod in [jobs.start("trainer"), jobs.start("intern", account="intern")]
    )

    assert hash_file(trainer, "/lake/private/large") == LARGE
    assert trainer.sh("cat /lake/private/small") == "private"
    assert hash_file(intern, "/lake/early/large") == LARGE
    assert intern.sh("ls /lake/private").split() == ["large", "small"]
    for name in "large", "small":
        refused = intern.try_sh(f"cat /lake/private/{name}")
        assert refused.stdout == ""
        assert "Permission denied" in refused.stderr


def test_events_say_why_a_volume_is_refused(jobs, team, driver, lake):
    team.namespace.create("ServiceAccount", "stranger")
    team.namespace.create("Secret", "wrong", stringData=team.key | {"BRAID_SECRET_ACCESS_KEY": "not-the-secret"})
    other_endpoint = lake.endpoint.replace("metadata", "gateway")
    team.namespace.create("Secret", "elsewhere", stringData=team.key | {"BRAID_ENDPOINT": other_endpoint})
    expected = {
        jobs.start("no-address", uri="photos/v1"): "InvalidArgument.* looks like braid://",
        jobs.start("no-ref", uri="braid://photos/v9/"): "NotFound.* 'v9'",
        jobs.start("no-path", uri="braid://photos/v1/1999/"): "NotFound.* '1999/'",
        jobs.start("unknown-attribute", attributes={"follow": "true"}): "InvalidArgument.* 'follow'",
        jobs.start("no-role", account="stranger"): f"PermissionDenied.*{name_account(team, 'stranger')}",
        jobs.start("wrong-secret", secret="wrong"): "Unauthenticated",
        jobs.start("other-endpoint", secret="elsewhere"): "InvalidArgument.* BRAID_ENDPOINT",
    }
    for pod, pattern in expected.items():
        # Right after a restart of the driver, the kubelet has complaints of its own.
        said = wait_for(f"{pod.name} is refused", lambda: re.findall("rpc error.*", jobs.read_warnings(pod)))  # noqa: B023
        assert re.search(pattern, "\n".join(said))
        assert pod.get()["status"]["phase"] == "Pending"
        assert not JWT.search(said[0]) and "not-the-secret" not in said[0]
    assert jobs.list_mounts() == []
    assert "not-the-secret" not in driver.find_pod().read_log()


def kill_driver_and_servers(driver, lake):
    driver.machines.kill(driver.find_pod(), *lake.find_pods("metadata"))


def upgrade_driver(driver, _lake):
    before = driver.find_pod()
    assert "delete pod" in driver.install("--set", "podLabels.upgraded=yes")
    wait_for("the daemon set has seen the upgrade", lambda: is_outdated(driver))
    assert driver.find_pod().name == before.name
    driver.namespace.kubectl("delete", "pod", before.name)
    assert driver.find_pod().get()["metadata"]["labels"]["upgraded"] == "yes"


def is_outdated(driver):
    daemons = driver.namespace.get("daemonset", driver.release)
    status = daemons["status"]
    return status["observedGeneration"] == daemons["metadata"]["generation"] and not status.get(
        "updatedNumberScheduled"
    )


@pytest.mark.parametrize("restart", [upgrade_driver, kill_driver_and_servers])
def test_a_volume_comes_back_at_its_commit(jobs, team, driver, lake, restart):
    branch = f"braid://photos/{restart.__name__}"

    def commit_files(version, count):
        lake.sh(f"""
            cd $(mktemp -d)
            for name in $(seq {count}); do echo {version} $name >$name; done
            braid put . {branch}/stream/
            braid commit {branch} --message {version}
        """)

    lake.sh(f"braid branch create {branch}")
    commit_files("old", 100)
    commit = resolve(lake, branch)
    uri = f"{branch}/stream/"
    pods = [jobs.start("by-account", uri=uri), jobs.start("by-secret", uri=uri, secret="braid-reader")]
    for pod in pods:
        pod.wait_until_ready()
        pod.sh("while :; do for name in $(seq 90); do cat /lake/$name || :; sleep 0.5; done; done >/tmp/read 2>&1 &")
    commit_files("new", 101)
    for pod in pods:
        wait_for(f"{pod.name} reads", lambda: "old 1" in pod.sh("cat /tmp/read"))  # noqa: B023

    restart(driver, lake)

    for pod in pods:
        # A dead mount still answers some calls from the kernel's cache, but not this one.
        wait_for(f"{pod.name} has its volume again", lambda: pod.try_sh("stat -f /lake").returncode == 0)  # noqa: B023
        assert read_commit(pod) == commit
        assert pod.sh("cat /lake/100; ls /lake | wc -l").splitlines() == ["old 100", "100"]
        assert pod.get_container()["restartCount"] == 0
        # It never saw newer data, nor an empty folder.
        lines = pod.sh("cat /tmp/read").splitlines()
        assert [line for line in lines if not re.fullmatch(r"old \d+|.*(not connected|connection abort)", line)] == []
    assert jobs.start("later", uri=uri).wait_until_ready().sh("cat /lake/100") == "new 100"

    pod = driver.find_pod()
    logs = pod.read_log() + (pod.read_log("--previous") if pod.get_container()["restartCount"] else "")
    records = driver.read_records()
    assert commit in logs and commit in records
    assert not JWT.search(logs + records)
    assert team.key["BRAID_SECRET_ACCESS_KEY"] not in logs + records


def test_the_checks_of_csi_sanity_that_need_no_controller_pass(driver):
    said = driver.shell.sh(
        f"csi-sanity --csi.endpoint unix://{driver.folder}/plugins_registry/{driver.name}@node.sock --ginkgo.no-color"
        " --ginkgo.focus 'Node Service|Identity Service' --ginkgo.skip 'should remove target path'"
    )
    assert re.search(r"(\d+) Passed \| (\d+) Failed", said).groups() == ("10", "0")


def test_8_volumes_with_24_readers_each_stay_within_the_memory_limit(jobs, driver, lake, notes):
    sums = lake.sh("""
        cd $(mktemp -d)
        for name in $(seq 24); do head -c 33554432 /dev/urandom >$name; done
        braid branch create braid://photos/large >&2
        braid put . braid://photos/large/large/ >&2
        braid commit braid://photos/large --message large >&2
        md5sum *
        rm *
    """).splitlines()
    server = driver.find_pod()
    before = server.get_container()["containerID"]
    pod = jobs.start("readers", uri="braid://photos/large/large/", volumes=8).wait_until_ready()

    read = pod.sh("for volume in /lake*; do cd $volume; for name in *; do md5sum $name 2>&1 & done; done; wait")

    assert server.get_container()["containerID"] == before
    assert sorted(read.splitlines()) == sorted(sums * 8)
    assert len(sums) == 24
    shell, process = driver.machines.find_process(server)
    peak = int(shell.sh(f"grep VmHWM /proc/{process}/status").split()[1]) >> 10
    notes.append(f"With 8 volumes and 192 readers, the driver's memory peaked at {peak} MiB of 1024.")
    assert server.get()["spec"]["containers"][0]["resources"]["limits"]["memory"] == "1Gi"
    assert peak < 1024


def test_a_pod_reads_uncached_files_after_its_first_token_has_expired(expiring, lake):
    # The server allows for clocks that differ, so only its answer tells that the token is over.
    lake.sh("cat >/tmp/token", stdin=expiring.token)
    wait = "export BRAID_TOKEN=$(cat /tmp/token); until braid whoami 2>&1 | grep expired; do sleep 5; done"
    lake.sh(f"timeout 780 sh -c '{wait}'")

    assert hash_file(expiring.pod, "/lake/late/large") == LARGE
    assert expiring.pod.sh("cat /lake/late/small") == "late"
    server = expiring.driver.find_pod()
    assert server.get_container()["restartCount"] == 0
    assert len(expiring.driver.list_mounts([expiring.pod.get()["metadata"]["uid"]])) == 1
    assert not JWT.search(server.read_log() + expiring.driver.read_records())
