// Tests the History view's descriptions of commits, with the page in dist/.
import { describe, expect, it } from 'vitest';
import { differences } from '../src/history/differences';
import { standingUndos } from '../src/history/undos';
import { faults, run, summary } from './pages';
import { patient, ready, usePage } from './signed-in';

it('does not count an undo that was undone', () => {
  const undos = (...all: [number, number, boolean?][]) =>
    [...standingUndos(all.map(([txId, undoneTxId, inPart = false]) => ({ txId, undoneTxId, inPart })))].map(
      ([undone, { txId, inPart }]) => `${undone} by ${txId}${inPart ? ' in part' : ''}`,
    );
  expect(undos([9, 8], [8, 7])).toEqual(['8 by 9']);
  expect(undos([10, 9], [9, 8], [8, 7])).toEqual(['9 by 10', '7 by 8']);
  expect(undos([9, 7], [8, 7, true])).toEqual(['7 by 9']);
  expect(undos([10, 9], [9, 7], [8, 7, true])).toEqual(['9 by 10', '7 by 8 in part']);
});

it('finds a change inside a large map or list', () => {
  const items = Array.from({ length: 40 }, (_, i) => BigInt(i));
  const node = (doc: unknown) => ({ labels: ['A'], properties: { doc } });
  const before = node({ a: { 'b c': 1n, same: 'x' }, items, few: [1n], gone: null });
  const after = node({ few: [1n, 2n], items: items.toSpliced(7, 0, -1n), a: { same: 'x', 'b c': 1 } });
  expect(differences(before, after).map((place) => [place.path, place.before, place.after])).toEqual([
    ['doc.a.`b c`', '1', '1.0'],
    ['doc.items[7]', undefined, '-1'],
    ['doc.few', '[1]', '[1, 2]'],
    ['doc.gone', 'null', undefined],
  ]);
});

describe.skipIf(!ready)('the History page', () => {
  const at = usePage([
    'CREATE INDEX by_name FOR (p:Person) ON (p.name, p.born)',
    'CREATE CONSTRAINT one_title FOR (m:Movie) REQUIRE m.title IS UNIQUE',
    'CREATE CONSTRAINT `<i>` FOR ()-[r:ACTED_IN]-() REQUIRE r.roles IS NOT NULL',
    'DROP INDEX by_name',
    'CREATE (:Person), (:Person)',
    'MATCH (p:Person) DELETE p',
  ]);
  const rows = async () => (await at.page.locator('.commits .what').allInnerTexts()).map((text) => text.split('\n'));
  const go = (name: string) => at.page.getByRole('navigation').getByRole('link', { name }).click();

  it('names the index or the constraint', async () => {
    await go('History');
    await expect
      .poll(async () => (await rows()).slice(2).flat(), patient)
      .toEqual([
        'Dropped the range index “by_name” on Person(name, born)',
        'Created the existence constraint “<i>” on ACTED_IN(roles)',
        'Created the uniqueness constraint “one_title” on Movie(title)',
        'Created the range index “by_name” on Person(name, born)',
      ]);
  });

  it('marks an undo and the commit that it undid', async () => {
    await at.page.getByRole('button', { name: 'Undo commit 6…' }).click();
    await at.page.getByText('Brings back 2 nodes').waitFor();
    await at.page.getByRole('dialog').getByRole('button', { name: 'Undo commit 6' }).click();
    await expect
      .poll(async () => (await rows()).slice(0, 2), patient)
      .toEqual([
        ['Undid commit 6', 'Created 2 nodes'],
        ['Deleted 2 nodes', 'Undone by commit 7'],
      ]);
    expect(await faults(at.page)).toEqual([]);
    await go('Query');
    await run(at.page, 'CALL db.undo(7);');
    await summary(at.page, '1 row');
    await go('History');
    await expect
      .poll(async () => (await rows()).slice(0, 3), patient)
      .toEqual([
        ['Undid commit 7', 'Deleted 2 nodes'],
        ['Undid commit 6', 'Created 2 nodes', 'Undone by commit 8'],
        ['Deleted 2 nodes'],
      ]);
  });

  it('shows the batches of a statement as one row, and undoes them with one button', async () => {
    await at.ask('UNWIND range(1, 60) AS i CREATE (:Bike {id: i})');
    await at.ask('MATCH (b:Bike) CALL (b) { DELETE b } IN TRANSACTIONS OF 2 ROWS');
    await at.ask('CREATE (:Payment)');
    await at.page.getByRole('button', { name: 'Show 32 newer commits' }).click();
    await expect
      .poll(async () => (await rows()).slice(0, 3), patient)
      .toEqual([['Created 1 node'], ['Deleted 60 nodes', 'One statement in 30 batches'], ['Created 60 nodes']]);
    await at.page.getByRole('button', { name: 'Undo statement 10…' }).click();
    await at.page.getByText('Brings back 60 nodes').waitFor();
    await at.page.getByRole('dialog').getByRole('button', { name: 'Undo statement 10' }).click();
    await expect
      .poll(async () => (await rows()).slice(0, 3), patient)
      .toEqual([
        ['Undid 30 commits', 'Created 60 nodes', 'One statement in 30 batches'],
        ['Created 1 node'],
        ['Deleted 60 nodes', 'One statement in 30 batches', 'Undone'],
      ]);
    expect(await at.ask('RETURN COUNT { (:Bike) }, COUNT { (:Payment) }')).toEqual([[60, 1]]);
    expect(await faults(at.page)).toEqual([]);
  });

  it('asks whether the triggers fire for an undo', async () => {
    await at.ask(
      `CALL apoc.trigger.add('bill', 'UNWIND $createdNodes AS n WITH n WHERE n:Payment CREATE (:Bill)', {phase: 'after'})`,
    );
    await at.ask('MATCH (p:Payment) DELETE p');
    const [[mistake]] = await at.ask('CALL db.history.window() YIELD lastTxId');
    const name = `Undo commit ${mistake as number}`;
    await at.page.getByRole('button', { name: /Show \d+ newer commits?/ }).click();
    await at.page.getByRole('button', { name: `${name}…` }).click();
    await at.page.getByText('Brings back 1 node').waitFor();
    const act = at.page.getByRole('dialog').getByRole('button', { name });
    await act.click();
    await at.page.getByText('Choose whether the triggers fire').waitFor();
    expect(await act.isDisabled()).toBe(true);
    await at.page.getByLabel('Skip them').check();
    expect(await faults(at.page)).toEqual([]);
    await act.click();
    await at.page.getByRole('dialog').waitFor({ state: 'hidden' });
    expect(await at.ask('CALL db.history() YIELD undoneTxId, triggersSkipped RETURN * LIMIT 1')).toEqual([
      [true, mistake],
    ]);
    await at.ask("CALL apoc.trigger.remove('bill')");
  });

  it('shows what a tagged job has changed, and undoes all of it but a conflict', async () => {
    const button = (name: string) => at.page.getByRole('button', { name, exact: true });
    await at.ask("ALTER DATABASE default SET OPTION nestedProperties 'ON'");
    await at.ask("UNWIND range(1, 3) AS i CREATE (:Shop {name: 'shop ' + i, doc: {hours: {open: 8, close: 18}}})");
    const [[start]] = await at.ask('CALL db.history.window() YIELD lastTxId');
    for (const i of [1, 2, 3])
      await at.ask(`CALL tx.setMetaData({deploy: 7}) MATCH (s:Shop {name: 'shop ${i}'}) SET s.doc.hours.open = 0`);
    await at.ask("MATCH (s:Shop {name: 'shop 2'}) SET s.doc.hours.close = 20");

    await at.page.getByRole('tab', { name: 'Difference' }).click();
    await at.page.getByLabel('First state').fill(`${start as number}`);
    await button('Compare').click();
    await at.page.getByText('Changed 3 nodes.').waitFor();
    expect(await at.page.locator('.changes li > div').first().innerText()).toBe('doc.hours.open: 8 → 0');

    await at.page.getByRole('tab', { name: 'Commits' }).click();
    await at.page.getByLabel('Metadata key').fill('deploy');
    await at.page.getByLabel('Metadata value').fill('7');
    await button('Filter').click();
    await at.page.getByText('The filter selects 3 commits').waitFor();
    await button('Undo the selection…').click();
    await at.page.getByText(`Commit ${Number(start) + 4} is in the way.`).waitFor();
    expect(await button('Undo the selection').isDisabled()).toBe(true);
    await at.page.getByLabel('Leave each such commit whole').check();
    await at.page.getByText(`Leaves commit ${Number(start) + 2} whole.`).waitFor();
    expect(await faults(at.page)).toEqual([]);
    await button('Undo the selection').click();
    await at.page.getByRole('dialog').waitFor({ state: 'hidden' });
    expect(await at.ask('MATCH (s:Shop) RETURN s.doc.hours.open ORDER BY s.name')).toEqual([[8], [0], [8]]);

    await go('Query');
    await run(at.page, "MATCH (s:Shop {name: 'shop 1'}) RETURN s");
    await at.page.locator('.stage[data-drawn]').press('ArrowRight');
    await button('Its history').click();
    await expect
      .poll(() => at.page.locator('.revisions li > div').allInnerTexts(), patient)
      .toEqual(['doc.hours.open: 0 → 8', 'doc.hours.open: 8 → 0', expect.stringContaining('shop 1')]);
  });
});
