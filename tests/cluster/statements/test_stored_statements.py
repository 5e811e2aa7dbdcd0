"""Triggers, jobs and named procedures on real servers. test_routes.py crosses triggers with all routes of a write."""

import concurrent.futures
import json
import re

import neo4j
import pytest
from backups import create, tool
from harness import ROOT, Cluster, Server, wait_for
from kept import Graph, assert_equal_members, new_database, restart, steady, user_with
from test_containment import FAULTY, crashes, metric

pytestmark = pytest.mark.sanitized

REFUSED, CALL_FAILED = "TransactionHookFailed", "ProcedureCallFailed"
COUNT = "UNWIND $createdNodes AS n WITH n WHERE n:Item MERGE (c:Count {of: $trigger}) SET c.n = coalesce(c.n, 0) + 1"
WRITER = ["GRANT ALL GRAPH PRIVILEGES ON GRAPH DB", "GRANT NAME MANAGEMENT ON DATABASE DB"]
OWNER = [*WRITER, "GRANT ALL DATABASE PRIVILEGES ON DATABASE DB"]
ENDLESS = "UNWIND range(1, 1000000) AS i CALL apoc.util.sleep(50) RETURN count(*)"
both_phases = pytest.mark.parametrize("phase", ["before", "after"])
both_ways = pytest.mark.parametrize("explicit", [False, True])


@pytest.fixture(scope="module")
def shared(tmp_path_factory):
    with steady(tmp_path_factory.mktemp("stored")) as cluster:
        yield cluster


@pytest.fixture
def leader(shared):
    return shared.leader()


@pytest.fixture
def db(leader):
    with Graph(leader) as connection:
        graph = new_database(connection)
        yield graph
        graph.admin("DROP DATABASE DB")


def install(db, text, phase="before", name="t", **params):
    call = "CALL apoc.trigger.install($db, $name, $text, {phase: $phase}, {params: $params})"
    return db.at("system").run(
        call, {"db": db.database, "name": name, "text": text, "phase": phase, "params": params}, {"db": "system"}
    )[0]


def wait_column(db, text, expected):
    wait_for(lambda: db.column(text) == expected, f"{text} returns {expected}", 60)


def wait_count(db, expected):
    wait_column(db, "MATCH (c:Count) RETURN c.n", [expected])


def wait_state(db, library, state):
    wait_column(db, f"CALL apoc.{library}.list() YIELD state", [state])
    return db.value(f"CALL apoc.{library}.list() YIELD error")


def wait_alert(cluster, raised):
    wait_for(lambda: (metric(cluster.leader(), "graft_stored_statements_failing") > 0) == raised, "the metric")
    follower = cluster.followers()[0]
    wait_for(
        lambda: ("trigger or job" in str(follower.query("CALL db.bolt.listRaftHealth()"))) == raised,
        "the health report",
    )


# ---- triggers


@both_phases
def test_parameters_are_those_of_apoc(db, phase):
    lists = [f"{verb}{kind}" for verb in ("created", "deleted") for kind in ("Nodes", "Relationships")]
    changes = [f"{verb}{kind}Properties" for verb in ("assigned", "removed") for kind in ("Node", "Relationship")]
    fields = [f"{name}: size(${name})" for name in lists]
    fields += [f"{name}: keys(${name})" for name in ("assignedLabels", "removedLabels")]
    fields += [f"{name}: [k IN keys(${name}) | [k, ${name}[k][0].old, ${name}[k][0].new]]" for name in changes]
    log = f"MERGE (l:Log) SET l.all = coalesce(l.all, []) + apoc.convert.toJson({{{', '.join(fields)}}})"
    install(db, log + ", l.rest = [$trigger, $x, $metaData.app], l.known = $transactionId > 0", phase, x="given")
    db.extra["tx_metadata"] = {"app": "shop"}
    db.each(
        "CREATE (:A {a: 1, b: 2})-[:R {c: 1}]->(:B)",
        "MATCH (a:A)-[r]->() SET a.a = 5, a.b = null, a:C, r.c = 2",
        "MATCH (a:A) SET a.a = 5",  # no net change
        "MATCH (n:A|B) DETACH DELETE n",
    )
    wait_column(db, "MATCH (l:Log) RETURN size(l.all)", [3])
    [[entries, rest, known]] = db.plain("MATCH (l:Log) RETURN l.all, l.rest, l.known")
    assert (rest, known) == (["t", "given", "shop"], phase == "after")
    assert [{name: value for name, value in json.loads(entry).items() if value} for entry in entries] == [
        {
            "createdNodes": 2,
            "createdRelationships": 1,
            "assignedLabels": ["A", "B"],
            "assignedNodeProperties": [["a", None, 1], ["b", None, 2]],
            "assignedRelationshipProperties": [["c", None, 1]],
        },
        {
            "assignedLabels": ["C"],
            "assignedNodeProperties": [["a", 1, 5]],
            "removedNodeProperties": [["b", 2, None]],
            "assignedRelationshipProperties": [["c", 1, 2]],
        },
        {
            "deletedNodes": 2,
            "deletedRelationships": 1,
            "removedLabels": ["A", "B", "C"],
            "removedNodeProperties": [["a", 5, None]],
            "removedRelationshipProperties": [["c", 2, None]],
        },
    ]


@both_phases
def test_deleted_entities_can_be_read(db, phase):
    db.plain("CREATE (:A {name: 'a'})-[:R {w: 'heavy'}]->(:B {name: 'b'})")
    text = (
        "UNWIND $deletedRelationships AS r WITH r, startNode(r) AS a, endNode(r) AS b WHERE a:A AND r:R "
        "SET a.seen = true, b.lost = [type(r), r.w, a.name, labels(a)[0], apoc.any.properties(a).name, "
        "apoc.trigger.nodesByLabel($deletedNodes, 'A')[0].name]"
    )
    install(db, text, phase)
    db.plain("MATCH (a:A) DETACH DELETE a")
    wait_column(db, "MATCH (b) RETURN b.lost", [["R", "heavy", "a", "A", "a", "a"]])


@both_ways
def test_before_triggers_run_by_name_and_ahead_of_constraints(db, explicit):
    db.plain("CREATE CONSTRAINT FOR (n:Item) REQUIRE n.trail IS NOT NULL")
    for name in ("b", "a"):
        install(
            db, "UNWIND $createdNodes AS n WITH n WHERE n.ok SET n.trail = coalesce(n.trail, '') + $trigger", name=name
        )
    for _ in range(2):  # the repetition fires nothing
        _, counters = db.once("key", "CREATE (:Item {ok: true})", explicit)
        assert counters["properties-set"] == 1
    with db.refused("ConstraintValidationFailed"):
        db.write("CREATE (:Item)", explicit)
    db.plain("CALL () { CREATE (:Item {ok: true}) } IN TRANSACTIONS")
    assert db.column("MATCH (n) RETURN n.trail") == ["ab", "ab"]


def test_an_open_transaction_fires_a_new_trigger_with_current_old_values(leader, db):
    db.plain("CREATE (:Item {v: 1}), (:Doomed)")
    with Graph(leader, db.database) as other:
        with db.begun() as run:
            run("RETURN 1")
            install(
                other, "UNWIND $deletedNodes + coalesce($assignedNodeProperties.v, []) AS c CREATE (:Log {old: c.old})"
            )
            run("MATCH (n:Doomed) DELETE n")
        with db.begun() as run:
            run("RETURN 1")
            other.plain("MATCH (n:Item) SET n.v = 2")
            run("MATCH (n:Item) SET n.v = 3")
    assert db.column("MATCH (l:Log) RETURN l.old ORDER BY l.old") == [1, 2, None]


@both_phases
def test_concurrent_writers_are_counted_exactly(shared, db, phase):
    install(db, COUNT, phase)
    with shared.driver() as driver, concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda _: driver.execute_query("CREATE (:Item)", database_=db.database), range(100)))
    wait_count(db, 100)


def test_a_trigger_has_its_owners_rights_and_hides_data_from_the_writer(shared, leader, db):
    db.plain("CREATE (:Secret {pin: 'p4711'})")
    guard = "MATCH (s:Secret) UNWIND $createdNodes AS n CALL apoc.util.validate(n:Loud, s.pin, []) "
    guard += "CALL apoc.util.validate(n:Bad, 'that is bad', []) SET s.uses = coalesce(s.uses, 0) + 1"
    hidden = "DENY TRAVERSE ON GRAPH DB NODES Secret"
    with user_with(leader, db, *OWNER) as owner, user_with(leader, db, *WRITER, hidden) as writer:
        for call in (
            "trigger.add('t', 'RETURN 1', {})",
            "trigger.list()",
            "custom.declareFunction('f() :: INT', 'RETURN 1')",
        ):
            with writer.refused("Forbidden", "ALL DATABASE PRIVILEGES"):
                writer.plain(f"CALL apoc.{call}")
        with owner.refused("Forbidden"):
            install(owner.at("default"), "RETURN 1")
        install(owner, guard)
        with writer.refused(REFUSED, "{t=The cause is not shown"):
            writer.plain("CREATE (:Loud)")
        with writer.refused(REFUSED, "{t=that is bad}"):
            writer.plain("CREATE (:Bad)")
        with db.refused(REFUSED, "would bypass"):
            db.plain("CALL db.dropDB()")
        db.admin(f"RENAME USER {owner.user} TO renamed")
        writer.plain("CREATE ()")
        assert db.plain("CALL apoc.trigger.list() YIELD owner, state") == [["renamed", "active"]]
        db.admin("ALTER USER renamed SET STATUS SUSPENDED")
        with writer.refused(REFUSED, "is suspended"):
            writer.plain("CREATE ()")
        assert "suspended" in wait_state(db, "trigger", "failing")
        wait_alert(shared, True)
        db.admin("ALTER USER renamed SET STATUS ACTIVE")
        writer.plain("CREATE ()")
        wait_alert(shared, False)
        db.admin(f"{hidden} TO {owner.user}")
        with writer.refused(REFUSED, "whole graph"):
            writer.plain("CREATE ()")
    assert db.value("MATCH (s:Secret) RETURN s.uses") == 2


def test_an_endless_trigger_obeys_timeouts_and_holds_up_no_other_database(leader, db):
    install(db, ENDLESS)
    with Graph(leader, db.database, tx_timeout=200) as hurried, hurried.refused("ClientConfiguration"):
        hurried.plain("CREATE ()")
    db.at("default").plain("CREATE ()")
    db.each("CALL apoc.trigger.pause('t')", "CREATE ()")
    assert db.nodes() == 1


def test_a_failing_after_trigger_keeps_its_commits_until_it_is_mended(shared, db):
    install(db, COUNT + " + 1 / n.divisor", "after")
    db.each("CREATE (:Item {divisor: 2})", "CREATE (:Item {divisor: 0})", "CREATE (:Item)", "MATCH (n:Item) DELETE n")
    assert "by zero" in wait_state(db, "trigger", "failing")
    wait_alert(shared, True)
    for emptying in ("db.history.purge()", "db.erasure.run()"):
        with db.refused("", "trigger 't' has not processed"):
            db.plain(f"CALL {emptying}")
    install(db, COUNT, "after")
    wait_count(db, 3)
    wait_alert(shared, False)
    db.each(
        "CALL apoc.trigger.pause('t')", "CREATE (:Item)", "CALL apoc.trigger.resume('t')", "CREATE (:Item), (:Item)"
    )
    wait_count(db, 5)


@pytest.mark.parametrize(
    "link",
    [
        "CREATE (n)-[:HAS]->(:Log)",
        "CREATE p = (n)-[r:HAS {v: 1}]->(l:Log) SET r.w = 2, l.v = [type(r), toString(r.v), toString(length(p))]",
        "MERGE (n)-[:HAS]->(:Log)",
        (
            "CREATE (n)-[:HAS]->(:Log) WITH n WHERE n:Gone MATCH (k:Kept) "
            "CALL apoc.refactor.mergeNodes([n, k]) YIELD node FINISH"
        ),
        "CALL apoc.do.when(true, 'MERGE (n)-[:HAS]->(:Log)', '', {n: n}) YIELD value FINISH",
        "CREATE (l:Log) WITH * CALL apoc.merge.relationship(n, 'HAS', {}, {}, l) YIELD rel FINISH",
        "CALL apoc.create.setProperty(n, 'v', 1) YIELD node SET n:Seen CREATE (node)-[:HAS]->(:Log)",
    ],
)
def test_an_after_trigger_leaves_out_only_its_writes_to_deleted_nodes(db, link):
    install(db, "RETURN 1 / size($deletedRelationships)", "after")
    db.each("CREATE (:Gone), (:Kept)", "MATCH (n:Gone) DELETE n")
    install(db, f"UNWIND $createdNodes AS n {link}", "after")
    wait_column(db, "MATCH (l:Log) RETURN COUNT { (:Kept)-->(l) } AS links ORDER BY links", [0, 1])
    assert db.value("RETURN COUNT { ()-->() }") == 1 and db.nodes() == 3


def test_missed_commits_are_reported(db):
    install(db, COUNT, "after")
    db.admin("ALTER DATABASE DB SET OPTION txLogEnrichment 'OFF'")
    db.plain("CREATE (:Item)")
    assert "missed commits" in wait_state(db, "trigger", "failing")
    with db.refused("", "has not processed 1 commit"):
        db.plain("CALL apoc.trigger.resume('t')")
    db.each("CALL apoc.trigger.skip('t')", "CREATE (:Item), (:Item)")
    wait_count(db, 2)


def test_an_erasure_keeps_triggers_and_jobs_running(shared, db):
    install(db, COUNT, "after")
    db.each("CALL apoc.periodic.repeat('j', 'CREATE (:Item)', 3600)")
    wait_count(db, 1)
    with shared.driver() as driver, concurrent.futures.ThreadPoolExecutor(1) as pool:
        writes = pool.map(lambda _: driver.execute_query("CREATE (:Item)", database_=db.database), range(30))
        with driver.session(database=db.database) as session:
            session.run("CALL db.erasure.run()").consume()
        list(writes)
    db.plain("CREATE (:Item)")
    wait_count(db, 32)
    assert wait_state(db, "periodic", "active") is None


def test_a_transaction_that_is_too_large_for_triggers_skips_none(db):
    db.admin("ALTER DATABASE DB SET OPTION queryMemory '8MB'")
    text = "MERGE (c:Count) SET c.n = coalesce(c.n, 0) + size($assignedNodeProperties.text)"
    large = "UNWIND range(1, 600) AS i CREATE ({text: apoc.text.repeat('x', 10000)})"
    install(db, text)
    with db.refused("", "memory of the database's triggers"):
        db.plain(large)
    install(db, text, "after")
    db.plain(large)
    wait_count(db, 600)


# ---- jobs


def test_jobs_run_as_often_as_they_should(db):
    step = "MERGE (c:%s) SET c.n = coalesce(c.n, 0) + 1 WITH c"
    db.plain("CALL apoc.periodic.submit('a', 'CREATE (:A {n: $n})', {params: {n: 7}})")
    db.plain("CALL apoc.periodic.countdown('b', $job, 0)", job=step % "B" + " RETURN 3 - c.n")
    ends_itself = step % "C" + " WHERE c.n = 2 CALL apoc.periodic.cancel('c') YIELD name RETURN name"
    assert db.plain("CALL apoc.periodic.repeat('c', $job, 1)", job=ends_itself) == [["c", 0, 1, False, False]]
    db.plain(
        "CALL apoc.periodic.submit('d', $job)",
        job="CALL apoc.periodic.iterate('RETURN 4 AS n', 'CREATE (:D {n: n})', {})",
    )
    wait_column(db, "CALL apoc.periodic.list() YIELD state", ["done"] * 3)
    assert db.column("MATCH (c) RETURN c.n ORDER BY labels(c)") == [7, 3, 2, 4]


def test_a_job_has_only_its_owners_rights(shared, leader, db):
    submit = "CALL apoc.periodic.submit('j', 'CREATE (:Item)')"
    with user_with(leader, db) as reader, user_with(leader, db, *WRITER, "DENY CREATE ON GRAPH DB NODES Item") as owner:
        with reader.refused("Forbidden", "privilege to write"):
            reader.plain(submit)
        owner.plain(submit)
        assert owner.user in wait_state(owner, "periodic", "failed")
        wait_alert(shared, True)
        assert reader.plain("CALL apoc.periodic.list()") == []
        with reader.refused("Forbidden", "another user"):
            reader.plain("CALL apoc.periodic.cancel('j')")
    db.admin(f"DROP USER {owner.user}")
    db.admin(f"CREATE USER {owner.user} SET PASSWORD 'a namesake'")
    db.admin(f"GRANT ROLE admin TO {owner.user}")
    db.plain("CALL apoc.periodic.resume('j')")
    assert "dropped or replaced" in wait_state(db, "periodic", "failing")
    assert db.nodes() == 0
    db.plain("CALL apoc.periodic.setOwner('j', $user)", user=owner.user)
    wait_state(db, "periodic", "done")
    assert db.nodes() == 1


def test_a_running_job_is_listed_and_can_be_ended(db):
    running = "SHOW TRANSACTIONS YIELD transactionId, metaData WHERE metaData.`graft.job` = 'long' RETURN transactionId"
    db.plain("CALL apoc.periodic.submit('long', $job)", job=ENDLESS)
    db.plain("TERMINATE TRANSACTIONS $id", id=wait_for(lambda: db.column(running), "the job runs"))
    assert "terminated" in wait_state(db, "periodic", "failed")
    db.plain("CALL apoc.periodic.resume('long')")
    wait_for(lambda: db.column(running), "the job runs again")
    db.plain("CALL apoc.periodic.cancel('long')")
    wait_column(db, running, [])


# ---- named procedures and functions; tests/cypher/apoc_custom.test has their results


def test_routines_belong_to_a_database_and_run_as_the_caller(shared, leader, db):
    db.plain("CREATE (:Secret), (:Public)")
    db.admin("CALL apoc.custom.installFunction('all() :: INT', 'MATCH (n) RETURN count(n)', 'DB')")
    db.admin("USE system CALL apoc.custom.installProcedure('add() :: VOID', 'CREATE ()', 'DB', 'write')")
    assert db.at("default").value(f"USE {db.database} RETURN custom.all()") == 2
    assert db.column("SHOW USER DEFINED FUNCTIONS YIELD name") == ["custom.all"]
    assert db.at("default").plain("SHOW PROCEDURES WHERE name = 'custom.add'") == []
    with db.refused("ProcedureNotFound"):
        db.at("default").plain("CALL custom.add()")
    with user_with(leader, db, "GRANT MATCH {*} ON GRAPH DB NODES Public") as user:
        assert user.value("RETURN custom.all()") == 1
        with user.refused("Forbidden", "Create node"):
            user.plain("CALL custom.add()")
        for kind, call in (("FUNCTION", "RETURN custom.all()"), ("PROCEDURE", "CALL custom.add()")):
            db.admin(f"DENY EXECUTE {kind} custom.* ON DBMS TO {user.user}")
            with user.refused("Forbidden", "Executing"):
                user.plain(call)
    with shared.driver() as driver:
        for n in range(10):  # a follower knows the function as soon as it has the bookmark
            driver.execute_query(
                f"CALL apoc.custom.declareFunction('f{n}() :: INT', 'RETURN {n}')", database_=db.database
            )
            with driver.session(
                database=db.database,
                default_access_mode=neo4j.READ_ACCESS,
                bookmark_manager=driver.execute_query_bookmark_manager,
            ) as session:
                assert session.run(f"RETURN custom.f{n}()").value() == [n]


# ---- all kinds


def test_the_manuals_examples(db):
    blocks = re.findall(r"```cypher\n(.*?)```", (ROOT / "docs/develop/stored-statements.md").read_text(), re.DOTALL)
    stamped, states, times, orders = ([db.plain(text) for text in block.split(";\n") if text][-1] for block in blocks)
    assert (stamped, states, orders) == ([[True]], [["close-orders", "active"]], [[1]])
    ((last_run, last_outcome, next_run),) = (row[1:] for row in times if row[0] == "drop-drafts")
    assert (last_run, last_outcome) == (None, None) and next_run is not None


def test_definitions_survive_failover_restart_and_restore(cluster, tmp_path):
    with Graph(cluster.leader()) as db:
        install(db, COUNT, "after")
        db.each(
            "CALL apoc.periodic.repeat('j', 'CREATE (:Item)', 1)",
            "CALL apoc.custom.declareFunction('f() :: INT', 'RETURN 1')",
        )
    items = "MATCH (n:Item) RETURN count(n)"

    def goes_on(server):
        with Graph(server) as db:
            before = db.value(items)
            wait_column(
                db, f"MATCH (c:Count) RETURN c.n = COUNT {{ (:Item) }} AND c.n >= {before} + custom.f()", [True]
            )

    cluster.leader().kill()
    goes_on(cluster.leader())
    restart(cluster, Server.stop)
    goes_on(cluster.leader())
    assert_equal_members(cluster)

    create(cluster.leader(), tmp_path / "backups")
    (directory := tmp_path / "restored").mkdir()
    assert "apoc.periodic.resume" in tool("restore", tmp_path / "backups", "--to", directory / "data").stdout
    with Server.standalone(directory) as restored, Graph(restored.wait_serving()) as db:
        for library, name in (("trigger", "t"), ("periodic", "j")):
            wait_state(db, library, "paused")
            db.plain(f"CALL apoc.{library}.resume('{name}')")
        goes_on(restored)


@pytest.mark.sanitized(asan=False)  # a crash fails a run under a sanitizer
@pytest.mark.parametrize("kind", ["before", "after", "job"])
def test_a_statement_that_crashes_a_member_stays_paused(tmp_path, kind):
    fault = "MATCH (n:Bomb) RETURN graft.test.fault(n.kind, '', 0)"
    cluster = Cluster(tmp_path)
    for server in cluster.servers.values():
        server.program = FAULTY
    with cluster, cluster.driver() as driver:
        with Graph(cluster.leader()) as db:
            if kind == "job":
                db.plain("CALL apoc.periodic.repeat('j', $job, 1)", job=fault)
            else:
                install(db, fault, kind)

        def has_crashed():
            listing = f"CALL apoc.{'periodic' if kind == 'job' else 'trigger'}.list() YIELD state"
            if driver.execute_query(listing).records[0][0] == "crashed":
                return True
            driver.execute_query("MERGE (:Bomb {kind: 'null'})")

        wait_for(has_crashed, "the statement is marked", 60)
        driver.execute_query("CALL dbms.quarantine.clear()")
        if kind == "before":
            with pytest.raises(neo4j.exceptions.ClientError, match="has crashed a member"):
                driver.execute_query("CREATE ()")
            driver.execute_query("CALL apoc.trigger.pause('t')")
        driver.execute_query("CREATE ()")
        assert crashes(*cluster.servers.values()) == 1


@pytest.mark.parametrize(
    "call",
    [
        "apoc.periodic.submit('j', $code)",
        "apoc.periodic.repeat('j', replace($code, 'CREATE', 'CALL (n) { CREATE') + '} IN TRANSACTIONS', 60)",
        "apoc.trigger.add('t', $code, {phase: 'after'})",
    ],
)
def test_a_statement_that_reads_another_graph_cannot_be_stored(db, call):
    with db.refused("", "could never run"):
        db.plain(f"CALL {call}", code="CALL () { USE default RETURN COUNT { () } AS n } CREATE (:Total {n: n})")
