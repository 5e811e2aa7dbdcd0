"""lgraph_import from SQLite and PostgreSQL beside the same graph from Parquet files: orders with three foreign keys.

.venv/bin/python bench/import_sql.py [--rows N] [--rounds N]

The baseline has a Parquet file for each label and each type. PostgreSQL's own CPU time is shown separately.
"""

import argparse
import contextlib
import os
import pathlib
import re
import shutil
import sqlite3
import statistics
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ProcessPoolExecutor

sys.path[:0] = [str(pathlib.Path(__file__).resolve().parents[1] / "tests" / suite) for suite in ("cluster", "tools")]
from harness import BUILD, wait_for
from postgres import PROGRAMS, Postgres, running_postgres

ORDERS_FOR_EACH = {"customer": 10, "product": 100, "clerk": 1000}


def script(rows: int, for_sqlite: bool) -> str:
    def fill(table: str, count: int, values: str) -> str:
        numbers = f"WITH RECURSIVE c(i) AS (SELECT CAST(1 AS bigint) UNION ALL SELECT i + 1 FROM c WHERE i < {count})"
        return f"{numbers} INSERT INTO {table} SELECT i, {values} FROM c;"

    sql = columns = keys = later = ""
    for table, share in ORDERS_FOR_EACH.items():
        count = max(1, rows // share)
        sql += f"CREATE TABLE {table} (id integer PRIMARY KEY, name text);" + fill(table, count, f"'{table} ' || i")
        columns += f"{table}_id integer {f'REFERENCES {table}' if for_sqlite else ''}, "
        keys += f"1 + i * 2654435761 % 4294967291 % {count}, "
        later += "" if for_sqlite else f"ALTER TABLE orders ADD FOREIGN KEY ({table}_id) REFERENCES {table} NOT VALID;"
    placed = (
        "datetime(1700000000 + i, 'unixepoch')" if for_sqlite else "to_timestamp(1700000000 + i) AT TIME ZONE 'UTC'"
    )
    sql += f"CREATE TABLE orders (id integer PRIMARY KEY, {columns} total numeric(9, 2), placed timestamp, note text);"
    return sql + fill("orders", rows, f"{keys} i % 10000 / 100.0, {placed}, 'note ' || (i % 5000)") + later


def write_files(directory: pathlib.Path, rows: int) -> None:
    import pyarrow as pa
    import pyarrow.parquet as pq

    (directory / "tables").mkdir()
    with contextlib.closing(sqlite3.connect(directory / "shop.sqlite")) as connection:
        connection.executescript(script(rows, for_sqlite=True))

        def write(path: str, select: str) -> None:
            types = {"name": pa.string(), "note": pa.string(), "total": pa.float64(), "placed": pa.timestamp("us")}
            cursor = connection.execute(select)
            schema = pa.schema([(name, types.get(name, pa.int64())) for name, *_ in cursor.description])
            with pq.ParquetWriter(directory / path, schema) as writer:
                while batch := cursor.fetchmany(100_000):
                    writer.write_table(
                        pa.table([pa.array(column) for column in zip(*batch, strict=True)], names=schema.names).cast(
                            schema
                        )
                    )

        write("tables/orders.parquet", "SELECT * FROM orders")
        for table in ORDERS_FOR_EACH:
            write(f"tables/{table}.parquet", f"SELECT * FROM {table}")
            write(f"to_{table}.parquet", f"SELECT id AS source, {table}_id AS target FROM orders")


def server_cpu_seconds(server: Postgres | None) -> float:
    """The CPU time of the server's sessions that have ended."""
    if server is None:
        return 0
    wait_for(lambda: server.run("SELECT count(*) FROM pg_stat_activity WHERE client_port > 0") == "1\n", "idle")
    fields = pathlib.Path(f"/proc/{server.pid}/stat").read_text().split()
    return (int(fields[15]) + int(fields[16])) / os.sysconf("SC_CLK_TCK")


def measure(arguments: list[str], directory: pathlib.Path, rows: int, server: Postgres | None) -> list[float]:
    shutil.rmtree(directory / "data", ignore_errors=True)
    server_before, begun = server_cpu_seconds(server), time.monotonic()
    with (directory / "output").open("w") as output:
        process = subprocess.Popen(
            [BUILD / "bin/lgraph_import", "--to", "data", *arguments], cwd=directory, stdout=output
        )
        _, status, use = os.wait4(process.pid, 0)
    wall = time.monotonic() - begun
    assert status == 0 and re.search(f"Imported .* and {3 * rows:,} relationships", (directory / "output").read_text())
    return [wall, use.ru_utime + use.ru_stime, use.ru_maxrss * 1024 / 1e6, server_cpu_seconds(server) - server_before]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--rows", type=int, default=10_000_000, help="orders; the other tables add 11 %%")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    parquet = ["--nodes", *(f"{table}=tables/{table}.parquet" for table in [*ORDERS_FOR_EACH, "orders"])]
    parquet += ["--relationships", *(f"{table.upper()}:orders:{table}=to_{table}.parquet" for table in ORDERS_FOR_EACH)]
    commands = {"Parquet": parquet, "Parquet folder": ["--from", "tables"], "SQLite": ["--from", "shop.sqlite"]}
    with contextlib.ExitStack() as stack:
        directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="graft-import-")))
        with ProcessPoolExecutor(1) as apart:  # children would inherit this process's peak memory
            apart.submit(write_files, directory, options.rows).result()
        servers = {}
        if PROGRAMS is None:
            print("PostgreSQL is not installed, and is left out.")
        else:
            server = servers["PostgreSQL"] = stack.enter_context(running_postgres())
            commands["PostgreSQL"] = [
                "--from",
                server.replace(script(options.rows, for_sqlite=False) + "VACUUM ANALYZE"),
            ]
        rounds = [
            [measure(command, directory, options.rows, servers.get(name)) for name, command in commands.items()]
            for _ in range(options.rounds)
        ]
    medians = [[statistics.median(column) for column in zip(*runs, strict=True)] for runs in zip(*rounds, strict=True)]
    titles = ["wall s", "CPU s", "memory MB", "server CPU s", "CPU ratio", "memory ratio"]
    print(f"{'median':16}" + "".join(f"{title:>14}" for title in titles))
    for name, row in zip(commands, medians, strict=True):
        print(f"{name:16}" + "".join(f"{n:14.2f}" for n in [*row, row[1] / medians[0][1], row[2] / medians[0][2]]))


if __name__ == "__main__":
    main()
