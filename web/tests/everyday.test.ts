// Everyday work in the query page, on a real server. The page is the one in dist/, which need not be the server's own.
import fs from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tour } from '../src/query/apple-tree';
import { shopTour } from '../src/query/shop';
import { browserPath, faults, open, run, serve, signIn, summary, type, visit, type Site } from './pages';
import { program, Servers } from './servers';

const ready = !!browserPath && fs.existsSync(program) && fs.existsSync(new URL('../dist/index.html', import.meta.url));
if (!ready) console.warn('Without Chromium, lgraph_server and dist/: no test of everyday work');
const patient = { timeout: 55_000 };

describe.skipIf(!ready)('the query page', () => {
  const servers = new Servers(1);
  let site: Site;
  let browser: Browser;
  let page: Page;
  let problems: string[];
  beforeAll(async () => {
    await servers.start();
    for (const statement of [
      'UNWIND range(0, 199) AS id CREATE (:user {id: id})',
      'MATCH (a:user), (b:user) WHERE (a.id + b.id) % 2 = 1 CREATE (a)-[:voted_for]->(b)',
    ])
      expect(await servers.query(1, statement)).not.toContain('errors');
    site = await serve([`${servers.host(1)}:7687`]);
    browser = await open();
    ({ page, problems } = await visit(browser, site, { width: 1200, height: 800 }));
    await signIn(page);
    // Notes the texts that are drawn on any canvas.
    await page.evaluate(`{
      const draw = CanvasRenderingContext2D.prototype.fillText;
      window.drawn = new Set();
      CanvasRenderingContext2D.prototype.fillText = function (...all) { drawn.add(all[0]); draw.apply(this, all); };
    }`);
  });
  afterAll(async () => {
    await browser?.close();
    site?.close();
    servers.stop();
    expect(problems).toEqual([]);
  });

  const cells = () => page.getByRole('cell').allInnerTexts();
  const drawn = () => page.evaluate<string[]>('[...drawn]');
  const details = () => page.getByRole('complementary', { name: 'Details' });
  const fromSide = async (title: string) => {
    await page.locator('.side').getByRole('button', { name: title }).click();
    await page.getByRole('button', { name: 'Run', exact: true }).click();
  };
  // Clicks down the middle of the graph until a relationship is hit.
  const clickRelationship = async () => {
    const box = (await page.locator('.stage[data-drawn]').boundingBox())!;
    for (let y = -80; y <= 40; y += 8) {
      const at = { x: box.x + box.width / 2, y: box.y + box.height / 2 + y };
      await page.mouse.move(at.x, at.y);
      if ((await page.locator('.stage').evaluate((stage) => stage.style.cursor)) === 'pointer')
        return page.mouse.click(at.x, at.y);
    }
    throw new Error('The pointer met no relationship');
  };

  it('offers queries that fit the database', async () => {
    await page.locator('.tour').getByText('How it is connected').click();
    await expect.poll(cells, patient).toEqual(['voted_for', '20000']);
    expect(await page.locator('.side').innerText()).not.toContain('Apple');
    await fromSide('Look around');
    await summary(page, '50 r');
  });

  it('has room for a large count', async () => {
    await run(page, ':schema');
    const count = page.locator('.patterns .num', { hasText: '20,000' });
    expect(await count.evaluate((element) => element.scrollWidth - element.clientWidth)).toBe(0);
    await page.getByRole('link', { name: 'Query' }).click();
  });

  it('draws the relationships among the nodes, by a switch', async () => {
    await run(page, 'MATCH (n:user) WHERE n.id < 10 RETURN n');
    await summary(page, '10 nodes, 50 relationships');
    expect(await faults(page)).toEqual([]);
    await page.getByRole('switch').click();
    await summary(page, '10 nodes, 0 relationships');
    await page.getByRole('switch').click();
    await summary(page, '10 nodes, 50 relationships');
  });

  it("passes on the server's suggestion for a label", async () => {
    await run(page, 'MATCH (n:usr) RETURN n.id AS usr');
    await page.locator('.result').getByText('No node has the label usr. Did you mean user?').waitFor();
    await page.getByRole('button', { name: 'Use “user” and run' }).click();
    await summary(page, '200 rows');
  });

  it('runs a script, and continues it after a correction', async () => {
    await run(page, 'CREATE (:X); CREATE (:X);');
    await page.getByText('2 of 2 statements done').waitFor();
    await summary(page, '1 node created, 1 label added');
    await run(page, 'CREATE (:X);\nCREATE (fresh:X) RETURN frsh;\nMATCH (x:X) RETURN count(x)');
    await page.getByRole('alert').getByText('The statements before it took effect').waitFor();
    expect(await faults(page)).toEqual([]);
    await page.getByRole('button', { name: 'Use “fresh” and run' }).click();
    await expect.poll(cells, patient).toEqual(['4']);
    await page.locator('.script').getByRole('button', { name: 'RETURN fresh' }).click();
    await summary(page, '1 node, 0 relationships');
  });

  it("has the shell's commands", async () => {
    await run(page, ':help');
    await expect.poll(cells, patient).toContain(':param NAME => VALUE');
    await run(page, ":param day => date('2026-01-31')\n:param {n: 1 + 1, s: '2'}\nRETURN $day.month, $n * 2, $s + $s");
    await expect.poll(cells, patient).toEqual(['1', '4', '"22"']);
    await run(page, ':param clear\n:param a 1.0\n:param');
    await expect.poll(cells, patient).toEqual(['a', '1.0']);
    await run(page, ':use nowhere');
    await page.getByRole('alert').getByText('There is no such database').waitFor();
    await run(page, ':use system\nSHOW USERS YIELD user');
    await expect.poll(cells, patient).toEqual(['admin']);
    await page.getByRole('button', { name: 'Database: system' }).waitFor();
    await run(page, ':use default\n:begin');
    await page.getByRole('alert').getByText('works in the shell').waitFor();
  });

  it('writes floats and durations as the server does', async () => {
    const durations = ['P1M', 'P1Y2M3DT4H', 'PT0S', 'PT0.5S', 'PT10S', 'PT-1.5S', 'P-1D', 'PT1M0.01S'];
    await run(page, `RETURN 1.0, [2.0, 2], ${durations.map((text) => `duration('${text}')`).join(', ')}`);
    await expect.poll(cells, patient).toEqual(['1.0', '[2.0, 2]', ...durations]);
  });

  it('wraps long lines', async () => {
    await type(page, `RETURN '${'long '.repeat(100)}'`);
    expect(await page.locator('.cm-scroller').evaluate((box) => box.scrollWidth - box.clientWidth)).toBe(0);
  });

  it('shows the details of a relationship on a click, also of a loop', async () => {
    await run(page, "CREATE (a {name: 'Ada'})-[r:KNOWS {since: 1843}]->(b {name: 'Charles'}) RETURN a, r, b");
    await expect.poll(drawn, patient).toContain('KNOWS');
    await clickRelationship();
    await expect
      .poll(() => details().innerText(), patient)
      .toMatch(/KNOWS\s+since\s+1843\s+Add a property\s+From\s+Ada\s+To\s+Charles/i);
    expect(await faults(page)).toEqual([]);
    await details().getByRole('button', { name: 'Ada' }).click();
    await details().getByRole('button', { name: 'Show the relationship' }).click();
    await details().getByRole('heading', { name: 'KNOWS' }).waitFor();

    await run(page, "CREATE (a {name: 'Narcissus'})-[r:LOVES]->(a) RETURN a, r");
    await expect.poll(drawn, patient).toContain('LOVES');
    await clickRelationship();
    await details().getByRole('heading', { name: 'LOVES' }).waitFor();
  });

  it('gives the tour its parameter, and names the types of its relationships', async () => {
    await run(page, 'MATCH (n) DETACH DELETE n');
    await fromSide('Load the apple tree');
    await fromSide(tour[0].title);
    await summary(page, '26 nodes, 37 relationships');
    await expect.poll(drawn, patient).toContain('GRAFTED_ON');
    await fromSide('A whole family');
    await summary(page, '7 nodes, 6 relationships');
  });

  it('loads the shop, and answers its tour', async () => {
    await run(page, 'MATCH (n) DETACH DELETE n');
    await fromSide('Load the shop');
    await page.locator('.side').getByRole('button', { name: shopTour[1].title }).waitFor();
    const summaries = ['10 nodes, 10 relationships', '3 rows', '4 nodes, 3 relationships', '6 nodes', '1 row'];
    for (const [i, { title }] of shopTour.entries()) {
      await fromSide(title);
      await summary(page, summaries[i]);
    }
  });
});
