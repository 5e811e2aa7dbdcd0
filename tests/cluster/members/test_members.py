"""Membership commands in good and bad states: none of them may leave a cluster that cannot write."""

import json
import signal
import threading

import neo4j
import neo4j.exceptions
import pytest
from harness import AUTH, Cluster, free_ports, wait_for


@pytest.fixture
def cluster(tmp_path):
    with Cluster(tmp_path) as c:
        yield c


def refusal(server, call):
    with pytest.raises(neo4j.exceptions.Neo4jError) as error:
        server.write(call)
    return error.value.message


def test_a_majority_stays(cluster):
    """One of three is dead: removing a live one would leave one voter of two."""
    leader = cluster.leader()
    dead, living = cluster.followers()
    dead.kill()
    for wanted in living, leader:
        text = refusal(leader, f"CALL db.bolt.removeRaftNode({wanted.node_id})")
        assert f"removeRaftNode({dead.node_id})" in text and f"removeRaftNode({wanted.node_id}, true)" in text, text
    assert len(leader.raft_nodes()) == 3 and cluster.leader() is leader  # nothing was started
    leader.write("CREATE (:X)")
    leader.write(f"CALL db.bolt.removeRaftNode({dead.node_id})")  # the remedy that the error named
    wait_for(lambda: len(cluster.leader().raft_nodes()) == 2, "it is removed")
    wait_for(
        lambda: cluster.leader().write(f"CALL db.bolt.removeRaftNode({living.node_id})") == [],
        "then the living one can go",
    )
    assert leader.write("CREATE (x:X) RETURN 1 AS one") == [{"one": 1}]


def test_who_knows_better_forces_it(cluster):
    leader = cluster.leader()
    dead, living = cluster.followers()
    dead.kill()
    with leader.driver() as driver, driver.session() as session:
        session.run(f"CALL db.bolt.removeRaftNode({living.node_id}, true)").consume()
    wait_for(lambda: living.node_id not in [row["node_id"] for row in leader.raft_nodes()], "it is removed")
    dead.start()  # the way back
    wait_for(lambda: cluster.leader().write("RETURN 1 AS one"), "the two write again")


@pytest.mark.parametrize("state", ["dead", "frozen"])
def test_leadership_does_not_go_to_a_member_that_sleeps(cluster, state):
    leader = cluster.leader()
    target = cluster.followers()[0]
    leader.write("CREATE (:Counter {n: 0})")
    written, ended = [], threading.Event()

    def write():
        with leader.driver() as driver, driver.session() as session:
            while not ended.wait(0.005):
                session.run("MATCH (c:Counter) SET c.n = c.n + 1").consume()
                written.append(True)

    client = threading.Thread(target=write)
    client.start()
    try:
        target.kill() if state == "dead" else target.signal(signal.SIGSTOP)
        assert "does not answer" in refusal(leader, f"CALL db.bolt.transferRaftLeader({target.node_id})")
        seen = len(written)
        wait_for(lambda: len(written) > seen + 10, "writes go on")
    finally:
        ended.set()
        client.join()
    assert leader.raft_status()["raftState"].lower().endswith("leader")


def test_without_a_majority_members_still_say_what_they_know(cluster):
    last, *others = cluster.followers() + [cluster.leader()]
    for server in others:
        server.kill()
    wait_for(lambda: not any(row["is_leader"] for row in last.raft_nodes()), "no leader is known")
    with last.driver(max_transaction_retry_time=0) as driver:
        for mode in "WRITE", "READ":
            with driver.session(default_access_mode=mode) as session:
                assert len(session.run("CALL db.bolt.listRaftNodes()").data()) == 3
                assert (
                    len(
                        session.run(
                            "CALL db.bolt.listRaftNodes() YIELD node_id WHERE node_id > 1 RETURN node_id"
                        ).data()
                    )
                    == 2
                )
                assert json.loads(session.run("CALL db.bolt.getRaftStatus()").single()["status"])["state"] == "serving"
        assert len(driver.execute_query("CALL db.bolt.listRaftNodes()").records) == 3  # a managed transaction
        with (
            driver.session() as session,
            pytest.raises(neo4j.exceptions.TransientError),
            session.begin_transaction() as tx,
        ):
            tx.run("RETURN 1 AS one").consume()


def test_readers_are_not_sent_to_a_member_that_is_being_filled(cluster):
    leader = cluster.leader()
    leader.write(
        "UNWIND range(1, 50000) AS i CREATE (:Big {text: toString(i) + 'xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx'})"
    )
    new = cluster.add(4)
    address = "{}:{}".format(*new.address)
    failed, served, ended = [], [], threading.Event()

    def read():
        with cluster.driver(max_transaction_retry_time=0) as driver:
            while not ended.wait(0.005):
                try:
                    summary = driver.execute_query("RETURN 1 AS one", routing_="r", database_="default").summary
                    served.append("{}:{}".format(*summary.server.address))
                except (neo4j.exceptions.DriverError, neo4j.exceptions.Neo4jError) as error:
                    failed.append(repr(error))

    reader = threading.Thread(target=read)
    reader.start()
    try:
        leader.write(
            "CALL db.bolt.addRaftNode(4, '{}', {}, {})".format(
                new.host, new.config["bolt_port"], new.config["bolt_raft_port"]
            )
        )
        seen = len(served)
        wait_for(lambda: len(served) > seen + 20, "reads while it is not even started")
        new.start()
        wait_for(lambda: address in served[seen:], "it reads too, in the end", 60)
    finally:
        ended.set()
        reader.join()
    assert not failed, failed[:3]


def test_a_member_that_has_moved_says_how_to_tell(cluster):
    leader, moved = cluster.leader(), cluster.followers()[0]
    moved.stop()
    bolt, raft = free_ports("127.0.0.1", 2)
    moved.config.update(bolt_port=bolt, bolt_raft_port=raft)
    moved.config["bolt_raft_init_peers"] = [
        dict(p, bolt_port=bolt, bolt_raft_port=raft) if p["bolt_raft_node_id"] == moved.node_id else p
        for p in moved.config["bolt_raft_init_peers"]
    ]
    moved.write_config()
    moved.start()
    call = f"CALL db.bolt.updateRaftNode({moved.node_id}, '{moved.host}', {bolt}, {raft})"
    wait_for(lambda: call in moved.console(), "it names the call")
    assert call in wait_for(moved.raft_status, "it answers")["reason"]
    leader.write(call)
    number = leader.write("CREATE (x:Moved) RETURN 1 AS one")
    assert number == [{"one": 1}]
    wait_for(lambda: moved.query("MATCH (x:Moved) RETURN count(x) AS n") == [{"n": 1}], "it follows again")
    assert "reason" not in moved.raft_status()


def test_a_mistyped_address_is_refused(cluster):
    leader = cluster.leader()
    before = leader.raft_nodes()
    for server in cluster.servers.values():
        call = f"CALL db.bolt.updateRaftNode({server.node_id}, '{server.host}', {server.address[1]}, 9)"
        assert "start it there first" in refusal(leader, call)
    bolt, raft, _ = cluster.ports
    assert "must differ" in refusal(leader, "CALL db.bolt.addRaftNode(4, '127.0.0.5', 7000, 7000)")
    assert "address already" in refusal(leader, f"CALL db.bolt.addRaftNode(4, '{leader.host}', {raft}, {bolt})")
    assert leader.raft_nodes() == before


def test_a_lone_server_may_move(tmp_path):
    with Cluster(tmp_path, size=1) as cluster:
        server = cluster.servers[1]
        server.stop()
        bolt = free_ports("127.0.0.1", 1)[0]
        server.config["bolt_port"] = bolt
        server.config["bolt_raft_init_peers"][0]["bolt_port"] = bolt
        server.write_config()
        server.start().wait_serving()
        wait_for(lambda: server.raft_nodes()[0]["bolt_port"] == bolt, "its record has the new port")
        with neo4j.GraphDatabase.driver(f"neo4j://{server.host}:{bolt}", auth=AUTH) as driver:
            assert driver.execute_query("RETURN 1 AS one").records[0]["one"] == 1


def test_members_are_added_while_others_are_dead(cluster):
    """Adding a member never costs the majority, even if that member never starts."""
    dead = cluster.followers()[0]
    dead.kill()

    def call(procedure, server):
        text = (
            f"CALL db.bolt.{procedure}({server.node_id}, '{server.host}', {server.config['bolt_port']}, "
            f"{server.config['bolt_raft_port']})"
        )
        wait_for(lambda: cluster.leader().write(text) == [], procedure)

    missing, new = cluster.add(4), cluster.add(5)
    call("addRaftLearnerNode", missing)
    call("addRaftNode", missing)  # to become a voter when it starts
    cluster.leader().write("CREATE (:X)")
    call("addRaftNode", new)
    new.start()
    wait_for(lambda: cluster.leader().raft_status()["progress"].get("5", {}).get("voter"), "the newcomer votes", 60)
    for gone in missing, dead:
        wait_for(lambda g=gone: cluster.leader().write(f"CALL db.bolt.removeRaftNode({g.node_id})") == [], "removed")
    cluster.leader().write("CREATE (:X)")
    wait_for(lambda: new.query("MATCH (x:X) RETURN count(x) AS n") == [{"n": 2}], "all of it is there")


def test_a_cluster_that_has_shrunk_to_one_grows_again(cluster):
    leader = cluster.leader()
    for follower in cluster.followers():
        leader.write("CALL db.bolt.removeRaftNode($id)", {"id": follower.node_id})
        follower.kill()
    newcomer = cluster.add(4).start()
    leader.write("CALL db.bolt.addRaftNode(4, $ip, $bolt_port, $bolt_raft_port)", cluster.peer(4))
    newcomer.wait_serving(60)
