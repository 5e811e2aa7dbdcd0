"""The keys and the bad rows that the law of import does not generate, and the messages about them."""

import pytest
from transfer import graph_of, load, load_online, rows, run

BOOKS = "book_id,shop_book_id,name\n1,2,Emma\n2,1,Ulysses\n5,9,Walden\n"
TAGS = "tag_id,name\n1,long\n"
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


@pytest.mark.parametrize("options", ["", "--ends id,{}", "--create-nodes"])
@pytest.mark.parametrize("key, column", [("id", "customer_id"), ("id", "main_customer_id"), ("cust_no", "cust_no")])
def test_a_foreign_key_to_a_stored_label_needs_that_label(step, online_server, key, column, options):
    step("--nodes Customer=c.csv", c=f"{key},name\n1,Ann\n2,Bo\n")
    arguments = "--nodes Order=o.csv --relationships PLACED{}=o.csv --keys-only " + options.format(column)
    assert "PLACED:Order:Customer=o.csv" in step(arguments.format(""), 1, o=f"id,{column},name\n1,2,a\n2,1,b\n")
    assert f"{column}:END_ID(Customer.{key})" in step(arguments.format(":Order:Customer"))
    assert links(online_server) == ["a Bo", "b Ann"]


@pytest.mark.parametrize(
    "books, header, key, expected",
    [
        (BOOKS, "shop_book_id,tag_id", "shop_book_id", "Ulysses"),
        (BOOKS.replace("shop_book_id", "isbn"), "isbn,tag_id", "isbn", "Ulysses"),
        (BOOKS, "book_id,tag_id", "book_id", "Emma"),
        ("book_id,made_by,name\n1,2,Emma\n2,1,Ulysses\n", "made_by,tag_id", "book_id", "Emma"),
    ],
)
def test_an_end_with_the_name_of_a_column(step, online_server, books, header, key, expected):
    arguments = "--nodes Book=b.csv --nodes Tag=t.csv --relationships TAGGED:Book:Tag=r.csv"
    output = step(arguments, b=books, t=TAGS, r=header + "\n1,1\n")
    assert f"START_ID(Book.{key})" in output and ("and not to Book.made_by" in output) == ("made_by" in header)
    assert links(online_server) == [f"{expected} long"]


@pytest.mark.parametrize(
    "column, values, is_refused",
    [
        ("create_user_id", "0 1 2", False),
        ("partner_id", "2 3 1", False),
        ("seen_user_id", "0 1 1", False),
        ("seen_user_id", "2 3 1", True),
    ],
)
def test_a_reference_of_the_parent_is_no_key(step, online_server, column, values, is_refused):
    users = f"id,name,{column}\n" + "".join(f"{i},u{i},{value}\n" for i, value in enumerate(values.split(), 1))
    arguments = f"--nodes User=u.csv --nodes Post=p.csv --relationships BY:Post:User=p.csv --ends id,{column}"
    output = step(arguments, int(is_refused), u=users, p=f"id,name,{column}\n1,a,1\n2,b,2\n")
    assert (f"may refer to User.id or to User.{column}" in output) == is_refused
    assert links(online_server) == ([] if is_refused else ["a u1", "b u2"])


@pytest.mark.parametrize(
    "column, header", [("node", "node1,node2"), ("start", "start,end"), ("target", "source,target")]
)
def test_the_usual_name_of_an_end_does_not_choose_a_property(step, online_server, column, header):
    step("--nodes P=p.csv --relationships R=r.csv", p=STAFF.replace("mentor_id", column), r=header + "\n1,2\n")
    assert links(online_server) == ["Ann Bo"]


def test_a_measure_becomes_no_key_unasked(step, online_server):
    online_server.write("CREATE (:P {login: 'x', rank: 2}), (:P {login: 'y', rank: 1})")
    assert "R:P.rank:P.rank=r.csv" in step("--relationships R:P:P=r.csv", 1, r="from,to\n1,2\n")


def test_nodes_with_a_given_key_are_created_beside_nodes_without_it(step, online_server):
    online_server.write("CREATE (:P {name: 'x'})")
    assert "R:P.id:P.id=r.csv" in step("--relationships R:P:P=r.csv --create-nodes", 1, r="from,to\n1,2\n")
    assert "2 new nodes" in step("--relationships R:P.id:P.id=r.csv --create-nodes")


def test_a_skipped_duplicate_does_not_spoil_a_unique_key(step, online_server):
    online_server.write("CREATE CONSTRAINT FOR (n:P) REQUIRE n.mail IS UNIQUE")
    arguments = "--nodes P=p.csv --relationships R:P.mail:P.mail=r.csv --continue-on-error"
    step(arguments, p="id,name,mail\n1,a,x\n2,b,x\n3,c,y\n", r="from,to\nx,y\n")
    assert links(online_server) == ["a c"]


def test_skipped_rows_do_not_make_a_key_seem_repeated(step, online_server):
    nodes = "--nodes Book=b.csv --nodes Tag=t.csv"
    step(nodes, b=BOOKS, t=TAGS)
    step(nodes + " --relationships TAGGED:Book:Tag=r.csv --continue-on-error", r="shop_book_id,tag_id\n1,1\n")
    assert links(online_server) == ["Ulysses long"]


def test_a_named_key_with_a_repeated_value_is_not_replaced_by_the_id(step):
    arguments = "--nodes Book=b.csv --nodes Tag=t.csv --relationships TAGGED:Book:Tag=r.csv"
    output = step(arguments, 1, b=BOOKS + "3,77,a\n4,77,b\n", t=TAGS, r="shop_book_id,tag_id\n1,1\n")
    assert "may refer to Book.book_id or to Book.shop_book_id" in output


@pytest.mark.parametrize("text", [STAFF, "id,mentor_id\n1,2\n2,3\n3,1\n"])
@pytest.mark.parametrize("nodes", ["", "--nodes P=p.csv"], ids=["stored", "together"])
def test_a_unique_foreign_key_is_no_key_of_its_own_nodes(step, online_server, nodes, text):
    step("--nodes Other=p.csv" if nodes else "--nodes P=p.csv", p=STAFF)
    step(f"{nodes} --relationships R:P:P=r.csv --ends id,mentor_id", r=text)
    assert links(online_server) == ["Ann Bo", "Bo Cy", "Cy Ann"]


def test_the_second_end_may_use_the_key_of_the_first(step):
    output = step("--nodes Book=b.csv --relationships R=r.csv", 1, b=BOOKS, r="shop_book_id,similar\n1,2\n")
    assert "'similar' may refer to Book.book_id or to Book.shop_book_id" in output


@pytest.mark.parametrize("option", ["", "--create-nodes"])
@pytest.mark.parametrize(
    "key, header", [("userId", "userId,movieId"), ("nr", "from,to"), ("nr", ":START_ID(User),:END_ID(Movie)")]
)
def test_stored_nodes_are_found_by_their_key(step, online_server, key, header, option):
    step("--nodes User=u.csv --nodes Movie=m.csv", u=f"{key},name\n1,Ann\n", m="movieId,name\n2,Heat\n")
    refusal = step(f"--relationships R:User.id:Movie=r.csv {option}", 1, r=header + "\n1,2\n")
    assert "no User has the property 'id'" in refusal and f"R:User.{key}:Movie=r.csv" in refusal
    assert f"START_ID(User.{key})" in step(f"--relationships R:User:Movie=r.csv {option}")
    assert len(graph_of(online_server)) == 1 and links(online_server) == ["Ann Heat"]


def test_nodes_are_created_only_if_no_other_key_has_the_ends(step, online_server):
    step("--nodes P=p.csv", p=STAFF)
    arguments = "--create-nodes --relationships R:P:P=r.csv"
    assert "R:P.name:P.name=r.csv" in step(arguments, 1, r="from,to\nAnn,Bo\n")
    assert "2 new nodes" in step(arguments, r="from,to\n8,9\n")
    assert "--create-nodes" not in step("--relationships R:P:P=r.csv", 1, r="from,to\n18,19\n")


@pytest.mark.parametrize(
    "rule, row, message",
    [
        ("CREATE CONSTRAINT FOR (n:P) REQUIRE n.mail IS UNIQUE", "9999,old,1", "another P has the value 'old'"),
        ("CREATE CONSTRAINT FOR (n:P) REQUIRE (n.mail, n.n) IS UNIQUE", "9999,m0,1", "which must be unique"),
        ("CREATE CONSTRAINT FOR (n:P) REQUIRE n.mail IS NOT NULL", "9999,,1", "requires the property 'mail'"),
        ("CREATE CONSTRAINT FOR (n:P) REQUIRE n.id IS UNIQUE", "-1,new,1", "another P has the value -1"),
        ("RETURN 1", "9999", "has 1 fields"),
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
    for text in "rows before line 2 are in the database", "duplicates", "the rest of the relationships of r.csv.":
        assert text in output
    step("--relationships R:P:P=r.csv")
    assert links(online_server) == ["Ann Bo"]


def test_a_folder_has_tables_in_json(online_server, tmp_path):
    files = {
        "f/books.json": '{"books": [{"id": 1, "name": "Emma", "tag_id": 1}]}',
        "f/tags.json": '[{"id": 1, "name": "long"}]',
        "f/about.json": '{"version": 1}',
        "f/datapackage.json": '{"resources": [{"fields": [{"name": "id"}]}]}',
    }
    output = load_online(online_server, tmp_path, "--from f", files)
    assert "f/about.json is left out" in output and "f/datapackage.json is left out" in output
    assert "tag_id:END_ID(tags.id)" in output
    assert len(graph_of(online_server)) == 1 and links(online_server) == ["Emma long"]


def test_stray_json_beside_other_tables_is_left_out(online_server, tmp_path):
    strays = {
        "f/dataset-metadata.json": '{"title": "t", "licenses": [{"name": "CC0"}]}',
        "f/user.json": '[{"id": 1, "name": "x"}]',
        "f/log.json": '{"a": 1}\n{"a": [{"x": 1}]}\n',
    }
    tables = {"f/users.csv": "id,name\n1,Ann\n", "f/posts.json": '{"data": [{"id": 1, "name": "a", "user_id": 1}]}'}
    output = load_online(online_server, tmp_path, "--from f", strays | tables)
    assert all(f"{name} is left out" in output for name in strays)
    assert rows(online_server, "MATCH (n) RETURN count(n)") == [(2,)] and links(online_server) == ["a Ann"]


def test_the_only_line_of_json_lines_is_a_row(online_server, tmp_path):
    load_online(online_server, tmp_path, "--nodes P=p.jsonl", {"p.jsonl": '{"user": {"id": 3}}\n'})
    assert rows(online_server, "MATCH (n) RETURN n.`user.id`") == [(3,)]
