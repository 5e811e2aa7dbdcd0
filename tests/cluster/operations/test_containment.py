"""A bug that one statement meets stops at most one member, once. The bugs are those of src/libraries/test_faults.h."""

import contextlib
import os
import pathlib
import re
import signal
import threading
import urllib.request

import neo4j
import pytest
from harness import BUILD, Cluster, Server, wait_for

FAULTY = BUILD / "bin" / "faulty_lgraph_server"
APP = ("app", "a password")
FAULT = "graft.test.fault($kind, $thread, %s)"

# The statement, and the name of the thread on which it is to meet the bug. The lane may borrow another role's thread.
PLACES = {
    "planner": ("RETURN graft.test.fault('KIND', '', 0) AS x", ""),
    "io": (f"UNWIND [1] AS i RETURN {FAULT % 'i'} AS x", "bolt-io"),
    "control": ("CALL graft.test.fault($kind, $thread)", "control"),
    "worker": (f"MATCH (n:Row) WITH n LIMIT 1 RETURN {FAULT % 'n.i'} AS x", "worker"),
    "helper": (f"MATCH (n:Row) RETURN sum({FAULT % 'n.i'}) AS x", "helper"),
    "transaction": (f"CREATE (n:Torn {{i: 1}}) SET n.x = {FAULT % 'n.i'}", ""),
    "lane": (f"CREATE (n:Torn {{i: 1}}) SET n.y = {FAULT % 'n.i'}", ""),
    "fiber": (
        f"UNWIND [1] AS i CALL (i) {{ CREATE (n:Torn) SET n.x = {FAULT % 'i'} }} IN TRANSACTIONS ON ERROR CONTINUE",
        "",
    ),
    "nested": (
        "CALL apoc.periodic.iterate('RETURN 1 AS i', 'CREATE (:Torn {x: graft.test.fault(\"KIND\", \"\", 0)})', {})",
        "",
    ),
}
AUTO_COMMIT = ("lane", "fiber")


def pid(server):
    return int((server.directory / "data/lgraph_server.pid").read_text())


def log(server):
    return (server.directory / "log/lgraph.log").read_text()


def crashes(*servers):
    return sum(log(server).count(" ends with SIG") for server in servers)


def metric(server, name):
    with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/metrics") as answer:
        return float(re.search(rf"^{name} (.*)", answer.read().decode(), re.MULTILINE)[1])


def status_field(process, name):
    return re.search(rf"^{name}:\s+(\S+)", pathlib.Path(f"/proc/{process}/status").read_text(), re.MULTILINE)[1]


def wait_ended(process):
    def has_ended():
        try:
            return status_field(process, "State") == "Z" and status_field(process, "Threads") == "1"
        except FileNotFoundError:
            return True

    wait_for(has_ended, f"process {process} has ended")


def wait_ready(*servers):
    for server in servers:
        wait_for(lambda s=server: s.command("-d", "status").returncode == 0, "the member is ready", interval=0.1)


@contextlib.contextmanager
def in_background(*servers):
    try:
        for server in servers:
            server.program = FAULTY
            started = server.command("-d", "start")
            assert started.returncode == 0, started.stderr
        wait_ready(*servers)
        yield
    finally:
        for server in servers:
            server.command("-d", "stop")


@pytest.fixture(scope="module")
def members(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("faulty"), cluster_secret="known to all members")
    with in_background(*cluster.servers.values()):
        with cluster.driver() as driver:
            driver.execute_query("CREATE DATABASE shop WAIT", database_="system")
            driver.execute_query(f"CREATE USER app SET PASSWORD '{APP[1]}' CHANGE NOT REQUIRED", database_="system")
            driver.execute_query("GRANT ROLE publisher TO app", database_="system")
            driver.execute_query("UNWIND range(1, 200000) AS i CREATE (:Row {i: i})", database_="shop")
        yield cluster


@contextlib.contextmanager
def writer_beside(cluster, name):
    """Afterwards, all members must have every acknowledged write, and no part of a failed statement."""
    acknowledged, errors, stop = [], [], threading.Event()

    def write():
        last = False
        while not last:
            last = stop.wait(0.2)  # a busy server would not lend its second processor to a helper
            try:
                driver.execute_query(
                    "MERGE (:Ack {name: $name, i: $i})", name=name, i=len(acknowledged), database_="shop"
                )
                acknowledged.append(len(acknowledged))
            except (neo4j.exceptions.DriverError, neo4j.exceptions.Neo4jError, OSError) as error:
                errors.append(error)  # the outcome of a commit at the moment of the crash is unknown
                last = len(errors) > 5

    with cluster.driver(initial_retry_delay=0.05) as driver:
        thread = threading.Thread(target=write)
        thread.start()
        try:
            yield
        finally:
            stop.set()
            thread.join()
    assert acknowledged and len(errors) <= 5, errors
    state = "USE shop RETURN COLLECT { MATCH (a:Ack {name: $name}) RETURN a.i ORDER BY a.i } AS acks, COUNT { (:Torn) } AS torn"
    servers = cluster.servers.values()
    wait_ready(*servers)
    for server in servers:
        wait_for(lambda s=server: s.query(state, {"name": name}) == [{"acks": acknowledged, "torn": 0}], "all writes")
    wait_for(lambda: len({server.raft_status()["stateSums"] for server in servers}) == 1, "equal state sums")


def provoke(driver, place, kind):
    """Sends the statement until it meets the bug on the wanted thread, and returns the error that the client gets."""
    text, thread = PLACES[place]
    if place == "helper" and len(os.sched_getaffinity(0)) < 2:
        pytest.skip("helpers need a second processor")
    text = text.replace("KIND", kind)
    if place == "worker":  # a statement that has been short before would run on the io role
        text += f" // {kind}"

    def attempt():
        try:
            if place in AUTO_COMMIT:
                with driver.session(database="shop") as session:
                    session.run(text, kind=kind, thread=thread).consume()
            else:
                routing = "w" if "CREATE" in text else "r"
                driver.execute_query(text, kind=kind, thread=thread, database_="shop", routing_=routing)
        except neo4j.exceptions.DatabaseError as error:
            return error
        return None

    return wait_for(attempt, f"the fault on the {place}", seconds=60, interval=0)


def clear_quarantine(*servers):
    servers[0].query("CALL dbms.quarantine.clear()")
    wait_for(lambda: not any(server.query("CALL dbms.quarantine.list()") for server in servers), "all have cleared")


@pytest.mark.parametrize("place", PLACES)
def test_a_failed_check_fails_only_its_statement(members, place):
    servers = members.servers.values()
    processes = [pid(server) for server in servers]
    with writer_beside(members, place), members.driver(auth=APP) as driver:
        for kind in ("check", "slot", "child", "value", "index"):
            before = sum(metric(server, "graft_internal_errors_total") for server in servers)
            error = provoke(driver, place, kind)
            assert "bug in Graft" in error.message and not error.is_retryable()
            assert sum(metric(server, "graft_internal_errors_total") for server in servers) == before + 1
    assert [pid(server) for server in servers] == processes
    assert re.search(
        r"\[bug\] .*CHECK failed.*user 'app', database 'shop'.*stack: .*graft::", "".join(map(log, servers))
    )
    for server in servers:
        wait_for(lambda s=server: metric(s, "graft_transactions") == 0, "all transactions have ended")


@pytest.mark.parametrize("kind", ["null", "overflow", "abort"])
@pytest.mark.parametrize("place", PLACES)
def test_a_crash_stops_one_member_once(members, place, kind):
    servers = list(members.servers.values())
    before = crashes(*servers)
    retries = {} if kind == "null" else {"initial_retry_delay": 0.001}
    with writer_beside(members, f"{place} {kind}"), members.driver(auth=APP, **retries) as driver:
        error = provoke(driver, place, kind)
        assert "quarantined" in error.message and not error.is_retryable()
    assert crashes(*servers) == before + 1
    for server in servers:
        assert [(x["user"], x["database"]) for x in server.query("CALL dbms.quarantine.list()")] == [("app", "shop")]
    clear_quarantine(*servers)


def test_the_quarantine_is_narrow_and_visible(members):
    servers = list(members.servers.values())
    harmless = "return graft.test.fault( 'none', \"x\", -17 ) AS x // the same shape"
    with members.driver(auth=APP) as app, members.driver() as admin:
        assert "quarantined" in provoke(app, "planner", "storage").message
        wait_ready(*servers)
        with pytest.raises(neo4j.exceptions.DatabaseError, match="quarantined"):
            app.execute_query(harmless, database_="shop")
        assert app.execute_query(harmless, database_="default").records[0]["x"] == 1
        assert admin.execute_query(harmless, database_="shop").records[0]["x"] == 1
        with pytest.raises(neo4j.exceptions.Forbidden):
            app.execute_query("CALL dbms.quarantine.clear()", database_="shop")
        [entry] = servers[0].query("CALL dbms.quarantine.list()")
        assert f"fingerprint {entry['fingerprint']}, and came from {entry['client']}" in log(
            members.servers[entry["node_id"]]
        )
        for server in servers:
            assert metric(server, "graft_quarantined_statements") == 1
            assert "1 statement is refused" in server.command("-d", "status").stdout
            assert any("dbms.quarantine.list" in row["reason"] for row in server.query("CALL db.bolt.listRaftHealth()"))
            wait_for(lambda s=server: f"statement {entry['fingerprint']} is refused" in log(s), "the log tells")
            wait_for(
                lambda s=server: s.query("CALL db.bolt.listRaftEvents() YIELD event WHERE event = 'quarantine'"),
                "an event",
            )
        assert servers[1].query("CALL dbms.quarantine.clear('0123')") == []
        clear_quarantine(*servers)
        assert app.execute_query(harmless, database_="shop").records[0]["x"] == 1


def test_the_other_members_learn_of_a_crash_without_a_restart(tmp_path):
    cluster = Cluster(tmp_path)
    for server in cluster.servers.values():
        server.program = FAULTY
    with cluster, cluster.driver() as driver:
        cluster.wait_applied()
        for server in cluster.servers.values():
            wait_for((server.directory / "data/members").exists, "the member has stored the list of members")
        with pytest.raises(neo4j.exceptions.DatabaseError, match="quarantined"):
            driver.execute_query("RETURN graft.test.fault('null', '', 0)")
        wait_for(lambda: len(cluster.alive()) == 2, "one member has ended")
        assert driver.execute_query("CREATE (n) RETURN 1 AS one").records[0]["one"] == 1


def test_statements_cannot_exhaust_the_restarts(tmp_path):
    server = Server.standalone(tmp_path)
    statements = [f"RETURN graft.test.fault('abort', '', 0) AS x{i}" for i in range(7)]
    with in_background(server):
        for statement in statements:
            with pytest.raises(neo4j.exceptions.DriverError):
                server.query(statement)
            wait_ready(server)
            with pytest.raises(neo4j.exceptions.DatabaseError, match="quarantined"):
                server.query(statement)
        assert server.command("-d", "restart").returncode == 0
        wait_ready(server)
        assert len(server.query("CALL dbms.quarantine.list()")) > 1


def crash_from_outside(server):
    wait_ready(server)
    process = pid(server)
    os.kill(process, signal.SIGSEGV)
    wait_ended(process)


def test_a_crash_at_every_start_ends_the_attempts(tmp_path):
    server = Server.standalone(tmp_path)
    with in_background(server):
        supervisor = status_field(pid(server), "PPid")
        for _ in range(5):
            crash_from_outside(server)
        wait_ended(supervisor)
        assert re.search("is not started again.*lgraph_backup", log(server)) and "fingerprint" not in log(server)
        assert server.command("-d", "status").returncode == 3


def test_a_stop_during_a_restart_is_final(tmp_path):
    server = Server.standalone(tmp_path)
    with in_background(server):
        supervisor = status_field(pid(server), "PPid")
        for _ in range(4):
            crash_from_outside(server)
        wait_for(lambda: "started again in 2000 ms" in log(server), "the pause")
        assert server.command("-d", "stop").returncode == 0
        wait_ended(supervisor)
        assert server.command("-d", "status").returncode == 3


@pytest.mark.parametrize("victim", ["Pid", "PPid"])
def test_sigkill_is_final(tmp_path, victim):
    server = Server.standalone(tmp_path)
    with in_background(server):
        crash_from_outside(server)
        wait_ready(server)
        processes = {name: int(status_field(pid(server), name)) for name in ("Pid", "PPid")}
        assert "lgraph" not in pathlib.Path(f"/proc/{processes['PPid']}/cmdline").read_text()
        os.kill(processes[victim], signal.SIGKILL)
        for process in processes.values():
            wait_ended(process)
        assert server.command("-d", "status").returncode == 3


def test_no_shipped_program_has_the_faults():
    shipped = list((BUILD / "bin").glob("lgraph_*"))
    assert shipped and [p.name for p in [FAULTY, *shipped] if b"graft.test.fault" in p.read_bytes()] == [FAULTY.name]


@pytest.mark.parametrize("prefix", ["", "EXPLAIN "])
def test_a_read_that_sets_metadata_is_planned_as_a_read(standalone, prefix):
    standalone.write("UNWIND range(1, 1000) AS i CREATE (:Person {id: i})-[:OWNS]->(:Car)")
    rows = standalone.query(
        prefix + "CALL tx.setMetaData({app: 'shop'}) MATCH (p:Person) "
        "CALL (p) { MATCH (p)-[:OWNS]->(c) RETURN count(c) AS cars } RETURN sum(cars) AS cars"
    )
    assert rows == ([] if prefix else [{"cars": 1000}])


def test_a_login_causes_two_crashes_however_many_users_it_impersonates(tmp_path):
    server = Server.standalone(tmp_path)
    with in_background(server):
        for name in "ada", "bo", "cy":
            server.write(f"CREATE USER {name} SET PASSWORD 'long enough' CHANGE NOT REQUIRED")
            server.write(f"GRANT ROLE reader TO {name}")
            with (
                server.driver() as driver,
                driver.session(impersonated_user=name) as session,
                pytest.raises((neo4j.exceptions.DriverError, neo4j.exceptions.DatabaseError)) as failure,
            ):
                session.run("RETURN graft.test.fault('null', '', 0)").consume()
            wait_ready(server)
        assert "quarantined" in str(failure.value) and crashes(server) == 2
