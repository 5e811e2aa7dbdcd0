// Where a large graph's layout begins: each connected part as a tree around its best connected node, every subtree in
// a sector of its own. From there ForceAtlas2 needs a fraction of the steps that it needs from a random start.
import type { Point } from './geometry';

interface Tree {
  order: number[]; // parents before their children
  parent: Int32Array; // -1: a root
}

const span = (count: number, neighbours: number[][]): Tree => {
  const parent = new Int32Array(count).fill(-2); // not reached yet
  const order: number[] = [];
  const roots = neighbours.map((_, node) => node).sort((a, b) => neighbours[b].length - neighbours[a].length);
  for (const root of roots) {
    if (parent[root] !== -2) continue;
    parent[root] = -1;
    order.push(root);
    for (let at = order.length - 1; at < order.length; at++) {
      for (const next of neighbours[order[at]]) {
        if (parent[next] !== -2) continue;
        parent[next] = order[at];
        order.push(next);
      }
    }
  }
  return { order, parent };
};

export const radial = (count: number, lines: [number, number][]): Point[] => {
  const neighbours: number[][] = Array.from({ length: count }, () => []);
  for (const [from, to] of lines) {
    neighbours[from].push(to);
    neighbours[to].push(from);
  }
  const { order, parent } = span(count, neighbours);
  const size = new Int32Array(count).fill(1);
  for (const node of order.toReversed()) if (parent[node] >= 0) size[parent[node]] += size[node];
  const begin = new Float64Array(count); // of the sector, as a share of the circle
  const taken = new Float64Array(count);
  const depth = new Int32Array(count);
  let all = 0;
  return order.reduce<Point[]>((places, node) => {
    const up = parent[node];
    begin[node] = up < 0 ? all : begin[up] + taken[up];
    if (up < 0) all += size[node] / count;
    else {
      taken[up] += size[node] / count;
      depth[node] = depth[up] + 1;
    }
    const angle = (begin[node] + size[node] / count / 2) * 2 * Math.PI;
    const r = (depth[node] + (up < 0 && size[node] < count ? 1 : 0)) * 10 + node / count;
    places[node] = { x: r * Math.cos(angle), y: r * Math.sin(angle) };
    return places;
  }, []);
};
