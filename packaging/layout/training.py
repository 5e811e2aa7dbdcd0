"""The work by which the packaged server is laid out: imports, transactions and queries on the graph of a shop.

The profile decides only which code lies close together. So the variety of this work matters, and its size does not.
No benchmark has these statements.
"""

import csv
import itertools
import os
import pathlib
import random
import re
import subprocess
import sys
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import neo4j

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "tests/cluster"))
from harness import AUTH, Cluster, Server, tls_keys

CUSTOMERS, PRODUCTS, ORDERS, CATEGORIES = 6000, 1500, 15_000, 60
CLIENTS, REQUESTS_OF_CLIENT = 8, 120
# The instrumented server is slow, and must not mistake that for a failure.
KEYS = {"bolt_raft_tick_interval": 20, "bolt_raft_election_tick": 100}
CITIES = ["Oslo", "Lyon", "Graz", "Porto", "Turku", "Gent", "Brno", "Cork", "Malmö", "Łódź"]
WORDS = ["red", "light", "steel", "wool", "lamp", "chair", "kettle", "garden", "small", "folding", "glass", "oak"]

SEEDS = itertools.count(2)  # each client has its own, so that no two create the same key

Parameters = dict[str, Any]


def statements(file: str) -> dict[str, list[str]]:
    """A line `// name` begins a group of statements, which end with semicolons."""
    parts = re.split(r"^// (.*)\n", (HERE / file).read_text("utf-8"), flags=re.MULTILINE)[1:]
    return {name: re.findall(r"\s*([^;]+);", text) for name, text in zip(parts[::2], parts[1::2])}


def popular(rng: random.Random, count: int) -> int:
    return int(count * rng.random() ** 3)


def write_tables(folder: pathlib.Path, rng: random.Random) -> None:
    def write(name: str, header: str, rows: Iterable[Sequence[object]]) -> None:
        with (folder / f"{name}.csv").open("w", newline="", encoding="utf-8") as file:
            csv.writer(file).writerows(itertools.chain([header.split()], rows))

    def day() -> str:
        return f"{rng.randint(2020, 2025)}-{rng.randint(1, 12):02}-{rng.randint(1, 28):02}"

    customers = ((n, f"c{n}@example.org", rng.choice(CITIES), rng.randint(18, 90), day(), 0) for n in range(CUSTOMERS))
    write("customers", "id email city age since points", customers)
    products = ((n, " ".join(rng.sample(WORDS, 3)), rng.randrange(9999) / 100, 500) for n in range(PRODUCTS))
    write("products", "id name price stock", products)
    write("follows", "from to", ((n // 6, popular(rng, CUSTOMERS)) for n in range(6 * CUSTOMERS)))
    orders = ((n, popular(rng, CUSTOMERS), day(), rng.choice(["open", "sent", "paid"])) for n in range(ORDERS))
    write("orders", "id customer day status", orders)
    lines = ((n // 3, popular(rng, PRODUCTS), rng.randint(1, 5)) for n in range(3 * ORDERS))
    write("lines", "order product quantity", lines)


def parameters(rng: random.Random) -> Parameters:
    return {
        "customer": rng.randrange(CUSTOMERS),
        "other": rng.randrange(CUSTOMERS),
        "product": popular(rng, PRODUCTS),
        "order": rng.randrange(ORDERS),
        "new": rng.getrandbits(60),
        "amount": rng.randint(1, 9),
        "city": rng.choice(CITIES),
        "word": rng.choice(WORDS),
    }


def rows(rng: random.Random) -> list[Parameters]:
    """For a batch. The rows have some keys in common, and some of their own."""
    return [
        parameters(rng) | {f"field{popular(rng, 300)}": rng.choice([*WORDS, 1, 2.5, True]) for _ in range(6)}
        for _ in range(400)
    ]


def run_all(runner: neo4j.Session | neo4j.ManagedTransaction, texts: list[str], values: Parameters) -> None:
    for text in texts:
        list(runner.run(text, {name: values[name] for name in re.findall(r"\$(\w+)", text)}))


def side_by_side(driver: neo4j.Driver, clients: int, work: Callable[[neo4j.Session, random.Random], None]) -> None:
    def client(seed: int) -> None:
        with driver.session(database="neo4j") as session:
            work(session, random.Random(seed))

    with ThreadPoolExecutor(clients) as pool:
        list(pool.map(client, itertools.islice(SEEDS, clients)))


def load(driver: neo4j.Driver, leader: Server, importer: pathlib.Path, folder: pathlib.Path) -> None:
    groups = statements("loading.cypher")
    rng = random.Random(1)
    with driver.session() as session:
        run_all(session, groups["schema"], {})
        tables = ["--nodes", "Customer=customers.csv", "--nodes", "Product=products.csv"]
        tables += ["--relationships", "FOLLOWS:Customer:Customer=follows.csv"]
        command = [str(importer), "--online", "--uri", leader.bolt_uri, *tables]
        login = os.environ | {"GRAFT_PASSWORD": AUTH[1]}
        subprocess.run(command, cwd=folder, env=login, check=True, stdout=subprocess.DEVNULL)
        run_all(session, groups["files"], {"categories": CATEGORIES})
        for _ in range(6):
            run_all(session, groups["batches"], {"rows": rows(rng)})
            session.execute_write(run_all, groups["batches"], {"rows": rows(rng)})


def serve_application(session: neo4j.Session, rng: random.Random) -> None:
    for name, texts in rng.choices(list(statements("transactions.cypher").items()), k=REQUESTS_OF_CLIENT):
        if name.startswith("auto-commit"):
            run_all(session, texts, parameters(rng))
        elif name.startswith("read"):
            session.execute_read(run_all, texts, parameters(rng))
        else:
            session.execute_write(run_all, texts, parameters(rng))


def analyse(session: neo4j.Session, rng: random.Random) -> None:
    for texts in statements("queries.cypher").values():
        for _ in range(2):  # the second run has a cached plan
            session.execute_read(run_all, texts, parameters(rng))


def train(server: pathlib.Path, importer: pathlib.Path, folder: pathlib.Path) -> None:
    """Runs three members in the folder, and stops them cleanly, since a member writes its profile at its exit."""
    write_tables(folder, random.Random(0))
    cluster = Cluster(folder, import_directory=str(folder), **tls_keys(folder), **KEYS)
    for member in cluster.servers.values():
        member.program = server
    with cluster:
        leader = cluster.leader()
        with cluster.driver() as driver:
            load(driver, leader, importer, folder)
            side_by_side(driver, CLIENTS, serve_application)
            side_by_side(driver, 1, analyse)
        encrypted = leader.bolt_uri.replace("bolt", "bolt+ssc", 1)
        with neo4j.GraphDatabase.driver(encrypted, auth=AUTH) as driver:
            side_by_side(driver, 2, serve_application)
        with leader.driver() as driver:
            side_by_side(driver, 1, serve_application)  # a lone client's requests take other branches
        for member in cluster.servers.values():
            if (code := member.stop(120)) != 0:
                raise RuntimeError(f"a member ended with {code}:\n{member.console()[-4000:]}")
