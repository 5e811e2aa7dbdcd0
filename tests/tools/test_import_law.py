"""The law of import: the importer builds the true graph, or stops and stores nothing.

Refusing is no way to pass. An import with one reading has to succeed, and the advice of a refusal has to lead to the true
graph. GRAFT_IMPORT_ROUNDS=N runs N seeds, and GRAFT_IMPORT_SEED says where they begin.
"""

import collections
import dataclasses
import json
import os
import random
import re
import subprocess

import pytest
from import_schemas import Link, Table, random_schema, random_schema_with_decoys, random_schema_without_headers
from transfer import AUTH, BUILD, serving

FIRST_SEED = int(os.environ.get("GRAFT_IMPORT_SEED", "0"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("GRAFT_IMPORT_ROUNDS", "32")))
MOST_REFUSALS = 8  # each end of each link may need advice


@dataclasses.dataclass
class Relationships:
    """One --relationships with its --ends."""

    link: Link
    labels: list[str]  # none, or LABEL[.KEY] for the start and the end
    has_ends: bool = False

    def arguments(self):
        columns = ",".join(end.column for end in self.link.ends)
        option = f"--relationships {':'.join([self.link.type, *self.labels])}={self.link.table.file}"
        return option + f" --ends {columns}" * self.has_ends

    def has_one_reading(self, stored):
        link = self.link
        if link.has_two_readings(stored) or (not self.labels and link.ends[0].table is not link.ends[1].table):
            return False
        # A name such as parent_id or main_book_id does not rule out the other numbers in a table's rows.
        is_plain = link.ends[1].column.startswith((link.ends[1].table.noun, "shop_", "legacy_"))
        return link.is_join() or self.has_ends or is_plain or len(link.table.rows[0]) == 3

    def is_true(self, labels):
        """A key that finds the same nodes as the true one is as good."""

        def fits(text, end, placeholder):
            label, _, key = text.partition(".")
            if label != end.table.label or not key:
                return text in (end.table.label, placeholder)
            other = dataclasses.replace(end, key=key)
            return key in end.table.rows[0] and all(other.node(row) == end.node(row) for row in self.link.table.rows)

        return all(map(fits, labels, self.link.ends, ("START_LABEL", "END_LABEL")))


@dataclasses.dataclass
class Command:
    nodes: list[Table] = dataclasses.field(default_factory=list)
    relationships: list[Relationships] = dataclasses.field(default_factory=list)
    options: str = ""

    def arguments(self):
        parts = [f"--nodes {table.label}={table.file}" for table in self.nodes]
        return " ".join([*parts, *(option.arguments() for option in self.relationships), self.options])


def true_mapping(schema):
    def name(table):
        return table.file.removeprefix("f/").removesuffix(".csv")

    def reference(end):
        return {"columns": [end.column], "references": name(end.table), "key": [end.key]}

    mapping = collections.defaultdict(list)
    mapping["nodes"] = [{"table": name(table), "label": table.label, "key": [table.id]} for table in schema.tables]
    for link in schema.links:
        entry, (start, end) = {"table": name(link.table), "type": link.type}, map(reference, link.ends)
        if link.is_join():
            mapping["join_tables"].append(entry | {"start": start, "end": end})
        else:
            mapping["foreign_keys"].append(entry | end)
    return json.dumps(mapping)


def labelled(draw, link):
    labels = [f"{end.table.label}.{end.key}" if draw.random() < 0.1 else end.table.label for end in link.ends]
    return Relationships(link, labels)


def as_folder(draw, schema):
    return [Command(options="--from f")]


def as_files(draw, schema):
    return [Command(schema.tables, [labelled(draw, link) for link in schema.links])]


def in_steps(draw, schema):
    """A link comes with the nodes of its table, where users often omit the labels, or in a later command."""
    commands, later = [], []
    for table in schema.tables:
        commands.append(Command([table]))
        for link in (link for link in schema.links if link.ends[0].table is table):
            option = labelled(draw, link)
            option.has_ends = draw.random() < 0.3
            if commands[-1].relationships or draw.random() < 0.35:
                later.append(Command([], [option]))
                continue
            # Without labels and --ends, a table's reference to itself is the only reading.
            if draw.random() < 0.7 and (
                option.has_ends or link.ends[1].table is table or "parent_id" not in table.rows[0]
            ):
                option.labels = []
            commands[-1].relationships.append(option)
    return commands + later


def as_one_table(draw, schema):
    """The relationships come with the nodes, or in a later command."""
    (table,), (link,) = schema.tables, schema.links
    option = Relationships(link, [table.label] * 2, has_ends=not link.is_join())
    options = "" if table.has_header else "--no-header"
    if draw.random() < 0.5:
        return [Command([table], [option], options)]
    return [Command([table], [], options), Command([], [option], options)]


def graph_of_names(driver):
    name = "coalesce({0}.name, {0}.column3, 'a node without a row')".format
    nodes = driver.execute_query(f"MATCH (n) RETURN {name('n')}").records
    pairs = driver.execute_query(f"MATCH (a)-->(b) RETURN {name('a')}, {name('b')}").records
    return sorted(name for (name,) in nodes), sorted(map(tuple, pairs))


class Trial:
    """Imports one schema as a user would who knows its meaning, and who says no more than the messages ask for."""

    def __init__(self, draw, schema, directory, server, driver):
        self.draw, self.schema, self.directory, self.server, self.driver = draw, schema, directory, server, driver
        self.log, self.outcomes = [], collections.Counter()
        self.spoilt = None  # the table that has a bad row
        (directory / "f").mkdir()
        for name, text in schema.files().items():
            (directory / name).write_text(text)

    def stored(self, is_online):
        if not is_online:
            return list(self.directory.glob("data/*"))
        return graph_of_names(self.driver), self.driver.execute_query("SHOW CONSTRAINTS YIELD name").records

    def spoil(self, command):
        """Appends a row that is too short, or whose end does not exist."""
        joins = [option.link.table for option in command.relationships if option.link.is_join()]
        self.spoilt = self.draw.choice(joins or command.nodes or [link.table for link in self.schema.links])
        row = ",".join(["999"] * len(self.spoilt.rows[0])) if joins else "999"
        (self.directory / self.spoilt.file).write_text(f"{self.spoilt.text()}{row}\n")
        self.log.append(f"{self.spoilt.file} gets the row {row}")

    def run(self, command, is_online):
        target = f"--online --uri {self.server.bolt_uri}" if is_online else "--to data"
        stored = [table for table in self.schema.tables if table not in command.nodes]
        has_one_reading = all(option.has_one_reading(stored) for option in command.relationships)
        if "--from" in command.options:
            has_one_reading = not any(link.has_two_readings() for link in self.schema.links)
            # A column such as legacy_book_id with a gap could as well refer to its own table.
            has_one_reading &= all(
                row.get(t.alternate_key, 0) is not None for t in self.schema.tables for row in t.rows
            )
            # Of book_no and book_code, either could be the table's key.
            has_one_reading &= not any(t.id.endswith("_no") and t.alternate_key for t in self.schema.tables)
        if (command.nodes or "--from" in command.options) and self.draw.random() < 0.25:
            self.spoil(command)
        elif command.relationships and self.draw.random() < 0.25:
            command.options += " --create-nodes"  # no end is unknown, so this must change nothing
        before, kind = self.stored(is_online), "with a bad row" if self.spoilt else "without advice"
        for _ in range(MOST_REFUSALS):
            done = subprocess.run(
                [BUILD / "bin/lgraph_import", *f"{target} {command.arguments()}".split()],
                cwd=self.directory,
                capture_output=True,
                text=True,
                check=False,
                env={**os.environ, "GRAFT_PASSWORD": AUTH[1]},
            )
            self.log.append(f"$ lgraph_import {target} {command.arguments()}\n{done.stdout}{done.stderr}")
            if done.returncode == 0:
                assert not self.spoilt, "a bad row was accepted"
                self.outcomes[kind] += 1
                return
            assert done.returncode == 1
            assert self.stored(is_online) == before, "a refused import has stored something"
            message = done.stderr.partition("lgraph_import: ")[2]
            if self.spoilt and re.match(rf"{self.spoilt.file}:{self.spoilt.text().count(chr(10)) + 1}: ", message):
                (self.directory / self.spoilt.file).write_text(self.spoilt.text())
                self.spoilt = None
                continue
            assert not has_one_reading, "an import with one reading was refused"
            kind = "after advice"
            self.follow_advice(command, message)
        raise AssertionError("the advice leads nowhere")

    def follow_advice(self, command, message):
        if "--write-mapping" in message:
            (self.directory / "m.json").write_text(true_mapping(self.schema))
            command.options += " --mapping m.json"
            return
        for option in command.relationships:
            name = option.link.type + "|TYPE" * (not option.labels and message.startswith(option.link.table.file))
            offers = [text.split(":") for text in re.findall(rf"\b(?:{name}):(\S+:\S+)=", message)]
            for labels in filter(option.is_true, offers):
                ends = zip(labels, option.link.ends, strict=True)
                option.labels = [end.table.label if text.endswith("_LABEL") else text for text, end in ends]
                return
        of_file = [option for option in command.relationships if message.startswith(option.link.table.file)]
        if "--ends" in message and not all(option.has_ends for option in of_file):
            for option in command.relationships:  # one --ends would serve all files
                option.has_ends = True
        else:
            assert "--create-nodes" in message and "--create-nodes" not in command.options, "no advice fits the truth"
            command.options += " --create-nodes"


@pytest.fixture(scope="module")
def driver(online_server):
    with online_server.driver(notifications_min_severity="OFF") as one:
        yield one


@pytest.fixture(scope="module")
def outcomes():
    counts = collections.Counter()
    yield counts
    print(f"\nCommands that succeeded: {dict(counts)}")


def cases_of(seed):
    """Steps and decoys have the most variants, so they get each seed."""
    yield seed, random_schema, in_steps
    yield seed, random_schema, (as_folder, as_files)[seed % 2]
    yield seed, random_schema_with_decoys, as_one_table
    if seed % 8 == 0:
        yield seed, random_schema_without_headers, as_one_table


@pytest.mark.parametrize("seed, generator, route", [case for seed in SEEDS for case in cases_of(seed)])
def test_the_true_graph_or_nothing(online_server, driver, outcomes, tmp_path, seed, generator, route):
    schema = generator(random.Random(seed))
    draw = random.Random(f"{seed} {route.__name__}")
    trial = Trial(draw, schema, tmp_path, online_server, driver)
    is_online = route in (in_steps, as_one_table) or draw.random() < 0.75  # an offline import needs a server of its own
    online_server.write("CALL db.dropDB()")
    try:
        for command in route(draw, schema):
            trial.run(command, is_online)
        if is_online:
            assert graph_of_names(driver) == schema.graph(), "the graph is wrong"
        else:
            with serving(tmp_path) as server, server.driver() as own:
                assert graph_of_names(own) == schema.graph(), "the graph is wrong"
    except AssertionError:
        print(f"seed {seed}", *(f"{name}:\n{text}" for name, text in schema.files().items()), *trial.log, sep="\n")
        raise
    outcomes.update(trial.outcomes)
