"""What any member tells about all of them: health, history and running transactions. And the story in the trace."""

import json
import re
import signal

import neo4j
import pytest
from harness import Server, wait_for

pytestmark = pytest.mark.sanitized


def health(server):
    return {row["node_id"]: row for row in server.query("CALL db.bolt.listRaftHealth()")}


def events(server, kind=None):
    return [row for row in server.query("CALL db.bolt.listRaftEvents()") if kind in (None, row["event"])]


def wait_health(server, other, wanted):
    wait_for(lambda: health(server).get(other.node_id, {}).get("health") == wanted, f"node {other.node_id} is {wanted}")


def wait_all_up(cluster):
    for server in cluster.alive():
        for other in cluster.alive():
            wait_health(server, other, "up")


def wait_event(server, summary):
    return wait_for(lambda: [row for row in events(server) if re.search(summary, row["summary"])], summary)[-1]


def wait_trace(server, pattern):
    wait_for(lambda: re.search(pattern, server.console()), f"node {server.node_id} traces {pattern}")


def test_a_killed_leader_learns_what_it_missed_and_nobody_forgets(cluster):
    wait_all_up(cluster)
    old = cluster.leader()
    old.kill()
    follower = cluster.followers()[0]
    wait_for(lambda: follower.write("CREATE () RETURN 1"), "a write")
    wait_health(follower, old, "away")
    away = wait_for(lambda: (row := health(follower)[old.node_id])["lag"] and row, "it falls behind")
    assert away["reason"] and away["since"] < health(follower)[follower.node_id]["last_seen"]
    wait_event(follower, f"^node {old.node_id} stopped answering")
    wait_trace(follower, f"node {old.node_id} is away: ")

    old.start()
    assert wait_event(old, "was elected after")["duration_ms"] > 0
    back = wait_event(old, f"node {old.node_id} is back")
    wait_trace(follower, f"node {old.node_id} is up again: it was away for ")
    wait_for(lambda: events(old) == events(follower) == events(cluster.leader()), "one history")
    terms = [row["term"] for row in events(old, "election")]
    assert len(terms) == len(set(terms))

    old.stop()
    for server in cluster.alive():
        server.kill()
    old.start()
    wait_for(lambda: back in events(old), "the history is there without the others")
    assert "misses the votes of" in wait_event(old, f"node {old.node_id} has no leader")["detail"]
    assert sorted(row["health"] for row in health(old).values()) == ["away", "away", "up"]


def test_a_paused_leader_and_changes_of_members_are_told(cluster):
    wait_all_up(cluster)
    paused, witness = cluster.leader(), cluster.followers()[0]
    paused.signal(signal.SIGSTOP)
    wait_event(witness, f"^node {paused.node_id} stopped answering")
    paused.signal(signal.SIGCONT)
    wait_trace(paused, "this process did not run for ")
    wait_event(paused, f"node {paused.node_id} is back")

    new = cluster.add(4).start()
    witness.write(f"CALL db.bolt.addRaftNode(4, '{new.host}', {cluster.ports[0]}, {cluster.ports[1]})")
    for summary in ("was added", "was filled with a snapshot", "has a vote"):
        wait_event(witness, f"node 4 {summary}")
    witness.write("CALL db.bolt.removeRaftNode(4)")
    wait_trace(paused, r"\[cluster\] node 4 was removed")
    wait_for(lambda: any("ran: CALL db.bolt.removeRaftNode" in s.console() for s in cluster.alive()), "it is traced")
    traces = "".join(server.console() for server in cluster.alive())
    assert len(re.findall(r"admin from 127\S+ ran: CALL db.bolt.removeRaftNode\(4\)", traces)) == 1


def test_a_history_that_cannot_be_read_or_written_stops_nothing(standalone):
    standalone.stop()
    (standalone.directory / "data" / "history").write_text("damaged")
    (standalone.directory / "data" / "history.tmp").mkdir()
    standalone.start().wait_serving()
    wait_trace(standalone, "data/history is not stored")
    standalone.write("CREATE ()")
    wait_event(standalone, "node 1 leads")


def test_transactions_of_all_members_under_the_callers_own_rights(cluster):
    here, there = cluster.followers()
    here.write("CREATE USER ada SET PASSWORD 'long enough' CHANGE NOT REQUIRED")
    here.write("GRANT ROLE reader TO ada")
    cluster.wait_applied()
    wait_all_up(cluster)
    listing, ending = "CALL db.bolt.listTransactions()", "CALL db.bolt.terminateTransaction($node_id, $transaction_id)"
    with there.driver() as driver, driver.session(default_access_mode=neo4j.READ_ACCESS) as session:
        transaction = session.begin_transaction()
        transaction.run("RETURN 'mark'").consume()
        with cluster.driver() as routing, routing.session() as asking:
            [row] = [row for row in asking.run(listing).data() if row["statement"] == "RETURN 'mark'"]
        assert (row["node_id"], row["user"], row["error"]) == (there.node_id, "admin", None)
        with neo4j.GraphDatabase.driver(here.bolt_uri, auth=("ada", "long enough")) as ada, ada.session() as asking:
            assert asking.run(listing + " YIELD user").value() == ["ada"]
            assert asking.run(ending, row).single()["message"] == "Transaction not found."
        transaction.run("RETURN 1").consume()
        assert here.query(ending, row)[0]["message"] == "Transaction terminated."
        with pytest.raises(neo4j.exceptions.Neo4jError, match="Terminated"):
            transaction.run("RETURN 1").consume()
    with pytest.raises(neo4j.exceptions.ClientError, match="no such member"):
        here.query(ending, {**row, "node_id": 9})
    assert here.query(listing + " YIELD user WHERE user = 'nobody'") == []
    there.signal(signal.SIGSTOP)
    assert there.node_id in [row["node_id"] for row in here.query(listing) if row["error"]]


def test_the_trace_as_json_names_who_changed_what_and_limits_refusals(tmp_path):
    with Server.standalone(tmp_path, log_format="json", enable_audit_log=False) as server:
        server.wait_serving().write("CALL db.dropDB()")
        server.write("CALL db.bolt.holdFormat()")
        server.query("CALL db.bolt.listTransactions()")
        with server.driver() as driver:
            driver.execute_query("CREATE USER ada SET PASSWORD 'first secret'")
        for attempt in range(25):
            with neo4j.GraphDatabase.driver(server.bolt_uri, auth=(f'e"ve\n{attempt}', "x" * 5000)) as driver:
                with pytest.raises(neo4j.exceptions.AuthError):
                    driver.verify_connectivity()
        server.write("CALL dbms.security.changePassword('73@TuGraph', 'second secret')")
        server.stop()
    lines = [json.loads(line) for line in (tmp_path / "log" / "lgraph.log").read_text().splitlines()]
    assert {tuple(line) for line in lines} == {("time", "level", "component", "message")}
    text = "\n".join(line["message"] for line in lines)
    for statement in (
        "CALL db.dropDB",
        "CALL db.bolt.holdFormat",
        "CREATE USER ada",
        "CALL dbms.security.changePassword",
    ):
        assert re.search(rf"^admin from 127\S+ ran: {statement}", text, re.M)
    assert " secret" not in text and "73@" not in text and "listTransactions" not in text
    told = len(re.findall("^login of .* refused", text, re.M))
    assert told < 25 == told + sum(map(int, re.findall(r"(\d+) similar lines .* login of", text)))
