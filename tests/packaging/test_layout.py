"""Where BOLT cannot serve, the packages get the ordinary server. test_dist.py tests the laid-out one."""

import re
import shutil
import sys

import pytest
from containers import run
from harness import ROOT

X86_64, ARM64 = 62, 183


@pytest.mark.parametrize(
    ("architecture", "variable", "reason"),
    [(X86_64, "", "is missing|x86-64"), (ARM64, "", "x86-64"), (X86_64, "1", "WITHOUT_LAYOUT")],
)
def test_the_ordinary_server_is_packed_with_the_reason(tmp_path, architecture, variable, reason):
    server = bytes(18) + architecture.to_bytes(2, "little")
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/lgraph_server").write_bytes(server)
    (tmp_path / "bin/bash").symlink_to(shutil.which("false"))  # so nothing can be installed either
    variables = [f"PATH={tmp_path}/bin", f"WITHOUT_LAYOUT={variable}"]
    said = run("env", *variables, sys.executable, ROOT / "packaging/layout/lay_out.py", tmp_path).stdout
    assert re.search(f"the ordinary server is packed.*({reason})", said)
    assert (tmp_path / "packaged/bin/lgraph_server").read_bytes() == server
