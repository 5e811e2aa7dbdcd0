"""notices.py OUT: writes the notices of the third parties whose code is compiled into the programs."""

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
# One header of each library that is wholly or largely header-only.
HEADERS = (
    "CLI/CLI.hpp absl/base/config.h boost/version.hpp fmt/format.h hnswlib/hnswlib.h nlohmann/json.hpp "
    "flatbuffers/flatbuffers.h spdlog/spdlog.h xxhash.h"
)
NOTICE_FILE = re.compile(r"licen[cs]e|copying|copyright|notice", re.IGNORECASE)
COMMON_LICENSES = Path("/usr/share/common-licenses")

Notice = tuple[str, str]  # the component's name, and the text of its notice


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def read(path: Path) -> str:
    return path.read_text(encoding="utf-8", errors="replace").strip()


def folder_notices(name: str, license_id: str, folder: Path) -> Iterator[Notice]:
    files = sorted(path for path in folder.iterdir() if path.is_file() and NOTICE_FILE.match(path.name))
    if not files and "Apache-2.0" in license_id:  # its text names no holder
        files = [COMMON_LICENSES / "Apache-2.0"]
    for text in [read(path) for path in files] or ["These packages declare their licenses, and ship no text."]:
        yield f"{name} ({license_id})", text


def crates() -> Iterator[Notice]:
    yield "The Rust standard library (MIT OR Apache-2.0)", read(COMMON_LICENSES / "Apache-2.0")
    host = output("rustc", "--print", "host-tuple").strip()
    for lock in [ROOT / "cli/Cargo.lock", *sorted(ROOT.glob("src/**/Cargo.lock"))]:
        options = ["--format-version=1", f"--filter-platform={host}", f"--manifest-path={lock.with_suffix('.toml')}"]
        for crate in json.loads(output("cargo", "metadata", "--quiet", "--locked", *options))["packages"]:
            if crate["source"]:  # not ours
                name, folder = f"crate {crate['name']} {crate['version']}", Path(crate["manifest_path"]).parent
                yield from folder_notices(name, crate["license"] or "see below", folder)


def page_packages() -> Iterator[Notice]:
    output(ROOT / "scripts/npm-install", ROOT / "web")
    for folder, package in json.loads(read(ROOT / "web/package-lock.json"))["packages"].items():
        if folder and not package.get("dev"):
            name = f"npm {folder.rpartition('node_modules/')[2]} {package['version']}"
            yield from folder_notices(name, package.get("license", "see below"), ROOT / "web" / folder)


def manual_packages() -> Iterator[Notice]:
    """The manual's site has their scripts and styles."""
    yield from folder_notices("npm minisearch", "MIT", ROOT / "scripts/docs/node_modules/minisearch")
    for name, license_id in ("furo", "MIT"), ("sphinx", "BSD-2-Clause"), ("pygments", "BSD-2-Clause"):
        (folder,) = ROOT.glob(f"build/docs-venv/lib/*/site-packages/{name}-[0-9]*.dist-info/licenses")
        yield from folder_notices(f"PyPI {folder.parent.stem}", license_id, folder)


def debian_owners(files: Iterable[Path]) -> dict[Path, str]:
    """The package of each file. dpkg knows some files of /usr/lib as files of /lib."""
    real = {file: str(file.resolve()).removeprefix("/usr") for file in files}
    names = [prefix + path for path in real.values() for prefix in ("", "/usr")]
    found = subprocess.run(["dpkg-query", "--search", *names], check=False, capture_output=True, text=True).stdout
    owners = {path.removeprefix("/usr"): owner for owner, path in re.findall(r"^(\S+): (.*)", found, re.MULTILINE)}
    for file, path in real.items():
        if path not in owners:
            sys.exit(f"{file} belongs to no package, so its license is unknown: build with the system's library")
    return {file: owners[path] for file, path in real.items()}


def debian_packages(packages: Iterable[str]) -> Iterator[Notice]:
    fields = r"--showformat=${Package} ${source:Package}=${source:Version}\n"
    for package, source in map(str.split, output("dpkg-query", "--show", fields, *set(packages)).splitlines()):
        text = read(Path("/usr/share/doc", package, "copyright"))
        yield f"{package} (apt-get source {source})", text
        for common in sorted(COMMON_LICENSES.iterdir()):
            if str(common) in text:
                yield str(common), read(common)


def conda_package(prefix: Path, name: str) -> Iterator[Notice]:
    record = json.loads(read(next(prefix.glob(f"conda-meta/{name}-[0-9]*.json"))))
    files = [path for path in Path(record["extracted_package_dir"], "info/licenses").rglob("*") if path.is_file()]
    files += [prefix / path for path in record["files"] if path.startswith("share/licenses/")]
    if not files:
        sys.exit(f"conda-forge's package {name} has no license text: choose another version in packaging/bundle.py")
    if "GPL-3" in record["license"]:  # GCC's packages hold only the text of the runtime exception
        files.append(COMMON_LICENSES / "GPL-3")
    for path in files:
        yield f"conda-forge {name} {record['version']} {record['build']} ({record['license']})", read(path)


def gcc_runtime() -> str:
    """The libraries that add-runtime installs. Debian's package of another version has the same license."""
    name = f"libstdc++ and libgcc_s of GCC {output('c++', '-dumpfullversion').strip()}"
    texts = [Path("/usr/share/doc/libstdc++6/copyright"), COMMON_LICENSES / "GPL-3"]
    return render("lib/graft holds the compiler's run-time libraries.", [(name, read(path)) for path in texts])


def render(introduction: str, notices: Iterable[Notice]) -> str:
    """Each text once, under the names of all that have it."""
    names: dict[str, set[str]] = {}
    for name, text in notices:
        names.setdefault(text, set()).add(name)
    parts = ["\n".join(["=" * 80, *sorted(names[text]), "=" * 80, text]) for text in names]
    return "\n\n".join([introduction, *parts]) + "\n\n"


def compiled_in() -> str:
    headers = debian_owners(Path("/usr/include", header) for header in HEADERS.split())
    notices = [*crates(), *debian_packages([*headers.values(), "liblucene8-java"])]  # Lucene's stop words
    if not (os.environ.get("WITHOUT_PAGE") and (ROOT / "build/page.cc.failed").exists()):
        notices += page_packages()
    if (ROOT / "build/share/graft/manual.tar").exists():
        notices += manual_packages()
    return render(
        "Graft's programs, its browser page and its manual are built with the following works of others.", notices
    )


if __name__ == "__main__":
    Path(sys.argv[1]).write_text(compiled_in() + gcc_runtime(), encoding="utf-8")
