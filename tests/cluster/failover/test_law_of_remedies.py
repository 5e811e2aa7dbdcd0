"""The law of remedies: after a majority has returned to older files, an operator who follows the text of `lost_writes`
gets one cluster with every acknowledged write of the chosen history, and loses as many commits as the text says.

GRAFT_REMEDIES_SEED and GRAFT_REMEDIES_ROUNDS choose the first seed and the number of rounds.
"""

import concurrent.futures
import os
import random
import re
import signal

import neo4j
import pytest
from backups import tool
from harness import Cluster, wait_for
from test_problems import listed
from test_rollbacks import add_standby, count, data_of, restore, save, write

FIRST_SEED = int(os.environ.get("GRAFT_REMEDIES_SEED", "0"))
ROUNDS = int(os.environ.get("GRAFT_REMEDIES_ROUNDS", "2"))


def leave_uncommitted_tail(cluster, leader, writes):
    """The leader stores writes that no other member gets, and dies."""
    others = [server for server in cluster.alive() if server is not leader]
    with leader.driver() as driver, concurrent.futures.ThreadPoolExecutor(writes) as pool:
        for server in others:
            server.signal(signal.SIGSTOP)

        def send():
            with driver.session() as session:
                session.run("CREATE (:NeverCommitted)").consume()

        for _ in range(writes):
            last = leader.raft_status()["raftlog"]["last"]
            sent = pool.submit(send)
            wait_for(
                lambda last=last, sent=sent: sent.done() or leader.raft_status()["raftlog"]["last"] > last, "an entry"
            )
        for server in (leader, *others):  # the others' sockets hold the entries
            server.kill()
    for server in others:
        server.start()


def complete_problems(observer, expected):
    def complete():
        problems = listed(observer, "lost_writes")
        return len(problems) == expected and problems

    return wait_for(complete, "the problems", 30, 0.1)


def follow(cluster, remedy):
    """Recovers the member that the remedy names, and then carelessly starts all members. Returns that member."""
    command, node_id = re.search(r"run `lgraph_backup (recover.*?)` on node (\d+)", remedy).groups()
    chosen, running = cluster.servers[int(node_id)], cluster.alive()
    for server in running:
        server.kill()
    tool(*command.replace("DIRECTORY", str(data_of(chosen))).split())
    chosen.start().wait_serving()
    others = [server.start().wait_listening() for server in running if server is not chosen]
    for server in others:
        if not (data_of(server) / "diverged").exists():
            wait_for(lambda s=server: listed(s, "fenced"), f"node {server.node_id} is fenced", interval=0.1)
        with pytest.raises(neo4j.exceptions.Neo4jError):
            server.write("CREATE (:SecondCluster)")
    return chosen


@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + ROUNDS))
def test_the_remedy_keeps_all_acknowledged_writes_in_one_cluster(tmp_path, seed):
    rng = random.Random(seed)
    early, late, since_restore = rng.randint(1, 5), rng.randint(1, 10), rng.randint(1, 9)
    tail = late + rng.randint(3, 9)  # the longest log is the wrong one
    has_leader = seed % 2 == 0
    with Cluster(tmp_path, bolt_raft_election_tick=50) as cluster:
        standby = add_standby(cluster)
        cluster.wait_applied()
        former = cluster.leader()
        restored = [server for server in cluster.followers() if server is not standby]
        for server in restored:
            save(server)
        write(former, "Acknowledged", early)
        cluster.wait_applied()
        leave_uncommitted_tail(cluster, former, tail)
        write(cluster.leader(), "Acknowledged", late)
        cluster.wait_applied()
        standby.stop()
        (data_of(standby) / "peers").unlink()  # a real partition would not have told it of restarts
        for server in restored:
            restore(server, as_volume=True)
        for server in restored:
            server.start()
        observer = cluster.leader()
        write(observer, "SinceRestore", since_restore)
        standby.start()
        if not has_leader:
            complete_problems(observer, 1)
            next(server for server in restored if server is not observer).kill()
            wait_for(lambda: observer.raft_status()["raftState"] != "StateLeader", "the leader steps down")
        former.start()

        remedies = [problem["remedy"] for problem in complete_problems(observer, 2)]

        def names_the_latest():
            remedies[:] = [problem["remedy"] for problem in listed(observer, "lost_writes")]
            return all(f"To lose {early + late} commits" in remedy for remedy in remedies)

        wait_for(names_the_latest, f"the remedies count the commits: {remedies}", interval=0.1)
        assert all(f"That loses {since_restore} commit" in remedy for remedy in remedies), remedies
        chosen = follow(cluster, rng.choice(remedies))
        assert (count(chosen, "Acknowledged"), count(chosen, "NeverCommitted")) == (early + late, 0)
