// A result as a file. Made here: nothing is sent anywhere.
import { toExportedJson, toText } from '../bolt/values';
import { rowOf } from './json';
import type { Result } from './result';

const slice = 5000; // rows for each part, so that no single string holds a million of them

// Spreadsheets evaluate a cell that begins like this, in quotes too. After an apostrophe it is text.
const formula = /^\s*[=+\-@＝＋－＠]|^[\t\r]/;

export const csvField = (value: unknown): string => {
  if (value === null) return '';
  const plain = toText(value);
  const isNumber = typeof value === 'bigint' || Number.isFinite(value);
  const text = !isNumber && formula.test(plain) ? `'${plain}` : plain;
  return /[",;\t\r\n]|^\s|\s$|^$/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
};

export const toCsv = ({ columns, rows }: Pick<Result, 'columns' | 'rows'>): string[] => {
  const parts = [`${columns.map(csvField).join(',')}\r\n`];
  for (let from = 0; from < rows.length; from += slice) {
    parts.push(
      rows
        .slice(from, from + slice)
        .map((row) => `${row.map(csvField).join(',')}\r\n`)
        .join(''),
    );
  }
  return parts;
};

export const toJsonParts = (result: Result): string[] => {
  const parts = ['[\n'];
  for (let from = 0; from < result.rows.length; from += slice) {
    const end = Math.min(result.rows.length, from + slice);
    const some = [];
    for (let i = from; i < end; i++) some.push(toExportedJson(rowOf(result, i)));
    parts.push(some.join(',\n'), end < result.rows.length ? ',\n' : '\n');
  }
  return [...parts, ']\n'];
};

export const download = (name: string, parts: BlobPart[], type: string) => {
  const address = URL.createObjectURL(new Blob(parts, { type }));
  const link = document.createElement('a');
  link.href = address;
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(address), 60_000);
};
