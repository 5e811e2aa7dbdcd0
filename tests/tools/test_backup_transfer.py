"""A backup does not hash the pages that it receives, and must notice a damaged transfer all the same."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from backups import create, fill, tool
from damaged_transfers import DAMAGES, check_refused, write_marked_pages
from harness import Server


@pytest.fixture(scope="module")
def source() -> Iterator[Server]:
    with Server.standalone() as server:
        fill(server.wait_serving(), 100)
        write_marked_pages(server)
        yield server


@pytest.mark.parametrize("damage", DAMAGES)
@pytest.mark.parametrize("options", [(), ("--only", "default")], ids=["all", "one"])
def test_a_damaged_transfer_fails_the_backup(
    source: Server, tmp_path: Path, damage: str, options: tuple[str, ...]
) -> None:
    assert "damaged on its way" in check_refused(source, tmp_path, damage, *options)


def test_a_pack_under_the_name_of_another_is_found(source: Server, tmp_path: Path) -> None:
    create(source, tmp_path)
    source.write("CREATE (:person)")
    create(source, tmp_path)
    first, second, *_ = (blob for blob in tmp_path.glob("blobs/*") if blob.read_bytes().startswith(b"GRAFTBK2"))
    second.write_bytes(first.read_bytes())
    assert f"{second.name} is damaged: wrong content" in tool("verify", tmp_path, fails=True).stderr
