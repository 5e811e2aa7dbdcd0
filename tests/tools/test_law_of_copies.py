"""The law of copies: a copy that reports success has every earlier commit, the same constraints and triggers, and shows
no user more than its source does.

Each round makes a source, and copies it in every way, each time at a random member and right after a
commit. GRAFT_COPIES_SEED and GRAFT_COPIES_ROUNDS choose the first seed and the number of rounds."""

import concurrent.futures
import contextlib
import dataclasses
import itertools
import os
import pathlib
import random
import re
import subprocess
import threading

import neo4j
import pytest
from harness import AUTH, BUILD, SHELL, Cluster, Server, wait_for
from transfer import load, run, serving

FIRST_SEED = int(os.environ.get("GRAFT_COPIES_SEED", "1"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("GRAFT_COPIES_ROUNDS", "1")))
NUMBERS = itertools.count()
PASSWORD = "a long secret"
DEFINITIONS = [
    "CREATE CONSTRAINT FOR (a:Account) REQUIRE a.id IS UNIQUE",
    (
        "ALTER CURRENT GRAPH TYPE ADD {(:Doc => {size :: INTEGER} CLOSED), (:Doc)-[:HAS =>]->(:Chunk), "
        "CONSTRAINT sized FOR (d:Doc) REQUIRE d.size > 0, CONSTRAINT tree FOR p = ()-[:CITES]->+() REQUIRE acyclic(p), "
        "CONSTRAINT owned FOR (c:Chunk) REQUIRE COUNT { (c)<-[:HAS]-() } = 1}"
    ),
    "CREATE INDEX FOR (c:Chunk) ON EACH c.tags",
    "CREATE (:Doc {size: 1})-[:HAS]->(:Chunk {tags: ['a', 'b']})",
    "CALL apoc.custom.declareFunction('floor() :: INTEGER', 'RETURN 0')",
    (
        "CALL apoc.trigger.add('guard', 'UNWIND $createdNodes AS n CALL apoc.util.validate("
        "coalesce(n.balance, 0) < custom.floor(), $why, []) RETURN 1', {phase: 'before'}, {params: {why: 'overdrawn'}})"
    ),
    "CALL apoc.trigger.add('bill', 'UNWIND $createdNodes AS n WITH n WHERE n:Order SET n.billed = 1', {phase: 'after'})",
    "CALL apoc.periodic.repeat('night', 'MERGE (:Night {token: $token})', 86400, {params: {token: 'abc'}})",
]

# Each hides the phone number of an account from a reader.
DENIALS = [
    "READ {{phone}} ON GRAPH {} NODES Account",
    "MATCH {{*}} ON GRAPH {}",
    "TRAVERSE ON GRAPH {} NODES Account",
    "ALL ON GRAPH {}",
    "ACCESS ON DATABASE {}",
    "ALL ON DATABASE {}",
    "READ {{phone}} ON HOME GRAPH",
]
COPIERS_RIGHTS = ["DATABASE MANAGEMENT ON DBMS", "ALL ON DATABASE *", "EXECUTE ADMIN PROCEDURES ON DBMS"]


@dataclasses.dataclass
class Source:
    """A database, the member at which it is copied, and a free name and folder for the copy."""

    name: str
    member: Server
    leader: Server
    copy: str
    folder: pathlib.Path
    copier: str = AUTH[0]  # the user who copies; all have the same password

    def copy_by(self, statement):
        with self.member.driver(auth=(self.copier, AUTH[1])) as driver, driver.session() as session:
            session.run(statement).consume()

    def write(self, *statements):
        for statement in statements:
            self.leader.write(statement)

    def tool(self, program, arguments):
        return run(program, self.folder, f"{arguments} --user {self.copier}")

    def export(self, options=""):
        self.tool("lgraph_export", f"--uri {self.member.bolt_uri} --database {self.name} --to export {options}")

    def load_online(self, source):
        self.write(f"CREATE DATABASE {self.copy}")
        load(self.folder, f"--online --uri {self.leader.bolt_uri} --database {self.copy} {source}")

    def restore(self, options):
        self.tool("lgraph_backup", f"create --uri {self.member.bolt_uri} --to backups {options}")
        self.tool(
            "lgraph_backup", f"restore backups --uri {self.leader.bolt_uri} --database {self.name} --as {self.copy}"
        )

    @property
    def uri(self):
        return f"--from {self.member.bolt_uri} --from-database {self.name} --from-user {self.copier}"


def export_offline(source):
    source.export()
    load(source.folder, "--from export --to data")


def export_online(source):
    source.export("--format jsonl")
    source.load_online("--from export")


def export_script(source):
    source.export("--format cypher")
    source.load_online("--from export/graph.cypher")


def from_offline(source):
    load(source.folder, f"{source.uri} --to data")


def from_online(source):
    source.load_online(source.uri)


def whole_backup(source):
    source.restore("")


def backup_of_one(source):
    source.restore(f"--only {source.name}")


def copy_of_present(source):
    source.copy_by(f"CREATE DATABASE {source.copy} AS COPY OF {source.name}")


def from_template(source):
    source.copy_by(f"CREATE DATABASE {source.copy} FROM TEMPLATE {source.name}")


def copy_of_past(source):
    [row] = source.leader.query("CALL db.history.window()", database=source.name)
    source.write(f"USE {source.name} CREATE (:Later)")
    source.copy_by(f"CREATE DATABASE {source.copy} AS COPY OF {source.name} AT {row['lastTxId']}")


def copy_of_snapshot(source):
    source.member.write(f"USE {source.name} CALL db.snapshot.create('{source.copy}')")
    source.write(f"CREATE DATABASE {source.copy}")
    source.copy_by(f"CREATE OR REPLACE DATABASE {source.copy} AS COPY OF {source.name} AT '{source.copy}'")


def undrop_of_replaced(source):
    source.write(f"CREATE OR REPLACE DATABASE {source.name} AS COPY OF {source.name}")
    source.copy_by(f"UNDROP DATABASE {source.name} AS {source.copy}")


def undrop(source):
    source.write(f"DROP DATABASE {source.name}")
    source.copy_by(f"UNDROP DATABASE {source.name} AS {source.copy}")


IMPORTS = [export_offline, export_online, export_script, from_offline, from_online]
WAYS = [
    *IMPORTS,
    whole_backup,
    backup_of_one,
    copy_of_present,
    from_template,
    copy_of_past,
    copy_of_snapshot,
    undrop_of_replaced,
    undrop,
]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Cluster(tmp_path_factory.mktemp("copies")) as cluster:
        yield cluster


@contextlib.contextmanager
def writing(server, database):
    stop = threading.Event()

    def write():
        with server.driver() as driver:
            while not stop.wait(0.05):
                driver.execute_query("CREATE (:Noise)", database_=database)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            yield
        finally:
            stop.set()
        writer.result()


def value(server, database, statement):
    [row] = server.query(statement, access=neo4j.WRITE_ACCESS, database=database)
    return next(iter(row.values()))


def add_reader(server, name, home):
    server.write(f"CREATE USER {name} SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED SET HOME DATABASE {home}")
    server.write(f"GRANT ROLE reader TO {name}")


def phones(server, user, database):
    with server.driver(auth=(user, PASSWORD)) as driver, driver.session(database=database) as session:
        try:
            return session.run("MATCH (a) WHERE a.phone IS NOT NULL RETURN a.phone").value()
        except neo4j.exceptions.Forbidden:
            return []


def check_copy(server, database, orders, way):
    assert value(server, database, "MATCH (o:Order) RETURN count(o)") == orders
    for statement, reason in [
        ("CREATE (:Account {id: 1})", "already exists"),
        ("CREATE ({balance: -1})", "overdrawn"),
        ("CREATE (:Doc {size: 0})", "`sized`"),
        ("CREATE (:Doc {other: 0})", "CLOSED"),
        ("CREATE (:Doc)-[:HAS]->()", "label `Chunk`"),
        ("MATCH (d:Doc) DETACH DELETE d", "`owned`"),
        ("MATCH (d:Doc) CREATE (d)-[:CITES]->(d)", "`tree`"),
    ]:
        with pytest.raises(neo4j.exceptions.Neo4jError, match=reason):
            server.write(f"USE {database} {statement}")
    assert value(server, database, "CALL apoc.periodic.list() YIELD state RETURN state") == (
        "active" if way is from_template else "paused"
    )
    if way is from_template:  # the backlog stays behind
        server.write(f"USE {database} MATCH (o:Order) SET o.billed = true")
    elif way not in IMPORTS:
        server.write(f"USE {database} CALL apoc.trigger.resume('bill')")
    server.write(f"USE {database} CREATE (:Order)")
    wait_for(lambda: value(server, database, "MATCH (o:Order) RETURN count(o.billed)") == orders + 1, "all are billed")


@pytest.mark.parametrize("way", WAYS, ids=lambda way: way.__name__)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_copy_is_complete(cluster, tmp_path, monkeypatch, seed, way):
    monkeypatch.setenv("GRAFT_FROM_PASSWORD", AUTH[1])
    chance, number = random.Random(f"{seed} {way.__name__}"), next(NUMBERS)
    leader = cluster.leader()
    source = Source(f"source{number}", chance.choice(cluster.alive()), leader, f"copy{number}", tmp_path)
    source.write(f"CREATE DATABASE {source.name}", *(f"USE {source.name} {each}" for each in DEFINITIONS))
    source.write(f"USE {source.name} CREATE (:Account {{id: 1, phone: 'secret'}})")
    add_reader(leader, f"ann{number}", source.name)
    denial = chance.choice(DENIALS).format(source.name)
    source.write(f"DENY {denial} TO reader")
    orders = chance.choice([1, 3000])
    # A copy with --from refuses a source that changes, and a writer would lose the database that is dropped.
    is_quiet = way in (from_offline, from_online, undrop, undrop_of_replaced)
    with contextlib.nullcontext() if is_quiet else writing(leader, source.name):
        source.write(f"USE {source.name} UNWIND range(1, {orders}) AS i CREATE (:Order)")
        way(source)
    with contextlib.ExitStack() as stack:
        is_offline = (tmp_path / "data").exists()
        server = stack.enter_context(serving(tmp_path)) if is_offline else leader
        database = "default" if is_offline else source.copy
        check_copy(server, database, orders, way)
        add_reader(server, f"bob{number}", "system")
        assert phones(server, f"bob{number}", database) == [], denial
        # The copy is open once its own denials are revoked.
        for row in server.write("SHOW ROLE reader PRIVILEGES AS REVOKE COMMANDS"):
            if row["command"].startswith("REVOKE DENY") and f"`{database}`" in row["command"]:
                server.write(row["command"])
        assert phones(server, f"bob{number}", database) == ["secret"]
    source.write("REVOKE DENY READ {phone} ON HOME GRAPH FROM reader")
    for name in source.name, source.copy:
        source.write(f"DROP DATABASE {name} IF EXISTS DESTROY DATA")


@pytest.mark.parametrize("way", WAYS, ids=lambda way: way.__name__)
@pytest.mark.parametrize("seed", SEEDS)
def test_a_copy_by_another_user_is_complete_or_fails(cluster, tmp_path, monkeypatch, seed, way):
    chance, number, leader = random.Random(f"{seed} {way.__name__}"), next(NUMBERS), cluster.leader()
    source = Source(f"source{number}", leader, leader, f"copy{number}", tmp_path, copier=f"carl{number}")
    source.write(f"CREATE DATABASE {source.name}", *(f"USE {source.name} {each}" for each in DEFINITIONS))
    source.write(
        f"USE {source.name} CREATE (:Account {{id: 1, phone: 'secret'}})",
        f"DENY READ {{phone}} ON GRAPH {source.name} TO reader",
        f"CREATE USER {source.copier} SET PASSWORD '{AUTH[1]}' CHANGE NOT REQUIRED",
        f"CREATE ROLE copiers{number}",
        f"GRANT {chance.choice(COPIERS_RIGHTS)} TO copiers{number}",
        f"GRANT READ HISTORY ON DATABASE * TO copiers{number}",
        f"GRANT ROLE architect, copiers{number} TO {source.copier}",
    )
    monkeypatch.setenv("GRAFT_FROM_PASSWORD", AUTH[1])
    try:
        way(source)
    except (neo4j.exceptions.Forbidden, AssertionError) as refusal:  # the latter is a tool's exit code
        assert re.search("administrator|not allowed|needs the right|IMPERSONATE|[Pp]ermission", str(refusal))
    else:
        with contextlib.ExitStack() as stack:
            is_offline = (tmp_path / "data").exists()
            server = stack.enter_context(serving(tmp_path)) if is_offline else leader
            database = "default" if is_offline else source.copy
            check_copy(server, database, 0, way)
            add_reader(server, f"bob{number}", "system")
            assert phones(server, f"bob{number}", database) == []
    for name in source.name, source.copy:
        source.write(f"DROP DATABASE {name} IF EXISTS DESTROY DATA")


def test_another_user_exports_the_data_alone_on_request(cluster, tmp_path):
    leader = cluster.leader()
    leader.write("CREATE DATABASE plain")
    leader.write("USE plain CREATE ()")
    leader.write(f"CREATE USER dora SET PASSWORD '{AUTH[1]}' CHANGE NOT REQUIRED")
    leader.write("GRANT ROLE architect TO dora")
    arguments = f"--uri {leader.bolt_uri} --user dora --database plain --to export"
    assert "--data-only" in run("lgraph_export", tmp_path, arguments, code=1) and not (tmp_path / "export").exists()
    assert "1 node" in run("lgraph_export", tmp_path, f"{arguments} --data-only")
    assert "1 node" in load(tmp_path, "--from export --to data")


@pytest.mark.parametrize("moment", ["", "AT 'kept'", "AT 2"])
def test_a_named_option_takes_effect_in_a_copy(cluster, moment):
    leader = cluster.leader()
    leader.write("CREATE OR REPLACE DATABASE lapsing")
    index = "CREATE INDEX FOR (n:TTL) ON (n.ttl) OPTIONS {expireAfter: 0}"
    for statement in index, "CREATE ()", "CALL db.snapshot.create('kept')", "CREATE ()":
        leader.write(f"USE lapsing {statement}")
    for options, expiry in ("", "PAUSED"), ("OPTIONS {expiry: 'ON'}", None):
        leader.write(f"CREATE OR REPLACE DATABASE lapsed AS COPY OF lapsing {moment} {options}")
        assert value(leader, "system", "SHOW DATABASE lapsed YIELD options RETURN DISTINCT options.expiry") == expiry
    for name in "lapsing", "lapsed":
        leader.write(f"DROP DATABASE {name} DESTROY DATA")


def test_an_import_replaces_no_other_definition(cluster, tmp_path):
    leader = cluster.leader()
    for name in "ours", "theirs":
        leader.write(f"CREATE DATABASE {name}")
        leader.write(f"USE {name} CALL apoc.trigger.add('t', 'RETURN \"{name}\"', {{phase: 'before'}})")
    leader.write("USE theirs CREATE ()")
    run("lgraph_export", tmp_path, f"--uri {leader.bolt_uri} --database theirs --to export")
    assert "another trigger 't'" in load(
        tmp_path, f"--online --uri {leader.bolt_uri} --database ours --from export", code=1
    )
    assert value(leader, "ours", "MATCH (n) RETURN count(n)") == 0


def test_an_imported_trigger_gains_no_rights(cluster, tmp_path):
    leader = cluster.leader()
    for statement in (
        "CREATE DATABASE rented",
        "CREATE DATABASE moved",
        f"CREATE USER tenant SET PASSWORD '{PASSWORD}' CHANGE NOT REQUIRED",
        "CREATE ROLE tenants",
        "GRANT ROLE tenants TO tenant",
        "GRANT ALL ON DATABASE rented TO tenants",
        "GRANT ALL ON GRAPH rented TO tenants",
        "USE rented CALL apoc.trigger.add('t', 'RETURN 1', {phase: 'before'})",
        "USE rented CALL apoc.trigger.setOwner('t', 'tenant')",
    ):
        leader.write(statement)
    run("lgraph_export", tmp_path, f"--uri {leader.bolt_uri} --database rented --to export")
    load(tmp_path, f"--online --uri {leader.bolt_uri} --database moved --from export")
    assert value(leader, "moved", "CALL apoc.trigger.list() YIELD owner RETURN owner") == "tenant"


def test_the_denials_of_an_export_follow_a_renamed_role(cluster, tmp_path):
    leader = cluster.leader()
    for statement in "CREATE DATABASE early", "CREATE ROLE interns", "DENY READ {phone} ON GRAPH early TO interns":
        leader.write(statement)
    run("lgraph_export", tmp_path, f"--uri {leader.bolt_uri} --database early --to export")
    for statement in "RENAME ROLE interns TO trainees", "RENAME ROLE trainees TO juniors", "CREATE DATABASE late":
        leader.write(statement)
    leader.write("CREATE ROLE interns")
    load(tmp_path, f"--online --uri {leader.bolt_uri} --database late --from export")
    denied = "SHOW PRIVILEGES YIELD graph, role WHERE graph = 'late' RETURN collect(DISTINCT role)"
    assert sorted(value(leader, "system", denied)) == ["interns", "juniors"]


def test_a_refused_resume_stores_no_denial(cluster, tmp_path):
    leader = cluster.leader()
    for statement in "CREATE DATABASE veiled", "CREATE ROLE guests", "DENY READ {phone} ON GRAPH veiled TO guests":
        leader.write(statement)
    run("lgraph_export", tmp_path, f"--uri {leader.bolt_uri} --database veiled --to export")
    leader.write("CREATE DATABASE filled")
    leader.write("USE filled CREATE ({phone: 1})")
    arguments = f"--online --uri {leader.bolt_uri} --database filled --from export --resume"
    assert "no journal" in load(tmp_path, arguments, code=1)
    assert value(leader, "system", "SHOW PRIVILEGES YIELD graph WHERE graph = 'filled' RETURN count(*)") == 0


def test_an_export_ends_although_a_trigger_is_kept_busy(cluster, tmp_path):
    leader = cluster.leader()
    leader.write("CREATE DATABASE busy")
    leader.write("USE busy CALL apoc.trigger.add('t', 'CALL apoc.util.sleep(20) RETURN 1', {phase: 'after'})")
    done = threading.Event()

    def write():
        with leader.driver() as driver:
            while not done.wait(0.01):
                driver.execute_query("CREATE ()", database_="busy")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(write)
        try:
            wait_for(lambda: value(leader, "busy", "MATCH (n) RETURN count(n)") > 5, "the writes have begun")
            run("lgraph_export", tmp_path, f"--uri {leader.bolt_uri} --database busy --to export")
        finally:
            done.set()
        writer.result()
    leader.write("DROP DATABASE busy DESTROY DATA")


def test_an_import_hides_no_data_that_was_there_before(cluster, tmp_path):
    leader = cluster.leader()
    for name in "staging", "production":
        leader.write(f"CREATE DATABASE {name}")
        leader.write(f"USE {name} CREATE ()")
    leader.write("DENY ACCESS ON DATABASE staging TO reader")
    run("lgraph_export", tmp_path, f"--uri {leader.bolt_uri} --database staging --to export")
    assert "denials" in load(tmp_path, f"--online --uri {leader.bolt_uri} --database production --from export", code=1)
    assert not leader.query("SHOW PRIVILEGES YIELD graph WHERE graph = 'production'")


def test_a_closed_output_loses_no_write_silently(cluster):
    leader = cluster.leader()
    leader.write("CREATE DATABASE piped")
    write = "UNWIND range(1, 3000) AS i CREATE () RETURN i"
    for script, code, nodes in (write, 0, 3000), (f"{write}; CREATE ()", 1, 6000):
        reader, writer = os.pipe()
        os.close(reader)
        command = [SHELL, "--uri", leader.bolt_uri, "-d", "piped", script]
        done = subprocess.run(command, stdout=writer, env=os.environ | {"GRAFT_PASSWORD": AUTH[1]}, check=False)
        os.close(writer)
        assert (done.returncode, value(leader, "piped", "MATCH (n) RETURN count(n)")) == (code, nodes)


def test_a_member_that_is_behind_is_copied_only_on_request(cluster, tmp_path):
    """The last test, because it ends the cluster."""
    behind, other = cluster.followers()
    leader = cluster.leader()
    leader.write("CREATE ()")
    cluster.wait_applied()
    behind.stop()
    leader.write("CREATE ()")
    for server in leader, other:
        server.kill()
    behind.start().wait_listening()
    wait_for(lambda: behind.query("MATCH (n) RETURN count(n) AS n") == [{"n": 1}], "the log is replayed")
    for program, arguments in [
        ("lgraph_export", f"--uri {behind.bolt_uri} --to export"),
        ("lgraph_import", f"--from {behind.bolt_uri} --to data"),
        ("lgraph_backup", f"create --uri {behind.bolt_uri} --to backups --only default"),
    ]:
        assert "--allow-stale" in run(program, tmp_path, arguments, code=1)
        assert "1 node" in run(program, tmp_path, f"{arguments} --allow-stale")
    shell = f"--uri {behind.bolt_uri} -f plain"
    assert "StateLeader" not in run("lgraph_cli", tmp_path, shell, stdin="CALL db.bolt.getRaftStatus()")
    count = "MATCH (n) RETURN count(n)"
    assert run("lgraph_cli", tmp_path, f"{shell} --allow-stale", stdin=count).startswith("1\n")
    command = [BUILD / "bin/lgraph_cli", *shell.split(), count]
    streams = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with subprocess.Popen(command, env=os.environ | {"GRAFT_PASSWORD": AUTH[1]}, **streams) as script:
        assert script.stdout.readline().startswith("waiting")
        other.start()
        assert script.communicate(timeout=60)[0].split()[-1] == "2"
