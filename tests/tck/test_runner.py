"""The runner passes scenarios that are right, and fails each of them when one thing in it is made wrong."""

import pytest
import run
from harness import Server

RESULT = r'''
  Background:
    Given an empty graph
    And having executed:
      """
      CREATE (:A {n: 1})-[:T {w: 2.0}]->(:B)
      """

  Scenario Outline: a result
    And parameters are:
      | given | <value> |
    When executing query:
      """
      MATCH p = (:A)-->() UNWIND [1, 2] AS i RETURN i, p, $given AS v, date('2020-02-29') AS d ORDER BY i
      """
    Then the result should be, in order:
      | i | p                                 | v       | d            |
      | 1 | <(:A {n: 1})-[:T {w: 2.0}]->(:B)> | <value> | '2020-02-29' |
      | 2 | <(:A {n: 1})-[:T {w: 2.0}]->(:B)> | <value> | '2020-02-29' |
    And no side effects

    Examples:
      | value                      |
      | {k: [null, true, 'a\|\'']} |
      | NaN                        |
'''
UNORDERED = """
  Scenario: rows in any order
    Given any graph
    When executing query: UNWIND [[1, 2], [3], [3]] AS l RETURN l
    Then the result should be (ignoring element order for lists):
      | l      |
      | [3]    |
      | [2, 1] |
      | [3] |
"""
SIDE_EFFECTS = '''
  Scenario: side effects
    Given an empty graph
    And having executed:
      """
      CREATE (:A {n: 1})
      """
    When executing query: MATCH (a) SET a.n = 2 CREATE (a)-[:T]->(:A:B)
    Then the result should be empty
    And the side effects should be:
      | +nodes         | 1 |
      | +relationships | 1 |
      | +labels        | 1 |
      | +properties    | 1 |
      | -properties    | 1 |
'''
ERROR = """
  Scenario: an error
    Given any graph
    When executing query: RETURN nothing
    Then a SyntaxError should be raised at compile time: UndefinedVariable
"""

# Each case has a scenario, a text in that scenario, the text's replacement, and the start of the expected complaint.
MISTAKES = {
    "value": (RESULT, "| 2 |", "| 3 |", "rows"),
    "float for integer": (RESULT, "| 1 |", "| 1.0 |", "rows"),
    "boolean for integer": (RESULT, "| 1 |", "| true |", "rows"),
    "order of rows": (RESULT, "ORDER BY i", "ORDER BY i DESC", "rows"),
    "label": (RESULT, "(:B)>", "(:C)>", "rows"),
    "property": (RESULT, "2.0}]->(:B)>", "2.5}]->(:B)>", "rows"),
    "direction": (RESULT, "-[:T {w: 2.0}]->(:B)>", "<-[:T {w: 2.0}]-(:B)>", "rows"),
    "date": (RESULT, "| '2020-02-29'", "| '2020-03-01'", "rows"),
    "column": (RESULT, "| i |", "| j |", "columns"),
    "unexpected side effect": (RESULT, "UNWIND", "CREATE () WITH p UNWIND", "side effects"),
    "failing preparation": (RESULT, "CREATE (:A", "CRATE (:A", "unexpected"),
    "repeated row": (UNORDERED, "      | [3] |\n", "", "rows"),
    "order in a list": (UNORDERED, " (ignoring element order for lists)", ", in any order", "rows"),
    "unexpected row": (SIDE_EFFECTS, "(:A:B)", "(:A:B) RETURN 1", "rows"),
    "count": (SIDE_EFFECTS, "+labels        | 1", "+labels | 2", "side effects"),
    "unlisted side effect": (SIDE_EFFECTS, "      | -properties    | 1 |\n", "", "side effects"),
    "unexpected error": (SIDE_EFFECTS, "a.n = 2", "a.n = 1 / 0", "unexpected"),
    "unchecked error": (ERROR, "Then a", "# Then a", "unexpected"),
    "no error": (ERROR, "RETURN nothing", "RETURN 1", "error"),
    "type of error": (ERROR, "SyntaxError", "TypeError", "error"),
    "time of error": (ERROR, "compile time", "runtime", "time of the error"),
    "unknown step": (ERROR, "any graph", "a miracle", "unknown step"),
}


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server.standalone(tmp_path_factory.mktemp("tck"), test_procedures=True) as s:
        yield s.wait_serving()


def kit(folder, scenarios):
    (folder / "features").mkdir(exist_ok=True)
    (folder / "features/Sample.feature").write_text("Feature: a sample\n" + scenarios)
    return folder


@pytest.mark.parametrize(
    ("scenarios", "count"), [(RESULT, 2), (UNORDERED + SIDE_EFFECTS + ERROR, 3)], ids=["outline", "plain"]
)
def test_right_scenarios_pass(server, tmp_path, scenarios, count):
    outcomes = [(outcome, reason) for outcome, _, reason in run.run_kit(server, kit(tmp_path, scenarios))]
    assert outcomes == [("passed", "")] * count


@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_wrong_scenario_fails(server, tmp_path, mistake):
    scenario, right, wrong, complaint = MISTAKES[mistake]
    outcome, _, reason = next(run.run_kit(server, kit(tmp_path, scenario.replace(right, wrong))))
    assert outcome == "failed" and reason.startswith(complaint), reason


def test_the_exit_status(tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("GRAFT_TCK", str(tmp_path))
    assert run.main() == 1 and "no scenario was found" in capsys.readouterr().out
    kit(tmp_path, UNORDERED + ERROR.replace("nothing", "1"))
    assert run.main() == 1 and "1 passed, 1 failed" in capsys.readouterr().out
    assert run.main("any order") == 0
    monkeypatch.delenv("GRAFT_TCK")
    monkeypatch.delenv("GRAFT_NO_SKIPS", raising=False)
    assert run.main() == 0 and "skipped: GRAFT_TCK" in capsys.readouterr().out
    monkeypatch.setenv("GRAFT_NO_SKIPS", "1")
    assert run.main() == 1
