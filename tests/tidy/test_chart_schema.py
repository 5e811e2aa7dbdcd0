import json
import re
import runpy
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def test_the_charts_schema_lists_the_servers_keys() -> None:
    script = runpy.run_path(str(ROOT / "scripts/chart_schema.py"))
    text = script["SCHEMA"].read_text()
    assert text == script["schema"](), "run: python3 scripts/chart_schema.py"
    documented = re.findall(r"^\| `(\w+)`", (ROOT / "docs/reference/configuration.md").read_text(), re.MULTILINE)
    assert documented and set(documented) <= json.loads(text)["properties"]["config"]["properties"].keys()
