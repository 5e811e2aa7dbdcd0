"""Reads scenarios from feature files: the part of Gherkin that the openCypher TCK uses."""

import dataclasses
import pathlib
import re

STEP = re.compile(r"(?:Given|When|Then|And|But) (.*)")
CELL = re.compile(r"((?:\\.|[^\\|])*)\|")
CELL_ESCAPES = {"\\n": "\n", "\\|": "|", "\\\\": "\\"}


@dataclasses.dataclass
class Step:
    text: str  # without its keyword
    block: str = ""  # the text between triple quotes
    table: list = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Scenario:
    name: str
    steps: list


def cells(line):
    return [re.sub(r"\\.", lambda m: CELL_ESCAPES.get(m[0], m[0]), cell.strip()) for cell in CELL.findall(line[1:])]


def filled(step, example):
    """A step of an outline, with an example's values for its <placeholders>."""

    def fill(text):
        return re.sub(r"<([^<>]+)>", lambda m: example.get(m[1], m[0]), text)

    return Step(fill(step.text), fill(step.block), [[fill(cell) for cell in row] for row in step.table])


def read_sections(path):
    """Yields (keyword, title, steps) for each Background, Scenario and Scenario Outline. Examples are one step."""
    lines = enumerate(path.read_text(encoding="utf-8").split("\n"), 1)
    section = None
    for number, raw in lines:
        line = raw.strip()
        if not line or line[0] in "#@":
            continue
        if head := re.fullmatch(r"(Background|Scenario|Scenario Outline|Examples): *(.*)", line):
            if section:
                yield section
            section = head[1], head[2], [Step("")] if head[1] == "Examples" else []
        elif section is None:
            continue  # the feature's title and description
        elif step := STEP.fullmatch(line):
            section[2].append(Step(step[1]))
        elif line[0] == "|" and section[2]:
            section[2][-1].table.append(cells(line))
        elif line == '"""' and section[2]:
            indent, block = re.compile(rf"^ {{0,{raw.index(line)}}}"), []
            for _, inner in lines:
                if inner.strip() == '"""':
                    break
                block.append(indent.sub("", inner))
            section[2][-1].block = "\n".join(block)
        else:
            raise ValueError(f"{path}:{number}: this line is not understood: {line}")
    if section:
        yield section


def read_scenarios(folder: pathlib.Path):
    """Yields the scenarios of all files below the folder, each example of an outline as one."""
    for path in sorted(folder.rglob("*.feature")):
        background, outline, name, examples = [], [], "", 0
        for keyword, title, steps in read_sections(path):
            if keyword == "Background":
                background = steps
            elif keyword == "Examples":
                header, *rows = steps[0].table
                for row in rows:
                    examples += 1
                    example = dict(zip(header, row, strict=True))
                    yield Scenario(f"{name}, example {examples}", background + [filled(s, example) for s in outline])
            else:
                outline, name, examples = steps, f"{path.relative_to(folder)}: {title}", 0
                if keyword == "Scenario":
                    yield Scenario(name, background + steps)
