"""Three servers and the official Python driver: routing, NotALeader, bookmarks on followers, failover."""

import threading

import neo4j
import neo4j.exceptions
import pytest
from bolt import BEGIN, COMMIT, PULL, RESET, ROLLBACK, RUN, Bolt, Failure
from harness import AUTH, Cluster, wait_for

pytestmark = pytest.mark.sanitized


def servers_of(table):
    return {role["role"]: set(role["addresses"]) for role in table}


def test_every_member_routes_alike(cluster):
    leader = "{}:{}".format(*cluster.leader().address)
    everybody = {"{}:{}".format(*s.address) for s in cluster.servers.values()}

    def table_of(server, context=""):
        with neo4j.GraphDatabase.driver(
            f"neo4j://{server.host}:{server.config['bolt_port']}{context}", auth=("admin", "73@TuGraph")
        ) as driver:
            with driver.session(default_access_mode="WRITE") as session:
                assert session.run("CREATE (n) DELETE n RETURN 1 AS one").single()["one"] == 1
            table = next(iter(driver._pool.routing_tables.values()))  # the driver has no public access to its table
            return [{str(a) for a in role} for role in (table.writers, table.readers, table.routers)]

    # Members enter the tables once they have reported that they are ready.
    followers = everybody - {leader}
    for server in cluster.servers.values():
        wait_for(lambda s=server: table_of(s) == [{leader}, followers, everybody], "all members are in the table")
        wait_for(lambda s=server: table_of(s, "?writers=followers") == [followers] * 3, "the leader is left out")


def test_clients_that_route_are_told_the_leader(cluster):
    leader = "{}:{}".format(*cluster.leader().address)
    for server in cluster.followers():
        for statement in ("CREATE (:X)", "CALL db.bolt.removeRaftNode(99)", "CALL db.bolt.transferRaftLeader(1)"):
            with Bolt(server.address, (5, 8), AUTH, routing={}) as bolt, pytest.raises(Failure) as failure:
                bolt.ask(RUN, statement, {}, {})
            assert failure.value.metadata["neo4j_code"] == "Neo.ClientError.Cluster.NotALeader"
            assert leader in failure.value.metadata["message"]


def test_jdbc_writes_on_a_follower_although_it_sends_routing(cluster):
    with Bolt(cluster.followers()[0].address, (5, 8), AUTH, routing={}, user_agent="neo4j-jdbc/6.8.0") as bolt:
        assert bolt.run("CREATE (:Jdbc) RETURN 1")[0] == [[1]]


@pytest.mark.parametrize("version", [(4, 0), (4, 4), (5, 0), (5, 8), (6, 1)])
@pytest.mark.smoke
def test_any_member_takes_a_write(cluster, version):
    """bolt:// and clients without routing: what only the leader can do is carried on to it."""
    for server in cluster.followers():
        with Bolt(server.address, version, AUTH) as bolt:
            label = f"Carried{server.node_id}_{version[0]}_{version[1]}"
            fields = bolt.ask(
                RUN, f"UNWIND range(1, $n) AS i CREATE (x:{label} {{i: i}}) RETURN x.i AS i", {"n": 2500}, {}
            )["fields"]
            bolt.send(PULL, {"n": 1000})
            rows, summary = bolt.answer()
            assert fields == ["i"] and rows == [[i] for i in range(1, 1001)] and summary["has_more"]
            bolt.send(PULL, {"n": -1})
            rows, summary = bolt.answer()
            assert rows[-1] == [2500] and summary["type"] == "rw" and "bookmark" in summary
            with pytest.raises(Failure) as failure:
                bolt.ask(RUN, f"CREATE (:{label} {{i: 1 / 0}})", {}, {})
            assert "ArithmeticError" in str(failure.value)
            bolt.ask(RESET)
            bolt.ask(BEGIN, {})
            bolt.run(f"MATCH (x:{label}) WHERE x.i > 2 DELETE x")
            assert bolt.run(f"MATCH (x:{label}) RETURN count(x)")[0] == [[2]]
            bolt.ask(ROLLBACK)
            bolt.ask(BEGIN, {})
            bolt.run(f"MATCH (x:{label}) WHERE x.i > 3 DELETE x")
            bolt.ask(COMMIT)
            assert bolt.run(f"MATCH (x:{label}) RETURN count(x)")[0] == [[3]]  # on this member again


def test_a_member_carries_procedures_and_large_results(cluster):
    follower = cluster.followers()[0]
    with follower.driver() as driver, driver.session() as session:
        with pytest.raises(neo4j.exceptions.ClientError, match="99"):
            session.run("CALL db.bolt.removeRaftNode(99)").consume()
        rows = session.run(
            "CREATE (:Large) WITH 1 AS one UNWIND range(1, 60000) AS i RETURN i, 'x' + toString(i) AS text"
        )
        assert sum(1 for _ in rows) == 60000
        with session.begin_transaction() as tx:  # closed in the middle of a result
            assert next(iter(tx.run("MATCH (n:Large) UNWIND range(1, 1000000) AS i RETURN i")))["i"] == 1
        assert session.run("MATCH (n:Large) DELETE n").consume().counters.nodes_deleted == 1


def test_a_password_changed_through_a_follower(cluster):
    follower = cluster.followers()[0]
    follower.write("CREATE USER carried SET PASSWORD 'first-secret' CHANGE NOT REQUIRED")
    follower.write("GRANT ROLE publisher TO carried")
    wait_for(lambda: "carried" in [row["user"] for row in follower.query("SHOW USERS")], "the follower knows the user")
    with (
        neo4j.GraphDatabase.driver(follower.bolt_uri, auth=("carried", "first-secret")) as driver,
        driver.session() as session,
    ):
        session.run("CREATE (:Mine)").consume()
        with pytest.raises(neo4j.exceptions.ClientError, match="(?i)permission|denied|not allowed"):
            session.run("CREATE USER other SET PASSWORD 'other-secret'").consume()
        session.run("ALTER CURRENT USER SET PASSWORD FROM 'first-secret' TO 'second-secret'").consume()
        session.run("MATCH (n:Mine) DELETE n").consume()
    follower.write("DROP USER carried")


def test_a_member_that_catches_up_does_not_refuse_a_new_login(tmp_path):
    def logs_in(server, auth):
        try:
            with Bolt(server.address, (5, 8), auth):
                return True
        except Failure as failure:
            if "TransientError" not in failure.metadata["neo4j_code"]:
                raise
            return False

    with Cluster(tmp_path) as cluster:
        follower = cluster.followers()[0]
        cluster.wait_applied()
        follower.stop()
        for _ in range(10):
            cluster.leader().write("UNWIND range(1, 20000) AS i CREATE (:Backlog {no: i})")
        cluster.leader().write("CREATE USER late SET PASSWORD 'late-secret' CHANGE NOT REQUIRED")
        follower.start()
        wait_for(lambda: logs_in(follower, ("late", "late-secret")), "the login succeeds", interval=0.002)
        with pytest.raises(Failure, match="Unauthorized"):
            wait_for(lambda: logs_in(follower, ("late", "wrong-secret")), "a wrong password is refused")


@pytest.mark.smoke
def test_any_member_reads_what_a_bookmark_names(cluster):
    with cluster.driver() as driver, driver.session() as session:
        for i in range(20):
            session.execute_write(lambda tx: tx.run("MERGE (c:Counter {id: 1}) SET c.n = $i", i=i).consume())
            bookmarks = session.last_bookmarks()
            for server in cluster.servers.values():
                with (
                    server.driver() as direct,
                    direct.session(bookmarks=bookmarks, default_access_mode="READ") as reader,
                ):
                    assert reader.run("MATCH (c:Counter {id: 1}) RETURN c.n AS n").single()["n"] == i


def test_members_are_listed_everywhere(cluster):
    for server in cluster.servers.values():
        rows = server.raft_nodes()
        assert [row["node_id"] for row in rows] == [1, 2, 3] and sum(row["is_leader"] for row in rows) == 1


def test_a_driver_follows_the_leader(tmp_path):
    """kill -9 of the leader during managed writes: none is lost."""
    with Cluster(tmp_path, first_host=20) as cluster, cluster.driver() as driver:
        acknowledged, ended = [], threading.Event()

        def work():
            number = 0
            with driver.session() as session:
                while not ended.wait(0.005):
                    try:
                        session.execute_write(lambda tx, n=number: tx.run("CREATE (:W {n: $n})", n=n).consume())
                        acknowledged.append(number)
                    except neo4j.exceptions.IncompleteCommit:
                        pass
                    number += 1

        thread = threading.Thread(target=work)
        thread.start()
        wait_for(lambda: len(acknowledged) > 20, "writes go on")
        cluster.leader().kill()
        before = len(acknowledged)
        wait_for(lambda: len(acknowledged) > before + 20, "writes go on under the new leader")
        ended.set()
        thread.join()
        with driver.session() as session:
            found = {r["n"] for r in session.run("MATCH (w:W) RETURN w.n AS n")}
        assert set(acknowledged) <= found
