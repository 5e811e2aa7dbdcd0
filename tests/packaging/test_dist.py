"""The archive and the wheel in a bare Debian 13. GRAFT_DIST names a folder that has them; else they are packed here."""

import contextlib
import json
import os
import pathlib
import platform
import re
import resource
import shlex
import signal
import sys
import zipfile

import neo4j
import pytest
from containers import Container, run
from harness import ROOT, Server, tls_keys, wait_for
from image import ONLINE, PROGRAMS

GLIBC = {"libc", "libm", "libresolv", "libdl", "libpthread", "librt"}
# Exceptions, also inside fibers, and signals depend on the tables that BOLT rewrites.
TESTS_OF_REAL_SERVERS = [
    "tests/cluster/operations/test_process.py",
    "tests/cluster/members/test_story.py",
    "tests/drivers/test_batches.py",
    "tests/drivers/test_certificates.py",
    "tests/limits/test_nesting.py",
]
built_on_debian_12 = pytest.mark.skipif(platform.libc_ver()[1] != "2.36", reason="releases are built on Debian 12")


@pytest.fixture(scope="module")
def dist(request, tmp_path_factory):
    if given := os.environ.get("GRAFT_DIST"):
        return pathlib.Path(given).resolve()
    folder = tmp_path_factory.mktemp("dist")
    run(ROOT / "packaging/dist/build", request.getfixturevalue("packaged"), folder)
    return folder


@pytest.fixture(scope="module")
def unpacked(dist, tmp_path_factory):
    folder = tmp_path_factory.mktemp("unpacked")
    run("tar", "-xf", *dist.glob("graft-*.tar.gz"), "--strip-components=1", "-C", folder)
    return folder


def manual_examples() -> str:
    text = (ROOT / "docs/start/install.md").read_text()
    return "\n".join(re.findall(r"^```python\n(.*?)^```", text, re.MULTILINE | re.DOTALL))


def check_three_members(machine):
    """With the programs on the PATH, and no time zones or certificates of the system."""
    machine.exec("rm -rf /usr/share/zoneinfo /etc/ssl /usr/lib/ssl")
    tls_keys(machine.path("/srv"))
    nodes = [{"bolt_raft_node_id": n, "bolt_port": 7000 + n, "bolt_raft_port": 8000 + n} for n in (1, 2, 3)]
    keys = {"host": "127.0.0.1", "ssl_auth": "required", "server_key": "/srv/key.pem", "server_cert": "/srv/cert.pem"}
    keys["bolt_raft_init_peers"] = [{"ip": "127.0.0.1", **node} for node in nodes]
    for n, node in enumerate(nodes, 1):
        machine.path(f"/srv/{n}.json").write_text(
            json.dumps(keys | node | {"directory": f"/srv/{n}", "port": 9000 + n})
        )
        machine.exec(f"lgraph_server -c /srv/{n}.json -d start")
    wait_for(lambda: machine.succeeds("lgraph_server -c /srv/2.json -d status"), "the cluster is ready", 120, 0.5)
    target = "--uri neo4j+s://127.0.0.1:7002"

    def ask(statement):
        return machine.ask(f"lgraph_cli {target} --format csv {shlex.quote(statement)}")

    assert "SSL_CERT_FILE" in machine.exec(f"lgraph_cli {target} 'RETURN 1'", check=False).stdout
    machine.exec("install -D /srv/cert.pem /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem")  # as on Fedora
    for zone, offset in {"Europe/Oslo": "+02:00", "US/Pacific": "-07:00"}.items():
        assert f"{offset}[{zone}]" in ask(f"RETURN datetime('2024-07-01T12:00[{zone}]') AS t")
    ask("CREATE FULLTEXT INDEX t FOR (n:T) ON EACH [n.text] OPTIONS {indexConfig: {`fulltext.analyzer`: 'english'}}")
    ask("CREATE (:T {text: 'Hauptstraße has running dogs'})")
    machine.exec("kill -9 $(cat /srv/1/lgraph_server.pid)")
    search = "CALL db.index.fulltext.queryNodes('t', 'dog') YIELD node SET node.seen = true RETURN toUpper(node.text)"
    assert "HAUPTSTRASSE" in ask(search)
    machine.exec(f"lgraph_export {target} --to /srv/export && grep -r 'running dogs' /srv/export")


def test_the_archive(debian_13, unpacked, network):
    options = {"network": network.namespace(), "env": {"GRAFT_PASSWORD": "choose-one"}}
    with Container([debian_13], mounts={"/opt/graft": unpacked}, **options) as machine:
        machine.exec("ln -s /opt/graft/bin/* /usr/local/bin")
        for program in PROGRAMS:
            machine.exec(f"{program} --help")
            assert set(re.findall(r"(\S+)\.so\S* => (?!/opt/)", machine.ask(f"ldd /opt/graft/bin/{program}"))) <= GLIBC
        check_three_members(machine)


def test_the_wheel(debian_13, dist, network, tmp_path):
    wheels, python = tmp_path / "wheels", tmp_path / "python"
    run(sys.executable, "-m", "pip", "download", "-d", wheels, *dist.glob("*.whl"), "pytest")
    with Container([debian_13], changes=python, mounts=ONLINE) as machine:
        machine.exec("apt-get update -qq && apt-get install -y -qq --no-install-recommends python3-venv")
    options = {"network": network.namespace(), "env": {"GRAFT_PASSWORD": "choose-one"}}
    with Container([python, debian_13], mounts={"/wheels": wheels}, **options) as machine:
        machine.exec("python3 -m venv /venv && /venv/bin/pip install --no-index /wheels/*")
        machine.path("/home/test_manual.py").write_text(manual_examples())
        assert "3 passed" in machine.ask("cd /home && /venv/bin/pytest")
        machine.exec("ln -s /venv/bin/lgraph_* /usr/local/bin")
        check_three_members(machine)


def test_the_archives_programs_pass_tests_of_real_servers(unpacked):
    tests = [sys.executable, "-m", "pytest", "-q", "-m", "not slow", *TESTS_OF_REAL_SERVERS]
    run("env", f"GRAFT_BUILD={unpacked}", *tests, cwd=ROOT)


@pytest.mark.xfail(platform.machine() != "x86_64", reason="only a server for x86-64 is laid out", run=False)
def test_a_crash_report_names_the_cold_part_of_a_function(unpacked, tmp_path):
    """In a copy of the server, the code of the parser that the training has not reached is invalid."""
    original, program = unpacked / "bin/lgraph_server", tmp_path / "bin/lgraph_server"
    symbols = run("nm", "--print-size", original).stdout
    cold_parts = re.findall(r"^(\w+) (\w+) t _ZN5graft6cypher\S*Parser\S*\.cold\.\d+$", symbols, re.MULTILINE)
    assert cold_parts, "the server is not laid out"
    code = bytearray(original.read_bytes())
    for start, size in ((int(start, 16), int(size, 16)) for start, size in cold_parts):
        code[start : start + size] = b"\x06" * size  # BOLT's code has the same offsets in the file as in memory
    program.parent.mkdir()
    program.write_bytes(code)
    program.chmod(0o755)
    (tmp_path / "lib").symlink_to(unpacked / "lib")

    server = Server.standalone(tmp_path / "server")
    server.program = program
    with server:
        resource.prlimit(server.wait_listening().process.pid, resource.RLIMIT_CORE, (0, 0))
        with contextlib.suppress(neo4j.exceptions.DriverError):
            server.query("SHOW USERS YIELD user WHERE user IS :: STRING RETURN 0x1F, [1][..-1]")
        assert server.process.wait(60) == -signal.SIGILL
    frames = re.findall(r"\[crash\] #\d+ 0x\w+ (.*)", server.console())
    assert re.match(r"graft::cypher::.*Parser::", frames[0]), frames
    assert any(frame.startswith("graft::server::") for frame in frames), frames


def test_archive_and_wheel_have_the_manual(dist: pathlib.Path, unpacked: pathlib.Path) -> None:
    assert "index.html.gz" in run("tar", "-tf", unpacked / "share/graft/manual.tar").stdout.split()
    assert "graft/bundle/share/graft/manual.tar" in run("python3", "-m", "zipfile", "-l", *dist.glob("*.whl")).stdout
    assert "\nPyPI furo-" in (unpacked / "THIRD-PARTY-NOTICES").read_text()


@built_on_debian_12
def test_no_symbol_needs_a_glibc_newer_than_2_34(dist: pathlib.Path, unpacked: pathlib.Path) -> None:
    for file in [*unpacked.glob("bin/*"), *unpacked.glob("lib/graft/*.so*")]:
        symbols = re.findall(r"GLIBC_2\.(\d+)\S*\s+(\S+)", run("objdump", "-T", file).stdout)
        assert [name for minor, name in symbols if int(minor) > 34] == [], file
    assert list(dist.glob("*-manylinux_2_34_*.whl"))
    assert "\nconda-forge libstdcxx " in (unpacked / "THIRD-PARTY-NOTICES").read_text()


@built_on_debian_12
def test_the_wheel_runs_on_the_glibc_and_python_of_rhel_9(dist: pathlib.Path, tmp_path: pathlib.Path) -> None:
    old, sysroot = tmp_path / "old", f"sysroot_linux-{platform.machine().removeprefix('x86_')}=2.34"
    run(ROOT / "scripts/conda-install", old, "python=3.9", "pip", sysroot)
    run(old / "bin/python", "-m", "pip", "install", *dist.glob("*.whl"), "pytest")
    loader = next(old.glob("*/sysroot/lib64/ld-linux-*"))
    for name in PROGRAMS:
        program = old / "lib/python3.9/site-packages/graft/bundle/bin" / name
        run("patchelf", "--set-interpreter", loader, program)
        run("patchelf", "--force-rpath", "--set-rpath", f"$ORIGIN/../lib/graft:{loader.parent}", program)
        assert f"{loader.parent}/libc.so.6" in run(loader, "--list", program).stdout
        run("env", "LD_BIND_NOW=1", old / "bin" / name, "--help")
    (tmp_path / "test_manual.py").write_text(manual_examples())
    assert "3 passed" in run(old / "bin/pytest", "test_manual.py", cwd=tmp_path).stdout


def test_the_wheel_has_the_archives_files(dist, unpacked):
    with zipfile.ZipFile(*dist.glob("*.whl")) as wheel:
        assert "graft/py.typed" in wheel.namelist()
        for path in filter(pathlib.Path.is_file, unpacked.rglob("*")):
            same = wheel.read(f"graft/bundle/{path.relative_to(unpacked)}") == path.read_bytes()
            assert same, path


def test_the_notices_cover_each_kind_of_work(unpacked):
    text = (unpacked / "THIRD-PARTY-NOTICES").read_text()
    works = ["crate parquet", "crate raft", "crate rustyline", "npm preact", "libcli11-dev", "zlib1g", "tzdata"]
    assert [work for work in works if f"\n{work} " not in text] == []
    assert "Apache Arrow" in text and "GNU LESSER GENERAL PUBLIC LICENSE" in text
