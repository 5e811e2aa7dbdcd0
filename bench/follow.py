"""lgraph_import --follow: its CPU time beside PostgreSQL's own subscriber, its lag, and its memory.

.venv/bin/python bench/follow.py [--orders N] [--seconds N] [--rows N] [--writer]

An order is a transaction that inserts three rows and updates one. The subscriber runs without fsync.
"""

import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / "tests" / suite) for suite in ("cluster", "tools")]
from following import MARK_TABLE, Follower
from harness import Server, wait_for
from postgres import PROGRAMS, Postgres, running_postgres

SCHEMA = """
CREATE TABLE customers (id int PRIMARY KEY, spent int, seen float8);
CREATE TABLE products (id int PRIMARY KEY, name text);
CREATE TABLE orders (id serial PRIMARY KEY, customer_id int REFERENCES customers, placed timestamptz, note text);
CREATE TABLE items (order_id int REFERENCES orders, product_id int REFERENCES products, quantity int,
                    PRIMARY KEY (order_id, product_id));
CREATE INDEX ON orders (customer_id);
INSERT INTO customers SELECT i, 0, 0 FROM generate_series(0, 999) i;
INSERT INTO products SELECT i, 'product ' || i FROM generate_series(0, 1000) i;
CREATE PROCEDURE place(count int) LANGUAGE plpgsql AS $$ DECLARE n int; BEGIN FOR i IN 1..count LOOP
  n := nextval('orders_id_seq');
  INSERT INTO orders VALUES (n, n % 1000, now(), 'order ' || n);
  INSERT INTO items VALUES (n, n * 7 % 1000, 1), (n, n * 7 % 1000 + 1, 2);
  UPDATE customers SET spent = spent + 3, seen = extract(epoch FROM clock_timestamp()) WHERE id = n % 1000;
  COMMIT;
END LOOP; END $$;
"""


def cpu_seconds(pid: int) -> float:
    """Includes the living children, because a server may run under its supervisor."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, check=False).stdout.split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK") + sum(cpu_seconds(int(c)) for c in children)


def subscriber_seconds(source: Postgres, orders: int) -> float:
    """Writes the backlog, and returns the CPU time of the subscriber's apply worker."""
    with running_postgres() as subscriber:
        source.run("CREATE PUBLICATION own FOR TABLE customers, products, orders, items")
        subscriber.run(
            f"{SCHEMA} CREATE SUBSCRIPTION own CONNECTION '{source.uri()}' PUBLICATION own WITH (enabled = false, copy_data = false)"
        )
        source.run(f"CALL place({orders})")
        subscriber.run("ALTER SUBSCRIPTION own ENABLE")
        wait_for(
            lambda: subscriber.run(f"SELECT 1 FROM orders WHERE id = {orders}"), "the subscriber is done", 120, 0.5
        )
        seconds = cpu_seconds(int(subscriber.run("SELECT pid FROM pg_stat_subscription")))
        subscriber.run("DROP SUBSCRIPTION own")
    return seconds


def measure_backlog(follower: Follower, server: Server, orders: int) -> None:
    follower.stop()
    baseline = subscriber_seconds(follower.postgres, orders)
    before = cpu_seconds(server.process.pid)
    follower.start().catch_up()
    of_server, of_program = cpu_seconds(server.process.pid) - before, cpu_seconds(follower.process.pid)
    assert follower.values("MATCH (:customers)<--(:orders)-->(:products) RETURN count(*)") == [2 * orders]
    assert "Comparing" not in follower.output()
    print(
        f"CPU seconds for {orders:,} orders: server {of_server:.2f}, program {of_program:.2f}, subscriber {baseline:.2f}"
    )
    print(f"ratio: {(of_server + of_program) / baseline:.2f} (target 1.25)")


def measure_lag(follower: Follower, seconds: int) -> None:
    """The lag is the age of the newest transaction that a reader of the graph sees."""
    script = follower.folder / "order.sql"
    script.write_text("CALL place(1)")
    command = [f"{PROGRAMS}/pgbench", "-n", "-R1000", f"-T{seconds}", f"-f{script}", follower.source]
    lags, begun = [], time.time()
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as load:
        while load.poll() is None:
            (seen,) = follower.values("MATCH (c:customers) RETURN max(c.seen)")
            lags.append(time.time() - max(seen, begun))
            time.sleep(0.047)  # an odd interval keeps the samples out of step with the follower's batches
        rate = float(load.communicate()[0].split("tps = ")[1].split()[0])
    print(f"median lag at {rate:,.0f} transactions a second: {1000 * statistics.median(lags):.0f} ms (target 100)")


def measure_memory(follower: Follower, rows: int, with_writer: bool) -> None:
    follower.postgres.run(
        f"INSERT INTO orders SELECT -i, i % 1000, now(), md5(i::text) FROM generate_series(1, {rows}) i"
    )
    begun = time.monotonic()
    with ThreadPoolExecutor(1) as pool:
        applied = pool.submit(follower.catch_up, seconds=180)
        while with_writer and not applied.done():
            follower.query("MATCH (p:products {id: 1}) SET p.own = rand()")
            time.sleep(0.5)  # the writer stands for light traffic
        applied.result()
    seconds = time.monotonic() - begun
    assert follower.values("MATCH (o:orders)-->(:customers) WHERE o.id < 0 RETURN count(*)") == [rows]
    peak_kb = int(pathlib.Path(f"/proc/{follower.process.pid}/status").read_text().split("VmHWM:")[1].split()[0])
    print(f"one transaction of {rows:,} rows: {seconds:.1f} s, {peak_kb * 1024 / 1e6:.0f} MB (target 300)")


def measure_small_changes(follower: Follower, server: Server) -> None:
    follower.catch_up("""CREATE TABLE drafts (id int PRIMARY KEY);
                         CREATE TABLE pairs (a int REFERENCES orders, b int REFERENCES orders, PRIMARY KEY (a, b))""")
    pids = (server.process.pid, follower.process.pid, follower.postgres.pid)
    follower.catch_up()
    # Other nodes have a property "spent", so the program must look for the users' values of that name.
    for change in (
        "TRUNCATE drafts",
        "TRUNCATE pairs",
        "ALTER TABLE orders ADD x int",
        "ALTER TABLE orders ADD spent int",
    ):
        before, begun = sum(map(cpu_seconds, pids)), time.monotonic()
        follower.catch_up(change)
        lag = time.monotonic() - begun
        print(f"{change}: {sum(map(cpu_seconds, pids)) - before:.2f} CPU s (target 0.1), lag {lag:.2f} s (target 1)")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--orders", type=int, default=40_000, help="in the backlog")
    parser.add_argument("--seconds", type=int, default=10, help="of steady load")
    parser.add_argument("--rows", type=int, default=1_000_000, help="in the large transaction")
    parser.add_argument("--writer", action="store_true", help="a client writes to the graph during that transaction")
    options = parser.parse_args()
    with (
        tempfile.TemporaryDirectory(prefix="graft-follow-") as folder,
        running_postgres(wal_level="logical") as source,
        Server.standalone(folder) as server,
        server.wait_serving(60).driver(notifications_min_severity="OFF") as driver,
        Follower(source, server.bolt_uri, driver, pathlib.Path(folder)) as follower,
    ):
        source.run(MARK_TABLE + SCHEMA)
        follower.start().catch_up()
        measure_backlog(follower, server, options.orders)
        measure_lag(follower, options.seconds)
        measure_memory(follower, options.rows, options.writer)
        measure_small_changes(follower, server)


if __name__ == "__main__":
    main()
