"""Reads a page file without the server, by docs/internals/file-formats.md. Freed extents are found too."""

import re
import struct

GRANULE, EXTENT_HEADER = 256, 32
COLUMN_PARTS, SYMBOL_TABLES = 29, 30
SYMBOLS, SYMBOL_TABLE_BYTES = 255, 2320


def extents(content, table):
    """Yields the offset and the length of each page or map node of a table, in any generation."""
    for at in range(0, len(content) - EXTENT_HEADER, GRANULE):
        length, found = struct.unpack_from("<II", content, at + 16)
        if found >> 20 and found % (1 << 20) == table and 0 < length < 1 << 16:
            yield at + EXTENT_HEADER, length


def symbol_tables(content):
    """Each table is a tuple of its symbols, as Latin-1 text."""
    pages = [content[at : at + size] for at, size in extents(content, SYMBOL_TABLES) if size == SYMBOL_TABLE_BYTES]
    return {
        tuple(page[8 * code : 8 * code + 8][: page[8 * SYMBOLS + code]].decode("latin-1") for code in range(SYMBOLS))
        for page in pages
    }


def decompressed(content, table):
    """Takes all bytes for codes, so that dead cells are decoded too. The code 255 escapes the next byte."""
    pieces = re.split("\xff(.)", content.replace(bytes(GRANULE), b"").decode("latin-1"), flags=re.DOTALL)
    symbols = [symbol or "\0" for symbol in table]  # an unused code must not let distant bytes join into a word
    return "".join(piece if i % 2 else piece.translate(symbols) for i, piece in enumerate(pieces))
