"""Prints or sets Graft's version, which CMakeLists.txt defines.

The C++ programs, the packages and the manual's site get the version from that file when they are built. A few other
files are used without CMake, and so have a copy, which this script writes.
"""

import argparse
import re
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
NUMBER = r"\d+\.\d+\.\d+"

# Each place is a file, and the text that precedes the version in that file.
DEFINITION = ("CMakeLists.txt", "project(graft VERSION ")
COPIES = [
    ("cli/Cargo.toml", 'name = "lgraph_cli"\nversion = "'),
    ("cli/Cargo.lock", 'name = "lgraph_cli"\nversion = "'),
    ("packaging/helm/graft/Chart.yaml", "\nversion: "),
    ("packaging/helm/graft/Chart.yaml", "\nappVersion: "),
    ("web/src/bolt/connections.ts", "graft-browser/"),
]


def read_version(place: tuple[str, str] = DEFINITION, root: Path = ROOT) -> str:
    file, prefix = place
    found = re.search(f"{re.escape(prefix)}({NUMBER})", (root / file).read_text())
    if not found:
        raise ValueError(f"{file} has no version after {prefix!r}: correct the list in scripts/version.py")
    return found[1]


def set_version(version: str, root: Path = ROOT) -> None:
    for file, prefix in [DEFINITION, *COPIES]:
        old = prefix + read_version((file, prefix), root)
        (root / file).write_text((root / file).read_text().replace(old, prefix + version))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("version", nargs="?", metavar="X.Y.Z", help="the new version")
    if version := parser.parse_args().version:
        if not re.fullmatch(NUMBER, version):
            parser.error("give three numbers, such as 1.2.0")
        set_version(version)
    print(read_version())


if __name__ == "__main__":
    main()
