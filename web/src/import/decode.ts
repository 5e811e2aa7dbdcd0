// Decodes a file's text from the encodings in which spreadsheets save files.

// The file cannot be imported as it is, or with these choices. Nothing has been written.
export class ImportError extends Error {}

// The encodings, under their names in the Encoding Standard. A byte order mark names one of the first three.
export const encodings = {
  'utf-8': 'UTF-8',
  'utf-16le': 'UTF-16',
  'utf-16be': 'UTF-16, big-endian',
  'windows-1252': 'Windows-1252 (Western)',
  'windows-1250': 'Windows-1250 (Central European)',
  'windows-1251': 'Windows-1251 (Cyrillic)',
  macintosh: 'Mac Roman',
  gb18030: 'GBK or GB 18030',
  shift_jis: 'Shift JIS',
};
export type Encoding = keyof typeof encodings;

const otherFormats: [string, string][] = [
  ['PK\x03\x04', 'This is a workbook or a ZIP archive. Save the sheet as CSV, or unpack the archive.'],
  ['\xd0\xcf\x11\xe0', 'This is a workbook. Save the sheet as CSV.'],
  ['\x1f\x8b', 'This file is compressed. Unpack it, or load it with lgraph_import.'],
  ['PAR1', 'This is a Parquet file. Load it with lgraph_import.'],
];

const beginsWith = (bytes: Uint8Array, mark: string): boolean =>
  String.fromCharCode(...bytes.subarray(0, mark.length)) === mark;

const strictly = (bytes: Uint8Array, encoding: Encoding): string | undefined => {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
};

export const encodingOf = (bytes: Uint8Array): Encoding => {
  if (beginsWith(bytes, '\xff\xfe')) return 'utf-16le';
  return beginsWith(bytes, '\xfe\xff') ? 'utf-16be' : 'utf-8';
};

// Returns the text without its byte order mark. An invalid byte is never replaced silently.
export const decode = (bytes: Uint8Array, encoding: Encoding): string => {
  const other = otherFormats.find(([mark]) => beginsWith(bytes, mark));
  if (other) throw new ImportError(other[1]);
  const text = strictly(bytes, encoding);
  if (text === undefined || text.includes('\0'))
    throw new ImportError(`This is no text in ${encodings[encoding]}. Choose its encoding, or save it as CSV.`);
  return text;
};
