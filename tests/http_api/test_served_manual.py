"""The manual at /docs/. tests/tidy/test_site.py checks the site itself."""

import runpy
import shutil

import pytest
from harness import BUILD, PROGRAM, ROOT, Server, wait_for
from test_http import get

ARCHIVE = "share/graft/manual.tar"


def test_the_build_has_the_manual(standalone):
    if not (BUILD / "docs").exists():  # a build for development or a sanitizer; `make check` builds the manual
        pytest.skip("this build has no manual: run `make docs`")
    for path, content in {
        "": b"The Graft manual",
        "cypher/": b"The shop",
        "cypher/README.md": b"The shop",
        "develop/spark-kafka.md": b"source-id",
        "search.html?q=kafka": b"_static/search.js",
        "_static/sections.js": b"cypher/recipes.html#rename-a-property",
        "_images/shop.png": b"PNG",
    }.items():
        status, _, body = get(standalone, f"/docs/{path}")
        assert status == 200 and content in body, path


@pytest.fixture(scope="module")
def prefix(tmp_path_factory):
    """An installation, whose server is started through a symbolic link."""
    folder = tmp_path_factory.mktemp("prefix")
    (folder / "bin").mkdir()
    shutil.copy(PROGRAM, folder / "bin")
    (folder / "link").symlink_to(folder / "bin" / PROGRAM.name)
    (folder / "site").mkdir()
    (folder / "site/index.html").write_text("<h1>Index</h1>")
    (folder / "secret.html").write_text("secret")
    yield folder
    shutil.rmtree(folder)


def installed_server(prefix):
    runpy.run_path(str(ROOT / "scripts/docs/pack.py"))["pack"](prefix / "site", prefix / ARCHIVE)
    server = Server.standalone()
    server.program = prefix / "link"
    return server


def test_only_the_files_of_the_archive_are_served(prefix):
    with installed_server(prefix) as server:
        status, headers, body = get(server.wait_serving(), "/docs/")
        assert (status, body) == (200, b"<h1>Index</h1>") and headers["Content-Type"].startswith("text/html")
        assert "default-src 'self'" in headers["Content-Security-Policy"]
        assert get(server, "/docs/", If_None_Match=headers["ETag"])[0] == 304
        status, headers, _ = get(server, "/docs")
        assert (status, headers["Location"]) == (301, "docs/")
        for path in ("../../secret.html", "%2e%2e/%2e%2e/secret.html", str(prefix / "secret.html"), "manual.tar"):
            status, _, body = get(server, f"/docs/{path}")
            assert status == 404 and b"no such page" in body, path


def test_only_a_client_that_asks_for_gzip_gets_it(prefix):
    with installed_server(prefix) as server:
        server.wait_serving()
        tags = {}
        for asked, coding in {
            "identity": None,
            "": None,
            "br, gzip;q=0, *": None,
            "deflate, GZIP": "gzip",
            "*": "gzip",
        }.items():
            _, headers, body = get(server, "/docs/", Accept_Encoding=asked)
            assert (headers["Content-Encoding"], body) == (coding, b"<h1>Index</h1>"), asked
            assert "Accept-Encoding" in headers["Vary"]
            tags[coding] = headers["ETag"]
        assert get(server, "/docs/", If_None_Match=tags["gzip"])[0] == 200


@pytest.mark.parametrize(
    ("damage", "cause"),
    [
        (lambda data: data[:520], "is damaged"),
        (lambda data: b"j" + data[1:], "is damaged"),
        (lambda data: data[:530] + bytes([data[530] ^ 1]) + data[531:], "is damaged"),
        (lambda data: bytes(512) + data[512:], "is damaged"),
        (lambda data: data + bytes(33 << 20), "has more than 32 MB"),
    ],
    ids=["cut", "name", "content", "zeros", "large"],
)
def test_a_server_works_without_a_usable_archive(prefix, damage, cause):
    unstarted = installed_server(prefix)
    (prefix / ARCHIVE).write_bytes(damage((prefix / ARCHIVE).read_bytes()))
    with unstarted as server:
        status, _, body = get(server.wait_serving(), "/docs/")
        assert status == 404 and b"share/graft" in body
        wait_for(lambda: cause in server.console(), "the log names the cause")
