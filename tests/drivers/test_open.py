"""`lgraph_server --open`, and the Python package and the tools around it. The races are in test_law_of_opening.py."""

import concurrent.futures
import errno
import os
import re
import shutil
import signal
import socket
import subprocess
import sys

import pytest
from harness import AUTH, PROGRAM, ROOT, free_ports, wait_for
from opened import ask, end_servers, graft, processes_in, servers_in, signal_servers

CAPTURE = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True, "start_new_session": True}
COUNT = "MATCH (n) RETURN count(n)"
HAS_NAMESPACES = subprocess.run("unshare --mount --net ip link", shell=True, check=False, **CAPTURE).returncode == 0
needs_root = pytest.mark.skipif(not HAS_NAMESPACES, reason="needs root, for a second account and for namespaces")


@pytest.fixture(autouse=True)
def data(tmp_path, monkeypatch):
    monkeypatch.setenv("GRAFT_BIN", str(PROGRAM.parent))
    monkeypatch.setenv("PYTHONPATH", str(ROOT / "python"))
    yield tmp_path / "data"
    end_servers(tmp_path)


def run(*command, **options):
    return subprocess.run(command, check=False, timeout=60, **CAPTURE, **options)


def tool(name, *arguments, **options):
    done = run(PROGRAM.with_name(name), *arguments, **options)
    assert done.returncode == 0, done.stderr
    return done.stdout


def http_query(url):
    return ["curl", "-s", "--noproxy", "*", "--json", '{"statement": "RETURN 41 + 1"}', f"{url}/db/neo4j/query/v2"]


def files_in(directory):
    return {path: (path.stat().st_mtime_ns, path.stat().st_size) for path in [directory, *directory.rglob("*")]}


def assert_refused(directory, reason):
    before = files_in(directory)
    with pytest.raises(graft.StartError, match=f"cannot open {re.escape(str(directory))}: .*{reason}"):
        graft.open(directory)
    assert files_in(directory) == before


def test_programs_that_open_at_once_share_one_server(data):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        everybody = list(pool.map(graft.open, [data] * 8))
    assert len({opened.uri for opened in everybody}) == len(servers_in(data)) == 1
    assert data.stat().st_mode & 0o777 == 0o700
    for count, opened in enumerate(everybody):
        with opened:
            assert ask(opened, "CREATE () WITH 1 AS one " + COUNT) == [count + 1]


def test_the_server_outlives_its_first_holder_and_has_none_of_its_pipes(data):
    reader, writer = os.pipe()
    first = subprocess.Popen([PROGRAM, "--open", data], pass_fds=[writer], **CAPTURE)
    os.close(writer)
    uri = first.stdout.readline().strip()
    server = servers_in(data)
    with graft.open(data) as second, open(reader) as inherited:
        os.killpg(first.pid, signal.SIGINT)
        assert first.communicate(timeout=60) == ("", f"Graft Browser is at {second.browser_url}\n")
        assert (first.returncode, inherited.read()) == (0, "")
        assert (second.uri, ask(second, COUNT), servers_in(data)) == (uri, [0], server)


def test_a_holder_ends_with_its_parent(data):
    program = "import graft, os, sys; graft.open(sys.argv[1]); os.kill(os.getpid(), 9)"
    assert run(sys.executable, "-c", program, data).returncode == -signal.SIGKILL
    wait_for(lambda: processes_in(data) == servers_in(data), "only the server is left")


def test_nobody_can_take_the_port_of_a_killed_server(data):
    with graft.open(data) as opened, socket.socket() as rival:
        (holder,) = set(processes_in(data)) - set(servers_in(data))
        os.kill(holder, signal.SIGSTOP)
        signal_servers(data, signal.SIGKILL)
        wait_for(lambda: not servers_in(data), "the server has ended")
        rival.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        with pytest.raises(OSError, match=os.strerror(errno.EADDRINUSE)):
            rival.bind(("127.0.0.1", int(opened.uri.rpartition(":")[2])))
        os.kill(holder, signal.SIGCONT)
        assert ask(opened, COUNT) == [0]


@pytest.mark.parametrize("way", ["removed", "emptied", "renamed"])
def test_a_new_directory_of_the_same_name_has_other_data(data, way):
    with graft.open(data) as old:
        ask(old, "CREATE ()")
        if way == "renamed":
            data.rename(data.with_name("old"))
        elif way == "removed":
            shutil.rmtree(data)
        else:
            subprocess.run(["find", data, "-mindepth", "1", "-delete"], check=True)
        with graft.open(data) as new:
            assert new.uri != old.uri
            assert ask(new, COUNT) == [0]
        if way == "renamed":
            assert ask(old, COUNT) == [1]


def test_a_folder_with_other_files_is_refused(data):
    data.mkdir()
    (data / "notes.txt").touch()
    assert_refused(data, "other files, such as 'notes.txt'")
    assert_refused(data / "notes.txt", "it is a file")


def test_a_directory_grows_into_a_cluster_and_is_refused_from_then_on(data):
    with graft.open(data) as opened:
        ask(opened, "CREATE ()")
    end_servers(data)
    ports = iter(free_ports("127.0.0.1", 4))
    nodes = [{"bolt_raft_node_id": n, "bolt_port": next(ports), "bolt_raft_port": next(ports)} for n in (1, 2)]
    with graft.Server(data, disable_auth=False):
        pass
    assert_refused(data, "a configured server has served it last")
    with graft.Server(data):  # the remedy that the message names
        pass
    graft.open(data).close()
    end_servers(data)
    peers = [{"ip": "127.0.0.1", **node} for node in nodes]
    with graft.Server(data, disable_auth=False, **nodes[0]) as first, first.driver(auth=AUTH) as driver:
        with driver.session() as session:
            session.run("CALL db.bolt.addRaftNode(2, '127.0.0.1', $bolt_port, $bolt_raft_port)", nodes[1]).consume()
        with (
            graft.Server(bolt_raft_init_peers=peers, disable_auth=False, **nodes[1]) as second,
            second.driver(auth=AUTH) as other,
        ):
            assert other.execute_query(COUNT).records[0][0] == 1
    assert_refused(data, "a member of a cluster")


def test_a_newer_format_is_refused(data):
    with subprocess.Popen([PROGRAM.with_name("next_lgraph_server"), "--open", data], **CAPTURE) as newer:
        assert newer.stdout.readline()
        newer.terminate()
    end_servers(data)
    assert_refused(data, "this program reads formats up to")


def test_a_directory_that_a_temporary_server_holds_is_refused(data):
    with graft.Server(data), pytest.raises(graft.StartError, match="started without --open"):
        graft.open(data)


@needs_root
def test_a_directory_that_another_container_holds_is_refused(data):
    with graft.open(data):
        done = run("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$0" --open "$1"', PROGRAM, data)
    assert done.returncode == 1 and "another container or machine" in done.stderr


@needs_root
def test_other_accounts_are_refused(data):
    with graft.open(data) as opened:
        for address in ("127.0.0.1", "127.0.0.2"):
            request = [*http_query(opened.browser_url), "--interface", address]
            assert "[[42]]" in run(*request).stdout
            assert "another account" in run(*request, user="nobody").stdout
    end_servers(data)
    shutil.chown(data, "nobody")
    assert_refused(data, "another account")


@needs_root
@pytest.mark.parametrize("flags", ["--temporary", "--open data", "--temporary --host 0.0.0.0"])
def test_another_account_is_refused_from_every_address_of_the_machine(data, flags):
    own_network = f'ip link set lo up && ip address add 10.9.0.1/32 dev lo && exec "$0" {flags}'
    with subprocess.Popen(["unshare", "--net", "sh", "-c", own_network, PROGRAM], cwd=data.parent, **CAPTURE) as it:
        port = next(line for line in it.stderr if line.startswith("Graft Browser")).split(":")[-1].strip()
        request = [*http_query(f"http://127.0.0.1:{port}"), "--interface", "10.9.0.1"]
        answers = [
            run("nsenter", "-t", str(it.pid), "--net", "--setuid", user, *request).stdout for user in ("0", "4242")
        ]
        it.terminate()
    assert "[[42]]" in answers[0] and "another account" in answers[1]


def test_a_wrong_path_is_not_copied_as_an_empty_graph(data):
    for command in (["lgraph_export"], ["lgraph_backup", "create"]):
        done = run(PROGRAM.parent / command[0], *command[1:], "--open", data, "--to", data.parent / "copy")
        assert done.returncode != 0 and "no data" in done.stderr and not data.exists()


@needs_root
@pytest.mark.parametrize("flags", ["--temporary", "--open data"])
def test_a_client_whose_account_is_unknown_is_refused(data, flags):
    hide_sockets = f'mount -t tmpfs none /proc && exec "$0" {flags}'
    with subprocess.Popen(["unshare", "--mount", "sh", "-c", hide_sockets, PROGRAM], cwd=data.parent, **CAPTURE) as it:
        url = next(line for line in it.stderr if line.startswith("Graft Browser")).split()[-1]
        # Only /proc lists a connection between two different addresses.
        answer = run(*http_query(url), "--interface", "127.0.0.2").stdout
        it.terminate()
    assert "cannot tell your account" in answer


@pytest.mark.parametrize("flags", [["--temporary"], ["-c", "lgraph.json"], ["-d", "start"], ["--port", "7070"]])
def test_it_takes_no_other_options(data, flags):
    done = run(PROGRAM, "--open", data, *flags)
    assert done.returncode == 1 and "no other options" in done.stderr and not data.exists()


def test_the_tools_open_directories(data, monkeypatch):
    monkeypatch.setenv("GRAFT_URI", "bolt://127.0.0.1:1")  # both are meant for another server
    monkeypatch.setenv("GRAFT_TOKEN_FILE", "missing")
    here = {"cwd": data.parent}
    (data.parent / "people.csv").write_text("id,name\n1,Ada\n2,Grace\n")
    tool("lgraph_import", "--open", "data", "--nodes", "Person=people.csv", **here)
    tool("lgraph_export", "--open", "data", "--to", "export", **here)
    tool("lgraph_import", "--from", "export", "--to", "imported", **here)
    tool("lgraph_backup", "create", "--open", "data", "--to", "backup", **here)
    tool("lgraph_backup", "restore", "backup", "--to", "restored", **here)
    tool("lgraph_backup", "restore", "backup", "--database", "default", "--as", "old", "--open", "second", **here)
    for place in (["data"], ["imported"], ["restored"], ["second", "--database", "old"]):
        names = tool("lgraph_cli", "--open", *place, "MATCH (p:Person) RETURN p.name ORDER BY p.name", **here)
        assert names.split() == ["Ada", "Grace"]


@pytest.mark.parametrize(
    ("command", "reason"),
    [
        (["lgraph_cli", "RETURN 1"], "it has other files"),
        (["lgraph_import", "--nodes", "Person=people.csv"], "it has other files"),
        (["lgraph_export", "--to", "export"], "it has no data"),
        (["lgraph_backup", "create", "--to", "backup"], "it has no data"),
    ],
)
def test_the_tools_say_why_they_cannot_open(data, command, reason):
    (data.parent / "people.csv").write_text("id\n1\n")
    command = [PROGRAM.with_name(command[0]), *command[1:], "--open", "."]
    done = run(*command, cwd=data.parent)
    assert done.returncode != 0 and f"cannot open .: {reason}" in done.stderr
    done = run(*command, "--uri", "bolt://127.0.0.1:1", cwd=data.parent)
    assert done.returncode != 0 and "--open" in done.stderr


def test_the_example_indexes_code(data):
    def example(*arguments):
        done = run(sys.executable, ROOT / "examples/python/code_index.py", "--graph", data, *arguments)
        assert done.returncode == 0, done.stderr
        return done.stdout.strip()

    source = data.with_name("source")
    source.mkdir()
    (source / "a.py").write_text("class SQLCompiler: pass\n")
    (source / "b.py").write_text("def main(): SQLCompiler()\n")
    assert example("index", source) == "2 indexed, 0 removed"
    assert example("find", "compi") == f"{source}/a.py:1 SQLCompiler, called by main"
    (source / "b.py").unlink()
    assert example("index", source) == "0 indexed, 1 removed"
    assert example("find", "compi") == f"{source}/a.py:1 SQLCompiler"
