"""nginx as a reverse proxy in front of a server's HTTP port."""

from pathlib import Path

from .cluster import Cluster
from .processes import Server

SETTINGS = """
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
        location / {{
            proxy_pass http://{upstream};
            proxy_redirect off;
            {directives}
        }}
    }}
}}
"""


def start_nginx(cluster: Cluster, address: str, server: Server, directives: str) -> Path:
    """Starts nginx with these directives in its one location, and returns its access log."""
    folder = cluster.folder / f"nginx-{server.name}"
    folder.mkdir()
    (folder / "nginx.conf").write_text(SETTINGS.format(address=address, upstream=server.http, directives=directives))
    cluster.start(folder.name, ["nginx", "-p", str(folder), "-c", "nginx.conf", "-e", "error.log"], address)
    return folder / "access.log"
