"""SQLite and PostgreSQL become the graph that their keys declare."""

import contextlib
import json
import re
import shutil
import sqlite3
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis import strategies as st
from postgres import PASSWORD, PROGRAMS, running_postgres
from transfer import both_ways, graph_of, load, load_online, rows, serving, wait_for

SHOP = """
CREATE TABLE people (id int PRIMARY KEY, mail text UNIQUE, boss int REFERENCES people);
CREATE TABLE orders (id int PRIMARY KEY, buyer_id int REFERENCES People (ID), seller text REFERENCES people (mail));
CREATE TABLE likes (person int REFERENCES people, item int REFERENCES orders, stars int, PRIMARY KEY (item, person));
CREATE TABLE notes (order_id int REFERENCES orders);
CREATE VIEW bosses AS SELECT id FROM people WHERE boss IS NULL;
INSERT INTO people VALUES (1, 'a', 2), (2, 'b', NULL);
INSERT INTO orders VALUES (1, 2, 'a');
INSERT INTO likes VALUES (2, 1, 5);
INSERT INTO notes VALUES (1), (1), (NULL);
"""


@pytest.fixture(scope="module")
def postgres():
    if PROGRAMS is None:
        pytest.skip("PostgreSQL is not installed: run `make setup`, or install Debian's package postgresql")
    with running_postgres() as server:
        yield server


class Sqlite:
    """Has the methods of Postgres."""

    def __init__(self, folder):
        self.path = folder / "source.db"

    def replace(self, script):
        self.path.unlink(missing_ok=True)
        with contextlib.closing(sqlite3.connect(self.path)) as connection:
            connection.executescript("PRAGMA synchronous = OFF;" + script)
        return self.path

    def run(self, select):
        with contextlib.closing(sqlite3.connect(self.path)) as connection:
            return "\n".join(text for (text,) in connection.execute(select))


@pytest.fixture
def sqlite(tmp_path):
    return Sqlite(tmp_path)


@pytest.fixture(params=["sqlite", "postgres"])
def database(request):
    return request.getfixturevalue(request.param)


@pytest.fixture
def bring(online_server, tmp_path):
    return lambda source, options="", code=0: load_online(
        online_server, tmp_path, f"--from {source} {options}", code=code
    )


def links(server):
    return sorted(text for (text,) in rows(server, "MATCH (a)-[r]->(b) RETURN a.n + ' ' + type(r) + ' ' + b.n"))


def test_a_shop(database, online_server, tmp_path):
    ann, bo = "(:people {boss: 2, id: 1, mail: 'a'})", "(:people {id: 2, mail: 'b'})"
    order = "(:orders {buyer_id: 2, id: 1, seller: 'a'})"
    assert both_ways(online_server, tmp_path, f"--from {database.replace(SHOP)}", {}) == [
        *[f"(:notes {{order_id: 1}})-[:ORDER]->{order}"] * 2,
        "(:notes)",
        f"{order}-[:BUYER]->{bo}",
        f"{order}-[:SELLER]->{ann}",
        f"{ann}-[:BOSS]->{bo}",
        f"{bo}-[:LIKES {{stars: 5}}]->{order}",
    ]
    constraints = rows(online_server, "SHOW CONSTRAINTS YIELD labelsOrTypes, properties")
    assert sorted(constraints) == [(["orders"], ["id"]), (["people"], ["id"])]


def test_an_edited_mapping(database, bring, online_server, tmp_path):
    source = database.replace(SHOP)
    output = load(tmp_path, f"--from {source} --write-mapping m.json")
    assert "(:orders)-[:BUYER]->(:people) from orders.buyer_id" in output and "views are left out" in output
    assert "exists already" in load(tmp_path, f"--from {source} --write-mapping m.json", code=1)
    mapping = {
        "nodes": [
            {
                "table": "people",
                "label": "P",
                "key": ["id"],
                "skip": ["boss"],
                "rename": {"id": "no"},
                "types": {"id": "string"},
            },
            {"table": "bosses", "label": "B", "skip": ["id"]},
        ],
        "foreign_keys": [{"table": "bosses", "type": "IS", "columns": ["id"], "references": "people", "reverse": True}],
    }
    (tmp_path / "m.json").write_text(json.dumps(mapping))
    bring(source, "--mapping m.json --skip-column mail")
    assert graph_of(online_server) == ["(:P {no: '1'})", "(:P {no: '2'})-[:IS]->(:B)"]


@pytest.mark.parametrize(
    "old, new, message",
    [
        ('"skip"', '"skipp"', "nodes[0].skipp must be one of the members"),
        ('["buyer_id"]', '["buyer"]', "'orders' has no column 'buyer'"),
        ('["buyer_id"]', "[]", "the same number of columns"),
        ('"references": "people"', '"references": "likes"', 'not among the "nodes"'),
        ('"table": "likes"', '"table": "like"', "there is no table 'like'"),
        ('"label": "notes"', '"label": ""', "is empty"),
        ('"label": "people"', '"label": "P", "rename": {"mail": "id"}', "repeated"),
        ('"label": "people"', '"label": "P", "types": {"id": "text"}', "types.id must be a type"),
    ],
)
def test_a_wrong_mapping_is_explained(sqlite, tmp_path, old, new, message):
    load(tmp_path, f"--from {sqlite.replace(SHOP)} --write-mapping m.json")
    files = {"m.json": (tmp_path / "m.json").read_text().replace(old, new)}
    assert message in load(tmp_path, f"--to data --from {sqlite.path} --mapping m.json", files, code=1)
    assert not (tmp_path / "data").exists()


def test_the_summary_shows_how_to_compare_a_timestamp(sqlite, bring, online_server):
    output = bring(
        sqlite.replace("CREATE TABLE trip (began TIMESTAMP); INSERT INTO trip VALUES ('2026-06-01 10:00:00')")
    )
    (condition,) = re.findall(r"n\.began > localdatetime\(.*\)", output)
    assert online_server.query(f"MATCH (n:trip) WHERE {condition} RETURN count(n) AS n") == [{"n": 1}]


def test_sqlite_compares_keys_by_the_parents_affinity_and_collation(sqlite, bring, online_server):
    script = """
    CREATE TABLE word (n, k TEXT COLLATE NOCASE PRIMARY KEY) WITHOUT ROWID;
    CREATE TABLE code (n, k TEXT PRIMARY KEY, twice);
    CREATE TABLE loose (n, k PRIMARY KEY);
    CREATE TABLE c (n, w TEXT REFERENCES word, c INT REFERENCES code, l REFERENCES loose,
                    t REFERENCES code (twice), g REFERENCES gone);
    CREATE VIRTUAL TABLE search USING fts5(body);
    CREATE VIEW broken AS SELECT * FROM gone;
    INSERT INTO word VALUES ('oslo', 'Oslo');
    INSERT INTO code VALUES ('01', '01', 1), ('1', '1', 1);
    INSERT INTO loose VALUES ('number', 7), ('text', '7'), ('blob', x'07'), ('null', NULL);
    INSERT INTO c VALUES ('a', 'OSLO', 1, 7.0, 1, 1), ('b', 'Moss', NULL, '7', 1, 1), ('c', NULL, NULL, x'07', 1, 1);
    """
    assert "'gone'" in bring(sqlite.replace(script), "--skip-table search", code=1)
    output = bring(sqlite.replace(script), "--skip-dangling --skip-table search")
    assert links(online_server) == ["a C 1", "a L number", "a W oslo", "b L text", "c L blob"]
    for text in (
        "c.w refers to (Moss)",
        "c.c: 1 relationship, and 2 rows with a null key",
        "No relationship is made for 3 dangling",
        "c.g",
        "Imported 10 nodes",
    ):
        assert text in output


def test_sqlite_is_read_with_its_log_and_without_uncommitted_rows(sqlite, bring, online_server):
    with contextlib.closing(sqlite3.connect(sqlite.path)) as writer:
        writer.executescript("PRAGMA journal_mode = WAL; CREATE TABLE t (n, m AS (n + 1)); INSERT INTO t VALUES (1)")
        writer.execute("INSERT INTO t VALUES (2)")
        bring(sqlite.path)
    assert graph_of(online_server) == ["(:t {m: 2, n: 1})"]
    sqlite.path.write_bytes(sqlite.path.read_bytes()[:5000].replace(b"CREATE", b"CRATES"))
    assert "malformed" in bring(sqlite.path, code=1)


UUID = "'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11'"
VALUES = [  # the column's type, the value in SQL and in Cypher, and a part of the warning if there is one
    ("bigint", "9223372036854775807", "9223372036854775807"),
    ("double precision", "0.30000000000000004", "0.30000000000000004"),
    ("numeric(9, 2)", "2", "2.0"),
    ("numeric(9)", "2", "2"),
    ("boolean", "true", "true"),
    ("text", "''", "''"),
    ("text", "'\\N\té\n'", r"'\\N\té\n'"),
    ("date", "'2024-02-29'", "date('2024-02-29')"),
    ("date", "'infinity'", "'infinity'", "unconverted"),
    ("time", "'01:02:03.5'", "localtime('01:02:03.5')"),
    ("timestamp", "'1969-12-31 23:59:58'", "localdatetime('1969-12-31T23:59:58')"),
    ("timestamp", "'2024-01-02 03:04:05.25'", "localdatetime('2024-01-02T03:04:05.25')"),
    ("timestamptz", "'2024-01-02 03:04:05Z'", "datetime('2024-01-02T03:04:05Z')"),
    ("json", "'[1]'", "'[1]'"),
]
SQLITE_VALUES = [
    ("int", "'many'", "'many'"),
    ("datetime", "20240102", "20240102", "unconverted"),
    ("datetime", "'2024-01-02'", "localdatetime('2024-01-02T00:00')"),
    ("datetime", "'2023-02-29 00:00:00'", "'2023-02-29 00:00:00'", "unconverted"),
    ("date", "'2024-01-02 03:04'", "localdatetime('2024-01-02T03:04')"),
    ("datetime", "'2024-01-02 03:04:05.000 +01:00'", "datetime('2024-01-02T03:04:05+01:00')"),
    ("boolean", "2", "2", "unconverted"),
    ("blob", "x'ff'", "$bytes"),
    ("text", "CAST(x'ff' AS text)", "$bytes", "not UTF-8"),
]
POSTGRES_VALUES = [
    ("numeric", "0.12345678901234567890123", "0.12345678901234568"),
    ("numeric PRIMARY KEY", "0.12345678901234567890123", "'0.12345678901234567890123'", "unconverted"),
    ("numeric(30)", "1e20", "'100000000000000000000'", "unconverted"),
    ("real", "'-Infinity'", "-1.0 / 0.0"),
    ("char(5)", "'en'", "'en'"),
    ("char(5)[]", "'{en}'", "['en']"),
    ("money", "1234.5", "1234.5"),
    ("bytea", r"'\xff'", "$bytes"),
    ("uuid", UUID, f"uuid({UUID})"),
    ("timetz", "'01:02+05:30'", "time('01:02+05:30')"),
    ("time", "'24:00'", "'24:00:00'", "unconverted"),
    ("date", "'0044-03-15 BC'", "'0044-03-15 BC'", "unconverted"),
    ("interval", "'-1 year 2 days -0.5 seconds'", "duration({years: -1, days: 2, milliseconds: -500})"),
    ("mood", "'ok'", "'ok'"),
    ("amount[]", "'{1,2}'", "[1, 2]"),
    ("text[]", r"""ARRAY['a,"\', '', 'NULL']""", r"""['a,"\\', '', 'NULL']"""),
    ("int[]", "'{}'", "[]"),
    ("int[]", "'{1,NULL}'", "'{1,NULL}'", "unconverted"),
    ("text[]", "'{{a},{b}}'", "'{{a},{b}}'", "unconverted"),
    ("int4range", "'[1,3)'", "'[1,3)'", "no counterpart of the type int4range"),
]


def test_values_keep_their_types_or_are_reported(database, bring, online_server):
    is_sqlite = isinstance(database, Sqlite)
    cases = VALUES + (SQLITE_VALUES if is_sqlite else POSTGRES_VALUES)
    script = "" if is_sqlite else "CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN amount AS numeric(5);"
    script += f"CREATE TABLE t ({', '.join(f'c{i} {case[0]}' for i, case in enumerate(cases))});"
    output = bring(
        database.replace(f"{script} INSERT INTO t VALUES ({', '.join(case[1] for case in cases)})"), "--decimals float"
    )
    warnings = dict(re.findall(r"Warning: t\.(c\d+): 1 value(.*)", output))
    for i, (kind, _, expected, *warning) in enumerate(cases):
        compare = f"CYPHER 25 MATCH (t) WITH t.c{i} AS v, {expected} AS e RETURN v = e AND valueType(v) = valueType(e) AS same"
        assert online_server.query(compare, {"bytes": b"\xff"}) == [{"same": True}], (kind, expected)
        assert warning[0] in warnings[f"c{i}"] if warning else f"c{i}" not in warnings


def test_schemas_partitions_and_inheritance(postgres, bring, online_server):
    script = """
    CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
    CREATE TABLE t (n text, id int PRIMARY KEY) PARTITION BY HASH (id);
    CREATE TABLE t0 PARTITION OF t FOR VALUES WITH (MODULUS 1, REMAINDER 0);
    CREATE TABLE other.t (n text, id numeric(4, 1) PRIMARY KEY, w text COLLATE loose UNIQUE, c char(4) UNIQUE);
    CREATE TABLE other."T" (n text, w text COLLATE "C" REFERENCES other.t (w), c varchar REFERENCES other.t (c));
    CREATE TABLE heir () INHERITS (other.t);
    CREATE TABLE log (n text, x int) PARTITION BY LIST (n);
    CREATE TABLE log_a PARTITION OF log (x REFERENCES t) FOR VALUES IN ('a');
    CREATE TABLE log_b PARTITION OF log (x REFERENCES other.t) FOR VALUES IN ('b');
    CREATE TABLE bare ();
    INSERT INTO t VALUES ('public', 1);
    INSERT INTO other.t VALUES ('other', 1, 'Oslo', 'x');
    INSERT INTO heir VALUES ('heir', 1, 'Oslo', 'x');
    INSERT INTO other."T" VALUES ('T', 'OSLO', 'x');
    INSERT INTO log VALUES ('a', 1), ('b', 1);
    INSERT INTO bare DEFAULT VALUES;
    """
    bring(postgres.replace(script))
    assert links(online_server) == ["T C other", "T W other", "a X public", "b X_2 other"]
    labels = sorted(label for (label,) in rows(online_server, "MATCH (n) RETURN labels(n)[0]"))
    assert labels == ["T", "bare", "heir", "log", "log", "other.t", "t"]


def test_keys_of_partitions_and_of_extensions(postgres, bring, online_server):
    script = """
    CREATE EXTENSION citext SCHEMA other;
    CREATE TABLE tags (n other.citext PRIMARY KEY);
    CREATE TABLE posts (n text, tag other.citext REFERENCES tags);
    CREATE TABLE people (n text, id int PRIMARY KEY);
    CREATE TABLE payments (n text, payer int NOT NULL) PARTITION BY LIST (n);
    CREATE TABLE june PARTITION OF payments (payer REFERENCES people) FOR VALUES IN ('june');
    CREATE TABLE july PARTITION OF payments FOR VALUES IN ('july');
    INSERT INTO tags VALUES ('Tea'); INSERT INTO posts VALUES ('post', 'tea');
    INSERT INTO people VALUES ('Ann', 1); INSERT INTO payments VALUES ('june', 1), ('july', 1);
    """
    bring(postgres.replace(script))
    assert links(online_server) == ["july PAYER Ann", "june PAYER Ann", "post TAG Tea"]
    postgres.run("""CREATE TABLE firms (id int PRIMARY KEY);
                    CREATE TABLE may PARTITION OF payments (payer REFERENCES firms) FOR VALUES IN ('may')""")
    assert "none of those keys applies to: july" in bring(postgres.uri())


APPLICATION = f"""
CREATE TABLE users (n text, id uuid PRIMARY KEY, home point, encrypted_password text);
CREATE TABLE teams (n text, id int PRIMARY KEY);
CREATE TABLE user_teams (id int PRIMARY KEY, user_id uuid NOT NULL REFERENCES users,
                         team_id int NOT NULL REFERENCES teams, UNIQUE (user_id, team_id));
CREATE TABLE events (n text, team_id int);
INSERT INTO users VALUES ('Ann', {UUID}, '(1,2)', 'x'); INSERT INTO teams VALUES ('Red', 1);
INSERT INTO user_teams VALUES (1, {UUID}, 1); INSERT INTO events VALUES ('founded', 1);
"""


def test_better_models_are_only_proposed(database, bring, online_server, tmp_path):
    source = database.replace(APPLICATION)
    output = bring(source)
    for text in (
        "--link events.team_id=teams.id",
        "user_teams as a join table",
        "copied: users.encrypted_password",
        "4 nodes and 2 relationships",
    ):
        assert text in output
    load(tmp_path, f"--online --uri {online_server.bolt_uri} --from {source}", code=1)
    assert rows(online_server, "MATCH (e:events) RETURN count(e)") == [(1,)]
    assert "secrets" not in bring(source, "--accept-proposals --skip-column users.encrypted_password")
    assert links(online_server) == ["Ann USER_TEAMS Red", "founded TEAM Red"]


def test_a_proposal_that_the_data_contradicts_loses_no_row(database, bring, online_server):
    source = database.replace("""
    CREATE TABLE vans (id int PRIMARY KEY); CREATE TABLE prize_drivers (driver_id int, prize text);
    CREATE TABLE trips (driver_id int NOT NULL, van_id int NOT NULL REFERENCES vans);
    INSERT INTO vans VALUES (1); INSERT INTO prize_drivers VALUES (1, 'x'); INSERT INTO trips VALUES (1, 1), (2, 1);""")
    assert "prize_drivers.driver_id" not in bring(source, "--accept-proposals")
    assert rows(online_server, "MATCH (:trips)-[r]->() RETURN type(r), count(*)") == [("VAN", 2)]


def test_uuids_as_strings_and_points(postgres, bring, online_server, tmp_path):
    source = postgres.replace(APPLICATION)
    output = bring(source)
    assert "--uuids-as-strings" in output and "users.home as a point" in output
    load(tmp_path, f"--from {source} --accept-proposals --uuids-as-strings --write-mapping m.json")
    bring(source, "--mapping m.json")
    assert rows(online_server, f"MATCH (u:users {{id: {UUID}}})-->(t) RETURN u.home.y, t.n") == [(2.0, "Red")]


def test_the_text_forms_of_postgis_and_pgvector(postgres, bring, online_server, tmp_path):
    place = "0101000020E6100000000000000000F03F0000000000000040"
    (tmp_path / "m.json").write_text(
        json.dumps({"nodes": [{"table": "t", "label": "t", "types": {"p": "point", "v": "vector"}}]})
    )
    bring(postgres.replace(f"CREATE TABLE t AS SELECT '{place}' AS p, '[1,2,3]' AS v"), "--mapping m.json")
    assert rows(online_server, "CYPHER 25 MATCH (t) RETURN t.p.latitude, vector_dimension_count(t.v)") == [(2.0, 3)]


def test_mixed_temporal_types_are_reported(sqlite, bring, online_server, tmp_path):
    source = sqlite.replace("""CREATE TABLE t (at DATETIME);
        INSERT INTO t VALUES ('2024-03-01 00:00:00'), ('2024-03-01T00:00:00.000Z'), ('2024-03-01')""")
    assert "t.at: the values have different temporal types" in bring(source)
    (tmp_path / "m.json").write_text(json.dumps({"nodes": [{"table": "t", "label": "t", "types": {"at": "datetime"}}]}))
    assert "Warning" not in bring(source, "--mapping m.json")
    assert rows(online_server, "MATCH (t {at: datetime('2024-03-01T00:00Z')}) RETURN count(t)") == [(3,)]


def test_options_and_uris_choose_tables(postgres, bring, online_server):
    uri = postgres.replace("".join(f"CREATE TABLE {name} AS SELECT;" for name in ("a", "b", "other.c")))
    for source, labels in {
        f"{uri} --only-schema other --only-table a": "ac",
        f"{uri} --skip-schema other --skip-table public.a": "b",
        f"{uri}?schema=public": "ab",
        uri.replace("://", "+psycopg2://"): "abc",
    }.items():
        bring(source)
        assert graph_of(online_server) == [f"(:{label})" for label in labels]
    assert "no table 'd'" in bring(uri, "--only-table d", code=1)
    assert "parameter 'pgbouncer'" in bring(uri + "?schema=public&pgbouncer=true", code=1)
    assert "folder of tables" in bring(uri.replace("postgresql", "mysql"), code=1)


def test_missing_rights_and_row_security(postgres, bring, online_server, monkeypatch):
    postgres.replace("""
    CREATE TABLE t (id int, pay int); INSERT INTO t VALUES (1, 9), (2, 9);
    CREATE USER ann PASSWORD 'a@/b'; GRANT USAGE ON SCHEMA public TO ann; GRANT SELECT (id) ON t TO ann;
    ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY one ON t USING (id = 1);
    """)
    assert "permission denied for table t" in bring(postgres.uri("ann:a%40%2Fb"), "--enable-row-security", code=1)
    monkeypatch.setenv("GRAFT_FROM_PASSWORD", "a@/b")
    assert "row-level security" in bring(postgres.uri("bo"), "--from-user ann --skip-column pay", code=1)
    bring(postgres.uri("bo"), "--from-user ann --skip-column pay --enable-row-security")
    assert graph_of(online_server) == ["(:t {id: 1})"]


def test_postgres_is_read_in_one_snapshot(postgres, bring, online_server):
    uri = postgres.replace("CREATE TABLE a AS SELECT 1 AS n; CREATE TABLE b AS SELECT 1 AS n")
    locks = "SELECT 1 FROM pg_locks WHERE relation = 'b'::regclass AND "
    with ThreadPoolExecutor() as pool, subprocess.Popen(postgres.psql, stdin=subprocess.PIPE, text=True) as writer:
        print("BEGIN; LOCK b; UPDATE a SET n = 2; UPDATE b SET n = 2;", file=writer.stdin, flush=True)
        wait_for(lambda: postgres.run(locks + "granted"), "the writer has the lock")
        importing = pool.submit(bring, uri)
        wait_for(lambda: postgres.run(locks + "NOT granted"), "the importer waits for the lock")
        writer.communicate("COMMIT;")
        importing.result()
    assert graph_of(online_server) == ["(:a {n: 1})", "(:b {n: 1})"]


def test_no_message_has_the_password(postgres, tmp_path):
    uri = postgres.uri()
    wrong = [postgres.uri(f"postgres:{PASSWORD}{mark}{PASSWORD}") for mark in "x@/%?"]
    wrong += [uri + "?bogus=1", uri + "x", "jdbc:" + uri, uri.replace("//", "/"), f"password={PASSWORD}", f"a {uri}"]
    for source in wrong:
        assert PASSWORD not in load(tmp_path, f"--to data --from {source}", code=1 if " " not in source else 109)


def test_the_libraries_are_only_needed_for_their_databases(database, tmp_path, monkeypatch):
    source = database.replace(SHOP)
    for name in ("libsqlite3.so.0", "libpq.so.5"):
        (tmp_path / name).touch()
    monkeypatch.setenv("LD_LIBRARY_PATH", str(tmp_path))
    assert "install the package" in load(tmp_path, f"--to data --from {source}", code=1)
    assert "1 node" in load(tmp_path, "--to data --nodes a.csv", {"a.csv": "id\n1\n"})


NAMES = ["order", "Line Item", "a.b", 'q"`', "it's", "Größe", "id", "x:ID", "\\u0060"]
KEYS = {"int": ["1", "2", "-3", "1000000000"], "text": ["'1'", "'01'", "' 1'", "'1.0'", "'a'", "'A'", "''"]}


def quoted(*names):
    return ", ".join('"' + name.replace('"', '""') + '"' for name in names)


def random_schema(random, is_sqlite):
    """Returns the script and the foreign keys. The column n identifies each row."""
    keys = {
        table: {name: random.choice(list(KEYS)) for name in random.sample(NAMES, random.randint(1, 2))}
        for table in random.sample(NAMES, random.randint(1, 3))
    }
    values = {kind: random.sample(all_values, 3) for kind, all_values in KEYS.items()}
    script, later, references = "", "", []
    for table in [*keys, "keyless", "pairs"]:
        columns, rules = dict(keys.get(table, {})), []
        for i in range(2 if table == "pairs" else random.randint(0, 3)):
            parent = random.choice(list(keys))
            pairs = {f"f{i} {name}": name for name in random.sample(list(keys[parent]), len(keys[parent]))}
            columns |= {own: keys[parent][name] for own, name in pairs.items()}
            rules.append(f"FOREIGN KEY ({quoted(*pairs)}) REFERENCES {quoted(parent)} ({quoted(*pairs.values())})")
            references.append((table, parent, pairs))
        if not is_sqlite:
            later += "".join(f"ALTER TABLE {quoted(table)} ADD {rule} NOT VALID;" for rule in rules)
            rules = []
        if key := columns if table == "pairs" else keys.get(table, {}):
            rules.append(f"{'PRIMARY KEY' if table == 'pairs' or random.random() < 0.7 else 'UNIQUE'} ({quoted(*key)})")
        parts = ["n text", *(f"{quoted(name)} {kind}" for name, kind in columns.items()), *rules]
        script += f"CREATE TABLE {quoted(table)} ({', '.join(parts)});"
        for _ in range(random.randint(0, 12)):
            row = [random.choice(values[kind] + ([] if name in key else ["NULL"])) for name, kind in columns.items()]
            row.insert(0, f"'r{len(script)}'")
            script += f"INSERT INTO {quoted(table)} VALUES ({', '.join(row)}) ON CONFLICT DO NOTHING;"
    return script + later, references


def sql_join(parent, pairs, alias):
    condition = " AND ".join(f"t.{quoted(own)} = {alias}.{quoted(name)}" for own, name in pairs.items())
    return f"JOIN {quoted(parent)} {alias} ON {condition}"


@settings(
    max_examples=15,
    deadline=None,
    derandomize=True,
    phases=[Phase.generate],
    database=None,
    suppress_health_check=list(HealthCheck),
)
@given(random=st.randoms(use_true_random=True))
def test_random_schemas_give_the_pairs_of_their_joins(database, bring, online_server, tmp_path, random):
    script, (*references, start, end) = random_schema(random, isinstance(database, Sqlite))
    source = database.replace(script)
    (tmp_path / "m.json").unlink(missing_ok=True)
    load(tmp_path, f"--from {source} --write-mapping m.json")
    mapping = json.loads((tmp_path / "m.json").read_text())
    labels = {node["table"]: node["label"] for node in mapping["nodes"]}
    types = {(labels[key["table"]], *key["columns"]): key["type"] for key in mapping["foreign_keys"]}
    selects = [f"SELECT a.n || ' PAIRS ' || b.n FROM pairs t {sql_join(*start[1:], 'a')} {sql_join(*end[1:], 'b')}"]
    for table, parent, pairs in references:
        selects.append(
            f"SELECT t.n || ' {types[table, *pairs]} ' || p.n FROM {quoted(table)} t {sql_join(parent, pairs, 'p')}"
        )
    expected = sorted(database.run(" UNION ALL ".join(selects)).splitlines())
    if random.random() < 0.8:
        bring(source, "--continue-on-error " + random.choice(["", "--mapping m.json"]))
        assert links(online_server) == expected
    else:
        shutil.rmtree(tmp_path / "data", ignore_errors=True)
        load(tmp_path, f"--to data --from {source} --continue-on-error")
        with serving(tmp_path) as server:
            assert links(server) == expected


def test_references_to_later_blocks_of_the_same_table(database, tmp_path):
    source = database.replace("""
    CREATE TABLE t (id int PRIMARY KEY, mirror int REFERENCES t);
    WITH RECURSIVE c(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM c WHERE i < 20000) INSERT INTO t SELECT i, 20000 - i FROM c;
    """)
    load(tmp_path, f"--to data --from {source}")
    with serving(tmp_path) as server:
        assert rows(server, "MATCH (a)-->(b) RETURN a.id + b.id, count(*)") == [(20000, 20001)]
