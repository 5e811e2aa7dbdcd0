"""Graft servers for scripts and tests. They listen on 127.0.0.1, need no login, and end with this process."""

from .cluster import Cluster
from .database import Database
from .programs import program
from .server import Server, StartError

__all__ = ["Cluster", "Database", "Server", "StartError", "program"]
