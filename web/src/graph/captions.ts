// Finds room for the captions of nodes on the screen, in pixels.
import type { Disc, Size } from './frame';
import type { Point } from './geometry';

const letter = { width: 6.6, height: 12 };
const mostLetters = 26;
const fewLetters = 12; // of a caption that is shortened to fit
const gap = 5; // between a node and its caption

// x and y are the caption's middle.
export interface Caption extends Point {
  text: string;
  half: number; // of its width
}

const shortened = (label: string, letters: number) =>
  label.length > letters ? `${label.slice(0, letters - 1).trimEnd()}…` : label;

export const captionWidth = (label: string) => shortened(label, mostLetters).length * letter.width;

// The places around a node in the order of preference: below, above, beside, and at the corners.
const placesAround = ({ x, y, radius }: Disc, text: string): Caption[] => {
  const half = captionWidth(text) / 2;
  const [aside, down] = [radius + gap + half, radius + gap + letter.height / 2];
  const corner = Math.max(0, half - radius);
  const offsets = [0, corner, -corner].flatMap((dx) => [down, -down].map((dy) => [dx, dy]));
  offsets.splice(2, 0, [aside, 0], [-aside, 0]);
  return offsets.map(([dx, dy]) => ({ x: x + dx, y: y + dy, text, half }));
};

// The captions of one frame. Earlier claims get the better places.
export class Captions {
  private readonly placed = new Map<string, Caption | null>();
  private readonly shown: Caption[] = [];

  // `discs` are the nodes that no caption may cover.
  constructor(
    private readonly view: Size,
    private readonly discs: Disc[],
  ) {}

  // Null: every place would cover a caption or a node. The caption shows on hover, or after zooming in.
  claim(id: string, node: Disc, label: string): Caption | null {
    if (!this.placed.has(id)) this.take(id, this.freePlace(node, label));
    return this.placed.get(id) ?? null;
  }

  // The whole caption, even if that covers something.
  force(id: string, node: Disc, label: string): Caption {
    const text = shortened(label, mostLetters);
    const claimed = this.claim(id, node, label);
    if (claimed?.text === text) return claimed;
    const below = this.withinView(placesAround(node, text)[0], node);
    this.take(id, below);
    return below;
  }

  // Whether the point lies outside all nodes and captions.
  isFree(p: Point): boolean {
    return (
      this.discs.every(({ x, y, radius }) => Math.hypot(x - p.x, y - p.y) >= radius) &&
      this.shown.every(({ x, y, half }) => Math.abs(y - p.y) >= 9 || Math.abs(x - p.x) >= half)
    );
  }

  private take(id: string, caption: Caption | null) {
    this.placed.set(id, caption);
    if (caption) this.shown.push(caption);
  }

  private freePlace(node: Disc, label: string): Caption | null {
    // Only what lies within the reach of the longest caption can be in the way.
    const near = (other: Point, size: number) =>
      Math.abs(other.y - node.y) < node.radius + gap + 2 * letter.height + size;
    const captions = this.shown.filter((other) => near(other, 0));
    const discs = this.discs.filter((other) => near(other, other.radius));
    const fits = (own: Caption) =>
      captions.every(
        ({ x, y, half }) => Math.abs(y - own.y) >= letter.height || Math.abs(x - own.x) >= half + own.half + gap,
      ) &&
      discs.every(
        ({ x, y, radius }) =>
          Math.abs(y - own.y) >= radius + letter.height / 4 || Math.abs(x - own.x) >= radius + own.half - 2,
      );
    const texts = new Set([shortened(label, mostLetters), shortened(label, fewLetters)]);
    const places = [...texts].flatMap((text) => placesAround(node, text));
    return places.map((place) => this.withinView(place, node)).find(fits) ?? null;
  }

  // A caption moves aside if the edge of the view would cut it off while its node is visible.
  withinView(caption: Caption, { x, radius }: Disc): Caption {
    const { width } = this.view;
    if (x < -radius || x > width + radius) return caption;
    return { ...caption, x: Math.max(caption.half + 2, Math.min(width - caption.half - 2, caption.x)) };
  }
}
