from collections.abc import Iterator

import pytest
from virtual_machine import FOLDER, HERE, call, vm


@pytest.fixture(scope="session")
def machine() -> Iterator[None]:
    """The running virtual machine, with the image `graft`."""
    call(HERE / "build")
    (FOLDER / "data.qcow2").unlink(missing_ok=True)
    try:
        vm("start")
        call(HERE / "image")
        yield
    finally:
        vm("cut")
