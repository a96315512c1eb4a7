"""What the chart renders for TLS, the network, monitoring and sign-in. Run by chart.sh; needs Helm and PyYAML."""

import subprocess
import unittest

import yaml

SINGLE = "mode=single,single.publicUrl=https://lake.example"


class Release:
    def __init__(self, example, values="", json=""):
        command = [
            "helm",
            "template",
            "braid",
            "helm/braid",
            "--namespace",
            "lake",
            "--values",
            f"helm/braid/ci/{example}.yaml",
        ]
        command += ["--set", values, "--set-json", json]
        text = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
        self.objects = [each for each in yaml.safe_load_all(text) if each]
        self.pods = {
            role: each["spec"]["template"]["spec"] for role, each in self.of("Deployment", "StatefulSet").items()
        }

    def of(self, *kinds):
        return {
            each["metadata"]["labels"]["app.kubernetes.io/component"]: each
            for each in self.objects
            if each["kind"] in kinds
        }

    def specs(self, kind):
        return {each["metadata"]["name"]: each["spec"] for each in self.objects if each["kind"] == kind}

    def service_port(self, service, **fields):
        (port,) = [port for port in self.specs("Service")[service]["ports"] if fields.items() <= port.items()]
        return port

    def container(self, role):
        return self.pods[role]["containers"][0]

    def env(self, role):
        return {each["name"]: each.get("value") for each in self.container(role)["env"]}

    def having(self, variable):
        return {role for role in self.pods if variable in self.env(role)}

    def ports(self, role, direction):
        rules = self.of("NetworkPolicy")[role]["spec"].get(direction, [])
        return {port["port"] for rule in rules for port in rule["ports"]}


class Rendered(unittest.TestCase):
    def test_by_default_only_grpc_has_tls_and_there_is_no_monitoring_port(self):
        release = Release("smallest")
        self.assertEqual(release.having("BRAID_TLS_CERT"), {"metadata"})
        for variable in "BRAID_HTTP_TLS_CERT", "BRAID_MONITORING":
            self.assertEqual(release.having(variable), set())
        self.assertEqual(release.container("gateway")["readinessProbe"]["httpGet"], {"path": "/readyz", "port": "http"})

    def test_only_on_request_do_all_servers_send_clients_to_the_gateways(self):
        def settings(values):
            return Release("smallest", values).of("ConfigMap")["settings"]["data"]

        relayed = {"BRAID_NO_PRESIGN": "true", "BRAID_PUBLIC_URL": "https://lake.example"}
        self.assertEqual(
            settings("storage.presign=false,gateway.publicUrl=https://lake.example"), settings("") | relayed
        )
        for values in "", "storage.presign=null":
            self.assertFalse(relayed.keys() & settings(values).keys())

    def test_every_pod_has_tls_and_is_probed_by_it(self):
        for release in Release("all-ports"), Release("all-ports", SINGLE):
            self.assertEqual(release.having("BRAID_HTTP_TLS_KEY"), set(release.pods))
            for role in release.pods:
                probes = [
                    release.container(role)[f"{kind}Probe"]["httpGet"] for kind in ("startup", "liveness", "readiness")
                ]
                self.assertEqual(
                    [(probe["scheme"], probe["port"]) for probe in probes],
                    [("HTTPS", "http")] * 2 + [("HTTPS", "monitoring")],
                )

    def test_the_certificate_names_what_clients_call_and_no_other_pod(self):
        release = Release("all-ports")
        names = release.of("Certificate")["tls"]["spec"]["dnsNames"]
        monitored = release.of("PodMonitor")["monitoring"]["spec"]["podMetricsEndpoints"][0]["tlsConfig"]["serverName"]
        data = release.env("worker")["BRAID_DATA_URL"].removesuffix(":8004").split(".", 1)[1]
        self.assertLessEqual({monitored, "braid-gateway.lake.svc", f"*.{data}"}, set(names))
        uncached = Release("all-ports", "worker.cache.dataPercent=0").of("Certificate")["tls"]["spec"]["dnsNames"]
        self.assertEqual([name for name in uncached if "worker" in name or "coordinator" in name], [])

    def test_only_nodes_and_gateways_forward_to_each_other(self):
        release, servers = Release("alb"), {"metadata", "gateway"}
        self.assertEqual(release.having("BRAID_FORWARD_LISTEN"), servers)
        for direction, side in ("ingress", "from"), ("egress", "to"):
            for role, policy in release.of("NetworkPolicy").items():
                rules = [rule for rule in policy["spec"][direction] or [] if {"port": 8005} in rule["ports"]]
                labels = [peer["podSelector"]["matchLabels"] for rule in rules for peer in rule[side]]
                peers = {each["app.kubernetes.io/component"] for each in labels}
                self.assertEqual(peers, servers if role in servers else set())

    def test_the_monitoring_port_is_for_prometheus_only(self):
        release = Release("all-ports")
        for service in release.of("Service").values():
            self.assertLessEqual({port["targetPort"] for port in service["spec"]["ports"]}, {"http", "grpc"})
        for role in release.pods:
            self.assertEqual(release.env(role)["BRAID_MONITORING"], "0.0.0.0:9090")
            for rule in release.of("NetworkPolicy")[role]["spec"]["ingress"]:
                self.assertEqual(
                    {"port": 9090} in rule["ports"], any("namespaceSelector" in peer for peer in rule["from"])
                )
            self.assertIn(9090, release.ports(role, "ingress"))
        endpoint = release.of("PodMonitor")["monitoring"]["spec"]["podMetricsEndpoints"][0]
        self.assertEqual((endpoint["scheme"], endpoint["port"]), ("https", "monitoring"))

    def test_the_ingress_and_helm_test_use_tls(self):
        release = Release("all-ports")
        self.assertEqual(
            release.of("Ingress")["gateway"]["metadata"]["annotations"]["nginx.ingress.kubernetes.io/backend-protocol"],
            "HTTPS",
        )
        self.assertEqual(
            release.of("Pod")["job"]["spec"]["initContainers"][0]["args"],
            ["health", "--tls", "--http", "braid-gateway.lake.svc:8000"],
        )

    def test_a_gateway_without_tls_gets_no_client_ca(self):
        self.assertEqual(Release("sign-in").having("BRAID_CLIENT_CRL"), {"metadata", "gateway"})
        self.assertEqual(Release("sign-in", "tls.allPorts=false").having("BRAID_CLIENT_CA"), {"metadata"})

    def test_only_pods_that_sign_in_get_its_files_and_reach_the_issuers(self):
        for release in Release("sign-in"), Release("sign-in", SINGLE):
            for role, pod in release.pods.items():
                signs_in = role not in ("worker", "coordinator")
                mounts = {mount["name"] for mount in release.container(role)["volumeMounts"]}
                for names in mounts, {volume["name"] for volume in pod["volumes"]}:
                    self.assertEqual(
                        [name in names for name in ("tls", "clients", "oidc", "kubernetes")], [True] + [signs_in] * 3
                    )
                self.assertEqual("BRAID_OIDC_ISSUERS" in release.env(role), signs_in)
                self.assertEqual(8443 in release.ports(role, "egress"), signs_in)

    def test_one_pod_takes_no_settings_that_move_its_data(self):
        release = Release(
            "single",
            "settings.BRAID_SESSION_LIFETIME=1h,settings.BRAID_AUDIT_RETENTION=9d,settings.BRAID_STORAGE=s3://other",
        )
        self.assertEqual(
            [release.env("single").get(f"BRAID_{name}") for name in ("SESSION_LIFETIME", "AUDIT_RETENTION", "STORAGE")],
            ["1h", "9d", None],
        )
        self.assertEqual(release.ports("single", "egress"), set())

    def test_an_empty_list_of_clients_admits_only_the_pods_of_the_release(self):
        for values, role in ("", "metadata"), (SINGLE, "single"):
            for clients in "[]", "null":
                release = Release("tls", values, f"networkPolicy.clients={clients}")
                for policy in release.of("NetworkPolicy").values():
                    for rule in policy["spec"]["ingress"] or []:
                        self.assertTrue(rule["from"])
                        self.assertTrue(all(peer["podSelector"] for peer in rule["from"]))
                self.assertIn(8001, release.ports(role, "ingress"), "for helm test")

    def test_pod_identity_is_reached_by_both_of_its_addresses(self):
        rules = Release("smallest").of("NetworkPolicy")["metadata"]["spec"]["egress"]
        blocks = [peer["ipBlock"]["cidr"] for rule in rules if rule["ports"] == [{"port": 80}] for peer in rule["to"]]
        self.assertEqual(blocks, ["169.254.170.23/32", "fd00:ec2::23/128"])

    def test_switches_of_tikv_are_in_its_url_only_when_on(self):
        for values, end in ("", ""), ("kv.spread=true", "&spread=on"), ("kv.batchCommands=true", "&batch-commands=on"):
            url = Release("external-tikv", values).of("ConfigMap")["settings"]["data"]["BRAID_KV"]
            self.assertEqual(url.partition("?")[2], f"keyspace=lake&prefix=one{end}")

    def test_the_url_of_postgres_has_its_settings_and_not_the_retention_of_tikv(self):
        values = "kv.postgres.user=a@b c,kv.postgres.database=d/e,kv.postgres.schema=lake,kv.postgres.connections=3"
        settings = Release("postgres", values).of("ConfigMap")["settings"]["data"]
        address, query = settings["BRAID_KV"].split("?")
        self.assertEqual(address, "postgres://a%40b%20c@db1.example,db2.example:6432/d%2Fe")
        self.assertEqual(query.split("&")[:3], ["sslmode=verify-full", "schema=lake", "connections=3"])
        self.assertNotIn("BRAID_MVCC_RETENTION", settings)

    def test_all_servers_and_jobs_have_the_files_that_the_url_of_postgres_names(self):
        expected = {
            "password-file": ("braid-postgres", "word"),
            "sslrootcert": ("braid-postgres-ca", "ca.crt"),
            "sslcert": ("client", "tls.crt"),
            "sslkey": ("client", "tls.key"),
        }
        values = "kv.postgres.certificateSecretName=client,kv.postgres.passwordKey=word,worker.replicas=2"
        for more in "", ",restore.backup=s3://lake/b":
            release = Release("postgres", values + more)
            url = release.of("ConfigMap")["settings"]["data"]["BRAID_KV"]
            named = dict(setting.split("=") for setting in url.split("?")[1].split("&"))
            workloads = release.of("Deployment", "StatefulSet", "Job")
            self.assertIn(url, yaml.dump(workloads["job"]))
            for workload in workloads.values():
                pod = workload["spec"]["template"]["spec"]
                folders = {mount["name"]: mount["mountPath"] for mount in pod["containers"][0]["volumeMounts"]}
                files = {
                    f"{folders[volume['name']]}/{item['path']}": (volume["secret"]["secretName"], item["key"])
                    for volume in pod["volumes"]
                    for item in volume.get("secret", {}).get("items", [])
                }
                self.assertEqual({setting: files[named[setting]] for setting in expected}, expected)

    def test_the_network_policies_open_the_ports_of_postgres_and_not_those_of_tikv(self):
        release = Release("postgres", "worker.replicas=2,networkPolicy.kv[0].ipBlock.cidr=10.0.0.0/16")
        rule = {"ports": [{"port": 5432}, {"port": 6432}], "to": [{"ipBlock": {"cidr": "10.0.0.0/16"}}]}
        for role, policy in release.of("NetworkPolicy").items():
            self.assertEqual(rule in policy["spec"]["egress"], role != "coordinator")
            self.assertNotIn(20160, release.ports(role, "egress"))

    def test_gateways_get_the_retention_of_the_nodes(self):
        release = Release("external-tikv")
        settings = release.of("ConfigMap")["settings"]
        self.assertEqual(settings["data"]["BRAID_MVCC_RETENTION"], "off")
        self.assertEqual(release.having("BRAID_MVCC_RETENTION"), set())
        for role in "metadata", "gateway":
            self.assertIn({"configMapRef": {"name": settings["metadata"]["name"]}}, release.container(role)["envFrom"])

    def test_the_schedule_and_the_limits_reach_the_servers(self):
        expected = {
            "BRAID_BACKUP_INTERVAL": "1d",
            "BRAID_BACKUP_KEEP": "14",
            "BRAID_BACKUP_STORAGE": "s3://lake-backups/braid",
            "BRAID_GC_INTERVAL": "7d",
            "BRAID_MAX_REQUESTS": "1000000",
            "BRAID_USER_RATE": "5000",
            "BRAID_REPOSITORY_RATE": "20000",
        }

        def of_cluster(*arguments):
            settings = Release(*arguments).of("ConfigMap")["settings"]["data"]
            return {name: value for name, value in settings.items() if name in expected}

        self.assertEqual(of_cluster("highly-available", "", "overload.maxRequests=1000000"), expected)
        self.assertEqual(of_cluster("smallest"), {"BRAID_MAX_REQUESTS": "4096"})
        self.assertEqual(of_cluster("highly-available", "settings.BRAID_GC_INTERVAL=2d")["BRAID_GC_INTERVAL"], "2d")
        single = Release("single", "gc.interval=7d,overload.userRate=5000").env("single")
        self.assertEqual(
            {name: value for name, value in single.items() if name in expected},
            {"BRAID_GC_INTERVAL": "7d", "BRAID_MAX_REQUESTS": "4096", "BRAID_USER_RATE": "5000"},
        )

    def test_the_ingress_routes_the_s3_domain_if_asked(self):
        for values, hosts in (
            ("", ["lake.example", "s3.lake.example", "*.s3.lake.example"]),
            ("gateway.s3Domain=lake.example", ["lake.example", "*.lake.example"]),
            ("gateway.ingress.routeS3Domain=null", ["lake.example"]),
        ):
            ingress = Release("highly-available", values).of("Ingress")["gateway"]["spec"]
            self.assertEqual([rule["host"] for rule in ingress["rules"]], hosts)
            self.assertEqual(ingress["tls"][0]["hosts"], hosts)

    def test_the_ingress_takes_large_uploads_unless_the_values_limit_them(self):
        name = "nginx.ingress.kubernetes.io/proxy-body-size"
        for json, size in ("", "0"), (f'gateway.ingress.annotations={{"{name}": "5g"}}', "5g"):
            ingress = Release("highly-available", "", json).of("Ingress")["gateway"]
            self.assertEqual(ingress["metadata"]["annotations"][name], size)

    def test_the_ingress_waits_for_slow_hooks_unless_the_values_set_a_timeout(self):
        name = "nginx.ingress.kubernetes.io/proxy-read-timeout"
        for json, seconds in ("", "3600"), (f'gateway.ingress.annotations={{"{name}": "90"}}', "90"):
            ingress = Release("highly-available", "", json).of("Ingress")["gateway"]
            self.assertEqual(ingress["metadata"]["annotations"][name], seconds)

    def test_pods_that_run_hooks_get_their_secret_and_reach_their_hosts(self):
        secret = {"prefix": "LAKEFSACTION_", "secretRef": {"name": "braid-hooks"}}
        single = Release("hooks", SINGLE)
        for release in Release("hooks"), single:
            for role in release.pods:
                self.assertEqual(secret in release.container(role)["envFrom"], role != "coordinator")
                self.assertLessEqual({53, 8443}, release.ports(role, "egress"))
        self.assertEqual(single.env("single")["BRAID_WEBHOOK_HOSTS"], "ci.example:8443")

    def test_all_servers_and_jobs_get_the_extra_variables_and_files(self):
        for values in "", SINGLE, "restore.backup=s3://lake/b":
            for workload in Release("hooks", values).of("Deployment", "StatefulSet", "Job").values():
                pod = workload["spec"]["template"]["spec"]
                (container,) = pod["containers"]
                self.assertIn({"name": "AWS_CA_BUNDLE", "value": "/etc/corp/ca.pem"}, container["env"])
                for named in pod["volumes"], container["volumeMounts"]:
                    self.assertIn("corp-ca", [each["name"] for each in named])

    def test_zero_replicas_keep_the_service_accounts_and_network_policies(self):
        running, stopped = Release("smallest"), Release("smallest", "metadata.replicas=0,gateway.replicas=0")
        self.assertEqual([each["spec"]["replicas"] for each in stopped.of("Deployment").values()], [0, 0])
        for kind in "ServiceAccount", "NetworkPolicy", "Service":
            self.assertEqual(stopped.of(kind), running.of(kind))

    def test_a_restore_stops_all_that_use_the_store_and_has_the_permissions_of_a_node(self):
        values = "restore.backup=s3://lake/b,metadata.autoscaling.enabled=true,metadata.nodeSelector.pool=lake"
        release = Release("smallest", values)
        replicas = {role: each["spec"]["replicas"] for role, each in release.of("Deployment", "StatefulSet").items()}
        self.assertEqual(replicas, {"metadata": 0, "gateway": 0, "worker": 0, "coordinator": 3})
        self.assertEqual(release.of("HorizontalPodAutoscaler"), {})
        (job,) = [each["spec"]["template"]["spec"] for each in release.objects if each["kind"] == "Job"]
        self.assertEqual(job["containers"][0]["args"][:3], ["backup", "restore", "s3://lake/b"])
        self.assertEqual(job["serviceAccountName"], release.of("ServiceAccount")["metadata"]["metadata"]["name"])
        self.assertEqual(job["nodeSelector"], {"pool": "lake"})
        self.assertLessEqual({443, 2379, 20160}, release.ports("job", "egress"))

    def test_lists_that_are_left_empty_render_the_same(self):
        empty = "extraEnv=null,extraVolumes=null,extraVolumeMounts=null,networkPolicy.loadBalancers=null"
        self.assertEqual(Release("smallest", empty).objects, Release("smallest").objects)

    def test_the_certificate_works_through_a_forwarded_port_unless_that_is_turned_off(self):
        for values in "", SINGLE, "tls.certManager.dnsNames={localhost}":
            certificate = Release("tls", values).specs("Certificate")["braid-tls"]
            self.assertEqual(certificate["dnsNames"].count("localhost"), 1)
            self.assertEqual(certificate["ipAddresses"], ["127.0.0.1", "::1"])
        certificate = Release("tls", "tls.certManager.localhost=false").specs("Certificate")["braid-tls"]
        self.assertNotIn("localhost", certificate["dnsNames"])
        self.assertNotIn("ipAddresses", certificate)

    def test_only_pods_that_serve_clients_get_the_first_key(self):
        for values, roles in ("", {"metadata", "gateway"}), (SINGLE, {"single"}):
            release, without = Release("alb", values), Release("smallest", values)
            for variable in "BRAID_FIRST_ACCESS_KEY_ID", "BRAID_FIRST_SECRET_ACCESS_KEY":
                self.assertEqual(release.having(variable), roles)
                self.assertEqual(without.having(variable), set())
            for role in roles:
                for name in "ACCESS_KEY_ID", "SECRET_ACCESS_KEY":
                    source = {"secretKeyRef": {"name": "braid-first-key", "key": f"BRAID_{name}"}}
                    self.assertIn({"name": f"BRAID_FIRST_{name}", "valueFrom": source}, release.container(role)["env"])

    def test_routes_lead_to_their_ports(self):
        for values in "", SINGLE:
            release = Release("gateway-api", values)
            for kind, name, hosts in (
                ("GRPCRoute", "grpc", ["grpc.lake.example"]),
                ("HTTPRoute", "http", ["lake.example", "s3.lake.example", "*.s3.lake.example"]),
            ):
                (route,) = release.specs(kind).values()
                (backend,) = route["rules"][0]["backendRefs"]
                self.assertEqual((route["hostnames"], route["parentRefs"][0]["name"]), (hosts, "public"))
                self.assertEqual(release.service_port(backend["name"], port=backend["port"])["targetPort"], name)

    def test_a_route_uses_tls_exactly_where_its_port_does(self):
        for values, protocols in (
            ("", {"grpc": "https", "http": "https"}),
            (SINGLE, {"grpc": "https", "http": "https"}),
            ("tls.allPorts=false", {"grpc": "https"}),
            (f"tls.allPorts=false,{SINGLE}", {"grpc": "https"}),
            ("tls.allPorts=false,tls.enabled=false,routes.caConfigMapName=", {}),
        ):
            release, found = Release("gateway-api", values), {}
            for policy in release.specs("BackendTLSPolicy").values():
                (target,) = policy["targetRefs"]
                port = release.service_port(target["name"], name=target["sectionName"])
                found[port["name"]] = port["appProtocol"]
                self.assertIn(policy["validation"]["hostname"], release.specs("Certificate")["braid-tls"]["dnsNames"])
                self.assertEqual(policy["validation"]["caCertificateRefs"][0]["name"], "braid-ca")
            self.assertEqual(found, protocols)

    def test_only_a_routed_grpc_port_names_its_protocol(self):
        plain = Release("gateway-api", "tls.allPorts=false,tls.enabled=false")
        self.assertEqual(plain.service_port("braid-metadata")["appProtocol"], "kubernetes.io/h2c")
        self.assertNotIn("appProtocol", Release("tls").service_port("braid-metadata"))

    def test_http_routes_wait_for_slow_requests_unless_the_values_leave_that_to_the_controller(self):
        for values, timeouts in ("", {"request": "1h"}), (",routes.timeout=", None):
            routes = Release("gateway-api", f"routes.grpc.kind=HTTPRoute{values}").specs("HTTPRoute")
            found = {name: route["rules"][0].get("timeouts") for name, route in routes.items()}
            self.assertEqual(found, {"braid-grpc": timeouts, "braid-http": timeouts})

    def test_the_ingress_of_the_nodes_speaks_grpc_as_they_do(self):
        for values, alb, nginx in ("", "HTTPS", "GRPCS"), ("tls.enabled=false", "HTTP", "GRPC"):
            ingress = Release("alb", values).of("Ingress")["metadata"]
            expected = {
                "alb.ingress.kubernetes.io/backend-protocol": alb,
                "alb.ingress.kubernetes.io/backend-protocol-version": "GRPC",
                "alb.ingress.kubernetes.io/healthcheck-path": "/grpc.health.v1.Health/Check",
                "alb.ingress.kubernetes.io/success-codes": "0",
                "alb.ingress.kubernetes.io/group.name": "braid",
                "nginx.ingress.kubernetes.io/backend-protocol": nginx,
            }
            self.assertLessEqual(expected.items(), ingress["metadata"]["annotations"].items())
            (rule,) = ingress["spec"]["rules"]
            service = {"name": "braid-metadata", "port": {"name": "grpc"}}
            self.assertEqual(rule["host"], "grpc.lake.example")
            self.assertEqual(rule["http"]["paths"][0]["backend"]["service"], service)

    def test_load_balancers_reach_only_the_ports_for_clients(self):
        balancer = {"ipBlock": {"cidr": "10.0.8.0/24"}}
        for values, json, expected in (
            ("worker.cache.dataPercent=50", "", {("metadata", 8001), ("gateway", 8000)}),
            ("", "networkPolicy.clients=[]", {("metadata", 8001), ("gateway", 8000)}),
            (SINGLE, "", {("single", 8001), ("single", 8000)}),
        ):
            policies = Release("alb", values, json).of("NetworkPolicy")
            rules = [(role, rule) for role, policy in policies.items() for rule in policy["spec"]["ingress"] or []]
            admitting = [(role, rule["ports"]) for role, rule in rules if balancer in rule["from"]]
            self.assertEqual({(role, port["port"]) for role, ports in admitting for port in ports}, expected)


if __name__ == "__main__":
    unittest.main()
