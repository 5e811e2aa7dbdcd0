// Pictures of every state, to be looked at: npx vite-node tests/shots.ts FOLDER [PATTERN]
import { open, run, serve, signIn, type, visit } from './pages';
import { Sample, type SampleCluster } from './sample-cluster';

const [, , folder = '/tmp', only = ''] = process.argv;
const members = [{ id: 1 }, { id: 2 }, { id: 3, behind: 2 }, { id: 4, learner: true, behind: 37 }];
const well: SampleCluster = { leader: 2, term: 12, commit: 48213907, members };
const down: SampleCluster = {
  ...well,
  members: members.map((m) => (m.id === 3 ? { ...m, away: true, behind: 41902 } : m)),
};
const noQuorum: SampleCluster = {
  ...well,
  leader: null,
  members: members.map((m) => (m.id === 2 || m.id === 3 ? { ...m, away: true } : m)),
};
const ports = [27001, 27002, 27003, 27004];
const sample = new Sample(well, ports);
const servers = await sample.start();
const site = await serve(ports.map((port) => `127.0.0.1:${port}`));
const browser = await open();
const sizes = {
  phone: { width: 400, height: 820 },
  laptop: { width: 1100, height: 760 },
  wide: { width: 1600, height: 1000 },
};

const shot = async (
  name: string,
  size: keyof typeof sizes,
  theme: 'light' | 'dark',
  act: (page: Awaited<ReturnType<typeof visit>>['page']) => Promise<void>,
) => {
  if (!new RegExp(only).test(name)) return;
  const { page, problems } = await visit(browser, site, sizes[size], theme);
  await signIn(page);
  await page.getByRole('navigation', { name: 'Pages' }).waitFor();
  await act(page);
  await page.waitForTimeout(1500);
  await page.screenshot({ path: `${folder}/${name}-${size}-${theme}.png` });
  if (problems.length) console.log(name, problems);
  await page.context().close();
};
const graph = async (page: Awaited<ReturnType<typeof visit>>['page']) => {
  await run(page, 'MATCH (a:Apple)-[r]->(b)\nRETURN a, r, b');
  await page.locator('.stage canvas').first().waitFor();
  await page.waitForTimeout(2500);
  await page.locator('.stage').focus();
  for (const key of ['ArrowRight', 'ArrowDown', 'ArrowRight']) await page.keyboard.press(key);
};
const cluster = async (page: Awaited<ReturnType<typeof visit>>['page']) => {
  await page.evaluate("location.hash = '/cluster'");
  await page.waitForTimeout(2500);
};

for (const size of ['laptop', 'phone', 'wide'] as const) {
  const theme = size === 'wide' ? 'dark' : 'light';
  sample.empty = true;
  await shot('first', size, theme, async () => {});
  sample.empty = false;
  await shot('graph', size, theme, graph);
  await shot('table', size, theme, (page) =>
    run(page, 'MATCH (a) RETURN a.name AS apple, a.year AS year, a.country AS country'),
  );
  await shot('error', size, theme, (page) =>
    run(page, "MATCH (apple:Apple)-[:PARENT_OF]->(child)\nWHERE apple.country = 'Japan'\nRETURN aple.name, child.name"),
  );
  await shot('hint', size, theme, (page) => type(page, 'MATCH (apple:Apple)\nRETURN aple.name ORDER BY 1'));
  await shot('plan', size, theme, (page) => run(page, 'PROFILE MATCH (a:Apple)-[r]->(b) RETURN a'));
  await shot('schema', size, theme, async (page) => {
    await page.evaluate("location.hash = '/schema'");
  });
  await shot('cluster', size, theme, cluster);
  await shot('json', size, theme, async (page) => {
    await run(page, 'MATCH (a) RETURN a.name AS apple, a.year AS year, a.country AS country');
    await page.getByRole('tab', { name: 'JSON' }).click();
  });
  await shot('commands', size, theme, (page) => page.keyboard.press('ControlOrMeta+k'));
  await shot('keys', size, theme, (page) => page.keyboard.press('?'));
  await shot('remove', size, theme, async (page) => {
    await cluster(page);
    await page.getByRole('button', { name: 'Actions for member 3' }).click();
    await page.getByRole('menuitem', { name: 'Remove' }).click();
  });
  await shot('add', size, theme, async (page) => {
    await cluster(page);
    await page.getByRole('button', { name: 'Add a member' }).click();
  });
  await shot('look', size, theme, async (page) => {
    await graph(page);
    await page.locator('.legend button').first().click();
  });
  sample.cluster = down;
  await shot('away', size, theme, cluster);
  sample.cluster = noQuorum;
  await shot('waiting', size, theme, cluster);
  sample.cluster = well;
}
await browser.close();
site.close();
servers.forEach((server) => server.close());
process.exit(0);
