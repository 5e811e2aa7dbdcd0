// The page on real servers: one that works alone, then three of which the leader is killed while the page is open.
import fs from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tour } from '../src/query/apple-tree';
import { browserPath, faults, open, run, signIn, summary, type, visit } from './pages';
import { program, Servers } from './servers';

const ready = !!browserPath && fs.existsSync(program);
if (!ready) console.warn(`No ${browserPath ? program : 'Chromium'}: no test of the page on real servers`);
const slow = 120_000; // the machine may have other work

// A member's menu, then the button that confirms.
const choose = async (page: Page, node: number, item: string, act: string) => {
  await page.getByRole('button', { name: `Actions for member ${node}` }).click();
  await page.getByRole('menuitem', { name: item }).click();
  await page.getByRole('button', { name: act }).click();
};

describe.skipIf(!ready)('a server that works alone', () => {
  const servers = new Servers(1);
  let browser: Browser;
  let page: Page;
  let problems: string[];
  beforeAll(async () => {
    await servers.start();
    browser = await open();
    ({ page, problems } = await visit(browser, servers.site(1)));
    page.setDefaultTimeout(slow);
    await signIn(page);
  }, slow);
  afterAll(async () => {
    await browser?.close();
    servers.stop();
    expect(problems).toEqual([]);
  });

  it(
    'loads the apple tree and answers the tour',
    async () => {
      await page.getByRole('button', { name: 'Load the apple tree' }).click();
      await summary(page, '26 nodes, 37 relationships');
      for (const example of tour) {
        await page.keyboard.press('ControlOrMeta+k');
        await page.getByRole('dialog').getByRole('combobox').fill(example.title);
        await page.keyboard.press('Enter');
        if (example.text.startsWith('MERGE')) await page.getByRole('button', { name: 'Run it and make' }).click();
        await page.getByLabel('Cypher statement').getByText(example.text.split('\n')[0].slice(0, 12)).first().waitFor();
        await expect.poll(() => page.locator('.result').getAttribute('data-phase'), { timeout: slow }).toBe('idle');
        await page.getByRole('tab', { name: example.view, selected: true }).waitFor();
      }
    },
    slow,
  );

  it(
    'marks an error before the statement is run',
    async () => {
      await run(page, 'MATCH (apple:Apple)\nRETURN aple.name');
      await page.getByRole('button', { name: 'Use “apple” and run' }).click();
      await summary(page, '22 rows');
    },
    slow,
  );

  it(
    'shows a plan, and measures it',
    async () => {
      await page.getByRole('tab', { name: 'Plan' }).click();
      await page.getByRole('button', { name: 'Measure it' }).click();
      await page.locator('.plan-ms').first().waitFor();
    },
    slow,
  );

  it(
    'completes names, exports, and keeps queries but no password',
    async () => {
      await type(page, 'MATCH (r:');
      await page.keyboard.type('Roo');
      await page.getByRole('option', { name: 'Rootstock' }).waitFor();
      await run(page, "CREATE USER bob SET PASSWORD 'well hidden'");
      await summary(page, 'written through');
      await run(page, 'MATCH (r:Rootstock) RETURN r');
      await summary(page, '2 nodes');
      await page.locator('.stage canvas').first().waitFor();
      for (const [format, content] of [
        ['PNG', 'IDAT'],
        ['JSON', 'vigour'],
      ]) {
        await page.getByRole('button', { name: 'Export' }).click();
        const [file] = await Promise.all([
          page.waitForEvent('download'),
          page.getByRole('menuitem', { name: format }).click(),
        ]);
        expect(fs.readFileSync(await file.path(), 'latin1')).toContain(content);
      }
      await page.getByRole('button', { name: 'Save this query' }).click();
      await page.getByLabel('Name', { exact: true }).fill('My roots');
      await page.keyboard.press('Enter');
      const kept = await page.evaluate('JSON.stringify({ ...localStorage })');
      expect(kept).toContain('My roots');
      expect(kept).not.toContain('well hidden');
    },
    slow,
  );

  it('has loaded less than 500 kB, with editor and graph', async () => {
    const sizes = await page.evaluate<number[]>("performance.getEntriesByType('resource').map((e) => e.transferSize)");
    const total = sizes.reduce((sum, size) => sum + size);
    expect(total).toBeGreaterThan(0);
    expect(total).toBeLessThan(500_000);
  });

  it(
    'shows and changes the schema',
    async () => {
      await page.getByRole('link', { name: 'Schema' }).click();
      await page.getByRole('article').filter({ hasText: 'Rootstock' }).getByText('vigour').waitFor();
      await page.getByRole('button', { name: 'New index' }).click();
      await page.getByRole('combobox', { name: 'Label' }).fill('Apple');
      await page.getByRole('combobox', { name: 'Property' }).fill('year');
      await page.getByRole('button', { name: 'Create it' }).click();
      await page.getByRole('cell', { name: 'ready' }).waitFor();
    },
    slow,
  );

  it(
    'lists and ends a statement that runs',
    async () => {
      await page.getByRole('link', { name: 'Query' }).click();
      await run(page, 'UNWIND range(1, 1000000000) AS i UNWIND range(1, 9999) AS j FILTER i + j < 0 RETURN sum(i)');
      await page.getByRole('link', { name: 'Cluster' }).click();
      await page.getByRole('heading', { name: 'This server works alone' }).waitFor();
      await page.locator('.running li', { hasText: 'UNWIND' }).getByRole('button').click();
      await page.getByRole('link', { name: 'Query' }).click();
      await page.getByRole('alert').getByText('The statement was ended').waitFor();
    },
    slow,
  );
});

describe.skipIf(!ready)('three members', () => {
  const servers = new Servers(3);
  let browser: Browser;
  beforeAll(async () => {
    await servers.start();
    browser = await open();
  }, slow);
  afterAll(async () => {
    await browser?.close();
    servers.stop();
  });

  it(
    'let a reader replace an expired password on a follower, and show what a reader may see',
    async () => {
      const follower = ((await servers.leader()) % 3) + 1;
      for (const statement of [
        "CREATE USER ada SET PASSWORD 'for one day'",
        'GRANT ROLE reader TO ada',
        'CREATE (:Pear)',
        'MATCH (n) RETURN n',
      ])
        expect(await servers.query(follower, statement)).not.toContain('errors');
      const { page, problems } = await visit(browser, servers.site(follower), { width: 400, height: 820 }, 'dark');
      await signIn(page, 'for one day', 'ada');
      await page.getByLabel('New password').fill('for much longer');
      await page.getByLabel('Type it again').fill('for much longer');
      expect(await faults(page)).toEqual([]);
      await page.getByRole('button', { name: 'Change it and sign in' }).click();
      await run(page, 'CREATE (:Pear)');
      await page.getByRole('alert').getByText('This needs more rights').waitFor();
      await page.getByRole('link', { name: 'Schema' }).click();
      await page.getByRole('article').filter({ hasText: 'Pear' }).waitFor();
      await page.getByRole('link', { name: 'Cluster' }).click();
      await page.getByRole('heading', { name: 'All three members are well' }).waitFor();
      await page.getByText('No statement that you may see runs').waitFor();
      expect(await faults(page)).toEqual([]);
      expect(await page.getByRole('button', { name: /Add a member|Actions for/ }).count()).toBe(0);
      expect(problems).toEqual([]);
      await page.context().close();
    },
    slow,
  );

  it(
    'take a write at once and end a statement elsewhere, though the browser reaches only a follower',
    async () => {
      const leader = await servers.leader();
      const follower = (leader % 3) + 1;
      const { page } = await visit(browser, servers.site(follower));
      const reached = new Set<string>();
      page.on('websocket', (socket) => reached.add(new URL(socket.url()).hostname));
      await signIn(page);
      await run(page, 'CREATE (:Pear) RETURN 1');
      await summary(page, '1 row');
      const endless = servers.query(leader, 'UNWIND range(1, 1000000000) AS i WITH i WHERE i < 0 RETURN sum(i)');
      await page.getByRole('link', { name: 'Cluster' }).click();
      await page.locator('.running li', { hasText: 'UNWIND' }).getByRole('button').click();
      expect(await endless).toContain('Terminated');
      expect([...reached]).toEqual([servers.host(follower)]);
      await page.context().close();
    },
    slow,
  );

  it(
    'show the loss of their leader, and the page goes on',
    async () => {
      const { page, problems } = await visit(browser, servers.site(1));
      page.setDefaultTimeout(slow);
      await signIn(page);
      await page.getByRole('link', { name: 'Cluster' }).click();
      await page.getByRole('heading', { name: 'All three members are well' }).waitFor();

      // The member behind the page takes the lead, and is lost. The page goes on with another one, and writes too.
      if (/Member 1 leads/.test(await page.locator('.verdict p').innerText())) {
        await choose(page, 2, 'Make it the leader…', 'Make member 2 the leader');
        await page.locator('.strip').getByText('Member 2 leads').waitFor();
      }
      await choose(page, 1, 'Make it the leader…', 'Make member 1 the leader');
      await page.locator('.strip').getByText('Member 1 leads').waitFor();
      servers.kill(1);
      await page.getByRole('heading', { name: 'Member 1 has been away for' }).waitFor();
      await page
        .getByText(/was elected after member 1 stopped answering/)
        .first()
        .waitFor();
      await page
        .getByText(/Writes paused for/)
        .first()
        .waitFor();
      await page.getByText('Member 1 is not included').waitFor();
      expect(await faults(page)).toEqual([]);
      await page.getByText(/Connected to member [23]/).waitFor();
      await page.getByRole('link', { name: 'Query' }).click();
      await run(page, "CREATE (a:Apple {name: 'Gala'}) RETURN a.name AS apple");
      await summary(page, '1 row');

      servers.launch(1);
      await page.getByRole('link', { name: 'Cluster' }).click();
      await page.getByText('Member 1 is back').first().waitFor();
      await page.getByRole('heading', { name: 'Writes work, but the cluster has' }).waitFor();
      await page.locator('.problems').getByText('its process ended unexpectedly').waitFor();
      await page.getByRole('img', { name: /^Memory: member 1 \d.*member 2 \d.*member 3 \d/ }).waitFor();
      await page.getByText('No backups are scheduled').waitFor();
      await servers.restart(1);
      await page.getByRole('heading', { name: 'All three members are well' }).waitFor();

      servers.launch(4);
      await page.getByRole('button', { name: 'Add a member' }).click();
      await page.getByLabel('Address').fill(servers.host(4));
      await page.getByRole('button', { name: 'Add member 4' }).click();
      await page.getByRole('heading', { name: 'All four members are well' }).waitFor();
      await choose(page, 4, 'Give it a vote…', 'Give member 4 a vote');
      await page.getByText('Member 4 has a vote').waitFor();
      await choose(page, 4, 'Remove it from the cluster…', 'Remove member 4');
      await page.getByRole('heading', { name: 'All three members are well' }).waitFor();
      expect(problems).toEqual([]);
    },
    2 * slow,
  );
});

it.skipIf(!ready)(
  'writes on the leader when members do not carry writes on',
  async ({ onTestFinished }) => {
    const servers = new Servers(3, { server_side_routing: false, disable_auth: true });
    onTestFinished(() => servers.stop());
    const browser = await open();
    onTestFinished(() => browser.close());
    const leader = await (await servers.start()).leader();
    const { page } = await visit(browser, servers.site((leader % 3) + 1));
    await run(page, 'CREATE (:Pear) RETURN 1');
    await summary(page, '1 row');
  },
  slow,
);

it.skipIf(!ready)(
  'goes straight in when the server needs no login, also after a reload',
  async ({ onTestFinished }) => {
    const servers = new Servers(1, { disable_auth: true });
    onTestFinished(() => servers.stop());
    const browser = await open();
    onTestFinished(() => browser.close());
    const { page, problems } = await visit(browser, (await servers.start()).site(1));
    await run(page, 'RETURN 1');
    await summary(page, '1 row');
    await page.reload();
    await page.getByTitle('Your account').click();
    await page.getByRole('menuitem', { name: 'Keyboard shortcuts' }).waitFor();
    expect(await page.getByRole('menuitem').count()).toBe(2);
    expect(problems).toEqual([]);
  },
  slow,
);
