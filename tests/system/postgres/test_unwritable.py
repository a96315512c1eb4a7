"""A database that serves reads but takes no writes: its nodes say so, and stay in service."""

import json
from http.client import HTTPConnection

import pytest
from harness import request
from lake import URI, Lake

WARNING = "this server cannot write: "


def make_read_only(database):
    """Does what some services do when the disk is full. Returns the repair."""

    def switch(value):
        statement = f"alter system set default_transaction_read_only = {value}"
        database.sql(statement, "select pg_reload_conf()")

    switch("on")
    return lambda: switch("off")


def lose_standby(database):
    standby = database.standby()
    standby.stop()
    return standby.start


def sign_in(gateway, key):
    """Returns the status of a request with a new session."""
    connection = HTTPConnection(gateway.http, timeout=10)
    login = json.dumps({"access_key_id": key.id, "secret_access_key": key.secret})
    connection.request("POST", "/api/v1/auth/login", login, {"Content-Type": "application/json"})
    token = json.load(connection.getresponse())["token"]
    connection.request("GET", "/api/v1/repositories/lake", headers={"Authorization": f"Bearer {token}"})
    status = connection.getresponse().status
    connection.close()
    return status


@pytest.mark.parametrize(("fault", "cause"), [(make_read_only, "read-only"), (lose_standby, "does not answer")])
def test_a_node_that_cannot_write_says_so_and_serves_reads(cluster, fault, cause):
    database = cluster.postgres()
    lake = Lake(cluster, database.url)
    node, gateway = lake.node, cluster.server("gateway")
    lake.put("before")
    assert node.metric("braid_kv_writable") == 1 and WARNING not in lake.attempt("info").stderr

    repair = fault(database)
    node.wait_until("notices", lambda: node.metric("braid_kv_writable") == 0)
    info = lake.attempt("info")
    assert info.returncode == 0 and f"warning: {WARNING}" in info.stderr and cause in info.stderr, info
    warnings = [json.loads(line)["warning"] for line in lake.attempt("info", "-o", "json").stderr.splitlines()]
    assert warnings[0].startswith(WARNING)
    node.wait_until("reports it", lambda: json.loads(request(node.http, "GET", "/readyz")[1])["kv"] != "ok")
    assert node.ready() and request(node.http, "GET", "/healthz")[0] == 200
    assert lake.run("cat", f"{URI}/before") == lake.written["before"]
    gateway.wait_until("notices", lambda: gateway.metric("braid_kv_writable") == 0)
    assert gateway.ready() and sign_in(gateway, lake.key) == 200

    repair()
    node.wait_until("recovers", lambda: node.metric("braid_kv_writable") == 1)
    assert WARNING not in lake.attempt("info").stderr
    lake.put("after")
    lake.check()
