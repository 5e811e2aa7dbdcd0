"""Jobs at times of day. The law: each time of a schedule runs once, whatever the clocks and the leaders do."""

import datetime
import os
import random
import time
import zoneinfo

import pytest
from harness import Cluster, wait_for
from kept import Graph, new_database
from test_undo_statement import SHIFTED_CLOCK, ServerWithClock

SEED = int(os.environ.get("GRAFT_SCHEDULE_SEED", "1"))
SCHEDULE = "CALL apoc.periodic.schedule($name, $body, $cron, {timezone: $zone})"
LIST = "CALL apoc.periodic.list() YIELD name, nextRun RETURN name, nextRun.epochSeconds"
RUNS = "MATCH (r:Run) RETURN r.job, count(*)"
MINUTE, HOUR, DAY = 60, 3600, 86400
# Each zone changes its clocks within a day after its moment.
CHANGES = [
    ("Europe/Oslo", "2031-03-29T12:00Z"),
    ("Europe/Oslo", "2031-10-25T12:00Z"),
    ("America/Santiago", "2031-09-06T12:00Z"),
    ("Australia/Lord_Howe", "2031-04-05T03:00Z"),
]


@pytest.fixture
def timed():
    if not SHIFTED_CLOCK.exists():
        pytest.skip("`make check` builds libshifted_clock.so")
    with ServerWithClock.standalone() as server, Graph(server.wait_serving()) as graph:
        yield server, graph


def set_clock(server, graph, seconds):
    server.let_pass((seconds - time.time()) / HOUR - server.hours)
    wait_for(lambda: abs(graph.value("RETURN datetime().epochSeconds") - seconds) < 20, "the clock is set")


def next_time(hour, minute, zone, after):
    """The first moment after `after` at which the clocks of a new day have reached the time."""
    rules = zoneinfo.ZoneInfo(zone)
    for days in range(-1, 3):
        day = datetime.datetime.fromtimestamp(after, rules).date() + datetime.timedelta(days)
        wanted = datetime.datetime.combine(day, datetime.time(hour, minute))
        moment = int(wanted.replace(tzinfo=rules).timestamp()) - 2 * HOUR
        while datetime.datetime.fromtimestamp(moment, rules).replace(tzinfo=None) < wanted:
            moment += MINUTE
        if moment > after:
            return moment
    raise AssertionError("no time follows")


@pytest.mark.parametrize(("zone", "moment"), CHANGES)
def test_each_time_runs_once_while_the_clocks_jump(timed, zone, moment):
    server, graph = timed
    draw = random.Random(f"{SEED} {zone} {moment}")
    now = int(datetime.datetime.fromisoformat(moment).timestamp()) + 30
    set_clock(server, graph, now)
    times = {
        f"{minute} {hour} * * *": (hour, minute) for hour in (0, 1, 2, 3, 23) for minute in (0, draw.randrange(60))
    }
    for cron in times:
        graph.plain(SCHEDULE, name=cron, body=f"CREATE (:Run {{job: '{cron}'}})", cron=cron, zone=zone)
    due = {cron: next_time(*times[cron], zone, now) for cron in times}
    runs = {}
    for step in [draw.randrange(9, 14) * HOUR, 70 * MINUTE, -2 * HOUR, 3 * HOUR, 3 * DAY]:
        now += step
        set_clock(server, graph, now)
        for cron in (cron for cron in times if due[cron] <= now):
            runs[cron] = runs.get(cron, 0) + 1
            due[cron] = next_time(*times[cron], zone, now)
        wait_for(lambda: dict(graph.plain(LIST)) == due, f"the next runs at {now} with the seed {SEED}", 20)
        assert dict(graph.plain(RUNS)) == runs, (SEED, now)


def test_a_job_that_is_declared_again_keeps_its_last_and_next_run(timed):
    server, graph = timed
    status = "CALL apoc.periodic.list() YIELD state, lastOutcome, lastRun, nextRun"
    status += " RETURN state, lastOutcome, lastRun.hour, toString(nextRun)"
    set_clock(server, graph, datetime.datetime.fromisoformat("2031-01-01T00:00Z").timestamp())
    graph.plain(SCHEDULE, name="j", body="RETURN 1 / 0", cron="0 2 * * *", zone="+01:00")
    assert graph.plain(status) == [["active", None, None, "2031-01-01T02:00:00+01:00"]]
    server.let_pass(1.5)
    wait_for(lambda: graph.plain(status) == [["failing", "failed", 2, "2031-01-02T02:00:00+01:00"]], "the run fails")
    server.let_pass(-1)
    graph.plain(SCHEDULE, name="j", body="RETURN 1", cron="0 2 * * *", zone="+01:00")
    assert graph.plain(status) == [["active", "failed", 2, "2031-01-02T02:00:00+01:00"]]
    server.let_pass(25)
    wait_for(lambda: graph.plain(status) == [["active", "succeeded", 2, "2031-01-03T02:00:00+01:00"]], "the next run")


@pytest.mark.parametrize(
    ("cron", "config", "words"),
    [
        ("0 2 * *", {}, "Give the minute, hour"),
        ("61 2 * * *", {}, "cannot be used"),
        ("0 2 30 2 *", {}, "no date matches"),
        ("", {}, "cannot be used"),
        ("0 2 * * \u00e9", {}, "cannot be used"),
        ("1," * 600 + "1 * * * *", {}, "at most 1000 bytes"),
        ("0 2 * * *", {"timezone": "Europe/Olso"}, "Invalid time zone"),
        ("0 2 * * *", {"timeZone": "Europe/Oslo"}, "no option `timeZone`"),
    ],
    ids=lambda value: str(value)[:20],
)
def test_a_wrong_schedule_is_refused(shared_server, cron, config, words):
    with Graph(shared_server) as graph:
        with graph.refused("", words):
            graph.plain("CALL apoc.periodic.schedule('j', 'RETURN 1', $cron, $config)", cron=cron, config=config)
        assert graph.plain("CALL apoc.periodic.list()") == []


def test_long_jobs_of_some_tenants_shut_out_no_other(shared_server):
    endless = "UNWIND range(1, 1000000) AS i CALL apoc.util.sleep(50) RETURN count(*)"
    with Graph(shared_server) as connection:
        tenants = [new_database(connection) for _ in range(13)]
        for tenant in tenants[:-1]:
            tenant.plain("CALL apoc.periodic.submit('long', $body)", body=endless)
        running = "SHOW TRANSACTIONS YIELD currentQuery WHERE currentQuery = $body RETURN count(*)"
        wait_for(lambda: connection.value(running, body=endless) == 12, "all long jobs run")
        tenants[-1].plain("CALL apoc.periodic.submit('short', 'CREATE ()')")
        wait_for(lambda: tenants[-1].nodes() == 1, "the short job runs")
        for tenant in tenants:
            tenant.admin("DROP DATABASE DB")


@pytest.mark.parametrize("is_changed", [False, True])
def test_a_job_that_is_declared_again_during_its_run_repeats_no_batch(timed, is_changed):
    server, graph = timed
    body = "MATCH (a:Account) CALL (a) { CALL apoc.util.sleep(100) SET a.n = a.n + 1 } IN TRANSACTIONS OF 1 ROW"
    declare = "CALL apoc.periodic.schedule('j', $body, '0 2 * * *', {commitBatches: true})"
    graph.plain("UNWIND range(1, 10) AS i CREATE (:Account {n: 0})")
    graph.plain(declare, body=body)
    server.let_pass(24)
    wait_for(lambda: graph.value("MATCH (a:Account) RETURN sum(a.n)") > 0, "the run begins")
    graph.plain(declare, body=body + " " * is_changed)
    outcome = wait_for(lambda: graph.value("CALL apoc.periodic.list() YIELD lastOutcome"), "the run ends")
    assert graph.value("MATCH (a:Account) RETURN max(a.n)") == 1
    assert is_changed or (outcome, graph.value("MATCH (a:Account) RETURN min(a.n)")) == ("succeeded", 1)


def test_busy_jobs_of_the_same_database_shut_out_no_schedule(shared_server):
    with Graph(shared_server) as connection:
        graph = new_database(connection, "OPTIONS {maxConcurrentTransactions: 2}")  # which leaves one place for jobs
        for name in "ab":
            graph.plain("CALL apoc.periodic.repeat($name, 'CALL apoc.util.sleep(1200)', 1)", name=name)
        graph.plain(SCHEDULE, name="j", body="CREATE ()", cron="* * * * * *", zone="UTC")
        wait_for(lambda: graph.nodes() > 0, "the scheduled job runs")
        graph.admin("DROP DATABASE DB")


def test_no_time_runs_twice_across_a_failover(tmp_path):
    # The job notes the time that it is run for.
    note = "CALL apoc.periodic.list() YIELD nextRun CREATE (:Run {time: nextRun.epochSeconds})"
    with Cluster(tmp_path) as cluster:
        with Graph(cluster.leader()) as graph:
            graph.plain(SCHEDULE, name="j", body=note, cron="* * * * * *", zone="UTC")
            wait_for(lambda: graph.nodes() >= 1, "a run")
        cluster.leader().kill()
        with Graph(cluster.leader()) as graph:
            before = graph.nodes()
            wait_for(lambda: graph.nodes() >= before + 2, "runs on the next leader")
            times = graph.column("MATCH (r:Run) RETURN r.time")
            assert len(times) == len(set(times))
