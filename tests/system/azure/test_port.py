"""The object store's own tests, and a short run of the whole product's model."""

import os
import subprocess

from azure_lake import CHECKOUT, run_model
from harness.azurite import start_azurite


def test_the_port_keeps_its_promises(cluster):
    start_azurite(cluster)
    command = [CHECKOUT / "tools/cargo", "test", "--locked", "-p", "braid-tests", "-p", "braid-objects", "--lib"]
    command += ["--", "--ignored", "azure::tests::azurite::"]
    variables = os.environ | {"BRAID_TEST_AZURITE": cluster.variables["BRAID_AZURE_ENDPOINT"]}
    ended = subprocess.run(command, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert ended.returncode == 0, ended.stdout[-8000:]
    assert "azurite::an_object_reads_back ... ok" in ended.stdout


def test_the_model_passes():
    run_model(STEPS="30")
