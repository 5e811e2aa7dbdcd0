#!/usr/bin/env python3
"""Graft and etcd over long links, on slow disks and under gray failures: see tests/README.md.

usage: measure.py [etcd/]SCENARIO[:KEY=VALUE,...]...      Without arguments it lists the scenarios.

The sleeps in the scenarios are part of the measurements: they set the warm-up, the length of a fault, and the period in
which requests are counted. Conditions are awaited with wait_for().
"""

import base64
import collections
import inspect
import json
import math
import os
import random
import signal
import statistics
import subprocess
import sys
import threading
import time
from functools import partial
from itertools import pairwise

from lab import APP, DB, MEMBERS, SERVER, WATCHER, Etcd, Graft, Lab, ip, now, wait_for

SCENARIOS = {}
CREATE, READ, COUNT = "CREATE (:W {v: 1})", "MATCH (n:Hot) RETURN n.v", "MATCH (n:Hot) SET n.v = n.v + 1"
NEVER = math.inf


def scenario(function):
    SCENARIOS[function.__name__] = function
    return function


def say(name, value):
    print(f"  {name} = {round(value, 2) if isinstance(value, float) else value}", flush=True)


def kind_of(error):
    return getattr(error, "code", None) or f"{type(error).__name__} {str(error)[:130]}"


def timed(action):
    """Seconds, or NEVER if it fails."""
    start = now()
    try:
        action()
    except Exception as error:  # noqa: BLE001 (every failure of a request is a result)
        print(f"  # failed after {now() - start:.1f} s: {kind_of(error)}", flush=True)
        return NEVER
    return now() - start


def run(driver, text, session=None, **parameters):
    with driver.session(database=DB, **session or {}) as s:
        s.run(text, parameters).consume()
        return s.last_bookmarks()


def managed(driver, *texts, **parameters):
    with driver.session(database=DB) as s:
        s.execute_write(lambda tx: [tx.run(text, parameters).consume() for text in texts])


def noise(size):
    return base64.b64encode(os.urandom(size)).decode()[:size]


class Load:
    """One thread for each action, which repeats it until end(). Requests that still hang then count with their age."""

    def __init__(self, actions, pause=0.0):
        self.over, self.open = False, {}
        self.restart()
        self.threads = [
            threading.Thread(target=self._work, args=(i, a, pause), daemon=True) for i, a in enumerate(actions)
        ]
        for thread in self.threads:
            thread.start()

    def restart(self):
        self.start, self.times, self.successes, self.errors = now(), [], [], collections.Counter()

    def _work(self, number, action, pause):
        time.sleep(random.random() * 0.1)
        while not self.over:
            self.open[number] = now()
            try:
                action()
                self.successes.append(now())
            except Exception as error:  # noqa: BLE001 (every failure of a request is a result)
                self.errors[kind_of(error)] += 1
                time.sleep(0.05)
            self.times.append(now() - self.open.pop(number))
            time.sleep(pause * 2 * random.random())

    def end(self, patience=0):
        self.over, end = True, now()
        marks = [self.start, *sorted(self.successes), end]
        self.rate, self.gap = (len(marks) - 2) / (end - self.start), max(b - a for a, b in pairwise(marks))
        for thread in self.threads:
            thread.join(max(0, end + patience - now()))
        times = self.times + [now() - since for since in list(self.open.values())]
        self.longest, self.median, self.waits = max(times), statistics.median(times), sum(t > 0.75 for t in times)
        return self

    def tell(self, name):
        say(f"{name} median ms", self.median * 1000)
        say(f"{name} longest s", self.longest)
        say(f"{name} failed", self.errors.total())
        print(
            f"  # {len(self.times)} ended, {self.waits} over 0.75 s, {len(self.open)} open; none succeeded for {self.gap:.1f} s",
            dict(self.errors) or "",
            flush=True,
        )


def begin(cluster, size=3, leader=1):
    cluster.found(size)
    cluster.lead(leader)
    if isinstance(cluster, Graft):
        cluster.http(1)("CREATE (:Hot {v: 0})")
        for host in cluster.ids:
            cluster.reader(host)()  # the first login hashes the password


def application(cluster, database=DB, clients=3, context=""):
    """Writers and readers. Graft's share one official driver. etcd's ask member 3, and give a request 1 s."""
    if isinstance(cluster, Etcd):
        kinds = {"writes": lambda: cluster.writer(3, 1), "reads": lambda: cluster.reader(3, 1)}
    else:
        driver = cluster.routed(context, connection_timeout=3)  # as the manual advises; no server can end this wait
        kinds = {
            "writes": lambda: lambda: driver.execute_query(CREATE, database_=database),
            "reads": lambda: lambda: driver.execute_query(READ, database_=database, routing_="r"),
        }
    loads = {name: Load([make() for _ in range(clients)], 0.1) for name, make in kinds.items()}
    time.sleep(3)
    for load in loads.values():
        load.restart()
    return loads


def finish(loads, patience=1):
    for load in loads.values():
        load.end(patience)
    for name, load in loads.items():
        load.tell(name)


# ---- the cost of requests


@scenario
def costs(lab, cluster, rtt=40, sync=40, repeat=6):
    """One client's requests in round trips between members, in syncs, and in round trips of the client. Also etcd."""
    begin(cluster)
    actions = {
        "HTTP write": cluster.writer(1),
        "HTTP write by a follower": cluster.writer(2),
        "HTTP read": cluster.reader(1),
        "HTTP read by a follower": cluster.reader(2),
    }
    if isinstance(cluster, Graft):
        leader, follower, routed = cluster.bolt(1), cluster.bolt(2), cluster.routed()
        reading = {"default_access_mode": "READ"}

        def fresh(driver, action):
            with driver:
                action(driver)

        actions |= {
            "auto-commit write": lambda: run(leader, CREATE),
            "managed write": lambda: managed(leader, CREATE),
            "managed write of 5": lambda: managed(leader, *[CREATE] * 5),
            "managed MERGE that finds": lambda: managed(leader, "MERGE (:Hot)"),
            "execute_query write": lambda: routed.execute_query(CREATE, database_=DB),
            "execute_query read": lambda: routed.execute_query(READ, database_=DB),
            "routed read": lambda: run(routed, READ, reading),
            "follower read": lambda: run(follower, READ, reading),
            "write and follower read with its bookmark": lambda: run(
                follower, READ, reading | {"bookmarks": run(leader, CREATE)}
            ),
            "auto-commit write by a follower": lambda: run(follower, CREATE),
            "managed write by a follower": lambda: managed(follower, CREATE),
            "managed write of 5 by a follower": lambda: managed(follower, *[CREATE] * 5),
            "execute_query read by a follower": lambda: follower.execute_query(READ, database_=DB),
            "login": lambda: fresh(cluster.bolt(2), lambda d: d.verify_connectivity()),
            "login and ROUTE": lambda: fresh(cluster.routed(), lambda d: d.verify_connectivity()),
            "login and write by a follower": lambda: fresh(cluster.bolt(2), lambda d: run(d, CREATE)),
            "new HTTP connection and write by a follower": lambda: cluster.writer(2)(),
        }

    def best(members, disk, client):
        lab.links(members), lab.disks(disk), lab.links(client, [APP])
        time.sleep(0.3)
        times = {}
        for name, action in actions.items():
            cluster.lead(1)
            times[name] = 1000 * sorted(timed(action) for _ in range(repeat))[1]
        return times

    base, far, slow, remote = best(0, 0, 0), best(rtt, 0, 0), best(0, sync, 0), best(0, 0, rtt)
    for name in actions:
        say(f"{name}: round trips", (far[name] - base[name]) / rtt)
        say(f"{name}: syncs", (slow[name] - base[name]) / sync)
        say(f"{name}: client round trips", (remote[name] - base[name]) / rtt)


@scenario
def reach(lab, cluster, rtt=150, sync=2):
    """Whether anything works at this distance, in ms. Also etcd."""
    begin(cluster)
    lab.disks(sync)
    for step in range(1, 6):
        lab.links(rtt * step / 5)
        time.sleep(0.6)
    leader = wait_for(cluster.leader, 5) or 1
    follower = leader % 3 + 1
    actions = {
        "write": cluster.writer(leader, 5),
        "read": cluster.reader(leader, 5),
        "read by a follower": cluster.reader(follower, 5),
    }
    if isinstance(cluster, Graft):
        driver = cluster.bolt(leader, max_transaction_retry_time=0)
        actions["managed write"] = lambda: managed(driver, CREATE)
    for name, action in actions.items():
        say(
            f"{name} ms", NEVER if timed(action) == NEVER else 1000 * statistics.median(timed(action) for _ in range(3))
        )
    cluster.kill(follower), cluster.start(follower)
    start = now()
    say("ready after a restart s", now() - start if wait_for(lambda: cluster.is_ready(follower), 20) else NEVER)


@scenario
def crowd(lab, cluster, rtt=40, sync=20, clients=64, seconds=6):
    """Many clients: requests that end in one commit time (a round trip and a sync). Also etcd."""
    begin(cluster)
    lab.links(rtt), lab.disks(sync)
    kinds = {"HTTP writers": [cluster.writer(1) for _ in range(clients)]}
    if isinstance(cluster, Graft):
        driver = cluster.bolt(1, max_connection_pool_size=2 * clients)
        kinds |= {
            "managed writers": [lambda: managed(driver, CREATE)] * 16,
            "hot node, auto-commit": [lambda: run(driver, COUNT)] * 16,
            "hub, managed": [lambda: managed(driver, "MATCH (h:Hot) CREATE (h)-[:R]->(:W)")] * 16,
            "hot node, managed": [lambda: managed(driver, COUNT + " RETURN n.v")] * 16,
        }
    kinds["readers beside 4 writers"] = [cluster.reader(1) for _ in range(8)]
    for name, actions in kinds.items():
        cluster.lead(1)
        beside = Load([cluster.writer(1) for _ in range(4)]) if "beside" in name else None
        load = Load(actions)
        time.sleep(2)
        load.restart()
        time.sleep(seconds)
        say(f"{name} ({len(actions)}): per commit time", load.end(15).rate * (rtt + sync) / 1000)
        load.tell(name)
        if beside:
            beside.end(5)


@scenario
def batches(lab, cluster, rtt=40, sync=20):
    """Loading and upkeep: the time that distance adds, in commit times."""
    begin(cluster)
    driver, rows = cluster.bolt(1), list(range(2000))
    steps = {  # each step's action, and its number of units
        "a loader's batch, auto-commit": (
            lambda l: [run(driver, f"UNWIND $r AS i CREATE (:A{l} {{i: i}})", r=rows) for _ in range(25)],
            25,
        ),
        "a loader's batch, managed": (
            lambda l: [managed(driver, f"UNWIND $r AS i CREATE (:A{l} {{i: i}})", r=rows) for _ in range(25)],
            25,
        ),
        "a batch IN TRANSACTIONS": (
            lambda l: run(
                driver,
                f"UNWIND range(1, 10000) AS i CALL (i) {{ CREATE (:B{l} {{i: i}}) }} IN TRANSACTIONS OF 100 ROWS",
            ),
            100,
        ),
        "a batch IN 8 CONCURRENT TRANSACTIONS": (
            lambda l: run(
                driver,
                f"UNWIND range(1, 10000) AS i CALL (i) {{ CREATE (:C{l} {{i: i}}) }} IN 8 CONCURRENT TRANSACTIONS OF 100 ROWS",
            ),
            100,
        ),
        "an index on 100,000 nodes": (
            lambda l: (run(driver, f"CREATE INDEX FOR (n:A{l}) ON (n.i)"), run(driver, "CALL db.awaitIndexes(200)")),
            1,
        ),
        "one of 100 empty indexes": (
            lambda l: (
                [run(driver, f"CREATE INDEX FOR (n:E{l}{i}) ON (n.i)") for i in range(100)],
                run(driver, "CALL db.awaitIndexes(200)"),
            ),
            100,
        ),
        "one of 20 empty constraints": (
            lambda l: [run(driver, f"CREATE CONSTRAINT FOR (n:U{l}{i}) REQUIRE n.i IS UNIQUE") for i in range(20)],
            20,
        ),
    }
    for name, (action, units) in steps.items():
        lab.links(0), lab.disks(0), cluster.lead(1)
        near = timed(partial(action, "near"))
        lab.links(rtt), lab.disks(sync)
        far = timed(partial(action, "far"))
        say(name, (far - near) * 1000 / (rtt + sync) / units)
        print(f"  # {near:.1f} s near, {far:.1f} s far")


@scenario
def large(lab, cluster, rtt=60, sync=20, mbit=100, queue=50, loss=0, mb=16, loaders=0):
    """One large commit beside a small writer; with `loaders`, commits of 1 MB each (so for etcd)."""
    # The distance comes first. TCP takes a later rise of the round trip for congestion, and ends its slow start.
    lab.links(rtt, mbit=mbit, queue=queue, loss=loss), lab.disks(sync)
    begin(cluster)
    term, small, sent = cluster.term(), Load([cluster.writer(1)], 0.1), lab.sent([1], [2])
    if loaders:
        load = Load([partial(cluster.writer(1, 60), noise(10**6)) for _ in range(loaders)])
        time.sleep(mb * 8 / mbit)
        say("share of the link", load.end(20).rate * 8 / mbit)
        load.tell("loads")
    else:
        rows = [noise(10_000) for _ in range(mb * 100)]
        seconds = timed(lambda: run(cluster.bolt(1), "UNWIND $rows AS r CREATE (:L {r: r})", rows=rows))
        say("seconds", seconds)
        say("share of the link", mb * 8 / mbit / seconds)
    small.end(5).tell("small writes")
    say("MB to one follower", (lab.sent([1], [2]) - sent) / 1e6)
    say("elections", cluster.term() - term)
    say("connections given up", lab.log(1).count("lost: silent"))


@scenario
def wire(lab, cluster):
    """Bytes between members, with IP and TCP headers. Also etcd."""
    begin(cluster)
    lab.links(2)

    def bytes_of(action, *link):
        before = lab.sent(*link)
        action()
        return lab.sent(*link) - before

    say("idle kB/s", bytes_of(lambda: time.sleep(5)) / 5000)
    if isinstance(cluster, Graft):
        driver = cluster.bolt(1)
        people = (
            "UNWIND range($i * 5000, $i * 5000 + 4999) AS i CREATE (:Person {id: i, name: 'Person ' + i, mail: 'p' + i + '@example.org', "
            "town: ['Lisbon', 'Nairobi', 'Osaka'][i % 3], score: rand()})-[:OWNS {since: 2000 + i % 25}]->(:Account {state: 'active'})"
        )
        say(
            "log bytes a row",
            bytes_of(lambda: ([run(driver, people, i=i) for i in range(10)], time.sleep(1)), [1], [2]) / 50_000,
        )
        say(
            "snapshot bytes a row",
            bytes_of(lambda: (add(cluster, 4), wait_for(lambda: cluster.is_ready(4), 60)), MEMBERS, [4]) / 50_000,
        )


def add(cluster, host, procedure="addRaftNode"):
    cluster.ids.append(host)
    cluster.start(host)
    cluster.http(1, WATCHER)(f"CALL db.bolt.{procedure}({host}, '{ip(host)}', 7687, 9093)")


@scenario
def join(lab, cluster, rtt=150, mbit=20, loss=0, mb=30, outage=0, transfer=0, back=0, seconds=90):
    """A far member is filled: a new one, or one that is `back`. Half way its link fails for `outage` s, or the leader changes."""
    begin(cluster)
    driver, host = cluster.bolt(1), 3 if back else 4
    if back:
        cluster.stop(host)
    for _ in range(mb):
        run(driver, "UNWIND $rows AS r CREATE (:L {r: r})", rows=[noise(10_000) for _ in range(100)])
    lab.links(2), lab.links(rtt, [host], mbit=mbit, loss=loss), lab.disks(2)
    loads, term, goal = application(cluster, clients=1), cluster.term(), cluster.metrics(1)["graft_raft_commit_index"]
    start, before = now(), lab.sent(MEMBERS, [host])
    cluster.start(host) if back else add(cluster, host)
    if outage or transfer:
        wait_for(lambda: lab.sent(MEMBERS, [host]) - before > mb * 0.6e6, 60)
        cluster.lead(2 if transfer else 1)
        lab.cut(host, MEMBERS), time.sleep(outage), lab.cut(host, MEMBERS, loss)
    filled = wait_for(lambda: time.sleep(0.4) or cluster.metrics(host)["graft_raft_applied_index"] >= goal, seconds)
    say("seconds", now() - start if filled else NEVER)
    say("bytes sent over data", (lab.sent(MEMBERS, [host]) - before) / mb / 1e6)
    say("elections", cluster.term() - term - transfer)
    say("connections given up", lab.log(1).count("lost: silent"))
    finish(loads)


# ---- who leads


@scenario
def steady(lab, cluster, rtt=150, jitter=10, loss=0.01, sync=5, spike=0, down=0, seconds=60, mbit=100):
    """Elections though no member fails. `spike`: every 5 s all syncs take so many ms. `down`: with two members. Also etcd."""
    begin(cluster)
    if down:
        cluster.stop(3)
    lab.links(rtt, jitter=jitter, loss=loss, mbit=mbit), lab.disks(sync)
    time.sleep(3)
    writers, leader = {host: cluster.writer(host) for host in cluster.ids}, cluster.leader() or 1
    term, load = cluster.term(), Load([lambda: writers[leader]()], 0.03)
    for second in range(seconds):
        if spike and second % 5 == 0:
            lab.disks(spike), time.sleep(spike / 1000), lab.disks(sync)
        time.sleep(1)
        leader = cluster.leader() or leader
    say("elections", cluster.term() - term)
    load.end(2).tell("writes")


@scenario
def failover(lab, cluster, rtt=150, sync=20, kills=5):
    """Seconds from the leader's death to the next acknowledged write. Also etcd."""
    begin(cluster)
    pauses = []
    for _ in range(kills):
        lab.links(rtt), lab.disks(sync)
        time.sleep(3)
        dead = wait_for(cluster.leader, 5) or 1
        cluster.kill(dead)
        start = now()
        written = wait_for(lambda: cluster.writer(cluster.leader(), 3)() is not None, 25)
        pauses.append(now() - start if written else NEVER)
        lab.links(0), lab.disks(0), cluster.start(dead)
        wait_for(partial(cluster.is_ready, dead), 20)
    print("  #", [round(pause, 1) for pause in pauses])
    say("median s", statistics.median(pauses))
    say("longest s", max(pauses))


@scenario
def placement(lab, cluster, rtt=80, rounds=6, steer=0):
    """Members 2 and 3 are beside the application, and 1 is far. `steer`: with the keys `zone` and `leader_priority`."""
    for host in MEMBERS if steer else ():
        cluster.settings[host] |= {"zone": "far" if host == 1 else "near", "leader_priority": 0 if host == 1 else 1}
    begin(cluster, leader=2)
    lab.links(2), lab.links(rtt, [1], [APP, *MEMBERS]), lab.disks(2)
    time.sleep(3)
    driver = cluster.routed("?zone=near" if steer else "")
    answers = [driver.execute_query(READ, database_=DB, routing_="r").summary.server.address[0] for _ in range(40)]
    say("share of reads that go far", answers.count(ip(1)) / 40)
    say(
        "write ms",
        1000 * statistics.median(timed(lambda: driver.execute_query(CREATE, database_=DB)) for _ in range(15)),
    )
    for name, end in ("kill", cluster.kill), ("stop", cluster.stop):
        far = 0
        for _ in range(rounds):
            cluster.lead(2)
            time.sleep(1.5)
            end(2)
            far += wait_for(cluster.leader, 10) == 1
            cluster.start(2)
            wait_for(lambda: cluster.is_ready(2), 10)
        say(f"far member leads after a {name}, of {rounds}", far)
    say("far member still leads after 30 s", int(not wait_for(lambda: cluster.leader() in (2, 3), 30)))


# ---- gray failures

FAULTS = {  # member 1 leads
    "none": lambda lab: None,
    "leader_disk_slow": lambda lab: lab.disks(500, [1]),
    "leader_disk_hangs": lambda lab: lab.disks(1e9, [1]),
    "follower_disk_slow": lambda lab: lab.disks(500, [2]),
    "follower_disk_hangs": lambda lab: lab.disks(1e9, [2]),
    "all_disks_slow": lambda lab: lab.disks(250),
    "leader_link_slow": lambda lab: lab.links(140, [1]),
    "follower_link_slow": lambda lab: lab.links(1000, [2]),
    "leader_loses_a_tenth": lambda lab: lab.drop([1], MEMBERS, 0.1),
    "leader_is_deaf": lambda lab: lab.drop(MEMBERS, [1]),
    "leader_is_mute": lambda lab: lab.drop([1], MEMBERS),
    "one_link_fails": lambda lab: lab.drop([1], [2]),
    "leader_drops_large_packets": lambda lab: lab.links(2, [1], mtu=1400),
    "clients_miss_leader": lambda lab: lab.cut(1, [APP]),
    "leader_vanishes": lambda lab: lab.cut(1),
    "follower_vanishes": lambda lab: lab.cut(2),
}


@scenario
def gray(lab, cluster, fault="none", seconds=20, named=1):
    """A client's view of one of FAULTS (2 ms links, 5 ms fsyncs). `named`: sessions name a database. Also for etcd."""
    begin(cluster)
    lab.links(2), lab.disks(5)
    context = "?writers=followers" if fault == "clients_miss_leader" else ""
    loads, term = application(cluster, DB if named else None, context=context), cluster.term()
    assert cluster.leader() == 1, "the leader has changed before the fault"
    FAULTS[fault](lab)
    if "large_packets" in fault:
        timed(lambda: cluster.writer(1, 1)(noise(5000)))
    time.sleep(seconds)
    finish(loads)
    if isinstance(cluster, Graft):
        say("elections", cluster.term() - term)
        print(
            "  #", cluster.http(3, WATCHER)("CALL db.bolt.listRaftHealth() YIELD role, health, lag", accessMode="Read")
        )


@scenario
def rolling(lab, cluster, rtt=2, sync=5, rounds=2):
    """A planned restart of each member, as the manual describes it, beside an application."""
    begin(cluster)
    lab.links(rtt), lab.disks(sync)
    loads, driver = application(cluster), cluster.routed()
    loads["auto-commit writes"] = Load([lambda: run(driver, CREATE)] * 3, 0.05)
    for host in cluster.ids * rounds:
        cluster.stop(host), cluster.start(host)
        assert wait_for(partial(cluster.is_ready, host), 30), f"member {host} does not become ready"
        time.sleep(2)
    finish(loads, 5)


# ---- losing a site


def place(cluster, zones, far=()):
    for host, zone in zones.items():
        cluster.settings[host] |= {"zone": zone, "leader_priority": 0 if host in far else 1}


@scenario
def site(lab, cluster, near=2, far=2):
    """The leader's site vanishes. Members 1 and 2 are `near` ms apart, and member 3 is `far` ms from both."""
    place(cluster, {1: "a", 2: "b", 3: "c"}, far=[3] if far > near else [])
    lab.links(near), lab.links(far, [3]), lab.disks(5)
    begin(cluster)
    writes = {host: Load([cluster.writer(host, 5)], 0.02) for host in (1, 2)}
    time.sleep(3)
    lab.cut(1), cluster.kill(1)
    time.sleep(10)
    acknowledged = sum(len(load.end(6).successes) for load in writes.values())
    say("write pause s", writes[2].gap)
    say("writes lost", max(0, acknowledged - cluster.http(2)("MATCH (w:W) RETURN count(w)")[0][0]))
    say("far member leads", int(far > near and cluster.leader() == 3))


@scenario
def standby(lab, cluster, rtt=150):
    """Two learners in another region. All voters are destroyed, one learner is promoted, and the voters return."""
    place(cluster, {1: "main", 2: "main", 3: "main", 4: "standby", 5: "standby"})
    begin(cluster)
    lab.links(2), lab.links(rtt, [1, 2, 3], [4, 5])
    for _ in range(3):
        cluster.writer(1)(noise(10**6))
    for host in 4, 5:
        before = lab.sent([1, 2, 3], [host])
        add(cluster, host, "addRaftLearnerNode")
        assert wait_for(partial(cluster.is_ready, host), 60), f"member {host} is not filled"
    say("MB between regions for the second learner", (lab.sent([1, 2, 3], [5]) - before) / 1e6)
    for host in 1, 2, 3, 5:
        cluster.kill(host)
    cluster.stop(4)
    command = [os.path.join(os.path.dirname(SERVER), "lgraph_backup"), "recover", f"{lab.root}/4"]
    print("  #", subprocess.run(command, check=True, capture_output=True, text=True).stdout.splitlines()[0])
    for host in cluster.ids:
        cluster.start(host)
    assert wait_for(lambda: all(map(cluster.is_ready, (1, 4))), 30), "one of the two clusters does not serve"
    cluster.writer(4)("new"), cluster.writer(1)("old")
    time.sleep(5)
    say("writes lost", 4 - cluster.http(4)("MATCH (w:W) WHERE w.v <> 'old' RETURN count(w)")[0][0])
    say("writes of old members", cluster.http(4)("MATCH (w:W {v: 'old'}) RETURN count(w)")[0][0])
    say("old members that joined", cluster.metrics(4)["graft_members"] - 1)


def play(argument):
    """Runs one scenario in this process, and ends the process."""
    name, _, options = argument.removeprefix("etcd/").partition(":")
    options = {k: json.loads(v) if v[0].isdigit() else v for k, v in (o.split("=") for o in options.split(",") if o)}
    function, lab, status = SCENARIOS[name], Lab(), 0
    cluster = (Etcd if argument.startswith("etcd/") else Graft)(lab)
    signal.signal(signal.SIGALRM, lambda *_: sys.exit("it has taken 8 minutes"))
    signal.alarm(480)
    print(argument, flush=True)
    try:
        function(lab, cluster, **options)
    except BaseException as error:  # noqa: BLE001 (the members have to be stopped in any case)
        print(f"  # broken off: {error!r}"[:400])
        status = 1
    print(f"  # the wire was at most {lab.board.late_ms:.0f} ms late")
    for host in cluster.ids if "LOG_LINES" in os.environ else ():
        print(
            *(f"  # {host}: {line[:220]}" for line in lab.log(host).splitlines()[-int(os.environ["LOG_LINES"]) :]),
            sep="\n",
        )
    sys.stdout.flush()
    lab.close()
    os._exit(status)  # clients may still hang


def main(arguments):
    if len(arguments) == 1:
        play(arguments[0])
    for name, function in SCENARIOS.items() if not arguments else ():
        print(
            f"{name}:{','.join(map(str, list(inspect.signature(function).parameters.values())[2:]))}\n    {function.__doc__}"
        )
    sys.exit(
        max((subprocess.run([sys.executable, sys.argv[0], a], check=False).returncode for a in arguments), default=0)
    )


if __name__ == "__main__":
    main(sys.argv[1:])
