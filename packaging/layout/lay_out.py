"""lay_out.py BUILD: fills BUILD/packaged/bin with the programs to pack, whose server is laid out by a profile.

LLVM's BOLT moves the code that runs often together, which spares the processor's caches. BOLT rewrites the linked
program, so nothing is compiled again. Where BOLT cannot serve, the folder gets the ordinary server.

GNU strip silently destroys a program that BOLT has written, so the linker drops the debugger's information beforehand.
"""

import os
import platform
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
PACKAGE, BOLT = "bolt-19", "llvm-bolt-19"
SERVER = "lgraph_server"
# Identical functions are not folded, because a crash report would then name the wrong one.
LAYOUT = ["-reorder-blocks=ext-tsp", "-reorder-functions=cdsort", "-split-functions", "-split-all-cold", "-split-eh"]
ELF_X86_64 = 62


def run(*command: str | Path) -> None:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{Path(command[0]).name} ended with {done.returncode}:\n{done.stdout[-4000:]}")


def find_obstacle(server: Path) -> str | None:
    """Installs BOLT if it is of use and missing."""
    if os.environ.get("WITHOUT_LAYOUT"):
        return "WITHOUT_LAYOUT is set"
    with server.open("rb") as file:
        architecture = int.from_bytes(file.read(20)[18:], "little")
    if architecture != ELF_X86_64 or platform.machine() != "x86_64":
        return "that needs a build for x86-64 on x86-64"
    if not shutil.which(BOLT):
        subprocess.run([HERE.parents[1] / "scripts/apt-install", PACKAGE], check=False)
    return None if shutil.which(BOLT) else f"{BOLT} is missing: install the package {PACKAGE}"


def lay_out(programs: Path, out: Path) -> None:
    from training import train  # needs the driver, which the ordinary build does without

    bolt = Path(shutil.which(BOLT) or BOLT).resolve()  # it looks for its library beside its own folder
    linked = programs / f"relocatable_{SERVER}"
    with tempfile.TemporaryDirectory(prefix="graft-layout-") as folder:
        work = Path(folder)
        profiles = [f"-instrumentation-file={work}/member", "-instrumentation-file-append-pid"]
        run(bolt, linked, "-o", work / SERVER, "-instrument", *profiles)
        train(work / SERVER, programs / "lgraph_import", work)
        run(bolt.with_name("merge-fdata"), "-o", work / "profile", *work.glob("member.*.fdata"))
        unchecked = out.with_suffix(".new")  # a later run must not take a partial file for the result
        run(bolt, linked, "-o", unchecked, f"-data={work}/profile", *LAYOUT)
    run(unchecked, "--version")
    unchecked.replace(out)


def main(build: Path) -> None:
    programs, packaged = build / "bin", build / "packaged/bin"
    packaged.mkdir(parents=True, exist_ok=True)
    laid_out = packaged.parent / f"laid_out_{SERVER}"
    sources = {path.name: path for path in programs.glob("lgraph_*")}
    if obstacle := find_obstacle(programs / SERVER):
        print(f"layout: the ordinary server is packed, which needs a tenth more CPU time, because {obstacle}.")
    else:
        run("cmake", "--build", build, "--target", f"relocatable_{SERVER}")
        inputs = [programs / f"relocatable_{SERVER}", *filter(Path.is_file, HERE.iterdir())]
        if not laid_out.exists() or any(path.stat().st_mtime > laid_out.stat().st_mtime for path in inputs):
            print("layout: training the server and ordering its code, which takes about two minutes", flush=True)
            lay_out(programs, laid_out)
        sources[SERVER] = laid_out
    for name, source in sources.items():
        (packaged / name).unlink(missing_ok=True)
        (packaged / name).hardlink_to(source)
    if not (share := packaged.parent / "share").is_symlink():
        share.symlink_to("../share")  # the manual


if __name__ == "__main__":
    try:
        main(Path(sys.argv[1]).resolve())
    except Exception:
        print("layout: failed for the reason below. WITHOUT_LAYOUT=1 packs the ordinary server.", file=sys.stderr)
        raise
