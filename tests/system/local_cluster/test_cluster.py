"""`make cluster`, on real stores and on mocks."""

import os
import shutil
import signal
import subprocess
import tempfile
from pathlib import Path

import pytest
from harness import listens, wait_until

SCRIPT = str(Path("deploy/local/cluster").resolve())
# Apart from the ports of the user's own `make cluster`, and from those of other suites.
PORT, OTHER_PORT = 19000, 19100
WRITE = """
    "$BRAID" repo create lake
    echo committed | "$BRAID" put - braid://lake/main/a
    "$BRAID" commit braid://lake/main -m first
    echo staged | "$BRAID" put - braid://lake/main/b
"""
READ = '"$BRAID" cat braid://lake/main/a; "$BRAID" cat braid://lake/main/b; echo "$BRAID_ACCESS_KEY_ID"'


@pytest.fixture
def folder():
    """A folder that the user of PostgreSQL can reach, unlike pytest's."""
    with tempfile.TemporaryDirectory() as name:
        os.chmod(name, 0o755)
        yield Path(name)


def environment(**variables):
    kept = {name: os.environ[name] for name in ("PATH", "BRAID", "TIKV_TEST_SERVER", "POSTGRES_BIN")}
    own = {"HOME": "/nonexistent", "PORT": PORT, "WORKERS": 1} | variables
    return kept | {name: str(value) for name, value in own.items()}


def run(commands, **variables):
    command = [SCRIPT, "bash", "-ec", commands]
    return subprocess.run(command, env=environment(**variables), capture_output=True, text=True, timeout=240)


def output(commands, **variables):
    ended = run(commands, **variables)
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout


def test_data_and_the_key_outlast_ctrl_c_and_a_change_of_the_port(folder):
    data, printed = folder / "a b&c@d", folder / "printed"
    # A suite that runs in the background ignores SIGINT, and a shell that inherits this cannot trap the signal.
    command = ["env", "--default-signal", SCRIPT]
    with printed.open("w") as file:
        cluster = subprocess.Popen(command, env=environment(DATA=data), stdout=file, start_new_session=True)
    try:
        wait_until("the cluster is up", lambda: "S3 API" in printed.read_text() or cluster.poll() is not None, 240)
        login = "\n".join(line for line in printed.read_text().splitlines() if line.startswith("  export"))
        subprocess.run(["bash", "-ec", login + WRITE], env=environment(), check=True)
        assert "already runs" in run("true", DATA=data, PORT=OTHER_PORT).stderr
    finally:
        os.killpg(cluster.pid, signal.SIGINT)
        cluster.wait(120)
    assert not any(listens(f"127.0.0.1:{port}") for port in range(PORT, PORT + 50))
    assert "database system is shut down" in (data / "postgres.log").read_text()
    assert "are in minio" in run("true", DATA=data, STORE="dev-s3").stderr
    *contents, key = output(READ, DATA=data, PORT=OTHER_PORT).split()
    assert (contents, key in login) == (["committed", "staged"], True)


def test_a_command_gets_mocks_by_default():
    assert output(f'{WRITE}\n echo "$BRAID_KV"', NODES=1).endswith(f"tikv://127.0.0.1:{PORT}\n")


def test_a_folder_with_other_files_is_left_alone(folder):
    (folder / "mine").touch()
    assert "has other files" in run("true", DATA=folder).stderr
    assert os.listdir(folder) == ["mine"]


def test_without_micromamba_it_names_the_command_that_installs_the_stores(folder):
    for tool in "bash", "dirname", "id", "mkdir", "ls", "chmod", "flock":
        (folder / tool).symlink_to(shutil.which(tool))
    assert "conda install" in run("true", DATA=folder / "data", PATH=folder).stderr
