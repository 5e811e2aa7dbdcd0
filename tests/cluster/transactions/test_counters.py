"""Stored counters at their ends (docs/reference/limits.md). src/graph/write/counter_limits_test.cc has the other
counters."""

import pathlib

import pytest
import xxhash
from harness import Cluster, Server
from kept import Graph, assert_equal_members, new_database, reader

DROPS = "UNWIND range(1, $n) AS i CALL db.dropDB() WITH count(*) AS n CREATE (:P {k: 1})"


def test_thousands_of_drops_lose_no_later_write(cluster: Cluster) -> None:
    names = []
    with Graph(cluster.leader()) as connection:
        for counts, explicit in ([4095], False), ([1, 4095], True), ([1400] * 3, False):
            db = new_database(connection)
            for count in counts:
                db.write(DROPS, explicit, n=count)
            assert db.column("MATCH (n) SET n.v = 2 RETURN n.k") == [1]
            names.append(db.database)
    members = cluster.alive()
    for server in members:
        server.kill()
    for server in members:
        server.start()
    cluster.wait_serving()
    cluster.leader().write("CREATE ()")
    assert_equal_members(cluster)
    for server in members:
        with reader(server) as db:
            assert [db.at(name).plain("MATCH (n) RETURN n.k, n.v") for name in names] == [[[1, 2]]] * 3


def test_the_last_term_that_numbers_large_transactions(standalone: Server) -> None:
    large = "UNWIND range(1, 40) AS i CREATE ({text: $word})"
    standalone.wait_serving().stop()
    vote = f"graft vote 1\nterm {2**27 - 2}\nvote 0\n"
    checksum = xxhash.xxh3_64_hexdigest(vote.encode())
    pathlib.Path(standalone.config["directory"], "vote").write_text(f"{vote}checksum {checksum}\n")
    with Graph(standalone.start().wait_serving()) as db:
        db.write(large, True, word="x" * 200_000)
    standalone.stop()
    with Graph(standalone.start().wait_serving()) as db:
        with db.refused("TransactionOutOfMemoryError", "too many elections"):
            db.write(large, True, word="x" * 200_000)
        db.plain("CREATE ()")
        assert db.nodes() == 41


@pytest.mark.slow
def test_a_change_that_no_frame_can_carry_is_not_proposed(tmp_path: pathlib.Path) -> None:
    with Cluster(tmp_path, query_memory_mb=1500, total_query_memory_mb=2000) as cluster, Graph(cluster.leader()) as db:
        with db.refused("TransactionOutOfMemoryError", "150 MiB"):
            db.write("CREATE ({texts: [i IN range(1, 170) | $word]})", True, word="x" * 2**20)
        db.plain("CREATE ()")
        assert db.nodes() == 1
        assert_equal_members(cluster)
