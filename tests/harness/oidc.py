"""Starts the OIDC issuer in provider.mjs. `use_oidc_provider` in suite.sh installs it."""

import os

from .cluster import Cluster


class Issuer:
    """An issuer for a server that will listen on `server_http`, with `setting` as the value of `--oidc-issuers`."""

    client_secret = "the-secret-of-the-client"

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.http, self.server_http = cluster.address(), cluster.address()
        self.url = f"http://{self.http}"
        self.callback = f"http://{self.server_http}/api/v1/oidc/callback"
        secret = cluster.folder / "client-secret"
        secret.write_text(self.client_secret + "\n")
        client = f"client-id=braid&client-secret-file={secret}&redirect-uri={self.callback}"
        self.setting = f"{self.url}?name=corp&groups-claim=groups&{client}"
        self.start()

    def start(self) -> None:
        """Starts the issuer with a new signing key."""
        command = ["node", os.environ["OIDC_PROVIDER"], self.http.split(":")[1], self.callback]
        self.process = self.cluster.start("issuer", command, self.http)

    def stop(self) -> None:
        self.process.kill()
