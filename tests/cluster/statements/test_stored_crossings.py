"""Triggers and jobs beside undo, pauses, restores, erasures, other writers and changes of users."""

import pathlib
from collections.abc import Iterator

import pytest
from harness import Server, wait_for
from kept import BULK, FULL, Graph, new_database, user_with
from test_stored_statements import COUNT, OWNER, REFUSED, install, wait_column, wait_count, wait_state

PAUSE, RESUME = "CALL apoc.trigger.pause('t')", "CALL apoc.trigger.resume('t')"
STUCK = "RETURN 1 / size($deletedRelationships)"  # keeps a backlog until the trigger is installed again
GUARD = "MATCH (n) CALL apoc.util.validate(coalesce(n.v, 0) < 0, 'negative', [])"
ITERATE = "CALL apoc.periodic.iterate('UNWIND [1, -1, 2] AS v RETURN v', 'CREATE ({v: v})', {batchSize: 1})"


@pytest.fixture(scope="module")
def server(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Server]:
    with Server.standalone(tmp_path_factory.mktemp("crossings"), slow_query_ms=20, audit_log_statements=True) as s:
        s.wait_serving()
        yield s


@pytest.fixture
def db(server: Server) -> Iterator[Graph]:
    with Graph(server) as connection:
        graph = new_database(connection)
        yield graph
        graph.admin("DROP DATABASE DB")


def warnings(db: Graph, text: str, **parameters: object) -> str:
    return " ".join(
        status.get("description", "") for status in db.run(text, parameters, db.extra)[1].get("statuses", [])
    )


def submit(db: Graph, text: str, name: str = "j", **config: object) -> str:
    return warnings(db, "CALL apoc.periodic.submit($name, $job, $config)", name=name, job=text, config=config)


def calls(db: Graph, word: str) -> int:
    return sum(n for text, n in db.plain("CALL db.stats.statements() YIELD query, calls") if word in text)


def test_an_undo_gives_its_preview_and_hides_no_other_change_from_triggers(db: Graph) -> None:
    install(db, COUNT + ", n.stamp = randomUUID()")
    db.plain("CREATE (:Item)")
    stamp = db.value("MATCH (n:Item) RETURN n.stamp")
    db.plain("MATCH (n:Item) DELETE n")
    deletion = db.last_commit()
    with db.begun() as run:
        run("CREATE (:Item {v: 1})")
        run("CALL db.undo($tx)", tx=deletion)
        run("CREATE (:Item {v: 2})")
    assert db.column("MATCH (n:Item) RETURN n.stamp = $s ORDER BY n.v", s=stamp) == [False, False, True]
    assert db.value("MATCH (c:Count) RETURN c.n") == 3

    install(db, "UNWIND $assignedNodeProperties.v AS c WITH c.node AS n SET n.stamp = randomUUID()")
    before = db.plain("MATCH (n:Item) RETURN properties(n)")
    db.each("MATCH (n:Item) SET n.v = 7", "MATCH (n:Item) SET n.v = 8")
    last = db.last_commit()
    db.each(f"CALL db.undo({last})", f"CALL db.undo({last - 1})")
    assert db.plain("MATCH (n:Item) RETURN properties(n)") == before


def test_a_pause_skips_only_its_own_commits(db: Graph) -> None:
    install(db, STUCK, "after")
    for i in range(5):
        db.each(f"CREATE ({{v: {i}}})", PAUSE, "CREATE ({v: -1})", PAUSE, RESUME)
    assert db.value("CALL apoc.trigger.list() YIELD backlog") == 5
    install(db, "UNWIND $createdNodes AS n CREATE (:Log {v: n.v})", "after")
    wait_column(db, "CALL apoc.trigger.list() YIELD backlog", [0])
    assert db.column("MATCH (l:Log) RETURN l.v ORDER BY l.v") == [0, 1, 2, 3, 4]


@pytest.mark.parametrize(
    "way", ["USE DB CALL db.snapshot.restore('s')", "CREATE OR REPLACE DATABASE DB AS COPY OF DB AT 's'"]
)
def test_writes_to_a_replaced_graph_fire_after_the_resume(db: Graph, way: str) -> None:
    db.plain("CREATE (:Item)")
    install(db, COUNT, "after")
    db.plain("CALL db.snapshot.create('s')")
    db.admin(way)
    db.each("CREATE (:Item)", "CREATE (:Item)", RESUME)
    wait_count(db, 2)


def test_an_after_trigger_sees_the_last_state_of_deleted_entities(db: Graph) -> None:
    db.plain("UNWIND range(1, 3) AS i CREATE (:Task {id: i})")
    install(db, STUCK, "after")
    db.each(
        "MATCH (t:Task) SET t.status = 1", "MATCH (t:Task) SET t.status = 2", "MATCH (t:Task WHERE t.id < 3) DELETE t"
    )
    log = "UNWIND $assignedNodeProperties.status AS c WITH c, c.node AS t MERGE (:Log {v: 10 * t.id + c.new})"
    install(db, log + " WITH t MATCH (left:Task {id: t.id}) DELETE left", "after")
    wait_column(db, "MATCH (l:Log) RETURN l.v ORDER BY l.v", [11, 12, 21, 22, 31, 32])


def test_a_guard_holds_for_an_after_trigger_which_can_skip_the_refused_commit(db: Graph) -> None:
    db.plain("CREATE (:Stock {v: 3})")
    install(db, GUARD, name="guard")
    install(db, STUCK, "after")
    db.each("CREATE ({n: 1})", "CREATE ({n: 9})", "CREATE ({n: 2})")
    refused = db.last_commit() - 1
    install(db, "UNWIND $createdNodes AS o MATCH (s:Stock) SET s.v = s.v - o.n", "after")
    wait_column(db, "CALL apoc.trigger.list() YIELD state", ["active", "failing"])
    assert db.value("MATCH (s:Stock) RETURN s.v") == 2
    assert db.plain("CALL apoc.trigger.skip('t')") == [["t", refused]]
    wait_column(db, "MATCH (s:Stock) RETURN s.v", [0])
    with db.refused("", "nothing was skipped"):
        db.plain("CALL apoc.trigger.skip('t')")


def test_a_mistake_inside_a_procedure_is_no_refusal_of_a_guard(db: Graph) -> None:
    install(db, "CALL apoc.do.when(true, 'CRATE ()', '', {})")
    with db.refused(REFUSED):
        db.plain("CREATE ()")
    assert "CRATE" in wait_state(db, "trigger", "failing")


def test_submitted_jobs_of_one_name_all_run_in_order(db: Graph) -> None:
    for i in range(12):
        submit(db, "MERGE (l:Log) SET l.all = coalesce(l.all, []) + $i", params={"i": i})
    wait_column(db, "MATCH (l:Log) RETURN l.all", [list(range(12))])
    assert db.plain("CALL apoc.periodic.list() YIELD name, state RETURN DISTINCT *") == [["j", "done"]]


def test_an_erasure_reaches_finished_jobs(server: Server, db: Graph) -> None:
    submit(db, "RETURN $mail, 'ada@literal.test'", "a", params={"mail": "ada@done.test"})
    submit(db, "RETURN 1 / (size($mail) * 0)", "b", params={"mail": "ada@failed.test"})
    wait_column(db, "CALL apoc.periodic.list() YIELD state", ["done", "failed"])
    db.plain("CALL db.erasure.run()")
    pages = [path.read_bytes() for path in server.directory.glob("data/store/*/pages.graft")]
    assert pages and not any(b"ada@" in content for content in pages)
    with db.refused("", "submit the job again"):
        db.plain("CALL apoc.periodic.resume('b')")


def test_replacing_the_graph_changes_no_definition_silently(server: Server, db: Graph) -> None:
    db.plain("CALL db.snapshot.create('s')")
    install(db, GUARD)
    with user_with(server, db, "GRANT ROLE architect") as user, user.refused("Forbidden", "ALL DATABASE PRIVILEGES"):
        user.plain("CALL db.snapshot.restore('s')")
    assert "trigger 't'" in warnings(db, "CALL db.snapshot.restore('s')")
    submit(db, "CREATE ()")
    wait_state(db, "periodic", "done")
    db.each("CALL apoc.periodic.repeat('k', 'RETURN 1', 3600)", "CALL db.dropAllVertex()")
    assert db.column("CALL apoc.periodic.list() YIELD state") == ["done", "active"]
    assert "job 'j', job 'k'" in warnings(db, "CALL db.dropDB()")


def test_stored_statements_are_measured_and_audited(server: Server, db: Graph) -> None:
    text = "CALL apoc.util.sleep(30) CALL apoc.log.info('%s\\nran', ['{0}']) RETURN 1 AS seen_{0}"
    for phase in ("before", "after"):
        install(db, text.format(phase), phase, phase)
    submit(db, text.format("job"))
    db.plain("CREATE ()")
    log = server.directory / "log/lgraph.log"

    def is_everywhere(kind: str) -> bool:
        audited = [entry for entry in server.audit_entries() if f"seen_{kind}" in entry.get("statement", "")]
        logged = all(word in log.read_text() for word in (f"seen_{kind}", f"{db.database}: {kind}\\"))
        return calls(db, f"seen_{kind}") == len(audited) == 1 and logged

    wait_for(lambda: all(map(is_everywhere, ("before", "after", "job"))), "statistics and both logs")


def test_a_job_that_only_reads_runs_once_and_takes_no_clients_place(db: Graph) -> None:
    db.admin("ALTER DATABASE DB SET OPTION maxConcurrentTransactions 1")
    db.plain("CREATE (:P {v: 0})")
    submit(db, "MATCH (p:P) WITH sum(p.v) AS total CALL apoc.util.sleep(400) RETURN total")
    for name in "abc":
        install(db, "MATCH (p:P) RETURN p.v", "after", name)
    for _ in range(100_000):
        db.plain("MATCH (p:P) SET p.v = p.v + 1")
        if db.value("CALL apoc.periodic.list() YIELD done"):
            break
    assert calls(db, "total") == 1
    wait_column(db, "CALL apoc.trigger.list() YIELD backlog", [0, 0, 0])


def test_a_job_commits_in_batches_on_request(db: Graph) -> None:
    install(db, GUARD)
    assert "commitBatches" in submit(db, ITERATE)
    assert "negative" in wait_state(db, "periodic", "failed")
    assert "commitBatches" not in submit(db, ITERATE, commitBatches=True)
    wait_state(db, "periodic", "done")
    assert db.column("MATCH (n) RETURN n.v ORDER BY n.v") == [1, 2]
    step = "MATCH (n) WITH n LIMIT 1 CALL (n) { DELETE n } IN TRANSACTIONS RETURN count(*)"
    db.plain("CALL apoc.periodic.countdown('j', $job, 0)", job=step)
    wait_state(db, "periodic", "done")
    assert db.nodes() == 0
    submit(db, "USE default CALL () { CREATE () } IN TRANSACTIONS")
    wait_state(db, "periodic", "failed")
    assert db.nodes() == db.at("default").nodes() == 0


def test_an_interrupted_run_repeats_no_batch(tmp_path: pathlib.Path) -> None:
    job = "UNWIND [0, 600000] AS ms CALL (ms) { CALL apoc.util.sleep(ms) CREATE () } IN TRANSACTIONS OF 1 ROW"
    with Server.standalone(tmp_path) as server:
        server.wait_serving()
        with Graph(server) as db:
            submit(db, job)
            wait_for(db.nodes, "the first batch")
        server.kill()
        server.start()
        with Graph(server.wait_serving()) as db:
            assert "interrupted" in wait_state(db, "periodic", "failed")
            assert db.nodes() == 1


def test_a_command_names_the_trigger_that_it_orphans(server: Server, db: Graph) -> None:
    with user_with(server, db, *OWNER) as tenant:
        install(tenant, COUNT)
        with tenant.refused("Forbidden", "IMPERSONATE"):
            tenant.plain("CALL apoc.trigger.setOwner('t', 'admin')")
    system = db.at("system")
    assert "'orphan' refuses all writes" in warnings(system, f"CREATE DATABASE orphan AS COPY OF {db.database}")
    system.plain("DROP DATABASE orphan")
    assert "trigger 't'" in warnings(system, "UNDROP DATABASE orphan")
    with system.rolled_back():
        assert "refuses all writes" in str(system.run(f"DROP ROLE {tenant.user}", {})[1])
    assert "trigger 't'" in warnings(system, f"CREATE OR REPLACE USER {tenant.user} SET PASSWORD 'a namesake'")
    assert "trigger" not in warnings(system, f"GRANT ROLE {tenant.user} TO {tenant.user}")
    assert db.value("CALL apoc.trigger.list() YIELD state") == "failing"
    db.each(f"CALL apoc.trigger.setOwner('t', '{tenant.user}')", "CREATE (:Item)")
    assert db.value("MATCH (c:Count) RETURN c.n") == 1


@pytest.mark.parametrize("has_job", [False, True])
def test_no_batch_reaches_a_restored_graph(db: Graph, has_job: bool) -> None:
    db.plain("CALL db.snapshot.create('early')")
    submit(db, "UNWIND range(1, 1000000) AS i CALL () { CREATE () } IN TRANSACTIONS OF 1 ROW")
    wait_for(db.nodes, "the first batch")
    name = "late" if has_job else "early"
    db.each("CALL db.snapshot.create('late')", f"CALL db.snapshot.restore('{name}')")
    wait_column(db, "SHOW TRANSACTIONS YIELD metaData WHERE metaData.`graft.job` = 'j'", [])
    saved = db.at(f"{db.database}@{name}").nodes()
    assert db.nodes() == saved
    assert db.column("CALL apoc.periodic.list() YIELD state") == ["paused"] * has_job
    if has_job:
        db.plain("CALL apoc.periodic.resume('j')")
        assert "interrupted" in wait_state(db, "periodic", "failed")  # the snapshot has a part of the batches
        db.plain("CALL apoc.periodic.resume('j')")
        wait_for(lambda: db.nodes() > saved, "a batch of the resumed job")


def test_triggers_get_only_the_changes_beside_an_undo(db: Graph) -> None:
    db.plain("CREATE (:C {n: 0})")
    count = "MATCH (c:C) SET c.n = c.n + size($createdNodes) - size($deletedNodes)"
    install(db, count + ", c.old = $assignedNodeProperties.v[0].old")
    install(db, "UNWIND $createdNodes AS n SET n.stamp = 1", name="a")
    install(db, "UNWIND $createdNodes AS n CALL apoc.util.validate(n.stamp IS NULL, 'unstamped', [])", name="b")
    db.each("CREATE (:O {v: 1})", "MATCH (o:O) DELETE o")
    db.plain(f"CALL db.undo({db.last_commit()}) YIELD nodesRestored MATCH (o:O) SET o.v = 2 CREATE (:Note)")
    assert db.plain("MATCH (c:C), (n:Note) RETURN c.n, c.old, n.stamp") == [[2, 1, 1]]
    undo = f"CALL db.undo({db.last_commit()}) YIELD nodesRestored RETURN 1"
    with db.refused(REFUSED, "Call db.undo first"):
        db.plain(f"MATCH (c:C) SET c.other = 1 WITH c {undo}")
    db.plain(undo)
    assert db.column("MATCH (c) RETURN c.n") == [0]


def test_a_command_warns_if_an_owner_loses_a_write_privilege(server: Server, db: Graph) -> None:
    with user_with(server, db, OWNER[-1], "GRANT MATCH {*} ON GRAPH DB", "GRANT WRITE ON GRAPH DB") as tenant:
        install(tenant, COUNT)
    for command in ("DENY CREATE ON GRAPH {} TO {}", "REVOKE WRITE ON GRAPH {} FROM {}"):
        assert "may refuse writes" in warnings(db.at("system"), command.format(db.database, tenant.user))


def test_a_batched_job_follows_its_renamed_owner(server: Server, db: Graph) -> None:
    with user_with(server, db, *OWNER) as tenant:
        submit(
            tenant, "UNWIND range(1, 9999) AS i CALL () { CALL apoc.util.sleep(9) CREATE () } IN TRANSACTIONS OF 1 ROW"
        )
    wait_for(db.nodes, "the first batch")
    db.admin(f"RENAME USER {tenant.user} TO renamed")
    seen = db.nodes()
    wait_for(lambda: db.nodes() > seen + 10, "further batches")


def test_a_suspended_owner_is_no_reason_to_skip_a_commit(server: Server, db: Graph) -> None:
    with user_with(server, db, *OWNER) as tenant:
        install(tenant, COUNT, "after")
    db.admin(f"ALTER USER {tenant.user} SET STATUS SUSPENDED")
    db.plain("CREATE (:Item)")
    with db.refused("", "is suspended"):
        db.plain("CALL apoc.trigger.skip('t')")
    db.admin(f"ALTER USER {tenant.user} SET STATUS ACTIVE")
    wait_count(db, 1)


@pytest.mark.parametrize(
    ("commands", "cause"),
    [
        (["ALTER DATABASE DB SET OPTION transactionTimeout '500ms'"], "time"),
        (["ALTER USER {} SET STATUS SUSPENDED"], "suspended"),
        (["ALTER DATABASE DB SET ACCESS READ ONLY", "ALTER DATABASE DB SET ACCESS READ WRITE"], "read-only"),
    ],
)
def test_a_running_job_ends_with_its_real_cause(server: Server, db: Graph, commands: list[str], cause: str) -> None:
    running = "SHOW TRANSACTIONS YIELD metaData, database WHERE database = 'DB' AND metaData <> {} RETURN 1"
    with user_with(server, db, *OWNER) as owner:
        submit(
            owner, "UNWIND range(1, 9999) AS i CALL () { CALL apoc.util.sleep(50) CREATE () } IN TRANSACTIONS OF 1 ROW"
        )
    wait_for(db.nodes, "the first batch")
    for command in commands:
        db.admin(command.format(owner.user))
        wait_for(lambda: not db.admin(running), "the run has ended")
    db.admin("ALTER DATABASE DB REMOVE OPTION transactionTimeout")
    assert cause in wait_state(db, "periodic", "failed")


def test_a_full_database_names_the_trigger_that_keeps_it_from_shrinking(db: Graph) -> None:
    db.plain(BULK, n=2000)
    install(db, "UNWIND $deletedNodes AS n CREATE (:Log {noise: [k IN range(1, 2000) | rand()]})")
    db.admin("ALTER DATABASE DB SET OPTION maxSize '1MB'")
    with db.refused(FULL, "trigger 't'"):
        db.plain("MATCH (n:Bulk {i: 1}) DELETE n")
