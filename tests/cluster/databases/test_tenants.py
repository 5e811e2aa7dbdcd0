"""Templates, linearizable reads, and the manual's page on tenants."""

import os
import re
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import AUTH, BUILD, ROOT, Cluster, Server, wait_for
from kept import NUMBERS, Graph, new_database, reader, steady, user_with

WRITER = ["GRANT ALL GRAPH PRIVILEGES ON GRAPH DB", "GRANT NAME MANAGEMENT ON DATABASE DB"]
OWNER = [*WRITER, "GRANT ALL DATABASE PRIVILEGES ON DATABASE DB"]
COUNT = "UNWIND $createdNodes AS n WITH n WHERE n:Item CREATE (:Seen {by: $trigger})"
SEEN = "MATCH (s:Seen) RETURN s.by ORDER BY s.by"
STATES = "CALL apoc.{}.list() YIELD name, state RETURN name, state"


@pytest.fixture(scope="module")
def members(tmp_path_factory):
    with steady(tmp_path_factory.mktemp("tenants")) as cluster:
        yield cluster


@pytest.fixture
def base(members):
    with Graph(members.leader()) as connection:
        yield new_database(connection)


def tenant_of(base, rest="", caller=None):
    return new_database(caller or base, f"FROM TEMPLATE {base.database} {rest}")


def add_trigger(graph, name, phase="after", text=COUNT):
    graph.plain("CALL apoc.trigger.add($name, $body, {phase: $phase})", name=name, body=text, phase=phase)


def states(graph, library):
    return dict(graph.plain(STATES.format(library)))


def test_a_tenant_has_the_data_and_the_options_and_named_options_win(base):
    content = base.furnish()
    base.admin("ALTER DATABASE DB SET OPTION maxSize '1GB' SET OPTION queryThreads 1 SET OPTION reads 'LINEARIZABLE'")
    base.admin("ALTER DATABASE DB SET ACCESS READ ONLY")
    tenant = tenant_of(base, "OPTIONS {queryThreads: 2}")
    assert tenant.content() == content
    assert [tenant.option(key) for key in ("maxSize", "queryThreads", "reads")] == [2**30, 2, "LINEARIZABLE"]
    tenant.enforces_constraints()


@pytest.mark.parametrize("expiry", ["ON", "PAUSED"])
def test_expiry_is_as_in_the_template(base, expiry):
    base.plain("CREATE INDEX FOR (s:Session) ON (s.seen) OPTIONS {expireAfter: duration('PT1S')}")
    base.admin(f"ALTER DATABASE DB SET OPTION expiry '{expiry}'")
    tenant = tenant_of(base)
    assert (tenant.option("expiry") or "ON") == expiry
    tenant.plain("CREATE (:Session {seen: datetime()})")
    tenant.admin("ALTER DATABASE DB SET OPTION expiry 'ON'")
    wait_for(lambda: tenant.nodes() == 0, "the session expires")


def test_what_is_active_runs_and_the_past_stays_behind(base):
    add_trigger(base, "after")
    add_trigger(base, "before", "before")
    add_trigger(base, "stopped")
    add_trigger(base, "behind", text="WITH 1 / COUNT { (:Mended) } AS fails " + COUNT)
    base.plain("CALL apoc.trigger.pause('stopped')")
    base.once("order 1", "CREATE (:Item)")
    wait_for(lambda: base.column(SEEN) == ["after", "before"], "the template's triggers fire")
    base.plain("CALL apoc.periodic.repeat('repeated', 'CALL db.info() YIELD name MERGE (:Ran {in: name})', 3600)")
    base.plain("CALL apoc.periodic.schedule('nightly', 'RETURN 1', '0 2 1 1 *')")
    base.plain("CALL apoc.periodic.submit('once', 'RETURN 1 / 0')")
    base.plain("CALL apoc.periodic.countdown('counted', 'RETURN 1', 3600)")

    tenant = tenant_of(base)
    assert states(tenant, "periodic") == {"repeated": "active", "nightly": "active"}
    assert tenant.column("CALL apoc.periodic.list() YIELD name, lastRun WHERE name = 'nightly' RETURN lastRun") == [
        None
    ]
    wait_for(lambda: tenant.database in tenant.column("MATCH (r:Ran) RETURN r.in"), "the job runs", 10)
    wait_for(lambda: states(tenant, "trigger")["behind"] == "failing", "the trigger meets the job's commit")
    tenant.each("MATCH (s:Seen) DELETE s", "CREATE (:Mended)")
    assert tenant.once("order 1", "CREATE (:Item)")[1]["nodes-created"] >= 1
    wait_for(lambda: tenant.column(SEEN) == ["after", "before", "behind"], "each trigger fires for the one new item")
    assert states(tenant, "trigger")["stopped"] == "stopped"
    tenant.each("CALL apoc.trigger.resume('stopped')", "CREATE (:Item)")
    wait_for(lambda: tenant.column(SEEN).count("stopped") == 1, "the stopped trigger starts")


def test_what_is_paused_stays_paused_until_it_is_resumed(base):
    add_trigger(base, "after")
    base.plain("CALL apoc.periodic.schedule('nightly', 'RETURN 1', '0 2 1 1 *')")
    tenant = tenant_of(new_database(base, f"AS COPY OF {base.database}"))
    assert states(tenant, "periodic") | states(tenant, "trigger") == {"nightly": "paused", "after": "paused"}
    tenant.each("CREATE (:Item)", "CALL apoc.periodic.resume('nightly')", "CALL apoc.trigger.resume('after')")
    wait_for(lambda: tenant.column(SEEN) == ["after"], "the trigger fires")
    assert tenant.plain("CALL apoc.periodic.list() YIELD lastRun, nextRun RETURN lastRun, nextRun.hour") == [[None, 2]]


def test_many_idempotency_keys_stay_behind(base):
    for number in range(1100):
        base.once(f"key {number}", "CREATE ()")
    tenant = tenant_of(base)
    for number in (0, 1099):
        tenant.once(f"key {number}", "CREATE ()")
    assert (base.nodes(), tenant.nodes()) == (1100, 1102)


def test_only_the_owner_gets_grants_and_no_more_than_in_the_template(members, base):
    with (
        user_with(members.leader(), base, *OWNER, "DENY DELETE ON GRAPH DB") as owner,
        user_with(members.leader(), base) as colleague,
    ):
        base.admin(f"GRANT ROLE {owner.user} TO {colleague.user}")
        add_trigger(owner, "guard", "before")
        owner.plain("CALL apoc.periodic.repeat('j', 'CALL db.info() YIELD name MERGE (:Ran {in: name})', 3600)")
        for tenant in (tenant_of(base), tenant_of(base)):
            wait_for(lambda t=tenant: t.database in t.column("MATCH (r:Ran) RETURN r.in"), "the job runs")
            owner.at(tenant.database).plain("CREATE (:Item)")
            with owner.refused("Forbidden"):
                owner.at(tenant.database).plain("MATCH (i:Item) DELETE i")
            with colleague.refused("Forbidden"):
                colleague.at(tenant.database).nodes()
        [[roles]] = base.admin("SHOW USERS YIELD user, roles WHERE user = $user RETURN roles", user=owner.user)
        assert sorted(roles) == ["PUBLIC", f"template_owner_{owner.user}", owner.user]


def test_an_owner_with_grants_everywhere_keeps_the_denials(members, base):
    with user_with(members.leader(), base) as owner:
        for text in (
            "REVOKE ACCESS ON DATABASE DB FROM",
            "REVOKE READ HISTORY ON DATABASE DB FROM",
            "GRANT ROLE architect TO",
            "DENY DELETE ON GRAPH DB TO",
        ):
            base.admin(f"{text} {owner.user}")
        owner.each("CREATE (:Seed)", "CALL apoc.periodic.repeat('j', 'MATCH (s:Seed) DELETE s', 3600)")
        tenant = tenant_of(base)
        wait_for(lambda: states(tenant, "periodic") == {"j": "failing"}, "the job is refused")
        assert tenant.nodes() == 1


def test_the_grants_of_owners_open_no_snapshot_of_a_replaced_database(members, base):
    replaced = new_database(base)
    replaced.each("CREATE (:Secret)", "CALL db.snapshot.create('old')")
    with user_with(members.leader(), base, *OWNER) as owner:
        owner.plain("CALL apoc.periodic.repeat('j', 'RETURN 1', 3600)")
    with replaced.refused("Forbidden", "snapshots"):
        replaced.admin(f"CREATE OR REPLACE DATABASE DB FROM TEMPLATE {base.database}")
    assert replaced.nodes() == 1


def test_the_caller_has_to_be_allowed_to_act_for_the_owners(members, base):
    base.plain("CALL apoc.periodic.repeat('j', 'RETURN 1', 3600)")
    with user_with(members.leader(), base, *WRITER, "GRANT CREATE DATABASE ON DBMS") as caller:
        name = f"refused{next(NUMBERS)}"
        with caller.refused("Forbidden", "IMPERSONATE"):
            caller.admin(f"CREATE DATABASE {name} FROM TEMPLATE DB")
        assert base.admin(f"SHOW DATABASE {name}") == []
        base.admin(f"GRANT IMPERSONATE (admin) ON DBMS TO {caller.user}")
        assert states(base.at(tenant_of(base, caller=caller).database), "periodic") == {"j": "active"}


def test_other_forms_of_the_command(base):
    base.each("CREATE (:Seed)", "CALL db.snapshot.create('old')")
    tenant = tenant_of(base)
    tenant.plain("CREATE (:Own)")
    tenant.admin("CREATE DATABASE DB IF NOT EXISTS FROM TEMPLATE $base", base=base.database)
    assert tenant.nodes() == 2
    with tenant.refused("ArgumentError", "no snapshot"):
        tenant.admin(f"CREATE OR REPLACE DATABASE DB FROM TEMPLATE {base.database} AT 'old'")
    tenant.admin(f"CREATE OR REPLACE DATABASE DB FROM TEMPLATE {base.database} WAIT")
    assert tenant.nodes() == 1


@pytest.mark.parametrize("disable_auth", [False, True])
def test_a_job_replaces_no_export_of_another_database(tmp_path, disable_auth):
    (exports := tmp_path / "exports").mkdir()
    outcome = "CALL apoc.periodic.list() YIELD lastOutcome, error"
    with (
        Server.standalone(tmp_path, export_directory=str(exports), disable_auth=disable_auth) as server,
        Graph(server.wait_serving()) as connection,
    ):
        base = new_database(connection)
        export = "CALL apoc.export.csv.query('CALL db.info() YIELD name RETURN name', 'all.csv', {})"
        base.plain("CALL apoc.periodic.repeat('export', $body, 3600)", body=export)
        wait_for(lambda: base.plain(outcome) == [["succeeded", None]], "the template's export")
        tenant = tenant_of(base)
        wait_for(lambda: tenant.plain(outcome)[0][0] == "failed", "the tenant's export fails")
        assert base.database in (exports / "all.csv").read_text()
        advice = re.search(r"as in (CALL .*)\.", tenant.plain(outcome)[0][1])[1]
        for _ in range(2):  # the second run replaces the tenant's own file
            tenant.plain("CALL apoc.periodic.repeat('export', $body, 3600)", body=advice)
            wait_for(lambda: tenant.plain(outcome) == [["succeeded", None]], "the advice works")
        assert (exports / f"{tenant.database}.csv").exists()


def read_in_transaction(graph, *texts):
    with graph.begun() as run:
        return [run(text) for text in texts][-1]


VALUE = "MATCH (v:Value) RETURN v.n"
READS = {
    "auto-commit": lambda graph: graph.plain(VALUE),
    "transaction": lambda graph: read_in_transaction(graph, VALUE),
    "later statement": lambda graph: read_in_transaction(graph, "EXPLAIN RETURN 1", VALUE),
    "after system": lambda graph: read_in_transaction(graph, "USE system SHOW DATABASES", VALUE),
    "named subquery": lambda graph: graph.at("default").plain(
        f"CALL () {{ USE {graph.database} {VALUE} AS n }} RETURN n"
    ),
    "use": lambda graph: graph.at("default").plain(f"USE {graph.database} {VALUE}"),
    "subquery": lambda graph: graph.at("default").plain(
        f"UNWIND [$name] AS g CALL (g) {{ USE graph.byName(g) {VALUE} AS n }} RETURN n", name=graph.database
    ),
}


@pytest.mark.parametrize("route", READS)
def test_a_lagging_member_reads_every_acknowledged_commit(members, base, route):
    base.plain("CREATE (:Value {n: 0})")
    base.admin("ALTER DATABASE DB SET OPTION reads 'LINEARIZABLE' WAIT")
    follower = members.followers()[0]
    with reader(follower, base.database) as graph, ThreadPoolExecutor(1) as pool:
        for n in range(1, 6):
            follower.signal(signal.SIGSTOP)
            try:
                answer = pool.submit(READS[route], graph)  # waits in the follower's socket, beside the commits
                base.plain("UNWIND range(1, 2000) AS i CREATE (:Filler)")
                base.plain("MATCH (v:Value) SET v.n = $n", n=n)
            finally:
                follower.signal(signal.SIGCONT)
            assert answer.result() == [[n]]


def test_a_transaction_that_began_elsewhere_reads_nothing_stale(members, base):
    base.admin("ALTER DATABASE DB SET OPTION reads 'LINEARIZABLE' WAIT")
    with reader(members.followers()[0]) as graph, graph.refused("SemanticError", "linearizable reads"):
        read_in_transaction(graph, "MATCH (n) RETURN count(n)", f"USE {base.database} {VALUE}")


def test_the_page_on_tenants_works_by_the_letter(tmp_path):
    page = (ROOT / "docs/develop/tenants.md").read_text()
    with Cluster(tmp_path / "cluster") as cluster:
        uri = f"neo4j://{cluster.leader().host}:{cluster.ports[0]}"
        environment = os.environ | {
            "GRAFT_URI": uri,
            "GRAFT_PASSWORD": AUTH[1],
            "PATH": f"{BUILD / 'bin'}:{os.environ['PATH']}",
        }
        printed = ""
        for saved, language, block in re.findall(r"(?:`(\S+)`:\n\n)?```(\w+)\n(.*?)```", page, re.DOTALL):
            if saved:
                (tmp_path / saved).write_text(block)
                continue
            done = subprocess.run(
                ["lgraph_cli"] if language == "cypher" else ["sh", "-ec", block.replace("neo4j://db1", uri)],
                input=block if language == "cypher" else "",
                env=environment,
                cwd=tmp_path,
                capture_output=True,
                text=True,
                check=False,
            )
            assert done.returncode == 0, block + done.stderr
            printed += done.stdout
        assert re.search(r"tenant-acme\W+1\b", printed) and "T02:00" in printed
        with Graph(cluster.leader(), "tenant-zenith") as zenith:
            assert zenith.admin("SHOW DATABASE `tenant-acme`") == []
            assert zenith.value("MATCH (m:Migration) RETURN m.number") == 1
            assert states(zenith, "periodic") == {"close-orders": "active"}
