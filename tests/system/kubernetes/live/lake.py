"""The chart on PostgreSQL and MinIO."""

import json
import secrets

from harness.certificates import Authority
from kube import CHECKOUT, IMAGE_VALUES, TIMEOUT, Pod

CHART = CHECKOUT / "helm/braid"
DRIVER_NAMESPACE = "braid-test-csi"
SMALL = {"requests": {"cpu": "10m", "memory": "64Mi"}}
# What workers and coordinators need to fit on a small machine. It turns neither on.
SMALL_WORKERS = {
    "worker": {"resources": SMALL, "cache": {"memory": "64Mi", "disk": "1Gi"}},
    "coordinator": {"resources": SMALL, "replicas": 1, "disk": "1Gi"},
}


class Stores:
    """The stores, their secrets, and a client whose default endpoint is the release `lake`."""

    def __init__(self, namespace, folder):
        self.namespace = namespace
        hosts = ["postgres", *(f"{release}-metadata.{namespace.name}.svc" for release in ("lake", "old"))]
        certificate = Authority(folder).issue("server", *hosts)
        self.ca = certificate.authority.read_text()
        contents = {
            "tls": {"ca.crt": self.ca, "tls.crt": certificate.file.read_text(), "tls.key": certificate.key.read_text()},
            "master-key": {"master.key": secrets.token_hex(32)},
            "postgres": {"password": secrets.token_hex(16)},
            "first-key": {
                "BRAID_ACCESS_KEY_ID": secrets.token_hex(10),
                "BRAID_SECRET_ACCESS_KEY": secrets.token_hex(20),
            },
            "storage": {"AWS_ACCESS_KEY_ID": secrets.token_hex(10), "AWS_SECRET_ACCESS_KEY": secrets.token_hex(20)},
        }
        for name, content in contents.items():
            namespace.create("Secret", name, stringData=content)
        namespace.apply_file("stores.yaml")
        self.postgres, _, self.client = (
            Pod(namespace, name).wait_until_ready() for name in ("postgres", "minio", "client")
        )


class Release:
    """An installation with a schema and a prefix of its own. Its values let the chart choose the pods."""

    def __init__(self, stores, name):
        self.namespace, self.client, self.name = stores.namespace, stores.client, name
        self.endpoint = f"https://{name}-metadata.{self.namespace.name}.svc:8001"
        database = {"hosts": ["postgres"], "database": "postgres", "schema": name}
        self.values = {
            "image": IMAGE_VALUES,
            "masterKey": {"secretName": "master-key"},
            "auth": {"firstKey": {"secretName": "first-key"}},
            "kv": {"postgres": database | {"passwordSecretName": "postgres", "caSecretName": "tls"}},
            "storage": {
                "uri": f"s3://lake/{name}",
                "region": "us-east-1",
                "endpoint": f"http://minio.{self.namespace.name}.svc:9000",
                "credentialsSecretName": "storage",
            },
            "tls": {"secretName": "tls"},
            "settings": {"AWS_EC2_METADATA_DISABLED": "true"},
            "metadata": {"resources": SMALL},
            "test": {"accessKeySecretName": "first-key"},
        }

    def admit_service_accounts(self):
        issuer = json.loads(self.namespace.kubectl("get", "--raw", "/.well-known/openid-configuration"))["issuer"]
        options = "name=pods&audience=braid&ca=/etc/braid/kubernetes/ca.crt&token-file=/etc/braid/kubernetes/token"
        self.values["auth"]["oidc"] = {"issuers": [f"{issuer}?{options}"], "serviceAccountToken": True}
        drivers = {"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": DRIVER_NAMESPACE}}}
        self.values["networkPolicy"] = {
            "clients": [{"podSelector": {}}, drivers],
            "egress": [{"ports": [{"port": 6443}]}],
        }

    def install(self, *options, chart=CHART, check=True):
        """Installs or upgrades it, and waits until its pods are ready."""
        command = ["upgrade", "--install", self.name, chart, "--wait", TIMEOUT, *options]
        return self.namespace.helm(*command, values=self.values, check=check)

    def find_pods(self, component=None):
        kind = f",app.kubernetes.io/component={component}" if component else ""
        return self.namespace.find_pods(f"app.kubernetes.io/instance={self.name}{kind}")

    def sh(self, script, stdin=""):
        """Runs commands as the administrator."""
        return self.client.sh(f"export BRAID_ENDPOINT={self.endpoint}\n{script}", stdin)
