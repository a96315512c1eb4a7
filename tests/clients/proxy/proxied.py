"""`braid up` with a repository `lake`, and nginx in front of it."""

from dataclasses import dataclass

from harness import Cluster, wait_until

NGINX = """
daemon off;
master_process off;
pid nginx.pid;
events {{}}
http {{
    log_format short '$request_method $uri';
    access_log access.log short;
    client_body_temp_path tmp;
    proxy_temp_path tmp;
    fastcgi_temp_path tmp;
    scgi_temp_path tmp;
    uwsgi_temp_path tmp;
    server {{
        listen {address};
        client_max_body_size 0;
        location / {{
            proxy_pass http://{upstream};
            proxy_redirect off;
            {directives}
        }}
    }}
}}
"""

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
        self._folder = cluster.folder / f"nginx-{self.server.name}"
        self._folder.mkdir()
        settings = NGINX.format(address=address, upstream=self.server.http, directives=setup.directives)
        (self._folder / "nginx.conf").write_text(settings)
        command = ["nginx", "-p", str(self._folder), "-c", "nginx.conf", "-e", "error.log"]
        cluster.start(self._folder.name, command, address)

    def assert_forwarded(self, request: str) -> None:
        """Fails unless the proxy has forwarded a request whose method and path begin with this text."""
        log = self._folder / "access.log"
        wait_until(f"nginx logs {request}", lambda: f"\n{request}" in "\n" + log.read_text(), 5)
