"""Measures the disk space of each kind of data, and the CPU time of using that data.

  .venv/bin/python bench/size.py [--earlier FOLDER] [--scale 1] [KIND ...]

Each kind is imported offline into a server of its own. With --earlier, the programs in that folder take turns with
this build, and the output ends with the geometric means of the ratios. Words and prose come from the manual.
"""

import argparse
import collections
import csv
import os
import pathlib
import random
import re
import resource
import statistics
import subprocess
import sys
import tempfile
import time
import uuid
from collections.abc import Callable
from typing import Any, NamedTuple

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / "cluster")]
from harness import AUTH, BUILD, Server

LINES = [line for page in sorted(ROOT.glob("docs/**/*.md")) for line in page.read_text().splitlines()]
PROSE = " ".join(line for line in LINES if line[:1].isalpha() and line.isascii())
WORDS = sorted(set(re.findall(r"\b[a-z]{4,12}\b", PROSE)))
READS, UPDATES = 50_000, 100
FILTERS = {"string": "n.v CONTAINS 'ab'", "long": "n.v % 7 = 0", "string[]": "n.v[0] = n.v[-1]"}


class Kind(NamedTuple):
    value: Callable[[int], Any]  # of a row's number
    type: str = "string"
    rows: int = 200_000
    is_unique: bool = False


def word(choices: int = len(WORDS)) -> str:
    """Some words are far more frequent than others."""
    return WORDS[int(choices * random.random() ** 2) * (len(WORDS) // choices)]


def prose(length: float) -> str:
    begin = random.randrange(len(PROSE) - int(length))
    return PROSE[begin : begin + int(length)].strip()


def url(_: int) -> str:
    return f"https://www.{word(200)}.example/{word(30)}/{word()}-{word()}-{word()}?id={random.randrange(10**7)}"


KINDS = {
    "serial": Kind(lambda row: row, "long", is_unique=True),
    "uuid": Kind(lambda _: str(uuid.UUID(int=random.getrandbits(128), version=4)), rows=1_000_000, is_unique=True),
    "category": Kind(lambda _: word(12)),
    "email": Kind(lambda _: f"{word()}.{word()}{random.randrange(100)}@{word(50)}.example"),
    "url": Kind(url),
    "sentence": Kind(lambda _: prose(random.uniform(80, 120))),
    "article": Kind(lambda _: prose(100 * 40 ** random.random()), rows=20_000),
    "tags": Kind(lambda _: [word(300) for _ in range(random.randint(1, 10))], "string[]"),
}


def write_csv(path: pathlib.Path, kind: Kind) -> None:
    with path.open("w") as file:
        out = csv.writer(file, lineterminator="\n")
        out.writerow([f"v:{kind.type}"])
        out.writerows([";".join(v) if isinstance(v, list) else v] for v in map(kind.value, range(kind.rows)))


def run_tool(*command: str | pathlib.Path) -> float:
    """Returns the tool's CPU time in seconds."""
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    subprocess.run(command, check=True, capture_output=True, env=os.environ | {"GRAFT_PASSWORD": AUTH[1]})
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before


def cpu_seconds(server: Server) -> float:
    return time.clock_gettime(~server.process.pid << 3 | 2)  # Linux's id of a process's CPU clock


def bytes_written_until_stop(server: Server) -> int:
    """Includes the checkpoint that a server writes when it stops."""
    server.process.terminate()
    os.waitid(os.P_PID, server.process.pid, os.WEXITED | os.WNOWAIT)
    counters = pathlib.Path(f"/proc/{server.process.pid}/io").read_text().split()
    server.process.wait()
    return int(counters[counters.index("wchar:") + 1])


def measure_statements(server: Server, kind: Kind) -> dict[str, float]:
    with server.driver() as driver, driver.session(notifications_min_severity="OFF") as session:

        def cost(text: str, **parameters: Any) -> float:
            before = cpu_seconds(server)
            list(session.run(text, parameters))
            return cpu_seconds(server) - before

        ids = random.choices(range(kind.rows), k=READS)
        count = f"RETURN count(CASE WHEN {FILTERS[kind.type]} THEN 1 END)"
        scans = [cost(f"MATCH (n:N) {count}") for _ in range(5)]
        reads = [cost(f"UNWIND $ids AS i MATCH (n) WHERE id(n) = i {count}", ids=ids) for _ in range(5)]
        updates = [
            cost("MATCH (n) WHERE id(n) = $i SET n.v = $v", i=i, v=kind.value(kind.rows + i)) for i in ids[:UPDATES]
        ]
    return {
        "scan_ns": min(scans) / kind.rows * 1e9,
        "read_ns": min(reads) / READS * 1e9,
        "update_us": statistics.median(updates) * 1e6,
    }


def measure(programs: pathlib.Path, rows: pathlib.Path, kind: Kind) -> dict[str, float]:
    random.seed(2)
    folder = pathlib.Path(tempfile.mkdtemp(dir=rows.parent))
    options = ["--trust-header", "--delimiter", ",", "--nodes", f"N={rows}"]
    run_tool(programs / "lgraph_import", "--to", folder / "data", *options)
    server = Server.standalone(folder, memory_limit_mb=128, query_threads=1)
    server.program = programs / "lgraph_server"
    with server:
        server.wait_serving().write("ALTER DATABASE `default` SET OPTION history 0")
        if kind.is_unique:
            server.write("CREATE CONSTRAINT FOR (n:N) REQUIRE n.v IS UNIQUE")
        written = bytes_written_until_stop(server)
        server.start().wait_serving(120)
        blocks = sum(path.stat().st_blocks for path in folder.glob("data/store/*/pages.graft"))
        figures = {"disk_bytes": 512 * blocks / kind.rows}
        if kind.is_unique:
            figures["build_bytes"] = written / kind.rows
        before = cpu_seconds(server)
        tool = run_tool(programs / "lgraph_backup", "create", "--uri", server.bolt_uri, "--to", folder / "backup")
        figures["backup_ms"] = (tool + cpu_seconds(server) - before) * 1e3
        return figures | measure_statements(server, kind)


def show(name: str, figures: dict[str, float]) -> None:
    print(f"{name:18}", *(f"{key}={value:.{2 if value < 100 else 0}f}" for key, value in figures.items()), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--earlier", type=pathlib.Path, help="the folder with another version's programs")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the numbers of rows")
    parser.add_argument("kinds", nargs="*", default=list(KINDS), help=", ".join(KINDS))
    options = parser.parse_args()
    if unknown := set(options.kinds) - set(KINDS):
        parser.error(f"unknown kinds: {', '.join(sorted(unknown))}. Choose from {', '.join(KINDS)}.")
    ratios = collections.defaultdict(list)
    for name in options.kinds:
        kind = KINDS[name]._replace(rows=int(KINDS[name].rows * options.scale))
        with tempfile.TemporaryDirectory() as folder:
            random.seed(1)
            write_csv(rows := pathlib.Path(folder, "rows.csv"), kind)
            figures = measure(BUILD / "bin", rows, kind)
            show(name, {"csv_bytes": rows.stat().st_size / kind.rows} | figures)
            if options.earlier:
                show("  earlier", earlier := measure(options.earlier.resolve(), rows, kind))
                for key, value in figures.items():
                    ratios[key].append(value / earlier[key])
    if ratios:
        show("over the earlier", {key: statistics.geometric_mean(values) for key, values in ratios.items()})


if __name__ == "__main__":
    main()
