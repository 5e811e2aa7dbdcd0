import subprocess

import pytest
from harness import ROOT, Server
from identity_provider import FOLDER, Provider


@pytest.fixture(scope="session", autouse=True)
def packages():
    subprocess.run([ROOT / "scripts/npm-install", FOLDER], check=True)


@pytest.fixture(scope="module", autouse=True)
def environment():
    """Neither this machine's proxy nor a developer's login."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("no_proxy", "*")
        for name in ("GRAFT_TOKEN", "GRAFT_TOKEN_FILE", "GRAFT_USER"):
            patch.delenv(name, raising=False)
        yield


@pytest.fixture(scope="module")
def provider(tmp_path_factory):
    with Provider(tmp_path_factory.mktemp("provider")) as running:
        yield running


@pytest.fixture
def own_provider(tmp_path):
    """For a test that stops it, changes its keys or counts its requests."""
    with Provider(tmp_path) as running:
        yield running


@pytest.fixture(scope="module")
def server(provider):
    with Server.standalone(oidc=[provider.settings()]) as running:
        yield running.wait_serving()
