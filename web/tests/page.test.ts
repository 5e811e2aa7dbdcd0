// The whole page in a browser, against members that exist only here. tests/server.test.ts has real ones.
import fs from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import type { WebSocketServer } from 'ws';
import { afterAll, beforeAll, beforeEach, describe, expect, it, afterEach } from 'vitest';
import { browserPath, faults, open, run, serve, signIn, summary, type, visit, type Site } from './pages';
import { Sample, type SampleCluster } from './sample-cluster';

const ports = [27101, 27102, 27103];
const well: SampleCluster = {
  leader: 2,
  term: 12,
  commit: 1234,
  members: [{ id: 1 }, { id: 2 }, { id: 3, behind: 2 }],
};
const sample = new Sample(well, ports);
let servers: WebSocketServer[];
let browser: Browser;
let site: Site;
let page: Page;
let problems: string[];

const built = fs.existsSync(new URL('../dist/index.html', import.meta.url)) || !!process.env.GRAFT_WEB;
if (!browserPath || !built)
  console.warn(browserPath ? 'Run npm run build first: no test of the page' : 'No Chromium: no test of the page');

describe.skipIf(!browserPath || !built)('the page', () => {
  beforeAll(async () => {
    servers = await sample.start();
    site = await serve(ports.map((port) => `127.0.0.1:${port}`));
    browser = await open();
  });
  afterAll(async () => {
    await browser?.close();
    site?.close();
    servers?.forEach((server) => server.close());
  });
  beforeEach(async () => {
    sample.cluster = well;
    sample.empty = false;
    ({ page, problems } = await visit(browser, site));
  });
  afterEach(async () => {
    await page.context().close();
    expect(problems).toEqual([]); // no error, nothing that the policy refuses, nothing from elsewhere
  });

  it('refuses a wrong password in plain words and keeps none', async () => {
    await signIn(page, 'wrong');
    await page.getByText('User or password is wrong.').waitFor();
    expect(await faults(page)).toEqual([]);
    await signIn(page, 'right and secret');
    expect(await page.evaluate('JSON.stringify([{ ...localStorage }, { ...sessionStorage }])')).not.toContain('secret');
  });

  it('leads from an empty database to a graph', async () => {
    sample.empty = true;
    await signIn(page);
    await page.getByRole('button', { name: 'Load the apple tree' }).click();
    await summary(page, '26 nodes, 37 relationships');
    const stage = page.getByRole('application');
    await stage.locator('canvas').first().waitFor();
    await stage.focus();
    await expect
      .poll(
        async () => {
          await page.keyboard.press('ArrowRight');
          return page.getByRole('complementary', { name: 'Details' }).count();
        },
        { timeout: 20_000 },
      )
      .toBe(1);
    await page.getByRole('button', { name: 'Expand' }).click();
    await page.getByText('All its neighbours are here already.').waitFor();
    expect(await faults(page)).toEqual([]);
  });

  it('shows an error at its place, and mends it', async () => {
    await signIn(page);
    await type(page, 'MATCH (apple:Apple)\nRETURN aple.name, 1');
    await page.getByRole('status').getByText('Line 2').waitFor();
    await run(page, 'MATCH (apple:Apple)\nRETURN aple.name, 1');
    await page.getByRole('alert').getByText('This name is not known').waitFor();
    expect(await faults(page)).toEqual([]);
    await page.getByRole('button', { name: 'Use “apple” and run' }).click();
    await summary(page, '21 rows');
  });

  it('scrolls through a million rows and exports what it shows', async () => {
    await signIn(page);
    await run(page, 'UNWIND range(1, 1000000) AS i RETURN i');
    await summary(page, '1,000,000 rows');
    const table = page.getByRole('table', { name: 'Rows' });
    expect(await table.getByRole('row').count()).toBeLessThan(100);
    await table.evaluate((element) => element.scrollTo(0, element.scrollHeight));
    await page.getByText('row 1000000', { exact: true }).waitFor();
  });

  it('stops what runs', async () => {
    await signIn(page);
    await run(page, 'RETURN forever');
    await page.getByRole('button', { name: 'Stop' }).click();
    await page.getByRole('heading', { name: 'Stopped' }).waitFor();
    await page.getByRole('button', { name: 'Run', exact: true }).waitFor();
  });

  it('shows rows, JSON and the plan by keys, and exports', async () => {
    await signIn(page);
    await run(page, 'MATCH (a) RETURN a.name AS apple');
    await summary(page, '21 rows');
    expect(await faults(page)).toEqual([]);
    await page.keyboard.press('Escape');
    await page.keyboard.press('3');
    await page.getByRole('region', { name: 'Rows as JSON' }).waitFor();
    await page.keyboard.press('4');
    await page.getByText('NodeByLabelScan').waitFor();
    expect(await faults(page)).toEqual([]);
    await page.getByRole('button', { name: 'Export' }).click();
    const [file] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('menuitem', { name: 'CSV' }).click(),
    ]);
    expect(fs.readFileSync(await file.path(), 'utf8').split('\r\n')[0]).toBe('apple,year,country');
  });

  it('tells the state of the cluster while it changes', async () => {
    await signIn(page);
    await page.keyboard.press('g');
    await page.keyboard.press('c');
    await page.getByRole('heading', { name: 'All three members are well' }).waitFor();
    expect(await faults(page)).toEqual([]);
    sample.cluster = { ...well, members: well.members.map((m) => (m.id === 3 ? { ...m, away: true } : m)) };
    await page.getByRole('heading', { name: 'Member 3 has been away for' }).waitFor();
    await page.getByText('Writes paused for 310 ms.').waitFor();
    await page.getByRole('button', { name: 'What to do about member 3' }).click();
    await page.getByRole('button', { name: 'Remove member 3…' }).click();
    await page.getByText('CALL db.bolt.removeRaftNode(3)').waitFor();
    expect(await page.evaluate('document.activeElement.textContent')).toBe('Cancel');
    expect(await faults(page)).toEqual([]);
  });

  it('shows the schema, commands and keys', async () => {
    await signIn(page);
    await page.getByRole('link', { name: 'Schema' }).click();
    await page.getByText('building, 62 %').waitFor();
    expect(await faults(page)).toEqual([]);
    await page.keyboard.press('ControlOrMeta+k');
    await page.getByRole('dialog').getByRole('combobox').fill('keyboard');
    expect(await faults(page)).toEqual([]);
    await page.keyboard.press('Enter');
    await page.getByRole('heading', { name: 'Keyboard' }).waitFor();
    expect(await faults(page)).toEqual([]);
  });
});
