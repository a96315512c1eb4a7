"""Restores without the master key, without the bucket, into a used store, and of one repository."""

import os
import time

import pytest
from drill import SALES
from harness import Failure, Key
from harness.connection import S3, Connection, HttpError


def test_only_access_keys_are_lost_with_the_master_key(lake):
    lake.run("user create bo --role reader --repo sales")
    restore, grants = f"backup restore {lake.backup()['location']} --data copy", lake.run("grants")
    lake.server.kill()
    lake.cluster.variables["BRAID_MASTER_KEY"] = os.urandom(32).hex()
    assert "--without-secrets" in lake.refused(restore)
    lake.run(f"{restore} --without-secrets")
    key = Key.printed_in(lake.run("key create --data copy"))
    lake.up("copy")
    assert "access key" in lake.refused("repo list")
    lake.key = key
    assert (lake.cat("committed"), lake.cat("staged"), lake.run("grants")) == ("one", "two", grants)
    assert len(lake.json("user key list admin")) == 1
    lake.run("backup take-over --yes")
    lake.run("gc run sales")


def test_a_replica_replaces_the_bucket(lake):
    lake.s3.send("PUT", "s3://lake/raw/a", b"imported")
    lake.run("import s3://lake/raw/ braid://sales/main/raw/")
    made = lake.backup()
    lake.server.kill()
    lake.copy("s3://lake/", "s3://replica/old/")
    lake.lose_bucket("lake")
    restore = f"backup restore s3://replica/old/braid/_backups --latest --kv {lake.tikv()}"
    assert "--map-storage" in lake.refused(restore)
    lake.run(f"{restore} --map-storage s3://lake=s3://replica/old")

    cluster = lake.cluster
    cluster.variables["BRAID_STORAGE"] = "s3://replica/old/braid"
    worker = cluster.server("worker", variables={"BRAID_KV": None})
    lake.server = cluster.node("--workers", worker.grpc)
    assert [lake.cat(path) for path in ["committed", "staged", "raw/a"]] == ["one", "two", "imported"]
    gateway = S3(Connection(cluster.server("gateway").http), lake.key)
    assert gateway.send("GET", "sales/main/raw/a").body == b"imported"
    assert "NoSuchBucket" not in worker.log.read_text() + lake.server.log.read_text()
    lake.run("backup take-over --yes")
    assert lake.states() == {made["name"]: "finished"}
    lake.put("new", "three")
    lake.commit()
    for line in ["dump sales", "gc run sales", "repo create other", f"backup verify {lake.backup()['location']}"]:
        lake.run(line)

    assert SALES in lake.refused("repo create twin --storage-namespace s3://replica/old/sales")
    assert SALES in lake.refused("import s3://replica/old/sales/data/ braid://other/main/")


def test_a_replica_may_have_other_etags_only_from_before_the_restore(lake):
    lake.s3.upload_one_part("s3://lake/raw/a", b"imported")
    lake.run("import s3://lake/raw/ braid://sales/main/raw/")
    lake.backup()
    lake.server.kill()
    lake.copy("s3://lake/", "s3://replica/")
    lake.lose_bucket("lake")
    lake.run("backup restore s3://replica/braid/_backups --latest --data copy --map-storage s3://lake=s3://replica")
    lake.cluster.variables["BRAID_STORAGE"] = "s3://replica/braid"
    lake.up("copy")
    gateway = S3(Connection(lake.server.http), lake.key)
    assert (lake.cat("raw/a"), gateway.send("GET", "sales/main/raw/a").body) == ("imported", b"imported")

    time.sleep(1.1)
    lake.s3.send("PUT", "s3://replica/raw/a", b"replaced")
    with pytest.raises(Failure, match="does not match its entry"):
        lake.cat("raw/a")
    with pytest.raises(HttpError, match="PreconditionFailed"):
        gateway.send("GET", "sales/main/raw/a")


def test_a_store_that_nodes_started_on_is_cleared_and_they_stop(lake):
    restore = f"backup restore {lake.backup()['location']} --kv {lake.tikv()}"
    early = lake.cluster.node("--new-installation")
    lake.cluster.create_key()
    lake.run(restore)
    early.child.wait(60)
    assert "is being restored" in early.log.read_text()
    lake.server = lake.cluster.node()
    assert lake.cat("staged") == "two"


def test_a_failed_restore_leaves_nothing_to_the_next(lake):
    older = lake.backup()
    lake.run("branch create braid://sales/later --from main")
    lake.delete(lake.put("lost", "three"))
    newer, kv = lake.backup(), lake.tikv()
    lake.refused(f"backup restore {newer['location']} --kv {kv} --spread")
    lake.run(f"backup restore {older['location']} --kv {kv}")
    lake.server = lake.cluster.node()
    assert [branch["name"] for branch in lake.json("branch list sales")] == ["main"]


def test_users_and_standbys_are_erased_only_on_request_and_a_primary_never(lake):
    restore = f"backup restore {lake.backup()['location']} --data"
    lake.server.stop()
    assert "is not empty" in lake.refused(f"{restore} first --replace")
    lake.up("copy", "--new-installation")
    lake.server.stop()
    lake.run("key create --data copy --user bo")
    for held in ["users", "standby"]:
        assert held in lake.refused(f"{restore} copy")
        lake.run(f"{restore} copy --replace")


def test_one_repository_returns_with_its_staged_changes(drill):
    kv = drill.tikv()
    drill.key, drill.server = drill.cluster.create_key(), drill.cluster.node()
    drill.fill()
    (drill.cluster.folder / "many").mkdir()
    for number in range(40):
        (drill.cluster.folder / "many" / str(number)).write_text(str(number))
    for line in [
        "put many braid://sales/main/many/",
        "mv braid://sales/main/many/ braid://sales/main/moved/",
        "rm braid://sales/main/committed",
        "tag create braid://sales/v1 main",
        "branch create braid://sales/dev --from main",
        "pr create braid://sales/dev main --title Review",
        "repo protect sales release-*",
        "gc rules sales --days 30",
        "pack sales",
    ]:
        drill.run(line)
    queries = ["diff braid://sales/main", "log braid://sales/main", "tag list sales", "pr list sales"]
    queries += ["pr show braid://sales/1", "branch list sales", "gc rules sales", "blame braid://sales/v1/committed"]
    before = [drill.json(query) for query in queries]
    restore = f"backup restore {drill.backup()['location']} --kv {kv} --repository"
    drill.run("repo create later")

    assert "no repository 'later'" in drill.refused(f"{restore} later")
    assert "already exists" in drill.refused(f"{restore} sales")
    assert "is in use" in drill.refused(f"{restore} sales --as twin")
    drill.run("repo delete sales --yes")
    drill.run(f"{restore} sales")
    assert [drill.json(query) for query in queries] == before
    drill.run("branch create braid://sales/release-1")
    assert "protected" in drill.refused("put upload braid://sales/release-1/")
    assert len(drill.json("repo list")) == 2
    assert "backup.restore" in drill.run("audit")
    drill.put("new", "three")
    drill.commit()
    assert [drill.cat(path) for path in ["staged", "moved/7", "new"]] == ["two", "7", "three"]
    assert "new" in drill.run("watch sales --from earliest --until-now")


def test_the_clean_up_of_the_deleted_repository_spares_the_restored_one(lake):
    made = lake.backup()
    lake.run("repo delete sales --yes")
    lake.server.stop()
    lake.run(f"backup restore {made['location']} --data first --repository sales --as again")
    lake.up("first")
    lake.run(f"backup delete {made['name']} --yes")
    for _ in range(2):
        lake.tick()
        lake.collect("again")
    assert [lake.cat(path, "again/main") for path in ["committed", "staged"]] == ["one", "two"]
    lake.commit("again/main")
    lake.run("fsck again --history")
