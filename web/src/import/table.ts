// The rows and columns of a CSV text. All cells are texts here.
import Papa from 'papaparse';
import { number, plural } from '../ui/text';
import { ImportError } from './decode';

export const delimiters = { ',': 'Comma', ';': 'Semicolon', '\t': 'Tab', '|': 'Vertical bar' };
export type Delimiter = keyof typeof delimiters;

export interface Row {
  number: number; // as a spreadsheet shows it: from 1, with the header and empty rows
  cells: string[]; // one for each column
}
export interface Table {
  names: string[];
  rows: Row[];
}

const declaration = /^sep=([,;\t|])(?:\r\n?|\n)/i; // a first line by which Excel is told the delimiter
const sample = { rows: 50, characters: 1 << 18 };

const isEmpty = (cells: string[]): boolean => cells.every((cell) => !cell.trim());

// Rows end in LF or CRLF, also both within one file, or else in CR.
const parse = (text: string, delimiter: Delimiter, preview = 0): Papa.ParseResult<string[]> => {
  const { linebreak } = Papa.parse(text.slice(0, sample.characters), { delimiter, preview: 1 }).meta;
  const parsed = Papa.parse<string[]>(text, { delimiter, preview, newline: linebreak === '\r' ? '\r' : '\n' });
  for (const cells of parsed.data) cells.push(cells.pop()!.replace(/\r$/, ''));
  return parsed;
};

// The one that gives most of the first rows as many cells as the very first, and then the one that gives most cells.
// Papa Parse's own guess misses a file of two columns whose numbers have decimal commas.
export const delimiterOf = (text: string): Delimiter => {
  const declared = declaration.exec(text)?.[1];
  if (declared) return declared as Delimiter;
  const fit = (delimiter: Delimiter): [number, number] => {
    const rows = parse(text.slice(0, sample.characters), delimiter, sample.rows).data.filter((row) => !isEmpty(row));
    const width = rows[0]?.length ?? 0;
    return [width > 1 ? rows.filter((row) => row.length === width).length : 0, width];
  };
  const all = (Object.keys(delimiters) as Delimiter[]).map((delimiter) => ({ delimiter, fit: fit(delimiter) }));
  return all.sort((a, b) => b.fit[0] - a.fit[0] || b.fit[1] - a.fit[1])[0].delimiter;
};

// Empty rows are left out, and so are columns with neither a name nor a value.
export const readTable = (text: string, delimiter: Delimiter, hasHeader: boolean): Table => {
  const { data, errors } = parse(text.replace(declaration, ''), delimiter);
  if (errors.length)
    throw new ImportError(
      `Row ${number((errors[0].row ?? 0) + 1)} has a quote that does not end its cell. Check the delimiter; ` +
        'within quotes, a quote is written twice.',
    );
  const rows = data.map((cells, i) => ({ number: i + 1, cells })).filter(({ cells }) => !isEmpty(cells));
  const first = rows[0]?.cells ?? [];
  if (hasHeader) rows.shift();
  if (!rows.length) throw new ImportError('The file has no rows of data.');
  const long = rows.find(({ cells }) => !isEmpty(cells.slice(first.length)));
  if (long)
    throw new ImportError(
      `Row ${number(long.number)} has ${plural(long.cells.length, 'cell')}, but the first row has ${first.length}. ` +
        'Check the delimiter; a cell that contains it needs quotes.',
    );
  const header = first.map((name) => (hasHeader ? name.trim() : ''));
  const used = header.map((_, i) => i).filter((i) => header[i] || rows.some(({ cells }) => cells[i]));
  for (const row of rows) row.cells = used.map((i) => row.cells[i] ?? '');
  return { names: used.map((i) => header[i] || `column${i + 1}`), rows };
};
