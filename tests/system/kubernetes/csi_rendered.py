"""What the chart of the CSI driver renders and refuses. Run by csi_chart.sh."""

import re
import shutil
import subprocess
import sys
import tempfile
import tomllib
import unittest
from pathlib import Path

import yaml

CHART = Path("helm/braid-csi")
EXAMPLES = sorted(CHART.glob("ci/*.yaml"))
SMALLEST = {"endpoint": "https://braid:8001"}
EXTRAS = {
    "commonLabels": {"team": "ml"},
    "commonAnnotations": {"owner": "ada"},
    "podLabels": {"tier": "node"},
    "podAnnotations": {"scrape": "false"},
    "extraEnv": [{"name": "HTTPS_PROXY", "value": "http://proxy:3128"}],
    "extraVolumes": [{"name": "more", "emptyDir": {}}],
    "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
    "extraContainers": [{"name": "beside", "image": "other"}],
    "extraInitContainers": [{"name": "before", "image": "other"}],
    "extraManifests": [
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "{{ .Release.Name }}-map"}},
        "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: {{ .Release.Name }}-quota}",
    ],
}


def template(values, chart=CHART):
    command = ["helm", "template", "braid", chart, "--namespace", "storage", "--values", "-"]
    return subprocess.run(command, input=yaml.dump(values), capture_output=True, text=True)


class Release:
    def __init__(self, values, chart=CHART):
        ended = template(values, chart)
        assert ended.returncode == 0, ended.stderr
        self.text = ended.stdout
        self.objects = {each["kind"]: each for each in yaml.safe_load_all(self.text) if each}
        self.daemons = self.objects["DaemonSet"]["spec"]
        self.pod = self.daemons["template"]["spec"]
        self.driver = self.pod["containers"][0]
        self.env = {each["name"]: each.get("value") for each in self.driver["env"]}
        self.volumes = {each.pop("name"): each for each in self.pod["volumes"]}
        self.mounts = {each.pop("name"): each for each in self.driver["volumeMounts"]}


def read_guide_example(name):
    return yaml.safe_load(
        re.search(rf"```yaml\n# {name}\n(.*?)```", Path("docs/guides/kubernetes-volumes.md").read_text(), re.S)[1]
    )


class DriverChart(unittest.TestCase):
    def test_the_examples_pass_lint_and_have_only_known_fields(self):
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as rendered:
            for example in EXAMPLES:
                subprocess.run(["helm", "lint", "--quiet", "--strict", CHART, "--values", example], check=True)
                print(Release(yaml.safe_load(example.read_text()) | EXTRAS).text, file=rendered, flush=True)
            oldest = re.search(r"1\.\d+", chart["kubeVersion"])[0]
            validate = Path(sys.executable).with_name("kubernetes-validate")
            subprocess.run([validate, "--quiet", "--strict", "--kubernetes-version", oldest, rendered.name], check=True)

    def test_it_has_the_version_of_braid(self):
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        version = tomllib.loads(Path("Cargo.toml").read_text())["workspace"]["package"]["version"]
        self.assertEqual((chart["version"], chart["appVersion"]), (version, version))

    def test_by_default_it_runs_everywhere_has_no_rights_and_is_not_replaced(self):
        release = Release(SMALLEST)
        self.assertEqual(set(release.objects), {"CSIDriver", "DaemonSet", "ServiceAccount"})
        self.assertEqual(release.daemons["updateStrategy"], {"type": "OnDelete"})
        self.assertEqual(release.pod["priorityClassName"], "system-node-critical")
        self.assertEqual(release.pod["tolerations"], [{"operator": "Exists"}])
        self.assertIs(release.pod["automountServiceAccountToken"], False)
        self.assertEqual(release.volumes["cache"], {"emptyDir": {}})
        self.assertNotIn("BRAID_CA_FILE", release.env)
        self.assertEqual([each for each in release.driver["args"] if re.match("--(max-volumes|cached|zone)", each)], [])

    def test_the_kubelet_and_the_driver_agree_on_paths_name_and_audience(self):
        values = {"kubeletDir": "/data/kubelet/", "driverName": "other.braid", "maxVolumes": 4}
        release = Release(SMALLEST | values | {"token": {"audience": "lake", "expirationSeconds": 1000000}})
        for name, folder in {"registry": "plugins_registry", "records": "plugins/other.braid", "pods": "pods"}.items():
            self.assertEqual(release.volumes[name]["hostPath"]["path"], f"/data/kubelet/{folder}")
            self.assertEqual(release.mounts[name]["mountPath"], f"/data/kubelet/{folder}")
        self.assertEqual(release.mounts["pods"]["mountPropagation"], "Bidirectional")
        options = {"--kubelet-dir=/data/kubelet", "--driver-name=other.braid", "--audience=lake", "--max-volumes=4"}
        self.assertLessEqual(options, set(release.driver["args"]))
        registered = release.objects["CSIDriver"]
        self.assertEqual(registered["metadata"]["name"], "other.braid")
        self.assertEqual(registered["spec"]["tokenRequests"], [{"audience": "lake", "expirationSeconds": 1000000}])

    def test_only_the_key_of_the_ca_is_mounted(self):
        for value, kind in ("secretName", "secret"), ("configMapName", "configMap"):
            release = Release(SMALLEST | {"ca": {value: "tls", "key": "root.pem"}})
            self.assertEqual(release.volumes["ca"][kind]["items"], [{"key": "root.pem", "path": "ca.crt"}])
            self.assertEqual(release.env["BRAID_CA_FILE"], release.mounts["ca"]["mountPath"] + "/ca.crt")

    def test_the_cache_and_the_machines_can_be_chosen(self):
        values = yaml.safe_load((CHART / "ci/gpu-machines.yaml").read_text())
        release = Release(values)
        self.assertEqual(release.volumes["cache"], values["cache"]["volume"])
        self.assertEqual(release.pod["affinity"], values["affinity"])
        self.assertLessEqual({"--cache-size=500GiB", "--cached", "--zone=$(NODE_ZONE)"}, set(release.driver["args"]))
        self.assertIn("NODE_ZONE", release.env)

    def test_extras_are_added_but_not_to_the_selector(self):
        release = Release(SMALLEST | EXTRAS)
        for each in release.objects.values():
            self.assertEqual(
                (each["metadata"]["labels"]["team"], each["metadata"]["annotations"]["owner"]), ("ml", "ada")
            )
        self.assertEqual(release.objects["ConfigMap"]["metadata"]["name"], "braid-map")
        self.assertEqual(release.objects["ResourceQuota"]["metadata"]["name"], "braid-quota")
        selector = Release(SMALLEST).daemons["selector"]
        self.assertEqual(release.daemons["selector"], selector)
        labels = selector["matchLabels"] | {"team": "ml", "tier": "node"}
        self.assertEqual(
            release.daemons["template"]["metadata"], {"labels": labels, "annotations": {"scrape": "false"}}
        )
        self.assertEqual(
            [each["name"] for each in release.pod["initContainers"] + release.pod["containers"]],
            ["before", "driver", "beside"],
        )
        self.assertIn("HTTPS_PROXY", release.env)
        self.assertEqual((release.volumes["more"], release.mounts["more"]), ({"emptyDir": {}}, {"mountPath": "/more"}))

    def test_it_works_as_a_dependency_beside_the_servers(self):
        with tempfile.TemporaryDirectory() as folder:
            names = ["braid", "braid-csi"]
            for name in names:
                shutil.copytree(f"helm/{name}", f"{folder}/charts/{name}")
            needs = [{"name": name, "version": "*", "condition": f"{name}.enabled"} for name in names]
            Path(folder, "Chart.yaml").write_text(
                yaml.dump({"apiVersion": "v2", "name": "team", "version": "1.0.0", "dependencies": needs})
            )
            values = {
                "braid": yaml.safe_load(Path("helm/braid/ci/smallest.yaml").read_text()),
                "global": {"imageRegistry": "mirror.example", "imagePullSecrets": ["one", {"name": "two"}], "other": 1},
            }
            release = Release(values | {"braid-csi": SMALLEST | {"enabled": True}}, folder)
            self.assertRegex(release.driver["image"], "^mirror.example/braid:")
            self.assertEqual(release.pod["imagePullSecrets"], [{"name": "one"}, {"name": "two"}])
            made = [(each["kind"], each["metadata"]["name"]) for each in yaml.safe_load_all(release.text) if each]
            self.assertEqual(len(made), len(set(made)))
            without = template(values | {"braid-csi": {"enabled": False}}, folder)
            self.assertEqual((without.returncode, "DaemonSet" in without.stdout), (0, False))

    def test_the_values_of_the_guide_fit_both_charts(self):
        release = Release(read_guide_example("csi.yaml"))
        values = yaml.safe_load(Path("helm/braid/ci/smallest.yaml").read_text()) | read_guide_example("values.yaml")
        servers = template(values, "helm/braid")
        self.assertEqual(servers.returncode, 0, servers.stderr)
        (request,) = release.objects["CSIDriver"]["spec"]["tokenRequests"]
        self.assertIn(f"audience={request['audience']}&", servers.stdout)

    def test_wrong_values_are_refused_by_name(self):
        for text, values in [
            ("endpoint is not set", {"endpoint": ""}),
            ("'/endpoint'", {"endpoint": "http://braid:8001"}),
            ("'endpont' not allowed", {"endpont": "a"}),
            ("are both set", {"ca": {"secretName": "a", "configMapName": "b"}}),
            ("resources.limits.memory is not set", {"resources": {"limits": None}}),
            ("'/token/expirationSeconds'", {"token": {"expirationSeconds": 599}}),
            ("'/kubeletDir'", {"kubeletDir": "kubelet"}),
            ("'/driverName'", {"driverName": "a/b"}),
            ("'/maxVolumes'", {"maxVolumes": 0}),
            ("'/cache/size'", {"cache": {"size": "10G"}}),
            ("'/cache/volume'", {"cache": {"volume": {"emptyDir": {}, "hostPath": {}}}}),
            ("'maxSurge' not allowed", {"updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1}}}),
            ("needs updateStrategy.type", {"updateStrategy": {"rollingUpdate": {"maxUnavailable": 1}}}),
            ("podLabels has app.kubernetes.io/name", {"podLabels": {"app.kubernetes.io/name": "a"}}),
            ("takes no credentials", {"extraEnv": [{"name": "BRAID_TOKEN"}]}),
            ("Use log.level", {"extraEnv": [{"name": "BRAID_LOG"}]}),
            ("extraVolumes has the name cache", {"extraVolumes": [{"name": "cache"}]}),
            ("names the volume more", {"extraVolumeMounts": [{"name": "more"}]}),
            ("has the name driver", {"extraInitContainers": [{"name": "driver"}]}),
            ("extraManifests[0] is no object", {"extraManifests": ["kind: Pod"]}),
            ("needs a parent chart", {"enabled": False}),
        ]:
            with self.subTest(text):
                self.assertIn(text, template(SMALLEST | values).stderr)


unittest.main()
