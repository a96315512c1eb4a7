"""The package as a whole: its messages, its types and its wheel."""

import os
import re
import subprocess
import sys
import venv
from pathlib import Path

PACKAGE = Path(__file__).parents[1]
CHECKOUT = PACKAGE.parents[1]


def run(*command, **options):
    ended = subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)
    assert ended.returncode == 0, ended.stdout
    return ended.stdout


def test_the_messages_are_those_of_proto(tmp_path):
    run(PACKAGE / "generate", tmp_path, env=os.environ | {"PYTHON": sys.executable})
    made, kept = (
        {file.name: file.read_bytes() for file in (folder / "braid/v1").glob("*.py*")}
        for folder in (tmp_path, PACKAGE / "src")
    )
    differing = [name for name in made | kept if made.get(name) != kept.get(name)]
    assert not differing, f"run: PYTHON={sys.executable} clients/python/generate"


def test_the_version_is_that_of_the_program():
    ours, theirs = (
        re.search('^version = ".*"', file.read_text(), re.MULTILINE)[0]
        for file in (PACKAGE / "pyproject.toml", CHECKOUT / "Cargo.toml")
    )
    assert ours == theirs


def test_the_source_passes_strict_type_checks():
    variables = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    assert "Success" in run(sys.executable, "-m", "mypy", "--strict", "src", cwd=PACKAGE, env=variables)


def test_a_wheel_in_a_fresh_environment_runs_the_example_of_the_page(lake, tmp_path):
    variables = {name: value for name, value in os.environ.items() if name != "PYTHONPATH"}
    run(sys.executable, "-m", "hatchling", "build", "--target", "wheel", "--directory", tmp_path, cwd=PACKAGE)
    venv.create(tmp_path / "fresh")
    python, wheel = tmp_path / "fresh/bin/python", next(tmp_path.glob("*.whl"))
    run(sys.executable, "-m", "pip", "--python", python, "install", "--no-compile", wheel, env=variables)

    example = re.search("```python\n(.*?)```", (CHECKOUT / "docs/guides/python.md").read_text(), re.DOTALL)[1]
    said = run(python, "-W", "error", "-c", example, cwd=tmp_path, env=variables)
    assert said.endswith("Progress(files=2, total_files=2, bytes=10, total_bytes=10)\n")
