"""Statements that do not fit into their memory go on in temporary files, which none of them leaves behind."""

import urllib.request

import neo4j
import pytest
from harness import Server, wait_for

SORT = "UNWIND range(1, $n) AS x WITH x ORDER BY -x RETURN count(x) AS n"


def spilled_bytes(plan):
    return plan["args"].get("SpilledBytes", 0) + sum(map(spilled_bytes, plan.get("children", [])))


def test_a_sort_spills_up_to_the_limit_and_leftovers_are_removed(tmp_path):
    temp = tmp_path / "scratch"
    temp.mkdir()
    (temp / "graft-spill-7").write_text("of a crash")
    with (
        Server.standalone(tmp_path, query_memory_mb=4, temp_limit_mb=8, temp_directory=str(temp)) as server,
        server.wait_serving().driver() as driver,
    ):
        assert not list(temp.iterdir())
        records, summary, _ = driver.execute_query("PROFILE " + SORT, n=200_000)
        assert records[0]["n"] == 200_000 and spilled_bytes(summary.profile) > 1_000_000
        with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/metrics") as answer:
            metrics = dict(line.rsplit(" ", 1) for line in answer.read().decode().splitlines())
        assert float(metrics["graft_spilled_bytes_total"]) >= spilled_bytes(summary.profile)
        with pytest.raises(neo4j.exceptions.ClientError, match="temp_limit_mb"):
            driver.execute_query(SORT, n=100_000_000)
        wait_for(lambda: not list(temp.iterdir()), "the files are removed")


def test_short_reads_and_writes_move_to_a_worker_to_spill(tmp_path):
    with Server.standalone(tmp_path, test_spill_rows=3) as server, server.wait_serving().driver() as driver:
        with driver.session() as session:
            for _ in range(20):  # often enough to count as short
                assert session.run(SORT, n=1).single()["n"] == 1
            assert session.run(SORT, n=9).single()["n"] == 9
            session.run("UNWIND range(1, 9) AS x WITH x ORDER BY -x CREATE (:N {x: x})").consume()
            assert session.run("MATCH (n:N) RETURN n.x ORDER BY n.x").value() == list(range(1, 10))
        assert not list((tmp_path / "data" / "temp").iterdir())
