// Values as the driver gives them, as text for people and as JSON. Integers are bigints, so a number is a float.
import neo4j, { type Node, type Path, type Relationship } from 'neo4j-driver-lite';
import { plural } from '../ui/text';

export type { Node, Path, Relationship };
export const isNode = neo4j.isNode as (value: unknown) => value is Node;
export const isRelationship = neo4j.isRelationship as (value: unknown) => value is Relationship;
export const isPath = neo4j.isPath as (value: unknown) => value is Path;

const isPlainObject = (value: object) => {
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
};

// Integers beyond 2^53 become text: JSON readers would round them.
const integer = (value: bigint) => (Number.isSafeInteger(Number(value)) ? value : value.toString());

const float = (value: number) => (Object.is(value, -0) ? '-0.0' : String(value).replace(/^-?\d+$/, '$&.0'));

// The driver writes P1MT for P1M, and nine digits of every fraction.
const temporal = (value: object) =>
  String(value)
    .replace(/(?<=^P.*)T$/, '')
    .replace(/(\.\d*[1-9])0+(?!\d)/, '$1');

const properties = (all: object) => Object.fromEntries(Object.entries(all).map(([key, value]) => [key, toJson(value)]));

const toJson = (value: unknown): unknown => {
  if (typeof value === 'bigint') return integer(value);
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
const write = (json: unknown, margin?: string): string => {
  if (typeof json === 'number' && Number.isFinite(json)) return float(json);
  if (typeof json === 'bigint') return String(json);
  if (json === null || typeof json !== 'object') return JSON.stringify(json);
  const inner = margin && `${margin}  `;
  const [open, close] = Array.isArray(json) ? '[]' : '{}';
  const items = Array.isArray(json)
    ? json.map((item) => write(item, inner))
    : Object.entries(json).map(([key, item]) => `${JSON.stringify(key)}:${margin ? ' ' : ''}${write(item, inner)}`);
  if (!inner || !items.length) return open + items.join(',') + close;
  return open + inner + items.join(`,${inner}`) + margin + close;
};

export const toJsonText = (value: unknown, indented = false): string =>
  write(toJson(value), indented ? '\n' : undefined);

// One line, for table cells and details.
export const toText = (value: unknown): string => {
  if (value === null || value === undefined) return 'null';
  if (typeof value === 'string') return value;
  if (typeof value === 'number') return float(value);
  if (typeof value !== 'object') return String(value);
  const json = toJson(value);
  return typeof json === 'string' ? json : write(json);
};

// Like toText, but gives only the size of a byte array, and tells a UUID from the string that looks the same.
export const toDisplayText = (value: unknown): string => {
  if (ArrayBuffer.isView(value)) return plural(value.byteLength, 'byte');
  return value instanceof neo4j.UUID ? `uuid('${toText(value)}')` : toText(value);
};

// Parses a parameter typed by the user: as JSON if valid, otherwise as text. 1 is an integer, 1.0 a float.
export const fromInput = (text: string): unknown => {
  const trimmed = text.trim();
  if (/^-?\d+$/.test(trimmed)) return BigInt(trimmed);
  try {
    JSON.parse(trimmed);
  } catch {
    return text;
  }
  // JSON.parse knows one kind of number, so integers pass through it as strings with the mark "i"; texts get an "s".
  const marked = trimmed.replace(/"(?:[^"\\]|\\.)*"(\s*:)?|-?\d[\d.eE+-]*/g, (token, isKey) => {
    if (token.startsWith('"')) return isKey ? token : `"s${token.slice(1)}`;
    return /^-?\d+$/.test(token) ? `"i${token}"` : token;
  });
  return JSON.parse(marked, (_, value) => {
    if (typeof value !== 'string') return value;
    return value.startsWith('i') ? BigInt(value.slice(1)) : value.slice(1);
  });
};

export const typeOfInput = (value: unknown): string => {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'list';
  if (typeof value === 'object' && !isPlainObject(value)) return 'set by :param';
  return (
    { bigint: 'integer', number: 'number', boolean: 'true or false', object: 'map' }[typeof value as string] ?? 'text'
  );
};
