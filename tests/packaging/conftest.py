import shutil
import sys

import pytest
from containers import Network, require_containers, run
from harness import BUILD, ROOT
from image import Image


def minimal_root(suite, name):
    """A minimal Debian. It is made once and never changed."""
    require_containers()
    root, partial = BUILD / name, BUILD / f"{name}.partial"
    if not root.exists():
        run("rm", "-rf", "--one-file-system", partial)
        run("unshare", "--mount", "debootstrap", "--variant=minbase", suite, partial)
        # What debian:bookworm-slim leaves out.
        for folder in ("var/cache/apt", "var/lib/apt/lists", "usr/share/doc", "usr/share/man", "usr/share/locale"):
            run("find", partial / folder, "-type", "f", "-delete")
        partial.rename(root)
    return root


@pytest.fixture(scope="session")
def debian():
    return minimal_root("bookworm", "debian-root")


@pytest.fixture(scope="session")
def debian_13():
    return minimal_root("trixie", "debian-13-root")


@pytest.fixture(scope="session")
def image(debian, tmp_path_factory):
    return Image(debian, tmp_path_factory.mktemp("image"))


@pytest.fixture(scope="session")
def packaged():
    """The folder of the programs that `make dist` and `make deb` pack."""
    run(sys.executable, ROOT / "packaging/layout/lay_out.py", BUILD)
    return BUILD / "packaged/bin"


@pytest.fixture
def network():
    require_containers()
    with Network() as made:
        yield made


@pytest.fixture(scope="session")
def helm():
    """Debian has no package of it."""
    if found := shutil.which("helm"):
        return found
    run(ROOT / "scripts/conda-install", BUILD / "helm", "kubernetes-helm")
    return BUILD / "helm/bin/helm"
