"""The keys and the bad rows that the law of import does not generate, and the messages about them."""

import json

import pytest
from transfer import graph_of, load, load_online, rows, run

STAFF = "id,name,mentor_id\n1,Ann,2\n2,Bo,3\n3,Cy,1\n"


@pytest.fixture
def step(online_server, tmp_path):
    online_server.write("CALL db.dropDB()")
    return lambda arguments, code=0, **files: load(
        tmp_path,
        f"--online --uri {online_server.bolt_uri} {arguments}",
        {f"{name}.csv": text for name, text in files.items()},
        code,
    )


def links(server):
    return sorted(text for (text,) in rows(server, "MATCH (a)-->(b) RETURN a.name + ' ' + b.name"))


def test_nodes_without_a_label_are_linked_beside_a_stored_label(step, online_server):
    step("--nodes Customer=c.csv", c="id,name\n7,Ann\n")
    step("--nodes n.csv --relationships R=r.csv", n="id\n1\n2\n", r="a,b\n1,2\n")
    assert rows(online_server, "MATCH (a)-[:R]->(b) RETURN a.id, b.id") == [(1, 2)]


@pytest.mark.parametrize("options", ["", "--ends id,{}", "--create-nodes"])
@pytest.mark.parametrize("key, column", [("id", "customer_id"), ("id", "main_customer_id"), ("id", "buyer")])
def test_a_foreign_key_to_a_stored_label_needs_that_label(step, online_server, key, column, options):
    step("--nodes Customer=c.csv", c=f"{key},name\n1,Ann\n2,Bo\n")
    arguments = "--nodes Order=o.csv --relationships PLACED{}=o.csv --keys-only " + options.format(column)
    assert "PLACED:START_LABEL:END_LABEL=o.csv" in step(arguments.format(""), 1, o=f"id,{column},name\n1,2,a\n2,1,b\n")
    assert f"{column}:END_ID(Customer.{key})" in step(
        arguments.format(":Order:Customer")
        + f" --ends id,{column}" * (column != "customer_id" and "--ends" not in options)
    )
    assert links(online_server) == ["a Bo", "b Ann"]


@pytest.mark.parametrize("option", ["--keys-only", "--ends a,b", "--bad-rows b.csv", "--no-header", "--id-type string"])
def test_an_option_without_effect_gives_a_warning(step, tmp_path, option):
    (tmp_path / "p.jsonl").write_text('{"id": 1}\n')
    assert f"{option.split()[0]} has no effect" in step(f"--nodes P=p.jsonl {option}")


@pytest.mark.parametrize("first, name", [("# employeeNumber", "employeeNumber"), ("# of items", "# of items")])
def test_a_header_loses_its_comment_mark(step, online_server, first, name):
    step("--nodes P=p.csv", p=f"{first},name\n1,Ann\n")
    assert rows(online_server, "MATCH (n) RETURN n") == [({name: 1, "name": "Ann"},)]


def test_nodes_with_a_given_key_are_created_beside_nodes_without_it(step, online_server):
    online_server.write("CREATE (:P {name: 'x'})")
    assert "no key called id" in step("--relationships R:P:P=r.csv --create-nodes", 1, r="from,to\n1,2\n")
    assert "2 new nodes" in step("--relationships R:P.id:P.id=r.csv --create-nodes")


def test_a_skipped_duplicate_does_not_spoil_a_unique_key(step, online_server):
    online_server.write("CREATE CONSTRAINT FOR (n:P) REQUIRE n.mail IS UNIQUE")
    arguments = "--nodes P=p.csv --relationships R:P.mail:P.mail=r.csv --continue-on-error"
    step(arguments, p="id,name,mail\n1,a,x\n2,b,x\n3,c,y\n", r="from,to\nx,y\n")
    assert links(online_server) == ["a c"]


def test_nodes_are_created_only_if_no_other_key_has_the_ends(step, online_server):
    step("--nodes P=p.csv", p=STAFF)
    arguments = "--create-nodes --relationships R:P:P=r.csv"
    assert "R:P.name:P.name=r.csv" in step(arguments, 1, r="from,to\nAnn,Bo\n")
    assert "2 new nodes" in step(arguments, r="from,to\n8,9\n")


@pytest.mark.parametrize(
    "rule, row, message",
    [
        ("CREATE CONSTRAINT FOR (n:P) REQUIRE n.mail IS UNIQUE", "9999,old,1", "another P has the value 'old'"),
        ("CREATE CONSTRAINT FOR (n:P) REQUIRE (n.mail, n.n) IS UNIQUE", "9999,m0,1", "which must be unique"),
        ("CREATE CONSTRAINT FOR (n:P) REQUIRE n.mail IS NOT NULL", "9999,,1", "requires the property 'mail'"),
        ("CREATE CONSTRAINT FOR (n:P) REQUIRE n.id IS UNIQUE", "-1,new,1", "another P has the value -1"),
        pytest.param(
            "CREATE CONSTRAINT FOR (n:P) REQUIRE n.mail IS UNIQUE", f"9999,{'x' * 9000},1", "too large", id="long"
        ),
        ("RETURN 1", "9999", "has 1 field instead of 3, since it lacks the delimiter ','"),
    ],
)
def test_a_bad_row_in_a_later_batch_stores_nothing(step, online_server, rule, row, message):
    online_server.write(rule)
    online_server.write("CREATE (:P {id: -1, mail: 'old', n: 1})")
    good = "".join(f"{i},m{i},1\n" for i in range(9000))
    output = step("--nodes P=p.csv", 1, p=f"id,mail,n\n{good}{row}\n")
    assert "p.csv:9002: " in output and "Nothing was imported" in output
    assert message in output or "another node has the id -1" in output
    assert rows(online_server, "MATCH (n) RETURN count(n)") == [(1,)]


@pytest.mark.parametrize("is_stored", [False, True])
@pytest.mark.parametrize("row, message", [("2,1,7", "does not join"), ("1,2,5", "between the same two nodes")])
def test_a_relationship_that_breaks_its_schema_stores_nothing(step, online_server, is_stored, row, message):
    online_server.write("""CALL db.createEdgeLabel('R', '[["A", "B"]]', 'n', 'INT64', false)""")
    online_server.write("CALL db.addEdgeIndex('R', 'n', false, true)")
    nodes = "--nodes a.csv --label-column kind"
    files = {"a": "id,kind\n1,A\n2,B\n3,B\n", "r": f"from,to,n\n1,2,5\n1,3,5\n{row}\n"}
    if is_stored:
        step(nodes, **files)
        nodes = "--relationships R:" + ("B:A" if row == "2,1,7" else "A:B") + "=r.csv"
    output = step(
        nodes + " --relationships R=r.csv" * (not is_stored),
        1,
        **files | ({"r": f"from,to,n\n{row}\n{row}\n"} if is_stored else {}),
    )
    assert message in output and "Nothing was imported" in output
    assert rows(online_server, "RETURN COUNT { () }, COUNT { ()-->() }") == [(3 * is_stored, 0)]


def test_a_bad_edge_in_a_whole_graph_stores_nothing(online_server, tmp_path):
    text = '<graphml><graph><node id="a"/><edge source="a" target="b"/></graph></graphml>'
    assert "Nothing was imported" in load_online(online_server, tmp_path, "--from g", {"g": text}, code=1)
    assert graph_of(online_server) == []


def test_an_import_that_ends_halfway_says_how_to_go_on(step, online_server, tmp_path):
    """The check cannot foresee that the user may not create the relationships."""
    for statement in (
        "CREATE ROLE loaders",
        "GRANT ACCESS ON DATABASE * TO loaders",
        "GRANT MATCH {*} ON GRAPH * TO loaders",
        "GRANT WRITE ON GRAPH * TO loaders",
        "GRANT NAME MANAGEMENT ON DATABASE * TO loaders",
        "DENY CREATE ON GRAPH * RELATIONSHIPS R TO loaders",
        "CREATE USER ann SET PASSWORD 'a_long_secret' CHANGE NOT REQUIRED",
        "GRANT ROLE loaders TO ann",
    ):
        online_server.write(statement)
    (tmp_path / "p.csv").write_text(STAFF)
    (tmp_path / "r.csv").write_text("from,to\n1,2\n")
    arguments = f"--online --uri {online_server.bolt_uri} --user ann --nodes P=p.csv --relationships R=r.csv"
    output = run("lgraph_import", tmp_path, arguments, code=1, password="a_long_secret")
    assert "with --resume" in output
    online_server.write("REVOKE DENY CREATE ON GRAPH * RELATIONSHIPS R FROM loaders")
    run("lgraph_import", tmp_path, arguments + " --resume", password="a_long_secret")
    assert links(online_server) == ["Ann Bo"]


def test_an_outer_object_with_an_id_is_a_row(online_server, tmp_path):
    files = {
        "f/1.json": '{"id": 1, "name": "Ann", "pets": [{"id": 5, "name": "Rex"}]}',
        "f/2.json": '{"id": 2, "name": "Bo", "pets": []}',
    }
    assert "--skip-column" in load_online(online_server, tmp_path, "--nodes Person=f", files, code=1)
    load_online(online_server, tmp_path, "--nodes Person=f --skip-column pets")
    assert rows(online_server, "MATCH (n) RETURN n.name ORDER BY n.name") == [("Ann",), ("Bo",)]


def test_the_only_line_of_json_lines_is_a_row(online_server, tmp_path):
    load_online(online_server, tmp_path, "--nodes P=p.jsonl", {"p.jsonl": '{"user": {"id": 3}}\n'})
    assert rows(online_server, "MATCH (n) RETURN n.`user.id`") == [(3,)]


@pytest.mark.parametrize("other", ["orders", "purchase_orders"])
def test_a_second_key_with_the_name_of_its_table_refers_to_no_other(online_server, tmp_path, other):
    files = {"f/sales_orders.csv": "id,sales_order_id\n1,2\n2,1\n", f"f/{other}.csv": "id\n1\n2\n"}
    load_online(online_server, tmp_path, "--from f", files)
    assert rows(online_server, "RETURN COUNT { () }, COUNT { ()-->() }") == [(4, 0)]


def test_tables_are_not_joined_by_their_row_numbers(step, online_server, tmp_path):
    files = {"p": "row_id,subject_id,name\n1,20,Ann\n2,10,Bo\n", "a": "row_id,subject_id,name\n1,10,x\n2,10,y\n"}
    refusal = step("--nodes P=p.csv --nodes A=a.csv --relationships HAS:P:A=a.csv", 1, **files)
    assert "HAS:P.subject_id:A.row_id=a.csv --ends subject_id,row_id  (finds 2 of 2 starts" in refusal
    step("--nodes P=p.csv --nodes A=a.csv --relationships HAS:P.subject_id:A.row_id=a.csv --ends subject_id,row_id")
    assert links(online_server) == ["Bo x", "Bo y"]


def test_two_labels_are_not_matched_by_position(step):
    files = {"u": "id\n1\n2\n", "m": "id\n1\n2\n", "r": "film,viewer\n1,2\n"}
    refusal = step("--nodes User=u.csv --nodes Movie=m.csv --relationships SAW:User:Movie=r.csv", 1, **files)
    assert "--ends viewer,film" in refusal and "--ends film,viewer" in refusal and "  lgraph_import" not in refusal


def test_a_header_that_names_everything_needs_no_option(step, online_server):
    files = {"p": "id,name\n1,Ann\n2009,Bo\n", "o": "id,name\n2009,Co\n"}
    arguments = "--nodes Person=p.csv --nodes Organisation=o.csv --relationships AT=r.csv"
    step(arguments, r="Person.id,Organisation.id,workFrom\n1,2009,2009\n", **files)
    assert links(online_server) == ["Ann Co"]


@pytest.mark.parametrize(
    "link", ["--link books.authors=Author.name", "--relationships BY:Book:Author.name=books.json --ends id,authors"]
)
def test_a_list_as_an_end(step, online_server, tmp_path, link):
    books = [{"id": 1, "name": "x", "authors": ["Ann", "Bo"]}, {"id": 2, "name": "y", "authors": []}]
    (tmp_path / "books.json").write_text(json.dumps(books))
    assert "4 nodes and 2 relationships" in step(f"--nodes Book=books.json --create-nodes {link}")
    assert links(online_server) == ["x Ann", "x Bo"]


@pytest.mark.parametrize("option, keys", [("", []), ("--keys-only false", ["pay"])])
@pytest.mark.parametrize("nodes", ["", "--nodes P=s.csv"], ids=["stored", "together"])
def test_a_table_of_nodes_gives_its_relationships_no_copies(step, online_server, nodes, option, keys):
    step(f"--nodes {'Other' if nodes else 'P'}=s.csv", s="id,boss,pay\n1,,90\n2,1,50\n")
    step(f"{nodes} --relationships BOSS:P.id:P.id=s.csv --ends id,boss {option}")
    assert rows(online_server, "MATCH ()-[r]->() RETURN keys(r)") == [(keys,)]


def test_a_folder_proposes_the_links_that_no_convention_makes(online_server, tmp_path):
    files = {
        "f/customers.csv": "code,name\n1,Ann\n2,Bo\n",
        "f/shop_clerks.csv": "id,name\n1,Cy\n",
        "f/orders.csv": "id,name,customer_code,clerk_id\n1,x,2,1\n",
    }
    exact, _, others = load_online(online_server, tmp_path, "--from f", files).partition("may be links too")
    assert "--link orders.customer_code=customers.code  (finds 1 of 1 value)" in exact and "shop_clerks.id " in others
    assert links(online_server) == []
    load_online(online_server, tmp_path, "--from f --accept-proposals")
    assert links(online_server) == ["x Bo"]
    assert "-[:SOLD_BY]->" in load_online(
        online_server, tmp_path, "--from f --link SOLD_BY:orders.clerk_id=shop_clerks.id"
    )
    assert links(online_server) == ["x Cy"]
