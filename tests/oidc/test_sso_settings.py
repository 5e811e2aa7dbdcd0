"""The key `oidc` of lgraph.json."""

import json
import urllib.request

import pytest
from harness import Server
from identity_provider import UNAUTHORIZED, UNAVAILABLE, failure, http_url, whoami

pytestmark = pytest.mark.sanitized


def test_two_providers_keep_their_users_keys_and_mappings(provider, own_provider):
    partner = own_provider.settings(
        name="partner",
        audience=["other", "graft"],
        jwks_uri=f"{own_provider.issuer}/jwks",
        claims={"username": "email", "groups": "realm.roles"},
        group_to_role_mapping="staff=reader,editor; boss=architect",
    )
    with Server.standalone(oidc=[provider.settings(**{"claims.username": "login"}), partner]) as server:
        assert whoami(server.wait_serving(), provider.token("admins", login="a")) == ("corp:a", ["PUBLIC", "admin"])
        token = own_provider.token("boss", email="zoë@example.com", realm={"roles": ["staff", "admins"]})
        assert whoami(server, token) == ("partner:zoë@example.com", ["PUBLIC", "editor", "reader"])
        assert failure(server, own_provider.token("boss")).code == UNAUTHORIZED
        assert failure(server, own_provider.keys[0].sign(provider.claims(login="a"))).code == UNAUTHORIZED
    assert "well-known" not in own_provider.output()


@pytest.mark.parametrize(
    "claim, flag",
    [
        ("email", "email_verified"),
        ("https://example.com/email", "email_verified"),
        ("phone_number", "phone_number_verified"),
    ],
)
def test_an_unverified_address_is_no_user_name(provider, claim, flag):
    with Server.standalone(oidc=[provider.settings(claims={"username": claim})]) as server:
        server.wait_serving()
        for verified in ({}, {flag: True}, {flag: "true"}):
            assert whoami(server, provider.token(**{claim: "a"}, **verified))[0] == "corp:a"
        for value in (False, "false", None, 0, 1):
            assert "has not verified" in failure(server, provider.token(**{claim: "a", flag: value})).message


def test_an_unverified_address_gives_no_role(provider):
    settings = provider.settings(claims={"groups": "email"}, group_to_role_mapping={"a@example.com": "admin"})
    with Server.standalone(oidc=[settings]) as server:
        server.wait_serving()
        assert whoami(server, provider.token(email="a@example.com", email_verified=True))[1] == ["PUBLIC", "admin"]
        assert whoami(server, provider.token(email="a@example.com", email_verified=False))[1] == ["PUBLIC"]


def test_a_provider_can_demand_a_role_and_claims(provider):
    required = {"hd": ["example.com", "example.org"], "staff.active": True}
    good = {"hd": "example.org", "staff": {"active": True}}
    with Server.standalone(oidc=[provider.settings(require_role=True, required_claims=required)]) as server:
        assert whoami(server.wait_serving(), provider.token("readers", **good))[1] == ["PUBLIC", "reader"]
        assert "require_role" in failure(server, provider.token("strangers", **good)).message
        for wrong in ({"hd": None}, {"hd": "example.net"}, {"hd_verified": False}, {"staff": {"active": False}}):
            error = failure(server, provider.token("readers", **good | wrong))
            assert error.code == UNAUTHORIZED and "required_claims" in error.message


def test_scopes_are_separated_by_spaces(provider):
    required = {"scp": "login", "scope": ["graph", "all of it"], "team": "red"}
    good = {"scp": "login read", "scope": "openid graph", "team": "red"}
    with Server.standalone(oidc=[provider.settings(required_claims=required)]) as server:
        for right in ({}, {"scp": ["read", "login"]}, {"scope": "all of it"}):
            assert whoami(server.wait_serving(), provider.token("readers", **good | right))[1] == ["PUBLIC", "reader"]
        for wrong in ({"scp": "logins read"}, {"scope": "all"}, {"team": "not red"}):
            assert "required_claims" in failure(server, provider.token("readers", **good | wrong)).message


def test_the_names_in_a_path_may_contain_dots(provider):
    claims = {"username": "kubernetes.io.pod.name", "groups": "resource_access.graft.example.com.roles"}
    access = {"graft": {"roles": ["admins"]}, "graft.example.com": {"roles": ["readers"]}}
    token = provider.token(resource_access=access, **{"kubernetes.io": {"pod": {"name": "shop"}}})
    with Server.standalone(oidc=[provider.settings(claims=claims)]) as server:
        assert whoami(server.wait_serving(), token) == ("corp:shop", ["PUBLIC", "reader"])


def test_parameters_for_the_page_in_neo4js_form(provider):
    params = "client_id=page; response_type=code; scope=openid email; audience=urn:a=b"
    with Server.standalone(oidc=[provider.settings(params=params, token_params="client_secret=s")]) as server:
        request = urllib.request.Request(http_url(server.wait_serving()), headers={"Accept": "application/json"})
        with urllib.request.urlopen(request) as answer:
            (offered,) = json.load(answer)["auth_config"]["oidc_providers"]
    assert offered["params"] == dict(part.split("=", 1) for part in params.split("; "))
    assert offered["token_params"] == {"client_secret": "s"}


def test_the_discovery_document_must_be_the_issuers(provider):
    discovery, issuer = f"{provider.issuer}/.well-known/openid-configuration", f"{provider.issuer}/other"
    with Server.standalone(oidc=[provider.settings(issuer=issuer, well_known_discovery_uri=discovery)]) as server:
        assert failure(server.wait_serving(), provider.token(iss=issuer)).code == UNAVAILABLE
        assert "issuer" in server.console()


def test_the_page_learns_of_providers_with_a_client_id(provider):
    hidden = provider.settings(name="hidden", issuer=f"{provider.issuer}/hidden")
    with Server.standalone(oidc=[provider.settings(client_id="page", display_name="Our firm"), hidden]) as server:
        url = http_url(server.wait_serving())
        with urllib.request.urlopen(urllib.request.Request(url, headers={"Accept": "application/json"})) as answer:
            assert json.load(answer)["auth_config"]["oidc_providers"] == [
                {
                    "id": "corp",
                    "name": "Our firm",
                    "auth_flow": "pkce",
                    "well_known_discovery_uri": f"{provider.issuer}/.well-known/openid-configuration",
                    "params": {"client_id": "page", "response_type": "code", "scope": "openid"},
                    "config": {"token_type_authentication": "access_token"},
                }
            ]


def assert_refused(oidc, key):
    server = Server.standalone(oidc=oidc)
    with server:
        assert server.process.wait(30) > 0
        assert "oidc" in server.console() and key in server.console(), server.console()
        assert not (server.directory / "data").exists()


@pytest.mark.parametrize(
    "key, value",
    [
        *[(key, value) for key in ("name", "issuer", "audience") for value in (None, "", 1)],
        ("name", "a:b"),
        ("audience", []),
        ("audience", ["graft", 1]),
        ("audiences", "graft"),
        ("issuer", "no address"),
        ("claims", "sub"),
        ("claims", {"user": "sub"}),
        ("claims.username", ""),
        ("group_to_role_mapping", ["admin"]),
        ("group_to_role_mapping", {"a": 1}),
        ("group_to_role_mapping", "admins"),
        ("require_role", "yes"),
        ("required_claims", {"hd": []}),
        ("token_type", "refresh_token"),
        ("params", "audience"),
        ("params", {"response_type": "token"}),
        ("token_params", {"client_secret": 1}),
    ],
    ids=str,
)
def test_a_wrong_setting_is_named(provider, key, value):
    settings = provider.settings(**{key: value})
    assert_refused([{name: value for name, value in settings.items() if value is not None}], key)


@pytest.mark.parametrize("key", ["issuer", "jwks_uri", "well_known_discovery_uri", "token_endpoint"])
def test_only_loopback_may_do_without_tls(provider, key):
    # Not a loopback address, but it leads to no other machine.
    assert_refused([provider.settings(**{key: f"http://0.0.0.0:{provider.port}"})], key)


def test_a_wrong_list_is_named(provider):
    assert_refused("corp", "list")
    assert_refused([provider.settings(), provider.settings(issuer=f"{provider.issuer}/other")], "name")
