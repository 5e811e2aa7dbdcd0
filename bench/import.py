"""lgraph_import beside Kùzu's COPY: the same CSV files, in turns, each into a durable database with a primary key.

.venv/bin/pip install kuzu==0.11.3 numpy pyarrow
.venv/bin/python bench/import.py [--nodes N] [--relationships N] [--rounds N] [--sparse]
"""

import argparse
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/cluster"))
from harness import BUILD, Server  # noqa: E402

KUZU = """
import kuzu
run = kuzu.Connection(kuzu.Database("data/kuzu")).execute
run("CREATE NODE TABLE person(id INT64 PRIMARY KEY, name STRING, age INT64)")
run("CREATE REL TABLE KNOWS(FROM person TO person, since INT64)")
run("COPY person FROM 'person.csv' (HEADER=true)")
run("COPY KNOWS FROM 'knows.csv' (HEADER=true)")
run("CHECKPOINT")
"""
COMMANDS = {
    "Kùzu": [sys.executable, "-c", KUZU],
    "Graft": [
        BUILD / "bin/lgraph_import",
        "--to",
        "data",
        "--nodes",
        "person=person.csv",
        "--relationships",
        "KNOWS=knows.csv",
    ],
}


def generate(directory, nodes, relationships, sparse):
    """Relationships in random order, with skewed degrees. Returns the sum of their property."""
    import numpy
    import pyarrow.csv

    def write(name, columns):
        pyarrow.csv.write_csv(pyarrow.table(columns), directory / name, pyarrow.csv.WriteOptions(quoting_style="none"))

    random = numpy.random.default_rng(1)
    ids = random.choice(2**44, nodes, replace=False) if sparse else numpy.arange(nodes)
    write("person.csv", {"id": ids, "name": [f"person {i}" for i in ids], "age": random.integers(18, 90, nodes)})
    starts, ends = (random.permutation(ids)[(random.random(relationships) ** 2 * nodes).astype(int)] for _ in range(2))
    since = random.integers(1990, 2026, relationships)
    write("knows.csv", {"from": starts, "to": ends, "since": since})
    return int(since.sum())


def measure(command, directory):
    """Wall and CPU seconds, peak memory and size on disk in MB."""
    shutil.rmtree(directory / "data", ignore_errors=True)
    (directory / "data").mkdir()
    os.sync()
    begun = time.monotonic()
    process = subprocess.Popen(command, cwd=directory, stdout=subprocess.DEVNULL)
    _, status, use = os.wait4(process.pid, 0)
    wall = time.monotonic() - begun
    assert status == 0, command
    size = sum(path.stat().st_blocks * 512 for path in (directory / "data").rglob("*"))
    return wall, use.ru_utime + use.ru_stime, use.ru_maxrss * 1024 / 1e6, size / 1e6


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--nodes", type=int, default=1_000_000)
    parser.add_argument("--relationships", type=int, default=20_000_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--sparse", action="store_true", help="random ids of 44 bits instead of 0, 1, 2 ...")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="graft-import-") as name:
        directory = pathlib.Path(name)
        with ProcessPoolExecutor(1) as apart:  # children would inherit this process's peak memory
            total = apart.submit(generate, directory, options.nodes, options.relationships, options.sparse).result()
        rounds = [[measure(command, directory) for command in COMMANDS.values()] for _ in range(options.rounds)]
        with Server.standalone(directory) as server:
            found = server.wait_serving().query("MATCH (:person)-[k:KNOWS]->(:person) RETURN sum(k.since) AS total")
            assert found == [{"total": total}]
    kuzu, graft = ([statistics.median(column) for column in zip(*runs)] for runs in zip(*rounds))
    print(f"{'median':14}{'wall s':>10}{'CPU s':>10}{'memory MB':>10}{'disk MB':>10}")
    for title, row in [("Kùzu", kuzu), ("Graft", graft), ("Graft / Kùzu", [g / k for g, k in zip(graft, kuzu)])]:
        print(f"{title:14}" + "".join(f"{number:10.2f}" for number in row))


if __name__ == "__main__":
    main()
