// How a layout is fitted into the view: the part of the plane that is shown, and the size at which nodes stay apart.
import type { Point } from './geometry';

export interface Size {
  width: number;
  height: number;
}
export interface Frame {
  x: [number, number];
  y: [number, number];
}
export interface Disc extends Point {
  radius: number;
}

const margin = { side: 56, top: 48, bottom: 72 }; // px for captions, the switch above and the legend below
const closest = 1.3; // the zoom of a graph that is smaller than the view
const mostCompared = 1000; // in a graph with more nodes, the nodes are dots and may touch
const fill = 0.8; // the share of their distance that the two closest nodes may cover

export const boundsOf = (points: Point[]): Frame => {
  const range = (axis: 'x' | 'y'): [number, number] => [
    points.reduce((low, point) => Math.min(low, point[axis]), Infinity),
    points.reduce((high, point) => Math.max(high, point[axis]), -Infinity),
  ];
  return { x: range('x'), y: range('y') };
};

// The part of the view that the centres of nodes may use.
export const roomIn = ({ width, height }: Size): Size => ({
  width: Math.max(width / 2, width - 2 * margin.side),
  height: Math.max(height / 2, height - margin.top - margin.bottom),
});

// Returns the screen pixels per layout unit when the view shows the whole frame.
export const zoomOf = ({ x, y }: Frame, view: Size): number =>
  Math.min(view.width / (x[1] - x[0]), view.height / (y[1] - y[0]));

// Returns a frame that has the view's aspect ratio, and contains all points within its margins.
export const frameOf = (points: Point[], view: Size): Frame => {
  const bounds = boundsOf(points);
  const zoom = Math.min(closest, zoomOf(bounds, roomIn(view)));
  const around = ([low, high]: [number, number], pixels: number, shift: number): [number, number] => [
    (low + high) / 2 + (shift - pixels / 2) / zoom,
    (low + high) / 2 + (shift + pixels / 2) / zoom,
  ];
  return { x: around(bounds.x, view.width, 0), y: around(bounds.y, view.height, (margin.bottom - margin.top) / 2) };
};

// Returns the factor for all radii, such that nodes cover at most an eighth of the view and do not touch.
export const nodeScale = (discs: Disc[], zoom: number, view: Size): number => {
  let scale = Math.min(1, Math.max(0.15, Math.sqrt((view.width * view.height) / 8 / Math.PI / discs.length) / 11));
  if (discs.length > mostCompared) return scale;
  discs.forEach((a, i) => {
    for (let j = 0; j < i; j++) {
      const b = discs[j];
      scale = Math.min(scale, (fill * zoom * Math.sqrt((a.x - b.x) ** 2 + (a.y - b.y) ** 2)) / (a.radius + b.radius));
    }
  });
  return scale;
};
