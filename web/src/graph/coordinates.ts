// The layout by coordinates that nodes have as a point, as latitude and longitude, or as x and y.
import neo4j from 'neo4j-driver-lite';
import type { Node } from '../bolt/values';
import { boundsOf, zoomOf, type Size } from './frame';
import type { Places, Point } from './geometry';

export type Locate = (node: Node) => Point | undefined;

const pairs = [
  { x: /lon(g(itude)?)?|lng/i, y: /lat(itude)?/i, degrees: true },
  { x: /^x|x$/i, y: /^y|y$/i, degrees: false },
];
const gap = 30; // px between nodes that have no coordinates

const numberOf = (value: unknown): number => (/^-?[\d.]/.test(String(value)) ? Number(value) : NaN);

// North is up. Degrees are projected as on a web map (Mercator).
const project = (x: number, y: number, degrees: boolean): Point | undefined => {
  if (!Number.isFinite(x + y)) return undefined;
  if (!degrees || Math.abs(y) > 90) return { x, y: -y };
  const radians = (Math.max(-85, Math.min(85, y)) * Math.PI) / 180;
  return { x, y: (-Math.asinh(Math.tan(radians)) * 180) / Math.PI };
};

// Returns the kinds of coordinates that these nodes have, keyed by title.
export const coordinatesOf = (nodes: Node[]): Map<string, Locate> => {
  const keys = [...new Set(nodes.flatMap(({ properties }) => Object.keys(properties)))];
  const ways = new Map<string, Locate>();
  for (const key of keys) {
    ways.set(`the point ${key}`, ({ properties: { [key]: at } }) =>
      neo4j.isPoint(at) ? project(at.x, at.y, [4326, 4979].includes(Number(at.srid))) : undefined,
    );
    for (const { x, y, degrees } of pairs.filter((pair) => pair.x.test(key))) {
      const other = keys.find((name) => y.test(name) && name.replace(y, '') === key.replace(x, ''));
      if (other)
        ways.set(`${key} and ${other}`, ({ properties }) =>
          project(numberOf(properties[key]), numberOf(properties[other]), degrees),
        );
    }
  }
  return new Map([...ways].filter(([, locate]) => nodes.some(locate)));
};

// Nodes with equal coordinates form a small spiral. Nodes without coordinates are placed in rows at the bottom.
export const byCoordinates = (nodes: Node[], locate: Locate, room: Size): Places => {
  const points = nodes.map(locate);
  const bounds = boundsOf(points.filter((point) => !!point));
  const zoom = Number.isFinite(zoomOf(bounds, room)) ? zoomOf(bounds, room) : 1;
  const bottom = (bounds.y[1] - bounds.y[0]) * zoom;
  const perRow = Math.ceil(room.width / gap);
  const counts = new Map<string, number>();
  const place = (point?: Point): Point => {
    const key = `${point?.x} ${point?.y}`;
    const nth = counts.get(key) ?? 0;
    counts.set(key, nth + 1);
    if (!point) return { x: (nth % perRow) * gap, y: bottom + (2 + Math.floor(nth / perRow)) * gap };
    const [radius, angle] = [8 * Math.sqrt(nth), 2.4 * nth];
    return {
      x: (point.x - bounds.x[0]) * zoom + radius * Math.cos(angle),
      y: (point.y - bounds.y[0]) * zoom + radius * Math.sin(angle),
    };
  };
  return Object.fromEntries(nodes.map((node, i) => [node.elementId, place(points[i])]));
};
