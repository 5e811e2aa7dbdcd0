"""bundle.py PROGRAMS OUT: fills the new folder OUT with the programs of the folder PROGRAMS, and with all that they
need beyond the C library. OUT can be moved. It is the content of the archive and of the wheel."""

import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

from notices import ROOT, Notice, compiled_in, conda_package, debian_owners, debian_packages, output, render

PROGRAMS = ["lgraph_server", "lgraph_cli", "lgraph_backup", "lgraph_import", "lgraph_export"]
MANUAL = "share/graft/manual.tar"  # the server looks for it beside its folder bin
RELOCATE = "libgraft_relocate.so"
BUNDLED = """lib/graft holds files of the following packages. Some of these libraries are under the GNU LGPL:
they are linked dynamically, and you may replace them. The commands fetch their sources, on the system that built this
archive. A release has them in graft-library-sources.tar. The conda-forge packages are built from the releases of GCC
and Expat with the stated versions."""
# The values are conda-forge's packages of these libraries. Debian 12's builds need a newer glibc than 2.34, which RHEL 9
# and Amazon Linux 2023 have, and its libstdc++ is older than the compiler.
PORTABLE = {"libstdc++.so.6": "libstdcxx>=16", "libgcc_s.so.1": "libgcc>=16", "libexpat.so.1": "libexpat=2"}


def copy_portable_libraries(folder: Path) -> list[Notice]:
    notices: list[Notice] = []
    with tempfile.TemporaryDirectory() as work:  # a new environment gets the newest fixes
        prefix = Path(work, "libraries")
        output(ROOT / "scripts/conda-install", prefix, *PORTABLE.values())
        for library, package in PORTABLE.items():
            output("strip", "--strip-unneeded", "-o", folder / library, prefix / "lib" / library)
            notices += conda_package(prefix, re.split("[>=]", package)[0])
    return notices


def copy_libraries(programs: list[Path], folder: Path) -> list[Notice]:
    loaded = output("ldd", *programs)
    if missing := re.findall(r"(\S+) => not found", loaded):
        sys.exit(f"{missing[0]} is not installed: bundle the programs on the system that built them")
    owners = debian_owners(Path(path) for name, path in re.findall(r"(\S+) => (/\S+)", loaded) if name not in PORTABLE)
    bundled = {library: package for library, package in owners.items() if package.split(":")[0] != "libc6"}
    for library in bundled:
        shutil.copy(library, folder)
    return [*copy_portable_libraries(folder), *debian_packages(bundled.values())]


def bundle(programs: Path, out: Path) -> None:
    binaries, libraries = out / "bin", out / "lib/graft"
    binaries.mkdir(parents=True)
    libraries.mkdir(parents=True)
    library_notices = copy_libraries([programs / name for name in PROGRAMS], libraries)
    unused = shutil.ignore_patterns("posix", "right", "localtime")
    shutil.copytree("/usr/share/zoneinfo", libraries / "zoneinfo", ignore=unused)
    output("cc", "-O2", "-Wall", "-shared", "-fPIC", "-o", libraries / RELOCATE, ROOT / "packaging/dist/relocate.c")
    for name in PROGRAMS:
        shutil.copy(programs / name, binaries)
        output(ROOT / "packaging/strip-programs", binaries / name)
        output("patchelf", "--add-needed", RELOCATE, binaries / name)
        # Unlike RUNPATH, RPATH also serves the libraries' own needs, and goes before LD_LIBRARY_PATH.
        output("patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib/graft", binaries / name)
    if (programs.parent / MANUAL).exists() or not os.environ.get("WITHOUT_PAGE"):
        (out / MANUAL).parent.mkdir(parents=True)
        shutil.copyfile(programs.parent / MANUAL, out / MANUAL)
    shutil.copy(ROOT / "LICENSE", out)
    notices = compiled_in() + render(BUNDLED, [*library_notices, *debian_packages(["tzdata"])])
    (out / "THIRD-PARTY-NOTICES").write_text(notices, encoding="utf-8")


if __name__ == "__main__":
    bundle(Path(sys.argv[1]), Path(sys.argv[2]))
