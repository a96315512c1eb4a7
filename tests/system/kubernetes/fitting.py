"""A team's values for pods and objects, and the chart as a dependency. Run by chart.sh; needs Helm and PyYAML."""

import json
import pathlib
import re
import unittest

import yaml
from parent_chart import ValuesRefused, read_example, render_parent
from rendered import SINGLE, Release

TEAM = read_example("team")
IDS = {"runAsUser", "runAsGroup", "fsGroup"}


def find_pods(objects):
    """Returns the metadata and the spec of each kind of pod, by the name of its object."""
    workloads = [each for each in objects if each["kind"] in ("Deployment", "StatefulSet", "Job", "Pod")]
    return {each["metadata"]["name"]: each["spec"].get("template", each) for each in workloads}


def render_pods(*arguments):
    return {name: pod["spec"] for name, pod in find_pods(Release(*arguments).objects).items()}


def list_names(entries):
    return [each["name"] for each in entries]


class TeamValues(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Release("team", "mode=cluster")
        cls.objects = cls.cluster.objects + Release("team", "restore.backup=s3://b/c").objects
        cls.objects += Release("team", SINGLE).objects
        cls.pods = find_pods(cls.objects)

    def test_every_object_has_the_common_labels_and_annotations(self):
        common = ",".join(f"{key}={json.dumps(TEAM[key])}" for key in ("commonLabels", "commonAnnotations"))
        others = [Release(example, "", common) for example in ("gateway-api", "monitored", "highly-available", "alb")]
        for each in self.objects + [each for release in others for each in release.objects]:
            self.assertLessEqual(TEAM["commonLabels"].items(), each["metadata"]["labels"].items())
            self.assertLessEqual(TEAM["commonAnnotations"].items(), each["metadata"]["annotations"].items())

    def test_every_pod_has_the_values_at_the_top(self):
        suffixes = ["", "-metadata", "-gateway", "-worker", "-coordinator", "-restore", "-upgrade-check", "-test"]
        self.assertEqual(set(self.pods), {f"braid{suffix}" for suffix in suffixes})
        for pod in self.pods.values():
            metadata, spec = pod["metadata"], pod["spec"]
            self.assertLessEqual((TEAM["commonLabels"] | TEAM["podLabels"]).items(), metadata["labels"].items())
            self.assertLessEqual(TEAM["podAnnotations"].items(), metadata["annotations"].items())
            self.assertLessEqual(TEAM["podSecurityContext"].items(), spec["securityContext"].items())
            self.assertEqual((spec["priorityClassName"], list(spec["nodeSelector"])), ("data", ["pool"]))
            self.assertEqual(spec["tolerations"][0], TEAM["tolerations"][0])
            self.assertEqual(spec["initContainers"][0], TEAM["extraInitContainers"][0])
            self.assertIn("shared", list_names(spec["volumes"]))
            self.assertIn("shared", list_names(spec["containers"][0]["volumeMounts"]))

    def test_rules_that_keep_pods_apart_select_their_own_kind(self):
        for pod in self.pods.values():
            (spread,) = pod["spec"]["topologySpreadConstraints"]
            ((apart,),) = pod["spec"]["affinity"]["podAntiAffinity"].values()
            for rule in spread, apart:
                selector = rule["labelSelector"]["matchLabels"]
                self.assertIn("app.kubernetes.io/component", selector)
                self.assertLessEqual(selector.items(), pod["metadata"]["labels"].items())

    def test_extra_containers_let_jobs_end(self):
        (agent,) = TEAM["extraContainers"]
        for pod in self.pods.values():
            spec = pod["spec"]
            if spec.get("restartPolicy") == "Never":
                self.assertEqual(len(spec["containers"]), 1)
                self.assertEqual(spec["initContainers"][1], agent | {"restartPolicy": "Always"})
            else:
                self.assertEqual(spec["containers"][1:], [agent])

    def test_no_value_reaches_a_field_that_an_upgrade_cannot_change(self):
        plain = Release("smallest")
        for role, each in plain.of("Deployment", "StatefulSet").items():
            fitted = self.cluster.of(each["kind"])[role]["spec"]
            for field in "selector", "serviceName", "volumeClaimTemplates":
                self.assertEqual(fitted.get(field), each["spec"].get(field))

    def test_the_values_of_a_kind_come_on_top_and_stay_with_it(self):
        own = {
            "securityContext": {"readOnlyRootFilesystem": False},
            "affinity": {"podAntiAffinity": None},
            "extraContainers": [{"name": "agent", "image": "other"}],
            "topologySpreadConstraints": [{"topologyKey": "a", "labelSelector": {}}],
        }
        pods = render_pods("team", "", ",".join(f"worker.{key}={json.dumps(value)}" for key, value in own.items()))
        worker = pods.pop("braid-worker")
        self.assertEqual(worker["nodeSelector"], {"pool": "cache"})
        self.assertEqual([each["key"] for each in worker["tolerations"]], ["data", "cache"])
        self.assertEqual(worker["containers"][1:], own["extraContainers"])
        self.assertEqual(worker["topologySpreadConstraints"], own["topologySpreadConstraints"])
        self.assertFalse(worker.get("affinity"))
        context = worker["containers"][0]["securityContext"]
        self.assertEqual((context["readOnlyRootFilesystem"], context["capabilities"]), (False, {"drop": ["ALL"]}))
        for pod in pods.values():
            self.assertEqual((pod["nodeSelector"], len(pod["tolerations"])), ({"pool": "data"}, 1))
            self.assertTrue(pod["containers"][0]["securityContext"]["readOnlyRootFilesystem"])

    def test_the_values_of_jobs_reach_the_check_and_the_test(self):
        for name in "braid-upgrade-check", "braid-test":
            self.assertEqual(self.pods[name]["spec"]["containers"][0]["resources"], TEAM["jobs"]["resources"])
        pods = render_pods("smallest", "jobs.priorityClassName=low")
        low = {name for name, pod in pods.items() if "priorityClassName" in pod}
        self.assertEqual(low, {"braid-upgrade-check", "braid-test"})

    def test_workers_stay_in_the_zone_of_the_express_bucket_whatever_else_places_them(self):
        worker = render_pods("express", "nodeSelector.pool=a", 'affinity={"nodeAffinity": {}}')["braid-worker"]
        self.assertEqual(worker["nodeSelector"], {"pool": "a", "topology.k8s.aws/zone-id": "use1-az4"})

    def test_routes_and_the_test_follow_the_ports_of_the_services(self):
        ports = (
            "metadata.service.port=443,gateway.service.port=80,single.service.grpcPort=443,single.service.httpPort=80"
        )
        for values in ports, f"{ports},{SINGLE}":
            release = Release("gateway-api", f"{values},test.accessKeySecretName=key")
            for kind, name, port in ("GRPCRoute", "grpc", 443), ("HTTPRoute", "http", 80):
                (backend,) = release.specs(kind)[f"braid-{name}"]["rules"][0]["backendRefs"]
                self.assertEqual(backend["port"], port)
                self.assertEqual(release.service_port(backend["name"], port=port)["targetPort"], name)
                self.assertIn(f"{backend['name']}.lake.svc:{port}", str(release.specs("Pod")))

    def test_manifests_are_templates_and_their_texts_stay_texts(self):
        long = "it's: " + "a b " * 40
        data = {"long": "{{ .Values.commonAnnotations.a }}", "port": "{{ 80 }}", "braces": "{{ `{{` }} a }}"}
        manifests = [
            {
                "apiVersion": "v1",
                "kind": "Extra",
                "metadata": {"name": "{{ .Release.Name }}"},
                "spec": data | {"n": 10**6},
            },
            "{{ range until 2 }}\n---\n"
            + "{apiVersion: v1, kind: Extra, metadata: {name: n{{ . }}}, spec: {{ . }}}\n{{ end }}",
        ]
        release = Release("single", "", f'extraManifests={json.dumps(manifests)},commonAnnotations.a="{long}"')
        expected = {"long": long, "port": "80", "braces": "{{ a }}", "n": 10**6}
        self.assertEqual(
            json.dumps(release.specs("Extra"), sort_keys=True),
            json.dumps({"braid": expected, "n0": 0, "n1": 1}, sort_keys=True),
        )


class Users(unittest.TestCase):
    def assert_ids(self, objects, ids):
        for pod in find_pods(objects).values():
            context = pod["spec"]["securityContext"]
            self.assertEqual((IDS & context.keys(), context["runAsNonRoot"]), (ids, True))
            secrets = [volume["secret"] for volume in pod["spec"].get("volumes", []) if "secret" in volume]
            self.assertLessEqual({each["defaultMode"] for each in secrets}, {0o440 if "fsGroup" in ids else 0o444})

    def test_openshift_chooses_the_user_and_has_its_own_dns(self):
        api = ["--api-versions", "security.openshift.io/v1"]
        for values, options, ids in (
            ({}, api, set()),
            ({"openshift": True}, [], set()),
            ({"podSecurityContext": {"runAsUser": 7}}, api, {"runAsUser"}),
            ({"openshift": False}, api, IDS),
            ({}, [], IDS),
        ):
            objects = render_parent({"braid": read_example("tls") | values}, *options)
            self.assert_ids(objects.values(), ids)
            self.assertEqual("openshift-dns" in str(objects["NetworkPolicy", "app-job"]), ids != IDS)

    def test_nulls_remove_the_ids_wherever_they_are_given(self):
        self.assert_ids(Release("tls", "podSecurityContext.runAsUser=null").objects, IDS - {"runAsUser"})
        values = read_example("tls")
        objects = render_parent({"braid": values}, "--set", "braid.podSecurityContext.fsGroup=null")
        self.assert_ids(objects.values(), IDS - {"fsGroup"})
        for context in dict.fromkeys(IDS), {}:
            self.assert_ids(render_parent({"braid": values | {"podSecurityContext": context}}).values(), set())


class Dependency(unittest.TestCase):
    def test_the_parent_turns_it_on_and_off(self):
        values = {"lake": read_example("postgres") | {"enabled": True}, "global": {"ofOtherCharts": 1}}
        self.assertIn(("Deployment", "app-metadata"), render_parent(values, aliases=["lake"]))
        self.assertEqual(render_parent(values, "--set", "lake.enabled=false", aliases=["lake"]), {})

    def test_two_instances_share_no_name_and_select_none_of_each_others_pods(self):
        values = {alias: read_example("tls") | {"nameOverride": alias} for alias in ("one", "two")}
        objects = render_parent(values, aliases=values)
        for (_, name), each in objects.items():
            selected = set(re.findall(r"'app.kubernetes.io/name': '(\w+)'", str(each)))
            self.assertEqual(selected, {name.split("-")[1]})
        self.assertEqual(len(objects), 2 * len(Release("tls").objects))

    def test_two_instances_that_would_meet_are_refused(self):
        for one, two in (
            ({"fullnameOverride": "a"}, {"fullnameOverride": "b"}),
            ({"nameOverride": "a"}, {"nameOverride": "b", "fullnameOverride": "app-a"}),
        ):
            values = {"one": {"mode": "single"} | one, "two": {"mode": "single"} | two}
            with self.assertRaisesRegex(ValuesRefused, "Give each a nameOverride"):
                render_parent(values, aliases=values)

    def test_the_global_registry_and_pull_secrets_reach_every_pod(self):
        shared = {"imageRegistry": "mirror.example/hub", "imagePullSecrets": ["a", {"name": "b"}]}
        for repository in "team/braid", "registry.example:5000/team/braid":
            image = {"repository": repository, "tag": "1", "pullSecrets": ["a"]}
            objects = render_parent({"braid": read_example("tls") | {"image": image}, "global": shared})
            for pod in find_pods(objects.values()).values():
                self.assertEqual(list_names(pod["spec"]["imagePullSecrets"]), ["a", "b"])
                for container in pod["spec"]["containers"] + pod["spec"].get("initContainers", []):
                    self.assertEqual(container["image"], "mirror.example/hub/team/braid:1")

    def test_the_documented_parent_renders(self):
        section = pathlib.Path("docs/reference/helm-chart.md").read_text().split("### As a dependency")[1]
        chart, values = map(yaml.safe_load, re.findall(r"```yaml\n(.*?)```", section, re.DOTALL)[:2])
        objects = render_parent(values, aliases=[each["alias"] for each in chart["dependencies"]])
        self.assertIn(("Service", "app-lake"), objects)


unittest.main()
