// Exploring without Cypher on a real cluster, after the member that served the page has died.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { faults, open, signIn, summary, visit } from './pages';
import { Servers } from './servers';
import { patient, ready } from './signed-in';

describe.skipIf(!ready)('exploring without Cypher', () => {
  let servers: Servers, browser: Browser, page: Page, problems: string[];
  const ask = async (statement: string) => JSON.parse(await servers.query(2, statement)).data.values;
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const search = async (text: string) => {
    await click('Find a node');
    await page.getByRole('combobox', { name: 'Value' }).fill(text);
  };
  const find = async (text: string, caption = text) => {
    await search(text);
    await page.getByRole('option').getByText(caption, { exact: true }).click();
    await page.getByRole('heading', { name: caption, exact: true }).waitFor();
  };
  const edit = async (key: string, text: string) => {
    await click(`Edit ${key}`);
    await page.getByLabel(`New value of ${key}`).fill(text);
    await page.locator('.details .call').getByText(`SET e.${key}`).waitFor();
    await click('Save');
  };
  const saved = () => page.locator('.details form').waitFor({ state: 'detached' });

  beforeAll(async () => {
    servers = await new Servers(3).start();
    for (const statement of [
      `CREATE (o:Stop {name: 'Oslo', lat: 59.9, lon: 10.7, since: date('1854-09-01'), code: 'secret'}),
         (o)<-[:RAIL {km: 24}]-({name: 'Ski'})<-[:RAIL {km: 36}]-(:Stop {name: 'Moss', no: 4711, lat: 59.4, lon: 10.6})
       FOREACH (i IN range(1, 250) | CREATE (o)-[:\`BUS LINE\`]->(:Halt))`,
      'CREATE INDEX FOR (s:Stop) ON (s.no)',
      "CREATE USER ann SET PASSWORD 'a long password' CHANGE NOT REQUIRED",
      'CREATE ROLE guest',
      'GRANT ROLE guest TO ann',
      'GRANT ACCESS ON DATABASE * TO guest',
      'GRANT MATCH {*} ON GRAPH * TO guest',
      'DENY READ {code} ON GRAPH * TO guest',
      'DENY TRAVERSE ON GRAPH * NODES Halt TO guest',
    ])
      await ask(statement);
    browser = await open();
    ({ page, problems } = await visit(browser, servers.site(1)));
    await signIn(page);
    await page.locator('.strip').getByText(/leads/).waitFor();
    await page.waitForLoadState('networkidle');
    servers.kill(1);
    await page.getByText(/Connected to member [23]/).waitFor();
  });
  afterAll(async () => {
    await browser?.close();
    servers?.stop();
    expect(problems).toEqual([]);
  });

  it('finds two nodes and the shortest path between them', async () => {
    await find('osl', 'Oslo');
    await click('Shortest path from here');
    await find('4711', 'Moss');
    await page.getByLabel('Only along the arrows').check();
    await click('Shortest path to here');
    await page.getByText('No path joins').waitFor();
    await page.getByLabel('Only along the arrows').uncheck();
    await click('Shortest path to here');
    await page.getByText('The shortest path has 2 relationships').waitFor();
    await page.locator('.stage[data-drawn][data-nodes="3"]').waitFor();
  });

  it('styles relationships and nodes without a label, and offers the coordinates', async () => {
    for (const [name, key] of Object.entries({ 'No label': 'name', RAIL: 'km' })) {
      await page.locator('.legend').getByRole('button', { name }).click();
      await page.getByLabel('Colour by a property').selectOption(`colourBy:${key}`);
      await click('Done');
    }
    expect(await page.locator('.legend .values > *').allInnerTexts()).toEqual(['name', 'Ski', 'km', '24', '36']);
    await page.getByLabel('Layout by').selectOption('lon and lat');
    await page.getByText('1 node without coordinates').waitFor();
  });

  it('keeps the type of an edited value, and does not overwrite a newer one', async () => {
    await find('Oslo');
    await edit('since', '1980-11-26').then(saved);
    await edit('lat', '60').then(saved);
    await page.locator('.details').getByText('60.0').waitFor();
    expect(await ask("MATCH (s {name: 'Oslo'}) SET s.lon = 11.0 RETURN s.since.year, toString(s.lat)")).toEqual([
      [1980, '60.0'],
    ]);
    await edit('lon', '12');
    await page.getByText('Nothing was saved').waitFor();
    expect(await faults(page)).toEqual([]);
    await click('Show the relationship');
    await edit('km', '25').then(saved);
    expect(await ask('MATCH ()-[r:RAIL]->() RETURN sum(r.km)')).toEqual([[61]]);
  });

  it('expands one type and direction, part by part', async () => {
    await find('Oslo');
    await click('0 of 250');
    await click('200 of 250');
    await summary(page, '253 nodes, 252 relationships');
    await click('Collapse');
    await summary(page, '3 nodes, 2 relationships');
  });

  it('keeps to the privileges of its user', async () => {
    await page.goto(servers.site(2).url);
    await signIn(page, 'a long password', 'ann');
    await search('secret');
    await page.getByText('No node has such a value').waitFor();
    await page.keyboard.press('Escape');
    await find('Oslo');
    await expect.poll(() => page.locator('.bundles li').allTextContents(), patient).toEqual(['← RAIL0 of 1']);
    await page.getByText('You may not change properties').waitFor();
  });
});
