import pytest
from harness import Server


@pytest.fixture(scope="module")
def online_server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("online")) as server:
        yield server.wait_serving(60)
