"""Graft servers for programs, scripts and tests. They listen on 127.0.0.1, and need no login."""

from .cluster import Cluster
from .database import Database
from .directory import Directory
from .directory import open as open  # not in __all__, where `import *` would hide the built-in function
from .programs import program
from .server import Server, StartError

__all__ = ["Cluster", "Database", "Directory", "Server", "StartError", "program"]
