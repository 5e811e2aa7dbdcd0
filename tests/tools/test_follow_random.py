"""Random transactions on random schemas, while the follower, the leader and PostgreSQL are killed."""

import contextlib
import dataclasses
import random
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from following import MARK_TABLE, Follower, mapped_part
from postgres import PROGRAMS, running_postgres
from transfer import Cluster, wait_for

pytestmark = pytest.mark.skipif(PROGRAMS is None, reason="PostgreSQL is not installed: run `make setup`")

BANK = """CREATE TABLE cash (id int PRIMARY KEY, amount int); INSERT INTO cash VALUES (1, 0);
          CREATE TABLE receipts (id serial PRIMARY KEY, amount int);"""
KEY_FORMS = {"int": "{}", "text": "'k{}'", "char(3)": "'{}'", "date": "'2024-01-0{}'", "uuid": "md5('{}')::uuid"}
SPARE = 9  # a key for swapping, which no row keeps


@dataclasses.dataclass
class Table:
    name: str
    columns: dict[str, str]  # with their types
    keys: list[list[str]]

    def value(self, column: str, number: int) -> str:
        return KEY_FORMS[self.columns[column]].format(number)


class Workload:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.tables, self.definitions, self.references = [], "", ""
        for i in range(self.random.randint(2, 3)):
            key = ["id", "part"][: self.random.randint(1, 2)]
            columns = {name: self.random.choice(list(KEY_FORMS)) for name in [*key, "code"]}
            self.tables.append(Table(f"t{i}", columns, [key, ["code"]][: self.random.randint(1, 2)]))
        parents = list(self.tables)
        for table in parents:
            for i in range(self.random.randint(0, 2)):
                self.refer(table, f"f{i}", parents)
        for i in range(2):
            join = Table(f"j{i}", {}, [])
            join.keys = [self.refer(join, "a", parents) + self.refer(join, "b", parents)]
            self.tables.append(join)
        for table in self.tables:
            self.define(table)

    def refer(self, child: Table, prefix: str, parents: list[Table]) -> list[str]:
        parent = self.random.choice(parents)
        key = self.random.choice(parent.keys)
        columns = {prefix + name: parent.columns[name] for name in key}
        child.columns |= columns
        action = self.random.choice(["", "", "ON DELETE CASCADE", "ON UPDATE CASCADE ON DELETE CASCADE"])
        self.references += f"""ALTER TABLE {child.name} ADD FOREIGN KEY ({",".join(columns)})
            REFERENCES {parent.name} ({",".join(key)}) {action} DEFERRABLE INITIALLY DEFERRED;"""
        return list(columns)

    def define(self, table: Table) -> None:
        name, (key, *others) = table.name, table.keys
        parts = [*map(" ".join, table.columns.items()), "body text", f"PRIMARY KEY ({','.join(key)})"]
        sql = f"CREATE TABLE {name} ({','.join(parts + ['UNIQUE (code)'] * len(others))})"
        variant = self.random.randrange(3)
        if variant == 0:
            sql += f"; ALTER TABLE {name} REPLICA IDENTITY FULL"
        elif variant == 1 and others:
            sql += f"; ALTER TABLE {name} ALTER code SET NOT NULL, REPLICA IDENTITY USING INDEX {name}_code_key"
        elif variant == 1:
            sql += f" PARTITION BY HASH ({key[0]})"
            for i in range(2):
                sql += f"; CREATE TABLE {name}_{i} PARTITION OF {name} FOR VALUES WITH (MODULUS 2, REMAINDER {i})"
        self.definitions += f"{sql}; ALTER TABLE {name} ALTER body SET STORAGE EXTERNAL;"

    def change(self) -> str:
        choice = self.random.choice
        table = choice(self.tables)
        name, column = table.name, choice(list(table.columns))
        one, other = (table.value(column, number) for number in self.random.sample(range(1, 5), 2))
        spare, body = table.value(column, SPARE), choice(["NULL", "'short'", f"repeat('{choice('xyz')}', 2100)"])

        def move(old: str, new: str) -> str:
            return f"UPDATE {name} SET {column} = {new} WHERE {column} = {old};"

        row = [
            "NULL" if c[0] == "f" and choice([0, 1]) else table.value(c, choice([1, 2, 3, 4])) for c in table.columns
        ]
        delete = f"DELETE FROM {name} WHERE {column} = {one}"
        return choice(
            [
                *[f"INSERT INTO {name} VALUES ({','.join(row)}, {body});"] * 12,
                f"UPDATE {name} SET body = {body} WHERE {column} = {one};",
                move(one, other),
                move(one, spare) + move(other, one) + move(spare, other),
                f"{delete};",
                f"{delete}; {move(other, one)}",
                f"WITH gone AS ({delete} RETURNING *) INSERT INTO {name} SELECT * FROM gone;",
            ]
        )

    def transactions(self, count: int) -> str:
        """Each transaction is a transfer around random changes. A change that violates a constraint is undone."""
        script = ""
        for amount in range(1, count + 1):
            script += f"DO $$ BEGIN UPDATE cash SET amount = amount - {amount};"
            for _ in range(self.random.randint(1, 12)):
                script += f"""BEGIN SET CONSTRAINTS ALL DEFERRED; {self.change()} SET CONSTRAINTS ALL IMMEDIATE;
                              EXCEPTION WHEN integrity_constraint_violation THEN END;"""
            script += f"INSERT INTO receipts (amount) VALUES ({amount}); END $$;"
        return script


@contextlib.contextmanager
def watching_transfers(follower):
    def watch():
        while not done.wait(0.03):
            # The driver gives up on a commit at a killed leader, and on an election that outlasts its retries.
            assert wait_for(lambda: follower.values(total), "the graph answers", 120) == [0]

    total = "MATCH (c:cash) OPTIONAL MATCH (r:receipts) RETURN min(c.amount) + sum(r.amount)"
    done = threading.Event()
    with ThreadPoolExecutor(1) as pool:
        reader = pool.submit(watch)
        try:
            yield
        finally:
            done.set()
        reader.result()


def inject(fault, follower, cluster):
    if fault == "program":
        follower.process.kill()
        follower.start()
    elif fault == "leader":
        leader = cluster.leader(90)
        leader.kill()
        leader.start()
    elif fault == "postgres":
        follower.postgres.stop(crash=True)
        follower.postgres.start()
    elif fault == "schema":
        follower.postgres.run("ALTER TABLE t0 ADD extra int DEFAULT 1; UPDATE t0 SET body = 'new'; TRUNCATE j0")


@pytest.mark.timeout(600)
@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 10))])
def test_the_graph_equals_a_fresh_import(seed, online_server, tmp_path):
    workload = Workload(seed)
    # In a slow run, autovacuum would change the order of the rows, and with that order the course of the seed.
    source = running_postgres(wal_level="logical", autovacuum="off")
    with source as postgres, Cluster(tmp_path) as cluster, cluster.driver() as driver:
        postgres.replace(MARK_TABLE + BANK + workload.definitions + workload.references + workload.transactions(20))
        uri = "neo4j://" + ",".join(server.bolt_uri.removeprefix("bolt://") for server in cluster.alive())
        with Follower(postgres, uri, driver, tmp_path).start() as follower:
            follower.wait_until(lambda: "Loading" in follower.output())
            inject("program", follower, cluster)
            follower.catch_up(workload.transactions(20))
            with watching_transfers(follower):
                for fault in workload.random.sample(["program", "program", "leader", "postgres", "schema", "none"], 6):
                    postgres.run(workload.transactions(20))
                    inject(fault, follower, cluster)
                    follower.catch_up(workload.transactions(20))
                    followed = wait_for(lambda: mapped_part(follower.query), "the graph answers", 120)
                    assert followed == follower.fresh_import(online_server), f"{fault}\n{follower.output()}"
