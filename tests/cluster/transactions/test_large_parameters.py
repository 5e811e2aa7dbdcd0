"""Memory, and no count of values, limits a statement's parameters."""

import neo4j
import pytest
from harness import Server


@pytest.mark.heavy
def test_memory_decides(tmp_path):
    text, rows = "RETURN size($rows) AS n", [[None] * 1536] * 2800
    with Server.standalone(tmp_path / "roomy") as server:
        assert server.wait_serving().query(text, {"rows": rows}) == [{"n": 2800}]
    with Server.standalone(tmp_path / "tight", query_memory_mb=16, total_query_memory_mb=16) as server:
        server.wait_serving()
        with pytest.raises(neo4j.exceptions.Neo4jError, match="total_query_memory_mb.*smaller batches"):
            server.query(text, {"rows": rows[:1000]})
