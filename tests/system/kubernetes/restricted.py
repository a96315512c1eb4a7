"""restricted.py FILE…: clusters take the pods in the files in namespaces that enforce the standard `restricted`."""

import pathlib
import sys

import yaml

CONTAINER = {"allowPrivilegeEscalation": False, "readOnlyRootFilesystem": True, "capabilities": {"drop": ["ALL"]}}

for file in sys.argv[1:]:
    objects = filter(None, yaml.safe_load_all(pathlib.Path(file).read_text()))
    workloads = [each for each in objects if each["kind"] in ("Deployment", "StatefulSet", "Job", "Pod")]
    assert workloads, f"{file} has no pod"
    for each in workloads:
        pod, place = each["spec"].get("template", each)["spec"], f"{file}: {each['metadata']['name']}"
        context = pod["securityContext"]
        assert pod["automountServiceAccountToken"] is False, place
        assert context["runAsNonRoot"] and context["runAsUser"] > 0, place
        assert context["seccompProfile"] == {"type": "RuntimeDefault"}, place
        for container in pod["containers"] + pod.get("initContainers", []):
            assert container["securityContext"] == CONTAINER, place
