"""Usage: with-servers SERVER [OPTION…] [+ SERVER [OPTION…]]… [-- COMMAND…]

Starts the servers in order on free ports, runs the command, stops the servers, and ends with the command's status.
Without a command, it prints the variables as one line of JSON, and stops the servers when its input ends.
It fails if a server has logged a panic. Logs are kept after a failure, or with KEEP=1.

    with-servers dev-s3 + up --audit-reads -- ./script.sh

The command gets SERVERS_FOLDER, the temporary folder in which the servers run, and these variables:

    up      BRAID_ENDPOINT, BRAID_ACCESS_KEY_ID, BRAID_SECRET_ACCESS_KEY, SERVER_URL (HTTP) and SERVER_PID.
            If `--data FOLDER` names a folder that has been used before, there is no new key.
    demo    The same, from `braid demo --keep`.
    dev-s3  AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION. The bucket is `lake`.
            Later servers keep their objects there.
    store   The same, from `braid store`. The bucket is `braid.local`.
    postgres  POSTGRES_URL, the address of a PostgreSQL for --kv, and POSTGRES_PID. Its options are settings, such as
            `fsync=off`. It is installed, unless POSTGRES_BIN names the folder with its programs.
    node    The variables of `up`, from a metadata node. It must follow `postgres`, and `dev-s3` or `store`.
    lakefs  The variables of lakectl, LAKEFS_PID, and LAKEFS_BLOCKS, where its objects are if there is no S3.
            Its options are settings, such as `logging.level=ERROR`. LAKEFS names the binary.
    oidc    ISSUER_URL. The next `up` accepts sign-ins from this issuer.
    nginx   PROXY_PORT, which leads to the `up` just before it. Its options are directives.
"""

import json
import os
import subprocess
import sys
from collections.abc import Callable
from itertools import groupby, pairwise

from .cluster import S3_LOGIN, Cluster
from .failures import Failure, run
from .lakefs import LakeFs
from .nginx import start_nginx
from .oidc import Issuer
from .processes import Server
from .settings import program

Variables = dict[str, str]


def start_up(cluster: Cluster, options: list[str]) -> Variables:
    data = dict(pairwise(options)).get("--data")
    is_first_start = data is None or not any((cluster.folder / data).glob("*"))
    server = cluster.up(*options, http=cluster.variables.pop("BRAID_HTTP", None))
    key = server.first_key().variables() if is_first_start else {}
    return key | {"BRAID_ENDPOINT": server.endpoint, "SERVER_URL": server.url, "SERVER_PID": str(server.pid)}


def start_demo(cluster: Cluster, options: list[str]) -> Variables:
    demo = cluster.start("demo", [cluster.braid, "demo", "--keep", *options])
    login = demo.exported("BRAID_ENDPOINT", "BRAID_ACCESS_KEY_ID", "BRAID_SECRET_ACCESS_KEY")
    demo.wait_for("pull request to review")
    return login | {"SERVER_URL": demo.wait_for(r"(http://[\d.:]+)/ui"), "SERVER_PID": str(demo.pid)}


def s3_variables(cluster: Cluster) -> Variables:
    return {name: cluster.variables[name] for name in S3_LOGIN} | {"AWS_ENDPOINT_URL": f"http://{cluster.s3_address}"}


def start_dev_s3(cluster: Cluster, options: list[str]) -> Variables:
    cluster.s3(*options)
    return s3_variables(cluster)


def start_store(cluster: Cluster, options: list[str]) -> Variables:
    if options:
        raise Failure("store takes no options")
    cluster.store()
    return s3_variables(cluster)


def settings_of(server: str, options: list[str]) -> dict[str, str]:
    if not all("=" in option for option in options):
        raise Failure(f"each option of {server} must be NAME=VALUE")
    return dict(option.split("=", 1) for option in options)


def start_postgres(cluster: Cluster, options: list[str]) -> Variables:
    database = cluster.postgres(**settings_of("postgres", options))
    return {"POSTGRES_URL": database.url, "POSTGRES_PID": str(database.process.pid)}


def start_node(cluster: Cluster, options: list[str]) -> Variables:
    if "BRAID_KV" not in cluster.variables or not cluster.s3_address:
        raise Failure("node must follow postgres, and dev-s3 or store")
    key = cluster.create_key().variables()
    server = cluster.node(*options)
    return key | {"BRAID_ENDPOINT": server.endpoint, "SERVER_URL": server.url, "SERVER_PID": str(server.pid)}


def start_lakefs(cluster: Cluster, options: list[str]) -> Variables:
    lakefs = LakeFs(cluster, settings_of("lakefs", options))
    return {
        "LAKECTL_SERVER_ENDPOINT_URL": f"{lakefs.url}/api/v1",
        "LAKECTL_CREDENTIALS_ACCESS_KEY_ID": lakefs.key.id,
        "LAKECTL_CREDENTIALS_SECRET_ACCESS_KEY": lakefs.key.secret,
        "LAKEFS_PID": str(lakefs.process.pid),
        "LAKEFS_BLOCKS": str(lakefs.blocks),
    }


def start_oidc(cluster: Cluster, options: list[str]) -> Variables:
    if options:
        raise Failure("oidc takes no options")
    issuer = Issuer(cluster)
    cluster.variables |= {"BRAID_OIDC_ISSUERS": issuer.setting, "BRAID_HTTP": issuer.server_http}
    return {"ISSUER_URL": issuer.url}


def start_proxy(cluster: Cluster, options: list[str]) -> Variables:
    server = cluster.processes[-1] if cluster.processes else None
    if not isinstance(server, Server):
        raise Failure("nginx must follow up")
    address = cluster.address()
    start_nginx(cluster, address, server, " ".join(options))
    return {"PROXY_PORT": address.split(":")[1]}


SERVERS: dict[str, Callable[[Cluster, list[str]], Variables]] = {
    "up": start_up,
    "demo": start_demo,
    "dev-s3": start_dev_s3,
    "store": start_store,
    "postgres": start_postgres,
    "node": start_node,
    "lakefs": start_lakefs,
    "oidc": start_oidc,
    "nginx": start_proxy,
}


def start_all(cluster: Cluster, words: list[str]) -> Variables:
    variables = {"SERVERS_FOLDER": str(cluster.folder)}
    for is_separator, (name, *options) in groupby(words, lambda word: word == "+"):
        if is_separator:
            continue
        if name not in SERVERS:
            raise Failure(f"there is no server '{name}': choose among {', '.join(SERVERS)}")
        variables |= SERVERS[name](cluster, options)
    return variables


def run_command(command: list[str], variables: Variables) -> int:
    if not command:
        print(json.dumps(variables), flush=True)
        sys.stdin.read()
        return 0
    try:
        child = subprocess.Popen(command, env=os.environ | variables)
    except OSError as error:
        raise Failure(f"cannot run '{command[0]}': {error.strerror}") from None
    try:
        return child.wait()
    finally:
        child.terminate()


def main() -> None:
    words = sys.argv[1:]
    if words in ([], ["--help"]):
        print(__doc__)
        sys.exit(0 if words else 2)
    end = words.index("--") if "--" in words else len(words)
    with Cluster(program("BRAID")) as cluster:
        status = run_command(words[end + 1 :], start_all(cluster, words[:end]))
        for process in reversed(cluster.processes):
            process.stop()
        cluster.check_logs()
        cluster.keep_logs |= status != 0
    sys.exit(status)


if __name__ == "__main__":
    run(main)
