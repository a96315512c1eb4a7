"""kubectl and Helm for one namespace of the cluster that run.sh has prepared."""

import json
import os
import subprocess
import time
from pathlib import Path
from string import Template

import yaml
from harness.failures import Failure

HERE = Path(__file__).parent
CHECKOUT = HERE.parents[3]
# Only a fault makes anything wait this long, even on a busy machine.
SECONDS = 420
TIMEOUT = f"--timeout={SECONDS}s"
IMAGE_VALUES = {"repository": os.environ["REPOSITORY"], "tag": os.environ["TAG"]}


def run(*command, stdin="", check=True):
    ended = subprocess.run(command, input=stdin, capture_output=True, text=True, timeout=2 * SECONDS)
    if check and ended.returncode != 0:
        raise Failure(f"{' '.join(map(str, command))} failed:\n{ended.stdout}{ended.stderr}")
    return ended


def wait_for(what, find):
    """Returns the first true result of `find`. Its pauses are long, because each try starts kubectl."""
    deadline = time.monotonic() + SECONDS
    while not (found := find()):
        if time.monotonic() > deadline:
            raise Failure(f"waited {SECONDS} s in vain until {what}")
        time.sleep(2)
    return found


class Namespace:
    """A new namespace, which enforces a pod security standard."""

    def __init__(self, name, standard):
        self.name = name
        self.kubectl("delete", "namespace", name, "--ignore-not-found", TIMEOUT)
        self.create("Namespace", name, labels={"pod-security.kubernetes.io/enforce": standard})
        self.apply_file("../requests.yaml")
        self.kubectl("wait", "--for=create", "serviceaccount/default", TIMEOUT)

    def kubectl(self, *arguments, stdin=""):
        return run("kubectl", "--namespace", self.name, *arguments, stdin=stdin).stdout

    def helm(self, *arguments, values=None, check=True):
        options = [] if values is None else ["--values", "-"]
        return run("helm", "--namespace", self.name, *arguments, *options, stdin=yaml.dump(values), check=check)

    def apply(self, *objects):
        self.kubectl("apply", "--filename", "-", stdin=yaml.dump_all(objects))

    def apply_file(self, name):
        """Applies a file beside this one, in which ${NAME} stands for a variable of the environment."""
        self.apply(*yaml.safe_load_all(Template((HERE / name).read_text()).safe_substitute(os.environ)))

    def create(self, kind, name, labels=None, **fields):
        self.apply({"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "labels": labels or {}}, **fields})

    def get(self, *arguments):
        return json.loads(self.kubectl("get", *arguments, "--output=json"))

    def find_pods(self, selector):
        """Returns the pods with these labels, without those that are ending or have ended."""
        pods = self.get("pods", "--selector", selector)["items"]
        ended = ("Succeeded", "Failed")
        return [
            Pod(self, pod["metadata"]["name"])
            for pod in pods
            if "deletionTimestamp" not in pod["metadata"] and pod["status"]["phase"] not in ended
        ]

    def describe(self):
        """Returns what helps to understand a failure."""
        events = self.kubectl("get", "events", "--field-selector=type=Warning", "--sort-by=.lastTimestamp")
        logs = run(
            *("kubectl", "--namespace", self.name, "logs", "--prefix", "--tail=15", "--ignore-errors"),
            "--selector=app.kubernetes.io/name",
            check=False,
        )
        return "\n".join([self.kubectl("get", "pods"), *events.splitlines()[-15:], logs.stdout])

    def delete(self):
        self.kubectl("delete", "namespace", self.name, "--wait=false")


class Pod:
    def __init__(self, namespace, name):
        self.namespace, self.name = namespace, name

    def get(self):
        return self.namespace.get("pod", self.name)

    def get_container(self):
        return self.get()["status"]["containerStatuses"][0]

    def wait_until_ready(self):
        self.namespace.kubectl("wait", "--for=condition=Ready", f"pod/{self.name}", TIMEOUT)
        return self

    def try_sh(self, script, stdin=""):
        command = ["kubectl", "--namespace", self.namespace.name, "exec", "--stdin", self.name, "--"]
        return run(*command, "sh", "-ec", script, stdin=stdin, check=False)

    def sh(self, script, stdin=""):
        ended = self.try_sh(script, stdin)
        if ended.returncode != 0:
            raise Failure(f"in {self.name}, `{script}` failed:\n{ended.stdout}{ended.stderr}")
        return ended.stdout.strip()

    def read_log(self, *options):
        return self.namespace.kubectl("logs", self.name, *options)


class Machines:
    """The processes, mounts and files of the cluster's machines, through a privileged pod on each."""

    def __init__(self, namespace):
        self.namespace = namespace
        namespace.apply_file("machines.yaml")
        namespace.kubectl("rollout", "status", "daemonset/machine", TIMEOUT)
        self.shells = {pod.get()["spec"]["nodeName"]: pod for pod in namespace.find_pods("app=machine")}

    def find_process(self, pod):
        """Returns the shell on the pod's machine, and the id of the first process of the pod's container there."""
        shell = self.shells[pod.get()["spec"]["nodeName"]]
        container = pod.get_container()["containerID"].split("//")[1]
        files = shell.try_sh(f"grep -l {container} /proc/[0-9]*/cgroup | sed 's,cgroup$,status,'").stdout.split()
        (first,) = shell.try_sh(f"grep -l '^NSpid:.*\t1$' {' '.join(files)} /dev/null").stdout.split()
        return shell, first.split("/")[2]

    def kill(self, *pods):
        """Kills the pods' containers at once, and waits until they are ready again."""
        restarts = [pod.get_container()["restartCount"] for pod in pods]
        for shell, process in [self.find_process(pod) for pod in pods]:
            shell.sh(f"kill -KILL {process}")
        for pod, before in zip(pods, restarts, strict=True):
            wait_for(f"{pod.name} is back", lambda: is_back(pod, before))  # noqa: B023


def is_back(pod, restarts_before):
    container = pod.get_container()
    return container["restartCount"] > restarts_before and container["ready"]
