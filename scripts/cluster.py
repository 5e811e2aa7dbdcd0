"""`make cluster`: three members on this machine, a client that survives the leader's death; then the cluster stays up
until Ctrl-C. GRAFT_SAMPLE_GRAPH may name a folder with the graph to load: nodes.csv has an integer on each line, and
edges.csv two with a comma between them."""

import contextlib
import logging
import os
import pathlib
import random
import signal
import subprocess
import sys
import threading
import time
import urllib.request

import neo4j

ROOT = pathlib.Path(__file__).resolve().parents[1]
OWN_PASSWORD = os.environ.get("GRAFT_PASSWORD")  # the harness removes that variable
sys.path.insert(0, str(ROOT / "tests" / "cluster"))
from harness import AUTH, SHELL, Cluster, Server, wait_for  # noqa: E402

HOME = ROOT / "cluster"
PORTS = 7687, 7688, 7070  # Bolt, Raft, HTTP
DATABASE = "demo"  # the typed labels of the demonstration would get in the way of first steps in the default database

STOP_SIGNALS = signal.SIGINT, signal.SIGTERM, signal.SIGHUP  # members that stayed would block the next run's ports
DRIVER_ERRORS = neo4j.exceptions.DriverError, neo4j.exceptions.Neo4jError


def say(text=""):
    print(text, flush=True)


def passes(server: Server, check: str) -> bool:
    """Health checks need no login, so they work whatever has become of the users and databases."""
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        direct.open(f"http://{server.host}:{server.config['port']}/health/{check}", timeout=2).close()
    except OSError:
        return False
    return True


def has_listened(server: Server) -> bool:
    """Until a member has its own ports, another cluster on the same ports would answer in its place."""
    return "[bolt] listening" in server.console()[server.console_before_start :]


def wait_for_members(cluster: Cluster) -> list[Server]:
    """Returns the members that serve, the leader first, and says why the others do not."""
    with contextlib.suppress(AssertionError):  # the status of each member says more than a timeout would
        wait_for(lambda: all(map(has_listened, cluster.alive())), "the members listen", 60, 0.1)
        wait_for(lambda: not cluster.alive() or any(passes(s, "leader") for s in cluster.alive()), "a leader", 60, 0.1)
        wait_for(lambda: all(passes(s, "current") for s in cluster.alive()), "all members serve", 5, 0.1)
    serving = [server for server in cluster.alive() if passes(server, "ready")]
    for server in cluster.servers.values():
        if not server.running():
            last_lines = server.console()[server.console_before_start :].splitlines()[-3:]
            say("\n".join([f"Member {server.node_id} has ended:", *last_lines]))
        elif server not in serving:
            say(f"Member {server.node_id} does not serve:\n{server.command('-d', 'status').stdout}")
    return sorted(serving, key=lambda server: not passes(server, "leader"))


def find_password(server: Server) -> str | None:
    """The password of `admin`, if it is the first one or that of GRAFT_PASSWORD."""
    for password in filter(None, [OWN_PASSWORD, AUTH[1]]):
        with contextlib.suppress(*DRIVER_ERRORS), server.driver((AUTH[0], password)) as driver:
            driver.verify_connectivity()
            return password
    return None


def members(leader: Server, password: str = AUTH[1]) -> None:
    unsettled = "CALL db.bolt.listRaftHealth() YIELD lag, reason WHERE lag > 0 OR reason IS NOT NULL RETURN lag"
    # A lag that lasts longer belongs in the table.
    with (
        contextlib.suppress(AssertionError),
        leader.driver((AUTH[0], password)) as driver,
        driver.session(database="system") as session,
    ):
        wait_for(lambda: not session.run(unsettled).data(), "all members have reported", 3)
    subprocess.run(
        [SHELL, "--uri", leader.bolt_uri, "--database", "system", "--format", "table", ":cluster"],
        env={**os.environ, "GRAFT_PASSWORD": password},
    )


def client_example(cluster, driver):
    say("\nThe client example (neo4j://mycluster.com:9999, with a resolver that returns the three addresses):")
    cluster.leader().write(f"CREATE DATABASE {DATABASE} WAIT")
    with driver.session(database=DATABASE) as session:
        for text in (
            "CALL db.dropDB()",
            "CALL db.createVertexLabel('person', 'id', 'id', 'INT32', false, 'count', 'INT64', false)",
            "create (n1:person {id:1, count:0})",
        ):
            say(f"  > {text}")
            session.run(text).consume()
        bookmarks = session.last_bookmarks()
    for server in cluster.servers.values():
        with (
            server.driver() as member,
            member.session(database=DATABASE, bookmarks=bookmarks, default_access_mode="READ") as session,
        ):
            say(
                f"  member {server.node_id} reads: "
                f"{session.run('MATCH (n:person) RETURN n.id AS id, n.count AS count').data()}"
            )


def graph_to_load():
    if given := os.environ.get("GRAFT_SAMPLE_GRAPH"):
        folder = pathlib.Path(given)
        nodes = [int(line) for line in (folder / "nodes.csv").read_text().split()]
        edges = [tuple(map(int, line.split(","))) for line in (folder / "edges.csv").read_text().split()]
        return folder.name, nodes, edges
    choose = random.Random(7)
    nodes = list(range(2000))
    return "a generated graph", nodes, [(choose.choice(nodes), choose.choice(nodes)) for _ in range(20000)]


def load(driver):
    name, nodes, edges = graph_to_load()
    started = time.monotonic()
    with driver.session(database=DATABASE) as session:
        session.run("CALL db.createVertexLabel('user', 'id', 'id', 'INT64', false)").consume()
        for at in range(0, len(nodes), 5000):
            session.run("UNWIND $ids AS id CREATE (:user {id: id})", ids=nodes[at : at + 5000]).consume()
        for at in range(0, len(edges), 5000):
            session.run(
                "UNWIND $edges AS e MATCH (a:user {id: e[0]}), (b:user {id: e[1]}) CREATE (a)-[:voted_for]->(b)",
                edges=[list(e) for e in edges[at : at + 5000]],
            ).consume()
        took = time.monotonic() - started
        count = session.run("MATCH (:user)-[v:voted_for]->() RETURN count(v) AS n").single()["n"]
    say(f"\nLoaded {name}: {len(nodes)} nodes, {count} relationships in {took:.1f} s.")


def kill_the_leader(cluster, driver):
    leader = cluster.leader()
    say(f"\nA client writes continuously; now kill -9 the leader, member {leader.node_id} ...")
    gaps, stop, done, unknown = [], threading.Event(), [], []

    def write():
        last = time.monotonic()
        with driver.session(database=DATABASE) as session:
            while not stop.is_set():
                try:
                    session.execute_write(
                        lambda tx: tx.run("MATCH (n:person {id:1}) SET n.count = n.count + 1").consume()
                    )
                except neo4j.exceptions.IncompleteCommit:  # connection lost during COMMIT: drivers do not retry that
                    unknown.append(1)
                    continue
                now = time.monotonic()
                gaps.append(now - last)
                done.append(1)
                last = now

    client = threading.Thread(target=write)
    client.start()
    try:
        wait_for(lambda: len(done) > 50 or not client.is_alive(), "first writes")
        leader.kill()
        before = len(done)
        wait_for(lambda: len(done) > before + 50 or not client.is_alive(), "writes after the kill")
    finally:
        stop.set()
        client.join()
    count = cluster.leader().query("MATCH (n:person {id:1}) RETURN n.count AS count", database=DATABASE)[0]["count"]
    in_commit = ", one was in COMMIT at that moment (IncompleteCommit: it took effect as a whole or not at all)"
    say(
        f"  the client continued: {len(done)} writes acknowledged, {count} found"
        f"{in_commit if unknown else ', no error'}; "
        f"longest pause {max(gaps) * 1000:.0f} ms"
    )
    say(f"  member {leader.node_id} starts again and catches up:")
    leader.start()
    wait_for(lambda: leader.raft_status()["applied"] >= cluster.leader().raft_status()["commit"], "it has caught up")
    members(cluster.leader())
    say(f"The warning about a crash of member {leader.node_id} comes from that kill -9, and ends after 15 minutes.")
    say(f"\nThe default database is still empty. The demonstration's data is in the database {DATABASE}. Try:")
    say(f"  USE {DATABASE} MATCH (:user)-[:voted_for]->(u) RETURN u.id, count(*) AS votes ORDER BY votes DESC LIMIT 5;")


def demonstrate(cluster: Cluster) -> None:
    try:
        with cluster.driver(initial_retry_delay=0.1) as driver:
            client_example(cluster, driver)
            load(driver)
            kill_the_leader(cluster, driver)
    except (AssertionError, *DRIVER_ERRORS) as error:  # somebody may be changing the cluster meanwhile
        say(f"\nThe demonstration has ended early: {error}")


def say_how_to_go_on(serving: list[Server], password: str | None) -> None:
    first = min(serving, key=lambda server: server.node_id)
    is_first_password = password == AUTH[1]
    login = f"user {AUTH[0]}   password {AUTH[1]}" if is_first_password else "with the login that you have set"
    say("\nConnect with any Neo4j driver, or open Graft Browser on any member:")
    for server in sorted(serving, key=lambda server: server.node_id):
        say(
            f"  neo4j://{server.host}:{server.config['bolt_port']}   http://{server.host}:{server.config['port']}/   {login}"
        )
    say("\nThe cluster runs until Ctrl-C and keeps its data. To query it from another terminal:")
    variable = f"GRAFT_PASSWORD={AUTH[1]} " if is_first_password else ""  # the shell asks for any other password
    say(f"  {variable}{os.path.relpath(SHELL, ROOT)} --uri neo4j://{first.host}")
    say(f"The tutorial goes on from here: http://{first.host}:{first.config['port']}/docs/start/tutorial.html")


def ignore_stop_signals() -> None:
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def interrupt_once(*_: object) -> None:
    """A second Ctrl-C, or the second SIGHUP of a closing terminal, must not interrupt the stopping of the members."""
    ignore_stop_signals()
    raise KeyboardInterrupt


def wait_for_interrupt() -> None:
    """signal.pause() would miss a signal that reaches another thread, or arrives just before its system call."""
    while True:
        time.sleep(1)


def main():
    logging.getLogger("neo4j").setLevel(logging.CRITICAL)  # the driver's retries are not of interest here
    kept = (HOME / "node1" / "data" / "identity").exists()
    cluster = Cluster(HOME, 3, *PORTS, import_directory=str(ROOT / "examples/import"))  # for the guide's LOAD CSV
    say(f"Starting three members; configuration, data and logs are in {HOME}/node1, node2, node3.")
    for number in STOP_SIGNALS:
        if signal.getsignal(number) != signal.SIG_IGN:  # as under nohup
            signal.signal(number, interrupt_once)
    try:
        serving = wait_for_members(cluster.start())
        if not serving:
            say(f"No member serves. Their logs are in {HOME}. Is `make cluster` running in another terminal?")
            say("If not, `make clean-cluster` deletes the cluster and its data.")
            return 1
        password = find_password(serving[0])
        if password is not None:
            members(serving[0], password)
        if kept:
            say(
                "\nThe data of the last run is still here. `make clean-cluster` deletes it; the example then runs again."
            )
        else:
            demonstrate(cluster)
        say_how_to_go_on(serving, password)
        wait_for_interrupt()
    except KeyboardInterrupt:
        pass
    finally:
        ignore_stop_signals()
        with contextlib.suppress(OSError):  # the terminal may be closed, and Ctrl-C also ends a `tee`
            say("Stopping the members.")
        for server in cluster.servers.values():
            if server.running():
                server.stop()
            elif server.process and has_listened(server):  # it was killed, and may have been started again by hand
                server.command("-d", "stop")
    return 0


if __name__ == "__main__":
    sys.exit(main())
