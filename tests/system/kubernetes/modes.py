"""Which pods the chart runs, in a new release and after an upgrade. Run by chart.sh; needs Helm and PyYAML."""

import json
import unittest

import yaml
from parent_chart import ValuesRefused, read_example, render_parent
from rendered import Release

WITHOUT_MODE = read_example("postgres") | {"mode": ""}
COMPACT = {"app-metadata": 2}
CLUSTER = {"app-metadata": 2, "app-gateway": 2, "app-worker": 2, "app-coordinator": 3}
OF_0_6 = {"metadata": {"name": "app"}}
OF_COMPACT = {"metadata": {"name": "app", "annotations": {"braid/mode": "compact"}}}


def count_pods(values, *options, settings=None, workers=None):
    """Renders against a cluster that has these settings and workers. The parent's template replaces `lookup`."""
    sets = [{"metadata": {"name": "other-worker"}, "spec": {"replicas": 9}}]
    if workers is not None:
        sets.append({"metadata": {"name": "app-worker"}, "spec": {"replicas": workers}})
    found = json.dumps({"statefulSets": {"items": sets}, "settings": settings or {}})
    template = '{{ define "braid.lookUp" }}' + found + "{{ end }}"
    objects = render_parent({"braid": WITHOUT_MODE | values}, *options, template=template)
    workloads = {name: each for (kind, name), each in objects.items() if kind in ("Deployment", "StatefulSet")}
    return {name: each["spec"]["replicas"] for name, each in workloads.items()}


class Upgrades(unittest.TestCase):
    def test_a_new_release_on_postgres_is_two_pods(self):
        self.assertEqual(count_pods({}), COMPACT)

    def test_a_release_keeps_its_mode(self):
        self.assertEqual(count_pods({}, "--is-upgrade", settings=OF_0_6, workers=2), CLUSTER)
        self.assertEqual(count_pods({}, "--is-upgrade", settings=OF_COMPACT), COMPACT)
        recorded = Release("postgres").of("ConfigMap")["settings"]["metadata"]["annotations"]
        self.assertEqual(recorded, OF_COMPACT["metadata"]["annotations"])

    def test_values_without_a_mode_are_refused_where_the_release_cannot_be_seen(self):
        with self.assertRaisesRegex(ValuesRefused, "mode is not set.*set mode=cluster"):
            render_parent({"braid": WITHOUT_MODE})
        with self.assertRaisesRegex(ValuesRefused, "mode is not set"):
            count_pods({}, "--is-upgrade")

    def test_only_a_number_removes_workers(self):
        for values, settings, workers in (
            ({}, OF_COMPACT, 2),
            ({}, OF_COMPACT, 0),
            ({}, OF_0_6, 5),
            ({"mode": "compact"}, OF_0_6, 2),
        ):
            with self.assertRaisesRegex(ValuesRefused, "worker.replicas is not set"):
                count_pods(values, "--is-upgrade", settings=settings, workers=workers)
        asked = {"mode": "compact", "worker": {"replicas": 0}}
        self.assertEqual(count_pods(asked, "--is-upgrade", settings=OF_0_6, workers=2), COMPACT)

    def test_reused_values_of_0_6_render_the_same_although_they_lack_newer_keys(self):
        of_pods = ["podLabels", "affinity", "topologySpreadConstraints", "podSecurityContext", "securityContext"]
        of_pods += ["extraContainers", "extraInitContainers"]
        newer = ["commonLabels", "commonAnnotations", "podAnnotations", "nodeSelector", "tolerations", "jobs", "global"]
        newer += ["priorityClassName", "extraManifests", "openshift", "nameOverride", "enabled", "single.service"]
        newer += ["metadata.service.port", "gateway.service.port", *of_pods]
        for role in "metadata", "gateway", "worker", "coordinator", "single":
            newer += [f"{role}.{key}" for key in [*of_pods, "extraEnv", "extraVolumes", "extraVolumeMounts"]]
        for example, values in ("postgres", "mode=cluster,worker.replicas=2"), ("single", "mode=single"):
            lacking = Release(example, ",".join([values, *(f"{key}=null" for key in newer)]))
            self.assertEqual(lacking.objects, Release(example, values).objects)

    def test_a_restore_keeps_the_volumes_of_the_workers(self):
        workers = Release("restore").specs("StatefulSet")["braid-worker"]
        self.assertEqual(
            (workers["replicas"], workers["persistentVolumeClaimRetentionPolicy"]["whenScaled"]), (0, "Retain")
        )


class Compact(unittest.TestCase):
    def test_nothing_names_absent_pods(self):
        release = Release("monitored", "mode=compact")
        for kind in "Deployment", "ServiceAccount", "PodDisruptionBudget":
            self.assertEqual(set(release.of(kind)), {"metadata"})
        self.assertEqual(set(release.of("NetworkPolicy")), {"metadata", "job"})
        text = yaml.dump(release.of("Deployment") | {"settings": release.of("ConfigMap")["settings"]})
        self.assertNotRegex(text, "(?i)worker|coordinator")

    def test_the_service_of_the_gateways_leads_only_to_nodes_that_are_gateways(self):
        compact = Release("postgres", "gateway.s3Domain=s3.example")
        selector = compact.specs("Service")["braid-gateway"]["selector"].items()
        self.assertEqual(compact.container("metadata")["args"], ["metadata", "--with-gateway"])
        self.assertEqual(compact.env("metadata")["BRAID_S3_DOMAIN"], "s3.example")
        for release, is_selected in (compact, True), (Release("postgres", "mode=cluster"), False):
            labels = release.specs("Deployment")["braid-metadata"]["template"]["metadata"]["labels"]
            self.assertEqual(selector <= labels.items(), is_selected)

    def test_clients_reach_the_http_port_only_if_it_is_a_gateway(self):
        for values, ports in ("", [8000, 8001]), ("gateway.enabled=false", [8001]):
            release = Release("postgres", values)
            rule = release.specs("NetworkPolicy")["braid-metadata"]["ingress"][-1]
            self.assertEqual(rule, {"from": [{"podSelector": {}}], "ports": [{"port": port} for port in ports]})
            self.assertEqual(len(release.specs("Service")), len(ports))

    def test_one_value_adds_workers_and_their_coordinators(self):
        release = Release("postgres", "worker.replicas=2")
        self.assertEqual(set(release.pods), {"metadata", "worker", "coordinator"})
        self.assertIn("BRAID_COORDINATORS", release.of("ConfigMap")["settings"]["data"])
        self.assertLessEqual({8002, 8003}, release.ports("metadata", "egress"))


unittest.main()
