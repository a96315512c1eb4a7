"""`braid csi` without Kubernetes: the caller makes the kubelet's calls. Needs root and grpcio."""

# The linter has no grpcio, and so does not know its types.
# mypy: disable-error-code="import-untyped, import-not-found"

import json
import subprocess
from collections.abc import Mapping
from pathlib import Path
from urllib.parse import quote

import grpc

from .cluster import Cluster
from .processes import Process


def encode_field(number: int, value: str | bytes) -> bytes:
    """Returns a protobuf field that is a string or a message."""
    data = value.encode() if isinstance(value, str) else value
    header, length = bytearray([number << 3 | 2]), len(data)
    while length > 127:
        header.append(length & 127 | 128)
        length >>= 7
    return bytes([*header, length]) + data


def encode_map(number: int, values: Mapping[str, str]) -> bytes:
    return b"".join(encode_field(number, encode_field(1, key) + encode_field(2, text)) for key, text in values.items())


class CsiNode:
    """A kubelet's folder with a driver. Volumes are named by their pods."""

    def __init__(self, cluster: Cluster, endpoint: str) -> None:
        self.cluster, self.endpoint = cluster, endpoint
        self.folder = cluster.folder / "kubelet"
        self.records = self.folder / "plugins/csi.braid"
        self.socket = self.folder / "plugins_registry/csi.braid@node.sock"
        self.socket.parent.mkdir(parents=True, exist_ok=True)
        self.driver: Process

    def build_command(self, *options: str) -> list[str]:
        without_key = ["env", "-u", "BRAID_ACCESS_KEY_ID", "-u", "BRAID_SECRET_ACCESS_KEY"]
        folders = ["--kubelet-dir", str(self.folder), "--cache-dir", str(self.folder / "cache")]
        return [*without_key, self.cluster.braid, "csi", "--node", "a", "--endpoint", self.endpoint, *folders, *options]

    def start(self, *options: str) -> None:
        self.driver = self.cluster.start("csi", self.build_command(*options))
        self.driver.wait_for("the driver is up")

    def stop(self) -> None:
        """Ends the driver, and removes the mounts that it leaves."""
        self.driver.kill()
        for target in reversed(self.list_mounts()):
            subprocess.run(["umount", "--lazy", "--no-canonicalize", target], check=True)

    def list_mounts(self) -> list[Path]:
        targets = (Path(line.split()[1]) for line in Path("/proc/self/mounts").read_text().splitlines())
        return [target for target in targets if target.is_relative_to(self.folder)]

    def locate_target(self, pod: str) -> Path:
        return self.folder / "pods" / pod / "mount"

    def publish(self, pod: str, uri: str, secret: Mapping[str, str] | None = None, token: str = "") -> Path:
        """Returns the folder of the volume. A refusal raises `grpc.RpcError`."""
        target = self.locate_target(pod)
        target.parent.mkdir(parents=True, exist_ok=True)
        added = {"pod.name": pod, "pod.namespace": "ml", "serviceAccount.name": "trainer"}
        added["serviceAccount.tokens"] = json.dumps({"braid": {"token": token}})
        context = {"uri": uri} | {f"csi.storage.k8s.io/{key}": value for key, value in added.items()}
        request = encode_field(1, pod) + encode_field(4, str(target)) + encode_field(5, encode_field(2, b""))
        self._call("NodePublishVolume", request + encode_map(7, secret or {}) + encode_map(8, context))
        return target

    def unpublish(self, pod: str) -> None:
        self._call("NodeUnpublishVolume", encode_field(1, pod) + encode_field(2, str(self.locate_target(pod))))

    def _call(self, method: str, request: bytes) -> None:
        # This is the authority with which the kubelet registers a driver.
        options = [("grpc.default_authority", quote(str(self.socket), safe="@")), ("grpc.use_local_subchannel_pool", 1)]
        with grpc.insecure_channel(f"unix://{self.socket}", options) as channel:
            channel.unary_unary(f"/csi.v1.Node/{method}")(request, timeout=120)
