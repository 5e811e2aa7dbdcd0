// What the page does and says when connections and members fail under it. The page is the one in dist/.
import net from 'node:net';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { open, run, serve, signIn, summary, visit, type Site } from './pages';
import { Servers, until } from './servers';
import { patient, ready } from './signed-in';

describe.skipIf(!ready)('the page on a follower, through a tunnel', () => {
  let servers: Servers, site: Site, browser: Browser, page: Page, problems: string[];
  let follower: number;
  let onRequest: (request: string) => void = () => {}; // called after a request of the page has been passed on
  const tunnelled = new Set<net.Socket>();
  const tunnel = net.createServer((inner) => {
    const outer = net.connect(7687, servers.host(follower));
    inner.pipe(outer).pipe(inner);
    tunnelled.add(inner);
    for (const socket of [inner, outer]) socket.on('error', () => {}).on('close', () => inner.destroy());
  });
  const ask = (statement: string) =>
    until<number[][]>(statement, async () => JSON.parse(await servers.query(follower, statement)).data.values);
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const edit = async (text: string) => {
    await click('Edit name');
    await page.getByLabel('New value of name').fill(text);
    await click('Save');
  };
  // Kills the leader as soon as the page has sent the statement. The members that the page and the test ask stay alive.
  const killLeaderAt = async (statement: RegExp) => {
    const own = Number(/Connected to member (\d)/.exec(await page.locator('.strip').innerText())![1]);
    const leader = [1, 2, 3].find((id) => id !== own && id !== follower)!;
    await until(`member ${leader} leads`, async () => {
      await servers.query(follower, `CALL db.bolt.transferRaftLeader(${leader})`);
      return (await servers.leader()) === leader;
    });
    onRequest = (request) => {
      if (!statement.test(request)) return;
      servers.kill(leader);
      onRequest = () => {};
    };
    return leader;
  };

  beforeAll(async () => {
    servers = await new Servers(3, { bolt_raft_election_tick: 20 }).start();
    follower = ((await servers.leader()) % 3) + 1;
    await ask("CREATE (:Stop {name: 'Oslo'})");
    await new Promise<void>((listening) => tunnel.listen(0, '127.0.0.1', listening));
    site = await serve([`${servers.host(follower)}:7687`]);
    browser = await open();
    ({ page, problems } = await visit(browser, site));
    await page.routeWebSocket(/./, (socket) => {
      const server = socket.connectToServer();
      socket.onMessage((message) => {
        server.send(message);
        onRequest(message.toString());
      });
    });
    await page.reload();
  });
  afterAll(async () => {
    await browser?.close();
    tunnel.close();
    site?.close();
    servers?.stop();
    expect(problems).toEqual([]);
  });

  it('signs in at the address that the user enters, and edits', async () => {
    await page.getByText('Another address').click();
    await page.getByLabel('Host and Bolt port').fill(`127.0.0.1:${(tunnel.address() as net.AddressInfo).port}`);
    await signIn(page);
    expect(tunnelled.size).toBeGreaterThan(0);
    await run(page, 'MATCH (s:Stop) RETURN s');
    await page.locator('.stage[data-drawn]').press('ArrowRight');
    await edit('Christiania');
    await page.getByRole('heading', { name: 'Christiania' }).waitFor();
    expect(await ask('MATCH (s:Stop) RETURN s.name')).toEqual([['Christiania']]);
  });

  it('admits doubt when the connection is lost during a save', async () => {
    onRequest = (request) => request.includes('SET e.name') && tunnelled.forEach((socket) => socket.destroy());
    await edit('Kristiania');
    expect(await page.locator('.details').getByRole('alert').innerText()).toBe(
      'The connection was lost before the answer came. The change may have been made: look before you repeat it.',
    );
    onRequest = () => {};
  });

  it('tells how far an import came when the leader changes', async () => {
    const [chooser] = await Promise.all([page.waitForEvent('filechooser'), click('Import a CSV file')]);
    const buffer = Buffer.from(`n\n${Array.from({ length: 3000 }, (_, i) => i).join('\n')}`);
    await chooser.setFiles({ name: 'item.csv', mimeType: 'text/csv', buffer });
    const leader = await killLeaderAt(/rows 1,002 to/);
    await click('Import 3,000 rows');
    const report = page.getByRole('dialog').getByRole('alert').first();
    await report.getByText(/Imported/).waitFor();
    const text = await page.getByRole('dialog').innerText();
    const [[count, distinct]] = await ask('MATCH (i:Item) RETURN count(i), count(DISTINCT i.n)');
    const reported = Number(/Imported (\d),000/.exec(text)![1]) * 1000;
    expect(distinct).toBe(count);
    expect(text.includes('It is not known whether the batch') ? [reported, reported + 1000] : [reported]).toContain(
      count,
    );
    await click('Close');
    servers.launch(leader);
    await expect
      .poll(() => ask("SHOW SERVERS YIELD health WHERE health = 'Available' RETURN count(*)"), patient)
      .toEqual([[3]]);
  });

  it('undoes a commit at most once when the leader changes', async () => {
    await run(page, 'MATCH (s:Stop) DELETE s');
    await summary(page, 'written through');
    await page.getByRole('link', { name: 'History' }).click();
    await page
      .getByRole('button', { name: /^Undo commit/ })
      .first()
      .click();
    await page.getByText('Brings back 1 node').waitFor();
    await killLeaderAt(/CALL db\.undo\(/);
    await page
      .getByRole('dialog')
      .getByRole('button', { name: /^Undo commit/ })
      .click();
    const done = page.locator('.commits').getByText(/^Undid commit/);
    const doubt = page.getByRole('dialog').getByRole('alert');
    await done.or(doubt).first().waitFor();
    const [[count]] = await ask('MATCH (s:Stop) RETURN count(s)');
    if (await done.count()) return expect(count).toBe(1);
    expect(/may have been made|not known|unknown/.test(await doubt.innerText()) ? [0, 1] : [0]).toContain(count);
    await page.keyboard.press('Escape');
  });

  it('says that writes fail without a quorum', async () => {
    for (const id of [1, 2, 3]) if (id !== follower) servers.kill(id);
    await page.getByRole('link', { name: 'Cluster' }).first().click();
    await page.getByRole('heading', { name: 'Writes fail: two of three voters are away' }).waitFor();
  });
});
