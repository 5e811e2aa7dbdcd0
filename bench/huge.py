"""Deletes all relationships in one statement on three members, and undoes that.

  .venv/bin/python bench/huge.py [--relationships 30000000] [--budget-mb 1024]

Prints the time of each phase and the highest anonymous memory (RssAnon) of each member in it, the slowest small write
to another database meanwhile, and the elections. The exit status is 1 if a member has exceeded its budget or ended, if
there was an election, or if the data is not what it was.
"""

import argparse
import os
import pathlib
import random
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any

import neo4j
from memory import ROOT, Sampler, repeating

sys.path[:0] = [str(ROOT / "tests" / "cluster")]
from harness import BUILD, Cluster, Server

DEGREE = 30
PAUSE = 0.02  # between two small writes
LONGEST = 7200  # seconds for which a member may lag
DATA_SUMS = ("nodes", "properties", "relationships", "out", "in", "indexes")
# The state sums are stored, so the relationships are read as well.
CHECKSUM = "MATCH (a)-[r]->(b) RETURN count(r), sum((id(r) % 1009 + 1) * (id(a) % 1013 + 1) * (id(b) % 1019 + 1))"


def import_graph(folder: pathlib.Path, relationships: int) -> None:
    """Makes folder/data. Each round gives every node one relationship to a random one."""
    ids = [str(i) for i in range(max(relationships // DEGREE, 2))]
    shuffled = random.Random(1).sample(ids, len(ids))
    nodes, knows = folder / "person.csv", folder / "knows.csv"
    nodes.write_text("id\n" + "\n".join(ids) + "\n")
    with knows.open("w") as file:
        file.write("from,to\n")
        for done in range(0, relationships, len(ids)):
            shuffled.append(shuffled.pop(0))
            file.write("\n".join(map(",".join, zip(ids[: relationships - done], shuffled))) + "\n")
    files = ["--nodes", f"Person={nodes}", "--relationships", f"KNOWS={knows}"]
    subprocess.run([BUILD / "bin" / "lgraph_import", "--to", folder / "data", *files], check=True, capture_output=True)
    knows.unlink()


def data_sums(server: Server) -> list[str]:
    sums = dict(part.split("=") for part in server.raft_status()["stateSums"].split())
    return [sums[part] for part in DATA_SUMS]


def checksum(server: Server) -> Any:
    return server.query(CHECKSUM, notifications_min_severity="OFF")


class SmallWrites:
    def __init__(self, session: neo4j.Session) -> None:
        self.session = session
        self.took: list[float] = []
        self.errors: list[str] = []

    def write(self) -> None:
        begun = time.monotonic()
        try:
            self.session.run("CREATE (:Small)").consume()
        except (neo4j.exceptions.Neo4jError, neo4j.exceptions.DriverError) as error:
            self.errors.append(str(error))
        self.took.append(time.monotonic() - begun)
        time.sleep(PAUSE)


def measure(cluster: Cluster, sampler: Sampler, relationships: int) -> bool:
    """Returns whether the undo has restored the data, and all small writes have committed."""
    leader: Server = cluster.leader()
    leader.write("CREATE DATABASE other WAIT")
    before = data_sums(leader), checksum(leader)
    with leader.driver() as driver, driver.session(database="other") as other, driver.session() as session:

        def phase(name: str, text: str) -> Any:
            with sampler.phase(name):
                counters = session.run(text).consume().counters
                cluster.wait_applied(LONGEST)
            return counters

        idle, beside = SmallWrites(other), SmallWrites(other)
        for _ in range(50):
            idle.write()
        with repeating(beside.write):
            deleted = phase(f"deleting {relationships:,} relationships", "MATCH ()-[r]->() DELETE r")
            (last,) = session.run("CALL db.history.window() YIELD lastTxId").value()
            phase("undoing it", f"CALL db.undo({last})")
    equal = (
        deleted.relationships_deleted == relationships
        and all(data_sums(member) == before[0] for member in cluster.alive())
        and checksum(cluster.followers()[0]) == before[1]
    )
    slowest, usual = max(beside.took) * 1000, max(idle.took) * 1000
    print(
        f"\nthe slowest of {len(beside.took)} writes to another database: {slowest:.0f} ms, "
        f"{slowest / usual:.1f} times the slowest of {len(idle.took)} before; {len(beside.errors)} failed",
        *beside.errors[:1],
    )
    print(f"the data is {'equal' if equal else 'DIFFERENT'}")
    return equal and not beside.errors


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--relationships", type=int, default=30_000_000)
    parser.add_argument("--budget-mb", type=int, default=1024, help="memory_limit_mb of each member")
    arguments = parser.parse_args()
    budget = arguments.budget_mb
    with tempfile.TemporaryDirectory(prefix="graft-huge-") as name:
        folder = pathlib.Path(name)
        import_graph(folder, arguments.relationships)
        for node in (1, 2, 3):
            shutil.copytree(folder / "data", folder / f"node{node}" / "data")
        shutil.rmtree(folder / "data")
        os.sync()  # or the members' first syncs would wait for these files
        with Cluster(folder, memory_limit_mb=budget) as cluster:
            term, sampler = cluster.leader().raft_status()["term"], Sampler(cluster, budget)
            print(f"{f'MiB; node {cluster.leader().node_id} leads':<44}{'s':>7}{'node 1':>8}{'node 2':>8}{'node 3':>8}")
            with repeating(sampler.sample):
                sound = measure(cluster, sampler, arguments.relationships)
            elections = cluster.leader().raft_status()["term"] - term
            print(
                f"at most {sampler.highest} of {budget} MiB, or {sampler.highest / budget:.2f}; {elections} elections"
            )
            return int(not sound or sampler.highest > budget or elections > 0 or len(cluster.alive()) < 3)


if __name__ == "__main__":
    sys.exit(main())
