// The pictures of docs/develop/browser.md, of dist/ on three real members: npx vite-node tests/pictures.ts FOLDER
import fs from 'node:fs';
import { open, run, serve, signIn, summary, visit, type Site } from './pages';
import { Servers } from './servers';

const [, , folder = '/tmp'] = process.argv;
const servers = await new Servers(3).start();
const browser = await open();
let site: Site | undefined;
try {
  const leader = await servers.leader();
  const home = (leader % 3) + 1;
  const third = (home % 3) + 1;
  site = await serve([home, leader, third].map((id) => `${servers.host(id)}:7687`));
  const { page } = await visit(browser, site, { width: 1280, height: 800 });
  const picture = async () => {
    await page.waitForTimeout(2500); // layouts settle, lists are refreshed
    return page.screenshot();
  };
  const save = async (name: string) => fs.writeFileSync(`${folder}/${name}.png`, await picture());
  const go = (name: string) => page.getByRole('link', { name }).first().click();

  await signIn(page);
  await page.getByRole('button', { name: 'Load the apple tree' }).click();
  await summary(page, '26 nodes');
  await picture();
  await page.locator('.stage').focus();
  for (const key of ['ArrowRight', 'ArrowDown']) await page.keyboard.press(key);
  await page.locator('.stage').blur();
  await save('graph');

  await servers.query(home, 'CREATE CONSTRAINT apple_name FOR (a:Apple) REQUIRE a.name IS UNIQUE');
  await page.setViewportSize({ width: 1280, height: 1000 });
  await go('Schema');
  await save('schema');

  await page.setViewportSize({ width: 1280, height: 720 });
  await servers.query(home, "MATCH (a:Apple {name: 'Gala'}) SET a.picked = 0");
  await servers.query(home, 'MATCH (n) DETACH DELETE n');
  await go('History');
  await page.getByRole('button', { name: 'Undo commit 4…' }).click();
  await page.getByText('Brings back').waitFor();
  await save('history');
  await page.getByRole('dialog').getByRole('button', { name: 'Undo commit 4' }).click();
  await page.getByRole('button', { name: 'Undo commit 5…' }).waitFor();

  for (const statement of [
    'CREATE DATABASE sales',
    'CREATE ROLE sellers',
    'GRANT ACCESS ON DATABASE sales TO sellers',
    'GRANT ALL ON GRAPH sales TO sellers',
    'DENY READ {phone} ON GRAPH sales NODES Customer TO sellers',
    "CREATE USER ann SET PASSWORD 'for one day' SET HOME DATABASE sales",
    'GRANT ROLE sellers TO ann',
  ])
    await servers.query(home, statement);
  await page.setViewportSize({ width: 1280, height: 800 });
  await go('Access');
  await page.getByRole('button', { name: 'sellers' }).click();
  await save('access');

  const inSales = (statement: string) => servers.query(home, statement, 'sales');
  await inSales("UNWIND range(1, 20000) AS i CREATE (:Customer {email: 'c' + i})-[:PLACED]->(:Order {total: i % 90})");
  for (let i = 0; i < 120; i++)
    await inSales(`MATCH (c:Customer {email: 'c${i}'})-[:PLACED]->(o:Order) RETURN sum(o.total) AS spent`);
  const { page: second } = await visit(browser, site, { width: 1280, height: 900 });
  await signIn(second);
  await run(second, ':use sales');
  await second.getByRole('banner').getByText('sales').waitFor();
  await second.getByRole('link', { name: 'Performance' }).click();
  await second.getByRole('button', { name: 'MATCH (c:Customer' }).click();
  await second.screenshot({ path: `${folder}/performance.png` });
  await second.close();

  await page.setViewportSize({ width: 1280, height: 1000 });
  await servers.query(home, `CALL db.bolt.transferRaftLeader(${third})`);
  await go('Cluster');
  await page.waitForTimeout(8000);
  servers.kill(third);
  await page.getByRole('heading', { name: 'has been away' }).waitFor();
  for (let i = 0; i < 120; i++) await servers.query(home, `MATCH (a:Apple {name: 'Gala'}) SET a.picked = ${i}`);
  void servers.query(leader, 'UNWIND range(1, 1000000000) AS i RETURN sum(i % 7)').catch(() => {});
  await save('cluster');
  await page.getByRole('button', { name: /^End / }).first().click();

  await page.setViewportSize({ width: 400, height: 820 });
  await go('Query');
  await picture();
  const phones = [await picture()];
  await run(page, 'MATCH (apple:Apple)\nRETURN aple.name');
  phones.push(await picture());
  await go('Cluster');
  phones.push(await picture());
  await page.getByRole('button', { name: `Actions for member ${third}` }).click();
  await page.getByRole('menuitem', { name: 'Remove' }).click();
  phones.push(await picture());
  await page.keyboard.press('Escape');

  servers.kill(leader);
  await page.setViewportSize({ width: 1600, height: 1000 });
  await page.getByRole('button', { name: 'Light or dark' }).click();
  await page.getByText('has no leader').waitFor();
  await page.locator('main').evaluate((main) => main.scrollTo(0, 0));
  await save('no-quorum');

  const sheet = await browser.newPage({ viewport: { width: 1680, height: 852 } });
  const images = phones.map((png) => `<img src="data:image/png;base64,${png.toString('base64')}">`).join('');
  await sheet.setContent(`<body style="display: flex; gap: 16px; margin: 16px; background: #ddd">${images}`);
  await sheet.screenshot({ path: `${folder}/phone.png` });
} finally {
  await browser.close();
  site?.close();
  servers.stop();
}
