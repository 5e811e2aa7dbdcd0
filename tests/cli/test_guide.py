"""Runs the examples and recipes of the manual in the shell, and checks the help that is made from them. With
GRAFT_REWRITE_GUIDE=1, the test of docs/cypher stores the output of the examples instead."""

import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import neo4j
import pytest
from harness import AUTH, ROOT, SHELL, Server, wait_for

GUIDE = ROOT / "docs/cypher"
START = (GUIDE / "README.md").read_text()
PAGES = ["README.md", *re.findall(r"^\d+\. \[.*?\]\((.*?)\)", START, re.MULTILINE)]
EXAMPLE = re.compile(r"```cypher\n((?:(?!```).)*)```\n```text\n(.*?)```", re.DOTALL)
DURATION = re.compile(r", (under )?[\d.]+ m?s$", re.MULTILINE)
OPERATOR_TIME = re.compile(r"[│┼][^│┼\n]*$", re.MULTILINE)  # the last column of a profile
SHOP = (ROOT / "examples/shop.cypher").read_text()
NEW_DATABASE = "CREATE OR REPLACE DATABASE guide;\n:use guide\n"


@pytest.fixture(scope="module")
def guided():
    with Server.standalone(import_directory=str(ROOT / "examples/import")) as server:
        yield server.wait_serving()


def run_shell(server, script):
    command = [SHELL, "--uri", server.bolt_uri, "--format", "table"]
    streams = {"input": script, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
    return subprocess.run(command, env=os.environ | {"GRAFT_PASSWORD": AUTH[1]}, text=True, check=False, **streams)


def output_of(server, script):
    done = run_shell(server, script)
    assert done.returncode == 0, script + done.stdout
    return DURATION.sub("", done.stdout)


def statements_of(page, section=""):
    text = (ROOT / "docs" / page).read_text()
    text = text.split(f"\n## {section}\n")[1].split("\n## ")[0] if section else text
    return "".join(re.findall(r"```cypher\n(.*?)```", text, re.DOTALL))


def test_the_examples_give_their_output_when_read_straight_through(guided):
    def run(example):
        output = output_of(guided, ":use guide\n" + example[1])
        if example[1].startswith("PROFILE") and OPERATOR_TIME.sub("", output) == OPERATOR_TIME.sub("", example[2]):
            return example[0]
        return f"```cypher\n{example[1]}```\n```text\n{output}```"

    assert sorted(PAGES) == sorted(page.name for page in GUIDE.glob("*.md"))
    output_of(guided, NEW_DATABASE)
    for page in (GUIDE / name for name in PAGES):
        actual, examples = EXAMPLE.subn(run, page.read_text())
        assert examples == actual.count("```cypher") > 0
        if os.environ.get("GRAFT_REWRITE_GUIDE"):
            page.write_text(actual)
        assert actual == page.read_text()


@pytest.mark.parametrize("page", PAGES[1:])
def test_a_page_also_works_on_a_new_shop(guided, page):
    output_of(guided, NEW_DATABASE + SHOP + statements_of(f"cypher/{page}"))


def test_the_guide_shows_the_files_of_the_examples():
    assert EXAMPLE.search(START)[1] == SHOP
    assert f"```csv\n{(ROOT / 'examples/import/orders.csv').read_text()}```" in (GUIDE / "writing.md").read_text()


def test_the_read_only_user_cannot_write_and_its_query_is_stopped(guided):
    output_of(guided, statements_of("cypher/recipes.md", "Create a read-only user"))
    stop = statements_of("cypher/recipes.md", "Stop or kill a running query")
    with (
        guided.driver(("analyst", "a long secret")) as driver,
        driver.session() as session,
        ThreadPoolExecutor() as pool,
    ):
        with pytest.raises(neo4j.exceptions.Forbidden):
            session.run("CREATE ()").consume()
        endless = neo4j.Query(
            "UNWIND range(1, 100000) AS i UNWIND range(1, 1000000) AS j RETURN sum(i % j)", timeout=60
        )
        running = pool.submit(lambda: session.run(endless).consume())
        wait_for(lambda: guided.write(stop) == [{"stopped": 1}], "the query is found")
        assert running.exception().code.endswith(".Terminated")


def test_the_examples_of_the_administration_commands_work():
    passwords = f":param {{old: '{AUTH[1]}', new: 'another secret'}}\n"
    own_password = statements_of("reference/commands.md", "Change your own password")
    with Server.standalone() as server:  # a new password ends the connection, so that example comes last
        others = statements_of("reference/commands.md").replace(own_password, "")
        output_of(server.wait_serving(), others + passwords + own_password)
        with server.driver((AUTH[0], "another secret")) as driver:
            assert [row["user"] for row in driver.execute_query("SHOW USERS").records] == [AUTH[0]]


def test_the_statements_for_kafka_work(guided):
    assert output_of(guided, statements_of("develop/spark-kafka.md")).count("1 constraint added") == 2


def test_the_page_on_retrieval_gives_its_output(guided):
    page = (ROOT / "docs/develop/retrieval.md").read_text()
    script = "CREATE OR REPLACE DATABASE retrieval;\n:use retrieval\n" + statements_of("develop/retrieval.md")
    tables = re.findall(r"^─+\n(.*?)^\d+ rows?", output_of(guided, script), re.MULTILINE | re.DOTALL)
    shown = [output.splitlines() for _, output in EXAMPLE.findall(page)]
    assert shown and [[line.strip() for line in table.splitlines()] for table in tables] == shown
    output_of(guided, "CREATE OR REPLACE DATABASE retrieval;\n:use retrieval\n" + statements_of("develop/indexes.md"))


def test_create_database_neo4j_leads_to_a_recipe_that_works():
    page, recipe = "migrate/from-neo4j.md", "A real database called neo4j"
    link = f"docs/{page}#{recipe.lower().replace(' ', '-')}"
    with Server.standalone() as server:
        output_of(server.wait_serving(), "CREATE (:Moved);" + statements_of(page, "Users"))
        assert link in run_shell(server, "CREATE DATABASE neo4j").stdout
        assert link in output_of(server, "CREATE DATABASE Neo4j IF NOT EXISTS")
        output_of(server, statements_of(page, recipe))
        assert link not in output_of(server, "CREATE DATABASE neo4j IF NOT EXISTS")
        with server.driver(("app", "a long secret")) as driver:
            status = "SHOW DATABASES YIELD name, currentStatus WHERE name = 'neo4j' RETURN currentStatus"
            assert driver.execute_query(status).records[0][0] == "online"
            driver.execute_query("CREATE (:Moved)")
            assert driver.execute_query("MATCH (n:Moved) RETURN count(n)", database_="neo4j").records[0][0] == 2
            driver.execute_query("GRANT WRITE ON GRAPH neo4j TO admin")
            assert driver.execute_query("SHOW USER PRIVILEGES YIELD action, graph WHERE graph = 'neo4j'").records


def test_help_lists_each_entry_with_a_sentence_of_its_own(guided):
    clauses = output_of(guided, ":help clauses")
    assert clauses.startswith("The clauses of Cypher\n") and "GRANT" not in clauses
    assert re.search(r"\n  LIMIT +LIMIT ends", clauses) and re.search(r"\n  DISTINCT +DISTINCT removes", clauses)
    commands = output_of(guided, ":help commands")
    for name in ("GRANT", "CREATE USER", "CREATE DATABASE", "UNDROP DATABASE", "TERMINATE TRANSACTIONS"):
        assert f"\n  {name} " in commands and "\nExample\n" in output_of(guided, f":help {name}")
    assert "STARTS WITH" in output_of(guided, ":help like") and "\n  NOT IN " in output_of(guided, ":help sql")


@pytest.mark.parametrize(
    ("statement", "hint"),
    [
        ("MATCH (n) WHERE n.a NOT IN [1] RETURN n", "NOT c.id IN [1, 2]"),
        ("MATCH (n)\nWHERE n.a like 'x%' RETURN n", "STARTS WITH"),
        ("MATCH (n) WHERE n.a BETWEEN 1 AND 2 RETURN n", "4 <= p.price"),
        ("MATCH (n:$label) RETURN n", ":$($label)"),
        ("MATCH (n) RETURN n.$key", "n[$key]"),
        ("MATCH (n) WHERE n.a IN (1, 2) RETURN n", "square brackets"),
        ("MATCH (n) WHERE n.a == 1 RETURN n", "single `=`"),
        ("LOAD CSV WITH HEADER FROM 'file:///a.csv' AS row RETURN row", "did you mean HEADERS?"),
        ("SELECT * FROM customer", "MATCH (c:Customer)"),
        ("DELETE FROM customer", "DETACH DELETE"),
        ("INSERT INTO customer VALUES (1)", "CREATE (:Customer"),
        ("CREATE TABLE customer (id int)", "need no declaration"),
        ("RETURN CAST(size('a') AS int)", "toInteger(x)"),
        ("RETURN now()", "datetime()"),
        ("MATCH (like) RETRUN like", "did you mean RETURN?"),
    ],
)
def test_a_habit_from_sql_gets_a_hint(guided, statement, hint):
    assert hint in run_shell(guided, statement).stdout.partition("hint: ")[2]


def test_drivers_get_the_hints_and_only_for_parse_errors(guided):
    with pytest.raises(Exception, match="Hint: BEGIN is SQL"):
        guided.query("BEGIN")
    assert "is SQL" not in run_shell(guided, "MATCH (from)-->(to) WITH to RETURN from.name").stdout


def test_sorting_by_a_position_gets_a_warning(guided):
    assert "ORDER BY is a constant" in output_of(guided, "UNWIND [1, 2] AS x RETURN x ORDER BY 1 DESC")
    assert "warning" not in output_of(guided, "UNWIND [1, 2] AS x RETURN x ORDER BY 1 - x LIMIT 1")


def test_help_has_the_guides_clauses_and_examples_of_functions(guided):
    match = output_of(guided, ":help MATCH")
    assert match.startswith("MATCH pattern, ...") and "Example\n  MATCH (c:Customer" in match
    manual = f"http://{guided.host}:{guided.config['port']}/docs/"
    assert f"{manual}cypher/reading.md#find-nodes-match" in match and "fuzzyMatch" not in match
    assert f"The manual is at {manual}\n" in output_of(guided, ":help")
    assert "Example\n  CREATE INDEX customer_name" in output_of(guided, ":help create  index")
    assert "\n  DROP INDEX " in output_of(guided, ":help index")
    assert "\n  LOAD CSV " in output_of(guided, ":help clauses")
    for name in ("count", "collect", "sum", "size", "coalesce", "toInteger", "toLower", "date", "labels", "nodes"):
        entry = guided.query("CALL dbms.help($name)", {"name": name})[0]
        assert entry["kind"] == "function" and f"{name}(" in entry["example"]
