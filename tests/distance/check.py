#!/usr/bin/env python3
"""tests/distance/check.py [WORD...]: runs the scenarios of measure.py, and compares their figures with the targets.

With arguments, only the scenarios that contain one of the words run. The figures need a quiet machine.
"""

import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase
from operator import ge, le
from pathlib import Path

SIDE_BY_SIDE = 3  # the scenarios mostly wait
ANSWERED = {"* ms": (le, 5000), "ready after a restart s": (le, 10)}
NO_LONG_REQUEST = {"* longest s": (le, 5)}
GRAY_FAULTS = [
    *(f"leader_{fault}" for fault in ("disk_slow", "disk_hangs", "link_slow", "loses_a_tenth", "is_deaf", "is_mute")),
    *(f"follower_{fault}" for fault in ("disk_slow", "disk_hangs", "link_slow", "vanishes")),
    *("one_link_fails", "leader_drops_large_packets", "leader_vanishes", "clients_miss_leader"),
]

# By scenario: the patterns of its figures' names, each with a bound. Counts of round trips get half a one for noise.
TARGETS = {
    "costs": {
        "managed write: round trips": (le, 1.5),
        "managed write of 5: round trips": (le, 1.5),
        "auto-commit write by a follower: round trips": (le, 2.5),
        "HTTP write by a follower: round trips": (le, 2.5),
        "managed write by a follower: round trips": (le, 3.5),
        "execute_query read by a follower: round trips": (le, 2.5),
        "login and write by a follower: round trips": (le, 3.5),
    },
    "reach:rtt=350,sync=200": ANSWERED,
    "crowd": {"hot node, managed (16): per commit time": (ge, 4), "* failed": (le, 0)},
    "batches": {"a batch IN *": (le, 0.3), "an index on 100,000 nodes": (le, 10)},
    "large": {"share of the link": (ge, 0.5), "elections": (le, 0)},
    "large:loaders=8,mb=50,mbit=20,queue=300": {"* failed": (le, 0), "elections": (le, 0)},
    "wire": {"* bytes a row": (le, 75)},
    "join:back=1": {"seconds": (le, 40), "connections given up": (le, 0), "* failed": (le, 0)},
    "steady:rtt=350,sync=200,mbit=20,seconds=30": {"elections": (le, 0), "* failed": (le, 0)},
    "failover:rtt=2,sync=180,kills=3": {"median s": (le, "etcd")},
    "failover:rtt=280,kills=3": {"median s": (le, "etcd")},
    "placement:steer=1,rounds=3": {"share of reads that go far": (le, 0), "far member *": (le, 0)},
    **{f"gray:fault={fault},seconds=15": NO_LONG_REQUEST for fault in GRAY_FAULTS},
    "gray:fault=all_disks_slow,seconds=15": NO_LONG_REQUEST | {"elections": (le, 0)},
    "rolling:rtt=30": {"* longest s": (le, 0.75), "* failed": (le, 0)},
    "site": {"write pause s": (le, 5), "writes lost": (le, 0)},
    "site:far=150": {"write pause s": (le, 5), "writes lost": (le, 0), "far member leads": (le, 0)},
    "standby": {"MB between regions *": (le, 0.5), "writes *": (le, 0), "old members *": (le, 0)},
}


def measure(scenario):
    command = [sys.executable, Path(__file__).with_name("measure.py"), scenario]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    figures = re.findall(r"^  ([^#].*) = (\S+)$", done.stdout, re.MULTILINE) if done.returncode == 0 else []
    return {name: float(value) for name, value in figures}, done.stdout + done.stderr


def check(scenario):
    """Prints the scenario's figures and its misses, and returns whether it has met all targets."""
    figures, output = measure(scenario)
    misses = []
    for pattern, (holds, bound) in TARGETS[scenario].items():
        if bound == "etcd":
            peers_figures, peers_output = measure(f"etcd/{scenario}")
            output += peers_output
            bound = peers_figures.get(pattern, 0)
        found = {name: value for name, value in figures.items() if fnmatchcase(name, pattern)}
        misses += [
            f"{name} is {value}, and the target is {bound}" for name, value in found.items() if not holds(value, bound)
        ]
        if not found:
            misses.append(f"{pattern} was not measured")
    print(output + "".join(f"  MISSED in {scenario}: {miss}\n" for miss in misses), end="", flush=True)
    return not misses


if __name__ == "__main__":
    chosen = [scenario for scenario in TARGETS if any(word in scenario for word in sys.argv[1:] or [""])]
    with ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        passed = sum(pool.map(check, chosen))
    print(f"{passed} passed, {len(chosen) - passed} failed")
    sys.exit(0 if chosen and passed == len(chosen) else 1)
