"""The server's CPU time for a small write, without and with a `before` trigger that sets one property.

Usage: triggers.py URI,PID...  The servers take turns. Each must be on this machine, with an empty default database, and
with Graft's default login or none. Neo4j needs APOC and apoc.trigger.enabled=true.
"""

import os
import pathlib
import sys

import neo4j

WRITES, ROUNDS = 3000, 6  # the fastest round counts, so the first rounds warm up a JIT compiler
WRITE = "CREATE (:Item {i: $i})"
INSTALL = "CALL apoc.trigger.add('stamp', 'UNWIND $createdNodes AS n SET n.stamped = true', {phase: 'before'})"


def cpu_microseconds(pid: str) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) * 1e6 / os.sysconf("SC_CLK_TCK")


def measure(uri: str, pid: str, with_trigger: bool) -> float:
    with neo4j.GraphDatabase.driver(uri, auth=("admin", "73@TuGraph")) as driver, driver.session() as session:
        if with_trigger:
            session.run(INSTALL).consume()
        before = cpu_microseconds(pid)
        for i in range(WRITES):
            session.run(WRITE, i=i).consume()
        used = cpu_microseconds(pid) - before
        session.run("CALL apoc.trigger.removeAll()").consume()
        stamped = session.run("MATCH (n:Item) WITH n, n.stamped AS stamped DELETE n RETURN count(stamped)").value()
        assert stamped == [WRITES if with_trigger else 0], stamped
    return used / WRITES


def main() -> None:
    servers = dict(argument.split(",") for argument in sys.argv[1:])
    if not servers:
        sys.exit(__doc__)
    times: dict[tuple[str, bool], list[float]] = {}
    for _ in range(ROUNDS):
        for uri, pid in servers.items():
            for with_trigger in (False, True):
                times.setdefault((uri, with_trigger), []).append(measure(uri, pid, with_trigger))
    for uri in servers:
        print(f"{uri}: {min(times[uri, False]):.0f} us without the trigger, {min(times[uri, True]):.0f} us with it")


if __name__ == "__main__":
    main()
