import { expect, it } from 'vitest';
import type { Node } from '../src/bolt/values';
import type { Palette } from '../src/graph/colours';
import { stylesOf } from '../src/graph/styles';
import type { Look } from '../src/schema/look';

const data = ['', ...[1, 2, 3, 4, 5, 6, 7, 8].map((i) => `#0000${i}0`)];
const palette = { data, accent: '#ff0030', line: '#808080', ground: '#ffffff' } as Palette;

const styled = (look: Partial<Look>, values: unknown[]) => {
  const nodes = values.map(
    (x, i) => ({ labels: [i % 2 ? 'A' : 'B'], properties: x === undefined ? {} : { x } }) as Node,
  );
  const styles = stylesOf(nodes, () => ({ colour: 5, size: 'same', ...look }), palette);
  const legend = styles.scales.flatMap(({ entries }) => entries.map(({ text }) => text));
  return { colours: nodes.map(styles.colour), radii: nodes.map((node) => styles.radius(node, 0)), legend };
};

it('gives equal values one colour, across labels, and grey to nodes without one', () => {
  const { colours, legend } = styled({ colourBy: 'x' }, [10n, 10n, 9n, undefined]);
  expect(colours).toEqual([data[2], data[2], data[1], '#c0c0c0']);
  expect(legend).toEqual(['9', '10']);
});

it('has a colour for each of 100 communities', () => {
  const { colours } = styled(
    { colourBy: 'x' },
    Array.from({ length: 100 }, (_, i) => BigInt(i)),
  );
  expect(new Set(colours.filter((colour) => /^#[0-9a-f]{6}$/.test(colour))).size).toBe(100);
});

it('shades and sizes from the lowest number to the highest, whatever else is there', () => {
  const { colours, radii, legend } = styled({ shadeBy: 'x', sizeBy: 'x' }, [-1n, 0, 1, 'text', NaN, Infinity]);
  expect(colours).toEqual([data[3], '#800030', '#ff0030', '#c0c0c0', '#c0c0c0', '#c0c0c0']);
  expect(radii.map(Math.round)).toEqual([6, 15, 20, 6, 6, 6]);
  expect(legend).toEqual(['-1', '1']);
  expect(styled({ sizeBy: 'x' }, [3, 3]).radii.map(Math.round)).toEqual([15, 15]);
});

it("falls back on the label's look if no node has the property", () => {
  expect(styled({ colourBy: 'constructor', sizeBy: 'y' }, [1])).toEqual({
    colours: [data[5]],
    radii: [13],
    legend: [],
  });
});
