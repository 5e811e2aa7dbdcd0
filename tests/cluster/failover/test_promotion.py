"""The promotion of a standby with `lgraph_backup recover` (docs/operate/zones.md)."""

import json
import pathlib
import re
import shutil
import subprocess
import urllib.error
import urllib.request

import neo4j
import pytest
from backups import commit, create, tool
from harness import BUILD, Server, wait_for
from kept import Graph, new_database
from test_problems import assert_cleared, assert_shown, shell, wait_event

CREATE = "UNWIND range(1, $n) AS i CREATE (a:Customer)-[r:PAYS]->(a) RETURN elementId(a) AS node, elementId(r) AS rel"


@pytest.fixture
def standby(cluster):
    server = cluster.add(4).start()
    cluster.leader().write("CALL db.bolt.addRaftLearnerNode(4, $ip, $bolt_port, $bolt_raft_port)", cluster.peer(4))
    cluster.leader().write(CREATE, {"n": 1020})
    cluster.wait_applied(60)
    return server.wait_serving()


def voters_of(cluster):
    return [cluster.servers[node] for node in (1, 2, 3)]


def new_ids(server):
    server.write("CREATE DATABASE later")
    rows = server.write(CREATE, {"n": 10}) + server.query(CREATE, {"n": 10}, neo4j.WRITE_ACCESS, database="later")
    return {element for row in rows for element in row.values()}


def own_health(server):
    rows = wait_for(lambda: server.query("CALL db.bolt.listRaftHealth()"), "the members' health")
    return next(row for row in rows if row["is_self"])


def http_status(server, path):
    try:
        with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}{path}") as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return error.code


@pytest.mark.heavy
def test_the_printed_steps_lead_back_to_three_voters(cluster, standby):
    wait_for(lambda: own_health(standby)["lag"] == 0, "the standby keeps up")
    standby.kill()
    lost = new_ids(cluster.leader())
    for server in voters_of(cluster):
        server.kill()
    standby.start()
    wait_for(lambda: "no contact with a leader" in (own_health(standby)["reason"] or ""), "it is cut off")
    assert own_health(standby)["lag"] is None
    standby.stop()

    report = tool("recover", standby.config["directory"], "--fence").stdout
    assert not lost & new_ids(standby.start().wait_serving())
    peers = json.loads("{" + re.search(r'"bolt_raft_init_peers": \[.*?\]', report, re.DOTALL)[0] + "}")
    for server in voters_of(cluster):
        shutil.rmtree(server.config["directory"])
        server.config |= peers
        server.write_config()
        server.start()
    *additions, removal = re.findall(r"^ +(CALL .*)", report, re.MULTILINE)
    for call, server in zip(additions, voters_of(cluster), strict=True):
        wait_for(lambda call=call: standby.write(call) == [], call)
        follows = {"node_id": server.node_id, "role": "follower"}
        roles = "CALL db.bolt.listRaftHealth() YIELD node_id, role"
        wait_for(lambda follows=follows, roles=roles: follows in standby.query(roles), "the member votes", 60)
    wait_for(lambda: standby.write(removal) == [], removal)
    standby.kill()

    def votes():
        return [row["voter"] for row in cluster.leader().raft_status()["progress"].values()]

    wait_for(lambda: votes() == [True] * 3, "three voters")
    for server in voters_of(cluster):
        assert server.wait_serving().write("MATCH (c:Customer) RETURN count(c) AS n") == [{"n": 1030}]


def wait_leader_known(server):
    wait_for(lambda: any(row["is_leader"] for row in server.raft_nodes()), "a leader", 60, 0.1)
    return server


def assert_fenced(servers):
    for server in servers:
        wait_for(lambda server=server: own_health(server)["health"] == "fenced", f"node {server.node_id} is fenced")
        assert "node 4 was promoted" in own_health(server)["reason"]
        assert http_status(server, "/health/current") == http_status(server, "/health/leader") == 503
        wait_for(pathlib.Path(server.config["directory"], "fenced").exists, "the fence is stored")
        wait_for(lambda server=server: "this cluster is fenced" in server.console(), "the log says so")
        count = "MATCH (n) RETURN count(n) >= 1020 AS all"
        wait_for(lambda server=server, count=count: server.query(count) == [{"all": True}], "a direct read")
        for statement in count, "CREATE ()", "CREATE DATABASE more":
            with pytest.raises(neo4j.exceptions.DatabaseUnavailable, match=r"removeRaftNode\(4\)"):
                wait_leader_known(server).write(statement)
            with (
                server.driver() as driver,
                driver.session() as session,
                pytest.raises(neo4j.exceptions.DatabaseUnavailable, match="fenced"),
            ):
                session.begin_transaction().run(statement).consume()
        status = server.command("-d", "status")
        assert status.returncode == 1 and status.stdout.split()[:2] == ["state:", "fenced"]
        assert "under a new id" not in status.stdout


@pytest.mark.heavy
def test_only_a_fence_stops_the_former_members_until_an_operator_decides(cluster, standby, tmp_path):
    standby.stop()
    data = standby.config["directory"]
    shutil.copytree(data, tmp_path / "saved")
    tool("recover", data)
    standby.start().wait_serving().write("CREATE (:Drill)")
    for server in voters_of(cluster):
        wait_for(lambda server=server: "not that of node 4" in server.console(), "the drill is reached")
    for server in voters_of(cluster):
        server.write("CREATE (:Live)")
    for server in cluster.alive():
        server.kill()
    assert not list(cluster.directory.glob("*/data/fenced"))

    shutil.rmtree(data)
    shutil.move(tmp_path / "saved", data)
    tool("recover", data, "--fence")
    standby.start().wait_serving().write("CREATE (:New)")
    first, second, third = voters_of(cluster)
    assert_fenced([first.start(), second.start()])
    for server in cluster.alive():
        server.kill()
    assert_fenced([first.start(), third.start()])  # the one from its file, and the other from the first

    standby.start().wait_serving()
    first.write("CALL db.bolt.removeRaftNode(4)")
    second.start()
    for server in voters_of(cluster):
        wait_for(lambda server=server: http_status(server, "/health/current") == 200, "the fence is lifted")
        server.wait_serving().write("CREATE (:Kept)")
    wait_for(lambda: not list(cluster.directory.glob("*/data/fenced")), "no member keeps the fence")


@pytest.mark.parametrize("started", [pytest.param(False, marks=pytest.mark.slow), True])
def test_a_forgotten_fence_is_added_and_sends_applications_to_the_new_cluster(cluster, standby, started):
    cluster.leader().write("ALTER DATABASE default SET OPTION txLogEnrichment 'FULL'")
    for server in cluster.alive():
        server.kill()
    data = pathlib.Path(standby.config["directory"])
    tool("recover", data)
    if started:
        standby.start().wait_serving()
        wait_for((data / "members").exists, "the new cluster is stored")
        standby.stop()
    (data / "before-recovery-1").rename(data / "away")
    refused = subprocess.run(
        [BUILD / "bin/lgraph_backup", "recover", data, "--fence"], capture_output=True, text=True, check=False
    )
    assert refused.returncode != 0 and "no folder before-recovery-N" in refused.stderr
    (data / "away").rename(data / "before-recovery-1")
    assert "Added a fence" in tool("recover", data, "--fence").stdout
    standby.start().wait_serving().write("CREATE (:New)")
    former = [server.start() for server in voters_of(cluster)]
    for server in former:
        assert_shown(server, "fenced", None, "critical", accepted=False)
        wait_event(server, f"node {server.node_id} is fenced")
    with cluster.driver(first=former[0]) as driver:
        driver.execute_query("CREATE (:New)")
        for routing in "rw":
            assert len(driver.execute_query("MATCH (n:New) RETURN n", routing_=routing).records) == 2
    wait_for(lambda: former[0].query("CALL db.cdc.current()"), "the lost commits can be read", interval=0.2)
    assert "1020" in shell(former[0], "MATCH (n) RETURN count(n)", "--allow-stale")
    shell(former[0], "CALL db.bolt.removeRaftNode(4)")
    for server in former:
        assert_cleared(server, "fenced")


def test_the_time_is_printed_when_the_log_is_empty(standalone):
    standalone.write("CREATE ()")
    standalone.write("CALL db.erasure.run()")
    standalone.stop()
    assert re.search(r"log entry \d+ of 2\d{3}-", tool("recover", standalone.config["directory"]).stdout)


def test_ids_after_a_restored_moment_are_not_used_again(standalone, tmp_path):
    create(standalone, tmp_path / "repository")
    moment = commit(standalone, CREATE.replace("$n", "1020"))
    lost = new_ids(standalone)
    create(standalone, tmp_path / "repository", "--archive")
    tool("restore", tmp_path / "repository", "--to", tmp_path / "restored/data", "--at", moment)
    with Server.standalone(tmp_path / "restored") as restored:
        assert not lost & new_ids(restored.wait_serving())


def test_a_graph_with_gaps_in_its_ids_answers_like_one_without(standalone):
    def add_nodes(db, part):
        db.plain("UNWIND range($part * 2000, $part * 2000 + 1999) AS i CREATE (:N {i: i})", part=part)

    def answers(db):
        db.plain(
            "MATCH (n:N) WITH collect(n) AS all UNWIND all AS a UNWIND [0, a.i * 7 % 6000, 5999 - a.i] AS i"
            " WITH a, all[i] AS b CREATE (a)-[:R]->(b)"
        )
        questions = [
            "MATCH (n:N) RETURN n.i ORDER BY id(n) DESC LIMIT 5000",
            "MATCH (:N {i: 0})<-[:R*1..3]-(b) RETURN count(DISTINCT b), sum(DISTINCT b.i)",
            "MATCH (:N {i: 0})<-[:R*1..3]-(b) WITH DISTINCT b RETURN sum(b.i)",
            "MATCH (a:N)-->(b)-->(c)-->(d) WHERE c.i % 3 = 1 RETURN count(*)",
            "MATCH (a:N)-->(b)-->(c)<--(a) RETURN count(*)",
        ]
        return [db.plain(text) for text in questions]

    for part in range(3):
        with Graph(standalone) as db:
            add_nodes(db, part)
        standalone.stop()
        tool("recover", standalone.config["directory"])
        standalone.start().wait_serving()
    with Graph(standalone) as db:
        dense = new_database(db)
        for part in range(3):
            add_nodes(dense, part)
        assert db.value("MATCH (n) RETURN max(id(n))") > 2**29
        assert answers(db) == answers(dense)
