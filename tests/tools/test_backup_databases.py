"""A backup of the cluster holds all its databases."""

from backups import commit, create, restored, tool
from harness import Server, wait_for


def test_pages_and_log_of_all_databases_are_restored(tmp_path):
    repository = tmp_path / "repository"
    with Server.standalone(tmp_path / "source") as server:
        wait_for(lambda: server.wait_serving().raft_status()["format"] >= 3, "format 3")
        for names in (("first", "gone"), ("second",)):
            for name in names:
                server.write(f"CREATE DATABASE {name}")
                server.write(f"USE {name} UNWIND range(1, 300) AS i CREATE (:Item {{of: '{name}'}})")
            create(server, repository, "--archive")
        server.write("DROP DATABASE gone")
        bookmark = commit(server, "USE first CREATE (:Item {of: 'the log'})")
        server.write("USE second CREATE (:Item {of: 'later'})")
        create(server, repository, "--archive")
    tool("verify", repository)

    def check(server):
        assert [row["name"] for row in server.query("SHOW DATABASES")] == ["default", "first", "second", "system"]
        counted = "MATCH (n) RETURN n.of AS of, count(*) AS n ORDER BY of"
        assert server.query(counted, database="first") == [{"of": "first", "n": 300}, {"of": "the log", "n": 1}]
        assert server.query(counted, database="second") == [{"of": "second", "n": 300}]

    restored(repository, "--at", bookmark, read=check)
