"""The cases that the Rust client and the command line must pass too."""

import base64
import json
import math
import warnings
from email.utils import formatdate
from pathlib import Path

import pytest

import braid
from braid._check import Check
from braid._integrity import Origin, Verdict, judge
from braid._retries import Retries
from braid._store import StaleUrlError, Tag
from braid.v1 import object_pb2

CASES = json.loads((Path(__file__).parents[2] / "shared-cases.json").read_text("utf-8"))


def for_each_case(kind):
    return pytest.mark.parametrize("case", CASES[kind], ids=lambda case: case["name"])


def lay_out(case, folder):
    """Writes a case's files, and returns the case for that folder."""
    case = json.loads(json.dumps(case).replace("$FOLDER", str(folder)))
    empty = dict.fromkeys(case.get("kept", []) + case.get("ignored", []), "")
    for path, content in (empty | case.get("files", {})).items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(content.encode() if isinstance(content, str) else bytes.fromhex(content["hex"]))
    return case


@for_each_case("settings")
def test_settings_are_found_as_in_all_clients(case, tmp_path, monkeypatch):
    case = lay_out(case, tmp_path)
    for name, value in (case.get("variables", {}) | {"XDG_CONFIG_HOME": str(tmp_path)}).items():
        monkeypatch.setenv(name, value)
    if "refused" in case:
        with pytest.raises(braid.InvalidArgumentError) as raised:
            braid.Client(**case.get("arguments", {}))
        message = str(raised.value).replace(str(tmp_path), "")
        assert case["refused"] in message and "hush" not in message
        return
    settings = braid.Client(**case.get("arguments", {}))._connection.settings
    key = "key" in case and "Basic " + base64.b64encode(case["key"].encode()).decode()
    token = "token" in case and "Bearer " + case["token"]
    assert ",".join(settings.endpoints) == case.get("endpoints", "http://127.0.0.1:8001")
    assert (settings.authorization(), settings.client_cert) == (key or token or None, case.get("certificate"))


@for_each_case("ignores")
def test_files_are_ignored_as_in_all_clients(case, main, tmp_path):
    case = lay_out(case, tmp_path / "up")
    if "refused" in case:
        with pytest.raises(braid.InvalidArgumentError, match=case["refused"]):
            main.upload(tmp_path / "up")
        return
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "the upload includes")
        main.upload(tmp_path / "up")
    assert [found.path for found in main.objects() if not found.path.endswith("ignore")] == case["kept"]


@for_each_case("verification")
def test_data_is_verified_as_in_all_clients(case):
    address, checksum = case.get("address", "s3://lake/a"), case["checksum"]
    entry = object_pb2.Object(physical_address=address, size=9, checksum=checksum, mtime={"seconds": 100})
    headers = case["headers"] | ({"last-modified": formatdate(case["written"])} if "written" in case else {})
    tag = Tag.of(headers, address, checksum)
    verdict = judge(entry, tag, lambda: Origin(not case.get("is_import"), case.get("copied_until", -math.inf)))
    accepted = [] if verdict is Verdict.NEEDS_MD5 else ["range"]
    for name, data in [("data", b"123456789"), ("other data", b"123456780")]:
        check = Check(entry, headers, tag)
        check.update(data[:4])
        check.update(data[4:])
        accepted += [name] if check.passes(verdict) else []
    assert accepted == case["accepts"]


@for_each_case("renewals")
def test_urls_are_renewed_as_in_all_clients(case, monkeypatch):
    monkeypatch.setattr("time.sleep", lambda _: None)
    retries = Retries(case["attempts"])
    for _ in range(case["failures"]):
        retries.wait_after(braid.UnavailableError("lost", retryable=True))
    for _ in range(case["renewals"]):
        retries.allow_renewal(StaleUrlError("expired"))
    with pytest.raises(StaleUrlError):
        retries.allow_renewal(StaleUrlError("expired"))
