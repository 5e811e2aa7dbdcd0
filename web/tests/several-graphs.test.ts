// Every run, node and button belongs to its own database and moment. The page is the one in dist/.
import { describe, expect, it } from 'vitest';
import { faults, run, signIn, summary } from './pages';
import { patient, ready, usePage } from './signed-in';

describe.skipIf(!ready)('several databases', () => {
  const at = usePage([
    'CREATE DATABASE north',
    'CREATE DATABASE south',
    "USE north CREATE (:Town {name: 'Oslo'})-[:ROAD]->(:Town {name: 'Hamar'})",
    "USE south CREATE (:Town {name: 'Rome'})-[:ROAD]->(:Town {name: 'Naples'})-[:ROAD]->(:Town {name: 'Bari'})",
    'CREATE COMPOSITE DATABASE europe',
    'CREATE ALIAS europe.up FOR DATABASE north',
    "CREATE USER ann SET PASSWORD 'a long password' CHANGE NOT REQUIRED",
    'CREATE ROLE southern',
    'GRANT ROLE southern TO ann',
    'GRANT ACCESS ON DATABASE south TO southern',
    'GRANT MATCH {*} ON GRAPH south TO southern',
  ]);
  const button = (name: string) => at.page.getByRole('button', { name, exact: true });
  const go = (name: string) => at.page.getByRole('navigation').getByRole('link', { name }).click();
  const details = () => at.page.getByRole('complementary', { name: 'Details' });
  const choose = async (name: string) => {
    await at.page.getByRole('button', { name: /^Database: / }).click();
    await at.page.getByRole('dialog').getByRole('option', { name }).first().click();
    await button(`Database: ${name}`).waitFor();
  };
  const select = async (caption: string) => {
    await at.page.locator('.stage[data-drawn]').waitFor();
    let tries = 0;
    await expect
      .poll(async () => {
        await at.page.locator('.stage').press(['ArrowRight', 'ArrowDown', 'ArrowLeft', 'ArrowUp'][tries++ % 4]);
        return details().getByRole('heading', { level: 2 }).innerText();
      }, patient)
      .toBe(caption);
  };
  const steps = async (name: string) => (await at.ask(`USE ${name} MATCH (s:Step) RETURN count(s)`))[0][0];
  // A statement that runs until the test lets it end.
  const waiting = 'CALL apoc.util.sleep(600000)';
  const waitingIds = () =>
    at.ask(`SHOW TRANSACTIONS YIELD transactionId, currentQuery WHERE currentQuery = '${waiting}'`);

  it('continues a stopped script in the database where it began', async () => {
    await choose('north');
    await run(at.page, `CREATE (:Step); ${waiting}`);
    await expect.poll(waitingIds, patient).toHaveLength(1);
    await choose('south');
    await at.page.getByRole('button', { name: /^Stop/ }).first().click();
    await expect.poll(waitingIds, patient).toHaveLength(0);
    await button('Run from statement 2 in “north”').click();
    await expect.poll(waitingIds, patient).toHaveLength(1);
    await at.page.getByRole('button', { name: /^Stop/ }).first().click();
    expect([await steps('north'), await steps('south')]).toEqual([1, 0]);
  });

  it('corrects a name in the database of the failed statement', async () => {
    await run(at.page, ':use north;\nCREATE (step:Step) RETURN stepp');
    await at.page.getByRole('button', { name: 'Use “step” and run' }).click();
    await summary(at.page, '1 node, 0 relationships');
    expect([await steps('north'), await steps('south')]).toEqual([2, 0]);
  });

  it('expands and edits each node of a union in its own database', async () => {
    await choose('default');
    const town = (graph: string, name: string) => `USE ${graph} MATCH (t:Town {name: '${name}'}) RETURN t`;
    await run(at.page, `${town('north', 'Oslo')} UNION ${town('south', 'Naples')}`);
    await summary(at.page, 'from several graphs');
    await select('Naples');
    await details().getByText('In “south”').waitFor();
    await button('Expand').click();
    await summary(at.page, '4 nodes, 2 relationships');
    await button('Edit name').click();
    await at.page.getByLabel('New value of name').fill('Napoli');
    await button('Save').click();
    await details().getByRole('heading', { name: 'Napoli' }).waitFor();
    expect(await at.ask("USE south MATCH (t {name: 'Napoli'}) RETURN count(t)")).toEqual([[1]]);
    expect(await faults(at.page)).toEqual([]);
  });

  it('expands a node of the past in the past, and says why it cannot be edited', async () => {
    await run(at.page, "CALL () { USE south AT 1 MATCH (t:Town {name: 'Rome'}) RETURN t } RETURN t");
    await summary(at.page, '1 node, 0 relationships');
    await select('Rome');
    await details().getByText('the past is read-only').waitFor();
    expect(await button('Edit name').count()).toBe(0);
    await button('Expand').click();
    await summary(at.page, '2 nodes, 1 relationship');
    await select('Naples');
  });

  it('draws a node of a composite database, and a virtual one', async () => {
    await choose('europe');
    await run(at.page, "USE europe.up MATCH (t:Town {name: 'Oslo'}) RETURN t");
    await summary(at.page, '1 node, 0 relationships');
    await select('Oslo');
    await button('Expand').click();
    await summary(at.page, '2 nodes, 1 relationship');
    await choose('north');
    await run(at.page, "RETURN apoc.create.vNode(['Idea'], {name: 'Atlantis'})");
    await summary(at.page, '1 node, 0 relationships');
    await select('Atlantis');
    await details().getByText('exists only in this result').waitFor();
    expect(await button('Expand').count()).toBe(0);
    expect(await at.page.getByRole('alert').count()).toBe(0);
  });

  it('links a deletion to the history of the database that it changed', async () => {
    await run(at.page, "CALL () { USE south MATCH (t {name: 'Bari'}) DETACH DELETE t }");
    await at.page.getByRole('link', { name: 'Find the commit and undo it' }).click();
    await button('Database: south').waitFor();
    await at.page
      .locator('.commits')
      .getByText(/Deleted 1 node/)
      .waitFor();
  });

  it('starts a reader in the database that they can read, without buttons that must fail', async () => {
    await at.page.goto(at.page.url().split('#')[0]);
    await signIn(at.page, 'a long password', 'ann');
    await button('Database: south').waitFor();
    await run(at.page, "MATCH (t:Town {name: 'Rome'}) RETURN t");
    await select('Rome');
    await details().getByText('You may not change properties in “south”').waitFor();
    for (const [view, landmark] of [
      ['Query', 'Rome'],
      ['Schema', 'Town'],
      ['History', 'Deleted 1 node'],
    ]) {
      await go(view);
      await at.page.getByRole('main').getByText(landmark).first().waitFor();
      const writing = /^(Edit|Add a property|Import|New index|Undo)/;
      expect(await at.page.getByRole('button', { name: writing }).count()).toBe(0);
    }
  });

  it('says why a sign-in has ended, and keeps the text', async () => {
    await go('Query');
    await run(at.page, "RETURN 'my text'");
    await summary(at.page, '1 row');
    await at.ask('ALTER USER ann SET STATUS SUSPENDED');
    await at.page.getByText(/Your sign-in has ended, because .*suspended/).waitFor();
    await at.ask('ALTER USER ann SET STATUS ACTIVE');
    await signIn(at.page, 'a long password', 'ann');
    await at.page.getByLabel('Cypher statement').getByText('my text').waitFor();
  });
});
