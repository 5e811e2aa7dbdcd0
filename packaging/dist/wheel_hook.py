"""Puts the programs into the wheel: those of the folder GRAFT_BUNDLE (see bundle.py), or else newly built ones."""

import os
import platform
import subprocess
import sys
import tempfile
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class BundleHook(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        self.work = tempfile.TemporaryDirectory()
        bundle = os.environ.get("GRAFT_BUNDLE")
        if not bundle:
            bundle = f"{self.work.name}/bundle"
            env = os.environ | {"PATH": f"{self.root}/build/toolchain:{os.environ['PATH']}"}
            env.pop("PYTHONPATH", None)  # pip's build isolation would hide the system's modules from apt's scripts
            for command in (["make", "programs"], ["python3", "packaging/bundle.py", "build/bin", bundle]):
                subprocess.run(command, cwd=self.root, env=env, check=True)
        version = subprocess.check_output([sys.executable, "packaging/glibc.py", bundle], cwd=self.root, text=True)
        glibc = version.strip().replace(".", "_")
        build_data["tag"] = f"py3-none-manylinux_{glibc}_{platform.machine()}"
        build_data["pure_python"] = False
        build_data["force_include"][bundle] = "graft/bundle"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self.work.cleanup()
