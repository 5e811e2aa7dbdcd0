"""Random copies, snapshots, drops, healing and erasures. Whenever the report is clean, no file may hold the marker.

GRAFT_ERASURE_SEED chooses other steps, and GRAFT_ERASURE_ROUNDS the length of the slow run.
"""

import itertools
import os
import pathlib
import random
import shutil

import pytest
from erasing import delete_and_erase, follow, follow_until_clean, open_rows, store_marker
from kept import Graph, assert_equal_members
from test_erasure import files_with_marker

SEED = int(os.environ.get("GRAFT_ERASURE_SEED", "1"))


class Operator:
    def __init__(self, cluster, connection, seed):
        self.cluster, self.random = cluster, random.Random(seed)
        self.sales = connection.at("sales")
        self.sales.admin("CREATE DATABASE DB")
        self.databases = [self.sales]
        self.names = (f"name{number}" for number in itertools.count())

    def add(self, command):
        self.databases.append(self.sales.at(next(self.names)))
        self.databases[-1].admin(command)

    def copy(self, db):
        moment = self.random.choice([None, db.last_commit(), *db.snapshots()])
        source = db.database + ("" if moment is None else f" AT {moment!r}")
        if len(self.databases) < 4:
            self.add(f"CREATE DATABASE DB AS COPY OF {source}")
        else:
            self.random.choice(self.databases[1:]).admin(f"CREATE OR REPLACE DATABASE DB AS COPY OF {source}")

    def snapshot(self, db):
        db.plain("CALL db.snapshot.create($name)", name=next(self.names))

    def use_snapshot(self, db):
        if names := db.snapshots():
            db.plain(f"CALL db.snapshot.{self.random.choice(['restore', 'drop'])}($n)", n=self.random.choice(names))

    def write(self, db):
        db.plain(
            self.random.choice(["CREATE (:Other {n: 1})", "MATCH (o:Other) SET o.n = o.n + 1", "CALL db.dropDB()"])
        )

    def drop(self, db):
        if db is not self.sales:
            self.databases.remove(db)
            db.admin("DROP DATABASE DB" + self.random.choice(["", " DESTROY DATA"]))

    def undrop(self, db):
        if dropped := sorted(db.admin("SHOW DROPPED DATABASES YIELD name")):
            self.add(f"UNDROP DATABASE {self.random.choice(dropped)[0]} AS DB")

    def heal(self, _):
        follower = self.random.choice(self.cluster.followers())
        follower.stop()
        pathlib.Path(follower.config["directory"], "store/CURRENT").write_text("damaged")
        follower.start().wait_serving(60)

    def erase_without_deleting(self, db):
        db.plain("CALL db.erasure.run(0)")

    def erase_in_a_copy(self, db):
        if db is not self.sales:
            self.erase_without_deleting(db)

    def remedy(self, _):
        if rows := [row for row in open_rows(self.sales) if row[0] not in ("member", "folder")]:
            follow(self.sales, self.random.choice(rows), self.cluster.servers)

    def steps(self, *more):
        steps = [self.copy, self.snapshot] * 2 + [self.use_snapshot, self.write, self.drop, self.undrop, *more]
        for step in self.random.sample(steps, len(steps)):
            db = self.random.choice(self.databases)
            print(step.__name__, db.database)
            step(db)
            yield

    def search_if_only_members_are_left(self):
        if any(place not in ("member", "folder") for place, *_ in open_rows(self.sales)):
            return False
        follow_until_clean([self.sales], self.cluster.servers)
        assert files_with_marker(self.cluster.directory) == []
        return True

    def round(self):
        store_marker(self.sales)
        list(self.steps(self.erase_without_deleting, self.heal))
        assert files_with_marker(self.cluster.directory)
        delete_and_erase(self.sales)
        for _ in self.steps(*[self.remedy] * 8, self.erase_in_a_copy, self.random.choice([self.heal, self.write])):
            self.search_if_only_members_are_left()
        for attempt in itertools.count():
            if self.search_if_only_members_are_left():
                break
            assert attempt < 100, open_rows(self.sales)
            self.remedy(None)
        follow_until_clean(self.databases, self.cluster.servers)


@pytest.mark.parametrize(
    "rounds", [2, pytest.param(int(os.environ.get("GRAFT_ERASURE_ROUNDS", "25")), marks=pytest.mark.slow)]
)
def test_no_file_has_the_marker_when_the_report_is_clean(cluster, rounds):
    with Graph(cluster.leader()) as connection:
        operator = Operator(cluster, connection, SEED + rounds)
        for _ in range(rounds):
            operator.round()
    assert not any("differs from the leader" in server.console() for server in cluster.alive())
    for folder in cluster.directory.glob("*/data/damaged-*"):
        shutil.rmtree(folder)
    assert_equal_members(cluster)
