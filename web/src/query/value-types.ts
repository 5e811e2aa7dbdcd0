// The types of property that the details panel can write, and how a typed text becomes a value of each type.
import neo4j from 'neo4j-driver-lite';
import { fromInput, toJsonText, typeOfInput } from '../bolt/values';

export interface ValueType {
  name: string;
  expected: string; // completes "The value must be"
  example: string;
  has: (value: unknown) => boolean;
  read: (text: string) => unknown; // undefined if the text is no value of this type
  convert?: string; // the Cypher function that validates and converts the result of `read`
}

const checked = (type: ValueType): ValueType => ({
  ...type,
  read: (text) => [type.read(text)].find(type.has),
});

// An integer counts as a float if the float has the same value.
const asFloat = (value: unknown) =>
  typeof value === 'bigint' && BigInt(Number(value)) === value ? Number(value) : value;

const string: ValueType = {
  name: 'text',
  expected: 'a text',
  example: '',
  has: (value) => typeof value === 'string',
  read: String,
};
const integer = checked({
  name: 'integer',
  expected: 'an integer',
  example: '42',
  has: (value) => typeof value === 'bigint',
  read: fromInput,
});
const float = checked({
  name: 'float',
  expected: 'a number, such as 1.5',
  example: '1.5',
  has: Number.isFinite,
  read: (text) => asFloat(fromInput(text)),
});
const boolean = checked({
  name: 'boolean',
  expected: 'true or false',
  example: 'true',
  has: (value) => typeof value === 'boolean',
  read: fromInput,
});

const listOf = (item: ValueType, example: string): ValueType =>
  checked({
    name: `list of ${item.name}s`,
    expected: `a list of ${item.name}s, such as ${example}`,
    example,
    has: (value) => Array.isArray(value) && value.every(item.has),
    read: (text) => {
      const list = fromInput(text);
      return item === float && Array.isArray(list) ? list.map(asFloat) : list;
    },
  });
const lists = [
  listOf(string, '["a", "b"]'),
  listOf(integer, '[1, 2]'),
  listOf(float, '[1.5, 2.0]'),
  listOf(boolean, '[true, false]'),
];
// An empty list has no type of element to keep.
const emptyList: ValueType = {
  ...lists[0],
  expected: 'a list with elements of one type, such as ["a", "b"]',
  read: (text) => lists.map((list) => list.read(text)).find(Boolean),
};

const point: ValueType = {
  name: 'point',
  expected: 'a point, such as {"x": 1, "y": 2}',
  example: '{"latitude": 59.9, "longitude": 10.7}',
  has: neo4j.isPoint,
  // point() gives null for null or for a map with a null, and setting null would remove the property.
  read: (text) => {
    const map = fromInput(text);
    const isMap = typeOfInput(map) === 'map';
    return isMap && !Object.values(map as object).includes(null) ? map : undefined;
  },
  convert: 'point',
};

const temporal = (name: string, has: ValueType['has'], example: string): ValueType => ({
  name,
  expected: `a ${name}, such as ${example}`,
  example,
  has,
  read: (text) => text.trim() || undefined,
  convert: name,
});

export const valueTypes: ValueType[] = [
  string,
  integer,
  float,
  boolean,
  temporal('date', neo4j.isDate, '2026-01-31'),
  temporal('datetime', neo4j.isDateTime, '2026-01-31T12:00Z'),
  temporal('localdatetime', neo4j.isLocalDateTime, '2026-01-31T12:00'),
  temporal('time', neo4j.isTime, '12:00Z'),
  temporal('localtime', neo4j.isLocalTime, '12:00'),
  temporal('duration', neo4j.isDuration, 'P1DT2H'),
  point,
  ...lists,
];

// A text field reports every line end as LF. This function gives each line the end that it had in the old text.
const withLineEndsOf = (old: string, edited: string): string => {
  const ends = old.match(/\r\n|\r|\n/g) ?? ['\n'];
  const [before, after] = [old.split(/\r\n|\r|\n/), edited.split(/\r\n|\r|\n/)];
  const firstChange = after.findIndex((line, i) => line !== before[i]);
  const shift = before.length - after.length;
  const oldLine = (i: number) => (firstChange < 0 || i < firstChange ? i : Math.max(firstChange, i + shift));
  return after.reduce((text, line, i) => text + (ends[oldLine(i - 1)] ?? ends.at(-1)) + line);
};

// The type that an edit of the value keeps, or undefined if only Cypher can change the value.
export const typeToKeep = (old: unknown): ValueType | undefined => {
  if (typeof old === 'string') return { ...string, read: (text) => withLineEndsOf(old, text) };
  if (Array.isArray(old) && !old.length) return emptyList;
  if (Array.isArray(old) && old.some((item) => fromInput(toJsonText(item)) !== item)) return undefined;
  return valueTypes.find(({ has }) => has(old));
};
