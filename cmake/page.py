"""page.py WEB OUT: builds the browser page in WEB and writes it as C++ to OUT.
page.py WEB --dist: copies it to WEB/dist instead, for the page's tests.

A page already built from the same files is taken from the cache ($XDG_CACHE_HOME/graft/page), so that a second build
directory costs nothing. If npm is missing or fails, the program is built without a page, and OUT.failed is created.
"""

import fcntl
import gzip
import hashlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

WEB, OUT = pathlib.Path(sys.argv[1]), pathlib.Path(sys.argv[2])
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "graft" / "page"
ROOT_FILES = ["index.html", "package.json", "package-lock.json", "tsconfig.json", "vite.config.ts"]
SAMPLE_GRAPH = "../examples/shop.cypher"


def key():
    """A hash of all files that the page is built from."""
    total = hashlib.sha256()
    sources = sorted(p for p in (WEB / "src").rglob("*") if p.is_file())
    for path in [WEB / name for name in [*ROOT_FILES, SAMPLE_GRAPH]] + sources:
        total.update(f"{path.relative_to(WEB)}\0".encode() + hashlib.sha256(path.read_bytes()).digest())
    return total.hexdigest()[:32]


def build(folder):
    npm = shutil.which("npm")
    if npm is None:
        raise OSError("npm is not installed (Node.js 26)")
    subprocess.run([pathlib.Path(__file__).resolve().parents[1] / "scripts/npm-install", WEB], check=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as temporary:
        made = pathlib.Path(temporary) / "dist"
        options = ["--outDir", made, "--emptyOutDir", "--logLevel", "warn"]
        subprocess.run([npm, "run", "--silent", "build", "--", *options], cwd=WEB, check=True)
        made.rename(folder)


def built_page():
    folder = CACHE / key()
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / "lock", "w") as lock:  # two builds may start at the same time
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.exists():
            build(folder)
    return folder


def literal(data):
    return '"' + "".join(f"\\{byte:03o}" for byte in data) + '"'


def write_dist():
    shutil.rmtree(WEB / "dist", ignore_errors=True)
    shutil.copytree(built_page(), WEB / "dist")


def write_source():
    files = []
    failed = OUT.with_name(OUT.name + ".failed")
    try:
        folder = built_page()
        files = sorted(p for p in folder.rglob("*") if p.is_file())
        failed.unlink(missing_ok=True)
    except (OSError, subprocess.CalledProcessError) as error:
        print(f"warning: building lgraph_server without its browser page: {error}", file=sys.stderr)
        failed.touch()
    with open(OUT, "w") as out:
        out.write('// Made by cmake/page.py.\n#include "server/http/page.h"\n\nnamespace graft::server {\n\n')
        out.write("std::span<const PageFile> embedded_page() {\n  static constexpr PageFile files[] = {\n")
        for path in files:
            name, data = path.relative_to(folder).as_posix(), path.read_bytes()
            if name != "index.html":
                data = gzip.compress(data, mtime=0)
            out.write(f'    {{"{name}", {{{literal(data)}, {len(data)}}}}},\n')
        out.write("    {},\n  };\n  return std::span(files).first(std::size(files) - 1);\n}\n\n")
        out.write("}  // namespace graft::server\n")


if sys.argv[2] == "--dist":
    write_dist()
else:
    write_source()
