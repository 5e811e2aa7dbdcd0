// Snapshots, copies and dropped databases on the History page. The page is the one in dist/.
import { describe, expect, it } from 'vitest';
import { tokenize } from '../src/cypher/tokens';
import { snapshotOf } from '../src/database/name';
import { faults, run, signIn, summary } from './pages';
import { patient, ready, usePage } from './signed-in';

it('tells a snapshot from a moment', () => {
  for (const name of ['before-1.2', 'Prod', 'PTA', 'p1']) expect(snapshotOf(`sales@${name}`)).toBe(name);
  for (const name of ['sales', 'sales@41', 'sales@-PT10M', 'sales@PT-10M', 'sales@P-1D', 'sales@2026-01-31T12:00Z'])
    expect(snapshotOf(name)).toBeUndefined();
});

it('knows the words for dropped databases', () => {
  expect(tokenize('undrop;PURGE;Dropped').filter(({ kind }) => kind === 'word')).toHaveLength(3);
});

describe.skipIf(!ready)('snapshots, copies and dropped databases', () => {
  const at = usePage(['CREATE (:Person)-[:KNOWS]->(:Person)']);
  const click = (name: string) => at.page.getByRole('button', { name, exact: true }).first().click();
  const go = (name: string) => at.page.getByRole('navigation').getByRole('link', { name }).click();
  const tab = (name: string) => at.page.getByRole('tab', { name }).click();
  const see = (text: string) => at.page.getByText(text).first().waitFor();
  const isIn = (name: string) => at.page.getByRole('button', { name: `Database: ${name}`, exact: true }).waitFor();
  const dialog = () => at.page.getByRole('dialog');
  const confirm = async (name: string) => {
    await click(name);
    await dialog().waitFor({ state: 'detached' });
  };
  const menu = async (item: string) => {
    await click('Actions for first');
    await at.page.getByRole('menuitem', { name: item }).click();
  };
  const listed = () => at.page.locator('.named b').allInnerTexts();
  const nodesIn = async (name: string) => (await at.ask(`USE \`${name}\` MATCH (n) RETURN count(n)`))[0][0];

  it('makes a snapshot, and reads it under its name', async () => {
    await go('History');
    await tab('Snapshots');
    await click('New snapshot…');
    await dialog().getByLabel('Name').fill("<i>'`");
    await click('Make it');
    await dialog().getByRole('alert').getByText('The name of a snapshot has').waitFor();
    await dialog().getByLabel('Name').fill('first');
    await dialog().getByLabel('Keep for').fill('7d');
    await confirm('Make it');
    await see('2 nodes and 1 relationship');
    expect(await at.ask('CALL db.snapshot.list() YIELD expiresAt RETURN expiresAt IS NULL')).toEqual([[false]]);
    expect(await faults(at.page)).toEqual([]);

    await at.ask('CREATE (:Later)');
    await click('Open first');
    await isIn('default@first');
    await see('as it was in the snapshot “first”');
    await see('“default@first” has 2 nodes');
    await click('Back to the present');
    await isIn('default');
    await run(at.page, "USE default AT 'first' MATCH (n) RETURN n");
    await summary(at.page, 'from default@first');
  });

  it('copies a snapshot, and from the chooser the database', async () => {
    await go('History');
    await tab('Snapshots');
    await menu('Copy');
    await dialog().getByLabel('Name').fill('trial-1');
    await confirm('Make the copy');
    await isIn('trial-1');
    await see('There are no snapshots.');
    await click('Database: trial-1');
    await at.page.getByRole('option', { name: /^default/ }).click();
    await click('Database: default');
    await at.page.getByRole('dialog').getByRole('combobox').fill('second');
    await at.page.getByRole('option', { name: 'Create it as a copy of “default”' }).click();
    await confirm('Make the copy');
    await isIn('second');
    expect([await nodesIn('trial-1'), await nodesIn('second')]).toEqual([2, 3]);
  });

  it('leads from a dropped database to its undrop', async () => {
    await at.ask('DROP DATABASE second');
    await go('Query');
    await click('See dropped databases');
    await click('Undrop second…');
    await confirm('Undrop it');
    await at.page.getByText('has been dropped').waitFor({ state: 'detached' });
    expect(await nodesIn('second')).toBe(3);
  });

  it('restores and drops a snapshot, and brings the replaced state back under another name', async () => {
    await go('Query');
    await run(at.page, ':use default@first');
    await isIn('default@first');
    await go('History');
    await tab('Snapshots');
    await menu('Restore');
    await confirm('Restore it');
    await isIn('default');
    expect(await nodesIn('default')).toBe(2);
    await menu('Drop');
    await confirm('Drop the snapshot');
    await see('There are no snapshots.');

    await tab('Dropped databases');
    await click('Undrop default…');
    await see('The name “default” is taken.');
    expect(await faults(at.page)).toEqual([]);
    await dialog().getByLabel('Name').fill('rescued');
    await confirm('Undrop it');
    await isIn('rescued');
    expect(await nodesIn('rescued')).toBe(3);
  });

  it('purges the chosen one of two with the same name', async () => {
    await at.ask('CREATE OR REPLACE DATABASE `trial-1` AS COPY OF rescued');
    await at.ask('DROP DATABASE `trial-1`');
    await tab('Commits');
    await tab('Dropped databases');
    await expect.poll(listed, patient).toEqual(['trial-1', 'trial-1']);
    await at.page.getByRole('listitem').filter({ hasText: '2 nodes' }).getByRole('button', { name: 'Purge' }).click();
    await confirm('Purge it');
    await expect.poll(listed, patient).toEqual(['trial-1']);
    expect(await at.ask('SHOW DROPPED DATABASES YIELD nodes')).toEqual([[3]]);
  });

  it('says what a cluster with an older format lacks', async () => {
    // A new cluster always has the newest format, so its answer is changed on the way.
    await at.page.routeWebSocket(/:7687/, (page) =>
      page.connectToServer().onMessage((bytes) => {
        const older = bytes.toString('latin1').replace(/("format": ?)(\d+)/, (_, key, n) => key + '3'.padEnd(n.length));
        page.send(Buffer.from(older, 'latin1'));
      }),
    );
    await at.page.reload();
    await signIn(at.page);
    await tab('Dropped databases');
    await see('This cluster keeps no dropped databases yet: they need format 4.');
    await tab('Snapshots');
    await see('This cluster keeps no snapshots yet');
    expect(await at.page.getByRole('button', { name: 'New snapshot…' }).isDisabled()).toBe(true);
    await click('Copy the database…');
    await see('It takes time in proportion to the data.');
  });
});
