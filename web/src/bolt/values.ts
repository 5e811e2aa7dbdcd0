// Values as the driver gives them, as text for people and as plain JSON.
import neo4j, { type Node, type Path, type Relationship } from 'neo4j-driver-lite';

export type { Node, Path, Relationship };
export const isNode = neo4j.isNode as (value: unknown) => value is Node;
export const isRelationship = neo4j.isRelationship as (value: unknown) => value is Relationship;
export const isPath = neo4j.isPath as (value: unknown) => value is Path;

const isPlainObject = (value: object) => {
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
};

// Integers beyond 2^53 become text: JSON readers would round them.
const integer = (value: bigint) => (Number.isSafeInteger(Number(value)) ? Number(value) : value.toString());

const properties = (all: object) => Object.fromEntries(Object.entries(all).map(([key, value]) => [key, toJson(value)]));

export const toJson = (value: unknown): unknown => {
  if (typeof value === 'bigint') return integer(value);
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value);
  if (value === null || value === undefined || typeof value !== 'object') return value ?? null;
  if (Array.isArray(value)) return value.map(toJson);
  if (ArrayBuffer.isView(value)) return [...new Uint8Array(value.buffer, value.byteOffset, value.byteLength)];
  if (value instanceof neo4j.Vector) return [...value.asTypedArray()].map(toJson);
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
  return String(value); // dates, times, durations: their ISO form
};

// One line, for table cells and details.
export const toText = (value: unknown): string => {
  if (value === null || value === undefined) return 'null';
  if (typeof value === 'string') return value;
  if (typeof value !== 'object') return String(value);
  const json = toJson(value);
  return typeof json === 'string' ? json : JSON.stringify(json);
};

// Parses a parameter typed by the user: as JSON if valid, otherwise as text. Whole numbers are integers.
export const fromInput = (text: string): unknown => {
  const trimmed = text.trim();
  if (/^-?\d+$/.test(trimmed)) return BigInt(trimmed);
  try {
    return withIntegers(JSON.parse(trimmed));
  } catch {
    return text;
  }
};

const withIntegers = (value: unknown): unknown => {
  if (typeof value === 'number') return Number.isSafeInteger(value) ? BigInt(value) : value;
  if (Array.isArray(value)) return value.map(withIntegers);
  if (value === null || typeof value !== 'object') return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, withIntegers(inner)]));
};

export const typeOfInput = (value: unknown): string => {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'list';
  return (
    { bigint: 'integer', number: 'number', boolean: 'true or false', object: 'map' }[typeof value as string] ?? 'text'
  );
};
