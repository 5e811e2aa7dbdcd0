"""An operator who deletes a marker, erases it, and follows the remedies in the report (docs/secure/erasure.md)."""

import pathlib
import shutil

from harness import wait_for
from test_erasure import MARKER, holders


def store_marker(db):
    db.plain("CREATE (:Secret {text: $marker})", marker=MARKER)


def delete_and_erase(db):
    """Does not wait for the members."""
    db.each("MATCH (s:Secret) DELETE s", "CALL db.erasure.run(0)")


def open_rows(db):
    return [row for row in db.plain("CALL db.erasure.status()") if holders([row])]


def listed(db):
    """The open places other than members."""
    return [(place, name) for place, name, *_ in open_rows(db) if place != "member"]


def follow(db, row, servers):
    place, name, _, remedy = row
    if place == "member":
        wait_for(lambda: (place, name) not in holders(open_rows(db)), f"node {name} has erased its files", 90)
    elif place == "snapshot":
        owner, snapshot = name.split("@")
        db.at(owner).plain("CALL db.snapshot.drop($name)", name=snapshot)
    elif place == "dropped database":
        db.admin(remedy.partition(",")[0])
    elif place == "folder":
        node, folders = name.split(": ")
        for folder in folders.split(", "):
            shutil.rmtree(pathlib.Path(servers[int(node)].config["directory"], folder), ignore_errors=True)
        wait_for(lambda: row not in open_rows(db), "the folder has left the report")
    elif place == "copy":
        db.at(name).each("MATCH (s:Secret) DELETE s", "CALL db.erasure.run(0, true)")
    else:
        assert place in ("database", "free space"), row
        delete_and_erase(db)


def follow_until_clean(databases, servers):
    order = ["snapshot", "dropped database", "database", "copy", "free space", "member", "folder"]
    for _ in range(100):
        rows = [(db, row) for db in databases for row in open_rows(db)]
        if not rows:
            return
        follow(*min(rows, key=lambda pair: order.index(pair[1][0])), servers)
    raise AssertionError(f"the remedies do not lead to clean reports: {rows}")
