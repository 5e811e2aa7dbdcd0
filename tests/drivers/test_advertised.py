"""Servers behind mapped ports: the addresses that clients are told."""

import contextlib
import json
import os
import select
import socket
import socketserver
import subprocess
import threading

import neo4j
import pytest
from bolt import ROUTE, Bolt, Failure
from harness import AUTH, BUILD, SHELL, Cluster, Server, free_ports, wait_for
from test_http import get


class Relay(socketserver.BaseRequestHandler):
    def handle(self):
        self.server.connections += 1
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as inner:
            other = {self.request: inner, inner: self.request}
            while True:
                for side in select.select(list(other), [], [])[0]:
                    if not (data := side.recv(1 << 16)):
                        return
                    other[side].sendall(data)


class MappedPort(socketserver.ThreadingTCPServer):
    """A port of 127.0.0.1 that leads to another address, as `docker run -p` makes one."""

    daemon_threads = True

    def __init__(self, target):
        super().__init__(("127.0.0.1", *free_ports("127.0.0.1", 1)), Relay)
        self.target, self.connections = target, 0
        self.text = f"127.0.0.1:{self.server_address[1]}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


def roles(address, context):
    """The routing table, which ROUTE and the procedure of older drivers agree on."""
    with Bolt(address, (5, 8), AUTH) as bolt:
        tables = (
            bolt.ask(ROUTE, context, [], {})["rt"]["servers"],
            bolt.run("CALL dbms.routing.getRoutingTable($c)", {"c": context}, {"mode": "r"})[0][0][1],
        )
    first, second = ({entry["role"]: sorted(entry["addresses"]) for entry in table} for table in tables)
    return first if first == second else None


def discovery(server, **headers):
    return json.loads(get(server, "/", Accept="application/json", **headers)[2])


def shell(address, statement):
    environment = {**os.environ, "GRAFT_PASSWORD": AUTH[1]}
    command = [SHELL, "--uri", "neo4j://{}:{}".format(*address), statement]
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)


def test_a_single_server_needs_no_setting_for_drivers(standalone):
    with (
        MappedPort(standalone.address) as port,
        neo4j.GraphDatabase.driver(f"neo4j://{port.text}", auth=AUTH) as driver,
    ):
        for routing in (neo4j.RoutingControl.WRITE, neo4j.RoutingControl.READ):
            assert str(driver.execute_query("RETURN 1", routing_=routing).summary.server.address) == port.text


def test_an_advertised_port_goes_with_the_host_that_was_asked(tmp_path):
    with Server.standalone(tmp_path, advertised_bolt_address=":17687") as server:
        document = discovery(server.wait_serving(), Host="db.example:17070")
        assert document["bolt_direct"] == "bolt://db.example:17687"
        assert document["query"].startswith("http://db.example:17070/")
        assert roles(server.address, {"address": "graft:7687"})["WRITE"] == ["graft:7687"]


def test_an_advertised_host_is_named_everywhere(tmp_path):
    bolt = f"[::1]:{free_ports('127.0.0.1', 1)[0]}"
    keys = {"advertised_bolt_address": bolt, "advertised_http_address": "page.example:80", "disable_auth": True}
    with Server.standalone(tmp_path, **keys) as server:
        document = discovery(server.wait_serving())
        assert document["bolt_routing"] == f"neo4j://{bolt}"
        assert document["query"].startswith("http://page.example:80/")
        assert roles(server.address, {"address": "graft:7687"})["WRITE"] == [bolt]
        assert get(server, "/db/neo4j/query/v2", "OPTIONS", Origin="http://page.example")[0] == 200
        assert bolt in server.command("--check").stdout
        # As inside a container, nothing answers at the advertised address.
        assert shell(server.address, "CREATE (n) RETURN 1").stdout == "1\n"


@pytest.mark.parametrize("text", ["bolt://a:1", "a:0", "a:65536", "a:", "0.0.0.0:1", "::1", "[a]:1", "a b", "a;b:1"])
def test_addresses_that_lead_nowhere_are_refused(tmp_path, text):
    done = Server.standalone(tmp_path, advertised_bolt_address=text).command("--check")
    assert done.returncode == 1 and "'advertised_bolt_address'" in done.stderr and "HOST:PORT" in done.stderr


def test_a_cluster_behind_mapped_ports(tmp_path):
    cluster = Cluster(tmp_path, server_side_routing=False)
    with contextlib.ExitStack() as stack:
        ports = {i: stack.enter_context(MappedPort(server.address)) for i, server in cluster.servers.items()}
        for i, server in cluster.servers.items():
            server.config["advertised_bolt_address"] = ports[i].text
            server.write_config()
        stack.enter_context(cluster)
        mapped = sorted(port.text for port in ports.values())
        for server in cluster.servers.values():
            wait_for(lambda s=server: ready_roles(s).get("ROUTE") == mapped, "the mapped addresses")
            assert sorted(row["advertised_address"] for row in server.query("CALL db.bolt.listRaftHealth()")) == mapped

        follower, leader = cluster.followers()[0], ports[cluster.leader().node_id]
        first = ports[follower.node_id]
        with neo4j.GraphDatabase.driver(f"neo4j://{first.text}", auth=AUTH) as driver:
            assert str(driver.execute_query("CREATE ()").summary.server.address) == leader.text
        with Bolt(follower.address, (5, 8), AUTH) as bolt, pytest.raises(Failure) as refusal:
            bolt.run("CREATE ()")
        assert refusal.value.metadata["message"].endswith(f"the leader, {leader.text}.")
        assert json.loads(get(follower, "/health/leader")[2])["leader"] == leader.text

        before = leader.connections
        (tmp_path / "nodes.csv").write_text("name\nAda\n")
        command = [
            BUILD / "bin" / "lgraph_import",
            "--online",
            "--uri",
            f"neo4j://{first.text}",
            "--nodes",
            tmp_path / "nodes.csv",
        ]
        subprocess.run(command, env={**os.environ, "GRAFT_PASSWORD": AUTH[1]}, cwd=tmp_path, check=True, timeout=60)
        assert leader.connections > before

        follower.stop()
        del follower.config["advertised_bolt_address"]
        follower.write_config()
        follower.start().wait_listening()
        mixed = sorted({*mapped, "{}:{}".format(*follower.address)} - {first.text})
        for server in cluster.servers.values():
            wait_for(lambda s=server: ready_roles(s).get("ROUTE") == mixed, "the member's own address again")


def ready_roles(server):
    try:
        return roles(server.address, {}) or {}
    except Failure:  # starting
        return {}
