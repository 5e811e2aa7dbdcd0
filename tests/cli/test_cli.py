"""lgraph_cli as scripts and people use it."""

import itertools
import json
import os
import signal
import socket
import socketserver
import subprocess
import threading

import pytest
from harness import AUTH, SHELL, wait_for
from terminal import Terminal
from write_load import Writes

CTRL_C, CTRL_D = "\x03", "\x04"
PROMPT = "\ndefault> "  # on a new line: the editor redraws it with each key


def environment(**more):
    return {**os.environ, "GRAFT_PASSWORD": AUTH[1], "TERM": "xterm", **more}


def ask(server, *arguments, text=None, uri=None, **more):
    """Runs the program to its end, with text as its standard input."""
    command = [SHELL, "--uri", uri or server.bolt_uri, *arguments]
    return subprocess.run(command, input=text, text=True, capture_output=True, timeout=50, env=environment(**more))


def rows(server, *arguments, **more):
    done = ask(server, "--format", "json", *arguments, **more)
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


# ---- scripts ----


def test_a_table_tells_a_uuid_from_a_string(server):
    text = "01111111-2222-4333-8444-555555555555"
    vectors = ", ".join(f"vector([1, -2], 2, {kind})" for kind in ("INTEGER16", "FLOAT32", "FLOAT64"))
    statement = f"CYPHER 25 RETURN uuid('{text}') AS id, [{vectors}] AS vectors"
    assert f"uuid('{text}')" in ask(server, "--format", "table", text=statement).stdout
    assert f"\n{text}," in ask(server, "--format", "csv", text=statement).stdout
    assert rows(server, text=statement) == [{"id": text, "vectors": [[1, -2]] * 3}]


@pytest.mark.smoke
def test_each_format_prints_data_alone(server):
    statement = "UNWIND [[1, 'a,b', null], [20, 'c', [true]]] AS r RETURN r[0] AS id, r[1] AS name, r[2] AS more"
    expected = {
        "csv": 'id,name,more\n1,"a,b",\n20,c,[true]\n',
        "json": '{"id":1,"name":"a,b","more":null}\n{"id":20,"name":"c","more":[true]}\n',
        "plain": "1\ta,b\tnull\n20\tc\t[true]\n",
        "table": " id │ name │ more\n────┼──────┼────────\n  1 │ a,b  │ null\n 20 │ c    │ [true]\n",
    }
    for name, text in expected.items():
        done = ask(server, "--format", name, statement)
        assert (done.returncode, done.stdout) == (0, text)
        assert done.stderr == "" or name == "table"
    assert ask(server, statement).stdout == expected["plain"]


def test_times_read_as_the_server_writes_them(server):
    values = [
        "date('2024-02-29')",
        "datetime('2024-07-01T12:00:00.5[Europe/Berlin]')",
        "datetime('0044-03-15T12:00-05:30')",
        "localdatetime('1969-12-31T23:59:59.25')",
        "time('12:30+01:00')",
        "localtime('00:00:01')",
        "duration('P1Y2M3DT-4.5S')",
    ]
    found = rows(server, f"UNWIND [{', '.join(values)}] AS v RETURN v, toString(v) AS text")
    assert len(found) == len(values)
    for row in found:
        assert row["v"] == row["text"]


def test_many_rows_come_whole(server):
    assert rows(server, "UNWIND range(1, 25000) AS n RETURN n") == [{"n": n} for n in range(1, 25001)]


@pytest.mark.smoke
def test_a_script_has_parameters_transactions_and_comments(server):
    script = """
        // comment; no end
        :param name => 'x;' + "y"
        CREATE (:script {name: $name});
        :begin
        CREATE (:script {name: 'kept'});
        :commit
        :begin
        CREATE (:script {name: 'undone'}); :rollback
        MATCH (s:script) RETURN s.name AS name ORDER BY name"""
    script = script.replace("; :rollback", ";\n:rollback")
    assert rows(server, text=script) == [{"name": "kept"}, {"name": "x;y"}]


def test_statements_that_refuse_a_transaction_run_too(server):
    assert (
        ask(server, "UNWIND range(1, 10) AS i CALL { WITH i CREATE (:batched) } IN TRANSACTIONS OF 3 ROWS").returncode
        == 0
    )
    assert rows(server, "MATCH (n:batched) RETURN count(n) AS n") == [{"n": 10}]
    for old, new in ((AUTH[1], "other"), ("other", AUTH[1])):  # a procedure that the server runs itself
        changed = ask(server, f"CALL dbms.security.changePassword('{old}', '{new}')", GRAFT_PASSWORD=old)
        assert changed.returncode == 0, changed.stderr


def test_a_failure_marks_the_place_and_ends_the_script(server):
    done = ask(server, text="RETURN 1;\nMATCH (n)\nRETURN m;\nRETURN 2;\n")
    assert (done.returncode, done.stdout) == (1, "1\n")
    assert "2 │ RETURN m\n    │        ^" in done.stderr
    assert "Neo.ClientError.Statement.SyntaxError" in done.stderr


def test_an_open_transaction_at_the_end_is_a_failure(server):
    done = ask(server, text=":begin\nCREATE (:unfinished);\n")
    assert done.returncode == 1 and ":commit is missing" in done.stderr
    assert rows(server, "MATCH (n:unfinished) RETURN n") == []


@pytest.mark.smoke
def test_exit_codes_tell_what_went_wrong(server):
    assert ask(server, "--format", "xml").returncode == 2
    assert ask(server, "RETURN 1", GRAFT_PASSWORD="secret").returncode == 3
    closed = ask(server, "RETURN 1", uri="neo4j://127.0.0.1:1")
    assert closed.returncode == 3 and "connection refused" in closed.stderr
    assert "exit status" in subprocess.run([SHELL, "--help"], capture_output=True, text=True, check=True).stdout


@pytest.mark.parametrize("form", ["n: 2", "n:2", "n 2", "n=>2", "`n` : 2", "{n: 2}", "n: size('=>')"])
def test_each_form_of_param_sets_it(server, form):
    assert ask(server, text=f":param n => 1\n:param {form}\nRETURN $n;").stdout == "2\n"


def test_a_script_shows_each_kind_of_note_once(server):
    done = ask(server, text="".join(f"MATCH (a{i}), (b) RETURN count(*);\n" for i in range(3)))
    assert done.returncode == 0 and done.stderr.count("note: ") == 1


def test_the_options_of_cypher_shell(server, tmp_path):
    (tmp_path / "one.cypher").write_text("RETURN $a + $b AS n;")
    others = ["--address", server.bolt_uri, "--username", "admin", "-P", "a => 1", "--param", "{b: 2}", "-f", "csv"]
    for option in ("-f", "--file"):
        assert ask(server, option, tmp_path / "one.cypher", *others).stdout == "n\n3\n"
        done = ask(server, option, tmp_path / "none.cypher")
        assert done.returncode == 2 and "none.cypher" in done.stderr


def test_fail_at_end_goes_on_but_not_inside_a_failed_transaction(server):
    script = "RETURN 1 / 0;\n:begin\nRETURN 1 / 0;\nCREATE (:Half);\n:commit\nMATCH (n:Half) RETURN count(n);"
    done = ask(server, "--fail-at-end", text=script)
    assert (done.returncode, done.stdout) == (1, "0\n")


def test_notifications_and_plans_are_shown(server):
    done = ask(server, "--format", "table", "MATCH (n:NoSuchLabel) RETURN n")
    assert done.returncode == 0 and "warning: " in done.stderr and "no rows" not in done.stdout
    assert "+" in ask(server, "EXPLAIN MATCH (n) RETURN n").stdout


def test_tls_checks_the_certificate_unless_told_not_to(server):
    host = server.bolt_uri.split("://")[1]
    for scheme in ("neo4j+ssc", "bolt+ssc"):
        assert ask(server, "RETURN 1", uri=f"{scheme}://{host}").stdout == "1\n"
    refused = ask(server, "RETURN 1", uri=f"bolt+s://{host}")
    assert refused.returncode == 3 and "certificate" in refused.stderr
    trusted = ask(server, "RETURN 1", uri=f"bolt+s://{host}", SSL_CERT_FILE=server.config["server_cert"])
    assert trusted.stdout == "1\n", trusted.stderr


class OneVersion(socketserver.BaseRequestHandler):
    """Passes bytes on to a server, but lets the client propose a single Bolt version."""

    version, address = (4, 4), None

    def handle(self):
        with socket.create_connection(self.address) as server:
            self.request.recv(20, socket.MSG_WAITALL)
            server.sendall(bytes([0x60, 0x60, 0xB0, 0x17, 0, 0, self.version[1], self.version[0]]) + bytes(12))
            back = threading.Thread(target=self.copy, args=(server, self.request))
            back.start()
            self.copy(self.request, server)
            back.join()

    def copy(self, source, target):
        try:
            while data := source.recv(65536):
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)
        except OSError:  # one side has closed
            pass


@pytest.mark.parametrize("version", [(4, 4), (5, 0), (5, 1), (5, 4), (5, 7)])
def test_older_bolt_versions_work(server, version):
    handler = type("Handler", (OneVersion,), {"version": version, "address": server.address})
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), handler) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        uri = f"bolt://127.0.0.1:{proxy.server_address[1]}"
        statement = "CREATE (n:old {at: datetime('2024-07-01T12:00[Europe/Berlin]')}) RETURN n, n.at AS at"
        (row,) = rows(server, statement, uri=uri)
        assert row["at"] == row["n"]["properties"]["at"] == "2024-07-01T12:00:00+02:00[Europe/Berlin]"
        assert row["n"]["labels"] == ["old"]
        failed = ask(server, "--format", "table", "MATCH (n:NoSuchLabel) RETURN n; RETURN m", uri=uri)
        assert "warning: " in failed.stderr and "Neo.ClientError.Statement.SyntaxError" in failed.stderr
        proxy.shutdown()


def test_an_update_commits_while_others_create_nodes(server):
    server.write("UNWIND range(1, 100000) AS i CREATE (:Many)")
    writer = Writes(server, "CREATE (:Many)", itertools.count())
    writer.start()
    wait_for(lambda: writer.took, "it writes")
    changed = rows(server, "MATCH (n:Many) SET n.flag = true, n.at = 'today' RETURN count(*) AS n")
    writer.finish()
    assert server.query("MATCH (n:Many) RETURN count(n.flag) AS n") == changed
    server.write("MATCH (n:Many) DELETE n")


# ---- the shell ----


@pytest.fixture
def shell(server, tmp_path):
    """Opens a shell; the shells of one test share their history."""

    def start(**more):
        terminal = Terminal([SHELL, "--uri", server.bolt_uri], environment(XDG_STATE_HOME=str(tmp_path), **more))
        terminal.expect("default> ")
        return terminal

    return start


def leave(terminal):
    """Ctrl-D at the next prompt; returns the exit code."""
    terminal.expect(PROMPT)
    return terminal.type(CTRL_D).end()


def test_statements_have_several_lines_and_the_history_outlives_the_shell(shell, tmp_path):
    first = shell()
    first.type("RETURN 'one;'\r").type("AS x;\r").expect("one;\n")
    first.expect("1 row")
    first.type("RETURN 'password' AS p;\r").expect("1 row")
    assert leave(first) == 0
    second = shell()
    second.type("\x1b[A\r").expect("one;\n")
    second.type("exit\r")
    assert second.end() == 0
    assert "password" not in (tmp_path / "lgraph_cli" / "history").read_text()


def test_ctrl_c_ends_the_statement_and_not_the_shell(server, shell):
    terminal = shell()
    terminal.type("UNWIND range(1, 100000000000) AS x RETURN sum(x) AS endless;\r")
    running = (
        "SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery CONTAINS 'endless' AND NOT currentQuery CONTAINS "
        "'SHOW' RETURN 1"
    )
    wait_for(lambda: server.query(running), "the statement runs")
    terminal.type(CTRL_C).expect("interrupted\n")
    wait_for(lambda: not server.query(running), "the server has ended it")
    terminal.type("RETURN 6 * 7 AS x;\r").expect("42")
    terminal.expect(PROMPT)
    terminal.type("half a statement" + CTRL_C)
    assert leave(terminal) == 0


def test_tab_completes_names_of_the_schema(server, shell):
    server.write("CREATE (:Cartographer {surveyed: 7})")
    terminal = shell().type("MATCH (n:Carto")
    # Names are loaded in the background.
    wait_for(lambda: terminal.type("\t").shows("Cartographer", 0.3), "the label is known")
    terminal.type(") RETURN n.surv\t AS s;\r").expect(" 7\n")
    assert leave(terminal) == 0


def test_a_transaction_is_seen_in_the_prompt(shell):
    terminal = shell()
    terminal.type(":begin\r").expect("default*> ")
    terminal.type("RETURN nothing;\r").expect("The transaction was rolled back.")
    terminal.expect("default!> ")
    terminal.type(":rollback\r").expect("default> ")
    terminal.type(":begin\r").expect("default*> ")
    terminal.type(CTRL_D).expect("rolled back")
    assert terminal.end() == 0


@pytest.mark.parametrize(("end", "answer"), [(":rollback", "\n"), (":commit", "nothing was committed")])
def test_after_an_error_nothing_runs_until_the_transaction_is_ended(server, shell, end, answer):
    server.write("MERGE (:Precious)")
    terminal = shell()
    terminal.type(":begin\r").expect("default*> ")
    terminal.type("MATCH (n:Precious) RETRUN n;\r").expect("Type :rollback")
    for refused in ("MATCH (n:Precious) DELETE n;", ":use system"):
        terminal.expect("default!> ")
        terminal.type(f"{refused}\r").expect("not run")
    terminal.expect("default!> ")
    terminal.type(f"{end}\r").expect(answer)
    terminal.expect("default> ")
    terminal.type("MATCH (n:Precious) RETURN count(n) + 41 AS n;\r").expect(" 42\n")
    assert leave(terminal) == 0


def test_nothing_runs_after_a_transaction_has_failed_to_begin(server, shell):
    server.write("MERGE (:Precious)")
    terminal = shell()
    terminal.type("BEGIN READ ONLY;\r").expect("No transaction has begun")
    terminal.expect("default!> ")
    terminal.type("MATCH (n:Precious) DELETE n;\r").expect("not run")
    terminal.expect("default!> ")
    terminal.type("BEGIN;\r").expect("default*> ")
    terminal.type("MATCH (n:Precious) DELETE n;\r").expect("1 node deleted")
    assert leave(terminal.type("ROLLBACK;\r")) == 0
    assert server.write("MATCH (n:Precious) RETURN count(n) AS n") == [{"n": 1}]


@pytest.mark.parametrize("begin", [":begin", "BEGIN;", "start /* a */ transaction;"])
@pytest.mark.parametrize(
    ("end", "kept"), [(":commit", 1), ("COMMIT;", 1), ("commit work;", 1), (":rollback", 0), ("ROLLBACK;", 0)]
)
def test_sqls_words_for_transactions_are_commands(server, begin, end, kept):
    server.write("MATCH (n:Worded) DELETE n")
    failing = f"{begin}\nRETURN 1 / 0;\nCREATE (:Worded);\n{end}\n"
    done = ask(server, "--fail-at-end", text=f"{failing}{begin}\nCREATE (:Worded);\n{end}\n")
    assert done.stderr.count("error: ") == 1
    assert server.write("MATCH (n:Worded) RETURN count(n) AS n") == [{"n": kept}]


def test_a_rollback_without_its_semicolon_discards_the_work(server):
    server.write("MATCH (n:Discarded) DELETE n")
    done = ask(server, "--fail-at-end", text=":begin\nCREATE (:Discarded);\nROLLBACK\nRETURN 1;\n:commit\n")
    assert "The transaction was rolled back" in done.stderr
    assert server.write("MATCH (n:Discarded) RETURN count(n) AS n") == [{"n": 0}]


def test_a_stray_commit_does_not_end_a_script_that_fails_at_its_end(server):
    done = ask(server, "--fail-at-end", text="COMMIT;\nRETURN 'reached' AS x;\n")
    assert done.returncode == 1 and "reached" in done.stdout


def test_a_message_of_several_lines_is_printed_as_lines(server):
    done = ask(server, "CREATE (:Twin {k: 1}), (:Twin {k: 1}); CREATE CONSTRAINT FOR (t:Twin) REQUIRE t.k IS UNIQUE")
    assert "):\n  Both Node(" in done.stderr


def test_the_password_is_asked_for_unseen(server):
    without = {key: value for key, value in environment().items() if key != "GRAFT_PASSWORD"}
    terminal = Terminal([SHELL, "--uri", server.bolt_uri, "RETURN 'in'"], without)
    terminal.expect("Password of admin: ")
    terminal.type("wrong\r").expect("Password of admin: ")
    shown = terminal.type(AUTH[1] + "\r").expect("in\n")
    assert AUTH[1] not in shown
    assert terminal.end() == 0


# ---- the cluster ----


def test_a_leader_that_dies_is_a_pause(cluster):
    followers = cluster.followers()
    leader = cluster.leader()
    uri = f"neo4j://{followers[0].bolt_uri.split('://')[1]}"
    command = [SHELL, "--uri", uri, "--format", "plain"]
    script = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment())
    script.stdin.write("CREATE (:pause) RETURN 'first';\n")
    script.stdin.flush()
    assert script.stdout.readline() == "first\n"
    leader.signal(signal.SIGSTOP)  # the next statement waits for it
    script.stdin.write("CREATE (:pause) RETURN 'second';\n")
    script.stdin.flush()
    leader.kill()
    output, _ = script.communicate("MATCH (p:pause) RETURN count(p);\n", timeout=50)
    assert (script.returncode, output) == (0, "second\n2\n")

    wait_for(
        lambda: rows(leader, ":cluster", uri=uri)[leader.node_id - 1]["health"] == "away", "the old leader is away"
    )
    members = rows(leader, ":cluster", uri=uri)
    assert len(members) == 3
    assert [m["role"] for m in members].count("leader") == 1

    terminal = Terminal([SHELL, "--uri", uri], environment(XDG_STATE_HOME=str(cluster.directory)))
    terminal.expect("default> ")
    terminal.type(":cluster\r").expect("away")
    terminal.expect("press any key")
    terminal.type("q")
    assert leave(terminal) == 0
