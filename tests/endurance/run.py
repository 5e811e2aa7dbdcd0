"""A service's life on three real members: an upgrade from the last release, then traffic, upkeep, backups and faults.

Exits with 1 if a payment or a sale is lost or doubled, a text is damaged, a member ends by itself, a client gets an
error that no fault explains, or memory, disk, open files or latency rise in the second half.
GRAFT_OLD_BIN names the last release's programs.
"""

import argparse
import itertools
import logging
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "cluster"))

from harness import BUILD, PROGRAM, ROOT, Cluster, Server, wait_for
from levels import Levels
from service import ACCOUNTS, BALANCE, Service

FAULT_INTERVAL_S = 40
NEVER_KILLED = 1  # so that a leak in it has the whole run to show


def old_server():
    folder = os.environ.get("GRAFT_OLD_BIN") or subprocess.check_output([ROOT / "scripts/build-release"], text=True)
    return pathlib.Path(folder.strip()) / "lgraph_server"


def upgrade(cluster, levels):
    for server in [*cluster.followers(), cluster.leader()]:
        time.sleep(10)  # of traffic between each pair of versions
        levels.events.append((levels.minute(), "upgrade"))
        assert server.stop() == 0, server.console()[-2000:]
        server.program = PROGRAM
        server.start().wait_serving(60)
        cluster.wait_applied(60)
    newest = cluster.leader().raft_status()["newestFormat"]
    wait_for(lambda: all(s.raft_status()["format"] == newest for s in cluster.alive()), f"format {newest}", 60)


def strike(cluster, levels, kind, at_leader):
    leader = cluster.leader()
    victim = leader if at_leader else random.choice(cluster.followers())
    if kind == "kill" and victim.node_id == NEVER_KILLED:
        kind = "pause"
    levels.events.append((levels.minute(), f"{kind} of {'the leader' if at_leader else 'a follower'}"))
    victim.kill() if kind == "kill" else victim.signal(signal.SIGSTOP)
    time.sleep(random.uniform(1, 8))  # how long the fault lasts
    victim.start() if kind == "kill" else victim.signal(signal.SIGCONT)
    victim.wait_serving(60)


def hand_over(cluster, levels):
    levels.events.append((levels.minute(), "planned handover"))
    successor = random.choice(cluster.followers())
    cluster.leader().write("CALL db.bolt.transferRaftLeader($id)", {"id": successor.node_id})


def check_backup(folder, backups):
    """The newest backup is sound, and a server starts on it with all the money."""
    program = BUILD / "bin/lgraph_backup"
    subprocess.run([program, "verify", backups], check=True)
    restored = Server.standalone(folder / "restored")
    subprocess.run([program, "restore", backups, "--to", restored.config["directory"]], check=True)
    with restored:
        rows = restored.wait_serving().query("MATCH (a:Account) RETURN sum(a.balance) AS total")
    assert rows == [{"total": ACCOUNTS * BALANCE}], rows


def live(cluster, service, levels, minutes):
    service.start()
    upgrade(cluster, levels)
    service.use_new_features()
    for kind, at_leader in itertools.cycle(itertools.product(("kill", "pause"), (True, False))):
        time.sleep(FAULT_INTERVAL_S / 2)  # of undisturbed traffic; this paces the faults, and waits for nothing
        hand_over(cluster, levels)
        time.sleep(FAULT_INTERVAL_S / 2)
        for server in cluster.servers.values():
            assert server.running(), f"member {server.node_id} has ended:\n{server.console()[-4000:]}"
        if service.problems or levels.minute() >= minutes:
            break
        strike(cluster, levels, kind, at_leader)
    service.stop()
    wait_for(lambda: len({s.raft_status()["stateSums"] for s in cluster.alive()}) == 1, "equal state sums", 120)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--folder", type=pathlib.Path, default=ROOT / "build/endurance", help="is replaced")
    options = parser.parse_args()
    logging.getLogger("neo4j").setLevel(logging.CRITICAL)  # it reports each retry
    folder = options.folder.resolve()
    if folder.exists() and not (folder / "node1").exists():
        parser.error(f"{folder} exists, and is not of an earlier run: name another folder")
    shutil.rmtree(folder, ignore_errors=True)
    backups = folder / "backups"
    cluster = Cluster(folder, backup_to=str(backups), backup_interval_s=60, backup_keep=5)
    program = old_server()
    for server in cluster.servers.values():
        server.program = program

    with cluster:
        wait_for(lambda: (s := cluster.leader().raft_status())["format"] == s["newestFormat"], "its own format")
        service, levels = Service(cluster), Levels(cluster, backups)
        levels.start()
        live(cluster, service, levels, options.minutes)
        levels.ended.set()
        levels.join()
    levels.add_latencies(service.latencies)
    slowest = max(seconds for _, kind, seconds in service.latencies if kind == "write")
    summary = (
        f"{len(service.acknowledged):,} payments acknowledged, {len(service.unknown)} not; "
        f"{service.sales_acknowledged:,} sales; {len(levels.events)} upgrades, handovers and faults; "
        f"the slowest payment took {slowest:.1f} s"
    )
    levels.draw(folder / "endurance.png", summary)
    print(f"{summary}\nThe picture: {folder / 'endurance.png'}")
    problems = service.problems or levels.compare_quarters(options.minutes)
    problems += [f"a member has healed itself: {path}" for path in folder.glob("*/data/damaged-*")]
    check_backup(folder, backups)
    print("\n".join(problems[:20]) or "Nothing is lost or doubled, and all is level.")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
