"""The Helm chart, under real Kubernetes with one node."""

import json
from collections.abc import Iterator
from typing import Any

import neo4j
import pytest
from harness import ROOT, wait_for
from virtual_machine import DEADLINE_S, FOLDER, HERE, PASSWORD, Ledger, call, connect, query, vm

ZONE = "topology.kubernetes.io/zone"
VALUES = {
    "image": {"repository": "graft", "tag": "old"},
    "auth": {"password": PASSWORD},
    "readZoneFromNode": True,
    # Five members share one emulated core.
    "resources": {"requests": {"cpu": "100m", "memory": "100Mi"}, "limits": {"memory": "500Mi"}},
    "config": {"bolt_raft_tick_interval": 300, "receive_timeout_s": 60},
}


def kubectl(arguments: str, stdin: str = "") -> str:
    return call(FOLDER / "tools/bin/kubectl", *arguments.split(), stdin=stdin)


def deploy(release: str, **values: Any) -> None:
    arguments = ["upgrade", "--install", release, ROOT / "packaging/helm/graft", "--values=-"]
    call(FOLDER / "tools/bin/helm", *arguments, stdin=json.dumps(VALUES | values))


def pods(release: str, field: str) -> list[str]:
    return kubectl(f"get pods -l app.kubernetes.io/instance={release} -o jsonpath={{.items[*].{field}}}").split()


def wait_for_members(service: neo4j.Driver, count: int) -> None:
    kubectl(f"rollout status statefulset/graft --timeout={2 * DEADLINE_S}s")
    members = "CALL db.bolt.listRaftNodes() YIELD node_id, is_learner RETURN node_id, is_learner ORDER BY node_id"
    voters = [[node + 1, False] for node in range(count)]
    wait_for(lambda: query(service, members) == voters, f"{count} members vote", DEADLINE_S, 5)
    wait_for(lambda: len(pods("graft", "metadata.name")) == count, f"{count} pods are left", DEADLINE_S, 5)


@pytest.fixture(scope="module")
def control_plane(machine: None) -> Iterator[None]:
    # At the clock's normal speed, probes and timers alone keep the core busy, and five members' connections time out.
    vm("cut")
    vm("start", "3")
    try:
        call(HERE / "kubernetes", "up")
        yield
    finally:
        call(HERE / "kubernetes", "down")


@pytest.fixture(scope="module")
def service(control_plane: None) -> Iterator[neo4j.Driver]:
    deploy("graft")
    with connect(kubectl("get service graft -o jsonpath={.spec.clusterIP}")) as driver:
        wait_for_members(driver, 3)
        yield driver


def test_the_scheduler_spreads_members_over_zones(control_plane: None) -> None:
    """These nodes exist only in the API. Without the chart's rule, the large nodes of zone a would get all pods."""
    for name, cores in {"a1": 64, "a2": 64, "a3": 64, "b1": 1, "c1": 1}.items():
        labels = {ZONE: name[0], "kubernetes.io/hostname": name, "kubernetes.io/os": "linux", "imagined": "yes"}
        node = {
            "metadata": {"name": name, "labels": labels},
            "spec": {"taints": [{"key": "imagined", "effect": "NoSchedule"}]},
            "status": {"capacity": {"cpu": cores, "memory": f"{cores}Gi", "pods": 10}},
        }
        kubectl("create -f -", json.dumps({"apiVersion": "v1", "kind": "Node", **node}))
    deploy("spread", nodeSelector={"imagined": "yes"}, tolerations=[{"operator": "Exists"}])
    wait_for(lambda: len(pods("spread", "spec.nodeName")) == 3, "the pods are scheduled", DEADLINE_S, 2)
    assert sorted(name[0] for name in pods("spread", "spec.nodeName")) == ["a", "b", "c"]


def test_members_report_their_nodes_zone(service: neo4j.Driver) -> None:
    zones = "CALL db.bolt.listRaftHealth() YIELD zone RETURN zone"
    wait_for(lambda: query(service, zones) == [["north"]] * 3, "all members are in the zone north", 120, 5)


def test_scaling_and_a_rolling_upgrade_lose_no_write(service: neo4j.Driver) -> None:
    ledger = Ledger()
    with ledger.load([service], pause_s=2):
        for replicas, tag in [(5, "old"), (3, "old"), (3, "new")]:
            deploy("graft", replicas=replicas, image={"repository": "graft", "tag": tag})
            wait_for_members(service, replicas)
            assert pods("graft", "spec.containers[0].image") == [f"graft:{tag}"] * replicas
            ledger.wait_for_more(3)
    for address in pods("graft", "status.podIP"):
        with connect(address) as member:
            ledger.verify(member)
