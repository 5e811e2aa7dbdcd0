"""Through any migration the source works on, the mapping stays, and the users' additions stay with their rows.

Each row has a `tag` that never changes, and that no key includes. The users copy that tag into their additions.
"""

import json
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from following import MARK_TABLE, Follower, mapped_part
from postgres import PROGRAMS, PROGRAMS_18, running_postgres
from transfer import Server, wait_for

CASCADE = "ON UPDATE CASCADE ON DELETE CASCADE"
SCHEMA = f"""
CREATE SEQUENCE tags START 100;
CREATE TABLE crew (id int PRIMARY KEY, name text NOT NULL UNIQUE, tag int);
CREATE TABLE ships (id int PRIMARY KEY, tag int);
CREATE TABLE tows (a int REFERENCES ships {CASCADE}, b int REFERENCES ships {CASCADE}, tag int, PRIMARY KEY (a, b));
CREATE TABLE logs (id int PRIMARY KEY, ship int REFERENCES ships {CASCADE}, tag int) PARTITION BY RANGE (id);
CREATE TABLE low PARTITION OF logs FOR VALUES FROM (MINVALUE) TO (10); CREATE TABLE high PARTITION OF logs DEFAULT;
INSERT INTO crew VALUES (1, 'Ann', 1), (2, 'Bo', 2); INSERT INTO ships VALUES (1, 3), (2, 4);
INSERT INTO tows VALUES (1, 2, 5); INSERT INTO logs VALUES (1, 1, 6), (11, 2, 7);
"""
ADD = """MATCH (n WHERE n.tag IS NOT NULL AND n.own IS NULL) SET n.own = n.tag, n:own CREATE (n)-[:own]->(n)
         RETURN n.tag AS tag UNION ALL MATCH ()-[r:TOWS WHERE r.own IS NULL]->() SET r.own = r.tag RETURN r.tag AS tag"""
ADDED = """MATCH (n:own)-[:own]->(n) RETURN [n.tag, n.own] AS pair
           UNION ALL MATCH ()-[r:TOWS WHERE r.own IS NOT NULL]->() RETURN [r.tag, r.own] AS pair"""
TENANT = "ALTER TABLE crew ADD tenant int NOT NULL DEFAULT 1, DROP CONSTRAINT crew_pkey, ADD PRIMARY KEY (tenant, id)"
COPY = "CREATE TABLE copy (LIKE crew INCLUDING ALL); INSERT INTO copy SELECT * FROM crew"
PEOPLE = "CREATE TABLE people (id int PRIMARY KEY, name text NOT NULL, tag int) PARTITION BY RANGE (id)"


def widen(table, column, keys):
    return [
        f"ALTER TABLE {table} ADD wide bigint; UPDATE {table} SET wide = {column}",
        f"ALTER TABLE {table} DROP {column}; ALTER TABLE {table} RENAME wide TO {column}; ALTER TABLE {table} {keys}",
    ]


WIDEN_END = widen("tows", "a", f"ADD PRIMARY KEY (a, b), ADD FOREIGN KEY (a) REFERENCES ships {CASCADE}")
WIDEN_LINK = widen("logs", "ship", f"ADD FOREIGN KEY (ship) REFERENCES ships {CASCADE}")
REUSE_KEYS = (
    "DELETE FROM crew WHERE tag = 1; UPDATE crew SET id = '1'; INSERT INTO crew (id, name, tag) VALUES ('2', 'Cy', 8)"
)

# Each step is a transaction. A dictionary gives the tables of labels that differ from the usual ones.
MIGRATIONS = {
    "longer key": [
        TENANT,
        "INSERT INTO crew VALUES (1, 'Cy', 8, 2), (2, 'Di', 9, 2)",
        "DELETE FROM crew WHERE tag = 8",
    ],
    "key of another type": ["UPDATE crew SET id = 9 WHERE id = 2", "ALTER TABLE crew ALTER id TYPE text", REUSE_KEYS],
    "swapped keys": ["ALTER TABLE crew ALTER id TYPE bigint USING 3 - id"],
    "new key": ["ALTER TABLE crew DROP id, ADD id text PRIMARY KEY DEFAULT md5(random()::text)"],
    "backfilled key": [
        "ALTER TABLE crew ADD u uuid; UPDATE crew SET u = gen_random_uuid()",
        "ALTER TABLE crew DROP name, DROP id, ADD PRIMARY KEY (u); ALTER TABLE crew RENAME u TO id",
        "UPDATE crew SET id = gen_random_uuid(); DELETE FROM crew WHERE tag = 1",
    ],
    "widened key": [*widen("crew", "id", "ADD PRIMARY KEY (id)"), REUSE_KEYS],
    "widened end": [*WIDEN_END, "UPDATE ships SET id = id + 5"] * 2,
    "widened foreign key": WIDEN_LINK,
    "ends of another type": [
        """ALTER TABLE tows DROP CONSTRAINT tows_a_fkey, DROP CONSTRAINT tows_b_fkey, ALTER a TYPE text, ALTER b TYPE text;
           ALTER TABLE logs DROP CONSTRAINT logs_ship_fkey, ALTER ship TYPE text; ALTER TABLE ships ALTER id TYPE text;
           ALTER TABLE tows ADD FOREIGN KEY (a) REFERENCES ships, ADD FOREIGN KEY (b) REFERENCES ships;
           ALTER TABLE logs ADD FOREIGN KEY (ship) REFERENCES ships"""
    ],
    "third foreign key": ["ALTER TABLE tows ADD pilot int REFERENCES crew", "UPDATE tows SET pilot = 1"],
    "referenced join table": ["ALTER TABLE crew ADD a int, ADD b int, ADD FOREIGN KEY (a, b) REFERENCES tows"],
    "renamed twice": [
        "ALTER TABLE crew RENAME id TO x",
        "UPDATE crew SET x = x + 5",
        "ALTER TABLE crew RENAME x TO y; UPDATE crew SET y = -y",
    ],
    "renamed value in a new column": [
        """CREATE TYPE rank AS ENUM ('a'); ALTER TABLE crew ADD rank rank; UPDATE crew SET rank = 'a';
           ALTER TYPE rank RENAME VALUE 'a' TO 'b'"""
    ],
    "column returns": ["ALTER TABLE crew ADD x int; UPDATE crew SET x = 1", "ALTER TABLE crew DROP x, ADD x int"],
    "renamed table": ["ALTER TABLE crew RENAME TO staff; CREATE VIEW crew AS SELECT 1", {"crew": "staff"}],
    "replaced table": [COPY, "DROP TABLE crew; ALTER TABLE copy RENAME TO crew"],
    "slowly replaced table": [
        "ALTER TABLE crew RENAME TO old",
        "CREATE TABLE crew (LIKE old INCLUDING ALL); INSERT INTO crew SELECT * FROM old",
        "DROP TABLE old",
    ],
    "rotated table": [
        "ALTER TABLE crew RENAME TO old; CREATE TABLE crew (LIKE old INCLUDING ALL); INSERT INTO crew VALUES (1, 'Cy', 8)",
        {"old": "old"},
    ],
    "attached": [
        PEOPLE,
        "ALTER TABLE people ATTACH PARTITION crew DEFAULT",
        REUSE_KEYS,
        {"crew": None, "people": "people"},
    ],
    "detached": ["ALTER TABLE logs DETACH PARTITION low", {"low": "low"}],
    "truncated": ["TRUNCATE crew, tows", "INSERT INTO crew VALUES (1, 'Cy', 8); INSERT INTO tows VALUES (1, 2, 9)"],
    "truncated and altered": ["TRUNCATE crew", "INSERT INTO crew VALUES (1, 'Cy', 8)", TENANT],
    "truncated partition": ["TRUNCATE low", "INSERT INTO logs VALUES (1, 1, 8)"],
    "reloaded": ["TRUNCATE crew, low; INSERT INTO crew VALUES (1, 'Ann', 1); INSERT INTO logs VALUES (1, 1, 6)"],
    "emptied and dropped": ["DELETE FROM crew", "DROP TABLE crew", {"crew": None}],
    "unlogged": ["ALTER TABLE low SET UNLOGGED; INSERT INTO logs VALUES (2, 1, 8); ALTER TABLE low SET LOGGED"],
}


@pytest.fixture(scope="module", params=["18", pytest.param("debian", marks=pytest.mark.slow)])
def postgres(request):
    programs = PROGRAMS_18 if request.param == "18" else PROGRAMS
    if programs is None:
        pytest.skip(f"PostgreSQL ({request.param}) is not installed: run `make setup`")
    with running_postgres(programs, wal_level="logical", wal_writer_delay="10ms") as server:
        yield server


@pytest.fixture(scope="module")
def graph(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("graph")) as server:
        yield server.wait_serving(60)


@pytest.fixture
def follower(postgres, graph, tmp_path):
    graph.write("CALL db.dropDB()")
    postgres.replace(MARK_TABLE + SCHEMA)
    with graph.driver(notifications_min_severity="OFF") as driver:
        with Follower(postgres, graph.bolt_uri, driver, tmp_path) as program:
            program.start().catch_up()
            program.tags = set(program.values(ADD))
            yield program
        program.source = postgres.uri()
        wait_for(lambda: postgres.run("SELECT 1 FROM pg_locks WHERE locktype = 'advisory'") == "", "the lock is free")
        program.start(mode="--unfollow").ends_with(0)


def check(follower, script="", **tables):
    def plain(rows):
        return sorted(
            json.dumps({k: v for k, v in row.items() if k != "own" and v is not None}, sort_keys=True, default=str)
            for row in rows
        )

    follower.catch_up(script)
    tables = {name: name for name in ("crew", "ships", "logs")} | tables
    selects = [f"SELECT '{label}' AS label, * FROM {table}" for label, table in tables.items() if table]
    selects += ["SELECT * FROM tows", "SELECT tag, ship FROM logs"]
    lines = follower.postgres.run("".join(f"SELECT to_json(t) FROM ({select}) t;" for select in selects))
    expected = [json.loads(line) for line in lines.splitlines()]
    rows = """
        MATCH (n:!mark&!_GraftFollow) UNWIND [l IN labels(n) WHERE l <> 'own'] AS label RETURN n {.*, label} AS row
        UNION ALL MATCH (a)-[r:TOWS]->(b) RETURN r {.*, a: a.id, b: b.id} AS row
        UNION ALL MATCH (l:logs)-[:SHIP]->(s) RETURN {tag: l.tag, ship: s.id} AS row"""
    # The mark can overtake a dropped or renamed column of an idle table.
    follower.wait_until(lambda: plain(follower.values(rows)) == plain(expected), 30)
    kept = follower.tags & {row["tag"] for row in expected}
    assert sorted(follower.values(ADDED)) == [[tag, tag] for tag in sorted(kept)], follower.output()


@pytest.mark.parametrize("stopped", [False, True], ids=["running", "stopped"])
@pytest.mark.parametrize("name", MIGRATIONS)
def test_a_migration(follower, name, stopped):
    steps = list(MIGRATIONS[name])
    tables = steps.pop() if isinstance(steps[-1], dict) else {}
    follower.query("MATCH (l)-[r:SHIP]->() SET r.own = l.tag")
    if stopped:
        follower.stop()
    for step in steps:
        (follower.postgres.run if stopped else follower.catch_up)(f"BEGIN; {step}; COMMIT")
    check(follower.start() if stopped else follower, **tables)
    assert set(follower.values("MATCH (l:own)-[r:SHIP]->() RETURN r.own = l.tag")) == {True}
    assert "Comparing mark" not in follower.output() and follower.output().count("Creating the slot") == (not stopped)


@pytest.mark.parametrize(
    "cypher, sql, message, lost",
    [
        ("RETURN 1", "BEGIN; TRUNCATE high; DROP TABLE low; COMMIT", "the stream has not deleted them", set()),
        ("RETURN 1", "ALTER TABLE crew DROP name, ALTER id TYPE int USING id + 1", "has changed the keys", {1, 2}),
        ("MATCH (n:logs {id: 11}) SET n:crew", "TRUNCATE crew", "the label of another table", set()),
    ],
)
def test_only_resync_gives_up_additions(follower, cypher, sql, message, lost):
    follower.query(cypher)
    before = mapped_part(follower.query)
    follower.postgres.run(sql)
    assert message in follower.ends_with(1) and mapped_part(follower.query) == before
    follower.postgres.run("UPDATE ships SET id = id + 5")
    follower.tags -= lost
    check(follower.start("--resync"))


def test_object_ids_mean_nothing_in_another_system(follower, postgres):
    """After a dump has been restored, one table can have the id that another table had. The renames imitate that."""
    follower.catch_up("""CREATE TABLE a (id int PRIMARY KEY, tag int); CREATE TABLE b (LIKE a INCLUDING ALL);
                         INSERT INTO b VALUES (1, 8)""")
    follower.tags.update(follower.values(ADD))
    follower.stop()
    follower.query("MATCH (p:_GraftFollow) SET p.source = 'system 1, timeline 1, database 5'")
    postgres.run("""ALTER TABLE a RENAME TO c; ALTER TABLE b RENAME TO a; ALTER TABLE c RENAME TO b;
                    INSERT INTO b VALUES (1, 8); UPDATE a SET tag = 9""")
    check(follower.start("--resync"), a="a", b="b")


def test_a_deletion_is_traced_by_the_known_part_of_a_new_key(follower):
    follower.catch_up(TENANT)
    follower.stop()
    follower.postgres.run(f"{TENANT.replace('tenant', 'region')}; {REUSE_KEYS}")
    check(follower.start())


def test_simple_changes_need_no_comparison(follower):
    check(follower, "BEGIN; UPDATE crew SET id = -id; ALTER TABLE crew ADD x int; UPDATE crew SET x = 1; COMMIT")
    check(follower, "TRUNCATE tows; ALTER TABLE logs ADD x int; ALTER TABLE ships ALTER tag SET NOT NULL")
    check(follower, "VACUUM FULL crew")
    assert "Comparing" not in follower.output()


def test_an_open_transaction_holds_up_only_a_table_that_is_new(follower, postgres):
    with postgres.transaction("INSERT INTO ships VALUES (3, 8)"):
        check(follower, TENANT)
    follower.stop()
    postgres.run("CREATE TABLE docks (id int PRIMARY KEY, tag int)")
    with postgres.transaction("INSERT INTO docks VALUES (1, 9)"):
        follower.start().wait_until(lambda: "has written to docks" in follower.output())
    check(follower, docks="docks")


def test_publishing_gives_way_to_a_migration(follower, postgres):
    follower.stop()
    postgres.run("CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY)")
    with postgres.transaction("ALTER TABLE b ADD tag int", "ALTER TABLE a ADD tag int; INSERT INTO a VALUES (1, 8)"):
        follower.start().wait_until(lambda: "lock timeout" in follower.output())
    check(follower, a="a")


def test_generated_columns_never_keep_the_application_from_writing(follower, postgres):
    follower.catch_up("ALTER TABLE crew ADD x int GENERATED ALWAYS AS (NULL) STORED, REPLICA IDENTITY FULL")
    check(follower, "UPDATE crew SET id = id + 5")
    if postgres.programs == PROGRAMS_18:
        postgres.run("ALTER TABLE crew ADD y int GENERATED ALWAYS AS (NULL) VIRTUAL")
        follower.wait_until(lambda: "REPLICA IDENTITY DEFAULT" in follower.output())
        check(follower, "UPDATE crew SET name = id; ALTER TABLE crew REPLICA IDENTITY DEFAULT")


def test_passing_states_are_waited_out(follower, postgres):
    postgres.run("ALTER TABLE tows DROP CONSTRAINT tows_a_fkey, ADD FOREIGN KEY (a) REFERENCES ships NOT VALID")
    follower.wait_until(lambda: "needs validated foreign keys" in follower.output())
    check(follower, "ALTER TABLE tows VALIDATE CONSTRAINT tows_a_fkey")
    postgres.run("ALTER TABLE crew REPLICA IDENTITY FULL, DROP CONSTRAINT crew_pkey, DROP name")
    follower.wait_until(lambda: "ADD PRIMARY KEY" in follower.output())
    postgres.run("INSERT INTO crew VALUES (1, 8); UPDATE crew SET id = 3 WHERE tag = 1")
    check(follower, "ALTER TABLE crew ADD PRIMARY KEY (id)")
    check(follower, "ALTER TABLE crew ADD x int; UPDATE crew SET x = 1; ALTER TABLE crew DROP x;" * 100)


def test_a_restart_waits_for_a_free_connection(follower, postgres):
    follower.stop()
    postgres.run("CREATE USER busy PASSWORD 'b' CONNECTION LIMIT 0")
    follower.source = postgres.uri("busy:wrong")
    assert "authentication failed" in follower.start().ends_with(1)
    follower.source = postgres.uri("busy:b")
    follower.start().wait_until(lambda: "too many connections" in follower.output())
    check(follower, "ALTER USER busy SUPERUSER")


@pytest.mark.parametrize("kind", ["UNIQUE", "NODE KEY"])
def test_rows_swap_a_value_that_users_have_made_unique(follower, kind):
    follower.query(f"CREATE CONSTRAINT FOR (n:crew) REQUIRE n.name IS {kind}")
    check(follower, "BEGIN; UPDATE crew SET name = id; UPDATE crew SET name = (ARRAY['Bo', 'Ann'])[id]; COMMIT")


def test_a_log_that_cannot_be_decoded_needs_resync(postgres, graph, tmp_path):
    graph.write("CALL db.dropDB()")
    with (
        running_postgres(postgres.programs, "SQL_ASCII", wal_level="logical") as source,
        graph.driver() as driver,
        Follower(source, graph.bolt_uri, driver, tmp_path) as follower,
    ):
        source.run(MARK_TABLE + SCHEMA)
        follower.start().catch_up()
        follower.tags = set(follower.values(ADD))
        source.run(r"UPDATE crew SET name = E'\xe9' || id; UPDATE crew SET name = id")
        assert "--resync" in follower.ends_with(1)
        check(follower.start("--resync"))


def test_a_position_of_the_previous_release_continues(follower, postgres):
    def texts(*values):
        return b"".join(bytes([len(value)]) + value.encode() for value in values)

    def part(table, columns):
        numbers = [text for i, column in enumerate(columns, 1) for text in (column, str(i))]
        return (
            texts(table, "", "", table, oids[table], table)
            + b"\1\2id"
            + bytes([len(columns)])
            + texts(*numbers)
            + b"\0\0"
        )

    follower.stop()
    oids = dict(line.split("|") for line in postgres.run("SELECT relname, oid FROM pg_class").split())
    mapping = b"\2" + part("crew", ["id", "name", "tag"]) + part("ships", ["id", "tag"]) + part("mark", ["id", "n"])
    mapping += (
        texts("SHIP", "logs", "ships", "", oids["logs"] + ".2", "") + bytes(4) + part("logs", ["id", "ship", "tag"])
    )
    mapping += texts("TOWS", "ships", "ships", "tows", oids["tows"], "tows") + b"\0"
    mapping += b"".join(b"\1" + texts(*column) for column in [("tag", "3"), ("id", "1"), ("id", "2")])
    statement = "MATCH (p:_GraftFollow) SET p.mapping = $mapping REMOVE p.retired, p.snapshot, p.snapshot_lsn"
    follower.driver.execute_query(statement, mapping=mapping)
    postgres.run(";".join([REUSE_KEYS, *WIDEN_END, "UPDATE ships SET id = id + 5; UPDATE logs SET id = id + 1"]))
    check(follower.start())
    assert "Creating the slot" not in follower.output()


def random_write(draw, tables):
    table, one, other, tag = draw.choice(tables), draw.randrange(20), draw.randrange(20), "nextval('tags')"
    key = "a" if table == "tows" else "id"
    insert = {
        "crew": f"(id, name, tag) VALUES ('{one}', {tag}, {tag})",
        "ships": f"(id, tag) VALUES ({one}, {tag})",
        "tows": f"(a, b, tag) VALUES ({one}, {other}, {tag})",
        "logs": f"(id, ship, tag) VALUES ({one}, {other}, {tag})",
    }[table]
    # A key stays within its partition, because a move to another one would need REPLICA IDENTITY FULL.
    update = f"UPDATE {table} SET {key} = '{one // 10 * 10 + other % 10}' WHERE {key} = '{one}'"
    change = draw.choice(
        [*[f"INSERT INTO {table} {insert}"] * 4, update, update, f"DELETE FROM {table} WHERE {key} = '{one}'"]
    )
    return f"""DO $$ BEGIN PERFORM pg_advisory_xact_lock_shared(1); {change}; PERFORM pg_sleep(0.002);
               EXCEPTION WHEN unique_violation OR foreign_key_violation THEN END $$;"""


def random_migration(draw, n):
    table = draw.choice(["crew", "ships", "tows", "logs"])
    alter, fill = f"ALTER TABLE {table}", f"UPDATE {table} SET c{n} = tag"
    return draw.choice(
        [
            [f"{alter} ADD c{n} int", fill],
            [
                f"{alter} ADD c{n} int DEFAULT {n}",
                f"{alter} ALTER c{n} TYPE text USING tag",
                f"{alter} RENAME c{n} TO d{n}",
            ],
            [f"{alter} ADD c{n} int; {fill}", f"{alter} DROP c{n}"],
            [f"{alter} RENAME tag TO x; UPDATE {table} SET x = x; {alter} RENAME x TO tag"],
            [f"{alter} REPLICA IDENTITY {draw.choice(['FULL', 'DEFAULT'])}"],
            [f"TRUNCATE {draw.choice([table, 'low'])} CASCADE"],
            [f"ALTER TABLE crew ALTER id TYPE {draw.choice(['text', 'int', 'bigint'])} USING id::int"],
            [TENANT.replace("tenant", f"t{n}")],
            [f"ALTER TABLE tows ADD c{n} int REFERENCES ships"],
            [";".join(WIDEN_END)],
            [";".join(WIDEN_LINK)],
            [
                f"ALTER TABLE tows DROP CONSTRAINT tows_b_fkey, ADD FOREIGN KEY (b) REFERENCES ships {CASCADE} NOT VALID",
                "ALTER TABLE tows VALIDATE CONSTRAINT tows_b_fkey",
            ],
            # These rows get unused keys. One with the key of a truncated row cannot be told from that row after an update.
            [
                f"""ALTER TABLE low SET UNLOGGED;
                    INSERT INTO logs (id, ship, tag) SELECT id - {100 * (n + 1)}, id, nextval('tags') FROM ships;
                    ALTER TABLE low SET LOGGED"""
            ],
            [f"CREATE TABLE t{n} (id int PRIMARY KEY); INSERT INTO t{n} VALUES (1)", f"DROP TABLE t{n}"],
        ]
    )


@pytest.mark.heavy
@pytest.mark.timeout(600)
@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 9))])
def test_random_migrations_beside_writers(follower, postgres, seed):
    """An advisory lock keeps the migrations from deadlocking with the writers, so any failure is the program's fault."""

    def write(tables, own):
        while not done.wait(0.01):
            postgres.run("".join(random_write(own, tables) for _ in range(40)))

    draw, done = random.Random(seed), threading.Event()
    for first in range(0, 30, 10):
        done.clear()
        with ThreadPoolExecutor(2) as pool:
            writers = [
                pool.submit(write, tables, random.Random(draw.random()))
                for tables in (["crew"], ["ships", "tows", "logs"])
            ]
            try:
                for n in range(first, first + 10):
                    for step in random_migration(draw, n):
                        postgres.run(
                            f"BEGIN; SELECT pg_advisory_xact_lock(1); SET lock_timeout = '20s'; {step}; COMMIT"
                        )
                        follower.tags.update(follower.values(ADD))
                    event = draw.choice(["terminate", "kill", "catch up", "catch up", "none"])
                    assert follower.process.poll() != 1, follower.output()
                    if event in ("terminate", "kill"):
                        getattr(follower.process, event)()
                        follower.process.wait()
                    elif follower.process.poll() is not None:
                        follower.start()
                    elif event == "catch up":
                        follower.catch_up()
            finally:
                done.set()
            for writer in writers:
                writer.result()
        check(follower if follower.process.poll() is None else follower.start())
