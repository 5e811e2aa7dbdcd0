"""The image and the unchanged compose.yaml, under real Docker."""

from collections.abc import Iterator

import pytest
from harness import wait_for
from virtual_machine import DEADLINE_S, PASSWORD, Ledger, connect, query, vm

HOSTS = ["127.0.0.2", "127.0.0.3", "127.0.0.4"]
VOLUMES = "/var/lib/docker/volumes"
START_DOCKER = f"systemctl stop docker.socket docker && mount /dev/vdb {VOLUMES} && systemctl start docker"


def compose(arguments: str) -> str:
    return vm("run", f"cd graft && GRAFT_PASSWORD={PASSWORD} docker compose {arguments}")


def wait_healthy(count: int) -> None:
    listing = "docker ps -q --filter health=healthy"
    wait_for(lambda: len(vm("run", listing).split()) == count, "the containers are healthy", DEADLINE_S, 10)


@pytest.fixture(scope="module")
def ledger(machine: None) -> Iterator[Ledger]:
    """Starts the cluster, with its volumes on the disk that forgets unflushed blocks."""
    vm("run", f"mkfs.ext4 -qF /dev/vdb && {START_DOCKER}")
    try:
        compose("up -d && sync")
        wait_healthy(3)
        yield Ledger()
    finally:
        compose("down --volumes && sync")


def test_one_container_with_flags(machine: None) -> None:
    vm("run", f"docker run -d --name one -e GRAFT_PASSWORD={PASSWORD} graft --directory /srv/data --host 127.0.0.5")
    try:
        wait_healthy(1)
        assert "docker restart" in vm("run", "! docker exec one lgraph_server --directory /srv/data -d restart 2>&1")
        assert vm("run", "docker exec one lgraph_cli 'RETURN 1'") == "1"
    finally:
        vm("run", "docker rm -fv one")


def test_compose_survives_a_killed_leader(ledger: Ledger) -> None:
    drivers = [connect(host) for host in HOSTS]
    leaders = "CALL db.bolt.listRaftNodes() YIELD node_id, is_leader WHERE is_leader RETURN node_id"
    with ledger.load(drivers, pause_s=1):
        ledger.wait_for_more(10)
        [[leader]] = wait_for(lambda: query(drivers[0], leaders), "a member leads", DEADLINE_S, 1)
        compose(f"kill node{leader}")
        ledger.wait_for_more(10)
        compose(f"start node{leader} && sync")
    for driver in drivers:
        with driver:
            ledger.verify(driver)


@pytest.mark.parametrize("padding", [20, 500, 10_000])
def test_a_power_cut_of_all_members_loses_no_acknowledged_write(ledger: Ledger, padding: int) -> None:
    drivers = [connect(host) for host in HOSTS]
    with ledger.load(drivers, pause_s=0, padding=padding):
        ledger.wait_for_more(100)
        vm("cut")
    for driver in drivers:
        driver.close()
    vm("start")
    vm("run", START_DOCKER)  # the restart policy brings the containers back
    for host in HOSTS:
        with connect(host) as driver:
            ledger.verify(driver)
    assert vm("run", f"find {VOLUMES} -name '*damaged*' -o -name '*set-aside*'") == ""
