"""An installation whose processes are in the sites of a network. The durable bucket is outside.

Variables:
    KV           `tikv` or `postgres`
    PD           HOST:PORT of a real TiKV to use instead of the mock. It must be on this machine's loopback.
    TIKV_STORES  the HOST:PORT of its stores, separated by spaces; by default, PD is asked for them and for its members
"""

import json
import os
import shutil
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from harness import (
    BUCKET,
    EXPRESS_BUCKET,
    LOOPBACK,
    Authority,
    Cluster,
    Failure,
    Postgres,
    Process,
    Server,
    program,
    request,
    wait_until,
)
from harness.history import Client, History, judge_histories, read_back
from network import HOME, OUTSIDE, Network, Site, entered, host_of, name_hosts

S3_HOST = "s3.zones.test"
# Below the ports of `Cluster`.
S3_PORT = 9000
TLS = ["--tls-cert", "site.pem", "--tls-key", "site.key"]


@dataclass(frozen=True)
class Places:
    """The names of the sites of each role. Only the first site of a network can have the Express bucket."""

    nodes: Sequence[str]
    workers: Sequence[str]
    coordinators: Sequence[str]
    express: str | None = None
    database: str = "outside"
    # The synchronous standby of PostgreSQL.
    standby: str | None = None


class Installation:
    """Starts all but the nodes. On PostgreSQL, `databases` has the primary and its standby."""

    def __init__(self, cluster: Cluster, client_program: str, network: Network, places: Places, kv: str) -> None:
        self._client_program = client_program
        self.cluster, self.network, self._places = cluster, network, places
        self.zones = network.zones
        self.databases: list[Postgres] = []
        self.nodes: list[Server] = []
        self.clients: list[Client] = []
        self._processes: dict[Site, list[Process]] = {site: [] for site in [*self.zones, network.outside]}
        self._services = {S3_PORT: "express"}
        # Beyond loopback, clients send their key only over TLS, and TiKV's server asks for certificates.
        hosts = (site.host for site in self._processes)
        self._certificate = Authority(cluster.folder).issue("site", "site.zones.test", *hosts)
        self._start_kv(kv)
        self._start_buckets()
        self.key = cluster.create_key()
        sites = self._sites(places.coordinators)
        group = cluster.coordinators([site.host for site in sites], [site.prefix for site in sites])
        for site, coordinator in zip(sites, group, strict=True):
            self._note(site, coordinator, "coordinators")
        self._start("worker", self._sites(places.workers), "workers", lambda zone: ["--zone", zone.name])

    def start_nodes(self, with_zone: bool) -> None:
        """Starts the nodes, in the place of those before. Their caches are empty."""
        for node in self.nodes:
            node.stop()
        for processes in self._processes.values():
            processes[:] = [process for process in processes if process not in self.nodes]
        sites = self._sites(self._places.nodes)
        self.nodes = self._start(
            "metadata", sites, "nodes", lambda zone: TLS + (["--zone", zone.name] if with_zone else [])
        )
        workers = len(self._places.workers)
        wait_until("all workers are active", lambda: self.command("admin", "workers").count("active") == workers)

    def judge(self, histories: list[History]) -> list[str]:
        """Reads the repository `lake` from a node that has nothing cached. Returns what is wrong."""
        self.start_afresh()
        wrong = read_back(histories, lambda: self.client(self.network.outside, "lake"))
        try:
            self.command("fsck", "lake", "--history")
        except Failure as failure:
            wrong.append(str(failure))
        (self.cluster.folder / "histories.jsonl").write_text("".join(one.line() for one in histories))
        self.cluster.check_logs()
        return wrong + judge_histories(histories)

    def start_afresh(self) -> None:
        """Kills all roles, and starts a node outside that has only the key-value store and the durable bucket."""
        for zone in self._sites([*self._places.nodes, *self._places.workers, *self._places.coordinators]):
            self.lose(zone)
        for name in ("BRAID_COORDINATORS", "BRAID_EXPRESS_STORAGE", "BRAID_DURABILITY"):
            self.cluster.variables.pop(name, None)
        self.nodes = self._start("metadata", [self.network.outside], "nodes", lambda _: TLS)

    def lose(self, zone: Site) -> None:
        """Kills the processes of a zone. The Express bucket is in the memory of one."""
        for client in self.clients:
            if client.prefix == zone.prefix:
                client.kill()
        for process in self._processes.pop(zone, []):
            process.kill()

    def check_survivors(self) -> None:
        """Fails if a server has ended in a site that is not lost."""
        for processes in self._processes.values():
            for process in processes:
                process.check()

    def client(self, site: Site, repository: str, nodes: Sequence[Server] = ()) -> Client:
        """Starts a client of these nodes, or of all."""
        variables = self.cluster.variables | self._client_variables(nodes)
        self.clients.append(Client(self._client_program, repository, variables, site.prefix))
        return self.clients[-1]

    def command(self, *arguments: str) -> str:
        return self.cluster.execute([self.cluster.braid, *arguments], self._client_variables(self.nodes))

    def crossed_bytes(self) -> Counter[str]:
        """Returns the bytes between zones since the last call, by the kind of server that they went to or came from."""
        counts: Counter[str] = Counter()
        for port, count in self.network.take_counts().items():
            counts[self._services.get(port, "other")] += count
        return counts

    def close(self) -> None:
        for client in self.clients:
            client.kill()

    def _client_variables(self, nodes: Sequence[Server]) -> dict[str, str]:
        endpoints = ",".join(f"https://{node.grpc}" for node in nodes or self.nodes)
        authority = str(self._certificate.authority)
        return self.key.variables() | {"BRAID_ENDPOINT": endpoints, "BRAID_CA_FILE": authority}

    def _sites(self, names: Sequence[str]) -> list[Site]:
        return [self.network.site(name) for name in names]

    def _start_kv(self, kv: str) -> None:
        site = self.network.site(self._places.database)
        if kv == "postgres":
            self._start_postgres(site)
        elif pd := os.environ.get("PD"):
            self._reach_real_tikv(site, pd)
        else:
            pd = self.cluster.address(site.host)
            tikv = [*site.prefix, program("TIKV_TEST_SERVER"), "--listen", pd, *TLS, "--tls-client-ca", "ca.pem"]
            self._processes[site].append(self.cluster.start("tikv", tikv, pd))
            self.cluster.variables["BRAID_KV"] = f"tikv://{pd}?ca=ca.pem&cert=site.pem&key=site.key"

    def _start_postgres(self, site: Site) -> None:
        primary = Postgres(self.cluster, name="postgres", tls=self._certificate, host=site.host, prefix=site.prefix)
        self.databases.append(primary)
        self._processes[site].append(primary.process)
        if self._places.standby:
            site = self.network.site(self._places.standby)
            self.databases.append(primary.standby(name="standby", host=site.host, prefix=site.prefix))
            self._processes[site].append(self.databases[-1].process)
        self.cluster.variables["BRAID_KV"] = primary.url_with(*self.databases[1:])

    def _reach_real_tikv(self, site: Site, pd: str) -> None:
        """TiKV tells clients its own addresses. Each site has them too, and relays them through the database's site."""
        for address in {pd, *(os.environ.get("TIKV_STORES", "").split() or addresses_of(pd))}:
            if not address.startswith(f"{LOOPBACK}:"):
                raise Failure(f"a real TiKV must be on {LOOPBACK}, but has the address {address}")
            port = port_of(address)
            self.network.relay(site.namespace, (site.host, port), HOME, (LOOPBACK, port))
            for other in self._processes:
                self.network.relay(other.namespace, (LOOPBACK, port), other.namespace, (site.host, port))
        self.cluster.tikv()

    def _start_buckets(self) -> None:
        cluster, buckets = self.cluster, {"outside": BUCKET}
        cluster.variables["BRAID_S3_ENDPOINT"] = f"http://{S3_HOST}:{S3_PORT}"
        cluster.variables["BRAID_STORAGE"] = f"s3://{BUCKET}/braid"
        if self._places.express:
            buckets[self._places.express] = EXPRESS_BUCKET
            cluster.variables["BRAID_EXPRESS_STORAGE"] = f"s3://{EXPRESS_BUCKET}/braid"
        for name, bucket in buckets.items():
            site = self.network.site(name)
            with entered(site.namespace):
                address = cluster.address()
                s3 = [cluster.braid, "dev-s3", "--listen", address, "--bucket", bucket]
                self._processes[site].append(cluster.start(f"s3-{site.name}", s3, address))
            self.network.relay(site.namespace, (site.host, S3_PORT), site.namespace, (LOOPBACK, port_of(address)))

    def _start(
        self, role: str, sites: Sequence[Site], service: str, options: Callable[[Site], list[str]]
    ) -> list[Server]:
        servers = []
        for site in sites:
            name = f"{role}-{site.name}"
            servers.append(
                self.cluster.server(role, *options(site), name=name, host=site.host, prefix=site.prefix, wait=False)
            )
            self._note(site, servers[-1], service)
        for server in servers:
            server.wait_until("is ready", server.ready)
        return servers

    def _note(self, site: Site, server: Server, service: str) -> None:
        self._processes[site].append(server)
        self._services[port_of(server.grpc)] = service


def addresses_of(pd: str) -> list[str]:
    """Returns the HOST:PORT of the members and the stores of a real PD."""
    with entered(HOME):
        members = json.loads(request(pd, "GET", "/pd/api/v1/members")[1])["members"]
        stores = json.loads(request(pd, "GET", "/pd/api/v1/stores")[1])["stores"]
    urls = (url for member in members for url in member["client_urls"])
    return [url.removeprefix("http://") for url in urls] + [store["store"]["address"] for store in stores]


def require_namespaces() -> None:
    missing = [tool for tool in ("ip", "nsenter", "mount", "openssl") if not shutil.which(tool)]
    if missing or os.geteuid() != 0:
        raise Failure(f"this needs {', '.join(missing) or 'root'}")


def name_buckets() -> None:
    """Must be called once, before the first installation."""
    # Servers put the name of a directory bucket in front of the endpoint's.
    name_hosts({S3_HOST: host_of(OUTSIDE), f"{EXPRESS_BUCKET}.{S3_HOST}": host_of(1)})


def port_of(address: str) -> int:
    return int(address.rsplit(":", 1)[1])
