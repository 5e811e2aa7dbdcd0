"""Finds and runs the programs in the wheel."""

import os
import signal
import sys
from pathlib import Path

BUNDLED = Path(__file__).parent / "bundle/bin"


def program(name: str) -> Path:
    """The path of a program, such as lgraph_import. GRAFT_BIN names another folder than the wheel's."""
    return Path(os.environ.get("GRAFT_BIN") or BUNDLED, name)


def main() -> None:
    """Becomes the program that this script is named after."""
    for ignored_by_python in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored_by_python, signal.SIG_DFL)
    script = Path(sys.argv[0]).resolve()
    path = program(script.name)
    if path.exists() and path.samefile(script):  # GRAFT_BIN names the folder of the wheel's own scripts
        path = BUNDLED / script.name
    os.execv(path, [str(path), *sys.argv[1:]])
