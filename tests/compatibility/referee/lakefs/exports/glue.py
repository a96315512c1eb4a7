"""moto's Glue on the loopback interface, behind a front that checks signatures and records requests."""

import io
import json
import re
import threading
from typing import Any

import boto3
from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from moto.glue.models import glue_backends
from moto.server import create_backend_app
from werkzeug import Request, Response
from werkzeug.serving import make_server

KEY, SECRET, REGION = "glue-key", "glue-secret", "eu-west-1"


def answer(status: int, document: object, **headers: str) -> Response:
    return Response(json.dumps(document), status, headers, content_type="application/x-amz-json-1.1")


def is_signed(request: Request) -> bool:
    """moto accepts any signature, so botocore computes the right one."""
    given = request.headers["Authorization"]
    headers = {name: request.headers[name] for name in re.findall("SignedHeaders=([^,]*)", given)[0].split(";")}
    signed = AWSRequest(request.method, request.url, headers, request.get_data())
    signed.context["timestamp"] = request.headers["X-Amz-Date"]
    signer = SigV4Auth(Credentials(KEY, SECRET), "glue", REGION)
    signature = signer.signature(signer.string_to_sign(signed, signer.canonical_request(signed)), signed)
    return f"Credential={signer.scope(signed)}," in given and given.endswith(f"Signature={signature}")


class Glue:
    """`requests` has each request as its operation and input. `answers` are given in order before moto is asked."""

    def __init__(self) -> None:
        self.requests: list[tuple[str, Any]] = []
        self.answers: list[Response] = []
        self._answered: dict[str, Response] = {}
        self._moto = create_backend_app("glue")
        self._server = make_server("127.0.0.1", 0, self._serve, threaded=True)
        self.address = f"127.0.0.1:{self._server.server_port}"
        self.url = f"http://{self.address}"
        self.client = f'local glue = require("aws").glue_client("{KEY}", "{SECRET}", "{REGION}", "{self.url}")\n'
        login = {"aws_access_key_id": KEY, "aws_secret_access_key": SECRET, "region_name": REGION}
        self.boto = boto3.client("glue", endpoint_url=self.url, **login)
        threading.Thread(target=self._server.serve_forever, args=[0.02]).start()

    def __enter__(self) -> Glue:
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()

    def reset(self) -> None:
        self.requests, self.answers = [], []
        for regions in list(glue_backends.values()):
            regions[REGION].reset()

    def _serve(self, environment: dict[str, Any], start: Any) -> Any:
        request = Request(environment)
        body = request.get_data()
        # AWS's SDK in lakeFS now and then repeats a call that was answered. Its id shows that it is the same call.
        call = request.headers.get("Amz-Sdk-Invocation-Id", "")
        response = self._answered.get(call) or self._answer(request, body)
        if call:
            self._answered[call] = response
        return response(environment, start)

    def _answer(self, request: Request, body: bytes) -> Response:
        self.requests.append((request.headers["X-Amz-Target"].removeprefix("AWSGlue."), json.loads(body)))
        if not is_signed(request):
            return answer(400, {"__type": "InvalidSignatureException", "message": "wrong"})
        if self.answers:
            return self.answers.pop(0)
        return Response.from_app(self._moto, request.environ | {"wsgi.input": io.BytesIO(body)}, buffered=True)
