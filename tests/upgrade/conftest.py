import os
import pathlib
import subprocess

import pytest
from harness import ROOT


@pytest.fixture(scope="session")
def old():
    """The folder with the last release's programs."""
    folder = os.environ.get("GRAFT_OLD_BIN")
    if not folder:
        built = subprocess.run([ROOT / "scripts" / "build-release"], stdout=subprocess.PIPE, text=True, check=False)
        assert built.returncode == 0, "scripts/build-release has failed, and says why"
        folder = built.stdout.strip()
    assert (pathlib.Path(folder) / "lgraph_server").exists(), f"{folder} has no lgraph_server"
    return pathlib.Path(folder).resolve()
