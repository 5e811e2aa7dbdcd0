import pytest
from harness import PROGRAM, Cluster, Server, tls_keys


@pytest.fixture(scope="session", autouse=True)
def program():
    assert PROGRAM.exists(), f"{PROGRAM} is not built: run `make build`"


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path) as c:
        yield c


@pytest.fixture
def standalone(tmp_path):
    with Server.standalone(tmp_path) as server:
        yield server.wait_serving()


@pytest.fixture(scope="session")
def certificate(tmp_path_factory):
    return tls_keys(tmp_path_factory.mktemp("tls"))
