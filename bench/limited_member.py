"""A server whose disk reads like a cloud's default volume, and whose memory may be limited. Needs root and cgroup v1."""

import ctypes
import os
import shlex
import sys
import urllib.request
from collections import Counter
from pathlib import Path

sys.path[:0] = [str(Path(__file__).resolve().parents[1] / "tests" / "cluster")]
from harness import Server

READS_PER_SECOND, BYTES_PER_SECOND = 3000, 125_000_000
PROCESS_MADVISE, MADV_PAGEOUT = 440, 21


def new_control_group(controller: str, name: str) -> Path:
    """The group is made below this process's own group, whose limits therefore still hold."""
    own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    if controller not in own or os.geteuid() != 0:
        sys.exit(f"Run this benchmark as root, on a machine with the controller '{controller}' of cgroup v1.")
    group = Path("/sys/fs/cgroup", controller, own[controller].lstrip("/"), f"graft-{os.getpid()}-{name}")
    group.mkdir()
    return group


def uncache(path: Path) -> None:
    with path.open() as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class LimitedMember:
    def __init__(self, server: Server, memory_bytes: int | None) -> None:
        self.server, self.data = server, Path(server.config["directory"])
        number = server.directory.stat().st_dev
        self.device = f"{os.major(number)}:{os.minor(number)}"
        self.volume = new_control_group("blkio", str(server.node_id))
        self.memory = new_control_group("memory", str(server.node_id))
        (self.volume / "blkio.throttle.read_iops_device").write_text(f"{self.device} {READS_PER_SECOND}")
        (self.volume / "blkio.throttle.read_bps_device").write_text(f"{self.device} {BYTES_PER_SECOND}")
        (self.memory / "memory.limit_in_bytes").write_text(str(memory_bytes or -1))
        server.program = self.limited(server.program)

    def limited(self, program: Path) -> Path:
        """A script that runs the program under this member's limits."""
        script = self.server.directory / program.name
        joins = "".join(f"echo $$ > {group}/cgroup.procs\n" for group in (self.volume, self.memory))
        script.write_text(f'#!/bin/sh\n{joins}exec {shlex.quote(str(program))} "$@"\n')
        script.chmod(0o755)
        return script

    def remove(self) -> None:
        self.server.kill()
        self.volume.rmdir()
        self.memory.rmdir()

    def evict(self) -> None:
        """Takes the page file out of the page cache. The system keeps mapped pages unless their process gives them up."""
        pid, gigabyte = self.server.process.pid, 1 << 30
        process = os.pidfd_open(pid)
        for mapping in Path(f"/proc/{pid}/maps").read_text().splitlines():
            if not mapping.endswith("/pages.graft"):
                continue
            start, path = int(mapping.partition("-")[0], 16), Path(mapping.split(maxsplit=5)[5])
            for address in range(start, start + path.stat().st_size, gigabyte):
                span = (ctypes.c_size_t * 2)(address, gigabyte)
                ctypes.CDLL(None).syscall(PROCESS_MADVISE, process, span, ctypes.c_size_t(1), MADV_PAGEOUT, 0)
            uncache(path)
        os.close(process)

    def counters(self) -> Counter[str]:
        """The counters of the device's writes include all members."""

        def reads(file: str) -> int:
            rows = map(str.split, (self.volume / file).read_text().splitlines())
            return sum(int(row[2]) for row in rows if row[1] == "Read")

        device = Path("/sys/dev/block", self.device, "stat").read_text().split()
        found = Counter(device_writes=int(device[4]), device_bytes=512 * int(device[6]))
        found.update(reads=reads("blkio.throttle.io_serviced"), read_bytes=reads("blkio.throttle.io_service_bytes"))
        if self.server.running():
            with urllib.request.urlopen(f"http://{self.server.host}:{self.server.config['port']}/metrics") as page:
                lines = [line.rpartition(" ") for line in page.read().decode().splitlines() if "_total" in line]
            found.update({name: int(float(value)) for name, _, value in lines if not name.startswith("#")})
        return found
