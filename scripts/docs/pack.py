"""pack.py SITE ARCHIVE: packs the manual's site into the archive that a server reads (src/server/http/manual.h)."""

import gzip
import io
import sys
import tarfile
import zlib
from pathlib import Path

# No page loads these: source maps, and the files of Sphinx's own search.
UNUSED = ("*.map", ".buildinfo", "objects.inv", "searchtools.js", "*-stemmer.js", "language_data.js")


def pack(site: Path, archive: Path) -> None:
    files = sorted(path for path in site.rglob("*") if path.is_file() and not any(map(path.match, UNUSED)))
    archive.parent.mkdir(parents=True, exist_ok=True)
    unfinished = archive.with_suffix(".tmp")  # a server may start meanwhile
    with tarfile.open(unfinished, "w", format=tarfile.USTAR_FORMAT) as tar:
        for path in files:
            content = gzip.compress(path.read_bytes(), mtime=0)
            entry = tarfile.TarInfo(f"{path.relative_to(site).as_posix()}.gz")
            if len(entry.name.encode()) > tarfile.LENGTH_NAME:
                sys.exit(f"The server reads names of up to {tarfile.LENGTH_NAME} bytes: shorten {entry.name}.")
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    with unfinished.open("r+b") as file:
        file.write(zlib.crc32(file.read()).to_bytes(4, "little"))
    unfinished.replace(archive)


if __name__ == "__main__":
    pack(Path(sys.argv[1]), Path(sys.argv[2]))
