// The Performance page, of dist/, on real servers.
import { describe, expect, it } from 'vitest';
import { faults, open, serve, signIn, visit } from './pages';
import { Servers } from './servers';
import { patient, ready, usePage } from './signed-in';

const label = '`<img src=x>`';
const search = (n: number) => `MATCH (p:${label} {n: ${n}}) RETURN p.n`;

describe.skipIf(!ready)('the Performance page', () => {
  const at = usePage([
    `UNWIND range(1, 500) AS n CREATE (:${label} {n: n})`,
    ...Array.from({ length: 30 }, (_, n) => search(n)),
    "CREATE USER ann SET PASSWORD 'for one day' CHANGE NOT REQUIRED",
    'GRANT ROLE reader TO ann',
    'DENY READ {salary} ON GRAPH * TO reader',
  ]);
  const button = (name: string) => at.page.getByRole('button', { name, exact: true });
  const shape = `MATCH (p:${label} {n: ?}) RETURN p.n`;

  it('sorts the statements, and opens one to its plan', async () => {
    await at.page.getByRole('link', { name: 'Performance' }).click();
    await button('Calls').click();
    const first = at.page.locator('.costs tbody').first();
    await first.getByRole('button', { name: shape }).click();
    expect(await first.getByRole('cell').nth(1).innerText()).toBe('30');
    await expect
      .poll(() => first.locator('.plan b').allInnerTexts(), patient)
      .toEqual(['NodeByLabelScan', 'Filter', 'Projection', 'ProduceResults']);
    expect(await at.page.locator('img').count()).toBe(0);
    expect(await faults(at.page)).toEqual([]);
  });

  it('tells a user with fewer rights what is left out', async () => {
    const { page } = await visit(at.page.context().browser()!, { url: at.page.url(), close: () => {} });
    await signIn(page, 'for one day', 'ann');
    await page.getByText('You may not see the advice').waitFor();
    await page.getByText('only if you have SHOW TRANSACTION').waitFor();
    expect(await page.getByRole('button', { name: /Clear|Create index|img/ }).count()).toBe(0);
    await page.close();
  });

  it('creates the advised index', async () => {
    expect(await at.page.locator('.advice').innerText()).toContain(shape);
    await button('Create index').click();
    await at.page.getByText('None. One is advised').waitFor();
    expect(await at.ask("SHOW INDEXES YIELD type, labelsOrTypes, properties WHERE type = 'RANGE'")).toEqual([
      ['RANGE', ['<img src=x>'], ['n']],
    ]);
  });

  it('leaves out the statements of its own search', async () => {
    await at.page.getByRole('link', { name: 'Query' }).click();
    await at.page.getByRole('button', { name: 'Find a node' }).click();
    await at.page.keyboard.type('499');
    await at.page.getByRole('option', { name: /499/ }).click();
    await at.page.getByRole('link', { name: 'Performance' }).click();
    await at.page.getByText('own statements are left out').waitFor();
    const listed = await at.page.locator('.costs tbody th').allInnerTexts();
    expect(listed).toContain(shape);
    // The editor shows and runs the statement that fetches the chosen node, so that one counts as the user's.
    const byThisTest = /^(RETURN \?|SHOW INDEXES YIELD|UNWIND range|CREATE INDEX|MATCH \(found\))/;
    expect(listed.filter((query) => query !== shape && !byThisTest.test(query))).toEqual([]);
  });

  it('clears the figures', async () => {
    await button('Clear…').click();
    await button('Clear the figures').click();
    await expect.poll(() => button(shape).count(), patient).toBe(0);
  });
});

it.skipIf(!ready)('says that statistics are off, and which member gave none', async () => {
  const servers = new Servers(2);
  const browser = await open();
  const sites = await Promise.all([1, 2].map((id) => serve([`${servers.host(id)}:7687`])));
  try {
    await servers.start({ 2: { statement_statistics: false } });
    await servers.query(1, 'MATCH (n) RETURN n'); // only a row of the statistics can name a member
    const said: string[] = [];
    for (const site of sites) {
      const { page } = await visit(browser, { ...site, url: `${site.url}#/performance` });
      await signIn(page);
      said.push(await page.locator('main .banner, main section:has([role=alert]) h2').innerText());
    }
    expect(said).toEqual(['Member 2 gave no figures. What ran there is not counted.', 'Statistics are switched off']);
  } finally {
    await browser.close();
    sites.forEach((site) => site.close());
    servers.stop();
  }
});
