"""The heads of range-based for loops avoid the two kinds of temporary that GCC 16.2 mishandles: see CONTRIBUTING.md."""

import re

import pytest
from test_tree import ROOT, is_test, sources

# A quote after a digit separates thousands, and begins no character.
LITERAL_OR_COMMENT = re.compile(
    r"""R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"|(?<!\w)'(?:\\.|[^'\\\n])+'|//[^\n]*|/\*.*?\*/""", re.DOTALL
)
TOKEN = re.compile(r"::|&&|\|\||\{\}|[(){};:]")


def is_unsafe(code, start):
    """Whether the head that begins there has a range with a logical operator, or a filled list inside parentheses."""
    brackets, in_range, unsafe = [], False, False
    for match in TOKEN.finditer(code, start):
        token = match[0]
        if token == ")" and not brackets:
            break
        begins_list = token == "{" and not code.endswith(") ", 0, match.start())  # or else a lambda's body
        unsafe |= in_range and (token in ("&&", "||") or (begins_list and "(" in brackets))
        if token in ("(", "{"):
            brackets.append(token)
        elif token in (")", "}"):
            brackets.pop()
        elif token == ":" and not brackets:
            in_range = True
        elif token == ";" and not brackets:  # an earlier colon belonged to a conditional expression
            in_range = unsafe = False
    return unsafe


def unsafe_lines(text):
    # The placeholder keeps a list of literals from seeming empty, and the line feeds keep the lines' numbers.
    code = LITERAL_OR_COMMENT.sub(lambda match: "0" + "\n" * match[0].count("\n"), text)
    heads = re.finditer(r"\bfor \(", code)
    return [code.count("\n", 0, head.start()) + 1 for head in heads if is_unsafe(code, head.end())]


@pytest.mark.parametrize(
    ("head", "lines"),
    [
        ("Row row : rows_of(query, {Value()})", [2]),
        ("Row row : rows_of(query, Row{Value()})", [2]),
        ("int n = 0; Row row : rows_of(a && name().empty())", [2]),
        ("Row row : a || name().empty() ? b : c", [2]),
        ('Row row : rows_of(query, {"a"})', [2]),
        ("Row row : std::exchange(rows, {})", []),
        ("Row row : filter(rows, [](const Row& row) { return row.empty(); })", []),
        ("auto&& row : rows_of(query, arguments)", []),
        ('const char* text : {"(", "{", "&&"}', []),
        ("Row arguments = make({a}); Row row : rows_of(arguments)", []),
        ("int n = a ? 1'000 : 2'000; n < 3 && f({n}); ++n", []),
    ],
)
def test_the_check_tells_the_forms_apart(head, lines):
    assert unsafe_lines(f"// for (a : b && c)\nfor ({head}) f({{a && b}});") == lines


def test_no_range_has_a_temporary_that_gcc_mishandles():
    wrong = [
        f"{path.relative_to(ROOT)}:{line}: compute this range in a statement of its own"
        for path in sources()
        if not is_test(path)
        for line in unsafe_lines(path.read_text())
    ]
    assert not wrong, "\n".join(wrong)
