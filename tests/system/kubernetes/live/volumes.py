"""The CSI driver, and pods like that of its guide."""

import os
import re

import yaml
from kube import CHECKOUT, IMAGE_VALUES, TIMEOUT, Pod, wait_for

GUIDE = (CHECKOUT / "docs/guides/kubernetes-volumes.md").read_text()
KUBELET_DIR = os.environ["KUBELET_DIR"]
JWT = re.compile(r"eyJ[\w-]{10,}")


def read_example(beginning):
    (block,) = (block for block in re.findall(r"```yaml\n(.*?)```", GUIDE, re.DOTALL) if block.startswith(beginning))
    return yaml.safe_load(block)


class Driver:
    """A release of the driver's chart, on one machine."""

    def __init__(self, machines, lake, release, **values):
        self.machines, self.namespace, self.release = machines, machines.namespace, release
        self.machine, self.shell = min(machines.shells.items())
        self.name = values.get("driverName", "csi.braid")
        self.folder = f"/proc/1/root{KUBELET_DIR}"
        self.values = values | {
            "endpoint": lake.endpoint,
            "ca": {"configMapName": "braid-ca"},
            "image": IMAGE_VALUES,
            "kubeletDir": KUBELET_DIR,
            "nodeSelector": {"kubernetes.io/hostname": self.machine},
            "resources": {"requests": {"cpu": "20m"}},
        }
        self.install()
        wait_for("the driver has registered", self.is_registered)

    def install(self, *options):
        chart = CHECKOUT / "helm/braid-csi"
        return self.namespace.helm("upgrade", "--install", self.release, chart, *options, values=self.values).stdout

    def is_registered(self):
        drivers = self.namespace.get("csinode", self.machine)["spec"]["drivers"] or []
        return any(each["name"] == self.name for each in drivers)

    def find_pod(self):
        (pod,) = wait_for(
            "the driver has a pod", lambda: self.namespace.find_pods(f"app.kubernetes.io/instance={self.release}")
        )
        return pod.wait_until_ready()

    def list_records(self):
        return self.shell.sh(f"find {self.folder}/plugins/{self.name} -mindepth 1").split()

    def read_records(self):
        return self.shell.sh(f"find {self.folder}/plugins/{self.name} -type f -exec cat {{}} +")

    def list_mounts(self, pod_ids):
        """Returns what the machine has mounted from Braid for these pods."""
        mounts = self.shell.sh("cat /proc/1/mounts").splitlines()
        return [line for line in mounts if "kubernetes.io~csi" in line and any(each in line for each in pod_ids)]

    def uninstall(self):
        self.namespace.helm("uninstall", self.release)


class Jobs:
    """Pods with volumes of one driver."""

    def __init__(self, namespace, driver):
        self.namespace, self.driver, self.ids = namespace, driver, {}

    def start(self, name, *, uri=None, account=None, secret=None, attributes=None, volumes=1):
        """Starts the guide's pod, which only sleeps. The volume is at /lake, and others at /lake1 and so on."""
        pod = read_example("apiVersion: v1\nkind: Pod")
        pod["metadata"] = {"name": name}
        spec = pod["spec"]
        spec |= {"nodeName": self.driver.machine, "terminationGracePeriodSeconds": 1}
        if secret:
            spec |= read_example("volumes:") | {"serviceAccountName": "default"}
            spec["volumes"][0]["csi"]["nodePublishSecretRef"]["name"] = secret
        spec["serviceAccountName"] = account or spec["serviceAccountName"]
        (container,), (volume,) = spec["containers"], spec["volumes"]
        container |= {"image": os.environ["TEST_IMAGE"], "command": ["sleep", "1d"]}
        volume["csi"]["driver"] = self.driver.name
        volume["csi"]["volumeAttributes"] |= ({"uri": uri} if uri else {}) | (attributes or {})
        for number in range(1, volumes):
            spec["volumes"].append(volume | {"name": f"lake{number}"})
            container["volumeMounts"].append({"name": f"lake{number}", "mountPath": f"/lake{number}"})
        self.namespace.apply(pod)
        started = Pod(self.namespace, name)
        self.ids[name] = started.get()["metadata"]["uid"]
        return started

    def list_mounts(self):
        return self.driver.list_mounts(self.ids.values())

    def read_warnings(self, pod):
        selector = f"involvedObject.uid={self.ids[pod.name]},reason=FailedMount"
        return "\n".join(
            each["message"] for each in self.namespace.get("events", "--field-selector", selector)["items"]
        )

    def delete(self):
        """Deletes the pods, and fails if anything of their volumes stays."""
        if self.ids:
            self.namespace.kubectl("delete", "pod", *self.ids, "--ignore-not-found", TIMEOUT)
        assert self.list_mounts() == []
        assert self.driver.list_records() == []
