"""Which backups exist, and when they are made."""

import os
import subprocess

from drill import BACKUPS
from harness.clock import DAY, HOUR
from harness.cluster import EXPRESS_BUCKET


def test_backups_are_listed_and_chosen_without_a_server(lake):
    older, newer = lake.backup(), lake.backup()
    lake.server.kill()
    assert lake.json(f"backup list {BACKUPS}") == [older, newer]
    assert newer["name"] in lake.refused(f"backup restore {BACKUPS} --data copy")
    assert newer["name"] in lake.run(f"backup verify {BACKUPS} --latest")

    lake.delete(f"{newer['location']}/parts/")
    assert lake.states(BACKUPS) == {older["name"]: "finished", newer["name"]: "failed"}
    assert "an older one" in lake.refused(f"backup verify {BACKUPS} --latest")
    assert "no bucket 'absent'" in lake.refused("backup list s3://absent/backups")
    assert "--s3-region needs the URI" in lake.refused("backup list --s3-region north", status=2)


def test_installations_that_share_a_folder_keep_their_backups_apart(lake):
    lake.backup()
    lake.key = None
    lake.up("other", "--new-installation")
    own = lake.backup()
    assert lake.json("backup list") == [own]
    assert "several installations" in lake.refused(f"backup verify {BACKUPS} --latest")


def test_a_newer_backup_keeps_its_data_after_an_older_one_is_restored(lake):
    deleted, older = lake.backup(), lake.backup()
    lake.run(f"backup delete {deleted['name']} --yes")
    lake.run(f"backup restore {older['location']} --data copy")
    lake.clock.advance(DAY)
    later = lake.put("later", "three")
    lake.commit()
    newer = lake.backup()
    lake.server.kill()

    lake.up("copy")
    lake.run("backup take-over --yes")
    assert lake.json("backup list") == [older, newer]
    lake.delete(older["location"])
    lake.collect()
    lake.run(f"backup verify {newer['location']}")
    lake.run(f"backup delete {newer['name']} --yes")
    lake.collect()
    assert not lake.s3.uris(later)


def test_a_lost_bucket_of_backups_blocks_nothing(drill):
    drill.up("first", "--backup-storage s3://vault/backups --backup-full")
    drill.fill()
    lost, copied = drill.backup(), drill.backup()
    drill.copy(copied["location"], "s3://replica/saved")
    drill.server.kill()
    drill.lose_bucket("vault")
    drill.run("backup restore s3://replica/saved --data copy")
    drill.up("copy")
    assert drill.states() == {lost["name"]: "failed", copied["name"]: "finished"}
    drill.run(f"backup delete {lost['name']} --yes")
    drill.run("backup take-over --yes")
    drill.run("gc run sales")
    assert drill.states() == {copied["name"]: "finished"}


def test_a_copy_of_a_backup_needs_the_shared_files_and_no_other_backup(lake):
    older = lake.backup()
    lake.put("later", "three")
    newer = lake.backup()
    lake.run(f"backup delete {older['name']} --yes")
    copy = f"s3://vault/{newer['name']}"
    lake.copy(newer["location"], copy)
    assert "also copy the folder '_parts/'" in lake.refused(f"backup verify {copy}")
    lake.copy(f"{BACKUPS}/_parts", "s3://vault/_parts")
    lake.run(f"backup delete {newer['name']} --yes")
    assert not lake.s3.uris(BACKUPS)
    lake.server.kill()
    lake.run(f"backup restore {copy} --data copy")
    lake.up("copy")
    assert lake.cat("later") == "three"


def test_the_schedule_survives_a_wrong_clock(drill):
    drill.up("first", "--backup-interval 1d --backup-keep 1")
    drill.server.wait_until("runs its tasks", lambda: drill.server.metric("braid_backup_interval_seconds") == DAY)

    def scheduled_backup():
        before = drill.server.metric("braid_backups_total", result="finished")
        drill.tick()
        drill.server.wait_until(
            "has made a backup", lambda: drill.server.metric("braid_backups_total", result="finished") > before
        )
        drill.tick()
        return drill.states()

    first = scheduled_backup()
    drill.clock.set_skew(365 * DAY)
    drill.tick()
    drill.clock.set_skew(0)
    assert drill.states() == first
    drill.clock.advance(DAY + HOUR)
    second = scheduled_backup()
    assert second != first and list(second.values()) == ["finished"]
    assert abs(drill.server.metric("braid_backup_last_success_timestamp_seconds") - drill.clock.now()) < HOUR


def test_a_killed_backup_is_counted_and_does_not_block_the_next(lake):
    lake.cluster.set_s3(latency_ms=1000)
    variables = lake.cluster.variables | lake.key.variables() | {"BRAID_ENDPOINT": lake.server.endpoint}
    with subprocess.Popen([lake.cluster.braid, "backup"], env=variables, stderr=subprocess.PIPE) as command:
        assert b"writing backup" in command.stderr.readline()
        lake.server.kill()
        command.kill()
    lake.cluster.set_s3(latency_ms=0)
    lake.up("first")
    assert lake.backup()["state"] == "finished"
    assert lake.server.metric("braid_backups_total", result="abandoned") == 1


def test_a_backup_does_not_depend_on_the_express_zone(drill):
    express = f"--express-storage s3://{EXPRESS_BUCKET}/braid --durability express"
    drill.up("first", express)
    drill.fill()
    drill.server.wait_until("has copied the commit", lambda: len(drill.s3.uris("s3://lake/sales/_lakefs/")) > 2)
    # The killed server's lease keeps the next one from copying in the background, and an earlier date prolongs it.
    drill.server.kill()
    drill.clock.advance(-60)
    drill.up("first", express)
    drill.commit()
    made = drill.backup()
    drill.server.kill()
    drill.lose_bucket(EXPRESS_BUCKET)
    drill.run(f"backup restore {made['location']} --data copy")
    drill.up("copy")
    assert drill.cat("staged") == "two"


def test_a_reseal_names_the_backups_that_need_the_old_key(lake):
    old = lake.backup()
    lake.server.stop()
    variables = lake.cluster.variables
    variables["BRAID_MASTER_KEY"] = f"{os.urandom(32).hex()},{variables['BRAID_MASTER_KEY']}"
    assert old["name"] in lake.run("key reseal --data first")
    lake.up("first")
    new = lake.backup()
    lake.server.stop()
    named = lake.run("key reseal --data first")
    assert old["name"] in named and new["name"] not in named


def test_backups_in_a_directory_bucket_are_found(drill):
    folder = f"s3://{EXPRESS_BUCKET}/backups"
    drill.up("first", f"--backup-storage {folder}")
    made = drill.backup()
    assert drill.json("backup list") == drill.json(f"backup list {folder}") == [made]
