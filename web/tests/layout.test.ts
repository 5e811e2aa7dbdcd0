import { describe, expect, it } from 'vitest';
import { boundsOf, frameOf, nodeScale, roomIn, zoomOf, type Size } from '../src/graph/frame';
import type { Places, Point } from '../src/graph/geometry';
import { grow, layout } from '../src/graph/layout';
import { shapes } from './graphs';

const desktop = { width: 1016, height: 540 };
const phone = { width: 400, height: 520 };
const largest = 20; // the radius of a node

const boxesOf = (count: number) => Array.from({ length: count }, (_, i) => ({ id: `n${i}`, width: 90 }));
const linesOf = (pairs: [number, number][]) => pairs.map(([from, to]) => ({ from: `n${from}`, to: `n${to}` }));
const laidOut = (count: number, pairs: [number, number][], view: Size) => {
  const room = roomIn(view);
  return [...layout(boxesOf(count), linesOf(pairs), room.width / room.height)].at(-1)!;
};

// In pixels on the screen, if all nodes have the largest size.
const measure = (places: Places, view: Size) => {
  const discs = Object.values(places).map((place) => ({ ...place, radius: largest }));
  const zoom = zoomOf(frameOf(discs, view), view);
  const radius = largest * nodeScale(discs, zoom, view);
  let nearest = Infinity;
  discs.forEach((a, i) =>
    discs.slice(0, i).forEach((b) => (nearest = Math.min(nearest, Math.hypot(a.x - b.x, a.y - b.y) * zoom))),
  );
  const { x, y } = boundsOf(discs);
  return { radius, gap: nearest - 2 * radius, width: (x[1] - x[0]) * zoom, height: (y[1] - y[0]) * zoom };
};

describe.each(Object.entries(shapes))('a graph of the shape %s', (_, shape) => {
  it.each([60, 105, 171, 500])('fills the view with %i nodes, which are apart and large enough to see', (count) => {
    const { radius, gap, width, height } = measure(laidOut(count, shape(count), desktop), desktop);
    expect(gap).toBeGreaterThan(2);
    expect(radius).toBeGreaterThan(5);
    expect(width).toBeGreaterThan(0.85 * desktop.width);
    expect(height).toBeGreaterThan(0.7 * desktop.height);
  });
});

it.each([4, 5, 6, 7, 8])('draws a chain of %i nodes without a crossing, which would hide a caption', (count) => {
  const pairs = Array.from({ length: count - 1 }, (_, i): [number, number] => [i, i + 1]);
  const places = laidOut(count, pairs, desktop);
  const lines = linesOf(pairs).map(({ from, to }) => [places[from], places[to]]);
  const side = ([a, b]: Point[], c: Point) => (b.x - a.x) * (c.y - a.y) - (b.y - a.y) * (c.x - a.x);
  const parts = (line: Point[], [c, d]: Point[]) => side(line, c) * side(line, d) < 0;
  expect(lines.filter((one) => lines.some((other) => parts(one, other) && parts(other, one)))).toEqual([]);
});

it('fills an upright view too', () => {
  const { gap, width, height } = measure(laidOut(171, shapes.films(171), phone), phone);
  expect(gap).toBeGreaterThan(2);
  expect(width).toBeGreaterThan(0.7 * phone.width);
  expect(height).toBeGreaterThan(0.7 * phone.height);
});

it('finds room for 200 more neighbours in the midst of 300 nodes', () => {
  const before = laidOut(300, shapes.films(300), desktop);
  const after = grow(before, boxesOf(500), linesOf(shapes.star(500)));
  expect(after).toMatchObject(before);
  const { radius, gap } = measure(after, desktop);
  expect(gap).toBeGreaterThan(1);
  expect(radius).toBeGreaterThan(4);
});
