"""The parts of a suite: files for the importers, a schema, and queries with their parameters."""

import dataclasses
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.csv
import pyarrow.parquet

DAY = 86_400_000  # milliseconds
type Array = np.ndarray
Parameters = dict[str, Any]


@dataclasses.dataclass
class Query:
    name: str
    text: str
    parameters: list[Parameters]  # one set for each call of a round
    writes: bool = False  # each set of parameters is used once
    before: str | None = None  # a statement that runs before each round, and is not measured
    spellings: dict[str, str] = dataclasses.field(default_factory=dict)  # for systems that need another text


class Workload:
    def __init__(self, folder: Path, temporal: bool = False) -> None:
        """With `temporal`, timestamps are imported as date-times instead of milliseconds."""
        self.folder, self.temporal = folder, temporal
        self.files: list[tuple[str, str, Path]] = []  # "nodes" or "relationships", the labels or type, the CSV file
        self.schema: list[str] = []
        self.views: list[str] = []  # for DuckDB
        self.queries: list[Query] = []
        self.counts = {"nodes": 0, "relationships": 0}

    def nodes(self, labels: str, ids: Array, **properties: Any) -> None:
        """The first label names the ID space."""
        self._write("nodes", labels, {f"id:ID({labels.split(':')[0]})": ids}, properties)

    def relationships(self, start: str, kind: str, end: str, starts: Array, ends: Array, **properties: Any) -> None:
        self._write("relationships", kind, {f":START_ID({start})": starts, f":END_ID({end})": ends}, properties)

    def table(self, table: str, /, **columns: Any) -> None:
        """Writes a relational table for DuckDB."""
        pyarrow.parquet.write_table(pa.table(columns), self.folder / f"{table}.parquet")

    def import_options(self) -> list[str]:
        return [
            "--delimiter=|",
            "--id-type=integer",
            *(f"--{entity}={name}={path}" for entity, name, path in self.files),
        ]

    def _write(self, entity: str, name: str, columns: dict[str, Array], properties: dict[str, Any]) -> None:
        for key, values in properties.items():
            values = np.asarray(values)
            kind = {"i": "long", "f": "double", "b": "boolean", "M": "datetime"}.get(values.dtype.kind, "string")
            if kind == "datetime" and self.temporal:
                values = np.datetime_as_string(values, timezone="UTC")
            elif kind == "datetime":
                kind, values = "long", values.astype(np.int64)
            columns[key if ":" in key else f"{key}:{kind}"] = values
        table, path = pa.table(columns), self.folder / f"{len(self.files)}-{name.replace(':', '-')}.csv"
        with open(path, "wb") as out:
            out.write("|".join(columns).encode() + b"\n")
            pyarrow.csv.write_csv(table, out, pyarrow.csv.WriteOptions(include_header=False, delimiter="|"))
        self.files.append((entity, name, path))
        self.counts[entity] += len(table)


def moments(milliseconds: Array) -> Array:
    return np.asarray(milliseconds).astype("datetime64[ms]")


def distinct_pairs(a: Array, b: Array) -> tuple[Array, Array]:
    both = np.unique(a.astype(np.int64) << 32 | b)
    return both >> 32, both & 0xFFFFFFFF


def repeated(counts: Array) -> Array:
    """Repeats each index i counts[i] times."""
    return np.repeat(np.arange(len(counts)), counts)


def weighted(rng: np.random.Generator, weights: Array, size: int) -> Array:
    return rng.choice(len(weights), size, p=weights / weights.sum())


def between(values: Array, low: float, high: float) -> Array:
    """The positions of the values between two quantiles."""
    return np.argsort(values, kind="stable")[int(low * len(values)) : int(high * len(values))]


class Lists:
    """A list of values for each owner."""

    def __init__(self, owners: Array, values: Array, count: int) -> None:
        self.values, self.sizes = values[np.argsort(owners, kind="stable")], np.bincount(owners, minlength=count)
        self.starts = np.cumsum(self.sizes) - self.sizes

    def draw(self, rng: np.random.Generator, owners: Array) -> Array:
        """Draws one value for each owner. An owner without values gets the first value of the next owner."""
        offsets = (rng.random(len(owners)) * self.sizes[owners]).astype(int)
        return self.values[(self.starts[owners] + offsets) % len(self.values)]
