// Exploring a graph of a real size, on a real server. The page is the one in dist/.
import { describe, expect, it } from 'vitest';
import { filmsAmong, shapes } from './graphs';
import { faults, run, summary } from './pages';
import { patient, ready, usePage } from './signed-in';

describe.skipIf(!ready)('the graph', () => {
  const at = usePage([
    `UNWIND range(0, 499) AS id CREATE (:Node {id: id, name: 'Node ' + id, film: id < ${filmsAmong(500)}})`,
    'CREATE INDEX FOR (n:Node) ON (n.id)',
    `UNWIND ${JSON.stringify(shapes.films(500))} AS pair
     MATCH (a:Node {id: pair[0]}), (b:Node {id: pair[1]}) CREATE (a)-[:ACTED_IN]->(b)`,
  ]);

  // The patches of colour in a screenshot of sigma's canvas. Nodes that touch make one patch; relationships are grey.
  const patches = async () => {
    const stage = at.page.locator('.stage[data-drawn]');
    const showOthers = (shown: boolean) =>
      at.page.locator('.graph > :not(.stage), .stage > :not(.sigma-stage), .toast').evaluateAll((all, shown) => {
        for (const element of all) element.style.opacity = shown ? '' : '0';
      }, shown);
    await stage.waitFor();
    await showOthers(false);
    const png = await stage.screenshot();
    await showOthers(true);
    return at.page.evaluate(async (base64) => {
      const image = await createImageBitmap(new Blob([Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))]));
      const { width, height } = image;
      const context = new OffscreenCanvas(width, height).getContext('2d')!;
      context.drawImage(image, 0, 0);
      const { data } = context.getImageData(0, 0, width, height);
      const rgb = (i: number) => data.subarray(4 * i, 4 * i + 3);
      const chroma = (i: number) => Math.max(...rgb(i)) - Math.min(...rgb(i));
      const open = new Set<number>();
      for (let i = 0; i < width * height; i++) if (chroma(i) > 24) open.add(i);
      const found: { x: number; area: number; colour: string }[] = [];
      for (const first of open) {
        const patch = [first];
        open.delete(first);
        for (const i of patch) patch.push(...[i - 1, i + 1, i - width, i + width].filter((next) => open.delete(next)));
        const purest = patch.reduce((a, b) => (chroma(b) > chroma(a) ? b : a));
        const colour = ['red', 'green', 'blue'][rgb(purest).indexOf(Math.max(...rgb(purest)))]; // small nodes are paler
        if (patch.length > 4) found.push({ x: (first % width) / width, area: patch.length, colour });
      }
      return found.filter(({ x }) => x > 0.01); // without the ring of the keyboard's focus
    }, png.toString('base64'));
  };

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
