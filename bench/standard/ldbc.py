"""Reads LDBC's queries and sample data from clones of its repositories. These files are not part of Graft."""

import os
import subprocess
from dataclasses import dataclass


@dataclass(frozen=True)
class Repository:
    variable: str  # the environment variable that names a clone or a bare git directory
    name: str
    commit: str

    def clone(self) -> str:
        return os.path.expanduser(os.environ.get(self.variable, ""))

    def remedy(self) -> str:
        return f"set {self.variable} to a full clone of GitHub's {self.name}"

    def read(self, path: str) -> str:
        command = ["git", "-C", self.clone(), "show", f"{self.commit}:{path}"]
        result = subprocess.run(command, capture_output=True, encoding="utf-8", check=False)
        if result.returncode != 0:
            raise SystemExit(f"{result.stderr}Cannot read {path} at commit {self.commit}: {self.remedy()}.")
        return result.stdout


INTERACTIVE = Repository("SNB_INTERACTIVE", "ldbc/ldbc_snb_interactive_v1_impls", "68df6731")
BI = Repository("SNB_BI", "ldbc/ldbc_snb_bi", "09916948")
