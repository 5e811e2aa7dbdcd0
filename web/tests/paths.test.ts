// A path reads as that path: no relationship runs behind a node, and a new path is in view.
import { describe, expect, it } from 'vitest';
import { bendsOf, runsBehindNode } from '../src/graph/bends';
import { withCorridor } from '../src/graph/corridor';
import { frameOf, roomIn, zoomOf } from '../src/graph/frame';
import { shop } from '../src/query/shop';
import { run } from './pages';
import { patchesIn } from './patches';
import { patient, ready, usePage } from './signed-in';

it('bends every relationship among nodes in a row around the nodes between its ends', () => {
  for (const count of [3, 4, 5, 6])
    for (const gap of [60, 104, 200]) {
      const ids = Array.from({ length: count }, (_, i) => `n${i}`);
      const places = Object.fromEntries(ids.map((id, i) => [id, { x: i * gap, y: i * gap * 0.3 }]));
      const lines = ids.flatMap((from) => ids.filter((to) => to !== from).map((to) => ({ from, to })));
      const bends = bendsOf(places, lines, () => false);
      expect(
        lines.filter(({ from, to }, at) => runsBehindNode(Object.values(places), places[from], places[to], bends[at])),
      ).toEqual([]);
      const courses = lines.map(({ from, to }, at) => `${[from, to].sort()} ${from < to ? bends[at] : -bends[at]}`);
      expect(new Set(courses).size).toBe(lines.length);
    }
});

it('gives a path a corridor in which it runs behind no node, and fits into the view', () => {
  for (const count of [200, 2000])
    for (const length of [2, 7, 24])
      for (const view of [
        { width: 1100, height: 560 },
        { width: 390, height: 520 },
      ]) {
        const ids = Array.from({ length: count }, (_, i) => `n${i}`);
        const before = Object.fromEntries(ids.map((id, i) => [id, { x: (i % 45) * 60, y: Math.floor(i / 45) * 60 }]));
        const path = Array.from({ length }, (_, i) => ({ id: ids[(i * 83) % count], width: 80 }));
        const places = withCorridor(before, path, roomIn(view));
        const steps = path.map(({ id }) => places[id]);
        expect(Object.keys(places).length).toBe(count);
        expect(steps.slice(1).filter((to, i) => runsBehindNode(Object.values(places), steps[i], to, 0))).toEqual([]);
        expect(zoomOf(frameOf(steps, view), view)).toBeGreaterThan(0.5);
      }
});

describe.skipIf(!ready)('a shortest path in the sample shop', () => {
  const at = usePage([shop]);
  const click = (name: string) => at.page.getByRole('button', { name, exact: true }).click();
  const find = async (name: string) => {
    await click('Find a node');
    await at.page.getByRole('combobox', { name: 'Value' }).fill(name);
    await at.page.getByRole('option').getByText(name, { exact: true }).first().click();
    await at.page.getByRole('heading', { name, exact: true }).waitFor();
  };

  it.each([
    ['Dan', 'Kettle', 1280],
    ['Dan', 'Kettle', 390],
  ])('from %s to %s is in a view of %i px', async (from, to, width) => {
    const { page } = at;
    await page.setViewportSize({ width, height: 800 });
    await run(page, `MATCH (n {name: '${from}'}) RETURN n`);
    await page.locator('.stage[data-drawn][data-nodes="1"]').press('ArrowRight');
    await click('Shortest path from here');
    await find(to);
    await click('Shortest path to here');
    const length = Number(/\d+/.exec(await page.getByText('The shortest path has').innerText())![0]);
    await expect.poll(async () => (await patchesIn(page)).length, patient).toBe(length + 1);
  });
});
