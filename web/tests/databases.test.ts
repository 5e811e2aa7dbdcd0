// Databases, their history and access to them, on a real server. The page is the one in dist/.
import fs from 'node:fs';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { browserPath, faults, open, run, serve, signIn, summary, visit, type Site } from './pages';
import { program, Servers } from './servers';

const ready = !!browserPath && fs.existsSync(program) && fs.existsSync(new URL('../dist/index.html', import.meta.url));
if (!ready) console.warn('Without Chromium, lgraph_server and dist/: no test of databases, history and access');
const patient = { timeout: 55_000 };

describe.skipIf(!ready)('databases in the page', () => {
  const servers = new Servers(1);
  let site: Site;
  let browser: Browser;
  let page: Page;
  let problems: string[];
  const elsewhere = async (...statements: string[]) => {
    let answer = '';
    for (const statement of statements) expect((answer = await servers.query(1, statement))).not.toContain('"errors"');
    return JSON.parse(answer).data.values as unknown[][];
  };
  beforeAll(async () => {
    await servers.start();
    await elsewhere(
      'CREATE DATABASE sales',
      "USE sales CREATE (:Customer {name: 'Ada', phone: '12'})-[:ORDERED]->(:Order {name: 'Cider'})",
    );
    site = await serve([`${servers.host(1)}:7687`]);
    browser = await open();
    ({ page, problems } = await visit(browser, site));
    await signIn(page);
  });
  afterAll(async () => {
    await browser?.close();
    site?.close();
    servers.stop();
    expect(problems).toEqual([]);
  });

  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const go = (name: string) => page.getByRole('navigation').getByRole('link', { name }).click();
  const see = (text: string | RegExp) => page.getByText(text).first().waitFor();
  const isIn = (name: string) => page.getByRole('button', { name: `Database: ${name}`, exact: true }).waitFor();
  const dialog = () => page.getByRole('dialog');
  const confirm = async (name: string) => {
    await dialog().getByRole('button', { name, exact: true }).click();
    await dialog().waitFor({ state: 'detached' });
  };
  const choose = async (name: string) => {
    await page.getByRole('button', { name: 'Database:' }).click();
    await page.getByRole('dialog').getByRole('combobox').fill(name);
    await page.getByRole('option', { name }).first().waitFor();
    await page.keyboard.press('Enter');
    await isIn(name);
  };
  const expandFirst = async () => {
    await page.locator('.stage[data-drawn]').focus();
    await page.keyboard.press('ArrowRight');
    await click('Expand');
  };
  const menu = async (of: string, item: string) => {
    await click(`Actions for ${of}`);
    await page.getByRole('menuitem', { name: item }).click();
  };

  it('finds a deletion of everything, shows the graph before it, and undoes it', async () => {
    await click('Load the apple tree');
    await summary(page, '26 nodes, 37 relationships');
    await run(page, 'MATCH (n) DETACH DELETE n');
    await page.getByRole('link', { name: 'Find the commit and undo it' }).click();
    await see('Deleted 26 nodes and 37 relationships');
    await click('See before commit 2');
    await isIn('default@1');
    await summary(page, '26 nodes, 37 relationships');
    await go('History');
    await click('Undo commit 2…');
    await see('Brings back 26 nodes and 37 relationships.');
    await dialog().getByText('Granny Smith', { exact: true }).first().waitFor();
    expect(await faults(page)).toEqual([]);
    expect(await elsewhere('MATCH (n) RETURN count(n)')).toEqual([[0]]);
    await confirm('Undo commit 2');
    await isIn('default');
    await page.getByRole('button', { name: 'Undo commit 3…' }).waitFor();
    expect(await faults(page)).toEqual([]);
    expect(await elsewhere('MATCH (n) RETURN count(n), COUNT { ()-->() }')).toEqual([[26, 37]]);
  });

  it('names the commit in the way of an undo, and pages through the commits', async () => {
    for (let i = 1; i <= 30; i++) await elsewhere(`MATCH (a {name: 'Gala'}) SET a.picked = ${i}`);
    await click('Show 30 newer commits');
    await click('Undo commit 32…');
    await see('Commit 33 is in the way.');
    expect(await dialog().getByRole('button', { name: 'Undo commit 32' }).isDisabled()).toBe(true);
    await click('Go to commit 33');
    await see('picked: 30 → 29');
    await page.keyboard.press('Escape');
    const listed = () => page.locator('.commits .num').allTextContents();
    await click('Older');
    await expect.poll(listed, patient).toEqual([8, 7, 6, 5, 4, 3, 2, 1].map((txId) => `Commit ${txId}`));
    await page.getByLabel('Only those that deleted').check();
    await expect.poll(listed, patient).toEqual(['Commit 2']);
  });

  it('keeps a result in the database and the moment that it came from', async () => {
    await go('Query');
    await choose('sales');
    await run(page, 'MATCH (c:Customer) RETURN c');
    await summary(page, '1 node, 0 relationships');
    await choose('default');
    await summary(page, 'from sales');
    await expandFirst();
    await summary(page, '2 nodes, 1 relationship');

    await elsewhere('USE sales MATCH (o:Order) DETACH DELETE o');
    await run(page, 'USE sales AT 1 MATCH (c:Customer) RETURN c');
    await summary(page, 'from sales@1');
    await expandFirst();
    await summary(page, '2 nodes, 1 relationship');

    await run(page, ':use sales@1\n:schema');
    await page.getByRole('article').getByText('Order', { exact: true }).waitFor();
    await choose('default');
    await page.getByRole('article').filter({ hasText: 'Rootstock' }).waitFor();
    expect(await page.locator('main').innerText()).not.toContain('Customer');
  });

  it('remembers the database, and says when it is stopped or dropped', async () => {
    await elsewhere('CREATE DATABASE `short-lived`');
    await choose('short-lived');
    await elsewhere('STOP DATABASE `short-lived`');
    await page.reload();
    await signIn(page);
    await see('The database “short-lived” is stopped.');
    expect(await faults(page)).toEqual([]);
    await click('Start it');
    await see('No labels yet.');
    await elsewhere('DROP DATABASE `short-lived`');
    await go('Query');
    await see('The database “short-lived” has been dropped.');
    await run(page, ':use');
    await isIn('default');
  });

  // Markup, quotes and an escape that other servers would read as a backtick.
  const name = "<i>`a'\\u0060$x";

  it('creates a role with privileges and a user, whose name stays text', async () => {
    await go('Access');
    await click('New role');
    await dialog().getByLabel('Name').fill('sellers');
    await confirm('Create the role');
    await page.getByRole('heading', { name: 'sellers' }).waitFor();
    await click('Grant or deny…');
    await page.getByLabel('Database, or').fill('sales');
    await confirm('Grant it');
    await click('Grant or deny…');
    await page.getByRole('radio', { name: 'Deny' }).check();
    await dialog().getByRole('combobox', { name: 'Privilege' }).selectOption('READ {}');
    await page.getByLabel('Database, or').fill('sales');
    await page.getByRole('textbox', { name: 'Properties' }).fill('phone, e mail');
    await page.getByLabel('Applies to').selectOption('Nodes');
    await confirm('Deny it');
    await click('Revoke the denial of READ {`e mail`} NODE * on sales');
    await confirm('Revoke it');
    expect((await elsewhere('SHOW ROLE sellers PRIVILEGES AS COMMANDS')).flat()).toEqual([
      'DENY READ {`phone`} ON GRAPH `sales` NODE * TO `sellers`',
      'GRANT ACCESS ON DATABASE `sales` TO `sellers`',
      'GRANT MATCH {*} ON GRAPH `sales` NODE * TO `sellers`',
      'GRANT MATCH {*} ON GRAPH `sales` RELATIONSHIP * TO `sellers`',
    ]);

    await click('New user');
    await dialog().getByLabel('Name', { exact: true }).fill(name);
    await dialog().getByLabel('Password').fill("it's a secret");
    await dialog().getByLabel('Type it again').fill("it's a secret");
    await page.getByLabel('To be changed').uncheck();
    await page.getByRole('checkbox', { name: 'sellers' }).check();
    await page.getByLabel('Home database').fill('nowhere');
    await click('Create the user');
    await dialog().getByRole('alert').getByText("'nowhere' does not exist").waitFor();
    await page.getByLabel('Home database').fill('sales');
    await confirm('Create the user');
    await page.getByRole('row', { name: `${name} sellers sales` }).waitFor();
    expect(await faults(page)).toEqual([]);
  });

  it('starts that user at home, and explains what is not allowed', async () => {
    const { page: theirs, problems: found } = await visit(browser, site, { width: 400, height: 820 }, 'dark');
    await signIn(theirs, "it's a secret", name);
    await theirs.getByText('The database “sales” has 1 node').waitFor();
    await theirs.getByRole('button', { name: 'Database: sales' }).click();
    await expect.poll(() => theirs.locator('.option > span').allInnerTexts(), patient).toEqual(['sales', 'system']);
    await theirs.keyboard.press('Escape');
    await theirs.getByRole('link', { name: 'History' }).click();
    await theirs.getByText('You may not see this history').waitFor();
    await theirs.getByRole('tab', { name: 'Snapshots' }).click();
    await theirs.getByText('you need the privilege CREATE DATABASE').waitFor();
    expect(await theirs.getByRole('button', { name: 'New snapshot…' }).count()).toBe(0);
    await theirs.getByRole('tab', { name: 'Dropped databases' }).click();
    await theirs.getByText('Only administrators can see dropped databases').waitFor();
    await theirs.getByRole('link', { name: 'Access' }).click();
    await theirs.getByText('You may not see the users').waitFor();
    await theirs.getByText('READ {phone} NODE *').waitFor();
    expect(await faults(theirs)).toEqual([]);

    await menu(name, 'Home database');
    await page.getByRole('combobox', { name: 'Home database' }).fill('');
    await confirm('Change it');
    await menu(name, 'Give and take roles');
    await page.getByRole('checkbox', { name: 'sellers' }).uncheck();
    await confirm('Change the roles');
    await theirs.getByRole('link', { name: 'Schema' }).click();
    await theirs.getByText('You have no access to “sales”').waitFor();
    expect(found).toEqual([]);
    await theirs.context().close();
  });

  it('changes, suspends and drops a user, and drops a role', async () => {
    await menu(name, 'New password');
    await page.getByRole('textbox', { name: 'New password' }).fill('for one day');
    await dialog().getByLabel('Type it again').fill('for one day');
    await page.getByLabel('Type it again').fill('for one day');
    await confirm('Set the password');
    await menu(name, 'Suspend');
    await confirm('Suspend the user');
    expect(await elsewhere('SHOW USERS')).toContainEqual([name, ['PUBLIC'], true, true, null]);
    await menu(name, 'Drop');
    await confirm('Drop the user');
    await menu('the role sellers', 'Drop it');
    await confirm('Drop the role');
    await see('1 user and 6 roles.');
  });
});
