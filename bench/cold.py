"""Reads after a start with a cold page cache, against the disk's own rate of random reads in the same run.

Usage: cold.py [CGROUP]. With the path of a memory cgroup, a second round runs the server in it.
"""

import mmap
import os
import pathlib
import random
import sys
import time
import urllib.request
from concurrent.futures import ProcessPoolExecutor

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(ROOT / "tests/cluster"), str(ROOT / "tests/drivers")]
from bolt import PULL, RUN, Bolt, framed  # noqa: E402
from harness import AUTH, Server, wait_for  # noqa: E402

NODES, CLIENTS, SECONDS = 1_500_000, 8, 4
READ = "MATCH (a:N {id: $id})-[:R]->(b) RETURN size(a.text) + size(b.text)"


def load(server):
    server.write("CREATE INDEX FOR (n:N) ON (n.id)")
    for change in (
        "CREATE (:N {id: i, text: $text + toString(i)})",
        "UNWIND [7919, 104729] AS k MATCH (a:N {id: i}), (b:N {id: i * k % $n}) CREATE (a)-[:R]->(b)",
    ):
        statement = f"UNWIND range(0, $n - 1) AS i CALL (i) {{ {change} }} IN TRANSACTIONS OF 4000 ROWS"
        server.write(statement, {"n": NODES, "text": "x" * 450})
    # Until the next checkpoint, within a minute, changed pages stay in the heap, also after a restart.
    metrics = f"http://{server.host}:{server.config['port']}/metrics"
    wait_for(lambda: b"\ngraft_pages_dirty_bytes 0\n" in urllib.request.urlopen(metrics).read(), "a checkpoint", 180, 1)


def heap_mb(server):
    return int(pathlib.Path(f"/proc/{server.process.pid}/status").read_text().split("RssAnon:")[1].split()[0]) >> 10


def timed(operation, pause=0.0):
    """Repeats the operation for SECONDS; returns the duration of each call."""
    took, end = [], time.monotonic() + SECONDS
    while (started := time.monotonic()) < end:
        operation()
        took.append(time.monotonic() - started)
        if pause:
            time.sleep(pause)
    return took


def read_disk(path):
    file, block, blocks = os.open(path, os.O_RDONLY | os.O_DIRECT), mmap.mmap(-1, 8192), path.stat().st_size // 8192
    return timed(lambda: os.preadv(file, [block], random.randrange(blocks) * 8192))


def query(address, statement, pause=0.0):
    """Neither encodes nor decodes: in Python that would take half of the processors from the server."""
    place = b"the id.."
    request = framed(RUN, statement, {"id": int.from_bytes(place)}, {"mode": "r"}) + framed(PULL, {"n": -1})

    def ask():
        bolt.socket.sendall(request.replace(place, random.randrange(NODES).to_bytes(len(place))))
        answer = b""
        while not (b"bookmark" in answer and answer.endswith(b"\0\0")):
            answer += (more := bolt.socket.recv(4096))
            assert more and b"Neo." not in answer, answer

    with Bolt(address, (5, 8), AUTH) as bolt:
        assert bolt.run(statement, {"id": 1})[0]
        bolt.socket.settimeout(None)
        return timed(ask, pause)


def disk_reads(path):
    device = path.stat().st_dev
    return int(pathlib.Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text().split()[0])


def measure(server, pages, pool, cgroup):
    possible = sum(map(len, pool.map(read_disk, [pages] * CLIENTS)))
    with open(pages) as file:
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    server.start()
    if cgroup:
        pathlib.Path(cgroup, "cgroup.procs").write_text(str(server.process.pid))
    server.wait_serving()
    before = disk_reads(pages)
    bystander = pool.submit(query, server.address, "RETURN 1", 0.005)
    took = sum(pool.map(query, [server.address] * CLIENTS, [READ] * CLIENTS), [])
    reads = disk_reads(pages) - before
    others = sorted(bystander.result())
    print(
        f"{cgroup or 'cold'}: {len(took) / SECONDS:.0f} answers/s, slowest {max(took) * 1000:.0f} ms, "
        f"{reads / SECONDS:.0f} disk reads/s ({reads / possible:.0%} of {possible / SECONDS:.0f}), "
        f"p99 of RETURN 1 {others[len(others) * 99 // 100] * 1000:.1f} ms, heap {heap_mb(server)} MB"
    )
    server.stop()


def main():
    with Server.standalone() as server, ProcessPoolExecutor(CLIENTS + 1) as pool:
        load(server.wait_serving())
        time.sleep(20)  # the allocator returns free memory gradually
        print(f"heap after loading: {heap_mb(server)} MB")
        server.stop(120)
        pages = next(server.directory.glob("data/store/*/pages.graft"))
        print(f"page file {pages.stat().st_size >> 20} MB")
        for cgroup in [None, *sys.argv[1:]]:
            measure(server, pages, pool, cgroup)


if __name__ == "__main__":
    main()
