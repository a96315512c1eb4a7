"""A short run of the whole product's model. `make test-model` has the longer one."""

import os
import subprocess
import sys


def test_the_model_passes(record_property):
    variables = {"KV": "postgres", "FIRST_SEED": "2", "SEEDS": "1", "STEPS": os.environ.get("STEPS", "15")}
    ended = subprocess.run(
        [sys.executable, "-m", "system.model"], env=os.environ | variables, capture_output=True, text=True
    )
    assert ended.returncode == 0, ended.stdout[-4000:] + ended.stderr[-4000:]
    assert "PostgreSQL" in ended.stdout
    record_property("note", ended.stdout.strip())
