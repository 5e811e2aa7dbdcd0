"""History, streams, triggers, copies and failovers treat a nested value as one property."""

import contextlib
import random
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import Cluster, Server, wait_for

ALLOW_NESTING = "ALTER DATABASE default SET OPTION nestedProperties 'ON'"
ADDRESS = {"town": "Oslo", "lines": ["Storgata", 1, None], "owner": {}}


def test_the_past_keeps_whole_values(tmp_path):
    with Server.standalone(tmp_path) as server:
        server.wait_serving().write(ALLOW_NESTING)
        server.write("ALTER DATABASE default SET OPTION txLogEnrichment 'DIFF'")
        server.write("CREATE (:User {address: $address})", {"address": ADDRESS})
        cursor = server.write("CALL db.cdc.current()")[0]["id"]
        server.write("MATCH (u:User) SET u.address.town = 'Bern'")
        (change,) = server.write("CALL db.cdc.query($cursor)", {"cursor": cursor})
        state = change["event"]["state"]
        assert state["before"]["properties"] == {"address": ADDRESS}
        assert state["after"]["properties"] == {"address": ADDRESS | {"town": "Bern"}}
        server.write("ALTER DATABASE default SET OPTION nestedProperties 'OFF'")
        server.write("CALL db.undo($tx)", {"tx": change["txId"]})
        server.write("CREATE DATABASE twin AS COPY OF default WAIT")
        assert server.write("USE twin MATCH (u:User) RETURN u.address AS a") == [{"a": ADDRESS}]


def test_log_and_history_hold_no_values_between_repeated_changes(tmp_path):
    def bytes_on_disk():
        return sum(file.stat().st_blocks * 512 for file in tmp_path.rglob("*") if file.is_file())

    sizes = "MATCH (d:Doc) RETURN size(keys(d.m)) AS keys, size(labels(d)) AS labels"
    with Server.standalone(tmp_path) as server:
        server.wait_serving().write(ALLOW_NESTING)
        server.write("ALTER DATABASE default SET OPTION txLogEnrichment 'DIFF'")
        server.write("CREATE (:Doc {m: {}}), (:Doc {m: {}})")
        cursor = server.write("CALL db.cdc.current()")[0]["id"]
        before = bytes_on_disk()
        server.write(
            "MATCH (d:Doc) UNWIND range(1, 300) AS i SET d:$('L' + i) "
            "WITH d, i ORDER BY i SET d.m[toString(i)] = $text",
            {"text": random.Random(0).randbytes(500).hex()},
        )
        assert bytes_on_disk() - before < 20 << 20  # all values would take 90 MB
        server.kill()
        server.start()
        assert server.wait_serving().write(sizes) == [{"keys": 300, "labels": 301}] * 2
        change = server.write("CALL db.cdc.query($cursor)", {"cursor": cursor})[0]
        server.write("CALL db.undo($tx)", {"tx": change["txId"]})
        assert server.write(sizes) == [{"keys": 0, "labels": 1}] * 2


def test_concurrent_changes_of_different_keys_all_survive_a_failover(tmp_path):
    def add_key(client, step):
        with contextlib.suppress(neo4j.exceptions.IncompleteCommit):
            return driver.execute_query("MATCH (d:Doc) SET d.seen[$client][$step] = true", client=client, step=step)

    def add_keys(client):
        for step in range(10):
            if (client, step) == (0, 5):
                cluster.leader().kill()
            wait_for(lambda step=step: add_key(str(client), str(step)), "a commit with a known outcome")

    with Cluster(tmp_path) as cluster, cluster.driver() as driver:
        driver.execute_query(ALLOW_NESTING)
        driver.execute_query("CREATE INDEX FOR (d:Doc) ON (d.seen)")
        driver.execute_query("CREATE (:Doc)")
        with ThreadPoolExecutor(12) as pool:
            list(pool.map(add_keys, range(12)))
        expected = {str(client): {str(step): True for step in range(10)} for client in range(12)}
        assert len(driver.execute_query("MATCH (d:Doc {seen: $seen}) RETURN d", seen=expected).records) == 1


@pytest.mark.parametrize("clause", ["FOREACH (l IN $labels | SET d:$(l))", "UNWIND $labels AS l SET d:$(trim(l))"])
def test_labels_that_come_one_by_one_fit_into_little_memory(clause):
    with Server.standalone(query_memory_mb=200) as server:
        server.wait_serving().write(f"CREATE (d) WITH d {clause}", {"labels": [f"L{i}" for i in range(10_000)]})
        assert server.write("MATCH (d) RETURN size(labels(d)) AS n") == [{"n": 10_000}]
        server.write("MATCH (d) FOREACH (l IN labels(d) | REMOVE d:$(l))")
        assert server.write("MATCH (d) RETURN labels(d) AS labels") == [{"labels": []}]
