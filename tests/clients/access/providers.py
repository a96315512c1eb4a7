"""Mocks of OIDC providers on loopback. Each has the habits that docs/internals/testing.md lists for it."""

import base64
import hashlib
import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

from cryptography.hazmat.primitives.asymmetric import padding, rsa
from cryptography.hazmat.primitives.hashes import SHA256

Json = dict[str, Any]
Form = dict[str, str]

SECRET = "the-secret-of-the-client"


def encoded(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class OAuthError(Exception):
    def __init__(self, error: str, description: str, status: int = 400) -> None:
        self.status, self.body = status, {"error": error, "error_description": description}


class Provider:
    """An issuer at which `person` is always signed in. Only the UserInfo endpoint adds `info` to those claims."""

    # The secret of each client, or None for a public one.
    clients: dict[str, str | None] = {"braid": SECRET}
    person: Json = {"sub": "1"}
    info: Json = {}
    job: Json = {"sub": "job", "aud": "braid"}
    publishes_pkce = True
    pending_status = 400
    # If it is set, the issuer refuses all flows with this description.
    objection = ""

    def __init__(self) -> None:
        self.key = rsa.generate_private_key(65537, 2048)
        self.flows: dict[str, Form] = {}
        provider = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                url = urlsplit(self.path)
                body = self.rfile.read(int(self.headers["Content-Length"] or 0)).decode()
                try:
                    status = 200
                    answer = provider.answer(
                        url.path, dict(parse_qsl(body or url.query)), self.headers["Authorization"]
                    )
                except OAuthError as error:
                    status, answer = error.status, error.body
                text = json.dumps(answer).encode()
                self.send_response(302 if "location" in answer else status)
                if "location" in answer:
                    self.send_header("Location", answer["location"])
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            do_POST = do_GET

            def log_message(self, *_: object) -> None:
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = self.iss = f"http://127.0.0.1:{self.server.server_port}"

    def __enter__(self) -> Provider:
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.server.shutdown()
        self.server.server_close()

    def token(self, **claims: Any) -> str:
        """Returns the token of a job, with these claims changed."""
        return self.sign(self.job | claims)

    def sign(self, claims: Json) -> str:
        now = int(time.time())
        parts = [{"alg": "RS256", "kid": "one", "typ": "JWT"}, {"iss": self.iss, "iat": now, "exp": now + 600} | claims]
        text = ".".join(encoded(json.dumps(part).encode()) for part in parts)
        return f"{text}.{encoded(self.key.sign(text.encode(), padding.PKCS1v15(), SHA256()))}"

    def answer(self, path: str, form: Form, authorization: str | None) -> Json:
        match path:
            case "/keys":
                modulus = self.key.public_key().public_numbers().n.to_bytes(256, "big")
                return {"keys": [{"kty": "RSA", "kid": "one", "use": "sig", "e": "AQAB", "n": encoded(modulus)}]}
            case "/authorization":
                return self.authorize(form)
            case "/device_authorization":
                return self.start_device_flow(form, authorization)
            case "/token":
                return self.redeem(form, authorization)
            case "/userinfo" if authorization == "Bearer for-userinfo":
                return self.person | self.info
            case "/.well-known/openid-configuration":
                return self.discovery()
        raise OAuthError("invalid_token", "there is no such path or token", 401)

    def discovery(self) -> Json:
        endpoints = ["authorization", "device_authorization", "token", "userinfo"]
        return {
            "issuer": self.url,
            "jwks_uri": f"{self.url}/keys",
            "token_endpoint_auth_methods_supported": ["client_secret_basic", "client_secret_post"],
            **{f"{name}_endpoint": f"{self.url}/{name}" for name in endpoints},
            **({"code_challenge_methods_supported": ["S256"]} if self.publishes_pkce else {}),
        }

    def client(self, form: Form, authorization: str | None, is_device: bool) -> str:
        """Returns the client that a request authenticates."""
        name, secret = form.get("client_id", ""), form.get("client_secret")
        if authorization:
            name, secret = base64.b64decode(authorization.split()[1]).decode().split(":")
        if name not in self.clients or secret != self.secret_of(name, is_device):
            raise OAuthError("invalid_client", "the client or its secret is wrong", 401)
        return name

    def secret_of(self, client: str, is_device: bool) -> str | None:
        return self.clients[client]

    def begin(self, client: str, form: Form, is_device: bool) -> str:
        """Returns the code of a new flow."""
        if self.objection:
            raise OAuthError("access_denied", self.objection)
        code = f"code.{len(self.flows)}"
        self.flows[code] = form | {"client_id": client}
        return code

    def authorize(self, form: Form) -> Json:
        try:
            result = {"code": self.begin(form["client_id"], form, False)}
        except OAuthError as error:
            result = error.body
        return {"location": f"{form['redirect_uri']}?{urlencode(result | {'state': form['state']})}"}

    def start_device_flow(self, form: Form, authorization: str | None) -> Json:
        code = self.begin(self.client(form, authorization, True), form, True)
        return {"device_code": code, "user_code": "CODE", "verification_uri": self.url, "expires_in": 60, "interval": 1}

    def redeem(self, form: Form, authorization: str | None) -> Json:
        is_device = "device_code" in form
        client, flow = (
            self.client(form, authorization, is_device),
            self.flows.get(form.get("device_code") or form["code"]),
        )
        proof = form.get("code_verifier") and encoded(hashlib.sha256(form["code_verifier"].encode()).digest())
        if not flow or flow["client_id"] != client or flow.get("code_challenge") != proof:
            raise OAuthError("invalid_grant", "the code, its client or its verifier is wrong")
        if is_device and "polled" not in flow:
            flow["polled"] = "once"
            raise OAuthError("authorization_pending", "the user has not finished", self.pending_status)
        nonce = {"nonce": flow["nonce"]} if "nonce" in flow else {}
        return {
            "id_token": self.sign({"aud": client, "azp": client} | self.person | nonce),
            "access_token": "for-userinfo",
        }


class Keycloak(Provider):
    person = {"sub": "f81d4fae", "preferred_username": "ada", "groups": ["/teams/ml"]}
    job = {
        "sub": "7dec11d0",
        "aud": ["braid-jobs", "account"],
        "azp": "etl",
        "preferred_username": "service-account-etl",
    }

    def begin(self, client: str, form: Form, is_device: bool) -> str:
        if form.get("code_challenge_method") != "S256":
            raise OAuthError("invalid_request", "this client needs PKCE")
        return super().begin(client, form, is_device)


class Entra(Provider):
    clients = {"APPLICATION": SECRET}
    person = {
        "sub": "pairwise",
        "preferred_username": "ada@example.com",
        "groups": ["5f0c9b1e-7d52-4a36-9c1b-2e8f6a4d7b90"],
    }
    job = {"sub": "0b9e5c44", "aud": "APPLICATION", "azp": "JOB", "roles": ["job"]}
    publishes_pkce = False

    def secret_of(self, client: str, is_device: bool) -> str | None:
        return None if is_device else SECRET


class Okta(Provider):
    clients = {"WEB": SECRET, "NATIVE": None}
    person = {"sub": "00u1"}
    info = {"email": "ada@example.com", "email_verified": True, "groups": ["Everyone", "ML Team"]}
    job = {"sub": "JOB", "aud": "api://default", "cid": "JOB"}

    def client(self, form: Form, authorization: str | None, is_device: bool) -> str:
        if authorization and "client_id" in form:
            raise OAuthError("invalid_request", "the client is named twice", 401)
        return super().client(form, authorization, is_device)


class Google(Provider):
    clients = {"WEB": SECRET, "DEVICE": SECRET}
    person = {"sub": "1101", "email": "ada@example.com", "email_verified": True, "hd": "example.com"}
    job = {"sub": "JOB", "aud": "braid-jobs", "azp": "JOB"}
    pending_status = 428

    def __init__(self) -> None:
        super().__init__()
        self.iss = self.url.removeprefix("http://")

    def begin(self, client: str, form: Form, is_device: bool) -> str:
        if is_device != (client == "DEVICE"):
            raise OAuthError("invalid_client", "the client is of the wrong type", 401)
        return super().begin(client, form, is_device)

    def start_device_flow(self, form: Form, authorization: str | None) -> Json:
        if "client_id" not in form:
            raise OAuthError("invalid_request", "client_id is missing")
        begun = super().start_device_flow(form, authorization)
        begun["verification_url"] = begun.pop("verification_uri")
        return begun
