"""An operator can see which statements wait for the disk."""

import os
import re
import urllib.request

import pytest
from harness import Server, wait_for


def metric(server, name):
    with urllib.request.urlopen(f"http://{server.host}:{server.config['port']}/metrics") as page:
        return sum(map(float, re.findall(rf"^{name}\S* (\S+)$", page.read().decode(), re.MULTILINE)))


def total(plan, argument):
    return plan["args"].get(argument, 0) + sum(total(child, argument) for child in plan["children"])


def profile(server, statement, **parameters):
    with server.driver() as driver, driver.session() as session:
        return session.run("PROFILE " + statement, parameters).consume().profile


def test_page_faults_and_written_bytes_show_in_the_profile_the_slow_log_and_the_metrics(tmp_path):
    with Server.standalone(tmp_path, slow_query_ms=1) as server:
        create = "UNWIND range(1, 20000) AS i CREATE (:Text {text: $text})"
        assert total(profile(server.wait_serving(), create, text=bytes(600)), "WrittenBytes") > 10_000_000
        wait_for(lambda: re.search(r"\d{5} KiB written, ok;", server.console()), "the slow log has the written bytes")
        server.stop()
        server.start().wait_serving()
        wait_for(lambda: "been read into memory" in server.console()[server.console_before_start :], "the file is read")
        with next(tmp_path.rglob("pages.graft")).open() as pages:
            os.posix_fadvise(pages.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

        read_before = metric(server, "graft_disk_read_bytes_total")
        plan = profile(server, "MATCH (n:Text) RETURN sum(size(n.text))")
        if metric(server, "graft_disk_read_bytes_total") < read_before + 5_000_000:
            pytest.skip("this file system keeps the page file in memory")
        assert 0 < total(plan, "PageCacheMisses") <= metric(server, "graft_page_faults_total")
        assert total(plan, "DiskWaitTime") > 0 and metric(server, "graft_disk_wait_seconds_total") > 0
        wait_for(lambda: re.search(r"\d+ page faults, \d+ ms of disk waits", server.console()), "the slow log")
