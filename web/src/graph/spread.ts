// Lays out a few hundred nodes. Forces alone crowd the well-connected nodes into the middle. Each node is therefore
// pulled towards its own cell of the view afterwards, and nodes that touch push each other away.
import { forceCollide, forceLink, forceManyBody, forceSimulation, forceX, forceY } from 'd3-force';
import type { Point } from './geometry';
import { radial } from './radial';

const pitch = 84; // the side of the square that an average node has to itself, in px
const clearance = 27; // the radius around a node's centre that is kept free, in px

interface Body extends Point {
  home: Point;
}

// Splits the rectangle and its bodies in half recursively. Neighbours stay neighbours, and each body gets an equal
// area.
const allot = (bodies: Body[], corner: Point, size: Point): void => {
  if (bodies.length === 1) {
    bodies[0].home = { x: corner.x + size.x / 2, y: corner.y + size.y / 2 };
    return;
  }
  const axis = size.x > size.y ? 'x' : 'y';
  const sorted = bodies.toSorted((a, b) => a[axis] - b[axis]);
  const half = sorted.length >> 1;
  const first = (size[axis] * half) / sorted.length;
  allot(sorted.slice(0, half), corner, { ...size, [axis]: first });
  allot(sorted.slice(half), { ...corner, [axis]: corner[axis] + first }, { ...size, [axis]: size[axis] - first });
};

export const spread = (count: number, lines: [number, number][], aspect: number): Point[] => {
  const size = { x: pitch * Math.sqrt(count * aspect), y: pitch * Math.sqrt(count / aspect) };
  const bodies: Body[] = radial(count, lines).map(({ x, y }) => ({ x: x * 8 * aspect, y: y * 8, home: { x, y } }));
  const pairs = new Set(lines.filter(([a, b]) => a !== b).map(([a, b]) => Math.min(a, b) * count + Math.max(a, b)));
  const links = [...pairs].map((pair) => ({ source: Math.floor(pair / count), target: pair % count }));
  const simulation = forceSimulation(bodies)
    .stop()
    .force('links', forceLink(links).distance(pitch))
    .force('apart', forceManyBody().strength(-300).theta(1.2))
    .force('x', forceX().strength(0.06 / aspect))
    .force('y', forceY().strength(0.06 * aspect))
    .alphaDecay(0.02)
    .tick(160);
  allot(bodies, { x: -size.x / 2, y: -size.y / 2 }, size);
  simulation
    .force('apart', null)
    .force('x', forceX<Body>(({ home }) => home.x).strength(0.3))
    .force('y', forceY<Body>(({ home }) => home.y).strength(0.3))
    .force('touch', forceCollide(clearance).iterations(2))
    .alpha(0.5)
    .alphaDecay(0.06)
    .tick(90);
  return bodies.map(({ x, y }) => ({ x, y }));
};
