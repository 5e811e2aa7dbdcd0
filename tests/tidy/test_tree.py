"""Rules for the source tree: layers depend one way, only the doors reach the outside, files stay short."""

import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]
SRC = ROOT / "src"

# The layers that each layer may include.
ALLOWED = {
    "base": set(),
    "env": {"base"},
    "storage": {"base", "env"},
    "graph": {"base", "env", "storage"},
    "raft": {"base", "env"},
    "replication": {"base", "env", "storage", "graph", "raft"},
    "backup": {"base", "env", "storage", "graph", "raft", "replication"},
    "algorithms": {"base", "env"},
    "cypher": {"base", "env", "storage", "graph", "algorithms"},
    "apoc": {"base", "env", "storage", "graph", "cypher"},
    "gds": {"base", "env", "storage", "graph", "algorithms", "cypher"},
    "tugraph": {"base", "env", "storage", "graph", "algorithms", "cypher", "gds"},
    "libraries": {"base", "env", "storage", "graph", "cypher", "apoc", "gds", "tugraph"},
    "tables": {"base", "env", "graph", "cypher"},
    "server": {"base", "env", "storage", "graph", "raft", "replication", "backup", "cypher", "libraries", "tables"},
    "tools": {
        "base",
        "env",
        "storage",
        "graph",
        "raft",
        "replication",
        "backup",
        "cypher",
        "libraries",
        "tables",
        "server",
    },
    "sim": {
        "base",
        "env",
        "storage",
        "graph",
        "raft",
        "replication",
        "backup",
        "cypher",
        "libraries",
        "server",
        "tools",
    },
    "testing": {"base", "env", "storage", "graph"},
}

# The rooms (subfolders) of a layer, lowest first: each may include those before it. "." is the layer's own folder.
ROOMS = {
    "graph": ["value", "pages", "catalog", "read", "access", "erasure", "search", "history", "write"],
    "replication": [
        "members",
        "disk",
        "peers",
        "health",
        "commit",
        "maintenance",
        "consensus",
        "snapshot",
        "recovery",
        ".",
    ],
    "cypher": [
        "parser",
        "runtime",
        "access",
        "functions",
        "regex",
        "expression",
        "search",
        "paths",
        "procedures",
        "plan",
        "semantic",
        "planner/join_order",
        "planner/rewrite",
        "planner",
        "executor",
        "executor/multiway",
        "executor/commands",
        "parts",
        ".",
    ],
    "apoc": ["functions", "procedures", "utilities", "graphs", "files", "stored", "."],
    "server": [
        "config",
        "bolt",
        "audit",
        "auth",
        "statement",
        "cluster",
        "transaction",
        "stored",
        "session",
        "admin",
        "http",
        ".",
    ],
    "tools": ["client", "formats/parquet", "formats", "export", "backup", "relational", "follow", "import"],
}

# The libraries of procedures and functions. They use the engine's inner parts.
LIBRARIES = {"apoc", "gds", "tugraph", "libraries"}

# What other layers may include of a layer, where that is not all of it.
FRONT_DOORS = {
    "cypher": {
        "cypher/query.h",
        "cypher/access/copy_warnings.h",
        "cypher/procedures/restore.h",
        "cypher/procedures/schedule.h",
        "cypher/runtime/spill_space.h",
        "cypher/semantic/condition.h",
        "cypher/typed_json.h",
    }
}

# Only src/env/ may use these: everything else goes through the five doors.
DOOR_ONLY = re.compile(
    r"std::(?:jthread|thread|async|random_device|mt19937\w*|this_thread)\b"
    r"|std::chrono::(?:system|steady|high_resolution)_clock"
    r"|\b(?:fopen|fdatasync|fsync|pread|pwrite|mmap"
    r"|gettimeofday|clock_gettime|getrandom|pthread_create|epoll_wait)\s*\("
    r"|#include\s*<(?:thread|fstream|boost/(?!graph/|iterator/)[^>]*|sys/socket\.h|filesystem)>"
)

# Tests and what they share: between layers in src/testing/, within one layer beside it as test_*.h.
TESTS = re.compile(r"^testing/|_test\.cc$|/test_\w+\.h$")
SHARED_WITH_SIMULATOR = {"testing/model_page_cache.h"}

INCLUDE = re.compile(r'^#include "([^"/]+/[^"]+)"', re.M)


def sources():
    return sorted([*SRC.rglob("*.h"), *SRC.rglob("*.cc")])


def is_test(path):
    return bool(TESTS.search(str(path.relative_to(SRC))))


def layers_behind(included):
    """The layers that come with a header: its own, or, for test support, those that it includes."""
    layer = included.split("/")[0]
    if layer != "testing":
        return {layer}
    return set().union(*map(layers_behind, INCLUDE.findall((SRC / included).read_text())))


def test_layers_go_one_way():
    wrong = []
    for path in sources():
        layer = path.relative_to(SRC).parts[0]
        allowed = ALLOWED[layer] | {layer}
        if path == SRC / "replication/test_environment.h":  # replicas are tested on the simulated doors
            allowed |= {"sim"}
        if layer == "cypher" and is_test(path):  # statements are tested with all procedures and functions
            allowed |= {"libraries"}
        for included in INCLUDE.findall(path.read_text()):
            if not layers_behind(included) <= allowed:
                wrong.append(f"{path.relative_to(ROOT)} includes {included}")
    assert not wrong, "\n".join(wrong)


def test_only_tests_use_test_support():
    wrong = [
        f"{path.relative_to(ROOT)} includes {included}"
        for path in sources()
        if not is_test(path)
        for included in INCLUDE.findall(path.read_text())
        if TESTS.search(included) and not (path.is_relative_to(SRC / "sim") and included in SHARED_WITH_SIMULATOR)
    ]
    assert not wrong, "\n".join(wrong)


def room(path):
    """src/graph/read/view.h -> ("graph", "read")"""
    layer, *folders = path.parts[:-1]
    if path.is_relative_to("graph/write"):  # its subfolders use the writer, and are used by the transaction
        return layer, "write"
    if path.is_relative_to("replication/commit"):  # the reservations use the leadership, and are used by the lane
        return layer, "commit"
    if folders[:1] == ["executor"] and folders[-1] not in ("multiway", "commands"):  # operators use their parts
        return layer, "executor"
    return layer, "/".join(folders) or "."


def test_the_parts_of_a_transaction_do_not_know_its_state():
    parts = list(SRC.glob("graph/write/*/*"))
    assert parts and not [path for path in parts if "transaction_state.h" in path.read_text()]


def test_rooms_go_one_way():
    wrong = []
    for path in sources():
        layer, own = room(path.relative_to(SRC))
        if layer not in ROOMS or is_test(path):
            continue
        assert own in ROOMS[layer], f"{path.relative_to(ROOT)}: no room of src/{layer} is called {own}"
        for included in INCLUDE.findall(path.read_text()):
            of, other = room(pathlib.Path(included))
            if of == layer and ROOMS[layer].index(other) > ROOMS[layer].index(own):
                wrong.append(f"{path.relative_to(ROOT)} includes {included}")
    assert not wrong, "\n".join(wrong)


def test_others_come_in_by_the_front_door():
    wrong = []
    for path in sources():
        own = path.relative_to(SRC).parts[0]
        for included in re.findall(r'^#include "([^"]+)"', path.read_text(), re.M):
            layer = included.split("/")[0]
            if own not in {layer, *LIBRARIES} and layer in FRONT_DOORS and included not in FRONT_DOORS[layer]:
                wrong.append(f"{path.relative_to(ROOT)} includes {included}")
    assert not wrong, "\n".join(wrong)


def test_the_engine_names_no_librarys_procedures():
    wrong = [
        f"{path.relative_to(ROOT)}:{number}: {line.strip()}"
        for path in sources()
        if path.is_relative_to(SRC / "cypher") and not is_test(path)
        for number, line in enumerate(path.read_text().splitlines(), 1)
        if re.search(r'"[^"]*\b(?:apoc|gds|algo)\.', line.split("//")[0])
    ]
    assert not wrong, "\n".join(wrong)


def test_only_the_doors_touch_the_outside():
    wrong = []
    for path in sources():
        if path.relative_to(SRC).parts[0] in ("env", "sim") or is_test(path):  # the doors, real and simulated
            continue
        for number, line in enumerate(path.read_text().splitlines(), 1):
            if DOOR_ONLY.search(line.split("//")[0]):
                wrong.append(f"{path.relative_to(ROOT)}:{number}: {line.strip()}")
    assert not wrong, "\n".join(wrong)


def test_no_file_is_two_things_in_one_room():
    long = [f"{p.relative_to(ROOT)}: {n} lines" for p in sources() if (n := len(p.read_text().splitlines())) > 1000]
    assert not long, "\n".join(long)


def test_sources_are_formatted():
    done = subprocess.run([ROOT / "scripts/format", "--all", "--check"], capture_output=True, text=True)
    wrong = sorted({line.split(":")[0] for line in done.stderr.splitlines() if "[-Wclang-format-violations]" in line})
    assert done.returncode == 0, f"run scripts/format: {wrong or done.stderr}"


if __name__ == "__main__":  # as a step of the build
    test_layers_go_one_way()
    test_rooms_go_one_way()
    test_others_come_in_by_the_front_door()
