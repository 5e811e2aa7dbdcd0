// What the page does when the member that has served it falls silent or dies. The members serve their own page here.
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { open, run, signIn, type, visit } from './pages';
import { Servers, until } from './servers';
import { patient, ready } from './signed-in';

describe.skipIf(!ready)('the page without the member that has served it', () => {
  let servers: Servers, browser: Browser, page: Page, problems: string[];
  let first: number, other: number;
  const button = (name: string | RegExp) => page.getByRole('button', { name, exact: true });
  const go = (name: string) => page.getByRole('navigation').getByRole('link', { name }).click();
  const ask = (statement: string) =>
    until<unknown[][]>(statement, async () => JSON.parse(await servers.query(other, statement)).data.values);
  const member = async () => Number(/Connected to member (\d)/.exec(await page.locator('.strip').innerText())?.[1]);

  beforeAll(async () => {
    servers = await new Servers(3, { bolt_raft_election_tick: 20 }).start();
    first = await servers.leader();
    other = (first % 3) + 1;
    browser = await open();
    ({ page, problems } = await visit(browser, servers.site(first)));
    await signIn(page);
    await until('the page talks to the leader', async () => (await member()) === first);
  });
  afterAll(async () => {
    await browser?.close();
    servers?.stop();
    expect(problems).toEqual([]);
  });

  it('ends a write whose member is silent, and goes on with another member', async () => {
    await run(page, 'UNWIND range(1, 10000000000) AS i WITH i WHERE i < 0 CREATE (:Never)');
    await until('the write runs', async () =>
      String(await ask('CALL db.bolt.listTransactions() YIELD statement')).includes('UNWIND range'),
    );
    servers.freeze(first);
    await page.getByText('Whether its changes were committed is not known').waitFor();
    await go('Cluster');
    await page.getByText(`Member ${first} is not included`).waitFor();
    servers.kill(first);
    expect(await member()).not.toBe(first);
  });

  it('opens the manual of a living member', async () => {
    await page.evaluate('window.open = (address) => void (document.body.dataset.opened = address)');
    await button('Manual').click();
    await expect
      .poll(() => page.evaluate('document.body.dataset.opened'), patient)
      .toBe(`${servers.site(await member()).url}docs/`);
  });

  it('signs out and in, and keeps the text when the sign-in ends', async () => {
    await ask("CREATE USER eve SET PASSWORD 'a password' CHANGE NOT REQUIRED");
    await go('Query');
    await button('admin').click();
    await page.getByRole('menuitem', { name: 'Sign out' }).click();
    await signIn(page, 'a password', 'eve');
    await type(page, 'RETURN "not lost"');
    await ask("ALTER USER eve SET PASSWORD 'another password' CHANGE NOT REQUIRED");
    await page.getByText('Your sign-in has ended').waitFor();
    await signIn(page, 'another password', 'eve');
    await page.getByLabel('Cypher statement').getByText('not lost').waitFor();
  });

  it('says that a view is old while no member answers', async () => {
    await go('Schema');
    await page.getByRole('heading', { name: 'Indexes and constraints' }).waitFor();
    for (const id of [1, 2, 3]) servers.kill(id);
    await page.getByText('What you see may be out of date').waitFor();
    for (const id of [1, 2, 3]) servers.launch(id);
    await page.getByText('What you see may be out of date').waitFor({ state: 'hidden' });
  });
});
