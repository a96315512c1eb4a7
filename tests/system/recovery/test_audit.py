"""The sealed audit log, through a restore into a replica and a rotation of the master key."""

import json
import os
import subprocess

import pytest
from drill import BACKUPS
from harness import Key
from harness.clock import HOUR

FOLDER = "s3://lake/braid/_braid_audit/"


def seal(drill, folder):
    """Lets two hours pass, and returns the log's files once they are written."""

    def runs():
        return drill.server.metric("braid_background_runs_total", task="audit", result="done")

    def has_sealed():
        drill.tick()
        return runs() > before and len(drill.s3.uris(folder)) > files

    before, files = runs(), len(drill.s3.uris(folder))
    drill.clock.advance(2 * HOUR)
    drill.server.wait_until("has sealed the audit log", has_sealed)
    return drill.s3.uris(folder)


def verify(drill, *options):
    """Returns the exit code, the findings as pairs of a kind and a subject, and the summary."""
    command = [drill.cluster.braid, "audit", "verify", "-ojson", *options]
    variables = drill.cluster.variables | drill.key.variables() | {"BRAID_ENDPOINT": drill.server.endpoint}
    ended = subprocess.run(command, env=variables, capture_output=True, text=True)
    assert ended.stdout, ended.stderr
    *findings, last = map(json.loads, ended.stdout.splitlines())
    return ended.returncode, [(one["finding"]["kind"], one["finding"]["subject"]) for one in findings], last["summary"]


def pins(summary):
    return f"--public-key={summary['public_key']}", f"--checkpoint={summary['checkpoint']}"


def test_tampering_in_the_bucket_is_found_also_after_a_rotation_of_the_master_key(lake):
    code, findings, summary = verify(lake)
    assert (code, findings, summary["public_key"]) == (0, [], None) and summary["unsealed_since"]
    seal(lake, FOLDER)
    earlier = pins(verify(lake)[2])

    lake.server.stop()
    variables, new = lake.cluster.variables, os.urandom(32).hex()
    variables["BRAID_MASTER_KEY"] = f"{new},{variables['BRAID_MASTER_KEY']}"
    lake.run("key reseal --data first")
    variables["BRAID_MASTER_KEY"] = new
    lake.up("first")
    files = seal(lake, FOLDER)
    code, findings, summary = verify(lake, *earlier)
    assert (code, findings, summary["files"]) == (0, [], len(files))
    assert "is intact" in lake.run("audit verify")
    assert verify(lake, "--public-key", "0" * 64)[:2] == (4, [("broken", "the public key")])
    for wrong in ["audit verify --public-key abc", "audit verify --checkpoint 1", "audit --user ada verify"]:
        lake.refused(wrong, status=2)

    first, newest, added = files[0], files[-1], f"{FOLDER}segments/added"
    content = lake.s3.send("GET", first).body
    lake.s3.send("PUT", first, content + b"x")
    lake.s3.send("DELETE", newest)
    lake.s3.send("PUT", added, content)
    assert verify(lake)[:2] == (4, [("inserted", added), ("changed", first), ("missing", newest)])


@pytest.mark.parametrize("has_secrets", [True, False])
def test_a_restore_is_no_fault_after_the_take_over_but_a_later_checkpoint_shows_it(lake, has_secrets):
    before = seal(lake, FOLDER)
    lake.backup()
    after = [file for file in seal(lake, FOLDER) if file not in before]
    key, checkpoint = pins(verify(lake)[2])
    lake.server.kill()
    lake.run(f"backup restore {BACKUPS} --latest --data copy {'' if has_secrets else '--without-secrets'}")
    if not has_secrets:
        lake.key = Key.printed_in(lake.run("key create --user admin --data copy"))
    lake.up("copy")
    assert verify(lake)[0] == (3 if has_secrets else 4)

    lake.run("backup take-over --yes")
    unsigned = [] if has_secrets else [("unsigned", file) for file in before]
    assert verify(lake)[:2] == (0, [("foreign", file) for file in after] + unsigned)
    assert (verify(lake, key)[0], verify(lake, checkpoint)[0]) == (0 if has_secrets else 4, 4)


def test_a_replica_has_the_whole_log_and_its_damage_is_named(lake):
    records = lake.json("audit")
    file = seal(lake, FOLDER)[0]
    assert lake.json("audit") == records
    for line in [
        "import s3://lake/braid/_braid_audit/ braid://sales/main/log/",
        "repo create log --storage-namespace s3://lake/braid/_braid_audit",
    ]:
        assert "reserved for the audit log" in lake.refused(line)

    lake.backup()
    lake.server.kill()
    lake.copy("s3://lake/", "s3://replica/")
    lake.lose_bucket("lake")
    source = "s3://replica/braid/_backups --latest --map-storage s3://lake=s3://replica"
    lake.run(f"backup verify {source}")
    lake.run(f"backup restore {source} --data copy")
    lake.cluster.variables["BRAID_STORAGE"] = "s3://replica/braid"
    lake.up("copy")
    assert lake.json("audit")[-len(records) :] == records
    lake.run("backup take-over --yes")
    records = lake.json("audit")
    seal(lake, "s3://replica/braid/_braid_audit/")
    assert lake.json("audit") == records
    assert verify(lake)[:2] == (0, [])

    lake.s3.send("PUT", file.replace("s3://lake/", "s3://replica/"), b"damaged")
    assert file in lake.refused(f"backup verify {source}", status=4)
    assert file in lake.refused("audit")


def test_files_on_a_local_disk_are_verified_too(drill):
    del drill.cluster.variables["BRAID_STORAGE"], drill.cluster.variables["BRAID_S3_ENDPOINT"]
    drill.up("first")
    drill.run("repo create sales")
    assert verify(drill)[:2] == (0, [])
    drill.clock.advance(2 * HOUR)

    def has_sealed():
        drill.tick()
        return verify(drill)[2]["files"] > 0

    drill.server.wait_until("has sealed the audit log", has_sealed)
    assert verify(drill)[:2] == (0, [])
