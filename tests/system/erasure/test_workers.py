"""One erasure, while each worker is away in another manner."""

import base64
import json
import signal
from http.client import HTTPConnection

import pytest
from harness import Cluster, Failure, Server, request, wait_until

SECRET = "a leaked key " * 1000


def test_erased_data_leaves_every_disk(cluster: Cluster) -> None:
    cluster.tikv()
    cluster.s3()
    cluster.coordinators()
    ports = {name: cluster.address() for name in ("drained", "hung", "restarted", "uncached")}

    def start(name: str, grpc: str | None = None, caches: bool = True) -> Server:
        options = ["--cache-dir", str(cluster.folder / name), "--cache-disk", "256MiB"]
        options += ["--data-cache-bytes", "16MiB", "--data-listen", ports[name]] if caches else []
        return cluster.server("worker", *options, grpc=grpc, variables={"BRAID_KV": None})

    def holders() -> set[str]:
        return {name for name in ports if any((cluster.folder / name).glob("data/*/*"))}

    def run(line: str) -> str:
        return cluster.command(node, key, *line.split())

    workers = {name: start(name) for name in ports}
    node = cluster.node()
    gateway = cluster.server("gateway")
    key = cluster.create_key()
    (cluster.folder / "secret").write_text(SECRET)
    run("repo create lake")
    run("put secret braid://lake/main/secret")
    wait_until("the gateway knows all workers", lambda: gateway.metric("braid_data_cache_workers") == len(ports))
    login = base64.b64encode(f"{key.id}:{key.secret}".encode()).decode()
    connection = HTTPConnection(gateway.http)
    stat = "/api/v1/repositories/lake/refs/main/objects/stat?path=secret&presign=true"
    connection.request("GET", stat, headers={"Authorization": f"Basic {login}", "braid-prefer-cache": "1"})
    granted = "/" + json.load(connection.getresponse())["physical_address"].split("/", 3)[3]
    connection.close()
    for port in ports.values():
        assert request(port, "GET", granted) == (200, SECRET)
    assert holders() == set(ports)

    for name in ("drained", "restarted"):
        run(f"admin workers drain {workers[name].grpc}")
    workers["hung"].child.send_signal(signal.SIGSTOP)
    workers["restarted"].stop()
    workers["uncached"].stop()
    wait_until("the hung worker is given up", lambda: workers["hung"].grpc not in run("admin workers"))
    with pytest.raises(Failure, match="(?s)ended with 3: .*verdict: unknown"):
        run("erase lake secret --reason Leaked --yes --receipt receipt.json")
    remnants = json.loads((cluster.folder / "receipt.json").read_text())["receipt"]["plan"]["remnants"]
    away = {workers[name].grpc for name in ("hung", "restarted", "uncached")}
    assert {remnant["subject"] for remnant in remnants if remnant["has_content"]} == away
    assert holders() == {"hung", "restarted", "uncached"}

    workers["hung"].child.send_signal(signal.SIGCONT)
    assert request(ports["hung"], "GET", granted)[0] == 410
    start("restarted", workers["restarted"].grpc)
    assert request(ports["restarted"], "GET", granted)[0] == 410
    start("uncached", workers["uncached"].grpc, caches=False)
    wait_until("no disk has the data", lambda: not holders())
    for name in ("drained", "hung", "restarted"):
        assert "was erased on" in request(ports[name], "GET", granted)[1]
    wait_until("all workers are back", lambda: all(name in run("admin workers") for name in away))
    assert "verdict: complete" in run("erase verify receipt.json")
