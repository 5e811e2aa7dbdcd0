"""lgraph_cli with several databases."""

import pytest
from harness import SHELL, wait_for
from terminal import Terminal
from test_cli import CTRL_C, ask, environment, leave, rows

COUNT = "MATCH (n) RETURN count(n) AS n"
ANN = {"GRAFT_USER": "ann", "GRAFT_PASSWORD": "a long secret"}


@pytest.fixture(scope="module", autouse=True)
def databases(server):
    script = """
        CREATE DATABASE sales; CREATE DATABASE `my-db`; CREATE DATABASE halted; STOP DATABASE halted;
        USE sales CREATE (:Invoice); USE sales CREATE (:Invoice); USE `my-db` CREATE (:Inventory);
        CREATE USER ann SET PASSWORD 'a long secret' CHANGE NOT REQUIRED SET HOME DATABASE sales;
        GRANT READ HISTORY ON DATABASE * TO reader; GRANT ROLE reader TO ann;"""
    rows(server, script)


def test_options_and_use_choose_the_database(server):
    routed = server.bolt_uri.replace("bolt", "neo4j")
    assert rows(server, "-d", "sales", COUNT, uri=routed) == [{"n": 2}]
    assert rows(server, "--graph", "my-db", COUNT) == rows(server, "--database", "sales@1", COUNT) == [{"n": 1}]
    assert rows(server, COUNT, **ANN) == [{"n": 2}]
    script = "".join(f":use {name}\n{COUNT};\n" for name in ("sales", "`my-db`", "`sales`@1", "neo4j"))
    assert [row["n"] for row in rows(server, text=script)] == [2, 1, 1, 0]


@pytest.mark.parametrize(
    "name, said",
    [("nothing", "SHOW DATABASES"), ("halted", "START DATABASE"), ("sales@99", "no commit 99"), ("sales@x", "moment")],
)
def test_a_database_that_cannot_be_used_is_refused_at_once(server, name, said):
    for done in ask(server, f":use {name}"), ask(server, "-d", name, COUNT):
        assert done.returncode == 1 and said in done.stderr
        assert "waiting" not in done.stderr and ":cluster" not in done.stderr


def test_commands_that_need_an_auto_commit_transaction_get_one(server):
    assert rows(server, f"CREATE DATABASE copied AS COPY OF sales AT 1; USE copied {COUNT}") == [{"n": 1}]
    assert [row["success"] for row in rows(server, "DROP DATABASE copied WAIT")] == [True]


def test_prompt_and_completion_follow_the_database(server, tmp_path):
    terminal = Terminal([SHELL, "--uri", server.bolt_uri], environment(XDG_STATE_HOME=str(tmp_path), **ANN))
    terminal.expect("sales> ")
    terminal.type("MATCH (n:Inv")
    wait_for(lambda: terminal.type("\t").shows("Invoice", 0.3), "the label is known")
    terminal.type(CTRL_C).expect("\nsales> ")
    terminal.type(":use my\t\r").expect("my-db> ")
    terminal.type("MATCH (n:Inv")
    wait_for(lambda: terminal.type("\t").shows("Inventory", 0.3), "the other label is known")
    terminal.type(CTRL_C).expect("\nmy-db> ")
    terminal.type(":use halted\r").expect("is stopped")
    terminal.expect("my-db> ")
    terminal.type(":use sales@1\r").expect("sales@1> ")
    terminal.type(":use default\r")
    assert leave(terminal) == 0


def test_the_shell_leaves_a_dropped_database(server, tmp_path):
    server.write("CREATE DATABASE brief")
    terminal = Terminal([SHELL, "--uri", server.bolt_uri, "-d", "brief"], environment(XDG_STATE_HOME=str(tmp_path)))
    terminal.expect("brief> ")
    server.write("DROP DATABASE brief")
    terminal.type("RETURN 1;\r").expect("system> ")
    terminal.type("RETURN 1;\r").expect(":use DATABASE")
    terminal.expect("system> ")
    terminal.type(":use default\r")
    assert leave(terminal) == 0
