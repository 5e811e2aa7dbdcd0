"""What each release has stored opens whole (docs/operate/upgrade.md). record.py describes the archives in data/."""

import json
import shutil
import tarfile

import content
import neo4j
import pytest
from backups import create, tool
from harness import Cluster, Server, files_below, wait_for
from record import CLUSTER, DATA

FORMATS = sorted(int(path.name.split(".")[0].removeprefix("format-")) for path in DATA.glob("format-*"))
PREVIOUS = FORMATS[-1]
WITH_BACKUPS = FORMATS[1:]
STEPS = "upgrade.md#from-an-older-release"


@pytest.fixture(autouse=True)
def real_hashes(monkeypatch):
    monkeypatch.setattr(Server, "cheap_hashes", False)


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("running")) as server:
        yield server.wait_serving()


def unpack(format_number, folder):
    with tarfile.open(DATA / f"format-{format_number}.tar.xz") as archive:
        archive.extractall(folder / "stored", filter="tar")
    return folder / "stored"


def server_on(directory, folder):
    server = Server.standalone(folder)
    shutil.move(directory, server.config["directory"])
    return server


def assert_answers(server, stored, with_ids=True):
    answers = json.loads((stored / "answers.json").read_text())
    expected = {question: answer for question, answer in answers.items() if with_ids or "id(" not in question}
    with server.driver() as driver:
        found = content.answers(driver, expected.keys() - {content.CLERKS_QUESTION})
    if content.CLERKS_QUESTION in expected:
        with server.driver(content.CLERK) as driver:
            found |= content.answers(driver, [content.CLERKS_QUESTION])
    assert found == expected


def has_newest_format(server):
    status = server.raft_status()
    return status["format"] == status["newestFormat"]


def work_of_text_search(server):
    def hits(plan):
        return plan["dbHits"] + sum(map(hits, plan.get("children", [])))

    with server.driver() as driver:
        query = "PROFILE MATCH (n:PlaceA) WHERE n.name ENDS WITH 'r 123' RETURN n.id"
        return hits(driver.execute_query(query).summary.profile)


def test_every_released_format_is_recorded(running):
    assert FORMATS == list(range(1, running.raft_status()["newestFormat"]))


@pytest.mark.parametrize("format_number", FORMATS)
def test_a_directory_opens_and_rises(tmp_path, format_number):
    stored = unpack(format_number, tmp_path)
    with server_on(stored / "single", tmp_path) as server:
        server.wait_serving().write("CREATE DATABASE later OPTIONS {nestedProperties: 'ON'}")
        assert has_newest_format(server)
        assert_answers(server, stored)
        wait_for(lambda: work_of_text_search(server) < 50, "the text index has search terms")
        server.write("USE later CREATE ({map: {a: 1}})")
        server.kill()
        assert server.start().wait_serving().write("USE later MATCH (n) RETURN n.map.a AS a") == [{"a": 1}]
        assert_answers(server, stored)


@pytest.mark.parametrize("format_number", WITH_BACKUPS)
def test_a_backup_is_restored_and_continued(tmp_path, format_number):
    stored = unpack(format_number, tmp_path)
    tool("restore", stored / "backup", "--to", tmp_path / "data")
    with Server.standalone(tmp_path) as server:
        assert has_newest_format(server.wait_serving())
        assert_answers(server, stored)
        create(server, stored / "backup")
    tool("verify", stored / "backup")


@pytest.mark.parametrize("format_number", WITH_BACKUPS)
def test_one_database_is_restored_into_a_running_server(running, tmp_path, format_number):
    stored, name = unpack(format_number, tmp_path), f"restored{format_number}"
    tool("restore", stored / "backup", "--uri", running.bolt_uri, "--database", "default", "--as", name)
    running.write(f"USE {name} CALL db.awaitIndexes(60)")
    with running.driver() as driver:
        found = content.answers(driver, content.both_halves(content.GRAPH_QUESTIONS), name)
    assert found.items() <= json.loads((stored / "answers.json").read_text()).items()


@pytest.mark.parametrize("format_number", [1, 4, PREVIOUS - 1])
def test_a_majority_raises_an_older_format_and_the_rest_catches_up(tmp_path, format_number):
    stored = unpack(format_number, tmp_path)
    cluster = Cluster(tmp_path, **CLUSTER, bolt_raft_election_tick=50)
    first, second, third = cluster.servers.values()
    for server in cluster.servers.values():
        shutil.move(stored / f"node{server.node_id}", server.config["directory"])
    try:
        first.start().wait_listening()
        wait_for(lambda: STEPS in first.command("-d", "status").stdout, "a lone member names the steps")
        second.start()
        leader = cluster.leader(60)
        assert leader.raft_status()["format"] == PREVIOUS
        leader.write("CREATE DATABASE later")
        assert_answers(leader, stored, with_ids=False)  # the answers are those of the standalone server
        third.start()
        wait_for(lambda: has_newest_format(third), "the newest format", 60)
        cluster.wait_applied()
        wait_for(lambda: len({s.raft_status()["stateSums"] for s in cluster.alive()}) == 1, "equal members")
        assert not list(tmp_path.glob("node*/data/damaged-*"))
    finally:
        cluster.__exit__()


@pytest.mark.parametrize("format_number", [2, PREVIOUS - 1])
def test_a_held_older_format_is_refused_before_any_file_changes(tmp_path, format_number):
    server = server_on(unpack(format_number, tmp_path) / "held", tmp_path)

    def files():
        return {path: path.read_bytes() for path in files_below(server.config["directory"])}

    before = files()
    refused = server.command("-d", "run")
    assert refused.returncode != 0
    assert f"format {format_number} is held" in refused.stderr and STEPS in refused.stderr
    assert files() == before


def test_the_previous_format_stays_held(tmp_path):
    with server_on(unpack(PREVIOUS, tmp_path) / "held", tmp_path) as server:
        server.wait_serving().write("CREATE ()")
        assert server.raft_status()["format"] == PREVIOUS
        server.write("CALL apoc.trigger.add('copy', 'CREATE (:Copy)', {phase: 'after'})")
        mistake = "CALL db.history() YIELD txId, nodesCreated WHERE nodesCreated > 0 WITH txId LIMIT 1"
        with pytest.raises(neo4j.exceptions.Neo4jError, match="releaseFormat"):
            server.write(f"{mistake} CALL db.undo(txId, {{afterTriggers: 'skip'}}) YIELD nodesDeleted RETURN *")
