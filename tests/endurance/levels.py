"""Samples the members' use of resources, checks that this use stays level, and draws the chart."""

import collections
import contextlib
import os
import pathlib
import re
import socket
import statistics
import sys
import threading
import time

from matplotlib.figure import Figure

MIB = 1 << 20
# The last quarter's median may exceed the third's by a tenth, and by this much.
SLACK = {"memory, MiB": 16, "disk, MiB": 16, "open files": 3, "latency, ms": 1}
SAMPLE_S = 2


def bytes_on_disk(folder):
    total = 0
    for parent, _, names in os.walk(folder):
        for name in names:
            try:
                total += os.stat(os.path.join(parent, name)).st_blocks * 512
            except FileNotFoundError:
                continue
    return total


def client_connections():
    """Counts this process's connections by the server's address. Drivers' pools follow the leader, and are no leak."""
    own = set()
    for descriptor in pathlib.Path("/proc/self/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            own.add(os.readlink(descriptor))
    established, counts = "01", collections.Counter()
    for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]:
        _, _, remote, state, *_, inode = line.split()[:10]
        if state == established and f"socket:[{inode}]" in own:
            host, port = (int(part, 16) for part in remote.split(":"))
            counts[socket.inet_ntoa(host.to_bytes(4, sys.byteorder)), port] += 1
    return counts


class Levels(threading.Thread):
    def __init__(self, cluster, backups):
        super().__init__(daemon=True)
        self.cluster, self.backups = cluster, backups
        self.began = time.monotonic()
        self.ended = threading.Event()
        self.series = {quantity: {} for quantity in SLACK}  # by quantity and line: (minute, value)
        self.events = []  # (minute, kind)

    def minute(self, moment=None):
        return ((moment or time.monotonic()) - self.began) / 60

    def add(self, quantity, line, value, moment=None):
        self.series[quantity].setdefault(line, []).append((self.minute(moment), value))

    def run(self):
        while not self.ended.wait(SAMPLE_S):
            self.add("disk, MiB", "backups", bytes_on_disk(self.backups) / MIB)
            clients = client_connections()
            for server in self.cluster.alive():
                line, process = f"member {server.node_id}", pathlib.Path(f"/proc/{server.process.pid}")
                self.add("disk, MiB", line, bytes_on_disk(server.config["directory"]) / MIB)
                try:
                    files = len(os.listdir(process / "fd"))
                    memory = re.search(r"RssAnon:\s+(\d+)", (process / "status").read_text())
                except OSError:
                    continue
                if memory:  # otherwise it has just been killed
                    self.add("open files", line, files - clients[server.address])
                    self.add("memory, MiB", line, int(memory[1]) / 1024)

    def add_latencies(self, latencies):
        groups = {}
        for when, kind, seconds in latencies:
            groups.setdefault((kind, when // 20 * 20 + 10), []).append(seconds * 1000)
        for (kind, when), values in sorted(groups.items()):
            self.add("latency, ms", f"{kind}s, median", statistics.median(values), when)
            self.add("latency, ms", f"{kind}s, 95th percentile", sorted(values)[len(values) * 95 // 100], when)

    def compare_quarters(self, minutes):
        """Prints the medians of the second half, and returns a message for each quantity that has risen."""
        rising = []
        print(f"{'':40}{'third quarter':>15}{'last quarter':>15}")
        for quantity, lines in self.series.items():
            for line, samples in sorted(lines.items()):
                third, last = (
                    statistics.median(value for at, value in samples if quarter <= at * 4 / minutes < quarter + 1)
                    for quarter in (2, 3)
                )
                print(f"{quantity + ': ' + line:40}{third:15.1f}{last:15.1f}")
                if last > third * 1.1 + SLACK[quantity]:
                    rising.append(f"{quantity} of {line} rises from {third:.1f} to {last:.1f}")
        return rising

    def draw(self, path, title):
        figure = Figure(figsize=(11, 9), layout="constrained")
        figure.suptitle(title)
        faults, *panels = figure.subplots(len(self.series) + 1, sharex=True, height_ratios=[1] + [2] * len(self.series))
        faults.scatter(*zip(*self.events, strict=True), marker="|", color="black")
        faults.margins(y=0.2)
        for panel, (quantity, lines) in zip(panels, self.series.items(), strict=True):
            for line, samples in sorted(lines.items(), key=lambda item: (item[0] == "backups", item[0])):
                panel.plot(*zip(*samples, strict=True), label=line, linewidth=1)
            panel.set_ylabel(quantity)
            panel.set_ylim(bottom=0)
            panel.grid(alpha=0.3)
            panel.legend(loc="center left", bbox_to_anchor=(1, 0.5), frameon=False)
        panels[-1].set_xlabel("minutes")
        figure.savefig(path, dpi=90)
