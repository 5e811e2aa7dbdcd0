// Where the captions of nodes go.
import { describe, expect, it } from 'vitest';
import { Captions } from '../src/graph/captions';

const view = { width: 800, height: 600 };
const disc = (x: number, y: number) => ({ x, y, radius: 10 });
const node = disc(400, 300);
const name = 'Oslo Gardermoen Airport';

describe('a caption', () => {
  const placed = (others: ReturnType<typeof disc>[]) => new Captions(view, [node, ...others]).claim('a', node, name);

  it('goes below its node, or else to a free side', () => {
    expect(placed([])!.y).toBeGreaterThan(node.y);
    expect(placed([disc(400, 325)])!.y).toBeLessThan(node.y);
    expect(placed([disc(400, 325), disc(400, 275)])).toMatchObject({ y: node.y, text: name });
  });

  it('is shortened before it is left out', () => {
    const walls = (distance: number) =>
      [-1, 1].flatMap((side) => [280, 300, 320].map((y) => disc(400 + side * distance, y)));
    expect(placed(walls(60))!.text).toBe('Oslo Garder…');
    expect(placed(walls(25))).toBeNull();
  });

  it('avoids the captions that were placed before it', () => {
    const neighbour = disc(440, 300);
    const captions = new Captions(view, [node, neighbour]);
    expect(captions.claim('a', node, name)!.y).not.toBe(captions.claim('b', neighbour, name)!.y);
  });
});
