// Values as the driver gives them, as text for people and as JSON. Integers are bigints, so a number is a float.
import neo4j, { type Node, type Path, type Relationship } from 'neo4j-driver-lite';
import { plural } from '../ui/text';

export type { Node, Path, Relationship };
export const isNode = neo4j.isNode as (value: unknown) => value is Node;
export const isRelationship = neo4j.isRelationship as (value: unknown) => value is Relationship;
export const isPath = neo4j.isPath as (value: unknown) => value is Path;

// The driver stores a map's entries by assignment, which would take the key __proto__ for the object's prototype.
// All other uses of __proto__ work as before: the driver's own errors need them.
if (typeof window !== 'undefined')
  Object.defineProperty(Object.prototype, '__proto__', {
    set(this: object, value: object) {
      if (!isPlainObject(this)) Object.setPrototypeOf(this, value);
      else Object.defineProperty(this, '__proto__', { value, enumerable: true, writable: true, configurable: true });
    },
  });

export const isPlainObject = (value: object) => {
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
};

const float = (value: number) => (Object.is(value, -0) ? '-0.0' : String(value).replace(/^-?\d+$/, '$&.0'));

// The driver writes P1MT for P1M, and nine digits of every fraction.
const temporal = (value: object) =>
  String(value)
    .replace(/(?<=^P.*)T$/, '')
    .replace(/(\.\d*[1-9])0+(?!\d)/, '$1');

// Calls `change` for each node and relationship in the value, and returns the value.
export const forEachEntity = <T>(value: T, change: (entity: Node | Relationship) => void): T => {
  if (isNode(value) || isRelationship(value)) change(value);
  else if (isPath(value)) forEachEntity([value.start, value.end, ...value.segments.map(Object.values)], change);
  else if (Array.isArray(value) || (value && typeof value === 'object' && isPlainObject(value)))
    for (const inner of Object.values(value)) forEachEntity(inner, change);
  return value;
};

const properties = (all: object) => Object.fromEntries(Object.entries(all).map(([key, value]) => [key, toJson(value)]));

const toJson = (value: unknown): unknown => {
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value);
  if (value === null || value === undefined || typeof value !== 'object') return value ?? null;
  if (Array.isArray(value)) return value.map(toJson);
  if (ArrayBuffer.isView(value))
    return [...new Uint8Array(value.buffer, value.byteOffset, value.byteLength)].map(BigInt);
  if (value instanceof neo4j.Vector)
    return [...value.asTypedArray()].map((x) => toJson(value.getType().startsWith('INT') ? BigInt(x) : x));
  if (isNode(value)) return { id: value.elementId, labels: value.labels, properties: properties(value.properties) };
  if (isRelationship(value)) {
    return {
      id: value.elementId,
      type: value.type,
      start: value.startNodeElementId,
      end: value.endNodeElementId,
      properties: properties(value.properties),
    };
  }
  if (isPath(value)) {
    return [toJson(value.start), ...value.segments.flatMap((step) => [toJson(step.relationship), toJson(step.end)])];
  }
  if (isPlainObject(value)) return properties(value);
  if (neo4j.isPoint(value))
    return { srid: toJson(value.srid), x: value.x, y: value.y, ...(value.z !== undefined && { z: value.z }) };
  return temporal(value);
};

// JSON.stringify would write 1.0 as 1. `margin` starts each line; without one, all is on one line.
const write = (json: unknown, integer: (value: bigint) => string, margin?: string): string => {
  if (typeof json === 'number' && Number.isFinite(json)) return float(json);
  if (typeof json === 'bigint') return integer(json);
  if (json === null || typeof json !== 'object') return JSON.stringify(json);
  const inner = margin && `${margin}  `;
  const [open, close] = Array.isArray(json) ? '[]' : '{}';
  const items = Array.isArray(json)
    ? json.map((item) => write(item, integer, inner))
    : Object.entries(json).map(
        ([key, item]) => `${JSON.stringify(key)}:${margin ? ' ' : ''}${write(item, integer, inner)}`,
      );
  if (!inner || !items.length) return open + items.join(',') + close;
  return open + inner + items.join(`,${inner}`) + margin + close;
};

export const toJsonText = (value: unknown, indented = false): string =>
  write(toJson(value), String, indented ? '\n' : undefined);

// For a file. Integers beyond 2^53 become texts, because many readers of JSON would round them.
export const toExportedJson = (value: unknown): string =>
  write(toJson(value), (integer) => (Number.isSafeInteger(Number(integer)) ? `${integer}` : `"${integer}"`));

// The plain text of a value, as it is typed into a field.
export const toText = (value: unknown): string => {
  if (value === null || value === undefined) return 'null';
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return float(value);
  if (typeof value !== 'object') return String(value);
  const json = toJson(value);
  return typeof json === 'string' ? json : write(json, String);
};

// For captions: like toText, but gives only the size of a byte array, and tells a UUID from the string that looks the same.
export const toDisplayText = (value: unknown): string => {
  if (ArrayBuffer.isView(value)) return plural(value.byteLength, 'byte');
  return value instanceof neo4j.UUID ? `uuid('${toText(value)}')` : toText(value);
};

const temporalTypes = Object.entries({
  date: neo4j.isDate,
  datetime: neo4j.isDateTime,
  localdatetime: neo4j.isLocalDateTime,
  time: neo4j.isTime,
  localtime: neo4j.isLocalTime,
  duration: neo4j.isDuration,
}) as [string, (value: unknown) => boolean][];

// A text in which values of different types never look the same, as in Cypher.
export const toLiteral = (value: unknown): string => {
  if (typeof value === 'string') return JSON.stringify(value);
  if (value === null || typeof value !== 'object') return toText(value);
  if (Array.isArray(value)) return `[${value.map(toLiteral).join(', ')}]`;
  if (isPlainObject(value)) {
    const entries = Object.entries(value).map(([key, item]) => `${JSON.stringify(key)}: ${toLiteral(item)}`);
    return `{${entries.join(', ')}}`;
  }
  if (ArrayBuffer.isView(value)) return `bytes(${toText(value)})`;
  if (value instanceof neo4j.Vector) return `vector(${toText(value)})`;
  if (neo4j.isPoint(value)) return `point(${toText(value)})`;
  const type = value instanceof neo4j.UUID ? 'uuid' : temporalTypes.find(([, has]) => has(value))?.[0];
  return type ? `${type}('${toText(value)}')` : toText(value);
};

// Texts that would be invisible in part, or would look like a number, a list, a date, a duration or another value.
const needsQuotes =
  /^$|^\s|\s$|^["[{]|^(true|false|null|NaN|-?Infinity|\w+\(.*\)|\d+ bytes?|-?\d+(\.\d+)?(e[+-]?\d+)?)$|^([+-]?\d{4,}-\d\d-\d\d|\d\d:\d\d)[\d:.TZ+-]*(\[.*\])?$|^PT?-?\d[\d.YMDTHS-]*$/;

// For tables and details: a literal, but without the quotes or the type's name where those are not needed.
export const toShownText = (value: unknown): string => {
  if (typeof value === 'string' && !needsQuotes.test(value)) return value;
  return temporalTypes.some(([, has]) => has(value)) ? toText(value) : toLiteral(value);
};

// An input that is valid JSON, but whose number the database cannot hold.
export class Unstorable {
  constructor(readonly reason: string) {}
}

// The significant digits of a number's text.
const digitsOf = (text: string) => text.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '');

// Whether the float has all the digits that were typed for it. 0.1 has, but 9007199254740993.0 has not.
const isAsTyped = (value: number, text: string): boolean => {
  const typed = digitsOf(text);
  const rounded = value.toPrecision(Math.min(100, typed.length || 1));
  return typed === digitsOf(String(value)) || typed === digitsOf(rounded);
};

// Parses a value typed by the user: as JSON if valid, otherwise as text. 1 is an integer, 1.0 a float, and 01 a text.
export const fromInput = (text: string): unknown => {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  // JSON.parse knows one kind of number, so numbers pass through it as strings with the mark "n"; texts get an "s".
  const marked = text.replace(/"(?:[^"\\]|\\.)*"(\s*:)?|-?\d[\d.eE+-]*/g, (token, isKey) => {
    if (token.startsWith('"')) return isKey ? token : `"s${token.slice(1)}`;
    return `"n${token}"`;
  });
  let refusal: Unstorable | undefined;
  const numberOf = (digits: string) => {
    const number = /^-?\d+$/.test(digits) ? BigInt(digits) : Number(digits);
    const fits = typeof number === 'bigint' ? BigInt.asIntN(64, number) === number : Number.isFinite(number);
    if (!fits) refusal = new Unstorable(`${digits} is too large for a number. Put it in double quotes to send a text.`);
    else if (typeof number === 'number' && !isAsTyped(number, digits))
      refusal = new Unstorable(`No float is ${digits}. Enter the nearest one, ${float(number)}, or use a text.`);
    return number;
  };
  const value: unknown = JSON.parse(marked, (_, item) => {
    if (typeof item !== 'string') return item;
    return item.startsWith('n') ? numberOf(item.slice(1)) : item.slice(1);
  });
  return refusal ?? value;
};

export const typeOfInput = (value: unknown): string => {
  if (value === null) return 'null';
  if (value instanceof Unstorable) return 'cannot be stored';
  if (Array.isArray(value)) return 'list';
  if (typeof value === 'object' && !isPlainObject(value)) return 'set by :param';
  return (
    { bigint: 'integer', number: 'number', boolean: 'true or false', object: 'map' }[typeof value as string] ?? 'text'
  );
};
