// How far each relationship bends, so that it neither covers another one between the same nodes nor runs behind a node.
// A relationship behind a node would read as two relationships of that node.
import { boundsOf } from './frame';
import type { Line, Places, Point } from './geometry';
import { curve, distanceTo } from './shapes';

const step = 0.25;
const clearance = 26; // px from a node's centre
const mostTried = 8; // bends of one relationship
const mostChecks = 200_000; // pairs of a relationship and a node. In larger graphs, only the important ones avoid nodes.

// The bends in the order of preference: straight, and then to alternate sides.
const nthBend = (n: number) => (n % 2 ? step : -step) * Math.ceil(n / 2);

export const runsBehindNode = (nodes: Point[], from: Point, to: Point, bend: number): boolean => {
  const course = curve(from, to, bend);
  const { x, y } = boundsOf(course);
  const isNear = (value: number, [low, high]: [number, number]) => value > low - clearance && value < high + clearance;
  return nodes.some(
    (at) => at !== from && at !== to && isNear(at.x, x) && isNear(at.y, y) && distanceTo(course, at) < clearance,
  );
};

// Returns the curvature of each line. `places` has only the nodes that are drawn.
export const bendsOf = (places: Places, lines: Line[], isImportant: (at: number) => boolean): number[] => {
  const nodes = Object.values(places);
  const checksAll = lines.length * nodes.length <= mostChecks;
  const taken = new Map<string, Set<number>>();
  return lines.map((line, at) => {
    const [from, to] = [line.from, line.to].sort();
    const used = taken.get(`${from} ${to}`) ?? new Set<number>();
    taken.set(`${from} ${to}`, used);
    const free: number[] = [];
    // Of the bends before the number that are in use, at most mostTried have been skipped.
    for (let n = Math.max(0, used.size - mostTried); free.length < mostTried; n++) if (!used.has(n)) free.push(n);
    const checks = from !== to && (checksAll || isImportant(at));
    const n =
      free.find((each) => !checks || !runsBehindNode(nodes, places[from], places[to], nthBend(each))) ?? free[0];
    used.add(n);
    return nthBend(n) * (from === line.from ? 1 : -1);
  });
};
