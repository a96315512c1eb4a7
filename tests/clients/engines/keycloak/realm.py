"""Starts Keycloak with a realm that follows the steps in the manual."""

import json
import os

from harness import listens, request, wait_until

NAME = "corp"
SECRET = "the-secret-of-each-client"
PASSWORD = "the-password-of-each-person"
GROUP = "/teams/ml"
# The first start also builds the server.
START_SECONDS = 900


def mapper(kind, settings):
    in_tokens = {"id.token.claim": "true", "access.token.claim": "true", "userinfo.token.claim": "true"}
    return {"name": kind, "protocol": "openid-connect", "protocolMapper": kind, "config": in_tokens | settings}


GROUPS = mapper("oidc-group-membership-mapper", {"claim.name": "groups", "full.path": "true"})
AUDIENCE = mapper("oidc-audience-mapper", {"included.custom.audience": "braid-jobs"})
# The clients of jobs. Only the first follows the manual.
JOBS = {"etl": [AUDIENCE, GROUPS], "no-groups": [AUDIENCE], "no-audience": [GROUPS]}


def person(name, groups):
    profile = {"firstName": name, "lastName": "Example", "email": f"{name}@example.com"}
    password = {"type": "password", "value": PASSWORD}
    return {"username": name, "enabled": True, "groups": groups, "credentials": [password], **profile}


def realm(gateway):
    braid = {
        "clientId": "braid",
        "secret": SECRET,
        "redirectUris": [f"http://{gateway}/api/v1/oidc/callback"],
        "attributes": {"oauth2.device.authorization.grant.enabled": "true", "pkce.code.challenge.method": "S256"},
        "protocolMappers": [GROUPS],
    }
    jobs = [
        {"clientId": name, "secret": SECRET, "serviceAccountsEnabled": True, "protocolMappers": mappers}
        for name, mappers in JOBS.items()
    ]
    accounts = [
        {"username": f"service-account-{name}", "enabled": True, "serviceAccountClientId": name, "groups": [GROUP]}
        for name in JOBS
    ]
    return {
        "realm": NAME,
        "enabled": True,
        "groups": [{"name": "teams", "subGroups": [{"name": "ml"}]}],
        "clients": [braid, *jobs],
        "users": [person("ada", [GROUP]), person("bob", []), person("eve", [GROUP]), *accounts],
    }


def start_keycloak(cluster, gateway):
    """Returns the URL of the realm. `gateway` is the HOST:PORT on which Braid will listen."""
    home = cluster.folder / "keycloak"
    (home / "data/import").mkdir(parents=True)
    cluster.execute(["tar", "-xf", os.environ["KEYCLOAK_ARCHIVE"], "--strip-components=1", "-C", str(home)])
    (home / f"data/import/{NAME}-realm.json").write_text(json.dumps(realm(gateway)))

    address = cluster.address()
    host, port = address.split(":")
    variables = [
        "JAVA_OPTS_APPEND=-XX:TieredStopAtLevel=1",
        # Keycloak would look for SSSD on the system's bus.
        f"DBUS_SYSTEM_BUS_ADDRESS=unix:path={home}/no-bus",
    ]
    options = ["--import-realm", "--cache=local", f"--http-host={host}", f"--http-port={port}"]
    keycloak = cluster.start("keycloak", ["env", *variables, f"{home}/bin/kc.sh", "start-dev", *options])

    def serves_realm():
        keycloak.check()
        return listens(address) and request(address, "GET", f"/realms/{NAME}", seconds=START_SECONDS)[0] == 200

    wait_until("Keycloak serves its realm", serves_realm, START_SECONDS)
    return f"http://{address}/realms/{NAME}"
