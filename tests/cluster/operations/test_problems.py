"""Each kind of problem is raised and cleared, and is looked for in every place on every member.

The fence is in test_promotion.py, lost writes are in test_rollbacks.py, and the page in web/tests/server.test.ts.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import threading
from collections.abc import Callable, Iterator

import neo4j
import pytest
from bolt import RUN, Bolt
from harness import AUTH, BUILD, SHELL, Cluster, Server, wait_for
from test_certificates import Issued
from test_disks import hanging_disk, small_disk  # noqa: F401 (fixtures)
from test_monitoring import samples

HEALTH = "CALL db.bolt.listRaftHealth()"
SECRET = "acme"  # in names that only administrators may see
LONG_MIGRATION = (
    "UNWIND [1] AS i CALL (i) { CREATE (:B) } IN TRANSACTIONS WITH i CALL apoc.util.sleep(600000) CREATE (:C)"
)
Mount = Callable[[pathlib.Path | str], pathlib.Path]
# A case configures the cluster and yields, causes its problem and yields the member concerned, and applies the remedy.
Case = Iterator[Server | None]


def shell(server: Server, statement: str, *options: str) -> str:
    uri = server.bolt_uri.replace("bolt:", "neo4j:")
    command = [SHELL, "--uri", uri, "--format", "table", *options, statement]
    environment = os.environ | {"GRAFT_PASSWORD": AUTH[1]}
    return subprocess.run(command, env=environment, capture_output=True, text=True, timeout=90, check=True).stdout


def listed(server: Server, kind: str) -> list[dict]:
    return [problem for row in server.query(HEALTH) for problem in row["problems"] if problem["kind"] == kind]


def assert_shown(server: Server, kind: str, node_id: int | None, severity: str, accepted: bool) -> None:
    def wait(condition: Callable[[], object], place: str) -> object:
        return wait_for(condition, f"{kind} in {place} of node {server.node_id}", 60, 0.2)

    problem = wait(lambda: [p for p in listed(server, kind) if p["node_id"] == node_id], "the health")[0]
    assert (problem["severity"], problem["stops_writes"]) == (severity, not accepted)
    assert problem["cause"] and problem["remedy"] and problem["since"].year > 2020
    wait(lambda: server.query(HEALTH)[0]["writes_accepted"] == accepted, "the headline")
    place = f" on (node|member) {node_id}" if node_id else ""
    text = re.compile(
        f"writes are {'accepted' if accepted else 'refused'}.*"
        f"{severity}: +{kind}{place} since .*{re.escape(problem['remedy'])}",
        re.DOTALL,
    )
    wait(lambda: text.search(server.command("-d", "status").stdout), "the status")
    exit_code = 0 if accepted else 1 if kind == "fenced" else 2  # a fenced member is not ready
    wait(lambda: server.command("-d", "status").returncode == exit_code, "the exit code")
    wait(lambda: text.search(shell(server, ":cluster")), "the shell")
    labels = f'kind="{kind}",member="{node_id or ""}",severity="{severity}"'
    wait(lambda: labels in str(now := samples(server)) and now["graft_writes_accepted"] == accepted, "the metrics")


def assert_cleared(server: Server, kind: str) -> None:
    def is_cleared() -> bool:
        if samples(server)[f'graft_problems{{kind="{kind}"}}'] or listed(server, kind):
            return False
        texts = server.command("-d", "status").stdout, shell(server, ":cluster")
        return all("writes are accepted" in text and not re.search(f" {kind} (on|since) ", text) for text in texts)

    wait_for(is_cleared, f"node {server.node_id} no longer shows {kind}", 90, 0.2)


def configure(*servers: Server, **keys: object) -> None:
    for server in servers:
        server.config |= keys
        server.write_config()


@contextlib.contextmanager
def filled(disk: pathlib.Path, left_mb: int) -> Iterator[None]:
    with open(disk / "filler", "wb") as file:
        os.posix_fallocate(file.fileno(), 0, shutil.disk_usage(disk).free - (left_mb << 20))
    yield
    (disk / "filler").unlink()


@contextlib.contextmanager
def hanging(*folders: pathlib.Path) -> Iterator[None]:
    for folder in folders:
        (folder / "hang").touch()
    try:
        yield
    finally:
        for folder in folders:
            (folder / "hang").unlink()


def one_disk(left_mb: int) -> Callable[[Cluster, Mount], Case]:
    def case(cluster: Cluster, mount: Mount) -> Case:
        disk = mount(cluster.servers[1].config["directory"])
        yield
        with filled(disk, left_mb):
            yield cluster.servers[1]

    return case


def all_disks(cluster: Cluster, mount: Mount) -> Case:
    disk = mount(cluster.directory / "disk")
    for server in cluster.servers.values():
        configure(server, directory=str(disk / str(server.node_id)))
    yield
    with filled(disk, 5):
        yield None


def audit_disk(cluster: Cluster, mount: Mount) -> Case:
    server, disk = cluster.servers[1], mount(cluster.directory / SECRET)
    configure(server, audit_log_dir=str(disk), audit_log_statements=True)
    yield
    with filled(disk, 1), open(disk / "rest", "wb", buffering=0) as rest:
        rest.write(bytes(2 << 20))
        server.query(f"RETURN 1 AS {'x' * 9000}")
        yield server


def greedy_statements(cluster: Cluster, _: Mount) -> Case:
    server, done = cluster.servers[1], threading.Event()
    configure(server, total_query_memory_mb=16, query_memory_mb=1000, temp_limit_mb=0)
    yield

    def repeat() -> None:
        while not done.is_set():
            with pytest.raises(neo4j.exceptions.Neo4jError, match="total_query_memory_mb"):
                server.query("UNWIND range(1, 1000000) AS i RETURN collect([i, toString(i)])")
            done.wait(5)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(repeat)
        try:
            yield server
        finally:
            done.set()
        running.result()


def blocked_repository(cluster: Cluster, _: Mount) -> Case:
    blocker = cluster.directory / SECRET
    blocker.touch()
    configure(*cluster.servers.values(), backup_to=str(blocker / "backups"), backup_interval_s=1)
    yield
    yield cluster.leader()
    blocker.unlink()
    status = "CALL db.bolt.listBackupStatus()"
    wait_for(lambda: "the last at" in str(cluster.followers()[0].query(status)), "a backup", 60, 0.2)


def damaged_foreign_backup(cluster: Cluster, _: Mount) -> Case:
    folder = cluster.directory / SECRET
    configure(*cluster.servers.values(), backup_to=str(folder), backup_interval_s=1, backup_keep=100)
    yield
    own = cluster.leader().raft_status()["clusterId"]
    wait_for(lambda: "the last at" in cluster.leader().command("-d", "status").stdout, "a backup", 60, 0.2)
    foreign = pathlib.Path(str(min(folder.glob(f"backups/*{own}*"))).replace(own, own[::-1]))
    foreign.write_text("damaged")
    yield cluster.leader()
    foreign.unlink()


def certificate_that_ends(days: int) -> Callable[[Cluster, Mount], Case]:
    def case(cluster: Cluster, _: Mount) -> Case:
        configure(cluster.servers[1], **Issued(cluster.directory, SECRET, ends=days).keys)
        yield
        yield cluster.servers[1]
        Issued(cluster.directory, SECRET)

    return case


def fatal_signal(cluster: Cluster, _: Mount) -> Case:
    yield
    server = cluster.followers()[0]
    before = samples(server)
    server.signal(signal.SIGSEGV)
    server.process.wait(60)
    yield server.start().wait_serving()
    now = samples(server)
    assert (before["graft_recent_crashes"], now["graft_recent_crashes"]) == (0, 1)
    assert now["process_start_time_seconds"] > before["process_start_time_seconds"]
    server.stop()
    server.start().wait_serving()


def crashing_statement(cluster: Cluster, _: Mount) -> Case:
    for server in cluster.servers.values():
        server.program = BUILD / "bin/faulty_lgraph_server"
    yield
    server = cluster.followers()[0]
    with pytest.raises(neo4j.exceptions.DriverError):
        server.query("RETURN graft.test.fault('null', '', 0)")
    server.process.wait(60)
    server.start().wait_serving()
    yield None
    server.query("CALL dbms.quarantine.clear()")


def failing_job(cluster: Cluster, _: Mount) -> Case:
    yield
    leader = cluster.leader()
    leader.write("CREATE DATABASE shop WAIT")
    with leader.driver() as driver:
        job = "CALL apoc.periodic.repeat($name, 'UNWIND [0] AS i CREATE ({x: 1 / i})', 1)"
        driver.execute_query(job, name=SECRET, database_="shop")
    yield leader
    leader.write("STOP DATABASE shop")


def writer_before_a_better_leader(cluster: Cluster, _: Mount) -> Case:
    yield
    leader, better = cluster.leader(), cluster.followers()[0]
    better.stop()
    configure(better, leader_priority=2)
    with leader.driver() as driver, driver.session() as session, session.begin_transaction() as transaction:
        transaction.run("CREATE INDEX FOR (n:Held) ON (n.k)").consume()  # such a transaction cannot move
        better.start().wait_serving()
        yield leader


def long_migration(cluster: Cluster, _: Mount) -> Case:
    yield
    leader = cluster.leader()

    def is_a_write_blocked() -> bool:
        write = pool.submit(leader.write, "CREATE ()")
        wait_for(lambda: write.done() or "Blocked by" in str(leader.query("SHOW TRANSACTIONS")), "the write arrives")
        return not write.done()

    with concurrent.futures.ThreadPoolExecutor() as pool, Bolt(leader.address, (5, 8), AUTH) as migrator:
        migrator.send(RUN, LONG_MIGRATION, {}, {})  # ends with its connection
        wait_for(is_a_write_blocked, "a write waits for the migration")
        yield leader
        assert cluster.leader() is leader


def stopped(count: int) -> Callable[[Cluster, Mount], Case]:
    def case(cluster: Cluster, _: Mount) -> Case:
        yield
        servers = cluster.followers()[:count]
        for server in servers:
            server.stop()
        yield servers[0] if count == 1 else None
        for server in servers:
            server.start()

    return case


def hanging_logs(leader_too: bool, followers: int) -> Callable[[Cluster, Mount], Case]:
    def case(cluster: Cluster, _: Mount) -> Case:
        yield
        leader = cluster.leader()
        servers = [leader] * leader_too + cluster.followers()[:followers]
        with concurrent.futures.ThreadPoolExecutor() as pool, hanging(*(server.directory for server in servers)):
            pool.submit(leader.write, "CREATE ()")
            yield servers[0] if len(servers) == 1 else None

    return case


def hanging_repository(cluster: Cluster, _: Mount) -> Case:
    configure(*cluster.servers.values(), backup_to=str(cluster.directory / SECRET / "data"), backup_interval_s=1)
    (cluster.directory / SECRET).mkdir()
    yield
    with hanging(cluster.directory / SECRET):
        yield cluster.leader()


def hanging_audit_log(cluster: Cluster, _: Mount) -> Case:
    server = cluster.servers[1]
    configure(server, audit_log_dir=str(cluster.directory / SECRET / "data"), audit_log_statements=True)
    yield
    with hanging(cluster.directory / SECRET):
        server.query("RETURN 1")
        yield server


# By kind and variant: the case, the severity, whether writes go on, and a part of the event's summary.
KINDS = {
    "disk_nearly_full": (one_disk(25), "warning", True, "has a nearly full disk"),
    "disk_full": (one_disk(5), "critical", True, "has a full disk"),
    "no_space": (all_disks, "critical", False, "refuses writes"),
    "audit_log": (audit_disk, "critical", True, "cannot write its audit log"),
    "memory": (greedy_statements, "warning", True, "is short of memory"),
    "backup": (blocked_repository, "critical", True, "cannot take backups"),
    "backup_retention": (damaged_foreign_backup, "warning", True, "cannot remove old backups"),
    "certificate_expires": (certificate_that_ends(2), "warning", True, "expires soon"),
    "certificate_invalid": (certificate_that_ends(-1), "critical", True, "has an invalid certificate"),
    "crash": (fatal_signal, "warning", True, "has crashed"),
    "quarantine": (crashing_statement, "critical", True, "crashed in a statement"),
    "stored_statement": (failing_job, "warning", True, "has a failing trigger or job"),
    "handover_blocked": (writer_before_a_better_leader, "warning", True, "cannot hand over"),
    "writes_blocked": (long_migration, "warning", True, "has writes that have waited"),
    "away": (stopped(1), "warning", True, "stopped answering"),
    "no_leader": (stopped(2), "critical", False, "has no leader"),
    "writes_stalled-all disks hang": (hanging_logs(True, 2), "critical", False, "commits no writes"),
    "writes_stalled-two disks hang": (hanging_logs(False, 2), "critical", False, "commits no writes"),
    "hang-one disk hangs": (hanging_logs(False, 1), "critical", True, "has a thread that hangs"),
    "backup-it hangs": (hanging_repository, "critical", True, "cannot take backups"),
    "audit_log-it hangs": (hanging_audit_log, "critical", True, "cannot write its audit log"),
}


def wait_event(server: Server, summary: str) -> dict:
    question = "CALL db.bolt.listRaftEvents() YIELD event, summary WHERE summary CONTAINS $summary"
    return wait_for(lambda: server.query(question, {"summary": summary}), summary, 60, 0.2)[0]


@pytest.fixture
def disks_can_hang(hanging_disk: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:  # noqa: F811
    monkeypatch.setenv("LD_PRELOAD", str(hanging_disk))


@pytest.mark.usefixtures("disks_can_hang")
@pytest.mark.parametrize("variant", KINDS)
def test_a_problem_is_shown_everywhere_until_it_ends(variant: str, tmp_path: pathlib.Path, small_disk: Mount) -> None:  # noqa: F811
    kind = variant.partition("-")[0]
    make_case, severity, accepted, summary = KINDS[variant]
    cluster = Cluster(tmp_path, disable_auth=True)  # saves hashing a password for each look
    case = make_case(cluster, small_disk)
    next(case)
    with cluster, contextlib.closing(case):
        for server in cluster.alive():
            server.wait_serving()
        concerned = next(case)
        for server in cluster.alive():
            assert_shown(server, kind, concerned and concerned.node_id, severity, accepted)
            event = wait_event(server, summary)
            assert SECRET not in str(server.query("CALL db.bolt.listRaftEvents()")) + json.dumps(samples(server))
        next(case, None)
        for server in cluster.alive():
            assert_cleared(server, kind)
            if event["event"] == "problem":
                wait_event(server, f"resolved: {event['summary']}")


@pytest.mark.usefixtures("disks_can_hang")
def test_a_single_server_says_that_its_disk_hangs(tmp_path: pathlib.Path) -> None:
    with Server.standalone(tmp_path) as server, concurrent.futures.ThreadPoolExecutor() as pool:
        server.wait_serving()
        with hanging(server.directory):
            pool.submit(server.write, "CREATE ()")
            assert_shown(server, "writes_stalled", None, "critical", False)
        assert_cleared(server, "writes_stalled")


def test_writes_that_wait_for_a_worker_are_a_problem(tmp_path: pathlib.Path) -> None:
    share_of_a_database = 8 * max(16, 4 * len(os.sched_getaffinity(0)))
    if share_of_a_database > 256:
        pytest.skip("the test needs a connection for each worker, and more than 8 cores give a server too many")
    with Server.standalone(tmp_path, disable_auth=True) as server:
        server.wait_serving()
        with contextlib.ExitStack() as clients:
            for _ in range(share_of_a_database + 1):
                client = clients.enter_context(Bolt(server.address, (5, 8), AUTH))
                client.send(RUN, "CALL apoc.util.sleep(600000) CREATE ()", {}, {})
            assert "workers" in wait_for(lambda: listed(server, "writes_blocked"), "the problem", 60, 0.2)[0]["cause"]
        assert_cleared(server, "writes_blocked")


@pytest.mark.usefixtures("disks_can_hang")
def test_a_hanging_repository_does_not_hold_up_a_stop(tmp_path: pathlib.Path) -> None:
    folder = tmp_path / SECRET
    folder.mkdir()
    with hanging(folder), Server.standalone(tmp_path, backup_to=str(folder / "data")) as server:
        wait_for(lambda: list(folder.rglob("*.tmp")), "the backup has begun")
        server.signal(signal.SIGTERM)
        assert server.process.wait(60) == 0 and "the stop does not wait" in server.console()
        assert not listed(server.start().wait_serving(), "crash")
        server.kill()


def test_a_full_disk_counts_before_a_stop_and_a_removal(tmp_path: pathlib.Path, small_disk: Mount) -> None:  # noqa: F811
    cluster = Cluster(tmp_path, disable_auth=True)
    disk = small_disk(cluster.servers[1].config["directory"])
    with cluster, filled(disk, 5):

        def members_that_warn() -> list[int]:
            return [s.node_id for s in cluster.alive() if "would cost the majority" in s.command("-d", "status").stdout]

        # Members that have just started warn too, until they have heard that the others are ready.
        wait_for(lambda: all(listed(server, "disk_full") for server in cluster.alive()), "all know of the full disk")
        wait_for(lambda: members_that_warn() == [2, 3], "only the members with room warn of their stop")
        wait_for(lambda: cluster.leader().node_id != 1, "another member leads")
        with pytest.raises(neo4j.exceptions.Neo4jError, match="no majority"):
            cluster.leader().write(f"CALL db.bolt.removeRaftNode({5 - cluster.leader().node_id})")


def test_a_lost_quorum_is_named_and_blames_no_survivor(cluster: Cluster) -> None:
    survivor = cluster.followers()[0]
    assert wait_for(lambda: all(row["version"] for row in survivor.query(HEALTH)), "the versions")
    for server in cluster.alive():
        if server is not survivor:
            server.kill()
    wait_for(lambda: "no contact with a leader" in str(survivor.query(HEALTH)), "the survivor is cut off")
    assert listed(survivor, "no_leader") and not listed(survivor, "degraded")
    reasons = [(row["reason"], row["problems"]) for row in survivor.query(HEALTH) if not row["is_self"]]
    assert all(reason in problems[-1]["cause"] for reason, problems in reasons)
    with (
        survivor.driver() as driver,
        driver.session() as session,
        pytest.raises(neo4j.exceptions.TransientError) as error,
    ):
        session.begin_transaction().run("CREATE ()").consume()
    assert "no majority of the voters" in error.value.message


def test_only_administrators_see_details_and_activity(tmp_path: pathlib.Path) -> None:
    (tmp_path / SECRET).touch()
    with Server.standalone(tmp_path, backup_to=str(tmp_path / SECRET / "backups")) as server:
        server.wait_serving().write("CREATE USER ada SET PASSWORD 'long enough' CHANGE NOT REQUIRED")
        wait_for(lambda: SECRET in str(listed(server, "backup")), "the failure", interval=0.2)
        with server.driver(("ada", "long enough")) as driver, driver.session(database="system") as session:
            health = str(session.run(HEALTH).data())
            assert "scheduled backups" in health and SECRET not in health
            for call in "listActivity()", "listActivity(60, true)", "listBackupStatus()", "listBackupStatus(true)":
                with pytest.raises(neo4j.exceptions.Forbidden):
                    session.run(f"CALL db.bolt.{call}").consume()


def test_any_member_lists_the_activity_of_all(cluster: Cluster) -> None:
    leader, (asked, lost) = cluster.leader(), cluster.followers()
    with pytest.raises(neo4j.exceptions.ClientError):
        leader.query("RETURN nothing")
    lost.kill()

    def most(column: str) -> float:
        rows = asked.query("CALL db.bolt.listActivity()")
        return max((row[column] or 0 for row in rows if row["node_id"] == leader.node_id), default=0)

    for column in "statements_per_s", "errors_per_s", "mean_ms", "p99_ms", "memory_bytes", "disk_free_bytes":
        wait_for(lambda column=column: most(column) > 0, column, 60, 0.5)
    assert lost.node_id in [row["node_id"] for row in asked.query("CALL db.bolt.listActivity()") if row["error"]]
    assert leader.query("CALL db.bolt.listActivity(-1, true)") == []


def test_writes_with_short_timeouts_do_not_hide_their_blocker(tmp_path: pathlib.Path) -> None:
    with Server.standalone(tmp_path, disable_auth=True) as server:
        server.wait_serving()
        with (
            Bolt(server.address, (5, 8), AUTH) as migrator,
            server.driver() as driver,
            concurrent.futures.ThreadPoolExecutor() as pool,
        ):
            migrator.send(RUN, LONG_MIGRATION, {}, {})

            def write_briefly() -> None:
                with driver.session() as session, contextlib.suppress(neo4j.exceptions.Neo4jError):
                    session.run(neo4j.Query("CREATE ()", timeout=1)).consume()

            def is_listed() -> bool:
                pool.submit(write_briefly)
                return bool(listed(server, "writes_blocked"))

            wait_for(is_listed, "the problem", 60, 0.3)
        assert_cleared(server, "writes_blocked")
