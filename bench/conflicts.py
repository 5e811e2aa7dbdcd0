"""Conflicting transactions through the official driver, against one or several servers in turn.

  bench/conflicts.py 127.0.0.1:7687,admin,PASSWORD [127.0.0.1:17687] [--rounds 5] [--transactions 100] [--accounts 10]

First, for each statement, twenty managed transactions at once: the median time until all are done, compared with the
last server named. Then eight writers that read and write accounts in one transaction after another: how long a
transaction takes including its retries, and how many attempts ended in an error that the driver retries. The labels are
used only by this program; their nodes and indexes are deleted at the end.
"""

import argparse
import asyncio
import collections
import logging
import random
import statistics
import time

import neo4j

AT_ONCE = 20
WRITERS = 8
# {new}: a name new to the server. {i}, $i: the number of the transaction among the twenty.
CASES = {
    "one new label": "CREATE (:{new} {{p: $i}})",
    "new labels": "CREATE (:{new}_{i} {{p: $i}})",
    "new property keys": "CREATE (:ConflictBench {{{new}_{i}: $i}})",
    "CREATE INDEX, different labels": "CREATE INDEX {new}_{i} FOR (n:{new}_{i}) ON (n.p)",
    "MERGE relationships of one node": (
        "MATCH (a:ConflictBench {{p: 0}}), (b:ConflictBench {{p: $i + 1}}) MERGE (a)-[:{new}]->(b)"
    ),
    "a counter": "MATCH (n:ConflictBench {{p: 0}}) SET n.q = n.q + 1",
    "a counter, returned": "MATCH (n:ConflictBench {{p: 0}}) SET n.q = n.q + 1 RETURN n.q",
}


class Server:
    def __init__(self, text):
        self.name, *login = text.split(",")
        self.driver = neo4j.AsyncGraphDatabase.driver(
            f"bolt://{self.name}", auth=tuple(login) or None, max_connection_pool_size=AT_ONCE
        )
        self.attempts = 0

    async def run(self, text, **parameters):
        return (await self.driver.execute_query(text, parameters)).records

    async def set_up(self, accounts):
        await self.run("MATCH (n:ConflictBench) DETACH DELETE n")
        await self.run("CREATE INDEX conflict_bench IF NOT EXISTS FOR (n:ConflictBench) ON (n.p)")
        await self.run("CREATE INDEX conflict_account IF NOT EXISTS FOR (n:ConflictAccount) ON (n.id)")
        await self.run("CALL db.awaitIndexes(60)")
        await self.run("UNWIND range(0, $n) AS i CREATE (:ConflictBench {p: i, q: 0})", n=AT_ONCE)
        await self.run("UNWIND range(0, $n - 1) AS i CREATE (:ConflictAccount {id: i, balance: 1000})", n=accounts)
        await asyncio.gather(*(self.run("RETURN 1") for _ in range(AT_ONCE)))  # opens the connections

    async def tear_down(self):
        for row in await self.run(
            "SHOW INDEXES YIELD name WHERE name STARTS WITH 'conflict_' OR name STARTS WITH 'New' RETURN name"
        ):
            await self.run(f"DROP INDEX `{row['name']}`")
        await self.run(
            "MATCH (n) WHERE n:ConflictBench OR n:ConflictAccount OR any(l IN labels(n) "
            "WHERE l STARTS WITH 'New') DETACH DELETE n"
        )
        await self.driver.close()

    async def write(self, work, *arguments):
        async def counted(tx):
            self.attempts += 1
            return await work(tx, *arguments)

        async with self.driver.session() as session:
            return await session.execute_write(counted)


async def statement(tx, text, i):
    await (await tx.run(text, i=i)).consume()


async def at_once(server, text):
    new = f"New{time.time_ns()}"
    started, server.attempts = time.monotonic(), 0
    await asyncio.gather(*(server.write(statement, text.format(new=new, i=i), i) for i in range(AT_ONCE)))
    return time.monotonic() - started, server.attempts - AT_ONCE


async def balance(tx, account):
    return (await (await tx.run("MATCH (a:ConflictAccount {id: $id}) RETURN a.balance AS b", id=account)).single())["b"]


async def set_balance(tx, account, value):
    await (await tx.run("MATCH (a:ConflictAccount {id: $id}) SET a.balance = $b", id=account, b=value)).consume()


async def deposit(tx, a, _):
    await set_balance(tx, a, await balance(tx, a) + 1)


async def transfer(tx, a, b):
    of_a, of_b = await balance(tx, a), await balance(tx, b)
    await set_balance(tx, a, of_a - 1)
    await set_balance(tx, b, of_b + 1)


async def writers(server, work, arguments):
    times, server.attempts = [], 0

    async def writer(seed):
        choose = random.Random(seed)
        for _ in range(arguments.transactions):
            a, b = choose.sample(range(arguments.accounts), 2)
            started = time.monotonic()
            await server.write(work, a, b)
            times.append(time.monotonic() - started)

    before = (await server.run("MATCH (a:ConflictAccount) RETURN sum(a.balance) AS s"))[0]["s"]
    await asyncio.gather(*(writer(seed) for seed in range(WRITERS)))
    after = (await server.run("MATCH (a:ConflictAccount) RETURN sum(a.balance) AS s"))[0]["s"]
    lost = before + (len(times) if work is deposit else 0) - after
    times.sort()
    p50, p95, p99 = (times[int(len(times) * p)] * 1000 for p in (0.5, 0.95, 0.99))
    retried = server.attempts - len(times)
    print(
        f"{work.__name__:10}{server.name:>24}{p50:9.1f}{p95:9.1f}{p99:9.1f}{times[-1] * 1000:9.1f}"
        f"{100 * retried / server.attempts:10.2f} %{lost:10}",
        flush=True,
    )


async def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("servers", nargs="+")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--transactions", type=int, default=100, help="of each writer")
    parser.add_argument("--accounts", type=int, default=10)
    arguments = parser.parse_args()
    logging.getLogger("neo4j").setLevel(logging.ERROR)
    servers = [Server(text) for text in arguments.servers]
    for server in servers:
        await server.set_up(arguments.accounts)
    print(
        f"{AT_ONCE} at once{'':23}"
        + "".join(f"{s.name + ' ms':>24}{'retries':>9}" for s in servers)
        + ("   ratio" if len(servers) > 1 else "")
    )
    for name, text in CASES.items():
        times, retries = collections.defaultdict(list), collections.Counter()
        for _ in range(arguments.rounds):
            for server in servers:
                took, again = await at_once(server, text)
                times[server].append(took * 1000)
                retries[server] += again
        medians = [statistics.median(times[s]) for s in servers]
        ratio = f"{medians[0] / medians[-1]:8.2f}" if len(servers) > 1 else ""
        print(f"{name:33}" + "".join(f"{m:24.1f}{retries[s]:9}" for m, s in zip(medians, servers)) + ratio, flush=True)
    print(
        f"\n{WRITERS} writers, {arguments.accounts} accounts{'':10}p50 ms   p95 ms   p99 ms    worst     retried   lost"
    )
    for work in (deposit, transfer):
        for server in servers:
            await writers(server, work, arguments)
    for server in servers:
        await server.tear_down()


if __name__ == "__main__":
    asyncio.run(main())
