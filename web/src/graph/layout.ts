// Node positions. Small graphs get a careful layout in which captions overlap neither each other nor
// relationships; medium ones are spread over the view; large ones get ForceAtlas2. Coordinates are pixels at 100% zoom,
// y downwards. Runs in a worker.
import forceAtlas2 from 'graphology-layout-forceatlas2';
import Graph from 'graphology';
import { boundsOf } from './frame';
import type { Box, Line, Places, Point } from './geometry';
import { radial } from './radial';
import { spread } from './spread';

interface Body extends Point {
  vx: number;
  vy: number;
  width: number;
}
type Pairs = [number, number][];

export const carefulNodes = 90;
const spreadNodes = 1000;
const captionHeight = 62; // of a node with the caption below it
const spring = 104;

const push = (all: Body[], aspect: number) => {
  for (let i = 0; i < all.length; i++) {
    for (let j = i + 1; j < all.length; j++) {
      const a = all[i];
      const b = all[j];
      const dx = (b.x - a.x) / aspect || 0.1;
      const dy = b.y - a.y || 0.1;
      const d2 = dx * dx + dy * dy + 20;
      const force = 9000 / (d2 * Math.sqrt(d2));
      a.vx -= dx * force * aspect;
      a.vy -= dy * force;
      b.vx += dx * force * aspect;
      b.vy += dy * force;
    }
  }
};

const pull = (all: Body[], lines: Pairs) => {
  for (const [from, to] of lines) {
    const a = all[from];
    const b = all[to];
    const d = Math.hypot(b.x - a.x, b.y - a.y) || 1;
    const force = ((d - spring) * 0.045) / d;
    a.vx += (b.x - a.x) * force;
    a.vy += (b.y - a.y) * force;
    b.vx -= (b.x - a.x) * force;
    b.vy -= (b.y - a.y) * force;
  }
};

// A node is a box as wide as its caption; boxes that touch move apart the shorter way.
const separate = (all: Body[]) => {
  for (let i = 0; i < all.length; i++) {
    for (let j = i + 1; j < all.length; j++) {
      const a = all[i];
      const b = all[j];
      const overX = (a.width + b.width) / 2 + 8 - Math.abs(a.x - b.x);
      const overY = captionHeight - Math.abs(a.y - b.y);
      if (overX <= 0 || overY <= 0) continue;
      const axis = overX < overY ? 'x' : 'y';
      const step = ((a[axis] < b[axis] ? -1 : 1) * Math.min(overX, overY)) / 2;
      a[axis] += step;
      b[axis] -= step;
    }
  }
};

const simulate = (boxes: Box[], lines: Pairs, aspect: number, turn: number): Body[] => {
  const steps = 420;
  const all = boxes.map((box, i) => {
    const r = 26 * Math.sqrt(((i * 7 + turn * 5) % boxes.length) + 0.5);
    const angle = (i * 2.4) / (1 + (turn % 4)) + turn; // a mere rotation would repeat the same crossings
    return { x: r * Math.cos(angle) * aspect, y: r * Math.sin(angle), vx: 0, vy: 0, width: box.width };
  });
  for (let step = 0; step < steps; step++) {
    const heat = 1 - step / steps;
    push(all, aspect);
    pull(all, lines);
    for (const body of all) {
      body.vx -= (body.x * 0.012) / aspect;
      body.vy -= body.y * 0.02;
      body.x += body.vx * heat;
      body.y += body.vy * heat;
      body.vx *= 0.6;
      body.vy *= 0.6;
    }
    if (step > steps / 2) separate(all);
  }
  return all;
};

const side = (a: Point, b: Point, c: Point) => (b.x - a.x) * (c.y - a.y) - (b.y - a.y) * (c.x - a.x);
const cross = (a: Point, b: Point, c: Point, d: Point) =>
  side(a, b, c) * side(a, b, d) < 0 && side(c, d, a) * side(c, d, b) < 0;

// Layout penalty: relationships that cross and, worse, those that run through another node's caption.
const faults = (all: Body[], lines: Pairs): number => {
  let sum = 0;
  lines.forEach(([from, to], i) => {
    const a = all[from];
    const b = all[to];
    for (let j = i + 1; j < lines.length; j++) {
      const [c, d] = lines[j];
      if (c !== from && c !== to && d !== from && d !== to && cross(a, b, all[c], all[d])) sum += 1;
    }
    all.forEach((body, k) => {
      if (k === from || k === to) return;
      const { x, y, width } = body;
      if (cross(a, b, { x: x - 22, y: y - 18 }, { x: x + 22, y: y + 22 })) sum += 6;
      if (cross(a, b, { x: x - width / 2, y: y + 24 }, { x: x + width / 2, y: y + 24 })) sum += 6;
    });
  });
  return sum;
};

const careful = (boxes: Box[], lines: Pairs, aspect: number): Point[] => {
  const turns = Math.max(1, Math.min(24, Math.round(16_000 / boxes.length ** 2)));
  let best = simulate(boxes, lines, aspect, 0);
  let least = faults(best, lines);
  for (let turn = 1; turn < turns && least > 0; turn++) {
    const next = simulate(boxes, lines, aspect, turn);
    const bad = faults(next, lines);
    if (bad < least) [best, least] = [next, bad];
  }
  return best;
};

const steps = 12; // iterations between clock checks
const between = 70; // px on average between neighbours in a large graph

// Runs until the time is up. Intermediate layouts are shown, so the user does not wait at a blank page.
function* large(boxes: Box[], lines: Pairs, ms: number): Generator<Point[]> {
  const graph = new Graph({ multi: true });
  radial(boxes.length, lines).forEach((place, i) => graph.addNode(i, place));
  for (const [from, to] of lines) if (from !== to) graph.addEdge(from, to);
  const settings = { ...forceAtlas2.inferSettings(graph), barnesHutOptimize: boxes.length > 1000, barnesHutTheta: 0.9 };
  const end = performance.now() + ms;
  const most = 600;
  for (let i = 0; i < most && performance.now() < end; i += steps) {
    forceAtlas2.assign(graph, { iterations: steps, settings });
    yield scaled(boxes.map((_, node) => graph.getNodeAttributes(node) as Point));
  }
}

// To pixels: as much room for each node as in a small graph.
const scaled = (places: Point[]): Point[] => {
  const middle = { x: 0, y: 0 };
  for (const place of places) {
    middle.x += place.x / places.length;
    middle.y += place.y / places.length;
  }
  const spread = Math.sqrt(
    places.reduce((sum, p) => sum + (p.x - middle.x) ** 2 + (p.y - middle.y) ** 2, 0) / places.length,
  );
  const scale = (between * Math.sqrt(places.length)) / 2 / (spread || 1);
  return places.map((place) => ({ x: (place.x - middle.x) * scale, y: (place.y - middle.y) * scale }));
};

const longest = 5000; // ms that a large graph's layout may take

const fewNodes = 12; // they have room to spare

// Widens the layout to the view's shape, or makes it higher. No two nodes come closer by that.
const stretched = (places: Point[], aspect: number): Point[] => {
  if (places.length <= fewNodes) return places;
  const { x, y } = boundsOf(places);
  const wider = Math.min(3, Math.max(1 / 3, (aspect * (y[1] - y[0])) / (x[1] - x[0])));
  return places.map((place) => ({ x: place.x * Math.max(1, wider), y: place.y / Math.min(1, wider) }));
};

// Successively better positions; the last ones are final. `aspect` is the view's width divided by its height.
export function* layout(boxes: Box[], lines: Line[], aspect: number, ms = longest): Generator<Places> {
  const index = new Map(boxes.map((box, i) => [box.id, i]));
  const pairs: Pairs = lines.map((line) => [index.get(line.from)!, index.get(line.to)!]);
  const named = (places: Point[]): Places =>
    Object.fromEntries(stretched(places, aspect).map(({ x, y }, i) => [boxes[i].id, { x, y }]));
  if (boxes.length <= carefulNodes) yield named(careful(boxes, pairs, Math.min(1.5, Math.max(0.7, Math.sqrt(aspect)))));
  else if (boxes.length <= spreadNodes) yield named(spread(boxes.length, pairs, aspect));
  else for (const places of large(boxes, pairs, ms)) yield named(places);
}

const firstRing = 110; // px from the neighbour
const ringGap = 45;
const leastRings = 4; // that are compared; more only until a free place is found
const roomy = 110; // px to other nodes, beyond which a place gets no better
const tight = 54; // px to another node, below which a place is taken

// The best free place on rings around `home`: near to it, and far from the others.
const freePlace = (home: Point, all: Point[]): Point => {
  const ringOf = all.map((place) => Math.hypot((place.x - home.x) / 1.3, place.y - home.y));
  let best: Point | undefined;
  let most = -Infinity;
  for (let ring = 0; ring < leastRings || !best; ring++) {
    const r = firstRing + ring * ringGap;
    const others = all.filter((_, i) => Math.abs(ringOf[i] - r) < 1.5 * roomy);
    const angles = Math.max(24, Math.round(r / 8));
    for (let i = 0; i < angles; i++) {
      const angle = (i / angles) * 2 * Math.PI;
      const place = { x: home.x + Math.cos(angle) * r * 1.3, y: home.y + Math.sin(angle) * r };
      if (others.some(({ x, y }) => (x - place.x) ** 2 + (y - place.y) ** 2 < tight ** 2)) continue;
      let good = -r * 0.3;
      for (const other of others) good -= Math.max(0, roomy - Math.hypot((other.x - place.x) * 0.7, other.y - place.y));
      if (good > most) [most, best] = [good, place];
    }
  }
  return best;
};

// New nodes find free positions around a neighbour; existing nodes do not move.
export const grow = (places: Places, boxes: Box[], lines: Line[]): Places => {
  const all: Places = { ...places };
  const taken = Object.values(all);
  for (const { id } of boxes) {
    if (all[id]) continue;
    const line = lines.find(({ from, to }) => (from === id && all[to]) || (to === id && all[from]));
    all[id] = freePlace(line ? (all[line.from] ?? all[line.to]) : { x: 0, y: 0 }, taken);
    taken.push(all[id]);
  }
  return all;
};
