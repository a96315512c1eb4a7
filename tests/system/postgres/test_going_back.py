"""Fail-overs, recoveries and dumps: servers go on, readers of the feed miss nothing, and GC waits after a loss."""

import json
import re
import shlex
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness import Postgres, wait_until
from harness.postgres import hand_over, postgres_program
from lake import URI, Lake

MANUAL = Path(__file__).parents[3] / "docs/operations/postgresql-recovery.md"
WAITING_COMMITS = "from pg_stat_activity where wait_event = 'SyncRep'"
RESTART = "starting again"


def read_feed(lake, start):
    lines = lake.run("watch", "lake", "--until-now", "--from", start, "-o", "json").splitlines()
    return [event for event in map(json.loads, lines) if event["type"] != "braid.feed.checkpoint"]


def summarize(events):
    return [event["data"].get("path") or event["type"] for event in events]


def last_position(lake):
    return read_feed(lake, "earliest")[-1]["id"]


def wait_until_writable(lake, path):
    lake.node.wait_until("takes writes", lambda: lake.attempt_put(path, path).returncode == 0)


def wait_until_replayed(primary, standby):
    end = primary.sql("select pg_current_wal_lsn()")
    wait_until("the standby has it", lambda: standby.sql(f"select pg_last_wal_replay_lsn() >= '{end}'") == "t")


def assert_gc_waits_for_a_take_over(lake):
    assert "has gone back to an earlier" in lake.attempt("gc", "run", "lake").stderr
    lake.run("backup", "take-over", "--yes")
    lake.run("gc", "run", "lake")
    lake.check()


def test_running_servers_go_on_after_a_fail_over_that_lost_commits(cluster):
    primary = Postgres(cluster)
    standby = primary.standby(synchronous=False)
    lake = Lake(cluster, primary.url_with(standby))
    other = cluster.node()
    lake.put("kept")
    early = last_position(lake)
    wait_until_replayed(primary, standby)
    standby.crash()
    for number in range(3):
        lake.run("tag", "create", f"braid://lake/lost-{number}", URI)
    lost = last_position(lake)
    primary.crash()
    standby.start()
    standby.promote()
    cluster.create_key("first-to-write")

    for node in (lake.node, other):
        node.wait_until("has started again", lambda node=node: RESTART in node.log.read_text() and node.ready())
    new = [f"new-{number}" for number in range(6)]
    for path in new:
        lake.put(path)
    assert "lost" not in cluster.command(other, lake.key, "tag", "list", "lake")
    assert "was restored to an earlier state" in lake.attempt("watch", "lake", "--until-now", "--from", lost).stderr
    assert summarize(read_feed(lake, early)) == ["braid.feed.incomplete", *new]
    assert_gc_waits_for_a_take_over(lake)


def test_a_fail_over_without_loss_needs_no_step_and_the_former_primary_is_refused(cluster):
    primary = Postgres(cluster)
    standby = primary.standby()
    lake = Lake(cluster, primary.url_with(standby))
    lake.put("before")
    position = last_position(lake)
    primary.crash()
    standby.promote()
    wait_until_writable(lake, "after")
    events = read_feed(lake, position)
    assert summarize(events) == ["after"] and events[0]["id"][:8] != position[:8]
    lake.run("gc", "run", "lake")

    standby.stop()
    primary.start()
    turns = primary.sql("select count(*) from braid.turn")
    lake.node.wait_until("refuses it", lambda: "is a former primary" in lake.node.log.read_text())
    assert primary.sql("select count(*) from braid.turn") == turns
    standby.start()
    wait_until_writable(lake, "back")
    lake.check()
    assert RESTART not in lake.node.log.read_text()


@pytest.mark.parametrize("interruption", ["restart", "pg_terminate_backend", "pg_cancel_backend"])
def test_a_write_that_the_standby_lacks_is_not_acknowledged(cluster, interruption):
    primary = Postgres(cluster, settings={"track_activity_query_size": "64kB"})
    standby = primary.standby()
    lake = Lake(cluster, primary.url_with(standby))
    lake.put("kept")
    # Only the upload waits for the standby until it is interrupted, so that no heartbeat stands in its way.
    is_upload = f"query ~ '{b'doubtful'.hex()}'"
    standby.crash()

    def upload_waits():
        primary.sql(f"select pg_cancel_backend(pid) {WAITING_COMMITS} and not {is_upload}")
        return primary.sql(f"select count(*) {WAITING_COMMITS} and {is_upload}") != "0"

    with ThreadPoolExecutor() as pool:
        upload = pool.submit(lake.attempt_put, "doubtful", "text")
        wait_until("the upload waits for the standby", upload_waits)
        if interruption == "restart":
            primary.stop()
            primary.start()
            read = pool.submit(lake.attempt, "cat", f"{URI}/doubtful")
        else:
            primary.sql(f"select {interruption}(pid) {WAITING_COMMITS}")
        time.sleep(4)
        assert "doubtful" not in lake.written
        assert interruption != "restart" or not read.done() or read.result().returncode != 0
        primary.crash()
        standby.start()
        standby.promote()
        upload.result()
    lake.node.wait_until("serves", lambda: lake.attempt_put("later", "text").returncode == 0)
    lake.check()


def test_a_dump_that_is_loaded_into_another_server_is_noticed_by_a_new_node(cluster):
    original, new = Postgres(cluster), Postgres(cluster)
    lake = Lake(cluster, original.url)
    lake.put("kept")
    position = last_position(lake)
    lake.node.stop()
    dump = cluster.execute([postgres_program("pg_dump"), original.url])
    loading = [postgres_program("psql"), "-Xq", "-v", "ON_ERROR_STOP=1", new.url]
    subprocess.run(loading, input=dump, text=True, check=True, capture_output=True)
    lake.restart(new.url)
    lake.put("new")
    assert summarize(read_feed(lake, position)) == ["braid.feed.incomplete", "new"]
    assert_gc_waits_for_a_take_over(lake)


def test_the_manuals_recovery_to_a_point_in_time(cluster):
    archive = cluster.folder / "archive"
    archive.mkdir()
    hand_over(archive)
    primary = Postgres(cluster, settings={"archive_mode": "on", "archive_command": f"cp %p {archive}/%f"})
    recovered = primary.standby(synchronous=False)
    recovered.crash()
    lake = Lake(cluster, primary.url)
    lake.put("monday")
    lake.commit()
    moment = primary.sql("select clock_timestamp()")
    lake.run("rm", f"{URI}/monday")
    lake.commit()
    position = last_position(lake)
    lake.node.stop()
    last_file = primary.sql("select pg_walfile_name(pg_switch_wal())")
    wait_until("the log is archived", (archive / last_file).exists)
    primary.stop()

    section = MANUAL.read_text().split("## Recovering to a point in time")[1].split("\n## ")[0]
    settings, commands = re.findall(r"```text\n(.*?)```", section, re.DOTALL)
    settings = re.sub(r"\d{4}-\d\d-\d\d [^']*", moment, settings).replace("/var/lib/wal-archive", str(archive))
    (recovered.data / "postgresql.auto.conf").write_text(settings)
    shutil.move(recovered.data / "standby.signal", recovered.data / "recovery.signal")
    recovered.start()
    lake.restart(recovered.url)
    assert "has gone back to an earlier" in lake.attempt("gc", "run", "lake").stderr
    assert "was restored to an earlier state" in lake.attempt("watch", "lake", "--until-now", "--from", position).stderr
    printed = [lake.run(*shlex.split(command)[1:]) for command in commands.strip().splitlines()]
    assert "monday" in printed[-1]
    position = last_position(lake)
    lake.put("tuesday")
    assert summarize(read_feed(lake, position)) == ["tuesday"]
    lake.check()
