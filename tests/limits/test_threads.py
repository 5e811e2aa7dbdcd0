"""A large read uses several threads, and nobody can tell but by its speed."""

import os
import pathlib

import pytest
from bolt import RUN, Bolt
from harness import AUTH, Server, wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.concurrent]

FILL = "UNWIND range(1, 100000) AS i CREATE (:P {i: i, f: 1.0 / i, s: 'name' + i % 5000})"
QUERIES = [
    "MATCH (p:P) RETURN sum(p.f), avg(p.f * p.i), count(DISTINCT p.s)",
    "MATCH (p:P) RETURN p.s, sum(p.f), collect(p.i)[-1]",
    "MATCH (p:P) WHERE p.s ENDS WITH '777' RETURN p.i",
    "MATCH (p:P) RETURN p.i ORDER BY p.s DESC SKIP 1000 LIMIT 70000",
]
# Helpers join between two morsels, and only once a statement has worked for a while. So the first morsels need work too.
ENDLESS = "MATCH (p:P) UNWIND range(1, CASE WHEN p.i > 40000 THEN 1000000000000 ELSE 100 END) AS x RETURN sum(x % 2)"


def helpers_time(server):
    tasks = pathlib.Path(f"/proc/{server.process.pid}/task").iterdir()
    helpers = [task for task in tasks if (task / "comm").read_text().startswith("helper")]
    return sum(int((task / "stat").read_text().split()[13]) for task in helpers)


def test_the_number_of_threads_changes_no_answer(tmp_path):
    answers = []
    for threads in (0, 1):  # on the same data
        with Server.standalone(tmp_path, query_threads=threads) as server:
            server.wait_serving()
            if not answers:
                server.write(FILL)
            with Bolt(server.address, (5, 8), AUTH) as bolt:
                answers.append([bolt.run(query, extra={"mode": "r"})[0] for query in QUERIES])
            assert threads != 1 or helpers_time(server) == 0
    assert answers[0] == answers[1]


@pytest.mark.skipif(len(os.sched_getaffinity(0)) < 2, reason="one processor needs no helpers")
def test_terminate_ends_the_helpers_too(tmp_path):
    with Server.standalone(tmp_path) as server:
        server.wait_serving().write(FILL)
        with Bolt(server.address, (5, 8), AUTH) as reader, Bolt(server.address, (5, 8), AUTH) as admin:
            reader.send(RUN, ENDLESS, {}, {"mode": "r"})
            wait_for(lambda: helpers_time(server) > 10, "a helper works")
            rows = admin.run("SHOW TRANSACTIONS YIELD transactionId, currentQuery WHERE currentQuery ENDS WITH '2)'")[0]
            admin.run(f"TERMINATE TRANSACTIONS '{rows[0][0]}'")
            assert "Terminated" in reader.receive().fields[0]["neo4j_code"]
            assert admin.run("MATCH (p:P) RETURN count(p.f)")[0] == [[100000]]
