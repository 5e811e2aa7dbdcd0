// Computes the course of a relationship on the screen, in pixels. The page needs it to draw loops, to keep captions
// from overlapping, and to find the relationship nearest to the pointer.
import type { Point } from './geometry';

const pieces = 24;
const sample = (at: (t: number) => Point) => Array.from({ length: pieces + 1 }, (_, i) => at(i / pieces));

// The quadratic curve that sigma draws.
export const curve = (a: Point, b: Point, curvature: number): Point[] => {
  if (!curvature) return [a, b];
  const c = { x: (a.x + b.x) / 2 + (b.y - a.y) * curvature, y: (a.y + b.y) / 2 - (b.x - a.x) * curvature };
  const mix = (t: number, axis: 'x' | 'y') => (1 - t) ** 2 * a[axis] + 2 * t * (1 - t) * c[axis] + t ** 2 * b[axis];
  return sample((t) => ({ x: mix(t, 'x'), y: mix(t, 'y') }));
};

// An arc above the node, from its rim to its rim. Each further loop of a node encloses the earlier ones.
export const loop = (node: Point, size: number, nth: number): Point[] => {
  const radius = size * (0.9 + 0.6 * nth);
  const distance = radius + size * 0.5;
  // The angle of the arc that the node hides.
  const hidden = Math.acos((radius ** 2 + distance ** 2 - size ** 2) / (2 * radius * distance));
  return sample((t) => {
    const angle = hidden + t * 2 * (Math.PI - hidden);
    return { x: node.x - radius * Math.sin(angle), y: node.y - distance + radius * Math.cos(angle) };
  });
};

export const distanceTo = (course: Point[], p: Point): number => {
  let least = Infinity;
  for (let i = 1; i < course.length; i++) {
    const a = course[i - 1];
    const [dx, dy] = [course[i].x - a.x, course[i].y - a.y];
    const t = Math.max(0, Math.min(1, ((p.x - a.x) * dx + (p.y - a.y) * dy) / (dx * dx + dy * dy || 1)));
    least = Math.min(least, Math.hypot(a.x + t * dx - p.x, a.y + t * dy - p.y));
  }
  return least;
};

export const drawArrow = (context: CanvasRenderingContext2D, course: Point[], width: number, colour: string) => {
  context.strokeStyle = context.fillStyle = colour;
  context.lineWidth = width;
  context.beginPath();
  for (const { x, y } of course) context.lineTo(x, y);
  context.stroke();
  const [before, tip] = [course.at(-3)!, course.at(-1)!];
  const angle = Math.atan2(before.y - tip.y, before.x - tip.x);
  context.beginPath();
  context.moveTo(tip.x, tip.y);
  for (const side of [angle - 0.4, angle + 0.4])
    context.lineTo(tip.x + 5 * width * Math.cos(side), tip.y + 5 * width * Math.sin(side));
  context.fill();
};

// Draws the text above the middle of a course, if there is room. Returns points that the text covers.
export const drawAlong = (
  context: CanvasRenderingContext2D,
  course: Point[],
  text: string,
  isFree: (point: Point) => boolean,
): Point[] => {
  const [a, b] = course.length === 2 ? course : [course[pieces / 2 - 1], course[pieces / 2 + 1]];
  const { width } = context.measureText(text);
  if (course.length === 2 && Math.hypot(b.x - a.x, b.y - a.y) < width + 16) return [];
  const angle = Math.atan((b.y - a.y) / (b.x - a.x)) || 0;
  const [cos, sin] = [Math.cos(angle), Math.sin(angle)];
  const middle = { x: (a.x + b.x) / 2 + 6 * sin, y: (a.y + b.y) / 2 - 6 * cos };
  const covered = sample((t) => ({ x: middle.x + (t - 0.5) * width * cos, y: middle.y + (t - 0.5) * width * sin }));
  if (!covered.every(isFree)) return [];
  context.save();
  context.translate(middle.x, middle.y);
  context.rotate(angle);
  context.fillText(text, -width / 2, 3.5);
  context.restore();
  return covered;
};
