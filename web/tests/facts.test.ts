// What the page says about data agrees with the server. The page is the one in dist/.
import { describe, expect, it } from 'vitest';
import { run, summary } from './pages';
import { patient, ready, usePage } from './signed-in';

describe.skipIf(!ready)('sentences about data', () => {
  const at = usePage([
    "CREATE (:Sum {name: 'large', amount: 12500000.75}), (:Sum {name: 'small', amount: 0.0005})",
    "CREATE (:Sum {name: 'listed', amounts: [0.00025]}), (:Sum {name: 'timed', at: datetime('2026-01-31T12:00Z')})",
    "CREATE (h:Hub {name: 'hub'}) WITH h UNWIND range(1, 252) AS i CREATE (h)-[:TO]->(:Spoke {i: i})",
    'CREATE CONSTRAINT FOR (p:Person) REQUIRE (p.first, p.last) IS UNIQUE',
    'CREATE CONSTRAINT FOR (p:Person) REQUIRE p.age IS :: INTEGER',
    'CREATE CONSTRAINT FOR (k:Key) REQUIRE k.id IS UNIQUE',
    "CREATE (:Person {first: 'Ann', last: 'Lee', age: 3}), (:Key {id: 1}), (:Key {id: 2})",
    'CREATE ROLE staff',
    'CREATE DATABASE other',
  ]);
  const button = (name: string | RegExp) => at.page.getByRole('button', { name, exact: true });
  const go = (name: string) => at.page.getByRole('navigation').getByRole('link', { name }).click();
  const says = (text: string | RegExp) => at.page.getByText(text).first().waitFor();
  const find = async (value: string, name: string) => {
    await button('Find a node').click();
    await at.page.getByRole('combobox', { name: 'Value' }).fill(value);
    await at.page.getByRole('option').getByText(name, { exact: true }).click();
    await at.page.getByRole('heading', { name, exact: true }).waitFor();
  };
  const undoJob = async (job: string) => {
    await go('Query');
    await go('History');
    await at.page.getByLabel('Metadata key').fill('job');
    await at.page.getByLabel('Metadata value').fill(job);
    await button('Filter').click();
    await button('Undo the selection…').click();
  };
  const inJob = (job: string, statement: string) => at.ask(`CALL tx.setMetaData({job: '${job}'}) ${statement}`);

  it('finds numbers and times as values, and shows a found node as it is now', async () => {
    await find('12500000.75', 'large');
    await find('0.0005', 'small');
    await find('0.00025', 'listed');
    await find('2026-01-31T12:00:00Z', 'timed');
    await at.ask("MATCH (s {name: 'small'}) SET s.name = 'tiny'");
    await find('tiny', 'tiny');
  });

  it('expands a hub of which most is drawn', async () => {
    await run(at.page, 'MATCH (h:Hub)-[r]->(s) RETURN h, r, s LIMIT 200');
    await at.page.locator('.stage[data-drawn][data-nodes="201"]').press('ArrowRight');
    await button('Expand').click();
    await says('52 nodes added');
  });

  it.each(['1962-07-01T00:00[Europe/Oslo]', '+999999999-01-01T00:00[Europe/Oslo]', '1800-01-01T00:00[Asia/Kolkata]'])(
    'shows %s with the offset of the server',
    async (time) => {
      const [[text]] = await at.ask(`RETURN toString(datetime('${time}'))`);
      const expected = String(text).replace(/T00:00(?!:)/, 'T00:00:00');
      await run(at.page, `CREATE (n:constructor:__proto__ {at: [datetime('${time}')]}) RETURN n.at[0], n`);
      await at.page.getByRole('tab', { name: 'Table' }).click();
      await at.page.getByRole('cell', { name: expected, exact: true }).waitFor();
      await at.page.getByRole('cell', { name: `[datetime('${expected}')]` }).waitFor();
    },
  );

  it('draws a label that is called like a member of every object', async () => {
    await run(at.page, 'MATCH (n:constructor) RETURN n');
    await at.page.locator('.stage[data-drawn][data-nodes="3"]').waitFor();
  });

  it('opens a link in its database', async () => {
    await at.page.evaluate(() => (location.hash = '/query?text=RETURN+41&database=other'));
    await button('Database: other').waitFor();
    await expect.poll(() => at.page.getByLabel('Cypher statement').innerText(), patient).toBe('RETURN 41');
    await run(at.page, ':use default');
    await summary(at.page, '1 row');
  });

  it('tells a unique pair from two unique properties, and names a required type', async () => {
    await go('Schema');
    await says('unique together with last');
    await says('first and last together');
    await says(':: INTEGER');
  });

  it('denies a label that is typed with its colon, and doubts one that nothing has', async () => {
    await go('Access');
    await button(/^staff/).click();
    await button('Grant or deny…').click();
    await at.page.getByRole('radio', { name: /^Deny/ }).check();
    await at.page.getByLabel('Applies to').selectOption('NODES');
    await at.page.getByLabel('Labels', { exact: true }).fill(':Persn');
    await says('has the label “Persn” yet');
    await at.page.getByLabel('Labels', { exact: true }).fill(':Person');
    await button('Deny it').click();
    await at.page.getByRole('dialog').waitFor({ state: 'hidden' });
    expect(await at.ask('SHOW ROLE staff PRIVILEGES YIELD segment RETURN DISTINCT segment')).toEqual([
      ['NODE(Person)'],
    ]);
  });

  it('counts a node once that two commits have changed', async () => {
    for (const mark of [1, 2]) await inJob('twice', `MATCH (s:Spoke) WHERE s.i <= 100 SET s.mark = ${mark}`);
    await undoJob('twice');
    await says('Gives earlier values to 100 nodes.');
    await button('Undo the selection').click();
    await says('The selection is undone: 2 commits reversed');
  });

  it('says that a split commit is only partly undone', async () => {
    await inJob('split', 'CREATE (:Part {n: 1}), (:Part {n: 2})');
    await at.ask('MATCH (p:Part {n: 1}) SET p.needed = true');
    await undoJob('split');
    await at.page.getByLabel('Split each such commit').check();
    await says('Deletes 1 node.');
    await button('Undo the selection').click();
    await says('is not wholly undone');
    await says(/Partly undone by commit/);
    expect(await at.ask('MATCH (p:Part) RETURN p.n')).toEqual([[1]]);
    await button('Undo the selection…').click();
    await says('is in the way');
    await button('Cancel').click();
  });

  it('offers the choice that finishes an undo which a constraint has stopped', async () => {
    for (const id of [1, 2]) await inJob('keys', `MATCH (k:Key {id: ${id}}) DELETE k`);
    await at.ask('CREATE (:Key {id: 2, isNew: true})');
    await undoJob('keys');
    await button('Undo the selection').click();
    await says('Choose to leave each such commit whole');
    await at.page.getByLabel('Leave each such commit whole').check();
    await button('Undo the selection').click();
    await says('stayed whole');
    expect(await at.ask('MATCH (k:Key) RETURN k.id, k.isNew ORDER BY k.id')).toEqual([
      [1, null],
      [2, true],
    ]);
  });
});
