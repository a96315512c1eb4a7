"""Provides what a page that is marked `tested with NAME` expects its reader to have."""

import json
import os
import subprocess
from pathlib import Path

from harness import program
from harness.postgres import Postgres, postgres_program
from harness.with_servers import start_dev_s3, start_lakefs
from page import CHECKOUT
from terminal import Terminal


def provide_deltalake(terminal: Terminal) -> None:
    # The group `exports` of tests/pyproject.toml has deltalake, pyarrow and pyiceberg.
    script = 'set -e; . tests/harness/suite.sh; use_python exports; echo "$venv"'
    venv = subprocess.check_output(["bash", "-c", script], cwd=CHECKOUT, text=True).strip()
    terminal.variables["PATH"] = f"{venv}/bin:{terminal.variables['PATH']}"


def provide_go(terminal: Terminal) -> None:
    # The terminal has an empty home folder, but should use this machine's settings and caches.
    settings = subprocess.check_output(["go", "env", "-json", "GOENV", "GOPATH", "GOCACHE", "GOMODCACHE"])
    terminal.variables |= json.loads(settings) | {"CGO_ENABLED": "0"}


def provide_lakefs(terminal: Terminal) -> None:
    terminal.install("lakectl", program("LAKECTL"))
    terminal.variables |= start_dev_s3(terminal.cluster, ["--bucket", "company"])
    database = f"{Postgres(terminal.cluster).url}?sslmode=disable"
    settings = {"database.type": "postgres", "database.postgres.connection_string": database}
    terminal.variables |= start_lakefs(terminal.cluster, [f"{name}={value}" for name, value in settings.items()])
    terminal.install("lakefs", program("LAKEFS"))
    terminal.install("psql", postgres_program("psql"))
    # The command `lakefs` reads its configuration from these.
    settings |= {"auth.encrypt.secret_key": "referee", "blockstore.type": "s3", "stats.enabled": "false"}
    terminal.variables |= {f"LAKEFS_{name.upper().replace('.', '_')}": value for name, value in settings.items()}


def provide_postgres(terminal: Terminal) -> None:
    """Provides a node on PostgreSQL with a commit and a backup, its master key, and an empty schema in `KV`."""
    cluster = terminal.cluster
    database = cluster.postgres()
    cluster.s3()
    key, node = cluster.create_key(), cluster.node()
    (cluster.folder / "monday.csv").write_text("north,12\n")
    cluster.command(node, key, "repo", "create", "sales")
    cluster.command(node, key, "put", "monday.csv", "braid://sales/main/")
    cluster.command(node, key, "commit", "braid://sales/main", "-m", "Monday")
    cluster.command(node, key, "backup")
    Path(terminal.variables["PWD"], "master.key").write_text(cluster.variables["BRAID_MASTER_KEY"])
    terminal.variables |= key.variables() | {
        "BRAID_ENDPOINT": node.endpoint,
        "BRAID_S3_ENDPOINT": cluster.variables["BRAID_S3_ENDPOINT"],
        "KV": database.url_with(schema="restored"),
    }


def provide_spark(terminal: Terminal) -> None:
    terminal.variables |= {
        "PATH": f"{os.environ['SPARK_VENV']}/bin:{terminal.variables['PATH']}",
        # Spark must not open ports to others.
        "SPARK_LOCAL_IP": "127.0.0.1",
        "SPARK_SUBMIT_OPTS": "-Dspark.ui.enabled=false -XX:TieredStopAtLevel=1",
    }


PROVIDERS = {
    "deltalake": provide_deltalake,
    "go": provide_go,
    "lakefs": provide_lakefs,
    "postgres": provide_postgres,
    "spark": provide_spark,
}
