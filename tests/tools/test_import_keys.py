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
    "header, row, key, expected",
    [("shop_book_id,tag_id", "9,1", "shop_book_id", "Walden"), ("book_id,tag_id", "1,1", "book_id", "Emma")],
)
def test_an_end_with_the_name_of_a_column(step, online_server, header, row, key, expected):
    arguments = "--nodes Book=b.csv --nodes Tag=t.csv --relationships TAGGED:Book:Tag=r.csv"
    assert f"START_ID(Book.{key})" in step(arguments, b=BOOKS, t=TAGS, r=f"{header}\n{row}\n")
    assert links(online_server) == [f"{expected} long"]


@pytest.mark.parametrize("column", ["mentor", "deputy"])
@pytest.mark.parametrize(
    "values, is_refused",
    [("0 1 1", False), ("3 1 0", False), ("1 2 7", False), ("2 3 1", True), ("2 7 8", True)],
    ids=["repeats", "finds fewer", "same graph", "tie", "key with a dangling end"],
)
def test_the_values_choose_between_two_keys(step, online_server, column, values, is_refused):
    users = f"id,name,{column}\n" + "".join(f"{i},u{i},{value}\n" for i, value in enumerate(values.split(), 1))
    arguments = f"--nodes User=u.csv --nodes Post=p.csv --relationships BY:Post:User=p.csv --ends id,{column}"
    output = step(arguments, int(is_refused), u=users, p=f"id,name,{column}\n1,a,1\n2,b,2\n")
    assert (f"may refer to User.id or to User.{column}" in output) == is_refused
    assert links(online_server) == ([] if is_refused else ["a u1", "b u2"])


def test_an_id_that_is_chosen_by_its_name_has_the_first_column_as_a_rival(step, online_server):
    advice = "--relationships R:Player.pk:Player.pk=r.csv"
    files = {"p": "pk,name,player_id\n1,Ann,2\n2,Bo,1\n", "r": "from,to\n1,2\n"}
    assert advice in step("--nodes Player=p.csv --relationships R=r.csv", 1, **files)
    step("--nodes Player=p.csv " + advice)
    assert links(online_server) == ["Ann Bo"]


def test_the_advice_settles_the_ties_of_both_ends(step, online_server):
    step("--nodes Player=p.csv", p="pk,name,player_number\n1,Ann,2\n2,Bo,1\n")
    advice = "--relationships R:Player.pk:Player.pk=r.csv"
    assert advice in step("--relationships R:Player:Player=r.csv", 1, r="from_id,to_id\n1,2\n")
    step(advice)
    assert links(online_server) == ["Ann Bo"]


@pytest.mark.parametrize("option, count", [("--keys-only", 0), ("", 2)])
def test_keys_only_holds_for_a_stored_table(step, online_server, option, count):
    step("--nodes P=s.csv", s="id,name,boss,pay\n1,Ann,,90\n2,Bo,1,50\n")
    assert ("get a copy" in step(f"--relationships BOSS:P:P=s.csv --ends id,boss {option}")) == (count != 0)
    assert rows(online_server, "MATCH ()-[r]->() RETURN size(keys(r))") == [(count,)]


@pytest.mark.parametrize("option", ["--keys-only", "--ends a,b", "--bad-rows b.csv", "--no-header", "--id-type string"])
def test_an_option_without_effect_gives_a_warning(step, tmp_path, option):
    (tmp_path / "p.jsonl").write_text('{"id": 1}\n')
    assert f"{option.split()[0]} has no effect" in step(f"--nodes P=p.jsonl {option}")


def test_all_columns_that_may_be_the_end_are_named(step):
    staff = "id,name,active,store_id,manager_id\n1,Ann,1,2,2\n2,Bo,1,1,1\n"
    assert "--ends id,manager_id" in step("--nodes P=p.csv --relationships R=p.csv", 1, p=staff)


def test_a_repeated_first_column_leads_to_the_key(step, online_server):
    files = {"p": "town,name\nRome,Ann\nRome,Bo\n", "r": "from,to\nAnn,Bo\n"}
    assert "TYPE:P.KEY:P.KEY=FILE" in step("--nodes P=p.csv --relationships R=r.csv", 1, **files)
    step("--nodes P=p.csv --relationships R:P.name:P.name=r.csv")
    assert links(online_server) == ["Ann Bo"]


@pytest.mark.parametrize("first, name", [("# employeeNumber", "employeeNumber"), ("# of items", "# of items")])
def test_a_header_loses_its_comment_mark(step, online_server, first, name):
    step("--nodes P=p.csv", p=f"{first},name\n1,Ann\n")
    assert rows(online_server, "MATCH (n) RETURN n") == [({name: 1, "name": "Ann"},)]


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
    step(nodes + " --relationships TAGGED:Book:Tag=r.csv --continue-on-error", r="shop_book_id,tag_id\n9,1\n")
    assert links(online_server) == ["Walden long"]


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
        pytest.param(
            "CREATE CONSTRAINT FOR (n:P) REQUIRE n.mail IS UNIQUE", f"9999,{'x' * 9000},1", "too large", id="long"
        ),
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


@pytest.mark.parametrize("values, expected", [(",1,1", ["s2 s1", "s3 s1"]), ("2,3,1", []), ("7,,1", []), (",1,2", [])])
def test_a_name_that_fits_its_own_table_refers_to_no_other(online_server, tmp_path, values, expected):
    sales = "".join(f"{i},s{i},{value}\n" for i, value in enumerate(values.split(","), 1))
    files = {
        "f/sales_orders.csv": "id,name,previous_sales_order_id\n" + sales,
        "f/purchase_orders.csv": "id,name\n1,p\n",
    }
    output = load_online(online_server, tmp_path, "--from f", files)
    assert f"previous_sales_order_id is {'' if expected else 'not '}taken to refer to sales_orders.id" in output
    assert links(online_server) == expected


@pytest.mark.parametrize("last_manager", ["", "1"])
@pytest.mark.parametrize("ends", ["2 3 9", "2 9", "8 9 2", "8 9 4"])
def test_a_dangling_reference_does_not_make_its_column_the_key(step, online_server, ends, last_manager):
    people = f"id,name,manager_id\n1,Ann,2\n2,Bob,3\n3,Cy,9\n4,Di,8\n5,Ed,{last_manager}\n"
    teams = "id,name,manager_id\n" + "".join(f"{i},t{end},{end}\n" for i, end in enumerate(ends.split(), 10))
    command = "--nodes P=p.csv --nodes T=t.csv --ends id,manager_id --continue-on-error --relationships "
    refusal = step(command + "LED_BY:T:P=t.csv", 1, p=people, t=teams)
    assert "may refer to P.id or to P.manager_id: give --relationships LED_BY:T.id:P.id=t.csv" in refusal
    step(command + "LED_BY:T.id:P.id=t.csv")
    assert links(online_server) == [link for link in ("t2 Bob", "t3 Cy", "t4 Di") if link[1] in ends]


def test_a_reference_to_its_own_row_does_not_make_its_column_the_key(step):
    people, teams = "id,name,manager_id\n1,Ann,1\n2,Bob,9\n", "id,manager_id\n10,1\n11,9\n"
    arguments = "--nodes P=p.csv --nodes T=t.csv --relationships LED_BY:T:P=t.csv --ends id,manager_id"
    assert "may refer to P.id or to P.manager_id" in step(arguments, 1, p=people, t=teams)


def test_a_dangling_end_does_not_replace_the_named_key_of_stored_nodes(step, online_server):
    online_server.write("CREATE (:B {code: 1, seq: 1}), (:B {code: 2, seq: 2}), (:B {code: 4, seq: 3})")
    refusal = step("--relationships S:B:B=r.csv", 1, r="from_code,to_code\n1,2\n2,3\n3,1\n")
    assert "may refer to B.code or to B.seq" in refusal


def test_a_column_with_few_values_is_no_rival_of_the_id(step, online_server):
    users = "id,name,created_by\n" + "".join(f"{i},u{i},{999 if i == 1 else 1 + i % 2}\n" for i in range(1, 11))
    arguments = "--nodes U=u.csv --nodes P=p.csv --relationships BY:P:U=p.csv --ends id,created_by"
    step(arguments, u=users, p="id,name,created_by\n20,a,1\n21,b,2\n")
    assert links(online_server) == ["a u1", "b u2"]


def test_an_outer_object_with_an_id_is_a_row(online_server, tmp_path):
    files = {
        "f/1.json": '{"id": 1, "name": "Ann", "pets": [{"id": 5, "name": "Rex"}]}',
        "f/2.json": '{"id": 2, "name": "Bo", "pets": []}',
    }
    assert "--skip-column" in load_online(online_server, tmp_path, "--nodes Person=f", files, code=1)
    load_online(online_server, tmp_path, "--nodes Person=f --skip-column pets")
    assert rows(online_server, "MATCH (n) RETURN n.name ORDER BY n.name") == [("Ann",), ("Bo",)]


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


@pytest.mark.parametrize("is_stored", [False, True])
def test_a_dangling_end_does_not_make_another_property_the_key(step, online_server, is_stored):
    files = {"p": "locker,member_id,name\n3,1,Ann\n4,2,Bo\n1,3,Cy\n2,7,Di\n", "r": "from,to\n1,2\n4,4\n"}
    command = "--nodes Member=p.csv --continue-on-error "
    if is_stored:
        step(command, **files)
        command = "--continue-on-error "
    advice = "--relationships R:Member.member_id:Member.member_id=r.csv"
    assert advice in step(command + "--relationships R:Member:Member=r.csv", 1, **files)
    step(command + advice)
    assert links(online_server) == ["Ann Bo"]


def test_keys_only_leaves_the_properties_of_an_edge_list(step, online_server):
    files = {"s": "id,name,boss\n1,Ann,\n2,Bo,1\n", "r": "from,to,weight\n1,2,5\n"}
    assert "--keys-only has no effect" in step("--nodes P=s.csv --relationships R=r.csv --keys-only", **files)
    step("--relationships BOSS:P:P=s.csv --ends id,boss --relationships S:P:P=r.csv --keys-only")
    found = rows(online_server, "MATCH ()-[r]->() RETURN type(r), keys(r) ORDER BY type(r)")
    assert found == [("BOSS", []), ("R", ["weight"]), ("S", ["weight"])]


@pytest.mark.parametrize("other", ["orders", "purchase_orders"])
def test_a_second_key_with_the_name_of_its_table_refers_to_no_other(online_server, tmp_path, other):
    files = {"f/sales_orders.csv": "id,sales_order_id\n1,2\n2,1\n", f"f/{other}.csv": "id\n1\n2\n"}
    load_online(online_server, tmp_path, "--from f", files)
    assert rows(online_server, "RETURN COUNT { () }, COUNT { ()-->() }") == [(4, 0)]
