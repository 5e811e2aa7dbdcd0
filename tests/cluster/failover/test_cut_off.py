"""Routing, health and status of a member that clients can reach, but that is cut off from the other members."""

import json
import os
import signal
import subprocess
import urllib.error
import urllib.request

import neo4j
import pytest
from bolt import ROUTE, RUN, Bolt, Failure
from harness import AUTH, ROOT, SHELL, Cluster, Server, wait_for

# While a file "closed-HOST:PORT" lies beside a server's configuration, the server's connections to that address are
# shut down, and new ones refused.
FIREWALL = r"""
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static const char* directory = "";

__attribute__((constructor)) static void find_directory(int count, char** arguments) {
  if (count > 2) directory = dirname(strdup(arguments[2]));
}

static int is_closed(const struct sockaddr_in* to) {
  char path[PATH_MAX];
  if (to->sin_family != AF_INET) return 0;
  snprintf(path, sizeof path, "%s/closed-%s:%d", directory, inet_ntoa(to->sin_addr), ntohs(to->sin_port));
  return access(path, F_OK) == 0;
}

static void* cut_connections(void* unused) {
  for (;; usleep(20000)) {
    for (int fd = 3; fd < 128; ++fd) {
      struct sockaddr_in peer;
      socklen_t size = sizeof peer;
      if (getpeername(fd, (struct sockaddr*)&peer, &size) == 0 && is_closed(&peer)) shutdown(fd, SHUT_RDWR);
    }
  }
}

static void start_cutting(void) {
  pthread_t thread;
  pthread_create(&thread, NULL, cut_connections, NULL);
}

int connect(int fd, const struct sockaddr* to, socklen_t size) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  pthread_once(&once, start_cutting);
  if (!is_closed((const struct sockaddr_in*)to)) return syscall(SYS_connect, fd, to, size);
  errno = ECONNREFUSED;
  return -1;
}
"""


@pytest.fixture(scope="module")
def firewall(tmp_path_factory):
    directory = tmp_path_factory.mktemp("preload")
    (directory / "firewall.c").write_text(FIREWALL)
    subprocess.run(["cc", "-shared", "-fPIC", "-o", directory / "firewall.so", directory / "firewall.c"], check=True)
    return directory / "firewall.so"


@pytest.fixture
def cluster(tmp_path, firewall, monkeypatch):
    monkeypatch.setenv("LD_PRELOAD", str(firewall))
    with Cluster(tmp_path) as cluster:
        monkeypatch.delenv("LD_PRELOAD")
        wait_whole(cluster)
        yield cluster


def close(source, target):
    gate = source.directory / f"closed-{target.host}:{target.config['bolt_raft_port']}"
    gate.touch()
    return gate


def health(server, path):
    """The status code of /health/PATH, and the reason."""
    try:
        with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/health/{path}", timeout=10):
            return 200, None
    except urllib.error.HTTPError as error:
        return error.code, json.load(error)["reason"]


def isolate_follower(cluster):
    """Returns it and the other members, once it has noticed."""
    cut, *others = [*cluster.followers(), cluster.leader()]
    for other in others:
        close(other, cut)
        close(cut, other)
    wait_for(lambda: health(cut, "current")[0] == 503, "balancers are told")
    return cut, others


def status(server):
    return server.command("-d", "status").stdout


def routes(server):
    with Bolt(server.address, (5, 8), AUTH) as bolt:
        table = bolt.ask(ROUTE, {}, [], {})["rt"]
    return {role["role"]: {address.split(":")[0] for address in role["addresses"]} for role in table["servers"]}


def wait_whole(cluster):
    """Every member is current, misses nobody, and names the leader."""
    hosts = {server.host for server in cluster.servers.values()}

    def whole_table():
        writers = {cluster.leader().host}
        return {"WRITE": writers, "READ": hosts - writers, "ROUTE": hosts}

    for server in cluster.servers.values():
        wait_for(lambda s=server: health(s, "current")[0] == 200, f"node {server.node_id} is current")
        wait_for(lambda s=server: "all reachable\nlog:" in status(s), f"node {server.node_id} has no remarks")
        wait_for(lambda s=server: routes(s) == whole_table(), f"the table of node {server.node_id}")


def routing_driver(server):
    return neo4j.GraphDatabase.driver(
        "neo4j://{}:{}".format(*server.address), auth=AUTH, initial_retry_delay=0.1, max_transaction_retry_time=15
    )


def shell(server, statement, scheme="neo4j", *options):
    uri = "{}://{}:{}".format(scheme, *server.address)
    return subprocess.run(
        [SHELL, "--uri", uri, "-f", "plain", *options, statement],
        env={**os.environ, "GRAFT_PASSWORD": AUTH[1]},
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    )


def check_clients_write_through(server):
    for number in range(1, 6):  # a driver chooses among writers at random
        with routing_driver(server) as driver:
            driver.execute_query("CREATE (:written)")
            read = driver.execute_query("MATCH (n:written) RETURN count(n)", routing_=neo4j.RoutingControl.READ)
            assert read.records[0][0] == number
    shell(server, "CREATE (:written)")
    assert shell(server, "MATCH (n:written) RETURN count(n)").stdout.split() == ["6"]


def test_connections_that_are_reset_in_one_direction_leave_no_trace(cluster):
    leader, follower = cluster.leader(), cluster.followers()[0]
    for source, target in (leader, follower), (follower, leader):
        gate = close(source, target)
        wait_for(lambda s=source, t=target: f"cannot reach node {s.node_id}" in status(t), "the other side notices")
        gate.unlink()
        wait_whole(cluster)
    check_clients_write_through(follower)


def test_a_member_whose_raft_port_is_closed_says_so_and_sends_clients_on(cluster):
    cut, *others = [cluster.leader(), *cluster.followers()]
    gates = [close(other, cut) for other in others]
    assert "no leader" in wait_for(lambda: health(cut, "current")[1], "balancers are told")
    assert health(cut, "ready")[0] == 200
    wait_for(lambda: "this node is cut off from node" in status(cut), "it hears of the leader")
    wait_for(lambda: status(cut).count("is away: it answers, but does not connect") == 2, "it names the direction")
    for other in others:
        wait_for(lambda s=other: "connects to this node, but cannot be reached" in status(s), "so do the others")
        wait_for(lambda s=other: health(s, "current")[0] == 200, "they are current")
    wait_for(lambda: routes(cut) == routes(others[0]), "its table is that of the others")
    check_clients_write_through(cut)
    assert cut.write("CREATE () RETURN 1 AS one") == [{"one": 1}]
    for gate in gates:
        gate.unlink()
    wait_whole(cluster)


def test_a_member_that_hears_nobody_leads_writers_to_the_others(cluster):
    cut, others = isolate_follower(cluster)
    assert routes(cut) == {"WRITE": {other.host for other in others}, "READ": {cut.host}, "ROUTE": {cut.host}}
    check_clients_write_through(cut)
    for _ in range(8):  # without retries: a follower passes the write on
        with routing_driver(cut) as driver, driver.session() as session:
            session.run("CREATE ()").consume()


def test_a_member_that_hears_nobody_does_not_deny_a_new_database(cluster):
    cut, _ = isolate_follower(cluster)
    cluster.leader().write("CREATE DATABASE late")
    with cut.driver() as driver:
        for database, text in ("late", "MATCH (n) RETURN n"), (None, "USE late MATCH (n) RETURN n"):
            with pytest.raises(neo4j.exceptions.Neo4jError) as error, driver.session(database=database) as session:
                session.begin_transaction().run(text).consume()
            assert error.value.is_retryable(), error.value


def test_a_follower_that_is_cut_off_from_the_leader_alone_gets_no_clients(cluster):
    cut, between, leader = *cluster.followers(), cluster.leader()
    close(cut, leader)
    close(leader, cut)
    for server in cut, between, leader:
        wait_for(lambda s=server: routes(s)["READ"] == {between.host}, f"node {server.node_id} leaves it out")
    check_clients_write_through(cut)


def test_reads_go_on_while_the_majority_is_silent(cluster):
    last, *others = [*cluster.followers(), cluster.leader()]
    last.write("CREATE (:kept)")
    cluster.wait_applied()
    for other in others:
        other.signal(signal.SIGSTOP)
    wait_for(lambda: routes(last)["ROUTE"] == {last.host} == routes(last)["READ"], "readers never meet the silent ones")
    count = "MATCH (n:kept) RETURN count(n)"
    with routing_driver(last) as driver:
        assert driver.execute_query(count, routing_=neo4j.RoutingControl.READ).records[0][0] == 1
    for scheme in "neo4j", "bolt":
        done = shell(last, count, scheme, "--allow-stale")
        assert done.stdout.split() == ["1"] and "may lack the newest writes" in done.stderr


def test_a_restarted_member_is_ready_when_it_has_caught_up(cluster):
    restarted, follower, leader = *cluster.followers(), cluster.leader()
    restarted.stop()
    wait_for(lambda: "would cost the majority" in status(follower), "the others are needed")
    leader.write("CREATE (:missed)")
    gates = [close(other, restarted) for other in (follower, leader)]
    restarted.start()
    wait_for(lambda: "has not caught up" in (health(restarted, "ready")[1] or ""), "it is not ready")
    assert restarted.command("-d", "status").returncode == 1
    assert restarted.query("MATCH (n:missed) RETURN count(n) AS n") == [{"n": 0}]
    for gate in gates:
        gate.unlink()
    wait_for(lambda: health(restarted, "ready")[0] == 200, "it is ready")
    assert restarted.query("MATCH (n:missed) RETURN count(n) AS n") == [{"n": 1}]
    wait_whole(cluster)


def test_the_first_client_of_a_single_server_waits_for_all_that_was_written(tmp_path):
    with Server.standalone(tmp_path) as server:
        for starts in range(4):
            # A start first tries whether its port is free, and drops whoever connects in that moment.
            with wait_for(lambda: Bolt(server.address, (5, 8), AUTH), "it listens", interval=0.001) as bolt:
                assert bolt.run("MATCH (n) RETURN count(n)", extra={"mode": "r"})[0] == [[5000 * starts]]
                bolt.run("UNWIND range(1, 5000) AS i CREATE ({i: i})")
            server.kill()
            server.start()


def test_the_charts_pod_does_not_stop_while_the_majority_needs_it(cluster, tmp_path):
    down, staying = cluster.followers()
    down.stop()
    wait_for(lambda: "would cost the majority" in status(staying), "the others are needed")
    stubs = tmp_path / "bin"
    stubs.mkdir()
    for name, text in {
        "lgraph_server": f"exec {staying.program} -c {staying.config_path} -d status",
        "curl": """cat >/dev/null; echo '{"spec": {"replicas": 3}}'""",  # Kubernetes' answer
    }.items():
        (stubs / name).write_text(f"#!/bin/sh\n{text}\n")
        (stubs / name).chmod(0o755)
    (tmp_path / "namespace").write_text("default")
    (tmp_path / "token").write_text("token")
    script = (ROOT / "packaging/helm/graft/files/member.sh").read_text()
    script = script.replace("/var/run/secrets/kubernetes.io/serviceaccount", str(tmp_path))
    variables = {"PATH": f"{stubs}:{os.environ['PATH']}", "POD_NAME": "db-1", "MEMBERS_DOMAIN": "members"}
    variables["GRACE_PERIOD_SECONDS"] = "210"  # 90 s for the wait, and 120 s for the stop
    with subprocess.Popen(
        ["bash", "-c", script, "member.sh", "leave"], env=variables, stderr=subprocess.PIPE, text=True
    ) as leave:
        assert "waiting for other members" in leave.stderr.readline()
        down.start()
        assert leave.wait(60) == 0
    assert health(down, "ready")[0] == 200


def test_a_wait_for_changes_fails_on_a_member_that_is_cut_off(cluster):
    leader = cluster.leader()
    wait_for(lambda: leader.write("ALTER DATABASE `default` SET OPTION txLogEnrichment 'DIFF'") == [], "streams")
    cut = cluster.followers()[0]
    with Bolt(cut.address, (5, 8), AUTH) as bolt:
        bolt.run("CALL db.cdc.current()", extra={"mode": "r"})
        bolt.send(RUN, "CALL db.cdc.wait('', [], 86400)", {}, {"mode": "r"})
        wait_for(lambda: cut.query("SHOW TRANSACTIONS WHERE currentQuery STARTS WITH 'CALL db.cdc.wait'"), "the wait")
        for other in cluster.servers.values():
            if other is not cut:
                close(other, cut)
                close(cut, other)
        with pytest.raises(Failure, match="TransientError"):
            bolt.answer()
