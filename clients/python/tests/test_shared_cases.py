"""The cases that the Rust client and the command line must pass too."""

import base64
import json
import math
import warnings
from contextlib import suppress
from email.utils import formatdate
from pathlib import Path

import grpc
import pytest
from lakes import files_in, stage

import braid
from braid import _credentials
from braid._check import Check
from braid._integrity import Origin, Verdict, judge
from braid._retries import Retries
from braid._rpc import Rpc
from braid._store import StaleUrlError, Tag
from braid.v1 import object_pb2

CASES = json.loads((Path(__file__).parents[2] / "shared-cases.json").read_text("utf-8"))


READ = {"about"}


def for_each_case(kind):
    READ.add(kind)
    return pytest.mark.parametrize("case", CASES[kind], ids=lambda case: case["name"])


def lay_out(case, folder):
    """Writes a case's files, and returns the case for that folder."""
    case = json.loads(json.dumps(case).replace("$FOLDER", str(folder)))
    empty = dict.fromkeys(case.get("kept", []) + case.get("ignored", []), "")
    for path, content in (empty | case.get("files", {})).items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(content.encode() if isinstance(content, str) else bytes.fromhex(content["hex"]))
    for path, target in case.get("links", {}).items():
        (folder / path).symlink_to(target)
    return case


def test_every_section_is_read():
    assert set(CASES) == READ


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
    certificate = (case["certificate"],) * 2 if "certificate" in case else None
    assert settings.credentials.load_proof() == _credentials.Proof(key or token or None, certificate)


class Refusal(grpc.RpcError):
    def code(self):
        return grpc.StatusCode.UNAUTHENTICATED

    def details(self):
        return "the token has expired"

    def trailing_metadata(self):
        return ()


@for_each_case("credential_files")
def test_files_are_followed_as_in_all_clients(case, tmp_path, monkeypatch):
    file, config, sent = tmp_path / "secret", tmp_path / "config.toml", []

    def answer(rpc, endpoint, proof, request, headers):
        scheme, secret = proof.authorization.split()
        sent.append(base64.b64decode(secret).decode() if scheme == "Basic" else secret)
        if 1 < len(sent) <= 1 + case["refusals"]:
            raise Refusal
        return b""

    monkeypatch.setattr(Rpc, "_call_once", answer)
    monkeypatch.setattr(_credentials, "monotonic", lambda: 0)
    file.write_text("old")
    config.write_text(f"{'secret_access_key_file' if 'access_key_id' in case else 'token_file'} = '{file}'")
    client = braid.Client(access_key_id=case.get("access_key_id"), config=config, attempts=1)
    client.cancel_job("job")

    file.unlink()
    if case["content"] is not None:
        file.write_text(case["content"])
    monkeypatch.setattr(_credentials, "monotonic", lambda: case["milliseconds"] / 1000)
    failure = None
    try:
        client.cancel_job("job")
    except braid.BraidError as error:
        failure = error.code
    assert (sent[1:], failure) == (case["sent"], case.get("fails"))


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


@for_each_case("names")
def test_names_are_refused_as_in_all_clients(case, main):
    if "refused" in case:
        with pytest.raises(braid.InvalidArgumentError) as raised:
            main.write(case["path"], b"")
        assert case["refused"] in str(raised.value).removeprefix(repr(case["path"]))
    else:
        main.write(case["path"], b"")
    assert [found.path for found in main.objects()] == ([] if "refused" in case else [case["path"]])


@pytest.fixture(params=["client", "fsspec"])
def transfers(request, main, fs, root):
    """Functions that upload to `up/`, and that download a directory or an object."""
    if request.param == "client":
        return lambda local: main.upload(local, "up/"), main.download
    return (
        lambda local: fs.put(f"{local}/" if local.is_dir() else local, f"{root}/up/", recursive=True),
        lambda path, local: fs.get(f"{root}/{path}", local, recursive=True),
    )


def sent(main):
    return [found.path.removeprefix("up/") for found in main.objects("up/") if not found.path.endswith("/")]


@pytest.mark.filterwarnings("ignore:the (upload|download) ")
@for_each_case("own_files")
def test_own_files_are_no_data_as_in_all_clients(case, main, transfers, tmp_path):
    case, (upload, download) = lay_out(case, tmp_path), transfers
    local, before = tmp_path / case.get("root", ""), files_in(tmp_path)
    stage(main, [f"down/{path}" for path in case.get("written", ["z"]) + case.get("spared", [])], b"new")
    if "refused" in case:
        for transfer in (lambda: upload(local), lambda: download("down/" if local.is_dir() else "down/z", local)):
            with pytest.raises(braid.InvalidArgumentError, match=case["refused"]):
                transfer()
        assert (sent(main), files_in(tmp_path)) == ([], before)
        return
    upload(local)
    assert sent(main) == case["sent"]
    with suppress(braid.InvalidArgumentError):
        download("down/", local)
    written = [str((local / path).relative_to(tmp_path)) for path in case.get("written", ["z"])]
    assert files_in(tmp_path) == before | dict.fromkeys(written, b"new")


@pytest.mark.filterwarnings("ignore:the upload ")
@for_each_case("held_back")
def test_files_are_held_back_as_in_all_clients(case, main, transfers, tmp_path):
    case, (upload, download) = lay_out(case, tmp_path), transfers
    local = tmp_path / case.get("root", "")
    if "refused" in case:
        with pytest.raises(braid.InvalidArgumentError, match=case["refused"]):
            upload(local)
        return
    if "downloaded" in case:
        for path, content in case["downloaded"].items():
            main.write(f"down/{path}", content)
        download("down/", local)
        lists = {path: data for path, data in files_in(local).items() if path.endswith(".braid-held-back")}
        lines = {path: [line for line in data.splitlines() if line[:1] != b"#"] for path, data in lists.items()}
        assert {path: list(map(json.loads, each)) for path, each in lines.items()} == case.get("held", {})
    upload(local)
    assert sent(main) == case["sent"]


@for_each_case("verification")
def test_data_is_verified_as_in_all_clients(case):
    address, checksum = case.get("address", "s3://lake/a"), case["checksum"]
    entry = object_pb2.Object(physical_address=address, size=9, checksum=checksum, mtime={"seconds": 100})
    headers = case["headers"] | ({"last-modified": formatdate(case["written"])} if "written" in case else {})
    tag = Tag.of(headers, address, checksum)
    origin = Origin(not case.get("is_import"), case.get("copied_until", -math.inf), case.get("store_etag", ""))
    verdict = judge(entry, tag, lambda: origin)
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
