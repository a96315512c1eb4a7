"""Commits that go on as jobs."""

import os
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import Key, wait_until
from lakes import Lake, fill

import braid
from braid._retries import Retries

BRANCH = "braid://lake/main"


def test_a_long_commit_is_shown_and_cancelled_and_lands_after_its_node_was_killed(cluster):
    lake = Lake(cluster)
    main = lake.client(attempts=60).create_repository("lake").branch("main")
    fill(main, ["a", "c"])
    main.write("b", b"1")
    assert main.commit_job() is None and not main.cancel_commit()
    lake.node.kill()
    lake.start_again()
    cluster.set_s3(latency_ms=30_000)

    command = [cluster.braid, "commit", BRANCH, "-m", "Interrupted"]
    with subprocess.Popen(command, env=os.environ | lake.variables) as interrupted:
        wait_until("the job runs", main.commit_job)
        assert f"started by {main.commit_job().user}" in lake.run("branch", "progress", BRANCH)
        interrupted.send_signal(signal.SIGINT)
    assert main.commit_job() is None

    with ThreadPoolExecutor() as threads:
        cancelled = threads.submit(main.commit, "Cancelled")
        wait_until("the job runs", main.commit_job)
        lake.run("branch", "cancel-commit", BRANCH)
        with pytest.raises(braid.PreconditionFailedError, match="still uncommitted"):
            cancelled.result()

        landing = threads.submit(main.commit, "Landed")
        wait_until("the job runs", main.commit_job)
        lake.node.kill()
        cluster.set_s3(latency_ms=0)
        lake.start_again()
        assert landing.result() == main.head()
    assert [commit.message for commit in main.log()][:2] == ["Landed", "Fill"]
    assert main.read("b") == b"1" and not list(main.changes())


def test_the_waiting_commit_of_a_deleted_user_is_not_published(cluster):
    lake = Lake(cluster)
    main = lake.client().create_repository("lake").branch("main")
    main.write("a", b"1")
    lake.run("user", "create", "ada", "--role", "writer", "--repo", "lake")
    key, head = Key.printed_in(lake.run("user", "key", "create", "ada")), main.head()
    ada = braid.Client(lake.endpoint, access_key_id=key.id, secret_access_key=key.secret)
    cluster.set_s3(latency_ms=25_000)
    with ThreadPoolExecutor() as threads:
        waiting = threads.submit(ada.repository("lake").branch("main").commit, "Too late")
        wait_until("the job runs", main.commit_job)
        lake.run("user", "delete", "ada", "--yes")
        with pytest.raises(braid.UnauthenticatedError):
            waiting.result()
    assert main.head() == head


def test_waiting_for_a_commit_uses_up_no_attempt():
    retries = Retries(attempts=1)
    retries.wait_after(braid.BusyError("wait", reason="commit_running"))
    with pytest.raises(braid.BusyError):
        retries.wait_after(braid.BusyError("later", reason="queue_full"))
