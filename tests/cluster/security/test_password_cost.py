"""A server hashes passwords at the cost that OWASP advises. Only the tests' own library lowers that cost."""

import re

import pytest
from harness import CHEAP_HASHES, Server, files_below


def stored_costs(directory, cheap_hashes):
    server = Server.standalone(directory)
    server.cheap_hashes = cheap_hashes
    with server:
        server.wait_serving().write("CREATE USER ada SET PASSWORD 'long enough'")
        assert server.stop() == 0
    contents = b"".join(path.read_bytes() for path in files_below(directory / "data") if path.is_file())
    return set(re.findall(rb"\$argon2id\$v=19\$(m=\d+,t=\d+)", contents))


def test_a_hash_takes_19_mib_and_two_passes(tmp_path):
    assert stored_costs(tmp_path, cheap_hashes=False) == {b"m=19456,t=2"}


@pytest.mark.skipif(not CHEAP_HASHES.exists(), reason="`make check` builds libcheap_hashes.so")
def test_the_other_tests_pay_the_lowest_cost(tmp_path):
    assert stored_costs(tmp_path, cheap_hashes=True) == {b"m=8,t=1"}
