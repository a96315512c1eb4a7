"""The wheel of a release, built from the binary in BRAID and installed without a network or a compiler."""

import base64
import csv
import hashlib
import os
import platform
import re
import runpy
import subprocess
import sys
from pathlib import Path
from zipfile import ZipFile

import pytest
from harness import Cluster

ROOT = Path(__file__).resolve().parents[3]
VERSION = re.findall(r'^version = "(.*)"', (ROOT / "Cargo.toml").read_text(), re.MULTILINE)[0]
INFO = f"braid_bin-{VERSION}.dist-info"
platform_tag = runpy.run_path(str(ROOT / "deploy/release/wheel"))["platform_tag"]


def run(*command: object, **options) -> str:
    return subprocess.check_output(list(map(str, command)), text=True, **options)


@pytest.fixture(scope="module")
def wheel(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("dist")
    run("make", "dist-wheel", f"PROGRAM={os.environ['BRAID']}", f"DIST={folder}", cwd=ROOT)
    (wheel,) = folder.glob("*.whl")
    return wheel


def test_pip_installs_a_braid_that_serves(wheel: Path, tmp_path: Path) -> None:
    run(sys.executable, "-m", "venv", tmp_path / "venv")
    programs = tmp_path / "venv/bin"
    empty = {"PATH": str(programs), "HOME": str(tmp_path), "PIP_CONFIG_FILE": os.devnull}
    run("pip", "install", "--no-index", "--disable-pip-version-check", wheel, env=empty)
    assert run("braid", "--version", env=empty) == f"braid {VERSION}\n"

    with Cluster(str(programs / "braid")) as cluster:
        cluster.variables = dict(empty)
        server = cluster.up()
        login = empty | server.first_key().variables() | {"BRAID_ENDPOINT": server.endpoint}
        run("braid", "repo", "create", "first", env=login)
        assert "first" in run("braid", "repo", "list", env=login)
        assert server.stop() == 0

    run("pip", "uninstall", "--yes", "braid-bin", env=empty)
    assert not (programs / "braid").exists()


def test_the_tag_names_the_newest_glibc_that_the_binary_needs(wheel: Path) -> None:
    symbols = run("objdump", "--dynamic-syms", os.environ["BRAID"])
    minor = max(map(int, re.findall(r"GLIBC_2\.(\d+)", symbols)))
    tag = f"py3-none-manylinux_2_{minor}_{platform.machine()}"
    assert wheel.name == f"braid_bin-{VERSION}-{tag}.whl"
    assert f"Tag: {tag}\n" in ZipFile(wheel).read(f"{INFO}/WHEEL").decode()


def test_it_has_licences_and_checksums(wheel: Path) -> None:
    run("sha256sum", "--check", f"{wheel.name}.sha256", cwd=wheel.parent)
    with ZipFile(wheel) as archive:
        files = {name: archive.read(name) for name in archive.namelist()}
    assert files[f"{INFO}/licenses/LICENSE"] == (ROOT / "LICENSE").read_bytes()
    assert b"\ntokio v" in files[f"{INFO}/licenses/THIRD-PARTY-LICENSES"]
    *rows, last = csv.reader(files.pop(f"{INFO}/RECORD").decode().splitlines())
    assert last == [f"{INFO}/RECORD", "", ""]
    assert rows == [
        [name, "sha256=" + base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode()[:-1], str(len(data))]
        for name, data in files.items()
    ]


def headers(machine: str = "AArch64", library: str = "libc.so.6", versions: str = "") -> str:
    needs = "".join(f"  0x0010:   Name: {name}  Flags: none  Version: 2\n" for name in versions.split())
    return f"  Machine:   {machine}\n 0x01 (NEEDED)   Shared library: [{library}]\n{needs}"


def test_versions_are_compared_as_numbers() -> None:
    assert platform_tag(headers(versions="GLIBC_2.9 GLIBC_2.28 GLIBC_2.3.4 GCC_4.2.0")) == "manylinux_2_28_aarch64"
    assert platform_tag(headers(versions="GLIBC_2.9")) == "manylinux_2_17_aarch64"


@pytest.mark.parametrize(
    "need",
    [
        {"machine": "RISC-V"},
        {"library": "libssl.so.3"},
        {"library": "libc.musl-aarch64.so.1"},
        {"versions": "GLIBC_ABI_DT_RELR"},
        {"versions": "GCC_12.0.0"},
    ],
)
def test_a_program_that_needs_more_than_a_tag_says_is_refused(need: dict[str, str]) -> None:
    with pytest.raises(SystemExit, match=re.escape(*need.values())):
        platform_tag(headers(**need))
