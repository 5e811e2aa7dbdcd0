import pytest
from harness import PROGRAM, Cluster, Server
from neo4j import ManagedTransaction


@pytest.fixture(scope="session", autouse=True)
def program():
    assert PROGRAM.exists(), f"{PROGRAM} is not built: run `make build`"


@pytest.fixture(autouse=True)
def no_rollback_on_a_released_connection(monkeypatch):
    """Avoids a race in the Python driver 6.4. A failed statement returns its connection to the pool. If another thread
    takes that connection at once, the driver rolls back there, and consumes the other thread's reply."""
    close = ManagedTransaction._close
    monkeypatch.setattr(ManagedTransaction, "_close", lambda self: None if self._last_error else close(self))


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path) as c:
        yield c


@pytest.fixture
def standalone(tmp_path):
    with Server.standalone(tmp_path) as server:
        yield server.wait_serving()


# For the tests of a module that neither stop nor reconfigure a server.
@pytest.fixture(scope="module")
def shared_cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("cluster")) as started:
        yield started


@pytest.fixture(scope="module")
def shared_server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("standalone")) as server:
        yield server.wait_serving()
