"""Helpers for the tests of single sign-on: npm's oidc-provider on loopback, its keys, and self-made tokens."""

import base64
import json
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request

import neo4j
import pytest
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, utils
from harness import ROOT, free_ports, wait_for

FOLDER = ROOT / "tests/oidc"
UNAUTHORIZED = "Neo.ClientError.Security.Unauthorized"
EXPIRED = "Neo.ClientError.Security.TokenExpired"
FORBIDDEN = "Neo.ClientError.Security.Forbidden"
UNAVAILABLE = "Neo.TransientError.General.DatabaseUnavailable"
SHORT_S = 3  # the life of a token whose end a test waits for


def encoded(data):
    """Base64 as in tokens. Anything but bytes is written as JSON first."""
    data = data if isinstance(data, bytes) else json.dumps(data).encode()
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def claims_of(token):
    return json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))


def wait_until_expired(token):
    end = claims_of(token)["exp"]
    wait_for(lambda: time.time() > end + 0.1, "the end of the token")


class Key:
    """A signing key: RSA, or P-256 if elliptic."""

    def __init__(self, kid, elliptic=False):
        self.kid, self.elliptic = kid, elliptic
        self.private = ec.generate_private_key(ec.SECP256R1()) if elliptic else rsa.generate_private_key(65537, 2048)

    def jwk(self, private=False):
        secret = self.private.private_numbers()
        public = secret.public_numbers
        if self.elliptic:
            kind, size = {"kty": "EC", "crv": "P-256"}, 32
            numbers, hidden = {"x": public.x, "y": public.y}, {"d": secret.private_value}
        else:
            kind, size = {"kty": "RSA"}, None
            numbers = {"n": public.n, "e": public.e}
            hidden = {
                "d": secret.d,
                "p": secret.p,
                "q": secret.q,
                "dp": secret.dmp1,
                "dq": secret.dmq1,
                "qi": secret.iqmp,
            }
        numbers |= hidden if private else {}
        texts = {name: encoded(n.to_bytes(size or (n.bit_length() + 7) // 8)) for name, n in numbers.items()}
        return {"kid": self.kid, "use": "sig", **kind, **texts}

    def signature(self, text, alg):
        digest = getattr(hashes, f"SHA{alg[2:]}")()
        if self.elliptic:
            r, s = utils.decode_dss_signature(self.private.sign(text.encode(), ec.ECDSA(digest)))
            return r.to_bytes(32) + s.to_bytes(32)
        scheme = padding.PSS(padding.MGF1(digest), digest.digest_size) if alg[0] == "P" else padding.PKCS1v15()
        return self.private.sign(text.encode(), scheme, digest)

    def sign(self, claims, alg="RS256", **header):
        text = f"{encoded({'alg': alg, 'kid': self.kid, **header})}.{encoded(claims)}"
        return f"{text}.{encoded(self.signature(text, alg))}"


class Provider:
    def __init__(self, directory):
        self.directory = directory
        (self.port,) = free_ports("127.0.0.1", 1)
        self.issuer = f"http://127.0.0.1:{self.port}"
        self.keys = [Key("first"), Key("elliptic", elliptic=True)]
        self.process = None

    def start(self):
        settings = self.directory / "provider.json"
        settings.write_text(json.dumps({"port": self.port, "keys": [key.jwk(private=True) for key in self.keys]}))
        with open(self.directory / "provider.txt", "ab") as output:
            command = ["node", FOLDER / "provider.js", settings]
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=output, stderr=output)

        def answers():
            assert self.process.poll() is None, self.output()
            return self.token()

        wait_for(answers, "the provider answers", 60)
        return self

    def stop(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()

    def output(self):
        return (self.directory / "provider.txt").read_text()

    def key_requests(self):
        return self.output().splitlines().count("/jwks")

    def settings(self, **more):
        """An element of the key `oidc`."""
        mapping = {"admins": "admin", "readers": "reader", "writers": "publisher"}
        return {"name": "corp", "issuer": self.issuer, "audience": "graft", "group_to_role_mapping": mapping, **more}

    def token(self, *groups, seconds=600, alg="RS256", **claims):
        """From the provider's token endpoint; by default Ann's. The first key that fits signs it."""
        kid = next(key.kid for key in self.keys if key.elliptic == (alg == "ES256"))
        claims = json.dumps({"sub": "ann", "groups": groups, **claims})
        form = {"grant_type": "client_credentials", "claims": claims, "seconds": seconds, "alg": alg, "kid": kid}
        login = {"Authorization": "Basic " + base64.b64encode(b"tests:secret").decode()}
        request = urllib.request.Request(f"{self.issuer}/token", urllib.parse.urlencode(form).encode(), login)
        with urllib.request.urlopen(request, timeout=30) as answer:
            return json.load(answer)["access_token"]

    def claims(self, **changes):
        """Returns the claims of a valid token, for Key.sign. The value None removes a claim."""
        good = {"iss": self.issuer, "aud": "graft", "sub": "ann", "groups": ["admins"], "exp": int(time.time()) + 600}
        return {name: value for name, value in (good | changes).items() if value is not None}

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.stop()


def run(server, token, statement, **session_keys):
    """The rows of one auto-commit statement on a new connection."""
    with server.driver(auth=neo4j.bearer_auth(token)) as driver, driver.session(**session_keys) as session:
        return session.run(statement).values()


def whoami(server, token, **session_keys):
    ((user, roles),) = run(server, token, "SHOW CURRENT USER YIELD user, roles", **session_keys)
    return user, sorted(roles)


def failure(server, token, statement="RETURN 1", **session_keys):
    with pytest.raises(neo4j.exceptions.Neo4jError) as raised:
        run(server, token, statement, **session_keys)
    return raised.value


def http_url(server):
    return f"http://{server.host}:{server.config['port']}"


def post(server, token, statement=None, path="", scheme="Bearer"):
    """The status and the body of the Query API's answer."""
    headers = {"Authorization": f"{scheme} {token}", "Content-Type": "application/json"}
    body = json.dumps({"statement": statement} if statement else {}).encode()
    request = urllib.request.Request(f"{http_url(server)}/db/neo4j/query/v2{path}", body, headers)
    try:
        answer = urllib.request.urlopen(request, timeout=30)
    except urllib.error.HTTPError as refusal:
        answer = refusal
    with answer:
        return answer.status, json.load(answer)
