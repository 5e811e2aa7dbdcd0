"""Every way to change a database, crossed with every rule. A new route gets a row in ROUTES."""

import base64
import collections
import os
import pathlib
import re
import shutil
import subprocess
import urllib.request

import pytest
from backups import create, tool
from bolt import RESET, Failure
from harness import Server, wait_for
from kept import FULL, Graph, new_database, user_with
from test_disks import fill_all_but_reserve
from test_huge import assert_no_files
from test_idempotency import WORD

TEXT = base64.b85encode(os.urandom(8000)).decode()  # too random to be compressed
ROWS, ADD = "UNWIND range(1, $n) AS i", "CREATE (:Data {text: $t + i})"
GROW, CLEAR = f"{ROWS} {ADD}", "MATCH (d:Data) DELETE d"
DATA = "MATCH (d:Data) RETURN count(d)"
# run: gets the database and its earlier state, and adds at least 400 KB. replaces: with that state.
# by_name: the route puts a new database under the name, like a DROP and a CREATE. taken: see graft_write_routes_total.
Route = collections.namedtuple("Route", "run taken replaces by_name", defaults=(None, False, False))
Earlier = collections.namedtuple("Earlier", "server tx backups")


def statement(text, n=40, explicit=False):
    return lambda db, _: db.write(text, explicit, n=n, t=TEXT)


def restore_backup(db, earlier):
    login = ["--user", db.user] if hasattr(db, "user") else []
    options = ["--database", db.database, "--replace", "--uri", earlier.server.bolt_uri, *login]
    done = tool(
        "restore", earlier.backups, *options, fails=None, environment={"GRAFT_PASSWORD": WORD} if login else None
    )
    if done.returncode != 0:
        raise Failure({"code": "lgraph_backup", "message": done.stderr})


ROUTES = {
    "statement": Route(statement(GROW), "lane"),
    "long statement": Route(statement(f"CALL apoc.util.sleep(20) {GROW}"), "worker"),
    "transaction": Route(statement(GROW, explicit=True), "fork"),
    "idempotency key": Route(lambda db, _: db.once("grow", GROW, n=40, t=TEXT)),
    "batches": Route(statement(f"{ROWS} CALL (i) {{ {ADD} }} IN TRANSACTIONS")),
    "behind batches": Route(statement(f"{ROWS} CALL (i) {{ RETURN 1 AS one }} IN TRANSACTIONS {ADD}")),
    "parts": Route(statement(GROW, 220), "parts"),
    "shadow": Route(statement(GROW, 700), "shadow"),
    "undo": Route(lambda db, earlier: db.plain(f"CALL db.undo({earlier.tx + 1}, {{afterTriggers: 'fire'}})")),
    "snapshot": Route(lambda db, _: db.plain("CALL db.snapshot.restore('full')"), replaces=True),
    "copy": Route(lambda db, _: db.admin("CREATE OR REPLACE DATABASE DB AS COPY OF DB AT 'full'"), None, True, True),
    "copy of the past": Route(
        lambda db, earlier: db.admin(f"CREATE OR REPLACE DATABASE DB AS COPY OF DB AT {earlier.tx}"), None, True, True
    ),
    "backup": Route(restore_backup, None, True, True),
}
# Later stages of the routes above, and names that are only kept for dashboards.
STAGES = {"sealed", "renewed", "parts_replayed_on_worker", "parts_replayed_on_lane", "last_resort", "repaired"}


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    directory = tmp_path_factory.mktemp("routes")
    (data := directory / "data").mkdir()
    command = ["mount", "-t", "tmpfs", "-o", "size=256m", "graft-test", data]
    mounted = subprocess.run(command, capture_output=True, check=False).returncode == 0
    try:
        with Server.standalone(directory, query_memory_mb=32, temp_directory=str(directory / "temp")) as started:
            started.wait_serving()
            yield started
    finally:
        if mounted:
            subprocess.run(["umount", "-l", data], check=False)


@pytest.fixture
def system(server):
    """No memory, temporary file or hidden graph may be left when the test's databases have been destroyed."""
    with Graph(server) as connection:
        roots = connection.roots()
        yield connection
        for name in connection.column("SHOW DATABASES YIELD name WHERE name STARTS WITH 'kept'"):
            connection.at(name).admin("DROP DATABASE `DB` DESTROY DATA")
        wait_for(lambda: connection.roots() == roots, "no graph is left behind")
    assert_no_files(server)


def prepared(server, system, route, directory, *set_up):
    """A database that had data and one order, and now has no data and two orders."""
    db = new_database(system, "OPTIONS {maxSnapshots: 7}")
    db.each("CREATE INDEX FOR (s:Session) ON s.seen OPTIONS {expireAfter: '1h'}", *set_up)
    db.plain(GROW, n=40, t=TEXT)
    db.once("first")
    earlier = Earlier(server, db.last_commit(), directory / "backups")
    db.plain("CALL db.snapshot.create('full')")
    if route.run is restore_backup:
        create(server, earlier.backups)
    db.plain(CLEAR)
    db.once("second")
    return db, earlier


def refusal(route, db, earlier):
    with pytest.raises(Failure) as failure:
        route.run(db, earlier)
    db.ask(RESET)
    return f"{failure.value}: {failure.value.metadata['message']}"


def taken(server):
    with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/metrics") as answer:
        return dict(re.findall(r'^graft_write_routes_total{route="(\w+)"} (\S+)', answer.read().decode(), re.MULTILINE))


def test_the_table_has_every_route_of_the_server(server):
    assert set(taken(server)) - STAGES == {route.taken for route in ROUTES.values()} - {None}


@pytest.mark.parametrize("route", ROUTES.values(), ids=ROUTES)
def test_a_route_follows_all_rules(server, system, route, tmp_path):
    db, earlier = prepared(server, system, route, tmp_path)
    with user_with(server, db, "GRANT MATCH {*} ON GRAPH DB") as reader:
        assert re.search("Forbidden|not allowed|not been granted", refusal(route, reader, earlier))
    if not route.by_name:
        db.admin("ALTER DATABASE DB SET ACCESS READ ONLY")
        assert "ReadOnly" in refusal(route, db, earlier)
        db.admin("ALTER DATABASE DB SET ACCESS READ WRITE")
    db.admin("ALTER DATABASE DB SET OPTION maxSize '200KB'")
    assert re.match(f".*({FULL}|lgraph_backup): .*maxSize", refusal(route, db, earlier), re.DOTALL)
    assert (db.value(DATA), db.orders(), db.dropped()) == (0, 2, [])

    db.admin("ALTER DATABASE DB SET OPTION maxSize '50MB'")
    before = taken(server)
    route.run(db, earlier)
    assert db.value(DATA) >= 40
    assert route.taken is None or taken(server)[route.taken] != before[route.taken]
    assert (db.snapshots(), db.option("maxSnapshots")) == (["full"], 7)
    assert (db.option("expiry") == "PAUSED") == route.replaces
    assert (db.orders(), db.dropped()) == ((1, [2]) if route.replaces else (2, []))
    db.once("first"), db.once("second")  # a receipt exists exactly where its effect does
    assert db.orders() == 2


@pytest.mark.parametrize("route", ROUTES.values(), ids=ROUTES)
def test_a_route_fires_triggers_unless_it_replaces_the_graph(server, system, route, tmp_path):
    count = "UNWIND $assignedLabels.Data AS n WITH count(*) AS k MERGE (c:$($trigger)) SET c.n = coalesce(c.n, 0) + k"
    guard = "CALL apoc.util.validate($assignedLabels.Data IS NOT NULL, 'no data', [])"
    triggers = [f"CALL apoc.trigger.add('{phase}', '{count}', {{phase: '{phase}'}})" for phase in ("before", "after")]
    db, earlier = prepared(server, system, route, tmp_path, *triggers if route.replaces else [])
    if route.replaces:
        route.run(db, earlier)
        assert db.plain("CALL apoc.trigger.list() YIELD name, state") == [["after", "paused"], ["before", "active"]]
        assert db.value("MATCH (c:before) RETURN c.n") == db.value(DATA) == 40
        return
    db.each(*triggers, f'CALL apoc.trigger.add("guard", "{guard}", {{}})')
    assert "no data" in refusal(route, db, earlier)
    db.plain("CALL apoc.trigger.remove('guard')")
    before = taken(server)
    route.run(db, earlier)
    assert route.taken is None or taken(server)[route.taken] != before[route.taken]
    assert db.value(DATA) >= 40
    wait_for(lambda: db.column("MATCH (c:after) RETURN c.n") == [db.value(DATA)], "the `after` trigger has counted all")
    # The `after` trigger's own commit fires the `before` trigger too, which then counts nothing.
    assert db.column("MATCH (c:before) RETURN c.n") == [0 if route is ROUTES["undo"] else db.value(DATA)]


def test_a_full_disk_refuses_all_growth_but_not_its_remedies(server, system, tmp_path):
    directory = pathlib.Path(server.config["directory"])
    if not directory.is_mount():
        pytest.skip("no file system can be mounted here")
    db, earlier = prepared(server, system, ROUTES["backup"], tmp_path)
    (small := new_database(system)).plain("CREATE ()")
    small.admin("DROP DATABASE DB")
    filler = fill_all_but_reserve(server)
    os.truncate(filler, filler.stat().st_size - shutil.disk_usage(directory).total // 25)

    def accepts():
        try:
            return system.plain("CREATE (n) DELETE n") == []
        except Failure:
            return False

    wait_for(lambda: not accepts(), "writes are refused")
    for name, route in ROUTES.items():
        if name not in ("copy", "backup"):  # the first takes no space, and lgraph_backup waits for space
            assert "lack of disk space" in refusal(route, db, earlier), name
    db.admin("CREATE USER tenant SET PASSWORD 'long enough'")
    db.admin("ALTER USER tenant SET STATUS SUSPENDED")
    db.each("CALL db.snapshot.drop('full')", "CALL db.history.purge()", "CALL db.dropDB()")
    db.admin("DROP DATABASE DB DESTROY DATA")
    assert small.dropped() == [1]  # its purge would have rescued nothing
    small.admin("PURGE DATABASE DB")
    filler.unlink()
    wait_for(accepts, "writes resume")
