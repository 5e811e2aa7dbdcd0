"""lgraph_cli --databases."""

import collections
import csv
import io
import json
import signal
import subprocess

import pytest
from harness import AUTH, SHELL, wait_for
from terminal import Terminal
from test_cli import ask, environment, rows

TENANTS = [f"tenant-{number:02}" for number in range(20)]
AT_A_TIME = 8
ALL = ("--databases", "tenant-*")
ANN = {"GRAFT_USER": "ann", "GRAFT_PASSWORD": "a long secret"}
# Its rows fill the pipe, so a database cannot finish until the test reads them.
MANY_ROWS = "UNWIND range(1, 12000) AS i RETURN i"


@pytest.fixture(scope="module", autouse=True)
def databases(server):
    script = "".join(f"CREATE DATABASE `{name}`; USE `{name}` CREATE (:Own {{name: '{name}'}});" for name in TENANTS)
    script += """
        CREATE ALIAS `tenant-alias` FOR DATABASE default; CREATE COMPOSITE DATABASE `tenant-composite`;
        CREATE DATABASE `odd-fine`; CREATE DATABASE `odd-halted`; STOP DATABASE `odd-halted`;
        CREATE DATABASE `odd-frozen`; ALTER DATABASE `odd-frozen` SET ACCESS READ ONLY;
        CREATE ROLE one; GRANT ALL ON DATABASE `tenant-03` TO one; GRANT ALL ON GRAPH `tenant-03` TO one;
        CREATE USER ann SET PASSWORD 'a long secret' CHANGE NOT REQUIRED; GRANT ROLE one TO ann;"""
    rows(server, script)


def counts(server, label, **more):
    found = rows(server, *ALL, f"MATCH (n:{label}) RETURN count(n) AS n", **more)
    return {row["database"]: row["n"] for row in found}


def named(stderr, outcome):
    """The databases that the report lists with this outcome."""
    lists = [line.removeprefix(f"{outcome}: ") for line in stderr.splitlines() if line.startswith(f"{outcome}: ")]
    return lists[0].split(",") if lists else []


def start(uri, *arguments):
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    return subprocess.Popen([SHELL, "--uri", uri, *arguments], text=True, env=environment(), **pipes)


def test_a_dry_run_lists_only_real_databases_and_runs_nothing(server):
    assert ask(server, *ALL, "--dry-run", "CREATE (:Dry)").stdout.split() == TENANTS
    assert set(counts(server, "Dry").values()) == {0}
    everything = ["default", "odd-fine", "odd-frozen", "odd-halted", *TENANTS]
    assert ask(server, "--databases", "*", "--dry-run").stdout.split() == everything
    chosen = rows(server, "--databases", "TENANT-?7,tenant-07,default", "--dry-run")
    assert chosen == [{"database": name} for name in ("default", "tenant-07", "tenant-17")]


@pytest.mark.parametrize("pattern", ["nothing*", "system", "tenant-alias", "tenant-composite", "tenant-*,typo"])
def test_a_pattern_that_matches_nothing_is_an_error(server, pattern):
    done = ask(server, "--databases", pattern, "RETURN 1")
    assert (done.returncode, done.stdout) == (1, "")
    assert f"no database matches '{pattern.split(',')[-1]}'" in done.stderr


def test_a_restricted_user_reaches_only_her_databases(server):
    assert counts(server, "Own", **ANN) == {"tenant-03": 1}


def test_each_format_is_one_document_with_a_column_for_the_database(server):
    def printed(form):
        done = ask(server, *ALL, "--format", form, "MATCH (o:Own) RETURN o.name AS database")
        assert done.returncode == 0 and "20 succeeded" in done.stderr and "\x1b" not in done.stderr
        return done.stdout

    expected = [[name, name] for name in TENANTS]
    for form, mark in ("csv", ""), ("spreadsheet", "\ufeff"):
        header, *body = csv.reader(io.StringIO(printed(form)))
        assert (header, sorted(body)) == ([f"{mark}_database", "database"], expected)
    assert sorted(line.split("\t") for line in printed("plain").splitlines()) == expected
    documents = [json.loads(line) for line in printed("json").splitlines()]
    assert sorted([row["_database"], row["database"]] for row in documents) == expected
    header, _, *body = (line.replace("│", "").split() for line in printed("table").splitlines())
    assert (header, body) == (["_database", "database"], expected)


def test_results_with_different_columns_follow_each_other(server):
    script = "UNWIND range(1, 1100) AS a RETURN a; UNWIND range(1, 1100) AS b RETURN b, 'x,\\ny' AS c"
    lines = list(csv.reader(io.StringIO(ask(server, *ALL, "--format", "csv", script).stdout)))
    first, second = lines[: len(lines) // 2], lines[len(lines) // 2 :]
    assert (first[0], second[0]) == (["database", "a"], ["database", "b", "c"])
    assert sorted(first[1:]) == sorted([name, str(i)] for name in TENANTS for i in range(1, 1101))
    assert sorted(second[1:]) == sorted([*row, "x,\ny"] for row in first[1:])


def test_a_script_has_its_own_transactions_and_parameters_in_each_database(server, tmp_path):
    script = """
        :param own => COLLECT { MATCH (o:Own) RETURN o.name }[0]
        :begin
        CREATE (:Scripted {name: $own});
        RETURN 1 / CASE $own WHEN $broken THEN 0 ELSE 1 END AS x;
        COMMIT;"""
    (tmp_path / "script.cypher").write_text(script)
    done = ask(server, *ALL, "-P", "broken => 'tenant-02'", text=script)
    assert done.returncode == 1 and named(done.stderr, "failed") == ["tenant-02"]
    assert "tenant-02: error: " in done.stderr and "at line 5 of the script" in done.stderr
    assert counts(server, "Scripted") == {name: int(name != "tenant-02") for name in TENANTS}
    rows(server, "--databases", "tenant-02", "-P", "broken => ''", "--file", tmp_path / "script.cypher")
    found = rows(server, *ALL, "MATCH (s:Scripted) RETURN s.name AS name")
    assert sorted((row["database"], row["name"]) for row in found) == [(name, name) for name in TENANTS]


@pytest.mark.parametrize("end", ["", ":param x => 1 / 0\n:commit"])
def test_an_open_transaction_does_not_pass_to_the_next_database(server, end):
    done = ask(server, *ALL, text=f":begin\nCREATE (:Open);\n{end}")
    assert done.returncode == 1 and named(done.stderr, "failed") == TENANTS and "already open" not in done.stderr
    assert set(counts(server, "Open").values()) == {0}


def test_fail_at_end_goes_on_and_still_fails(server):
    done = ask(server, *ALL, "--fail-at-end", "RETURN 1 / 0; CREATE (:After)")
    assert done.returncode == 1 and named(done.stderr, "failed") == TENANTS
    assert set(counts(server, "After").values()) == {1}


def test_stopped_and_read_only_databases_are_failures(server):
    done = ask(server, "--databases", "odd-*", "CREATE (:Written) RETURN 1")
    assert (done.returncode, done.stdout) == (1, "odd-fine\t1\n")
    assert named(done.stderr, "failed") == ["odd-frozen", "odd-halted"]
    assert "odd-frozen: error: " in done.stderr and "odd-halted: error: " in done.stderr


@pytest.mark.parametrize(
    "line", [":use default", "USE default CREATE ()", "CALL () { USE default CREATE () }", ":source x", "CREATE ROLE r"]
)
def test_a_script_that_leaves_its_database_is_refused_before_anything_runs(server, line):
    done = ask(server, *ALL, text=f"CREATE (:Early);\n{line}\n")
    assert done.returncode == 2 and "line 2 of the script" in done.stderr
    assert set(counts(server, "Early").values()) == {0}


def test_wrong_use_is_refused_with_a_remedy(server):
    for arguments, said in [
        ((*ALL, "-d", "default", "RETURN 1"), "give either"),
        (("--dry-run", "CREATE ()"), "give a pattern"),
        (("--databases", "", "RETURN 1"), "is empty"),
        (ALL, "give --databases a statement"),
    ]:
        done = ask(server, *arguments, text="")
        assert done.returncode == 2 and said in done.stderr
    terminal = Terminal([SHELL, "--uri", server.bolt_uri, *ALL], environment())
    terminal.expect("give a statement")
    assert terminal.end() == 2


def test_a_terminal_is_asked_for_the_password_once_and_shows_the_progress(server):
    without_password = {name: value for name, value in environment().items() if name != "GRAFT_PASSWORD"}
    terminal = Terminal([SHELL, "--uri", server.bolt_uri, *ALL, "RETURN 1 AS x"], without_password)
    terminal.expect("Password of admin: ")
    shown = terminal.type(f"{AUTH[1]}\r").expect("20 databases: 20 succeeded")
    assert "0 of 20 databases" in shown and "Password" not in shown
    assert terminal.end() == 0


def test_ctrl_c_finishes_the_databases_that_have_begun(server):
    with start(server.bolt_uri, *ALL, f"CREATE (:Begun); {MANY_ROWS}; CREATE (:Finished)") as shell:
        wait_for(lambda: sum(counts(server, "Begun").values()) >= AT_A_TIME, "the first databases have begun")
        shell.send_signal(signal.SIGINT)
        _, stderr = shell.communicate(timeout=50)
    done, left = named(stderr, "succeeded"), named(stderr, "not begun")
    assert shell.returncode == 130 and done and left and done + left == TENANTS
    assert counts(server, "Begun") == counts(server, "Finished") == {name: int(name in done) for name in TENANTS}


def test_a_second_ctrl_c_cancels_them(server):
    with start(server.bolt_uri, *ALL, "CREATE (:Waiting); CALL apoc.util.sleep(40000); CREATE (:Woken)") as shell:
        wait_for(lambda: sum(counts(server, "Waiting").values()) == AT_A_TIME, "the first databases have begun")
        shell.send_signal(signal.SIGINT)
        assert any("Ctrl-C again" in line for line in shell.stderr)
        shell.send_signal(signal.SIGINT)
        stderr = shell.stderr.read()
    assert shell.returncode == 130
    assert (named(stderr, "cancelled"), named(stderr, "not begun")) == (TENANTS[:AT_A_TIME], TENANTS[AT_A_TIME:])
    assert set(counts(server, "Woken").values()) == {0}


def test_a_closed_output_does_not_pass_for_success(server):
    with start(server.bolt_uri, *ALL, MANY_ROWS) as shell:
        shell.stdout.close()
        stderr = shell.stderr.read()
    assert shell.returncode == 1 and "cannot be written" in stderr and named(stderr, "not begun")


@pytest.mark.heavy
def test_no_write_is_lost_or_repeated_when_the_leader_dies(cluster):
    names = [f"tenant-{number:03}" for number in range(200)]
    leader, follower = cluster.leader(), cluster.followers()[0]
    uri = follower.bolt_uri.replace("bolt", "neo4j")
    rows(leader, text="".join(f"CREATE DATABASE `{name}`;" for name in names))
    # The long rows fill the pipe, so the run cannot end before the leader is killed.
    with start(uri, *ALL, f"CREATE (:Migrated) RETURN '{'x' * 4000}'") as shell:
        for _ in range(20):
            shell.stdout.readline()
        leader.kill()
        _, stderr = shell.communicate(timeout=50)
    unknown = named(stderr, "outcome unknown")
    assert shell.returncode == (1 if unknown else 0) and len(unknown) <= AT_A_TIME, stderr
    found = counts(follower, "Migrated", uri=uri)
    assert collections.Counter(found[name] for name in names if name not in unknown) == {1: 200 - len(unknown)}
    assert all(found[name] <= 1 for name in unknown)
