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
            subprocess.run(["make", "programs"], cwd=self.root, check=True)
            subprocess.run([sys.executable, "packaging/bundle.py", "build/bin", bundle], cwd=self.root, check=True)
        glibc = platform.libc_ver()[1].replace(".", "_")
        build_data["tag"] = f"py3-none-manylinux_{glibc}_{platform.machine()}"
        build_data["pure_python"] = False
        build_data["force_include"][bundle] = "graft/bundle"

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self.work.cleanup()
