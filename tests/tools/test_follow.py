"""A graph follows PostgreSQL, or the program stops and names the remedy."""

import functools
import pathlib
import re
import shutil
import signal
import subprocess

import pytest
from following import MARK_TABLE, Follower, mapped_part
from postgres import PROGRAMS, running_postgres
from transfer import Server, load, wait_for

pytestmark = pytest.mark.skipif(PROGRAMS is None, reason="PostgreSQL is not installed: run `make setup`")

SHOP = """
CREATE TYPE mood AS ENUM ('ok');
CREATE TABLE people (id int PRIMARY KEY, mail text UNIQUE, bio text, mood mood, pay money, tips money[], lang char(4));
CREATE TABLE orders (id int PRIMARY KEY, buyer int REFERENCES people DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE likes (mail text REFERENCES people (mail) DEFERRABLE INITIALLY DEFERRED,
                    item int REFERENCES orders ON UPDATE CASCADE ON DELETE CASCADE, note text, PRIMARY KEY (mail, item));
ALTER TABLE people ALTER bio SET STORAGE EXTERNAL; ALTER TABLE likes ALTER note SET STORAGE EXTERNAL;
INSERT INTO people VALUES (1, 'a', repeat('a', 3000), 'ok', -1234.5, '{0.05,1000}', 'en');
INSERT INTO people VALUES (2, 'b'); INSERT INTO orders VALUES (1, 1), (2, 2);
INSERT INTO likes VALUES ('a', 1, repeat('n', 3000));
"""
OBJECTS = "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication"


@pytest.fixture(scope="module")
def postgres():
    with running_postgres(wal_level="logical") as server:
        yield server


@pytest.fixture(scope="module")
def graph(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("graph")) as server:
        yield server.wait_serving(60)


@pytest.fixture
def follower(postgres, graph, tmp_path):
    graph.write("CALL db.dropDB()")
    postgres.replace(MARK_TABLE + SHOP)
    with graph.driver() as driver:
        with Follower(postgres, graph.bolt_uri, driver, tmp_path) as program:
            yield program
        program.source = postgres.uri()
        wait_for(lambda: postgres.run("SELECT 1 FROM pg_locks WHERE locktype = 'advisory'") == "", "the lock is free")
        program.start(mode="--unfollow").ends_with(0)
        assert postgres.run(OBJECTS) == "" and program.values("MATCH (p:_GraftFollow) RETURN p") == []
        assert program.values("SHOW INDEXES YIELD name WHERE name STARTS WITH 'graft_follow'") == []


@pytest.fixture
def check(follower, online_server):
    def run_and_compare(script="", options=""):
        follower.catch_up(script)
        expected = follower.fresh_import(online_server, options)
        follower.wait_until(lambda: mapped_part(follower.query) == expected, 30)

    return run_and_compare


def test_the_users_additions_move_with_their_rows(follower, check):
    follower.start().catch_up()
    follower.query("MATCH (p {mail: 'a'})-[l:LIKES]->(o) SET p:own, p.own = 1, l.own = 2 CREATE (p)-[:own]->(o)")
    own = "MATCH (p:own)-[:own]->(o)<-[l:LIKES]-(q) RETURN p.id, p.own, o.id, l.own, q.id"
    check("BEGIN; UPDATE people SET id = -id; UPDATE people SET id = 3 + id; UPDATE orders SET id = id + 6; COMMIT")
    assert follower.values(own) == [2, 1, 7, 2, 2]
    check("BEGIN; UPDATE people SET mail = NULL; UPDATE people SET mail = chr(96 + id); COMMIT")
    check("BEGIN; DELETE FROM people WHERE id = 2; INSERT INTO people VALUES (2, 'c'); COMMIT")
    assert follower.values(own) == [2, 1, 7, 2, 1]
    assert "Comparing" not in follower.output() and "The slot retains" in follower.output()
    follower.stop()
    follower.postgres.run("DELETE FROM orders WHERE id = 7; INSERT INTO orders VALUES (7)")
    follower.start()
    check()
    assert follower.values("MATCH ()-[r:own]->() RETURN r") == []


@pytest.mark.heavy
def test_changes_of_the_schema(follower, check):
    follower.start().catch_up()
    follower.query("MATCH (p {mail: 'a'}) SET p.own = 1")
    for script in (
        "ALTER TABLE people ADD age int DEFAULT 7, DROP bio",
        "ALTER TABLE people ALTER age TYPE int USING age + id",
        "ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'",
        "ALTER TABLE people RENAME id TO no",
        """CREATE TABLE logs (id int PRIMARY KEY, who int REFERENCES people) PARTITION BY LIST (id);
           CREATE TABLE one (who int, id int NOT NULL); ALTER TABLE logs ATTACH PARTITION one FOR VALUES IN (1)""",
        "CREATE TABLE two PARTITION OF logs DEFAULT; INSERT INTO logs VALUES (2, 1), (3, 2)",
        "UPDATE logs SET id = 1 WHERE id = 3",
        "TRUNCATE two",
        "DROP TABLE one, likes",
        "ALTER TABLE orders DROP CONSTRAINT orders_pkey, ADD PRIMARY KEY (id, buyer); INSERT INTO orders VALUES (1, 2)",
    ):
        check(script)
    assert follower.values("MATCH (p:people {own: 1}) RETURN p.no") == [1]
    follower.catch_up("CREATE TABLE loose AS SELECT 1 AS n")
    follower.wait_until(lambda: "the new table loose is not followed yet" in follower.output())
    follower.postgres.run("ALTER TABLE orders DROP CONSTRAINT orders_pkey")
    follower.wait_until(lambda: "ALTER TABLE public.orders ADD PRIMARY KEY" in follower.output())
    follower.postgres.run("UPDATE loose SET n = 2; DELETE FROM orders")
    check("ALTER TABLE orders ADD PRIMARY KEY (id); ALTER TABLE loose ADD PRIMARY KEY (n)")


def test_migrations_keep_the_users_properties(follower):
    follower.start().catch_up()
    follower.query("MATCH (n)-[r]->() SET n.own = 1, r.own = 1")
    follower.catch_up(
        "BEGIN; ALTER TABLE likes RENAME TO loves; UPDATE loves SET note = ''; ALTER TABLE orders RENAME buyer TO who; END"
    )
    assert follower.values("MATCH ()-[r:LIKES|BUYER]->() RETURN r.own") == [1, 1, 1]
    follower.postgres.run("ALTER TABLE orders ADD own int")
    assert "orders.own would overwrite" in follower.ends_with(1)
    follower.query("MATCH (o:orders) SET o.kept = o.own REMOVE o.own")
    follower.start().catch_up()
    assert follower.values("MATCH (o:orders) RETURN o.kept") == [1, 1]


@pytest.mark.parametrize("options", ["--only-table mark --only-table {}", "--skip-table {}", "--skip-column {}.bio"])
def test_a_rename_does_not_change_the_choice_of_the_options(follower, options):
    follower.start(options.format("people")).catch_up()
    follower.query("MATCH (p:people) SET p.own = 1")
    people = "MATCH (p:people|users) RETURN properties(p) ORDER BY p.id"
    before = follower.values(people)
    follower.postgres.run("ALTER TABLE people RENAME TO users")
    assert "put the new name into the options" in follower.ends_with(1)
    follower.start(options.format("users") + " --resync").catch_up()
    assert follower.values(people) == before


def test_the_users_additions_move_to_another_partition(follower, check):
    follower.postgres.run("""
    CREATE TABLE jobs (id int, done bool, name text, PRIMARY KEY (id, done)) PARTITION BY LIST (done);
    CREATE TABLE todo PARTITION OF jobs FOR VALUES IN (false); CREATE TABLE past PARTITION OF jobs DEFAULT;
    CREATE TABLE logs (id int PRIMARY KEY, name text) PARTITION BY RANGE (id);
    CREATE TABLE low PARTITION OF logs FOR VALUES FROM (0) TO (10); CREATE TABLE high PARTITION OF logs DEFAULT;
    ALTER TABLE low REPLICA IDENTITY FULL;
    INSERT INTO jobs SELECT generate_series(1, 4), false; INSERT INTO logs VALUES (5, 'a'), (6, 'b'), (17, NULL)""")
    follower.start().catch_up()
    follower.query("MATCH (n:jobs|logs), (m:mark) SET n.own = n.id CREATE (n)-[:own]->(m)")
    check("""BEGIN; UPDATE jobs SET done = true, name = 'x' WHERE id < 3; UPDATE logs SET id = 15 WHERE id = 5;
             DELETE FROM jobs WHERE id = 3; INSERT INTO jobs VALUES (9, true);
             DELETE FROM logs WHERE id = 6; INSERT INTO logs VALUES (16, 'c');
             DELETE FROM logs WHERE id = 17; INSERT INTO logs VALUES (7);
             DELETE FROM jobs WHERE id = 4; COMMIT; INSERT INTO jobs VALUES (4, true)""")
    assert follower.values("MATCH (n)-[:own]->() RETURN [n.id, n.own] ORDER BY n.id") == [[1, 1], [2, 2], [15, 5]]


def test_the_users_properties_return_with_a_foreign_key(follower, check):
    follower.start().catch_up()
    follower.query("MATCH (o)-[r:BUYER]->() SET r.own = o.id")
    check("ALTER TABLE orders DROP CONSTRAINT orders_buyer_fkey")
    follower.stop()
    follower.start().catch_up("UPDATE orders SET id = id + 6, buyer = 1")
    follower.catch_up(
        "ALTER TABLE orders RENAME buyer TO who; ALTER TABLE orders ADD FOREIGN KEY (who) REFERENCES people"
    )
    assert follower.values("MATCH (o:orders)-[r:BUYER]->() RETURN properties(r) ORDER BY o.id") == [{"own": 1}, {}]


def test_a_join_table_changes_its_form_only_on_resync(follower, check):
    follower.start().catch_up()
    before = mapped_part(follower.query)
    follower.postgres.run("DROP TABLE orders CASCADE")
    assert "has lost the table at its end orders" in follower.ends_with(1) and mapped_part(follower.query) == before
    follower.start("--resync")
    check()


def test_a_renamed_schema_is_not_copied_if_it_was_skipped(follower):
    create = "CREATE SCHEMA hidden; CREATE TABLE hidden.pins (id int PRIMARY KEY); INSERT INTO hidden.pins VALUES (1)"
    follower.postgres.run(f"DROP SCHEMA other; {create}")
    follower.start("--skip-schema hidden").catch_up()
    follower.catch_up(f"DROP SCHEMA hidden CASCADE; {create}")
    follower.postgres.run("ALTER SCHEMA hidden RENAME TO other")
    assert "the schema other was skipped under another name" in follower.ends_with(1)
    follower.start("--skip-schema other --resync").catch_up()
    assert follower.values("MATCH (n:pins) RETURN n") == []


LOG = """CREATE TABLE log (id int PRIMARY KEY, ip text) PARTITION BY RANGE (id);
         CREATE TABLE log_1 PARTITION OF log FOR VALUES FROM (0) TO (10); INSERT INTO log VALUES (1, 'secret')"""
SECRETS = "MATCH (n) WHERE any(key IN keys(n) WHERE n[key] = 'secret') RETURN labels(n)"


@pytest.mark.parametrize("options", ["--skip-table log", "--skip-column log.ip"])
def test_a_detached_partition_keeps_its_skipped_data_out(follower, options):
    follower.postgres.run(LOG)
    follower.start(options).catch_up()
    follower.catch_up("ALTER TABLE log DETACH PARTITION log_1; ALTER TABLE log_1 ADD note text")
    follower.catch_up("ALTER TABLE log_1 RENAME ip TO address")
    assert "the new table log_1 is not followed yet" in follower.output()
    follower.stop()
    follower.postgres.run("""CREATE TABLE log_2 PARTITION OF log DEFAULT; INSERT INTO log VALUES (11, 'secret');
                             ALTER TABLE log DETACH PARTITION log_2""")
    follower.start(options + " --resync").catch_up()
    assert follower.values(SECRETS) == []
    follower.stop()
    follower.start(options + " --only-schema public --only-table log_1 --resync").catch_up()
    assert follower.values(SECRETS) == [["log_1"]]


def test_a_skipped_partition_is_not_copied_as_a_part_of_another_table(follower):
    follower.postgres.run(f"{LOG}; CREATE TABLE past (LIKE log INCLUDING ALL) PARTITION BY RANGE (id)")
    follower.start("--skip-table log").catch_up()
    follower.postgres.run("ALTER TABLE log DETACH PARTITION log_1; ALTER TABLE past ATTACH PARTITION log_1 DEFAULT")
    assert "were skipped, and would now be copied" in follower.ends_with(1)
    assert follower.values(SECRETS) == []


def test_a_taken_name_causes_a_warning(follower):
    follower.start().catch_up()
    follower.catch_up("ALTER TABLE orders RENAME TO past; ALTER TABLE past RENAME buyer TO who")
    follower.catch_up("CREATE TABLE orders (id int PRIMARY KEY); ALTER TABLE past ADD buyer_id int REFERENCES people")
    for text in "orders gets the label public.orders, because the label orders stays", "past gets the type BUYER_2":
        assert text in follower.output()


def test_keys_with_and_without_padding_refer_to_each_other(follower):
    follower.postgres.run("""
    CREATE TABLE codes (c char(4) PRIMARY KEY); CREATE TABLE words (w text PRIMARY KEY);
    CREATE TABLE uses (c varchar(9) REFERENCES codes, w char(4) REFERENCES words, PRIMARY KEY (c, w));
    INSERT INTO codes VALUES ('a'), ('b'); INSERT INTO words VALUES ('x'); INSERT INTO uses VALUES ('a ', 'x')""")
    follower.start().catch_up()
    follower.catch_up("INSERT INTO uses VALUES ('b  ', 'x')")
    assert follower.values("MATCH (a)-[:USES]->(b) RETURN a.c + b.w AS pair ORDER BY pair") == ["ax", "bx"]


def test_a_decimal_that_gets_a_fraction_becomes_a_float(follower):
    follower.postgres.run("CREATE TABLE sums (id int PRIMARY KEY, n numeric(10, 0)); INSERT INTO sums VALUES (1, 7)")
    follower.start().catch_up()
    follower.catch_up("BEGIN; ALTER TABLE sums ALTER n TYPE numeric; INSERT INTO sums VALUES (2, 7.5); COMMIT")
    assert repr(follower.values("MATCH (s:sums) RETURN s.n ORDER BY s.id")) == "[7.0, 7.5]"


def test_a_follower_that_rounds_without_the_option_names_the_way_to_keep_all_digits(follower):
    warning = "stores decimals as floats"
    follower.postgres.run("CREATE TABLE sums (id int PRIMARY KEY, n numeric)")
    follower.start(decimals="float").catch_up()
    follower.stop()
    assert warning not in follower.output()

    follower.start(decimals=None).catch_up("INSERT INTO sums VALUES (1, 0.12345678901234567891)")
    follower.stop()
    assert warning in follower.output()
    assert follower.values("MATCH (s:sums) RETURN s.n") == [0.12345678901234568]

    follower.start("--resync", decimals="text").catch_up()
    assert warning not in follower.output()
    assert follower.values("MATCH (s:sums) RETURN s.n") == ["0.12345678901234567891"]


def test_a_join_table_with_a_new_id_needs_its_ends_in_the_stream(follower):
    follower.start().catch_up()
    follower.postgres.run(
        "ALTER TABLE likes DROP CONSTRAINT likes_pkey, ADD id serial PRIMARY KEY, ADD UNIQUE (mail, item)"
    )
    assert "REPLICA IDENTITY FULL" in follower.ends_with(1)
    follower.postgres.run("ALTER TABLE likes REPLICA IDENTITY FULL")
    follower.start().catch_up("INSERT INTO likes VALUES ('b', 2)")
    assert follower.values("MATCH ()-[r:LIKES]->() RETURN r.id ORDER BY r.id") == [1, 2]


def test_the_cause_of_a_wait_has_no_escaped_line_feed(follower):
    def waits_for_a_restless_schema():
        follower.postgres.run("ALTER TABLE mark ALTER n SET STATISTICS 100")
        return "these tables cannot be followed" in follower.output()

    follower.start().catch_up()
    follower.postgres.run("ALTER TABLE orders REPLICA IDENTITY NOTHING")
    follower.wait_until(waits_for_a_restless_schema)
    assert "waiting until this has passed" in follower.output() and "\\n" not in follower.output()


def test_a_namesake_in_another_schema_changes_no_label(follower):
    follower.postgres.run("ALTER TABLE orders SET SCHEMA other; ALTER TABLE likes SET SCHEMA other")
    follower.start().catch_up()
    for script in (
        "CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (9); CREATE VIEW likes AS SELECT 1",
        "DROP VIEW likes",
    ):
        follower.catch_up(script)
        assert follower.values("MATCH ()-[:LIKES]->(o:orders), (p:`public.orders`) RETURN o.id, p.id") == [1, 9]


def test_a_transaction_that_writes_to_a_new_table_arrives_whole(follower):
    follower.start().catch_up()
    for table in ("one", "two"):
        follower.catch_up()  # the stream describes `mark` now, so the next change comes without a hint at the catalog
        follower.postgres.run(f"""BEGIN; CREATE TABLE {table} (id int PRIMARY KEY); INSERT INTO {table} VALUES (1);
                                  UPDATE mark SET n = -1; COMMIT""")
        statement = f"MATCH (:mark {{n: -1}}) RETURN COUNT {{ (:{table}) }}"
        assert wait_for(functools.partial(follower.values, statement), "the transaction arrives", 90) == [1]


def test_a_commit_is_not_applied_before_its_new_table_is_visible(follower, postgres):
    def set_standbys(names):
        postgres.run(f"ALTER SYSTEM SET synchronous_standby_names = '{names}'; SELECT pg_reload_conf()")

    script = "CREATE TABLE late (id int PRIMARY KEY); INSERT INTO late VALUES (1); UPDATE mark SET n = -1"
    follower.start().catch_up()
    try:
        set_standbys("absent")
        postgres.run("CHECKPOINT")  # the checkpointer is the process that puts this setting into effect
        writer = subprocess.Popen([*postgres.psql, "-c", script])
        waiting = "SELECT now() FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
        since = wait_for(lambda: postgres.run(waiting) or (writer.poll() is not None and "epoch"), "the commit waits")
        asked = f"SELECT 1 FROM pg_stat_activity WHERE query ~ 'txid_current_snapsho[t]' AND query_start > '{since}'"
        follower.wait_until(lambda: writer.poll() is not None or postgres.run(asked))
    finally:
        set_standbys("")
    assert writer.wait(60) == 0
    assert wait_for(lambda: follower.values("MATCH (:mark {n: -1}) RETURN COUNT { (:late) }"), "it arrives", 90) == [1]


@pytest.mark.parametrize("first", ["", "CREATE INDEX CONCURRENTLY ON people (lang)"])
def test_a_load_gives_way_to_a_migration(follower, graph, first):
    follower.postgres.run("INSERT INTO orders SELECT i, 1 FROM generate_series(3, 16000) i")
    follower.start()
    wait_for(lambda: "Loading" in follower.output(), "the load begins", 60, 0.005)
    graph.process.send_signal(signal.SIGSTOP)
    try:
        follower.postgres.run(f"SET lock_timeout = '10s'; {first}; ALTER TABLE orders ADD n int DEFAULT 1")
    finally:
        graph.process.send_signal(signal.SIGCONT)
    follower.catch_up()
    assert follower.values("MATCH (o)-[:BUYER]->() RETURN sum(o.n)") == [16000]


def test_an_edited_mapping(follower, check, tmp_path):
    follower.postgres.run(
        "CREATE TABLE notes (id int PRIMARY KEY, order_id int, twice int GENERATED ALWAYS AS (2 * id) STORED)"
    )
    load(tmp_path, f"--from {follower.source} --accept-proposals --write-mapping m.json")
    path = tmp_path / "m.json"
    path.write_text(path.read_text().replace('"ORDER"', '"HAS", "reverse": true'))
    assert "--skip-column notes.twice" in follower.start("--mapping m.json").ends_with(1)
    options = "--mapping m.json --skip-column notes.twice"
    follower.start(options).catch_up("INSERT INTO notes VALUES (1, 9)")
    check("INSERT INTO orders VALUES (9)", options)
    assert follower.values("MATCH (o)-[:HAS]->() RETURN o.id") == [9]
    follower.stop()
    path.write_text(path.read_text().replace('"label": "orders"', '"label": "O", "rename": {"id": "no"}'))
    assert "--resync" in follower.start(options).ends_with(1)
    follower.start(options + " --resync")
    check("", options)


def test_nothing_is_created_for_unfit_tables(follower):
    follower.postgres.run("""
    CREATE TABLE bare (a int NOT NULL UNIQUE); CREATE TABLE late (id int PRIMARY KEY DEFERRABLE);
    CREATE UNLOGGED TABLE fast (id int PRIMARY KEY); CREATE EXTENSION citext;
    CREATE TABLE tags (name citext PRIMARY KEY, parent citext REFERENCES tags);
    ALTER TABLE likes DROP CONSTRAINT likes_item_fkey, ADD FOREIGN KEY (item) REFERENCES orders NOT VALID""")
    output = follower.start().ends_with(1)
    for text in ("public.bare REPLICA IDENTITY FULL", "not deferrable", "SET LOGGED", "only PostgreSQL", "validated"):
        assert text in output
    follower.query("CREATE (:people)")
    assert "already has" in follower.start("--only-table people").ends_with(1)
    assert follower.postgres.run(OBJECTS) == "" and follower.values("MATCH (n) RETURN count(n)") == [1]


def test_the_printed_sql_gives_a_user_the_needed_rights(follower, check):
    follower.postgres.run("CREATE USER ann PASSWORD 'a'")
    follower.source = follower.postgres.uri("ann:a")
    for needed in ("ALTER ROLE", "GRANT", "CREATE PUBLICATION"):
        statements = re.findall(needed + ".*;", follower.start().ends_with(1))
        assert statements, follower.output()
        follower.postgres.run("".join(statements))
    follower.start().catch_up()
    check("DELETE FROM likes")
    follower.postgres.run("ALTER TABLE people ENABLE ROW LEVEL SECURITY")
    assert "row-level security" in follower.ends_with(1)


@pytest.mark.parametrize(
    "sql, cypher, cause",
    [
        ("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots", "RETURN 1", "is missing"),
        ("", "MATCH (p:_GraftFollow) SET p.lsn = '0/1'", "ahead of the graph"),
        ("", "MATCH (p:_GraftFollow) SET p.source = 'another'", "but the source is"),
        ("", "MATCH (p:_GraftFollow) DELETE p", "lost its position"),
        ("", "MATCH (o:orders) DETACH DELETE o", "a change of orders"),
    ],
)
def test_a_gap_needs_resync(follower, check, sql, cypher, cause):
    follower.start().catch_up()
    follower.stop()
    wait_for(lambda: follower.postgres.run("SELECT active FROM pg_replication_slots") == "f\n", "the slot is free")
    follower.postgres.run(f"UPDATE orders SET buyer = 1; {sql}")
    follower.query(cypher)
    assert cause in follower.start().ends_with(1) and "--resync" in follower.output()
    follower.start("--resync")
    check()


def test_a_restored_disk_is_a_gap_although_its_log_has_overtaken_the_graph(follower, postgres, check):
    follower.start().catch_up()
    postgres.stop()
    subprocess.run(["cp", "-a", "data", "copy"], cwd=postgres.folder, check=True)
    postgres.start()
    follower.catch_up("INSERT INTO orders VALUES (3)")
    follower.stop()
    postgres.stop()
    shutil.rmtree(postgres.folder / "data")
    (postgres.folder / "copy").rename(postgres.folder / "data")
    postgres.start()
    postgres.run("SELECT pg_logical_emit_message(true, '', repeat('x', 5000000))")
    assert "restore of PostgreSQL" in follower.start().ends_with(1)
    follower.start("--resync")
    check()


def test_a_second_program_takes_over_from_a_frozen_one(follower, check):
    follower.start().catch_up()
    follower.catch_up()
    frozen, its_log = follower.process, follower.log
    assert "stop that program" in follower.start(mode="--unfollow").ends_with(1)
    follower.start().wait_until(lambda: "Waiting" in follower.output())
    frozen.send_signal(signal.SIGSTOP)
    follower.catch_up(
        "INSERT INTO orders VALUES (3); SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory'"
    )
    frozen.send_signal(signal.SIGCONT)
    follower.wait_until(lambda: "Waiting" in its_log.read_text())
    check()


def test_a_restart_of_the_graph_and_changes_of_other_tables_need_no_comparison(follower, graph):
    follower.start("--only-schema public").catch_up()
    graph.stop()
    follower.postgres.stop()  # would hang if the stream stayed open
    follower.postgres.start()
    graph.start()
    graph.wait_serving(60)
    follower.catch_up("CREATE TABLE other.t (); CREATE INDEX ON orders (buyer); UPDATE people SET tips = '{NULL}'")
    follower.catch_up("DROP TABLE other.t; ALTER TABLE orders REPLICA IDENTITY FULL; DELETE FROM orders")
    assert follower.values("MATCH (o:orders) RETURN o") == []
    assert "Comparing" not in follower.output() and "people.tips: values such as '{NULL}'" in follower.output()


def test_idle_tables_do_not_hold_the_log_back(follower):
    follower.start().catch_up()
    lsn = follower.postgres.run("SELECT pg_logical_emit_message(true, '', 'other work')").strip()
    follower.wait_until(
        lambda: follower.postgres.run(f"SELECT 1 FROM pg_replication_slots WHERE confirmed_flush_lsn >= '{lsn}'")
    )


def test_a_large_transaction_spills(follower):
    follower.start("--scratch missing").catch_up()
    follower.postgres.run("""BEGIN; INSERT INTO people SELECT i, i, repeat('x', 100000) FROM generate_series(10, 109) i;
                             UPDATE people SET id = -id WHERE id >= 10; COMMIT""")
    assert "--scratch" in follower.ends_with(1)
    follower.start("--scratch .").catch_up()
    assert follower.values("MATCH (p:people) WHERE p.id < 0 RETURN sum(size(p.bio))") == [10_000_000]


def test_a_transaction_and_a_comparison_of_many_requests(follower):
    follower.start().catch_up()
    follower.catch_up("INSERT INTO orders SELECT i, 1 FROM generate_series(3, 16000) i")
    follower.catch_up("UPDATE orders SET id = -id")
    follower.catch_up("ALTER TABLE orders ADD n int DEFAULT 1; DELETE FROM orders WHERE id = -3")
    assert follower.values("MATCH (o)-[:BUYER]->() WHERE o.id < 0 RETURN sum(o.n)") == [15999]


def test_the_example(follower):
    example = pathlib.Path(__file__).resolve().parents[2] / "examples/follow"
    follower.postgres.replace(MARK_TABLE + (example / "bank.sql").read_text())
    follower.start().catch_up()
    follower.catch_up((example / "transfer.sql").read_text())
    assert follower.values((example / "payments.cypher").read_text()) == ["Ada", "Grace", 10]
