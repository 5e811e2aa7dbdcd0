// Gives a path a corridor of its own through a picture, where no other node lies on its relationships or its captions.
import { boundsOf, type Size } from './frame';
import type { Box, Places } from './geometry';

const leastPitch = 150; // px between two nodes of a row, which leaves room for a relationship's type
const rowGap = 100; // px
const clearance = 80; // px between the path and the other nodes

// The path runs in rows, alternately to the right and to the left, so that it fits into `room` as large as possible.
// The other nodes move up or down, and keep their arrangement.
export const withCorridor = (places: Places, path: Box[], room: Size): Places => {
  const pitch = Math.max(leastPitch, ...path.map(({ width }) => width + 16));
  const rowsFor = (columns: number) => Math.ceil(path.length / columns);
  const zoomFor = (columns: number) =>
    Math.min(1, room.width / (columns * pitch), room.height / (rowsFor(columns) * rowGap));
  const columns = path.map((_, i) => i + 1).reduce((best, next) => (zoomFor(next) >= zoomFor(best) ? next : best));
  const half = ((rowsFor(columns) - 1) * rowGap) / 2;

  const ends = boundsOf([places[path[0].id], places[path.at(-1)!.id]]);
  const middle = { x: (ends.x[0] + ends.x[1]) / 2, y: (ends.y[0] + ends.y[1]) / 2 };
  const moved: Places = {};
  path.forEach(({ id }, i) => {
    const row = Math.floor(i / columns);
    const column = row % 2 ? columns - 1 - (i % columns) : i % columns;
    moved[id] = { x: middle.x + (column - (columns - 1) / 2) * pitch, y: middle.y - half + row * rowGap };
  });

  const others = Object.entries(places).filter(([id]) => !moved[id]);
  for (const side of [-1, 1]) {
    const these = others.filter(([, { y }]) => (y < middle.y ? -1 : 1) === side);
    const nearest = these.reduce((least, [, { y }]) => Math.min(least, Math.abs(y - middle.y)), Infinity);
    const shift = side * Math.max(0, half + clearance - nearest);
    for (const [id, { x, y }] of these) moved[id] = { x, y: y + shift };
  }
  return moved;
};
