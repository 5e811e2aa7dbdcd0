"""Tests which tokens are accepted (docs/secure/single-sign-on.md). Invalid tokens use the provider's keys or foreign
keys."""

import hmac
import json
import time

import pytest
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from harness import Server, wait_for
from identity_provider import EXPIRED, UNAUTHORIZED, UNAVAILABLE, Key, encoded, failure, post, run, whoami

pytestmark = pytest.mark.sanitized

ANN = ("corp:ann", ["PUBLIC", "admin"])


def assert_refused(server, token, code=UNAUTHORIZED):
    assert failure(server, token).code == code
    status, body = post(server, token, "RETURN 1")
    assert (status, body["errors"][0]["code"]) == (401, code)


@pytest.mark.parametrize("alg", ["RS256", "PS256", "ES256"])
def test_each_algorithm_is_taken(server, provider, alg):
    assert whoami(server, provider.token("admins", alg=alg)) == ANN
    assert whoami(server, provider.keys[alg == "ES256"].sign(provider.claims(), alg)) == ANN


RIGHT_CLAIMS = {
    "one of several audiences": lambda now: {"aud": ["other", "graft"]},
    "a provider whose clock is ahead": lambda now: {"nbf": now + 30, "iat": now + 30},
    "a fraction of a second": lambda now: {"exp": now + 600.5},
    "a distant end": lambda now: {"exp": 2**62},
    "one group as text": lambda now: {"groups": "admins"},
    "Cognito's client instead of an audience": lambda now: {"aud": None, "client_id": "graft", "token_use": "access"},
    "an unverified address that is not the user's name": lambda now: {"email": "a@b.example", "email_verified": False},
    "almost 32 KiB": lambda now: {"padding": "x" * 24_100},
    "hundreds of groups": lambda now: {"groups": [f"group number {i}" for i in range(300)] + ["admins"]},
}


@pytest.mark.parametrize("case", RIGHT_CLAIMS)
def test_claims_as_providers_write_them(server, provider, case):
    token = provider.keys[0].sign(provider.claims(**RIGHT_CLAIMS[case](int(time.time()))))
    assert whoami(server, token) == ANN
    assert post(server, token, "RETURN 1")[0] == 202


WRONG_CLAIMS = {
    "another issuer": lambda good: {"iss": good["iss"] + "/other"},
    "a part of the issuer": lambda good: {"iss": good["iss"][:-1]},
    "no issuer": lambda good: {"iss": None},
    "a list of issuers": lambda good: {"iss": [good["iss"]]},
    "another audience": lambda good: {"aud": "graft2"},
    "other audiences": lambda good: {"aud": ["a", "Graft", 1]},
    "an empty list of audiences": lambda good: {"aud": []},
    "no audience": lambda good: {"aud": None},
    "another client": lambda good: {"aud": None, "client_id": "other"},
    "the client, but another audience": lambda good: {"aud": "other", "client_id": "graft"},
    "a logout token": lambda good: {"events": {"http://schemas.openid.net/event/backchannel-logout": {}}},
    "Keycloak's refresh token": lambda good: {"typ": "Refresh"},
    "more than 32 KiB": lambda good: {"padding": "x" * 25_000},
    "no end": lambda good: {"exp": None},
    "an end as text": lambda good: {"exp": str(good["exp"])},
    "not yet valid": lambda good: {"nbf": good["exp"] - 100},
    "a start as text": lambda good: {"nbf": "tomorrow"},
    "no user": lambda good: {"sub": None},
    "an empty user": lambda good: {"sub": ""},
    "a user that is no text": lambda good: {"sub": {"name": "ann"}},
}


@pytest.mark.parametrize("case", WRONG_CLAIMS)
def test_a_wrong_claim_is_refused(server, provider, case):
    assert_refused(server, provider.keys[0].sign(provider.claims(**WRONG_CLAIMS[case](provider.claims()))))


def test_only_a_genuine_token_is_told_that_it_has_expired(server, provider):
    for end in (int(time.time()) - 1, 0):
        assert_refused(server, provider.keys[0].sign(provider.claims(exp=end)), EXPIRED)
    assert_refused(server, Key("first").sign(provider.claims(exp=1)))


@pytest.mark.parametrize("alg", ["RS384", "RS512", "PS384", "PS512"])
def test_other_algorithms_are_refused(server, provider, alg):
    assert_refused(server, provider.keys[0].sign(provider.claims(), alg))


def test_a_token_needs_a_private_key(server, provider):
    public = provider.keys[0].private.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo)
    for alg in ("none", "None", "HS256", "RS256", None):
        text = f"{encoded({'alg': alg, 'kid': 'first'})}.{encoded(provider.claims())}"
        assert_refused(server, f"{text}.")
        assert_refused(server, f"{text}.{encoded(hmac.digest(public, text.encode(), 'sha256'))}")


def test_a_wrong_signature_is_refused(server, provider):
    header, claims, signature = provider.token("readers").split(".")
    elliptic = provider.token("readers", alg="ES256").rsplit(".", 1)[0]
    for token in (
        f"{header}.{encoded(provider.claims())}.{signature}",
        f"{header}.{claims}.{signature[:-4]}",
        f"{elliptic}.{encoded(bytes(64))}",
        f"{elliptic}.{signature}",
        f"{elliptic}.AA",
        provider.token("readers", alg="ES256") + "A",
        Key("first").sign(provider.claims()),
        Key("unknown").sign(provider.claims()),
        Key("elliptic", elliptic=True).sign(provider.claims(), "ES256"),
        provider.keys[0].sign(provider.claims(), "ES256"),
        provider.keys[0].sign(provider.claims(), kid="elliptic"),
        provider.keys[0].sign(provider.claims(), crit=["unknown"], unknown=1),
    ):
        assert_refused(server, token)


def test_keys_and_addresses_in_a_token_are_ignored(server, provider, own_provider):
    key, address = own_provider.keys[0], f"{own_provider.issuer}/jwks"
    assert_refused(server, key.sign(provider.claims(), jwk=key.jwk()))
    assert_refused(server, key.sign(provider.claims(), jku=address, x5u=address))
    assert_refused(server, own_provider.token("admins"))
    assert own_provider.key_requests() == 0


def test_malformed_tokens_are_refused(server, provider):
    good = provider.token("admins")
    header, claims, signature = good.split(".")
    wrong_parts = [
        encoded(part) for part in (b"{", b"\xff", [], None, 1, b"[" * 3000, {"alg": 1, "kid": [], "iss": {}})
    ]
    for token in (
        *["a", ".", "..", "a.b.c", "!.!.!", f"{header}.{claims}", f"{good}.", f"{good}.a.b", f"Bearer {good}"],
        *[f"{part}.{claims}.{signature}" for part in wrong_parts],
        *[f"{header}.{part}.{signature}" for part in wrong_parts],
        provider.keys[0].sign(b"no JSON"),
    ):
        assert_refused(server, token)
    for token in ("", "é.é.é", f"{good}\0more", "a" * 50000):  # no HTTP header takes these
        assert failure(server, token).code == UNAUTHORIZED
    assert whoami(server, good) == ANN


def test_only_canonical_base64url_is_taken(server, provider):
    good = provider.token("admins")
    for part in ("A=", "A", "=", "====", "AA=A", "A===", "+/+/"):
        for position in range(3):
            for parts in (good.split("."), ["", "", ""]):
                parts[position] = part
                assert_refused(server, ".".join(parts))
    # A lenient decoder reads the right signature from each of these.
    for token in (good + "==", good[:-1] + chr(ord(good[-1]) + 1), f"{good[:-8]} {good[-8:]}"):
        assert_refused(server, token)
    assert whoami(server, good) == ANN


def test_only_unambiguous_json_is_taken(server, provider):
    good = json.dumps(provider.claims())
    deep = "[" * 40 + "]" * 40
    for text in (
        '{"sub": "bob", ' + good[1:],
        good + "\0more",
        good + "{}",
        "\ufeff" + good,
        f'{{"a": {deep}, {good[1:]}',
    ):
        assert_refused(server, provider.keys[0].sign(text.encode()))
    assert whoami(server, provider.keys[0].sign(f" {good}\n".encode())) == ANN


def test_only_types_for_logins_are_taken(server, provider):
    for kind in ("JWT", "jwt", "at+jwt", "application/AT+JWT"):
        assert whoami(server, provider.keys[0].sign(provider.claims(), typ=kind)) == ANN
    for kind in ("logout+jwt", "application/secevent+jwt", "dpop+jwt", "token-introspection+jwt", "", 1, ["JWT"]):
        assert_refused(server, provider.keys[0].sign(provider.claims(), typ=kind))


def test_the_log_says_why_a_user_has_no_groups(server, provider):
    overage = provider.claims(sub="busy", groups=None, _claim_names={"groups": "src1"})
    assert whoami(server, provider.keys[0].sign(overage)) == ("corp:busy", ["PUBLIC"])
    wait_for(lambda: "corp:busy gets no role: the provider left out" in server.console(), "a warning")
    assert whoami(server, provider.keys[0].sign(provider.claims(sub="new", groups=None))) == ("corp:new", ["PUBLIC"])
    wait_for(lambda: "corp:new gets no role: the token has no claim 'groups'" in server.console(), "a warning")


def test_a_server_without_a_provider_refuses_tokens(provider):
    with Server.standalone() as plain:
        assert_refused(plain.wait_serving(), provider.token("admins"))


def test_keys_rotate(own_provider):
    with Server.standalone(oidc=[own_provider.settings()]) as server:
        old = own_provider.token("admins")
        assert whoami(server.wait_serving(), old) == ANN
        own_provider.stop()
        own_provider.keys = [Key("second")]
        new = own_provider.start().token("admins")
        assert wait_for(lambda: whoami(server, new), "the new key is taken", interval=0.2) == ANN
        assert_refused(server, old)
        # Each of the attempts had an unknown key.
        assert own_provider.key_requests() < 6


def test_keys_are_kept_through_an_outage(own_provider):
    with Server.standalone(oidc=[own_provider.settings()]) as server:
        first, second = own_provider.token("admins"), own_provider.token("readers", sub="bob", alg="ES256")
        assert whoami(server.wait_serving(), first) == ANN
        own_provider.stop()
        assert_refused(server, Key("unknown").sign(own_provider.claims()))
        assert whoami(server, second) == ("corp:bob", ["PUBLIC", "reader"])


@pytest.mark.slow
@pytest.mark.waits
def test_a_fetch_that_fails_keeps_the_keys(own_provider):
    with Server.standalone(oidc=[own_provider.settings()]) as server:
        token, unknown = own_provider.token("admins"), Key("unknown").sign(own_provider.claims())
        assert whoami(server.wait_serving(), token) == ANN
        own_provider.stop()
        before = len(server.console())

        def has_tried():
            failure(server, unknown)
            return own_provider.issuer in server.console()[before:]

        wait_for(has_tried, "a warning that names the provider", interval=0.5)
        assert whoami(server, token) == ANN


@pytest.mark.slow
@pytest.mark.waits
def test_a_server_starts_during_an_outage(own_provider):
    token = own_provider.token("admins")
    own_provider.stop()
    with Server.standalone(oidc=[own_provider.settings()]) as server:
        assert failure(server.wait_serving(), token).code == UNAVAILABLE
        assert server.query("RETURN 1 AS one") == [{"one": 1}]
        own_provider.start()
        assert wait_for(lambda: run(server, token, "RETURN 1"), "the keys are fetched", interval=0.2) == [[1]]
