"""The manual's steps for Kubernetes, EKS and TiKV fit deploy/. Run by chart.sh; needs Helm and PyYAML."""

import pathlib
import re
import subprocess
import tempfile
import textwrap
import unittest

import yaml


def read_section(page, heading):
    return pathlib.Path("docs", page).read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]


STEPS = read_section("operations/kubernetes.md", "Install")
CLIENTS = read_section("operations/kubernetes.md", "Connecting clients")
EKS = read_section("operations/eks.md", "Create the bucket and the roles")
EKS += read_section("operations/eks.md", "Volumes")
TIKV = read_section("operations/tikv.md", "On Kubernetes")
# The operator's own commands name no file of this repository.
COMMANDS = re.findall(r"^ *((?:kubectl|helm) [^$\n]*)$", STEPS + EKS + TIKV, re.MULTILINE)
NAMESPACE = re.search(r"kubectl create namespace (\S+)", STEPS)[1]
RELEASE = re.search(r"helm .*install (\S+)", STEPS)[1]
TERRAFORM = pathlib.Path("deploy/aws/main.tf").read_text()


def objects(text):
    return [each for each in yaml.safe_load_all(text) if each]


def applied_by(command):
    return [each for file in re.findall(r" -f (\S+)", command) for each in objects(pathlib.Path(file).read_text())]


def found(key, tree):
    """Yields the values of a key at any depth."""
    if isinstance(tree, dict):
        if key in tree:
            yield tree[key]
        tree = list(tree.values())
    if isinstance(tree, list):
        for each in tree:
            yield from found(key, each)


def read_examples(section):
    return [yaml.safe_load(textwrap.dedent(text)) for text in re.findall(r"```yaml\n(.*?) *```", section, re.DOTALL)]


STORAGE, VALUES = read_examples(STEPS)
(OF_TIKV,) = read_examples(TIKV)


def rendered(more=None, values=STORAGE | VALUES):
    """Returns the objects of the chart with the values of the steps, and these."""
    with tempfile.NamedTemporaryFile("w") as file:
        print(yaml.dump(more or {}), file=file, flush=True)
        command = ["helm", "template", RELEASE, "helm/braid", "-n", NAMESPACE, "-f", "-", "-f", file.name]
        return objects(subprocess.check_output(command, input=yaml.dump(values), text=True))


class Documented(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.on_postgres = rendered()
        cls.chart = rendered(values={"storage": {"uri": "s3://b"}} | VALUES | OF_TIKV)
        cls.all = cls.chart + cls.on_postgres + [each for command in COMMANDS for each in applied_by(command)]

    def of(self, kind):
        named = {each["metadata"]["name"]: each for each in self.all if each["kind"] == kind}
        self.assertTrue(named, f"no step makes a {kind}")
        return named

    def certificates(self):
        return {each["spec"]["secretName"]: each["spec"] for each in self.of("Certificate").values()}

    def test_commands_name_the_namespace(self):
        for command in COMMANDS:
            kinds = {each["kind"] for each in applied_by(command)}
            if "create namespace" not in command and kinds != {"StorageClass"}:
                self.assertIn(f" -n {NAMESPACE} ", command)

    def test_roles_are_for_the_service_accounts_of_the_release(self):
        for variable, value in ("namespace", NAMESPACE), ("release", RELEASE):
            self.assertEqual(re.search(rf'variable "{variable}" {{[^}}]*default += "(.*)"', TERRAFORM)[1], value)
        self.assertIn('service_account = "${var.release}-${each.key}"', TERRAFORM)
        parts = yaml.safe_load(re.search(r"parts += toset\((.*)\)", TERRAFORM)[1])
        accounts = set(found("serviceAccountName", self.chart)) - {f"{RELEASE}-coordinator"}
        self.assertEqual({f"{RELEASE}-{part}" for part in parts}, accounts)

    def test_every_secret_and_issuer_is_made(self):
        made = {*self.certificates(), *re.findall(r"create secret generic (\S+)", STEPS)}
        self.assertLessEqual({*found("secretName", self.all), *re.findall(r"get secret (\S+)", STEPS)}, made)
        self.assertLessEqual({issuer["name"] for issuer in found("issuerRef", self.all)}, set(self.of("Issuer")))

    def test_the_secret_of_the_first_key_has_what_the_pods_read(self):
        name, file = re.search(r"create secret generic (\S+) --from-env-file=(\S+)", STEPS).groups()
        written = {(name, key) for key in re.findall(rf'echo "(\w+)=.*> {file}', STEPS)}
        self.assertEqual({(each["name"], each["key"]) for each in found("secretKeyRef", self.chart)}, written)

    def test_the_certificate_names_the_forwarded_port(self):
        host = re.search(r"BRAID_ENDPOINT=https://([^:]+):8001", STEPS)[1]
        self.assertIn(host, self.certificates()[f"{RELEASE}-tls"]["dnsNames"])

    def test_each_way_in_publishes_grpc_and_is_admitted(self):
        examples = read_examples(CLIENTS)[1:]
        for heading in "An Application Load Balancer", "A Network Load Balancer":
            examples += read_examples(read_section("operations/eks.md", heading))
        for example, kind in zip(examples, ["GRPCRoute", "Ingress", "Certificate"], strict=True):
            chart = {(each["kind"], each["metadata"]["name"]): each.get("spec") for each in rendered(example)}
            self.assertIn("grpc.lake.example", yaml.dump([spec for key, spec in chart.items() if key[0] == kind]))
            (balancer,) = example["networkPolicy"]["loadBalancers"]
            self.assertIn(balancer, chart["NetworkPolicy", f"{RELEASE}-metadata"]["ingress"][-1]["from"])

    def test_the_steps_make_the_keys_that_the_pods_read(self):
        secrets = [each for each in found("secret", self.on_postgres) if "items" in each]
        read = {(each["secretName"], item["key"]) for each in secrets for item in each["items"]}
        read |= {(each["name"], each["key"]) for each in found("secretKeyRef", self.on_postgres)}
        made = {
            (name, key)
            for name, options in re.findall(r"create secret generic (\S+) (.*)", STEPS)
            for key in re.findall(r"--from-(?:file|literal)=([\w.]+)", options)
        }
        self.assertEqual({each for each in read if each[0] != VALUES["auth"]["firstKey"]["secretName"]}, made)

    def test_the_steps_start_two_pods(self):
        self.assertEqual(list(found("replicas", self.on_postgres)), [2])

    def test_the_driver_is_admitted_to_the_nodes_and_to_cached_data(self):
        example = read_examples(CLIENTS)[0]
        driver = example["networkPolicy"]["clients"][-1]
        chart = rendered(example | {"worker": {"replicas": 1, "cache": {"dataPercent": 50}}})
        rules = [rule for rules in found("ingress", chart) for rule in rules or [] if driver in rule["from"]]
        self.assertEqual(set(found("port", rules)), {8000, 8001, 8004})

    def test_the_values_for_a_team_are_accepted(self):
        chart = rendered(read_examples(read_section("reference/helm-chart.md", "Fitting into your cluster"))[0])
        self.assertEqual({each["metadata"]["labels"]["team"] for each in chart}, {"data"})

    def test_the_values_for_monitoring_make_a_monitor_and_alerts(self):
        chart = rendered(read_examples(read_section("operations/kubernetes.md", "Monitor it"))[0])
        self.assertLessEqual({"PodMonitor", "PrometheusRule"}, {each["kind"] for each in chart})

    def test_the_module_has_the_variables_of_the_steps(self):
        named = {*re.findall(r"-var (\w+)=", EKS), *re.findall(r"^\| `(\w+)", EKS, re.MULTILINE)}
        self.assertIn("other_storage", named)
        self.assertLessEqual(named, set(re.findall(r'^variable "(\w+)"', TERRAFORM, re.MULTILINE)))

    def test_every_volume_has_a_storage_class_that_is_made(self):
        claims = [claim["spec"] for claims in found("volumeClaimTemplates", self.chart) for claim in claims]
        for kind in "PDGroup", "TiKVGroup":
            claims += next(found("volumes", self.of(kind)))
        self.assertEqual({claim.get("storageClassName") for claim in claims}, set(self.of("StorageClass")))

    def test_the_operator_and_braid_have_client_certificates_for_tikv(self):
        (cluster,), (pd,), (tikv,) = self.of("Cluster"), self.of("PDGroup"), self.of("TiKVGroup")
        kv, certificates = OF_TIKV["kv"], self.certificates()
        self.assertEqual(kv["pd"], [f"{pd}-pd:2379"])
        groups = [f"{pd}-pd", f"{tikv}-tikv"]
        for group in groups:
            self.assertIn(f"*.{group}-peer.{NAMESPACE}", certificates[f"{group}-cluster-secret"]["dnsNames"])
        secrets = [f"{cluster}-cluster-client-secret", kv["tls"]["secretName"]]
        secrets += [f"{group}-cluster-secret" for group in groups]
        for secret in secrets:
            self.assertIn("client auth", certificates[secret]["usages"])
        self.assertEqual(len({certificates[secret]["issuerRef"]["name"] for secret in secrets}), 1)

    def test_tikv_is_ready_before_braid_is_installed(self):
        waits = re.findall(r"wait --for=condition=Ready (.*)", TIKV)
        for kind in "PDGroup", "TiKVGroup":
            for name in self.of(kind):
                self.assertIn(f"{kind.lower()}/{name}", " ".join(waits).split())


unittest.main()
