"""The law of import: the graph is true and complete, or nothing is stored. Once the links are declared, the import succeeds.

A command that the importer prints for pasting must not make a false link either. In a folder, a column may stay unlinked
until it is declared. After --merge, the graph is that of the new files.
GRAFT_IMPORT_ROUNDS=N runs N seeds, and GRAFT_IMPORT_SEED says where they begin.
"""

import collections
import os
import random
import re
import shlex
import shutil
import subprocess

import pytest
from import_schemas import change_foreign_keys, random_schema, random_schema_with_decoys, random_schema_without_headers
from transfer import AUTH, BUILD, serving

FIRST_SEED = int(os.environ.get("GRAFT_IMPORT_SEED", "0"))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("GRAFT_IMPORT_ROUNDS", "32")))


def nodes(tables):
    return " ".join(f"--nodes {table.label}={table.file}" + " --no-header" * (not table.has_header) for table in tables)


def briefly(draw, link, may_omit_labels=False):
    """Says nothing false, but as little as users do."""
    labels = "".join(f":{end.table.label}" for end in link.ends) * (not may_omit_labels or draw.random() < 0.4)
    return f"--relationships {link.type}{labels}={link.table.file}"


def stem(table):
    return table.file.removeprefix("f/").removesuffix(".csv")


def link_option(link, end, name):
    return f"--link {name(link.table)}.{end.column}={name(end.table)}.{end.key}"


def declared(draw, links, has_own_nodes):
    options = ["--skip-dangling"] * any(link.dangles() for link in links)
    for link in links:
        if has_own_nodes and not link.is_join() and draw.random() < 0.5:
            options.append(link_option(link, link.ends[1], lambda table: table.label))
            continue
        ends = ":".join(f"{end.table.label}.{end.key}" for end in link.ends)
        columns = ",".join(end.column for end in link.ends) if link.table.has_header else "id,column2"
        options.append(f"--relationships {link.type}:{ends}={link.table.file} --ends {columns}")
    return " ".join(options)


# Each route returns its steps: the brief command, the one that declares everything, and the links that it brings.


def as_files(draw, schema):
    brief = " ".join(briefly(draw, link) for link in schema.links)
    start = nodes(schema.tables)
    return [(f"{start} {brief}", f"{start} {declared(draw, schema.links, True)}", schema.links)]


def in_steps(draw, schema):
    """A link comes with the nodes of its table, where users often omit the labels, or in a later command."""
    steps, later = [], []
    for table in schema.tables:
        own = [link for link in schema.links if link.ends[0].table is table]
        now = own[:1] if draw.random() < 0.6 else []
        brief = ""
        for link in now:
            has_ends = link.table.has_header and draw.random() < 0.4
            brief = briefly(draw, link, has_ends or link.ends[1].table is table)
            brief += f" --ends {link.ends[0].column},{link.ends[1].column}" * has_ends
        steps.append((f"{nodes([table])} {brief}", f"{nodes([table])} {declared(draw, now, True)}", now))
        header = " --no-header" * (not table.has_header)
        later += [
            (briefly(draw, link) + header, declared(draw, [link], False) + header, [link])
            for link in own
            if link not in now
        ]
    return steps + later


def graph_of_names(driver):
    """The node of a join table's row counts as a relationship. Such a table does not tell the direction."""
    name = "coalesce({0}.name, {0}.column3)".format
    names = driver.execute_query(f"MATCH (n) WHERE {name('n')} IS NOT NULL RETURN {name('n')}").records
    pairs = driver.execute_query(f"MATCH (a)-->(b) RETURN {name('a')}, {name('b')}").records
    return sorted(name for (name,) in names), collections.Counter(map(tuple, pairs))


class Trial:
    def __init__(self, schema, directory, server, driver, is_online):
        self.schema, self.directory, self.driver, self.is_online = schema, directory, driver, is_online
        self.server, self.log = server, []
        self.target = f"--online --uri {server.bolt_uri}" if is_online else "--to data"
        server.write("CALL db.dropDB()")
        (directory / "f").mkdir()
        for name, text in schema.files().items():
            (directory / name).write_text(text)

    def stored(self):
        if not self.is_online:
            return list(self.directory.glob("data/*"))
        counts = self.driver.execute_query("RETURN COUNT { () }, COUNT { ()-->() }").records
        return counts, self.driver.execute_query("SHOW CONSTRAINTS YIELD name").records

    def graph(self):
        if self.is_online:
            return graph_of_names(self.driver)
        with serving(self.directory) as server, server.driver() as driver:
            return graph_of_names(driver)

    def empty(self):
        self.server.write("CALL db.dropDB()")
        shutil.rmtree(self.directory / "data", ignore_errors=True)

    def run(self, arguments):
        """Returns whether the import has succeeded, and the command that it offers for pasting."""
        before = self.stored()
        done = subprocess.run(
            [BUILD / "bin/lgraph_import", *shlex.split(arguments)],
            cwd=self.directory,
            capture_output=True,
            text=True,
            check=False,
            env={**os.environ, "GRAFT_PASSWORD": AUTH[1]},
        )
        self.log.append(f"$ lgraph_import {arguments}\n{done.stdout}{done.stderr}")
        assert done.returncode in (0, 1)
        assert done.returncode == 0 or self.stored() == before, "a refused import has stored something"
        offers = re.findall(r"(?m)^  lgraph_import (.*)", done.stdout + done.stderr)
        return done.returncode == 0, offers[0] if offers else None

    def refuse_bad_row(self, arguments, table):
        (self.directory / table.file).write_text(f"{table.text()}999\n")
        assert not self.run(arguments)[0], "a bad row was accepted"
        (self.directory / table.file).write_text(table.text())


@pytest.fixture(scope="module")
def driver(online_server):
    with online_server.driver(notifications_min_severity="OFF") as one:
        yield one


@pytest.fixture
def start(online_server, driver, tmp_path):
    trials = []

    def start_trial(schema, is_online):
        trials.append(Trial(schema, tmp_path, online_server, driver, is_online))
        return trials[0]

    yield start_trial
    print(*(f"{name}:\n{text}" for name, text in trials[0].schema.files().items()), *trials[0].log, sep="\n")


def cases_of(seed):
    yield seed, random_schema, (in_steps, as_files)[seed % 2]
    yield seed, random_schema_with_decoys, in_steps
    if seed % 8 == 0:
        yield seed, random_schema_without_headers, in_steps


@pytest.mark.parametrize("seed, generator, route", [case for seed in SEEDS for case in cases_of(seed)])
def test_the_true_graph_or_nothing(start, seed, generator, route):
    draw = random.Random(seed)
    schema = generator(draw)
    trial = start(schema, route is in_steps or draw.random() < 0.8)  # an offline import needs a server of its own
    for brief, full, links in route(draw, schema):
        brief, full = f"{trial.target} {brief}", f"{trial.target} {full}"
        if links and draw.random() < 0.2:
            trial.refuse_bad_row(full, draw.choice(links).table)
        dangles = any(link.dangles() for link in links)
        if links and not dangles and draw.random() < 0.25:
            brief += " --create-nodes"  # no end is unknown, so this must change nothing
        has_succeeded, offer = trial.run(brief)
        assert not (has_succeeded and dangles), "a dangling reference was dropped"
        if not has_succeeded:
            assert trial.run(offer + " --skip-dangling" * dangles if offer else full)[0], "declared links were refused"
    names, pairs = schema.graph()
    assert trial.graph() == (names, collections.Counter(pairs)), "the graph is wrong"


@pytest.mark.parametrize("seed", SEEDS)
def test_a_folder_has_no_false_link(start, seed):
    draw = random.Random(seed)
    schema = random_schema(draw)
    trial = start(schema, draw.random() < 0.9)

    def links_by_row():
        """A join table's row is a node until both of its ends are linked, and its columns' order is the direction."""
        names, pairs = trial.graph()
        assert names == schema.graph()[0], "a row is missing"
        return collections.Counter(frozenset(pair) for pair in pairs.elements() if None not in pair)

    truth = collections.Counter(map(frozenset, schema.graph()[1]))
    command = f"{trial.target} --from f"
    dangling = " --skip-dangling" * any(link.dangles() for link in schema.links)
    if draw.random() < 0.2:
        trial.refuse_bad_row(command, draw.choice(schema.tables))
    if trial.run(command + draw.choice(["", " --accept-proposals"]))[0]:
        assert links_by_row() <= truth, "a link is false"
    else:
        assert dangling, "a folder was refused"
    trial.empty()
    ends = [(link, end) for link in schema.links for end in link.ends[not link.is_join() :]]
    assert trial.run(" ".join([command + dangling, *(link_option(link, end, stem) for link, end in ends)]))[0]
    assert links_by_row() == truth, "the graph is wrong"


@pytest.mark.parametrize("seed", SEEDS)
def test_a_merge_gives_the_graph_of_the_new_files(start, seed):
    draw = random.Random(seed)
    schema = random_schema(draw)
    schema.links = [link for link in schema.links if not link.is_join()]  # their repeated rows would have no key
    trial = start(schema, True)
    is_folder = draw.random() < 0.5
    name = stem if is_folder else lambda table: table.label
    options = [trial.target, "--merge", "--from f" if is_folder else nodes(schema.tables)]
    options += [f"--key {name(table)}.{table.id}" for table in schema.tables]
    options += [link_option(link, link.ends[1], name) for link in schema.links]
    for _ in range(3):
        for path, text in schema.files().items():
            (trial.directory / path).write_text(text)
        if any(link.dangles() for link in schema.links):
            assert not trial.run(" ".join(options))[0], "a dangling reference was dropped"
        assert trial.run(" ".join([*options, "--skip-dangling"]))[0]
        names, pairs = schema.graph()
        assert trial.graph() == (names, collections.Counter(pairs)), "the graph is wrong"
        change_foreign_keys(draw, schema)
