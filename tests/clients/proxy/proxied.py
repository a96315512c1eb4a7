"""`braid up` with a repository `lake`, and nginx in front of it."""

from dataclasses import dataclass

from harness import Cluster, wait_until
from harness.nginx import start_nginx

HTTP_1_1 = "proxy_http_version 1.1; proxy_set_header X-Forwarded-For $remote_addr;"
PASS_HOST = f"{HTTP_1_1} proxy_set_header Host $http_host;"
MOVE_HOST = f"{HTTP_1_1} proxy_set_header X-Forwarded-Host $http_host;"
DROP_PORT = f"{HTTP_1_1} proxy_set_header Host $host;"


@dataclass(frozen=True)
class Setup:
    """Directives of nginx, and options of the server, in which `{url}` is the proxy's URL."""

    directives: str
    options: str = ""


SETUPS = {
    "host": Setup(PASS_HOST),
    "host-and-public-url": Setup(PASS_HOST, "--public-url {url}"),
    "forwarded-host-and-public-url": Setup(MOVE_HOST, "--public-url {url}"),
    "forwarded-host-and-trust": Setup(MOVE_HOST, "--trusted-proxies 127.0.0.1"),
    "no-port-and-public-url": Setup(DROP_PORT, "--public-url {url}"),
    "only-public-url": Setup("", "--public-url {url}"),
}
# The setups in which a signature's host reaches the server.
SIGNING = ["host", "host-and-public-url", "forwarded-host-and-public-url"]
PRESIGNING = [*SIGNING, "forwarded-host-and-trust"]


class Proxied:
    """`url` is that of the proxy, and `server.url` that of the server."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        setup, address = SETUPS[name], cluster.address()
        self.name = name
        self.url = f"http://localhost:{address.split(':')[1]}"
        self.server = cluster.up(*setup.options.format(url=self.url).split())
        self.key = self.server.first_key()
        self.login = (self.key.id, self.key.secret)
        cluster.command(self.server, self.key, "repo", "create", "lake")
        self._log = start_nginx(cluster, address, self.server, f"client_max_body_size 0; {setup.directives}")

    def assert_forwarded(self, request: str) -> None:
        """Fails unless the proxy has forwarded a request whose method and path begin with this text."""
        wait_until(f"nginx logs {request}", lambda: f"\n{request}" in "\n" + self._log.read_text(), 5)
