// Exploring a graph of a real size, on a real server. The page is the one in dist/.
import { describe, expect, it } from 'vitest';
import { filmsAmong, shapes } from './graphs';
import { faults, run, summary } from './pages';
import { patchesIn } from './patches';
import { patient, ready, usePage } from './signed-in';

describe.skipIf(!ready)('the graph', () => {
  const at = usePage([
    `UNWIND range(0, 499) AS id CREATE (:Node {id: id, name: 'Node ' + id, film: id < ${filmsAmong(500)}})`,
    'CREATE INDEX FOR (n:Node) ON (n.id)',
    `UNWIND ${JSON.stringify(shapes.films(500))} AS pair
     MATCH (a:Node {id: pair[0]}), (b:Node {id: pair[1]}) CREATE (a)-[:ACTED_IN]->(b)`,
  ]);

  const patches = () => patchesIn(at.page);

  it('shows 500 nodes apart from each other, over the whole width', async () => {
    await run(at.page, 'MATCH (n:Node) RETURN n');
    await summary(at.page, `500 nodes, ${shapes.films(500).length} relationships`);
    const xs = (await patches()).map(({ x }) => x);
    expect(xs).toHaveLength(500);
    expect(Math.max(...xs) - Math.min(...xs)).toBeGreaterThan(0.85);
  });

  it('colours and sizes nodes by a property', async () => {
    const { page } = at;
    await page.locator('.legend').getByRole('button', { name: 'Node' }).click();
    await page.getByLabel('Colour by a property').selectOption('colourBy:film');
    await page.getByRole('combobox', { name: 'Size' }).selectOption('sizeBy:id');
    expect(await faults(page)).toEqual([]);
    await page.getByRole('button', { name: 'Done' }).click();
    expect(await page.locator('.legend .values > *').allInnerTexts()).toEqual(['film', 'false', 'true']);
    const all = (await patches()).sort((a, b) => a.area - b.area);
    expect(all).toHaveLength(500);
    // The films have the lowest ids.
    expect(all.filter(({ colour }) => colour === all[0].colour)).toHaveLength(filmsAmong(500));
    expect(all.at(-1)!.colour).not.toBe(all[0].colour);
    expect(all.at(-1)!.area).toBeGreaterThan(4 * all[0].area);
  });

  it('expands, hides and collapses, and an earlier result is as it was left', async () => {
    const { page } = at;
    const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
    const drawn = async (count: number) => {
      await page.locator(`.stage[data-nodes="${count}"]`).waitFor();
      await expect.poll(async () => (await patches()).length, patient).toBe(count);
    };
    await run(
      page,
      "CREATE (hub:Hub {name: 'Hub'}) FOREACH (i IN range(1, 150) | CREATE (hub)-[:HAS]->(:Leaf)) RETURN hub",
    );
    await drawn(1);
    await page.locator('.stage').press('ArrowRight');
    await click('Expand');
    await drawn(151);
    await click('Hide');
    await summary(page, '150 nodes, 0 relationships');
    await run(page, 'RETURN 1');
    await summary(page, '1 row');
    await page.locator('.earlier').getByRole('button', { name: 'CREATE (hub' }).click();
    await drawn(150);
    await click('Show 1 hidden node');
    await summary(page, '151 nodes, 150 relationships');
    await page.locator('.stage').press('ArrowRight');
    await page.getByRole('complementary', { name: 'Details' }).getByRole('button', { name: 'Hub' }).click();
    await page.locator('.stage').press('e');
    await summary(page, '1 node, 0 relationships');
    await page.locator('.stage').press('x');
    await drawn(0);
    expect(await at.ask('MATCH (n:Hub|Leaf) RETURN count(n)')).toEqual([[151]]);
  });
});
