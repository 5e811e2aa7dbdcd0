"""Names the functions in the stacks that counter.cc has recorded."""

import bisect
import collections
import functools
import pathlib
import re
import subprocess
from collections.abc import Iterable, Sequence

# Containers and other wrappers say less than their callers.
WRAPPER = re.compile(r"(std|absl|__gnu_cxx|fmt)::|graft::env::Task::")


def short_name(signature: str) -> str:
    name = signature.replace("(anonymous namespace)::", "").replace("operator()", "call")
    changes = 1
    while changes:
        name, changes = re.subn(r"<[^<>]*>|\([^()]*\)|\[[^][]*\]| const\b", "", name)
    return re.sub(r"operator ", "operator_", name).split()[-1]


class Symbols:
    """The functions of a running process's program."""

    def __init__(self, pid: int):
        program = str(pathlib.Path(f"/proc/{pid}/exe").resolve())
        lines = pathlib.Path(f"/proc/{pid}/maps").read_text().splitlines()
        self.mappings = [
            (range(*(int(end, 16) for end in line.split()[0].split("-"))), line.split()[-1]) for line in lines
        ]
        self.program = program
        self.base = min(addresses.start for addresses, file in self.mappings if file == program)
        listing = subprocess.check_output(
            ["nm", "--numeric-sort", "--demangle", "--no-recurse-limit", "--defined-only", program], text=True
        )
        rows = [line.split(" ", 2) for line in listing.splitlines()]
        self.starts = [int(start, 16) for start, _, _ in rows]
        self.signatures = [signature for _, _, signature in rows]
        self.name = functools.cache(self.find_name)

    def find_name(self, return_address: int) -> str | None:
        """Names only the file for code in a shared library. Returns None for a frame that says nothing."""
        file = next((file for addresses, file in self.mappings if return_address in addresses), None)
        if file is None or re.search(r"libcall_counter|libstdc\+\+|libc\.so", file):
            return None
        if file != self.program:
            return pathlib.Path(file).name
        name = short_name(self.signatures[bisect.bisect_left(self.starts, return_address - self.base) - 1])
        return None if WRAPPER.match(name) else re.sub(r"\b(graft::\w+|boost::asio::detail)::", "", name)


def count_sites(symbols: Symbols, stacks: Iterable[Sequence[int]], depth: int) -> collections.Counter[str]:
    return collections.Counter(
        " <- ".join(list(dict.fromkeys(filter(None, map(symbols.name, stack))))[:depth]) for stack in stacks
    )
