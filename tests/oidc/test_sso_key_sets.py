"""Which keys of a provider's key set are used, from an address and from a file."""

import functools
import http.server
import json
import threading
import time

import pytest
from cryptography.hazmat.primitives.asymmetric import ed25519, rsa
from harness import Server
from identity_provider import UNAUTHORIZED, Key, encoded, failure, whoami

pytestmark = pytest.mark.sanitized

CLAIMS = {"iss": "urn:issuer", "aud": "graft", "sub": "ann", "exp": time.time() + 86400}
ANN = ("corp:ann", ["PUBLIC"])


class EdwardsKey(Key):
    def __init__(self, kid):
        self.kid, self.private = kid, ed25519.Ed25519PrivateKey.generate()

    def jwk(self):
        point = self.private.public_key().public_bytes_raw()
        return {"kid": self.kid, "kty": "OKP", "crv": "Ed25519", "alg": "EdDSA", "x": encoded(point)}

    def signature(self, text, _alg):
        return self.private.sign(text.encode())


@pytest.fixture(scope="module")
def key():
    return Key("rsa")


@pytest.fixture(params=["jwks_uri", "jwks_file"])
def server_with(request, tmp_path):
    """Makes a server whose provider lists the given keys, in keys.json."""
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as site:
        threading.Thread(target=site.serve_forever, args=(0.05,), daemon=True).start()
        folder = tmp_path if request.param == "jwks_file" else f"http://127.0.0.1:{site.server_port}"
        settings = {"name": "corp", "issuer": "urn:issuer", "audience": "graft", request.param: f"{folder}/keys.json"}

        def make(*keys):
            (tmp_path / "keys.json").write_text(json.dumps({"keys": keys}))
            return Server.standalone(oidc=[settings])

        yield make
        site.shutdown()


@pytest.mark.parametrize(
    "text, withdraws",
    [('{"keys": []}', True), ('{"keys": [{"kty": "OKP", "crv": "Ed448"}]}', True), ('{"error": "busy"}', False)],
)
def test_any_key_set_replaces_the_last_one(server_with, key, tmp_path, text, withdraws):
    with server_with(key.jwk()) as server:
        assert whoami(server.wait_serving(), key.sign(CLAIMS)) == ANN
        (tmp_path / "keys.json").write_text(text)
        assert failure(server, key.sign(CLAIMS, kid="unknown")).code == UNAUTHORIZED  # the server reads the keys again
        if withdraws:
            assert failure(server, key.sign(CLAIMS)).code == UNAUTHORIZED
        else:
            assert whoami(server, key.sign(CLAIMS)) == ANN


def test_only_sound_signing_keys_are_used(server_with, key):
    edwards, elliptic, short = EdwardsKey("edwards"), Key("elliptic", elliptic=True), Key("short")
    short.private = rsa.generate_private_key(65537, 1024)
    faults = {"use": "enc", "key_ops": ["encrypt"], "alg": "PS256", "n": "A=", "e": 3}
    faulty = [key.jwk() | {"kid": field, field: value} for field, value in faults.items()]
    padded = key.jwk() | {"n": encoded(key.private.public_key().public_numbers().n.to_bytes(257)) + "="}
    with server_with(None, *faulty, short.jwk(), elliptic.jwk() | {"y": "AQ"}, padded, edwards.jwk()) as server:
        for token in (key.sign(CLAIMS), edwards.sign(CLAIMS, "EdDSA"), edwards.sign(CLAIMS, "Ed25519")):
            assert whoami(server.wait_serving(), token) == ANN
        for token in (
            *[key.sign(CLAIMS, kid=field) for field in faults],
            short.sign(CLAIMS),
            elliptic.sign(CLAIMS, "ES256"),
            edwards.sign(CLAIMS, "ES256"),
            EdwardsKey("edwards").sign(CLAIMS, "EdDSA"),
        ):
            assert failure(server, token).code == UNAUTHORIZED
