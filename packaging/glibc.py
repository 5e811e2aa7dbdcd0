"""glibc.py FOLDER: prints the oldest glibc on which all programs and libraries below the folder run."""

import re
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path


def is_elf(path: Path) -> bool:
    with path.open("rb") as file:
        return file.read(4) == b"\x7fELF"


def needed_glibc(paths: Iterable[Path]) -> tuple[int, int]:
    files = [path for path in paths if path.is_file() and is_elf(path)]
    headers = subprocess.check_output(["objdump", "--private-headers", *files], text=True)
    headers = headers.replace("GLIBC_ABI_DT_RELR", "GLIBC_2.36")  # the version that introduced packed relocations
    return max((int(major), int(minor)) for major, minor in re.findall(r"GLIBC_(\d+)\.(\d+)", headers))


if __name__ == "__main__":
    print(*needed_glibc(Path(sys.argv[1]).rglob("*")), sep=".")
