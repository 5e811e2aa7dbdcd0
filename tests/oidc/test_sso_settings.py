"""The key `oidc` of lgraph.json."""

import json
import urllib.request

import pytest
from harness import Server
from identity_provider import UNAUTHORIZED, UNAVAILABLE, failure, http_url, whoami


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
        ("token_type", "refresh_token"),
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
