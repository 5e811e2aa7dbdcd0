#!/usr/bin/env python3
"""Counts the allocations and mutex locks that one request of a lone client causes on the leader of three members."""

import argparse
import contextlib
import itertools
import mmap
import os
import pathlib
import struct
import sys
import tempfile
from collections.abc import Callable, Iterator
from typing import NamedTuple
from unittest import mock

import neo4j
from call_sites import Symbols, count_sites

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tests/cluster"))
from harness import BUILD, Cluster

COUNTER = BUILD / "libcall_counter.so"
# The layout of `Counts` in counter.cc.
TOTALS, STACK_COUNTS, STACK = struct.Struct("3Q"), struct.Struct("2Q"), struct.Struct("16Q")
LOCK = 2**64 - 1
# The servers' clock is ten times slower, so a heartbeat leaves twice a second, and the election timeout is 2.5 s.
KEYS = {"io_threads": 1, "bolt_raft_tick_interval": 50, "bolt_raft_heartbeat_tick": 1, "bolt_raft_election_tick": 5}
ACCOUNTS = 1000
ITEMS = [{f"p{(7 * row + 11 * column) % 200}": f"text {row}" for column in range(20)} for row in range(100)]


class Counts(NamedTuple):
    allocations: int
    locks: int
    bytes: int = 0


def read(session: neo4j.Session, number: int) -> None:
    session.run("MATCH (a:Account {id: $id}) RETURN a.balance", id=number % ACCOUNTS).single(strict=True)


def write(session: neo4j.Session, number: int) -> None:
    session.run("CREATE (:Event {id: $id, amount: 1})", id=number).consume()


def transaction(session: neo4j.Session, number: int) -> None:
    """Loads an object, saves it, and adds an event, as an object mapper does."""
    account = number % ACCOUNTS
    with session.begin_transaction() as work:
        balance = work.run("MATCH (a:Account {id: $id}) RETURN a.balance", id=account).single(strict=True)[0]
        work.run("MATCH (a:Account {id: $id}) SET a.balance = $balance", id=account, balance=balance + 1).consume()
        work.run("CREATE (:Event {id: $id, amount: 1})", id=number).consume()


def batch(session: neo4j.Session, _number: int) -> None:
    with session.begin_transaction() as work:
        work.run("UNWIND $rows AS row CREATE (i:Item) SET i = row", rows=ITEMS).consume()


Request = Callable[[neo4j.Session, int], None]
# `make check` fails if a count exceeds its record by a fifth. Lower a record whenever its count has fallen.
RECORDS: dict[Request, Counts] = {
    read: Counts(142, 103),
    write: Counts(248, 209),
    transaction: Counts(533, 426),
    batch: Counts(3454, 429),
}


class CountedLeader:
    def __init__(self, session: neo4j.Session, pid: int, counts: mmap.mmap):
        self.session, self.pid, self.counts = session, pid, counts
        self.numbers = itertools.count()

    def count_once(self, request: Request) -> Counts:
        before = TOTALS.unpack_from(self.counts)
        request(self.session, next(self.numbers))
        allocations, size, locks = (now - then for now, then in zip(TOTALS.unpack_from(self.counts), before))
        return Counts(allocations, locks, size)

    def count(self, request: Request, times: int) -> Counts:
        """The lower quartiles, which leave out the first runs' planning, and timers that fire meanwhile."""
        runs = [self.count_once(request) for _ in range(times)]
        return Counts(*(sorted(counts)[times // 4] for counts in zip(*runs)))

    def stacks(self, request: Request, times: int) -> list[tuple[int, ...]]:
        """Each stack begins with the size of the allocation, or with LOCK."""
        first = TOTALS.size + STACK_COUNTS.size
        room = (len(self.counts) - first) // STACK.size
        STACK_COUNTS.pack_into(self.counts, TOTALS.size, room, 0)
        self.count(request, times)
        _, taken = STACK_COUNTS.unpack_from(self.counts, TOTALS.size)
        STACK_COUNTS.pack_into(self.counts, TOTALS.size, 0, 0)
        return list(STACK.iter_unpack(self.counts[first : first + min(taken, room) * STACK.size]))


@contextlib.contextmanager
def counted_leader(folder: pathlib.Path) -> Iterator[CountedLeader]:
    assert COUNTER.exists(), f"{COUNTER} is not built: run `cmake --build build --target call_counter`"
    with contextlib.ExitStack() as stack:
        with mock.patch.dict(os.environ, LD_PRELOAD=str(COUNTER), GRAFT_COUNTS=str(folder)):
            cluster = stack.enter_context(Cluster(folder, **KEYS))
        leader = cluster.leader()
        session = stack.enter_context(stack.enter_context(leader.driver()).session())
        for label in ("Account", "Event"):
            session.run(f"CREATE CONSTRAINT FOR (n:{label}) REQUIRE n.id IS UNIQUE").consume()
        session.run(
            "UNWIND range(0, $count - 1) AS id CREATE (:Account {id: id, balance: 0})", count=ACCOUNTS
        ).consume()
        file = stack.enter_context((folder / str(leader.process.pid)).open("r+b"))
        yield CountedLeader(session, leader.process.pid, stack.enter_context(mmap.mmap(file.fileno(), 0)))


def print_sites(leader: CountedLeader, request: Request, depth: int) -> None:
    times = 20
    stacks, symbols = leader.stacks(request, times), Symbols(leader.pid)
    for title, of_locks in (("allocations", False), ("locks", True)):
        print(f"\n{title} of one {request.__name__}:")
        sites = count_sites(symbols, (stack[1:] for stack in stacks if (stack[0] == LOCK) == of_locks), depth)
        for site, calls in sites.most_common():
            if 2 * calls >= times:
                print(f"{calls / times:8.1f}  {site}")


def main() -> None:
    requests = {request.__name__: request for request in RECORDS}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sites", nargs="+", default=[], choices=requests, help="lists the calling functions")
    parser.add_argument("--depth", type=int, default=2, help="the number of functions that make a site")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, counted_leader(pathlib.Path(folder)) as leader:
        print(f"{'':12}{'allocations':>12}{'record':>8}{'locks':>8}{'record':>8}{'KiB':>8}")
        for name, request in requests.items():
            counts, record = leader.count(request, 60), RECORDS[request]
            figures = (record.allocations, counts.locks, record.locks, counts.bytes // 1024)
            print(f"{name:12}{counts.allocations:12}" + "".join(f"{figure:8}" for figure in figures))
        for name in options.sites:
            print_sites(leader, requests[name], options.depth)


if __name__ == "__main__":
    main()
