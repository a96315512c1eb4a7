"""Fingerprints of all that decides whether a suite passes."""

import hashlib
import os
import re
import shutil
import subprocess
from functools import cache

from .cache import CHECKOUT, checkout_files
from .suite import Suite

# A suite skips the parts whose tools are missing.
TOOLS = [
    "rustc --version",
    "go version",
    "python3 --version",
    "node --version",
    "javac --version",
    "sst_dump --version",
]
# A variable counts for a suite whose script or files mention it.
# These count for all, because crates and other programs read them.
VARIABLES = [
    "SEEDS",
    "FIRST_SEED",
    "CRATE",
    "FILTER",
    "PROPTEST_CASES",
    "PROPTEST_RNG_SEED",
    "PYTEST_ADDOPTS",
    "REQUIRE_TOOLS",
    "BRAID_TEST_KV",
    "NODE_OPTIONS",
]
# These say how a run was started, and not what it tests.
IGNORED_VARIABLES = {"CACHED", "JOB", "MINUTES", "MAKEFLAGS", "MAKELEVEL", "MFLAGS", "OLDPWD", "PATH", "PWD", "SHLVL"}
VARIABLE_NAME = re.compile(rb"[A-Z][A-Z0-9_]+")
TEST_CODE = re.compile(r"/tests(/|\.rs$)")


def fingerprint(suite: Suite) -> str:
    """Returns a hash of the suite's script, files, variables, Python packages and crates, and of the tools."""
    crates, folders = _crates(suite.crates.split())
    digest = hashlib.sha256(repr((suite.script(), _python(suite.python.split()), crates, _machine())).encode())
    for path in suite.files.split():
        if not (CHECKOUT / path).exists():
            raise SystemExit(f"tests/suites.ini names '{path}' for {suite.name}, which does not exist")
    files = tuple("" if path == "." else f"{path}/" for path in suite.files.split())
    mentioned = set(VARIABLE_NAME.findall(suite.script().encode()))
    for name in checkout_files():
        is_named = f"{name}/".startswith(files)
        if is_named or (name.startswith(folders) and not TEST_CODE.search(name)):
            content = (CHECKOUT / name).read_bytes()
            digest.update(os.fsencode(name) + hashlib.sha256(content).digest())
            digest.update(bytes([os.access(CHECKOUT / name, os.X_OK)]))
            mentioned.update(VARIABLE_NAME.findall(content) if is_named else [])
    variables = {name.decode() for name in mentioned} - IGNORED_VARIABLES
    digest.update(repr(sorted(item for item in os.environ.items() if item[0] in variables)).encode())
    return digest.hexdigest()


def _python(groups: list[str]) -> list[str]:
    """Returns Python's version, pytest's settings and the locked packages of these groups."""
    if not groups:
        return []
    settings = (CHECKOUT / "tests/pyproject.toml").read_text().partition("[dependency-groups]")[0]
    lines = [line.partition("  #") for line in (CHECKOUT / "tests/python.lock").read_text().splitlines()]
    packages = [f"{group} {package}" for group in groups for package, _, users in lines if group in users.split()]
    return [(CHECKOUT / ".python-version").read_text(), settings, *packages]


def _crates(packages: list[str]) -> tuple[str, tuple[str, ...]]:
    """Returns the versions, features and profiles of these packages and their dependencies, and the folders of ours."""
    if not packages:
        return "", ()
    command = ["cargo", "tree", "--quiet", "--locked", "--edges=no-dev", "--prefix=none", "--format={p} {f}"]
    command += [f"--prune={name[1:]}" if name.startswith("-") else f"--package={name}" for name in packages]
    listed = subprocess.run([*command, "--color=never"], cwd=CHECKOUT, stdout=subprocess.PIPE, text=True, check=False)
    if listed.returncode:
        raise SystemExit("Cargo cannot list the crates. After a change of dependencies, run 'cargo update --workspace'")
    tree = listed.stdout.replace(f"({CHECKOUT}/", "(./")
    folders = {f"{folder}/" for folder in re.findall(r"\(\./([^)]+)\)", tree)}
    if "crates/wire/" in folders:
        folders.add("proto/")
    profiles = (CHECKOUT / "Cargo.toml").read_text().partition("[profile.dev]")[2].partition("[profile.release]")[0]
    return tree + profiles, tuple(folders)


@cache
def _machine() -> str:
    present = [tool.split() for tool in TOOLS if shutil.which(tool.split()[0])]
    versions = [subprocess.run(tool, capture_output=True, check=False).stdout for tool in present]
    data = os.environ.get("BRAID_REFEREE_DATA")
    samples = sorted(file.name for file in (CHECKOUT / data / "sst").rglob("*")) if data else []
    return repr((versions, samples, list(map(os.environ.get, VARIABLES))))
