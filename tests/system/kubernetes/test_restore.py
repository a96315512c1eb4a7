"""The chart's jobs, run as processes with the rendered arguments, variables and secrets, and with nothing else.

The command of a compact node is tried here too.
"""

import json
import re
import secrets
import subprocess

import boto3
import pytest
import yaml
from harness import Authority, Postgres, request

S3_KEY = {"AWS_ACCESS_KEY_ID": "dev-s3", "AWS_SECRET_ACCESS_KEY": "dev-s3-secret"}


def run_job(cluster, postgres=None, running=None, is_new=False, **restore):
    """Runs the restore job, or without `restore` the upgrade check, on the cluster's current stores and master key.

    `running` is the key-value store in the settings of the release that is upgraded.
    """
    values = {
        "kv": {"pd": [cluster.variables["BRAID_KV"].removeprefix("tikv://")]},
        "storage": {
            "uri": cluster.variables["BRAID_STORAGE"],
            "endpoint": cluster.variables["BRAID_S3_ENDPOINT"],
            "credentialsSecretName": "s3",
        },
        "extraEnv": [{"name": "AWS_EC2_METADATA_DISABLED", "value": "true"}],
        "restore": restore,
        "newInstallation": is_new,
    }
    of_postgres = {}
    if postgres:
        own = {"hosts": [postgres.address], "schema": "restored", "passwordSecretName": "user", "caSecretName": "ca"}
        values |= {"mode": "compact", "kv": {"pd": [], "postgres": own}}
        of_postgres = {"user": {"password": postgres.password}, "ca": {"ca.crt": postgres.tls.authority.read_text()}}
    command = ["helm", "template", "braid", "helm/braid", "--values", "helm/braid/ci/smallest.yaml", "--values", "-"]
    objects = list(
        filter(None, yaml.safe_load_all(subprocess.check_output(command, input=json.dumps(values), text=True)))
    )
    data = {each["metadata"]["name"]: each["data"] for each in objects if each["kind"] == "ConfigMap"}
    data |= of_postgres | {"s3": S3_KEY, "braid-master-key": {"master.key": cluster.variables["BRAID_MASTER_KEY"]}}
    (pod,) = [each["spec"]["template"]["spec"] for each in objects if each["kind"] == "Job"]
    (container,) = pod["containers"]
    files = mount_secrets(pod, data, cluster.folder / "pod")

    def outside(text):
        return re.sub(r"/etc/braid/[\w./-]+", lambda path: str(files[path[0]]), text)

    variables = {name: outside(value) for name, value in variables_of(container, data, running)}
    return subprocess.run(
        [cluster.braid, *map(outside, container["args"])],
        env={"HOME": str(cluster.folder), **variables},
        cwd=cluster.folder,
        capture_output=True,
        text=True,
    )


def variables_of(container, data, running):
    for source in container.get("envFrom", []):
        yield from data[source["configMapRef"]["name"]].items()
    for variable in container["env"]:
        if setting := variable.get("valueFrom", {}).get("configMapKeyRef"):
            assert setting["optional"] and setting["key"] in data[setting["name"]]
            if running:
                yield variable["name"], running
            continue
        secret = variable.get("valueFrom", {}).get("secretKeyRef")
        yield variable["name"], data[secret["name"]][secret["key"]] if secret else variable["value"]


def mount_secrets(pod, data, root):
    """Writes the pod's secrets below `root`, and returns their real paths by those in the pod."""
    mounts = {mount["name"]: mount["mountPath"] for mount in pod["containers"][0]["volumeMounts"]}
    files = {}
    for volume in pod["volumes"]:
        for item in volume.get("secret", {}).get("items", []):
            path = f"{mounts[volume['name']]}/{item['path']}"
            files[path] = file = root / path.lstrip("/")
            file.parent.mkdir(parents=True, exist_ok=True)
            file.unlink(missing_ok=True)
            file.write_text(data[volume["secret"]["secretName"]][item["key"]])
            file.chmod(volume["secret"]["defaultMode"])
    return files


@pytest.fixture
def key(cluster):
    """The access key of an installation that made a backup, and whose TiKV was then replaced by an empty one."""
    tikv = cluster.tikv()
    cluster.s3("--bucket", "replica")
    key, node = cluster.create_key(), cluster.node()
    (cluster.folder / "file").write_text("content")
    for command in "repo create lake", "put file braid://lake/main/file", "commit braid://lake/main -m first", "backup":
        cluster.command(node, key, *command.split())
    node.kill()
    tikv.kill()
    cluster.tikv()
    return key


def assert_succeeds(job):
    assert job.returncode == 0, job.stdout + job.stderr


def assert_serves_again(cluster, key):
    node = cluster.node()
    cluster.command(node, key, "backup", "take-over", "--yes")
    assert cluster.command(node, key, "cat", "braid://lake/main/file") == "content"
    node.stop()


def test_the_job_restores_after_a_node_has_started_but_never_overwrites_a_primary(cluster, key):
    cluster.node("--new-installation").stop()
    restore = {"backup": "s3://lake/braid/_backups", "latest": True, "extraArgs": ["--check", "history"]}
    assert_succeeds(run_job(cluster, **restore))
    assert_succeeds(run_job(cluster))
    assert_serves_again(cluster, key)
    again = run_job(cluster, **restore)
    assert (again.returncode, "not empty" in again.stderr) == (1, True), again.stderr


def test_the_check_refuses_an_upgrade_to_another_store_that_is_empty(cluster):
    cluster.tikv()
    cluster.s3()
    cluster.node()
    running = cluster.variables["BRAID_KV"]
    assert_succeeds(run_job(cluster, running=running))
    cluster.tikv()
    refused = run_job(cluster, running=running)
    assert (refused.returncode, "newInstallation=true" in refused.stderr) == (1, True), refused.stderr
    assert_succeeds(run_job(cluster, running=running, is_new=True))


def test_the_jobs_reach_postgres_with_the_password_and_the_ca_of_secrets(cluster, key):
    postgres = Postgres(cluster, tls=Authority(cluster.folder).issue("server", "127.0.0.1"))
    assert_succeeds(run_job(cluster, postgres, backup="s3://lake/braid/_backups", latest=True))
    assert_succeeds(run_job(cluster, postgres))
    cluster.variables["BRAID_KV"] = postgres.url_with(schema="restored")
    assert_serves_again(cluster, key)


@pytest.mark.usefixtures("key")
def test_the_job_restores_from_a_replica_under_a_new_master_key(cluster):
    login = {name.lower(): value for name, value in S3_KEY.items()}
    s3 = boto3.resource("s3", "us-east-1", endpoint_url=cluster.variables["BRAID_S3_ENDPOINT"], **login)
    for original in list(s3.Bucket("lake").objects.all()):
        s3.Object("replica", original.key).copy_from(CopySource={"Bucket": "lake", "Key": original.key})
        original.delete()
    cluster.variables |= {"BRAID_STORAGE": "s3://replica/braid", "BRAID_MASTER_KEY": secrets.token_hex(32)}
    restore = {"backup": "s3://replica/braid/_backups", "latest": True, "mapStorage": ["s3://lake=s3://replica"]}
    assert "--without-secrets" in run_job(cluster, **restore).stderr
    assert_succeeds(run_job(cluster, withoutSecrets=True, **restore))
    assert_succeeds(run_job(cluster))
    assert_serves_again(cluster, cluster.create_key())


def test_a_compact_node_serves_both_ports_and_uses_workers(cluster):
    command = ["helm", "template", "braid", "helm/braid", "--values", "helm/braid/ci/postgres.yaml"]
    objects = filter(None, yaml.safe_load_all(subprocess.check_output(command, text=True)))
    (pod,) = [each["spec"]["template"]["spec"] for each in objects if each["kind"] == "Deployment"]
    cluster.postgres()
    cluster.s3()
    key = cluster.create_key()
    cluster.workers(1)
    node = cluster.server(*pod["containers"][0]["args"], variables={"BRAID_S3_DOMAIN": "s3.example"})
    cluster.command(node, key, "repo", "create", "lake")
    login = {"aws_access_key_id": key.id, "aws_secret_access_key": key.secret}
    s3 = boto3.client("s3", "us-east-1", endpoint_url=node.url, **login)

    def name_bucket_in_host(request, **_):
        request.url = request.url.replace("/lake/", "/")
        request.headers["Host"] = "lake.s3.example"

    s3.meta.events.register("before-sign.s3", name_bucket_in_host)
    s3.put_object(Bucket="lake", Key="main/file", Body=b"content")
    assert cluster.command(node, key, "cat", "braid://lake/main/file") == "content"
    assert node.metrics().total("braid_workers", state="used") == 1
    statuses = [request(each.http, "GET", "/api/v1/repositories")[0] for each in (node, cluster.node())]
    assert statuses == [401, 404]
