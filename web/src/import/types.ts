// The types that a column can have, and which of them its cells suggest.

export interface ColumnType {
  title: string;
  read: (cell: string) => unknown; // undefined: the cell is not of this type
  convert?: string; // the Cypher function that is applied to what `read` gives
}

const integer = (cell: string): bigint | undefined =>
  /^[+-]?\d+$/.test(cell) && BigInt.asIntN(64, BigInt(cell)) === BigInt(cell) ? BigInt(cell) : undefined;

const float = (cell: string): number | undefined =>
  /^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(cell) && Number.isFinite(Number(cell)) ? Number(cell) : undefined;

const boolean = (cell: string): boolean | undefined => (/^(true|false)$/i.test(cell) ? /^t/i.test(cell) : undefined);

// JavaScript turns 30 February into a day of March, so the date has to come back as it was.
const date = (cell: string): string | undefined =>
  /^\d{4}-\d\d-\d\d$/.test(cell) && new Date(cell).toJSON()?.startsWith(cell) ? cell : undefined;

const time = String.raw`^(.{10})[T ]((?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d(?:\.\d{1,9})?)?`;
const dateAnd =
  (rest: RegExp) =>
  (cell: string): string | undefined => {
    const [, day = '', clock] = rest.exec(cell) ?? [];
    return date(day) && `${day}T${clock}`;
  };

const trimmed =
  (read: ColumnType['read']) =>
  (cell: string): unknown =>
    cell.trim() ? read(cell.trim()) : null;

const all = {
  text: { title: 'Text', read: (cell) => cell || null },
  integer: { title: 'Integer', read: trimmed(integer) },
  float: { title: 'Float', read: trimmed(float) },
  commaFloat: {
    title: 'Float, as 1,5',
    read: trimmed((cell) => (cell.includes('.') ? undefined : float(cell.replace(',', '.')))),
  },
  boolean: { title: 'Boolean', read: trimmed(boolean) },
  date: { title: 'Date', read: trimmed(date), convert: 'date' },
  localDateTime: { title: 'Date and time', read: trimmed(dateAnd(new RegExp(`${time})$`))), convert: 'localdatetime' },
  dateTime: {
    title: 'Date, time, zone',
    read: trimmed(dateAnd(new RegExp(String.raw`${time}(?:Z|[+-](?:0\d|1[0-7]):?[0-5]\d))$`))),
    convert: 'datetime',
  },
} satisfies Record<string, ColumnType>;

export type TypeName = keyof typeof all;
export const types: Record<TypeName, ColumnType> = all;

// As numbers, a postcode 01067 and a telephone +4930 would lose something, and so would more digits than a float keeps.
const staysAsWritten = (cell: string): boolean => !/^\s*(\+|-?0\d)/.test(cell);
const fitsFloat = (cell: string): boolean =>
  cell.replace(/e.*|\D/gi, '').replace(/^0+/, '').length <= 15 || String(Number(cell)) === cell;

const guesses: [TypeName, (cell: string) => boolean][] = [
  ['integer', staysAsWritten],
  ['float', (cell) => staysAsWritten(cell) && fitsFloat(cell)],
  ['boolean', () => true],
  ['date', () => true],
  ['localDateTime', () => true],
  ['dateTime', () => true],
];

// The type that all cells have. 1,5 stays text, since 1,500 could be either of two numbers.
export const typeOf = (cells: string[]): TypeName => {
  const filled = cells.filter((cell) => cell.trim());
  const found = guesses.find(([name, safe]) =>
    filled.every((cell) => types[name].read(cell) !== undefined && safe(cell)),
  );
  return filled.length && found ? found[0] : 'text';
};
