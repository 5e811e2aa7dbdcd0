"""The law of interrupted imports: wherever an online import is cut off, it ends with the graph of an undisturbed one.

A relay between the importer and the server cuts the connection at a commit, or ends the importer there. The variables
GRAFT_IMPORT_SEED and GRAFT_IMPORT_ROUNDS choose the seeds.
"""

import contextlib
import json
import os
import random
import re
import resource
import signal
import socket
import sqlite3
import subprocess
import threading

import pyarrow as pa
import pyarrow.parquet as pq
import pytest
from harness import free_ports
from transfer import AUTH, BUILD, load, rows, wait_for

FIRST_SEED = int(os.environ.get("GRAFT_IMPORT_SEED", "0"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("GRAFT_IMPORT_ROUNDS", "32")) // 16)
COMMIT = b"\x00\x02\xb0\x12\x00\x00"  # Bolt's message, with its chunk's frame
PEOPLE = [
    {"id": i, "zip": "01234" if i == 0 else str(50000 + i), "boss_id": i // 2, "note": "x" * 700} for i in range(400)
]
LINKS = [{"source": i % 400, "target": i * 7 % 400, "note": f"{i:700}."} for i in range(500)]


class Relay:
    """Calls `fault` at the commit with the given number. `is_delivered` says whether the server gets that commit."""

    def __init__(self, server, port, commit, is_delivered, fault):
        self.server, self.commit, self.is_delivered, self.fault = server, commit, is_delivered, fault
        self.commits = 0
        self.listener = socket.create_server(("127.0.0.1", port))
        self.uri = f"bolt://127.0.0.1:{port}"
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.forward, args=self.listener.accept()[:1], daemon=True).start()

    def forward(self, client):
        with client, socket.create_connection(self.server.address) as server, contextlib.suppress(OSError):
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            is_cut = threading.Event()
            answers = threading.Thread(target=self.answer, args=(server, client, is_cut), daemon=True)
            answers.start()
            while request := client.recv(1 << 20):
                self.commits += request == COMMIT
                if request == COMMIT and self.commits == self.commit:
                    is_cut.set()
                    if self.is_delivered:
                        server.sendall(request)
                        answers.join()
                    if self.fault:
                        self.fault()
                    break
                server.sendall(request)
            server.shutdown(socket.SHUT_RDWR)

    @staticmethod
    def answer(server, client, is_cut):
        with contextlib.suppress(OSError):
            while (reply := server.recv(1 << 20)) and not is_cut.is_set():
                client.sendall(reply)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


def csv_of(table):
    return "".join(",".join(map(str, line)) + "\n" for line in [table[0], *(row.values() for row in table)])


def as_csv(directory):
    (directory / "p.csv").write_text(csv_of(PEOPLE))
    (directory / "r.csv").write_text(csv_of(LINKS))
    return "--nodes P=p.csv --relationships R=r.csv --relationships BOSS=p.csv --ends id,boss_id"


def as_merge(directory):
    (directory / "r.csv").write_text(csv_of(LINKS[:400]))
    (directory / "p.csv").write_text(csv_of(PEOPLE))
    return "--merge --nodes P=p.csv --link P.boss_id=P.id --relationships R=r.csv"


def as_json_on_one_line(directory):
    (directory / "p.json").write_text(json.dumps(PEOPLE))
    (directory / "r.json").write_text(json.dumps(LINKS))
    return "--nodes P=p.json --relationships R=r.json"


def as_parquet_with_created_nodes(directory):
    pq.write_table(pa.Table.from_pylist(LINKS), directory / "r.parquet", row_group_size=200)
    return "--relationships R:P:P=r.parquet --create-nodes"


def with_refused_rows(directory):
    (directory / "p.csv").write_text("id,mail\n1,a\n2,b\n3,a\n4,c\n5,b\n6,d\n")
    (directory / "r.csv").write_text("from,to\n1,2\n2,3\n4,6\n")
    return "--nodes Unique=p.csv --relationships R=r.csv --continue-on-error"


def as_folder(directory):
    (directory / "f").mkdir()
    (directory / "f/bosses.csv").write_text(csv_of([{"id": row["id"]} for row in PEOPLE]))
    (directory / "f/people.csv").write_text(csv_of(PEOPLE))
    return "--from f"


def as_sqlite(directory):
    with contextlib.closing(sqlite3.connect(directory / "db")) as database, database:
        database.execute("CREATE TABLE p (id INTEGER PRIMARY KEY, zip TEXT, boss_id INTEGER REFERENCES p, note TEXT)")
        database.executemany("INSERT INTO p VALUES (:id, :zip, :boss_id, :note)", PEOPLE)
    return "--from db"


def as_whole_graph(directory):
    (directory / "g.json").write_text(json.dumps({"nodes": PEOPLE, "links": LINKS}))
    return "--from g.json"


def as_script(directory):
    blocks = "".join(f":begin\nCREATE (:P {{id: {i}}})-[:R]->(:Q {{id: {i}}});\n:commit\n" for i in range(4))
    (directory / "dump.cypher").write_text(f"CREATE INDEX i FOR (n:P) ON (n.id);\n{blocks}DROP INDEX i;\n")
    return "--from dump.cypher"


FORMATS = [as_csv, as_json_on_one_line, as_parquet_with_created_nodes, with_refused_rows]
FORMATS += [as_merge, as_folder, as_sqlite, as_whole_graph, as_script]


class Imports:
    def __init__(self, server, directory):
        self.server, self.directory = server, directory
        (self.relay_port,) = free_ports("127.0.0.1", 1)

    def empty(self):
        self.server.write("CALL db.dropDB()")
        self.server.write("CREATE CONSTRAINT FOR (n:Unique) REQUIRE n.mail IS UNIQUE")

    def graph(self):
        statement = "MATCH (a) OPTIONAL MATCH (a)-[r]->(b) RETURN labels(a), a, type(r), properties(r), b.id"
        return sorted(json.dumps(row, sort_keys=True) for row in rows(self.server, statement))

    def run(self, arguments, code=0):
        return load(self.directory, f"--online --uri {self.server.bolt_uri} {arguments}", code=code)

    def run_through_relay(self, arguments, commit=0, is_delivered=True, signal_number=None):
        """Returns the exit code, the output and the number of commits."""

        def end_importer():
            importer.send_signal(signal_number)
            wait_for(lambda: importer.poll() is not None, "the importer's end")

        relay = Relay(self.server, self.relay_port, commit, is_delivered, end_importer if signal_number else None)
        with contextlib.closing(relay):
            importer = subprocess.Popen(
                # The background job of a shell would ignore SIGINT.
                [
                    "env",
                    "--default-signal=INT",
                    BUILD / "bin/lgraph_import",
                    "--online",
                    "--uri",
                    relay.uri,
                    *arguments.split(),
                ],
                cwd=self.directory,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                text=True,
                env={**os.environ, "GRAFT_PASSWORD": AUTH[1]},
            )
            output = importer.communicate()[0]
        return importer.returncode, output, relay.commits


@pytest.fixture
def imports(online_server, tmp_path):
    own = Imports(online_server, tmp_path)
    own.empty()
    return own


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("write_files", FORMATS)
def test_each_row_is_stored_once(imports, tmp_path, write_files, seed):
    draw = random.Random(f"{seed} {write_files.__name__}")
    arguments = write_files(tmp_path)
    code, output, commits = imports.run_through_relay(arguments)
    assert code == 0, output
    expected = imports.graph()
    for signal_number in None, draw.choice([signal.SIGKILL, signal.SIGINT]):
        imports.empty()
        fault = draw.randint(2, commits), draw.random() < 0.5, signal_number
        code, output, _ = imports.run_through_relay(arguments, *fault)
        assert code == -(signal_number or 0), f"{fault}: {output}"
        assert ("--resume" in output) == (signal_number == signal.SIGINT)
        if signal_number and imports.run_through_relay(arguments + " --resume", 3, True, signal.SIGKILL)[0] != 0:
            imports.run(arguments + " --resume")
        assert imports.graph() == expected, fault
        assert not list(tmp_path.glob(".lgraph_import*"))


@pytest.mark.parametrize("is_delivered", [False, True])
@pytest.mark.parametrize("commit", [2, 3], ids=["nodes", "relationships"])
def test_an_import_goes_on_after_the_receipts_have_expired(imports, online_server, tmp_path, commit, is_delivered):
    (tmp_path / "p.csv").write_text("id\n1\n2\n")
    (tmp_path / "r.csv").write_text("from,to\n1,2\n")
    arguments = "--nodes P=p.csv --relationships R=r.csv"
    imports.run_through_relay(arguments, commit, is_delivered, signal.SIGKILL)
    with online_server.driver() as driver, driver.session() as session:

        def run_with_key():
            with session.begin_transaction({"graft.idempotencyKey": str(tmp_path)}) as transaction:
                return transaction.run("MATCH (n) WITH count(n) AS nodes RETURN rand()").single().value()

        first = run_with_key()
        online_server.write("ALTER DATABASE neo4j SET OPTION idempotencyWindow '1s'")
        try:
            wait_for(lambda: run_with_key() != first, "a later receipt has expired", interval=0.1)
        finally:
            online_server.write("ALTER DATABASE neo4j SET OPTION idempotencyWindow '1h'")
    imports.run(arguments + " --resume")
    assert rows(online_server, "MATCH (n) RETURN n.id, COUNT { (n)-->() } ORDER BY n.id") == [(1, 1), (2, 0)]


@pytest.mark.parametrize("room", range(0, 700, 50))
def test_a_full_working_directory_costs_no_row_and_doubles_none(imports, online_server, tmp_path, room):
    def limit_files():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (room, room))

    (tmp_path / "p.csv").write_text("id\n1\n2\n")
    (tmp_path / "r.csv").write_text("from,to\n1,2\n")
    arguments = f"--online --uri {online_server.bolt_uri} --nodes P=p.csv --relationships R=r.csv"
    subprocess.run(
        [BUILD / "bin/lgraph_import", *arguments.split()],
        cwd=tmp_path,
        capture_output=True,
        check=True,
        env={**os.environ, "GRAFT_PASSWORD": AUTH[1]},
        preexec_fn=limit_files,
    )
    assert rows(online_server, "RETURN COUNT { () }, COUNT { ()-->() }") == [(2, 1)]
    assert not list(tmp_path.glob(".lgraph_import*"))


def test_only_the_same_import_is_continued(imports, tmp_path):
    arguments = as_csv(tmp_path)
    assert "no journal" in imports.run(arguments + " --resume", 1)
    imports.run_through_relay(arguments, 3, True, signal.SIGKILL)
    stored = imports.graph()
    refusal = imports.run(arguments + " --trust-header --resume", 1)
    assert "the options must be those of the first run" in refusal and "--ends id,boss_id" in refusal
    (tmp_path / "r.csv").write_text(csv_of(LINKS[::-1]))
    assert "r.csv has changed" in imports.run(arguments + " --resume", 1)
    assert imports.graph() == stored
    as_csv(tmp_path)
    imports.empty()
    assert "the database lacks rows" in imports.run(arguments + " --resume", 1)


def test_a_row_that_another_writer_has_made_bad_can_be_skipped(imports, online_server, tmp_path):
    (tmp_path / "a.csv").write_text("mail\na\n")
    (tmp_path / "b.csv").write_text("mail\nb\nc\n")
    arguments = "--nodes Unique=a.csv --nodes Unique=b.csv"
    imports.run_through_relay(arguments, 2, True, signal.SIGKILL)
    online_server.write("CREATE (:Unique {mail: 'c'})")
    assert "add --continue-on-error" in imports.run(arguments + " --resume", 1)
    assert "Skipped 1 bad row" in imports.run(arguments + " --resume --continue-on-error")
    assert rows(online_server, "MATCH (n) RETURN n.mail ORDER BY n.mail") == [("a",), ("b",), ("c",)]


def test_the_printed_call_undoes_all_runs_of_an_import(imports, online_server, tmp_path):
    arguments = as_csv(tmp_path)
    interrupted = imports.run_through_relay(arguments, 3, True, signal.SIGINT)[1]
    online_server.write("CREATE (:Other)")
    [call] = re.findall(r"CALL db\.undo.*", imports.run(arguments + " --resume"))
    assert call in interrupted
    online_server.write(call)
    assert rows(online_server, "MATCH (n) RETURN labels(n)") == [(["Other"],)]

    online_server.write("CREATE OR REPLACE DATABASE forgetful OPTIONS {history: 0} WAIT")
    output = imports.run(arguments + " --database forgetful")
    assert "cannot be undone as a whole" in output and "db.undo" not in output
    online_server.write("DROP DATABASE forgetful DESTROY DATA")


def test_a_repeated_command_stores_no_duplicates(imports, tmp_path):
    arguments = as_parquet_with_created_nodes(tmp_path)
    imports.run_through_relay(arguments, 3, True, signal.SIGKILL)
    stored = imports.graph()
    assert "add --resume" in imports.run_through_relay(arguments)[1]
    assert imports.graph() == stored
    imports.empty()
    assert "500 relationships" in imports.run_through_relay(arguments)[1]


@pytest.mark.parametrize("option", ["--nodes P=pipe", "--from pipe"])
def test_a_pipe_says_why_it_cannot_continue(imports, tmp_path, option):
    os.mkfifo(tmp_path / "pipe")
    assert "A pipe gives its rows only once" in imports.run(option + " --resume", 1)


def test_the_journal_has_no_password_and_no_statement_to_run(imports, tmp_path):
    arguments = as_csv(tmp_path)
    imports.run_through_relay(f"{arguments} --password {AUTH[1]}", 3, True, signal.SIGKILL)
    (journal,) = tmp_path.glob(".lgraph_import*")
    assert AUTH[1].encode() not in journal.read_bytes()
    assert b"$id" not in journal.read_bytes()
    imports.run(arguments + " --resume")


def test_a_script_is_not_continued_in_an_emptied_database(imports, tmp_path):
    arguments = as_script(tmp_path)
    imports.run_through_relay(arguments, 3, True, signal.SIGKILL)
    imports.empty()
    assert "the database lacks rows" in imports.run(arguments + " --resume", 1)
    assert imports.graph() == []


def test_a_commit_without_an_answer_is_not_skipped_if_its_rows_were_deleted(imports, online_server, tmp_path):
    (tmp_path / "p.csv").write_text("id\n1\n2\n")
    imports.run_through_relay("--nodes P=p.csv", 2, True, signal.SIGKILL)
    online_server.write("MATCH (n) DELETE n")
    assert "the database lacks rows" in imports.run("--nodes P=p.csv --resume", 1)
    assert "2 nodes" in imports.run_through_relay("--nodes P=p.csv")[1]


def test_other_nodes_with_the_same_ids_are_not_taken_for_the_imported_ones(imports, online_server, tmp_path):
    (tmp_path / "p.csv").write_text("id\n1\n2\n")
    (tmp_path / "r.csv").write_text("from,to\n1,2\n")
    (tmp_path / "others.csv").write_text("id\n8\n9\n")
    arguments = "--database replaced --nodes P=p.csv --relationships R=r.csv"
    online_server.write("CREATE DATABASE replaced")
    try:
        imports.run_through_relay(arguments, 3, False, signal.SIGKILL)
        online_server.write("DROP DATABASE replaced")
        online_server.write("CREATE DATABASE replaced")
        imports.run("--database replaced --nodes P=others.csv")
        assert "the database lacks rows" in imports.run(arguments + " --resume", 1)
    finally:
        online_server.write("DROP DATABASE replaced IF EXISTS")


def test_a_script_may_change_the_schema_within_a_query(imports, online_server, tmp_path):
    declare = "UNWIND ['A'] AS label CALL db.createVertexLabel(label, 'id', 'id', 'INT64', false) RETURN 1;\n"
    (tmp_path / "s.cypher").write_text(declare + "CREATE (:A {id: 1});\n")
    imports.run("--from s.cypher")
    assert rows(online_server, "MATCH (n:A) RETURN n.id") == [(1,)]


def test_a_refused_statement_leaves_no_doubt_and_no_journal(imports, tmp_path):
    (tmp_path / "s.cypher").write_text("CREATE (:P);\nCALL db.misspelt();\n")
    assert imports.run("--from s.cypher", 1).endswith("The statements before line 2 are in the database.\n")
    assert not list(tmp_path.glob(".lgraph_import*"))
