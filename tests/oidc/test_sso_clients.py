"""Tokens over HTTP, in the shell and in the tools."""

import os
import subprocess

import pytest
from harness import AUTH, BUILD, SHELL
from identity_provider import EXPIRED, FORBIDDEN, SHORT_S, UNAUTHORIZED, post, wait_until_expired

pytestmark = pytest.mark.sanitized

WHO = "SHOW CURRENT USER YIELD user"


def program(server, name, *arguments, code=0, **variables):
    """Has no terminal, so asking for a password would fail."""
    done = subprocess.run(
        [BUILD / "bin" / name, *arguments, "--uri", server.bolt_uri],
        env={**os.environ, **variables},
        stdin=subprocess.DEVNULL,
        check=False,
        capture_output=True,
        text=True,
        timeout=60,
        start_new_session=True,
    )
    assert done.returncode == code or (code is None and done.returncode > 0), done.stderr
    return done.stdout + done.stderr


@pytest.fixture
def file(tmp_path):
    return tmp_path / "the token"


def test_http(server, provider):
    for scheme in ("Bearer", "bearer"):
        status, body = post(server, provider.token("readers"), WHO, scheme=scheme)
        assert (status, body["data"]["values"]) == (202, [["corp:ann"]])
    assert post(server, provider.token("readers"), "CREATE ()")[1]["errors"][0]["code"] == FORBIDDEN
    assert post(server, "", "RETURN 1")[0] == 401


def test_an_http_transaction_belongs_to_its_user_whose_token_may_change(server, provider):
    token = provider.token("writers", seconds=SHORT_S)
    path = "/tx/" + post(server, token, "CREATE (:Http)", "/tx")[1]["transaction"]["id"]
    assert post(server, provider.token("admins", sub="eve"), path=f"{path}/commit")[0] == 404
    wait_until_expired(token)
    status, body = post(server, token, "RETURN 1")
    assert (status, body["errors"][0]["code"]) == (401, EXPIRED)
    assert post(server, provider.token("writers"), "CREATE (:Http)", f"{path}/commit")[0] == 202
    assert server.query("MATCH (n:Http) RETURN count(n) AS n") == [{"n": 2}]


def test_the_shell_takes_a_token_before_a_password_and_a_file_before_the_variable(server, provider, file):
    variables = {"GRAFT_TOKEN": provider.token(), "GRAFT_PASSWORD": AUTH[1]}
    file.write_bytes(f"\ufeff{provider.token(sub='joe')}\r\n".encode())
    assert program(server, "lgraph_cli", WHO, **variables) == "corp:ann\n"
    assert program(server, "lgraph_cli", WHO, "--token-file", file, **variables) == "corp:joe\n"
    assert program(server, "lgraph_cli", WHO, GRAFT_TOKEN_FILE=str(file), **variables) == "corp:joe\n"
    assert program(server, "lgraph_cli", WHO, GRAFT_TOKEN="", GRAFT_PASSWORD=AUTH[1]) == "admin\n"


def test_the_shell_tells_what_is_wrong_with_a_token(server, provider, file):
    for change, code in [({"aud": "other"}, UNAUTHORIZED), ({"exp": 1}, EXPIRED)]:
        token = provider.keys[0].sign(provider.claims(**change))
        said = program(server, "lgraph_cli", WHO, code=3, GRAFT_TOKEN=token)
        assert "the login with GRAFT_TOKEN was refused" in said and code in said and token[-20:] not in said
    assert f"{file} cannot be read" in program(server, "lgraph_cli", "--token-file", file, code=2)
    assert "not a regular file" in program(server, "lgraph_cli", "--token-file", file.parent, code=2)
    for content, reason in [(b"\n", "is empty"), (provider.token().encode("utf-16"), "must hold the token alone")]:
        file.write_bytes(content)
        assert f"{file} {reason}" in program(server, "lgraph_cli", "--token-file", file, code=2)


def test_the_shell_reads_the_file_again_when_the_token_has_expired(server, provider, tmp_path):
    token = provider.token("writers", seconds=SHORT_S + 1)
    scripts = {
        "statement": "CREATE (:Shell);",
        "begin": ":begin\nCREATE (:Shell);\n:commit",
        "stale": "CREATE (:Shell);",
    }
    shells = {}
    for name in scripts:
        (tmp_path / name).write_text(token)
        command = [SHELL, "--uri", server.bolt_uri, "--token-file", tmp_path / name]
        pipes = dict.fromkeys(["stdin", "stdout", "stderr"], subprocess.PIPE)
        shells[name] = shell = subprocess.Popen(command, text=True, **pipes)
        print(f"{WHO};", file=shell.stdin, flush=True)
        assert shell.stdout.readline() == "corp:ann\n"
    for name in ("statement", "begin"):
        (tmp_path / name).write_text(provider.token("writers"))
    wait_until_expired(token)
    said = {name: shell.communicate(scripts[name], timeout=60)[1] for name, shell in shells.items()}
    assert [shell.returncode for shell in shells.values()] == [0, 0, 3], said
    assert EXPIRED in said["stale"] and "get a new token" in said["stale"]
    assert server.query("MATCH (n:Shell) RETURN count(n) AS n") == [{"n": 2}]


@pytest.mark.parametrize("way", ["GRAFT_TOKEN", "GRAFT_TOKEN_FILE", "--token-file"])
def test_the_tools(server, provider, file, tmp_path, way):
    token = provider.token("admins")
    file.write_bytes(f"\ufeff{token}\r\n".encode())

    def tool(*arguments):
        if way == "--token-file":
            return program(server, *arguments, way, file)
        return program(server, *arguments, **{way: token if way == "GRAFT_TOKEN" else str(file)})

    server.write("CALL db.dropDB()")
    (tmp_path / "nodes.csv").write_text("id:ID,:LABEL\n1,Imported\n")
    tool("lgraph_import", "--online", "--nodes", tmp_path / "nodes.csv")
    assert server.write("CALL db.history()")[0]["user"] == "corp:ann"
    tool("lgraph_export", "--to", tmp_path / "export")
    assert any(b"Imported" in path.read_bytes() for path in (tmp_path / "export").iterdir())
    tool("lgraph_backup", "create", "--to", tmp_path / "backups")
    tool("lgraph_backup", "restore", tmp_path / "backups", "--database", "default", "--as", "again", "--replace")
    assert server.query("MATCH (n:Imported) RETURN count(n) AS n", database="again") == [{"n": 1}]


def test_the_tools_tell_what_is_wrong_with_a_token(server, provider, file, tmp_path):
    backup = ["lgraph_backup", "create", "--to", tmp_path / "backups"]
    assert "admin" in program(server, *backup, code=None, GRAFT_TOKEN=provider.token("readers"))
    for command in (backup, ["lgraph_export", "--to", tmp_path / "export"]):
        assert str(file) in program(server, *command, "--token-file", file, code=None)
        for change, word in [({"aud": "other"}, "token"), ({"exp": 1}, "expired")]:
            token = provider.keys[0].sign(provider.claims(**change))
            said = program(server, *command, code=None, GRAFT_TOKEN=token)
            assert word in said and token[-20:] not in said
