#!/usr/bin/env python3
"""tests/tck/run.py [PATTERN]: runs the openCypher TCK over Bolt against a server of its own.

GRAFT_TCK names the kit's folder, which has features/ and graphs/; tests/README.md says where to get it. PATTERN chooses
scenarios by file and title.
"""

import collections
import datetime
import os
import pathlib
import re
import sys
import zoneinfo

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path += [str(TESTS / "cluster"), str(TESTS / "drivers")]
from features import read_scenarios
from harness import AUTH, Server
from steps import Mismatch, ScenarioRun, connect, defines_procedure


def reason_to_skip(scenario):
    """The time zone database can be built with or without the early history of Stockholm, which is else Berlin's."""
    expected = "1818-07-21T21:40:32.142+00:53:28"
    if not any(f"{expected}[Europe/Stockholm]" in cell for s in scenario.steps for row in s.table for cell in row):
        return None
    moment = datetime.datetime.fromisoformat(expected)
    if moment.astimezone(zoneinfo.ZoneInfo("Europe/Stockholm")).utcoffset() == moment.utcoffset():
        return None
    return "this machine's time zone database has another offset for Stockholm in 1818"


def run_kit(server, kit, pattern=""):
    """Yields (outcome, scenario's name, reason)."""
    with connect(server.address, AUTH) as bolt:
        # A procedure cannot be removed, so the scenarios that expect there to be none come first.
        for scenario in sorted(read_scenarios(kit / "features"), key=defines_procedure):
            if not re.search(pattern, scenario.name):
                continue
            if reason := reason_to_skip(scenario):
                yield "skipped", scenario.name, reason
                continue
            try:
                ScenarioRun(bolt, kit / "graphs").run(scenario)
                yield "passed", scenario.name, ""
            except (Mismatch, ValueError) as error:
                yield "failed", scenario.name, str(error)
            except (AssertionError, OSError) as error:  # the connection is lost
                yield "failed", scenario.name, f"{error}; the other scenarios were not run\n{server.console()[-4000:]}"
                return


def main(pattern=""):
    if not os.environ.get("GRAFT_TCK"):
        print("1 skipped: GRAFT_TCK does not name the folder of the openCypher TCK; see tests/README.md")
        return 1 if os.environ.get("GRAFT_NO_SKIPS") else 0
    kit, counts = pathlib.Path(os.environ["GRAFT_TCK"]), collections.Counter()
    spill_rows = int(os.environ.get("GRAFT_SPILL_ROWS", "0"))
    with Server.standalone(test_procedures=True, test_spill_rows=spill_rows) as server:
        for outcome, name, reason in run_kit(server.wait_serving(), kit, pattern):
            counts[outcome] += 1
            if reason:
                print(f"{outcome}: {name}\n    {reason}")
    if not counts:
        print(f"no scenario was found in {kit / 'features'}: check GRAFT_TCK{' and the pattern' if pattern else ''}")
        return 1
    print(", ".join(f"{counts[outcome]} {outcome}" for outcome in ("passed", "failed", "skipped")))
    return 1 if counts["failed"] else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:2]))
