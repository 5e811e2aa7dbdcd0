import pytest
from harness import PROGRAM, SHELL, Cluster, Server, tls_keys


@pytest.fixture(scope="session", autouse=True)
def programs():
    for program in (PROGRAM, SHELL):
        assert program.exists(), f"{program} is not built: run `make build`"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """Also speaks TLS."""
    directory = tmp_path_factory.mktemp("server")
    with Server.standalone(directory, **tls_keys(directory)) as one:
        yield one.wait_serving()


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path) as c:
        yield c
