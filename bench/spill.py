"""Prints the server's processor time for statements in memory, and with a tenth of the memory that they need there.
`.venv/bin/python bench/spill.py [rows]`"""

import os
import pathlib
import sys

import neo4j

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests" / "cluster")]
from harness import Server

KEYS = "UNWIND range(1, $n) AS x WITH x, x * 2654435761 % 4294967291 AS k "
STATEMENTS = {
    "sort of numbers": KEYS + "WITH x ORDER BY k RETURN count(x)",
    "sort of texts": KEYS + "WITH x, 'user ' + k AS t ORDER BY t RETURN count(x)",
    "grouping": KEYS + "WITH k % $n AS g, count(*) AS c, sum(x) AS s RETURN max(c), max(s)",
    "duplicates": KEYS + "WITH k % 1000 AS a, k % $n AS b, collect(x) AS l WHERE size(l) > 1 RETURN count(*)",
    "distinct": KEYS + "WITH DISTINCT k RETURN count(*)",
    "count distinct": KEYS + "RETURN count(DISTINCT k)",
}


def cpu_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def run(server: Server, driver: neo4j.Driver, text: str, rows: int, memory_mb: int) -> tuple[float, object]:
    """Processor seconds, and the answer."""
    driver.execute_query(f"ALTER DATABASE bench SET OPTION queryMemory '{memory_mb}MB'", database_="system")
    with driver.session(database="bench") as session:
        before = cpu_seconds(server.process.pid)
        answer = session.run(text, n=rows).values()
        return cpu_seconds(server.process.pid) - before, answer


def needed_mb(server: Server, driver: neo4j.Driver, text: str, rows: int) -> int:
    """Within a tenth: the least memory in which the statement runs on a server that does not spill."""
    low, high = 1, max(rows // 4000, 16)
    while high > low * 1.1 + 1:
        middle = int((low * high) ** 0.5) + 1
        try:
            run(server, driver, text, rows, middle)
            high = middle
        except neo4j.exceptions.ClientError:
            low = middle
    return high


def main(rows: int) -> None:
    limits = {"query_memory_mb": 1 << 16, "total_query_memory_mb": 1 << 16}
    with (
        Server.standalone(temp_limit_mb=0, **limits) as plain,
        Server.standalone(**limits) as spilling,
        plain.wait_serving().driver() as plain_driver,
        spilling.wait_serving().driver() as spilling_driver,
    ):
        for driver in (plain_driver, spilling_driver):
            driver.execute_query("CREATE DATABASE bench WAIT", database_="system")
        print(f"{'':16}{'needs MB':>10}{'in memory':>11}{'spilling':>10}{'ratio':>7}")
        for name, text in STATEMENTS.items():
            needed = needed_mb(plain, plain_driver, text, rows)
            fast, wanted = min(run(plain, plain_driver, text, rows, 1 << 16) for _ in range(2))
            slow, got = min(run(spilling, spilling_driver, text, rows, max(needed // 10, 1)) for _ in range(2))
            assert got == wanted, name
            print(f"{name:16}{needed:10}{fast:9.2f} s{slow:8.2f} s{slow / fast:7.1f}", flush=True)


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 3_000_000)
