// The model of a shop on the page: its patterns, the names beside the editor, captions, long values and help.
import { describe, expect, it } from 'vitest';
import { faults, run, summary } from './pages';
import { patient, ready, usePage } from './signed-in';

describe.skipIf(!ready)('the model of a shop', () => {
  const at = usePage([
    'UNWIND range(1, 300) AS i CREATE (:Fan)-[:LIKES]->(:Product)',
    'UNWIND range(1, 900) AS i CREATE (:Fan)-[:LIKES]->(:Shop)',
    'CREATE CONSTRAINT FOR (o:Orders) REQUIRE o.OrderID IS UNIQUE',
    'CREATE CONSTRAINT FOR (c:Customers) REQUIRE c.CustomerID IS UNIQUE',
    `CREATE (c:Customers {CustomerID: 'A', CompanyName: 'Acme'})
     FOREACH (i IN [71, 72] | CREATE (:Orders {OrderID: i, ShipName: 'Acme'})-[:OF {channel: 'web'}]->(c))`,
    `CREATE (:Employee {name: 'Eve', notes: apoc.text.repeat('word ', 2000) + 'END',
       photo: apoc.util.compress(apoc.text.repeat('x', 12000), {compression: 'NONE'})})`,
    "UNWIND range(1, 13) AS i CREATE (:$('Z' + i) {z: i})",
    "CALL apoc.periodic.repeat('tidy', 'RETURN 1', 3600)",
  ]);
  const texts = (selector: string) => async () =>
    (await at.page.locator(selector).allInnerTexts()).map((text) => text.replace(/\s+/g, ' '));
  const clickName = (name: string) => at.page.locator('.side-names').getByRole('button', { name }).click();
  const selectNode = async () => {
    await at.page.locator('.stage[data-drawn]').focus();
    await at.page.keyboard.press('ArrowRight');
  };

  it('folds long values, and gives the size of bytes', async () => {
    await clickName('Employee');
    await selectNode();
    const details = at.page.locator('.details');
    await details.getByText('12,000 bytes').waitFor();
    expect(await details.innerText()).not.toContain('END');
    await details.getByRole('button', { name: 'Show all' }).click();
    await details.getByText('word END').waitFor();
  });

  it('counts each pattern by itself, and lists jobs', async () => {
    await run(at.page, ':schema');
    await expect
      .poll(texts('.patterns li'), patient)
      .toEqual(['Fan LIKES Shop 900', 'Fan LIKES Product 300', 'Orders OF Customers 2']);
    await at.page.getByText('come from a sample of about 1000 nodes').waitFor();
    await at.page.getByRole('cell', { name: 'Job, every 3600 s' }).waitFor();
    await at.page.locator('.patterns').getByText('Orders').click();
    await summary(at.page, '3 nodes, 2 relationships');
  });

  it('tells orders from their customer', async () => {
    await selectNode();
    await expect
      .poll(texts('.details h2, .details .link'), patient)
      .toEqual(expect.arrayContaining(['Acme', expect.stringMatching(/^7[12]$/)]));
    await at.page.getByRole('tab', { name: 'Table' }).click();
    await expect.poll(texts('[role=cell]'), patient).toContain(':Orders {OrderID: 71, ShipName: "Acme"}');
  });

  it('gives the labels of one picture different colours', async () => {
    await run(at.page, 'MATCH (n:Z3|Z4|Z6|Z10|Z11|Z12|Z13|Orders|Customers|Employee) RETURN n');
    await summary(at.page, '11 nodes');
    await at.page.getByRole('tab', { name: 'Graph' }).click();
    const colours = () =>
      at.page
        .locator('.legend .label:not(.line)')
        .evaluateAll((all) => new Set(all.map((label) => label.dataset.c)).size);
    await expect.poll(colours, patient).toBe(10);
  });

  it('shows the values of a key', async () => {
    await clickName('channel');
    await expect.poll(texts('[role=cell]'), patient).toEqual(['OF', 'web', 'OF', 'web']);
  });

  it('shows the label and the name of a node that another client has written', async () => {
    await at.ask("CREATE (:Buyer {id: 17, email: ['a@example.org'], lastName: 'Lovelace', firstName: 'Ada'})");
    await run(at.page, 'MATCH (n:Buyer) RETURN n');
    await at.page.locator('.side-names').getByRole('button', { name: 'Buyer' }).waitFor();
    await at.page.getByRole('tab', { name: 'Graph' }).click();
    await selectNode();
    await expect.poll(texts('.details h2'), patient).toEqual(['Ada']);
  });

  it('leads from a part of a name to its help', async () => {
    await run(at.page, ':help db.snapshot');
    await at.page.locator('.help').getByRole('button', { name: 'db.snapshot.create' }).click();
    await at.page.getByRole('rowheader', { name: 'keep' }).waitFor();
    expect(await faults(at.page)).toEqual([]);
    await at.page.getByRole('button', { name: 'Edit this example' }).click();
    await at.page.getByLabel('Cypher statement').getByText('before_import').waitFor();
  });

  it('leads from the list of clauses to an example, and on to the manual', async () => {
    await run(at.page, ':help clauses');
    await at.page.locator('.help').getByRole('button', { name: 'CREATE INDEX' }).click();
    await at.page.locator('.help .call').getByText('customer_name').waitFor();
    const link = at.page.locator('.help').getByRole('link');
    expect(await link.getAttribute('href')).toBe('docs/cypher/indexes.md#create-an-index');
    expect(await faults(at.page)).toEqual([]);
  });
});
