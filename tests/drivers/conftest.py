import pytest
from harness import PROGRAM, Cluster, Server, tls_keys


@pytest.fixture(scope="session", autouse=True)
def program():
    assert PROGRAM.exists(), f"{PROGRAM} is not built: run `make build`"


@pytest.fixture(scope="session")
def certificate(tmp_path_factory):
    return tls_keys(tmp_path_factory.mktemp("tls"))


@pytest.fixture(scope="module")
def standalone(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("standalone")) as server:
        yield server.wait_serving()


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("cluster")) as c:
        yield c
