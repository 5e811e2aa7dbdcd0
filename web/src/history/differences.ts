// Finds the places at which two states of an entity differ, down to the entries of nested maps and lists.
import { isPlainObject, toLiteral } from '../bolt/values';
import { quoted } from '../cypher/tokens';
import type { Entity } from './source';

export interface Place {
  path: string; // such as address.lines[1]
  before?: string; // a literal; absent if there is no such entry
  after?: string;
}

const longestWholeList = 60; // characters; a shorter list is easier to read as a whole

const isMap = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && isPlainObject(value);
const literal = (value: unknown) => (value === undefined ? undefined : toLiteral(value));

function* inMaps(before: Record<string, unknown>, after: Record<string, unknown>, prefix: string): Generator<Place> {
  const entry = (map: Record<string, unknown>, key: string) => (Object.hasOwn(map, key) ? map[key] : undefined);
  for (const key of new Set([...Object.keys(before), ...Object.keys(after)]))
    yield* inValues(entry(before, key), entry(after, key), prefix + quoted(key));
}

// The common end is left out, so that one inserted or removed item does not make all later items differ.
function* inLists(before: unknown[], after: unknown[], path: string): Generator<Place> {
  let common = 0;
  const most = Math.min(before.length, after.length);
  while (common < most && literal(before.at(-1 - common)) === literal(after.at(-1 - common))) common++;
  const [old, next] = [before, after].map((list) => list.slice(0, list.length - common));
  for (let at = 0; at < Math.max(old.length, next.length); at++) yield* inValues(old[at], next[at], `${path}[${at}]`);
}

function* inValues(before: unknown, after: unknown, path: string): Generator<Place> {
  if (isMap(before) && isMap(after)) return yield* inMaps(before, after, `${path}.`);
  const place = { path, before: literal(before), after: literal(after) };
  if (place.before === place.after) return;
  const isLong = Math.max(place.before?.length ?? 0, place.after?.length ?? 0) > longestWholeList;
  if (isLong && Array.isArray(before) && Array.isArray(after)) yield* inLists(before, after, path);
  else yield place;
}

export const differences = (before: Entity, after: Entity): Place[] => {
  const [old, next] = [before, after].map(({ labels }) => labels?.map((label) => `:${label}`).join('') || undefined);
  const labels = old === next ? [] : [{ path: 'labels', before: old, after: next }];
  return [...labels, ...inMaps(before.properties, after.properties, '')];
};
