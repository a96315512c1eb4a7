"""What Compose makes of the files and of the variables of `start`. No container runs."""

import json
import os
import shutil
import subprocess

import pytest

SERVERS = ["node1", "node2", "gateway", "worker1", "worker2"]


@pytest.fixture
def start(tmp_path):
    """Runs a copy of `start` with a `docker` that does nothing, and returns the services that Compose would start."""
    folder = tmp_path / "compose"
    shutil.copytree("deploy/compose", folder, ignore=shutil.ignore_patterns(".env", "secrets"))
    (tmp_path / "docker").symlink_to(shutil.which("true"))
    path = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "HOME": str(tmp_path)}

    def run(**variables):
        subprocess.run([folder / "start"], env=path | variables, cwd=tmp_path, check=True, capture_output=True)
        described = subprocess.check_output(["docker-compose", "config", "--format", "json"], env=path, cwd=folder)
        return json.loads(described)["services"]

    return run


def test_by_default_it_starts_tikv(start):
    services = start()
    assert {"pd", "tikv"} <= set(services)
    assert services["node1"]["environment"]["BRAID_KV"] == "tikv://127.0.0.1:2379"


def test_postgres_replaces_tikv_and_is_remembered(start, tmp_path):
    (tmp_path / "word").write_text("a secret")
    (tmp_path / "ca.pem").write_text("a CA")
    master_key = start()["node1"]["environment"]["BRAID_MASTER_KEY"]
    url = "postgres://braid@db.example/lake?schema=one"
    services = start(POSTGRES=url, POSTGRES_PASSWORD_FILE="word", POSTGRES_CA_FILE="ca.pem")
    assert not {"pd", "tikv"} & set(services)
    assert "a secret" not in json.dumps(services)
    for name in SERVERS:
        variables, (volume,) = services[name]["environment"], services[name]["volumes"]
        files = f"password-file={volume['target']}/password&sslrootcert={volume['target']}/ca.crt"
        assert (variables["BRAID_KV"], variables["BRAID_MASTER_KEY"]) == (f"{url}&{files}", master_key)
        assert volume["source"] == str(tmp_path / "compose/secrets/postgres")
    assert (tmp_path / "compose/secrets/postgres/password").read_text() == "a secret"
    assert (tmp_path / "compose/secrets").stat().st_mode & 0o777 == 0o700
    assert services["storage"]["volumes"][0]["type"] == "volume"
    assert start() == services


@pytest.mark.parametrize("variables", [{"POSTGRES": "db.example"}, {"POSTGRES_PASSWORD_FILE": "word"}])
def test_wrong_variables_are_refused(start, variables):
    with pytest.raises(subprocess.CalledProcessError) as refused:
        start(**variables)
    assert b"POSTGRES" in refused.value.stderr
