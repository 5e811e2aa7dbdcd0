"""Writes in the background of a test, and how long each took."""

import statistics
import threading
import time

import neo4j


class Writes(threading.Thread):
    """Runs the statement again and again, with the next of ids as $id, and records how many seconds each write took."""

    def __init__(self, cluster, statement, ids):
        super().__init__(daemon=True)
        self.cluster, self.statement, self.ids = cluster, statement, ids
        self.stop_asked, self.took, self.error = threading.Event(), [], None

    def run(self):
        try:
            with self.cluster.driver() as driver, driver.session() as session:
                while not self.stop_asked.wait(0.005):
                    started = time.monotonic()
                    session.run(self.statement, id=next(self.ids)).consume()
                    self.took.append(time.monotonic() - started)
        except neo4j.exceptions.Neo4jError as error:
            self.error = error

    def finish(self):
        self.stop_asked.set()
        self.join(60)
        assert self.error is None, self.error
        return self.took


def described(took):
    ordered = sorted(took)
    at = lambda q: ordered[min(len(ordered) - 1, int(q * len(ordered)))] * 1000  # noqa: E731
    return (
        f"{len(took)} writes, mean {statistics.mean(took) * 1000:.1f} ms, p50 {at(0.5):.1f}, p99 {at(0.99):.1f}, max "
        f"{ordered[-1] * 1000:.1f} ms"
    )
