"""lgraph_import --merge brings today's files into yesterday's graph."""

import contextlib
import json
import random
import re
import sqlite3

import pytest
from transfer import graph_of, load, rows

COMMAND = "--nodes P=p.csv --relationships R=r.csv"


@pytest.fixture
def step(online_server, tmp_path):
    online_server.write("CALL db.dropDB()")
    return lambda arguments, code=0, **files: load(
        tmp_path,
        f"--online --uri {online_server.bolt_uri} {arguments}",
        {f"{name}.csv": text for name, text in files.items()},
        code,
    )


def change_database(directory, script):
    with contextlib.closing(sqlite3.connect(directory / "db")) as database:
        database.executescript(script)


def last_commit(server):
    return server.query("CALL db.history()")[:1]


@pytest.mark.parametrize("seed", range(4))
def test_a_merge_gives_the_graph_of_all_rows_and_counts_them(step, online_server, seed):
    draw = random.Random(seed)

    def day():
        people = {key: draw.choice("ab") for key in draw.sample(range(1, 12), 7)}
        return people, {tuple(draw.choices(list(people)[:3], k=2)): draw.randint(1, 2) for _ in range(6)}

    def files(people, links):
        p = "id,name\n" + "".join(f"{key},{name}\n" for key, name in people.items())
        return {"p": p, "r": "from,to,n\n" + "".join(f"{a},{b},{n}\n" for (a, b), n in links.items())}

    def counts(old, new):
        created, same = len(new.keys() - old.keys()), len(new.items() & old.items())
        return f"{created} created, {len(new) - created - same} changed, {same} unchanged"

    (people, links), (new_people, new_links) = day(), day()
    step(COMMAND, **files(people, links))
    output = step(COMMAND + " --merge", **files(new_people, new_links))
    assert f"Nodes: {counts(people, new_people)}" in output and f"Relationships: {counts(links, new_links)}" in output
    merged, commit = graph_of(online_server), last_commit(online_server)
    assert "Nodes: 0 created, 0 changed, 7 unchanged" in step(COMMAND + " --merge")
    assert last_commit(online_server) == commit
    online_server.write("CALL db.dropDB()")
    step(COMMAND, **files(people | new_people, links | new_links))
    assert graph_of(online_server) == merged


def test_a_column_takes_the_stored_type(step, online_server):
    step("--nodes P=p.csv", p="id,zip,size,age\n1,01067,1.82,30\n2,x,1.5,40\n")
    assert "--merge" in step("--nodes P=p.csv", 1)
    assert "'1,82' is not of type double" in step("--nodes P=p.csv --merge", 1, p='id,size\n1,"1,82"\n')
    step("--nodes P=p.csv --merge", p="id,zip,size,age\n1,,2,31.0\n0815,12345,2,0.5\n")
    assert graph_of(online_server) == [
        "(:P {age: 0.5, id: 815, size: 2.0, zip: '12345'})",
        "(:P {age: 31, id: 1, size: 2.0, zip: '01067'})",
        "(:P {age: 40, id: 2, size: 1.5, zip: 'x'})",
    ]


@pytest.mark.parametrize(
    "options, files, message",
    [
        ("", {"p": "id,mail\n1,x\n3,y\n1,z\n"}, "p.csv:4: another row has the key 1"),
        ("", {"r": "from,to,id\n1,2,7\n2,1,7\n"}, "r.csv:3: another row has the key 7"),
        ("", {"r": "from,to\n1,2\n1,2\n"}, "--key R.START,END,COLUMN"),
        ("", {"r": "from,to,id\n2,1,5\n"}, "has other ends"),
        ("", {"p": "id,mail\n3,c\n1,b\n"}, "must be unique"),
    ],
)
def test_a_bad_row_stores_nothing(step, online_server, options, files, message):
    online_server.write("CREATE CONSTRAINT FOR (n:P) REQUIRE n.mail IS UNIQUE")
    step(COMMAND, p="id,mail\n1,a\n2,b\n", r="from,to,id\n1,2,5\n")
    before = graph_of(online_server)
    assert message in step(f"{COMMAND} --merge {options}", 1, **files)
    assert graph_of(online_server) == before


def test_declared_keys(step, online_server):
    command = "--merge --nodes P=p.csv --key P.mail --relationships R=r.csv --key R.from,to,day --label-column kind"
    step(command, p="mail,kind\na,\nb,\n", r="from,to,day,n\na,b,1,1\na,b,2,1\n")
    step(command, p="mail,kind\na,Boss\n", r="from,to,day,n\na,b,2,9\nb,a,2,1\n")
    found = rows(online_server, "MATCH (a)-[r]->() RETURN a:Boss, r.day, r.n ORDER BY a.mail, r.day")
    assert found == [(True, 1, 1), (True, 2, 9), (False, 2, 1)]


def test_a_key_names_ends_that_have_no_column_names(step):
    files = {"p": "id:ID\n1\n2\n", "r": ":START_ID,:END_ID,day\n1,2,a\n1,2,b\n2,1,a\n"}
    step(COMMAND, **files)
    assert "0 created, 0 changed, 3 unchanged" in step(COMMAND + " --merge --key R.START,END,day")


def test_a_database_is_merged(step, online_server, tmp_path):
    def change(script):
        change_database(tmp_path, script)
        return step("--from db --merge")

    change("""CREATE TABLE p (id int PRIMARY KEY, name text, boss int REFERENCES p);
        CREATE TABLE likes (a int REFERENCES p, b int REFERENCES p, n int, PRIMARY KEY (a, b));
        INSERT INTO p VALUES (1, 'a', 2), (2, 'b', NULL); INSERT INTO likes VALUES (1, 2, 1)""")
    output = change("UPDATE p SET name = 'c' WHERE id = 2; INSERT INTO p VALUES (3, 'd', 1); UPDATE likes SET n = 2")
    assert output.count("1 created, 1 changed, 1 unchanged") == 2
    assert rows(online_server, "RETURN COUNT { () }, COUNT { ()-->() }, COUNT { ()-[{n: 2}]->({name: 'c'}) }") == [
        (3, 3, 1)
    ]


def test_nodes_without_a_key_are_refused(step):
    assert "--key Q.COLUMN" in step("--merge --nodes Q=q.csv", 1, q="mail\na\n")


@pytest.mark.parametrize("row", ["1,01067,1.5", "1,+49301234,1.5", "1,10115,9007199254740993"])
def test_the_stored_type_costs_no_digit(step, row):
    step("--nodes P=p.csv", p="id,zip,size\n1,10115,1.5\n")
    assert "would change" in step("--nodes P=p.csv --merge", 1, p=f"id,zip,size\n{row}\n")


def test_a_changed_foreign_key_replaces_its_link(step, online_server):
    command = "--merge --nodes C=c.csv --nodes O=o.csv --link BY:O.buyer=C.id --link BY:O.payer=C.id"
    step(command, c="id\n1\n2\n3\n", o="id,buyer,payer\n1,1,\n2,,1\n3,1,\n")
    assert "Deleted 1 relationship" in step(command, o="id,buyer,payer\n1,2,\n2,3,1\n3,,2\n")
    links = "MATCH (o)-[:BY]->(c) RETURN o.id, c.id ORDER BY o.id, c.id"
    assert rows(online_server, links) == [(1, 2), (2, 1), (2, 3), (3, 1), (3, 2)]


def test_a_folder_refers_to_the_stored_nodes(step, online_server, tmp_path):
    step("--from f", **{"f/customers": "id,name\n1,a\n2,b\n", "f/orders": "id,customer_id\n4,1\n"})
    (tmp_path / "f/customers.csv").unlink()
    assert "header is enough" in step("--from f --merge", 1, **{"f/orders": "id,customer_id\n5,2\n"})
    step("--from f --merge", **{"f/customers": "id,name\n"})
    step("--from f --merge", **{"f/customers": "id,name\n3,c\n", "f/orders": "id,customer_id\n6,3\n7,1\n"})
    assert rows(online_server, "MATCH (o)-->(c) RETURN o.id, c.id ORDER BY o.id") == [(4, 1), (5, 2), (6, 3), (7, 1)]


def test_a_parent_that_the_files_lack_keeps_its_links(step, online_server):
    command = "--from f --link orders.customer=customers.code"
    step(command, **{"f/customers": "id,code\n1,A\n", "f/orders": "id,customer\n10,A\n11,A\n"})
    today = {"f/customers": "id,code\n", "f/orders": "id,customer\n10,A\n11,B\n"}
    step(command + " --merge --skip-dangling", **today)
    assert rows(online_server, "MATCH (o)-->(c) RETURN o.id, c.code") == [(10, "A")]


def test_a_join_table_keeps_its_form(step):
    tables = {"f/users": "id\n1\n", "f/posts": "id\n1\n", "f/likes": "user_id,post_id\n1,1\n1,2\n"}
    step("--from f --skip-dangling", **tables)
    assert "--write-mapping" in step("--from f --merge", 1, **{"f/likes": "user_id,post_id\n1,1\n"})


def test_the_advice_for_a_join_table_names_a_list_of_the_mapping(step):
    step("--from f", **{"f/users": "id\n1\n", "f/posts": "id\n1\n", "f/likes": "user_id,post_id\n1,1\n"})
    assert '"join_tables"' in step("--from f --merge", 1, **{"f/users": "id\n"})


def test_a_database_moves_a_link(step, online_server, tmp_path):
    for script in (
        "CREATE TABLE p (id int PRIMARY KEY, boss int REFERENCES p); INSERT INTO p VALUES (1, 2), (2, NULL), (3, NULL)",
        "UPDATE p SET boss = 3 WHERE id = 1",
    ):
        change_database(tmp_path, script)
        step("--from db --merge")
    assert rows(online_server, "MATCH (a)-->(b) RETURN a.id, b.id") == [(1, 3)]


def test_only_the_link_of_an_accepted_row_is_replaced(step, online_server):
    command = "--merge --nodes C=c.csv --nodes O=o.csv --link HAS:O.buyer=C.id --continue-on-error"
    online_server.write("CREATE CONSTRAINT FOR (o:O) REQUIRE o.code IS UNIQUE")
    step(command, c="id\n1\n2\n", o="id,buyer,code\n1,1.0,a\n2,1.0,b\n3,,c\n")
    online_server.write("MATCH (o:O {id: 1}) CREATE (o)-[:HAS]->(:Tag {id: 1})")
    step(command, o="id,buyer,code\n1,2.0,a\n2,2.0,c\n")
    links = "MATCH (o)-[:HAS]->(c) RETURN o.id, labels(c)[0] AS label, c.id ORDER BY o.id, label"
    assert rows(online_server, links) == [(1, "C", 2), (1, "Tag", 1), (2, "C", 1)]


@pytest.mark.parametrize("seed", range(8))
def test_a_merged_database_equals_its_first_import(step, online_server, tmp_path, seed):
    """Rows come and change, but none is deleted. Any value may become null, and a key may move to another row."""
    draw = random.Random(seed)
    change_database(
        tmp_path,
        """CREATE TABLE shops (town int, no int, code int UNIQUE, PRIMARY KEY (town, no));
        CREATE TABLE p (id int PRIMARY KEY, pay int, boss int REFERENCES p, code int REFERENCES shops (code),
                        town int, no int, FOREIGN KEY (town, no) REFERENCES shops);
        CREATE TABLE likes (a int REFERENCES p, b int REFERENCES p, n int, PRIMARY KEY (a, b))""",
    )

    def value():
        return draw.choice(["1", "1", "2", "NULL"])

    for count in (4, 5, 6):
        shops = zip(("1, 1", "1, 2", "2, 1", "2, 2"), draw.sample(range(1, 5), 4), strict=True)
        script = "DELETE FROM shops; DELETE FROM p; DELETE FROM likes;"
        script += "".join(f"INSERT INTO shops VALUES ({key}, {code});" for key, code in shops)
        for key in range(1, count):
            script += f"INSERT INTO p VALUES ({key}, {', '.join(value() for _ in range(5))});"
            script += f"INSERT INTO likes VALUES ({key}, 1, {value()});"
        change_database(tmp_path, script)
        step("--from db --merge")
    merged, commit = graph_of(online_server), last_commit(online_server)
    assert step("--from db --merge").count("0 created, 0 changed") == 2 and last_commit(online_server) == commit
    online_server.write("CALL db.dropDB()")
    step("--from db")
    assert merged == graph_of(online_server)


def test_a_null_that_a_constraint_forbids_stores_nothing(step, online_server, tmp_path):
    change_database(tmp_path, "CREATE TABLE p (id int PRIMARY KEY, n int); INSERT INTO p VALUES (1, 1), (2, 1)")
    step("--from db")
    online_server.write("CREATE CONSTRAINT FOR (x:p) REQUIRE x.n IS NOT NULL")
    change_database(tmp_path, "UPDATE p SET n = nullif(3 * id, 6)")
    assert "requires the property 'n'" in step("--from db --merge", 1)
    assert rows(online_server, "MATCH (x) RETURN x.n") == [(1,), (1,)]


def test_a_change_that_a_condition_forbids_stores_nothing(step, online_server):
    command = "--merge --nodes C=c.csv --nodes O=o.csv --link BY:O.buyer=C.id"
    step(command, c="id\n1\n2\n", o="id,buyer,total\n1,1,5\n2,1,6\n")
    online_server.write("CREATE CONSTRAINT FOR (o:O) REQUIRE o.total >= 0")
    online_server.write("CREATE CONSTRAINT FOR (o:O) REQUIRE coalesce(o.total, 0) > o.buyer")
    links = "MATCH (o)-[:BY]->(c) RETURN o.total, c.id ORDER BY o.id"
    assert "Nothing was imported" in step(command, 1, o="id,buyer,total\n1,2,7\n2,2,-6\n")
    assert rows(online_server, links) == [(5, 1), (6, 1)]
    step(command, o="id,buyer,total\n1,2,\n")
    assert rows(online_server, links) == [(5, 2), (6, 1)]


def test_a_failure_after_the_former_links_are_deleted_prints_the_undo(step, online_server):
    command = "--merge --nodes C=c.csv --nodes O=o.csv --link BY:O.buyer=C.id"
    step(command, c="id\n1\n2\n", o="id,buyer,total,most\n1,1,5,9\n")
    online_server.write("CREATE CONSTRAINT FOR (o:O) REQUIRE o.total <= o.most")
    output = step(command, 1, o="id,buyer,total\n1,2,10\n")
    assert "Nothing was imported" not in output
    online_server.write(re.search(r"CALL db\.undo\.commits.*", output)[0])
    assert rows(online_server, "MATCH (o)-[:BY]->(c) RETURN o.total, c.id") == [(5, 1)]


@pytest.mark.parametrize("option", ["", "--continue-on-error"])
def test_a_link_moves_under_a_maximum_but_not_under_a_minimum(step, online_server, option):
    command = f"--merge --nodes C=c.csv --nodes O=o.csv --link BY:O.buyer=C.id {option}"
    links = "MATCH (o)-[:BY]->(c) RETURN o.buyer, c.id"
    step(command, c="id\n1\n2\n", o="id,buyer\n1,1\n")
    online_server.write("CREATE CONSTRAINT FOR (o:O) REQUIRE COUNT { (o)-[:BY]->() } <= 1")
    assert "Deleted 1 relationship" in step(command, o="id,buyer\n1,2\n")
    assert rows(online_server, links) == [(2, 2)]
    online_server.write("CREATE CONSTRAINT bought FOR (o:O) REQUIRE COUNT { (o)-[:BY]->() } >= 1")
    assert "bought" in step(command, 1, o="id,buyer\n1,1\n")
    assert rows(online_server, links) == [(2, 2)]


def test_a_user_who_cannot_see_a_minimum_changes_no_key_under_it(step, online_server):
    command = "--merge --nodes C=c.csv --nodes O=o.csv --link BY:O.buyer=C.id"
    step(command, c="id\n1\n2\n", o="id,buyer\n1,1\n")
    online_server.write("CREATE CONSTRAINT FOR (o:O) REQUIRE COUNT { (o)-[:BY]->() } >= 1")
    online_server.write("CREATE USER loader SET PASSWORD 'a-long-secret' CHANGE NOT REQUIRED")
    online_server.write("GRANT ROLE publisher TO loader")
    for option in "--continue-on-error", "":
        output = step(f"{command} {option} --user loader --password a-long-secret", 1, o="id,buyer\n1,2\n")
        assert "constraint" in output
        assert rows(online_server, "MATCH (o)-[:BY]->(c) RETURN o.buyer, c.id") == [(1, 1)]


def test_a_key_that_no_stored_node_has_doubles_no_node(step, online_server):
    step("--merge --nodes P=p.csv", p="id\n1\n")
    assert "none of them has that property" in step("--merge --nodes P=p.csv", 1, p="ID\n1\n")
    assert rows(online_server, "MATCH (p:P) RETURN p.id") == [(1,)]


def test_a_replaced_key_finds_no_node(step, online_server):
    command = "--merge --nodes C=c.csv --nodes O=o.csv --link BY:O.buyer=C.code"
    step(command, c="id,code\n1,A\n", o="id,buyer\n1,A\n")
    assert "dangling" in step(command, 1, c="id,code\n1,Z\n", o="id,buyer\n2,A\n")
    step(command, o="id,buyer\n2,Z\n")
    assert rows(online_server, "MATCH (o)-[:BY]->(c) RETURN o.id, c.code ORDER BY o.id") == [(1, "Z"), (2, "Z")]


def test_a_skipped_row_replaces_no_key(step, online_server):
    command = "--merge --nodes C=c.csv --nodes O=o.csv --link BY:O.buyer=C.code --continue-on-error"
    step(command, c="id,code,n\n1,A,0\n", o="id,buyer\n1,A\n")
    online_server.write("CREATE CONSTRAINT FOR (c:C) REQUIRE c.n >= 0")
    step(command, c="id,code,n\n1,Z,-1\n", o="id,buyer\n2,A\n3,Z\n")
    assert rows(online_server, "MATCH (o)-[:BY]->(c) RETURN o.id, c.code ORDER BY o.id") == [(1, "A"), (2, "A")]


def test_a_further_label_doubles_no_node(step, online_server):
    step("--nodes P=p.csv", p="id\n1\n")
    assert "name the label P first" in step("--merge --nodes Emp:P=p.csv", 1)
    step("--merge --nodes P:Emp=p.csv")
    step("--merge --nodes Emp:P=p.csv", p="id\n1\n2\n")
    assert graph_of(online_server) == ["(:Emp:P {id: 1})", "(:Emp:P {id: 2})"]


@pytest.mark.parametrize("key", ["acted.SRC_ID,DST_ID,role", "acted.START,END,role", "acted.role"])
def test_a_key_tells_the_parallel_relationships_of_a_configuration_apart(step, online_server, tmp_path, key):
    def label(name, kind, fields, **others):
        properties = [{"name": field, "type": field_type} for field, field_type in fields.items()]
        return {"label": name, "type": kind, "properties": properties, **others}

    schema = [
        label("p", "VERTEX", {"id": "INT32"}, primary="id"),
        label("acted", "EDGE", {"role": "STRING", "n": "INT8"}),
    ]
    ends = {"SRC_ID": "p", "DST_ID": "p", "columns": ["SRC_ID", "DST_ID", "role", "n"]}
    files = [
        {"path": "p.csv", "format": "CSV", "label": "p", "columns": ["id"]},
        {"path": "r.csv", "format": "CSV", "label": "acted", **ends},
    ]
    (tmp_path / "c.json").write_text(json.dumps({"schema": schema, "files": files}))
    step("-c c.json", p="1\n2\n", r="1,2,a,1\n1,2,b,1\n")
    assert "--key acted.START,END,COLUMN" in step("-c c.json --merge", 1)
    output = step(f"-c c.json --merge --key {key}", r="1,2,a,1\n1,2,b,2\n1,2,c,3\n")
    assert "Relationships: 1 created, 1 changed, 1 unchanged" in output
    assert rows(online_server, "MATCH ()-[r]->() RETURN r.role, r.n ORDER BY r.role") == [("a", 1), ("b", 2), ("c", 3)]
