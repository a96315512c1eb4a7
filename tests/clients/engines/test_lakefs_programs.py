"""Programs that are built on lakeFS's API."""

import json
import subprocess
import sys
from pathlib import Path

import deltalake
import polars
import requests
from engines import delta_options, rows
from page import run_python

WRITER = Path(__file__).with_name("delta_writer.py")
WRITERS = 6


def read_delta(lake, ref):
    return sorted(polars.read_delta(f"s3://{lake.name}/{ref}/orders", storage_options=delta_options(lake))["n"])


def test_concurrent_deltalake_writers_all_land(lake, files):
    options = run_python("deltalake", lake)["options"]
    command = [sys.executable, WRITER, f"lakefs://{lake.name}/job/orders", json.dumps(options)]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    writers = [subprocess.Popen([*command, str(2 + number)], **pipes) for number in range(WRITERS)]
    # All have read the same version, so all but one lose the race for the next.
    assert [writer.stdout.readline() for writer in writers] == ["ready\n"] * WRITERS
    for writer in writers:
        writer.stdin.close()
    assert [writer.wait(300) for writer in writers] == [0] * WRITERS
    assert lake.node.metric("braid_requests_total", operation="mergeIntoBranch", code="409") >= WRITERS - 1

    head = lake.head("job")
    assert read_delta(lake, head) == list(range(1, WRITERS + 2))
    assert list(files.read(f"{head}/orders/_delta_log")) == [f"{version:020}.json" for version in range(WRITERS + 1)]
    assert [branch["id"] for branch in lake.rest("GET", "branches")["results"]] == ["job", "main"]


def test_deltalake_only_stages_at_an_s3_address(lake):
    options = run_python("deltalake", lake)["options"]
    deltalake.write_deltalake(f"s3://{lake.name}/job/orders", rows(2), mode="append", storage_options=options)
    assert (read_delta(lake, "job"), read_delta(lake, lake.head("job"))) == ([1, 2], [1])


def test_the_link_of_the_airflow_provider_opens_the_commit(lake):
    commit = lake.rest("POST", "branches/job/commits", {"message": "Load of Tuesday", "allow_empty": True})["id"]
    browser = requests.Session()
    key = {"access_key_id": lake.key.id, "secret_access_key": lake.key.secret}
    browser.post(f"{lake.url}/api/v1/auth/login", json=key).raise_for_status()

    page = browser.get(f"{lake.url}/repositories/{lake.name}/commits/{commit}", headers={"Accept": "text/html"})
    assert page.url == f"{lake.url}/ui/r/{lake.name}/commit?id={commit}"
    assert page.status_code == 200 and "Load of Tuesday" in page.text
