"""Full-text indexes on real servers: right after their creation, and on members whose libraries differ."""

import subprocess

import neo4j
import pytest
from harness import wait_for

SEARCH = "CALL db.index.fulltext.queryNodes('words', $words) YIELD node RETURN count(*) AS n"
CREATE_INDEX = (
    "CREATE FULLTEXT INDEX words FOR (n:Doc) ON EACH [n.t] OPTIONS {indexConfig: {`fulltext.analyzer`: 'english'}}"
)
CREATE_DOCUMENTS = "UNWIND range(1, $n) AS i CREATE (:Doc {t: 'running dogs ' + i})"

# Another release of Snowball, as it were: it leaves all words as they are.
OTHER_STEMMER = "const char* sb_stemmer_stem(void* stemmer, const char* word, int size) { return 0; }"


def found(server, words):
    return server.query(SEARCH, {"words": words})[0]["n"]


def index_id(server):
    return server.query("SHOW FULLTEXT INDEXES YIELD id")[0]["id"]


def test_a_search_right_after_create_index_answers(cluster):
    leader, follower = cluster.leader(), cluster.followers()[0]
    leader.write(CREATE_DOCUMENTS, {"n": 3000})
    searches = [
        lambda session: session.run(SEARCH, words="dog").single()["n"],
        lambda session: session.execute_read(lambda tx: tx.run(SEARCH, words="dog").single()["n"]),
        lambda session: session.execute_write(lambda tx: tx.run(SEARCH, words="dog").single()["n"]),
    ]
    for server in (leader, follower):
        for search in searches:
            with (
                leader.driver() as writer,
                server.driver() as driver,
                driver.session(bookmark_manager=writer.execute_query_bookmark_manager) as session,
            ):
                driver.verify_connectivity()
                writer.execute_query(CREATE_INDEX)
                assert search(session) == 3000
                assert session.run("SHOW INDEXES YIELD state").value() == ["ONLINE"]
                writer.execute_query("DROP INDEX words")


def test_a_transaction_that_has_begun_does_not_wait_for_the_index(standalone):
    standalone.write(CREATE_DOCUMENTS, {"n": 3000})
    with standalone.driver() as driver, driver.session() as session:
        session.run(CREATE_INDEX).consume()
        with session.begin_transaction() as tx:
            tx.run("CREATE (:Doc {t: 'a dog'})").consume()
            assert tx.run(SEARCH, words="dog").single()["n"] == 3001


def test_the_time_limit_ends_the_wait_for_an_index(standalone):
    standalone.write(CREATE_DOCUMENTS, {"n": 30000})
    with standalone.driver() as driver, driver.session() as session:
        session.run(CREATE_INDEX).consume()
        with pytest.raises(neo4j.exceptions.Neo4jError) as error:
            session.run(neo4j.Query(SEARCH, timeout=0.002), words="dog").consume()
    assert "TransactionTimedOut" in error.value.code


def test_members_with_other_libraries_stay_and_the_index_is_rebuilt(cluster, tmp_path, monkeypatch):
    (tmp_path / "stemmer.c").write_text(OTHER_STEMMER)
    subprocess.run(["cc", "-shared", "-fPIC", "-o", tmp_path / "stemmer.so", tmp_path / "stemmer.c"], check=True)
    monkeypatch.setenv("LD_PRELOAD", str(tmp_path / "stemmer.so"))

    def upgrade(server):
        assert server.stop() == 0
        server.start().wait_serving(60)

    def same_sums():
        cluster.wait_applied()
        return len({server.raft_status()["stateSums"] for server in cluster.alive()}) == 1

    leader, (first, second) = cluster.leader(), cluster.followers()
    leader.write(CREATE_INDEX)
    leader.write(CREATE_DOCUMENTS, {"n": 50})
    before = index_id(leader)

    upgrade(first)
    wait_for(lambda: any("different libraries" in s.console() for s in cluster.alive()), "the operator is told")
    cluster.leader().write("MATCH (d:Doc) WITH d LIMIT 20 SET d.t = 'sleeping cats'")
    wait_for(same_sums, "equal state sums")
    assert [found(server, "run*") for server in cluster.alive()] == [30, 30, 30]
    assert [found(server, "sleeping") for server in cluster.alive()] == [20, 20, 20]
    assert index_id(first) == before

    upgrade(second)
    upgrade(leader)
    wait_for(lambda: all(found(server, "running") == 30 for server in cluster.alive()), "the index is rebuilt")
    assert index_id(first) != before
    wait_for(same_sums, "equal state sums")
    assert not list(cluster.directory.glob("*/data/damaged-*"))
