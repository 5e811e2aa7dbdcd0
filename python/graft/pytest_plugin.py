"""Fixtures that pytest finds by itself once the wheel is installed."""

import uuid
from collections.abc import Iterator

import pytest

from . import Cluster, Database, Server


@pytest.fixture(scope="session")
def graft_server() -> Iterator[Server]:
    """One server for all tests. Override this fixture to configure it."""
    with Server() as server:
        yield server


@pytest.fixture
def graft_database(graft_server: Server) -> Iterator[Database]:
    """An empty database for this test alone."""
    name = f"test-{uuid.uuid4().hex}"
    with graft_server.driver() as own:  # the test may close its driver, or leave a transaction open
        own.execute_query("CREATE DATABASE $name", name=name, database_="system")
        with graft_server.driver() as driver:
            yield Database(graft_server.uri, name, driver)
        own.execute_query("DROP DATABASE $name IF EXISTS", name=name, database_="system")


@pytest.fixture
def graft_cluster() -> Iterator[Cluster]:
    """Three members for this test alone."""
    with Cluster() as cluster:
        yield cluster
