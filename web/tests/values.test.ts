// A value is stored as typed or refused, can be seen whole, and does not look like another one.
import fs from 'node:fs';
import neo4j from 'neo4j-driver-lite';
import { describe, expect, it } from 'vitest';
import { fromInput, toLiteral, toShownText, Unstorable } from '../src/bolt/values';
import { faults, run, summary, type } from './pages';
import { patient, ready, usePage } from './signed-in';

const day = new neo4j.Date(2026, 1, 31);
const leaves = [null, true, 1n, 1, -0, NaN, 2n ** 63n - 1n, '', ' ', 'a', day, new neo4j.Duration(1, 0, 0, 0)];
const nest = (values: unknown[]) => [...values, ...values.map((x) => [x]), ...values.map((x) => ({ a: x })), [], {}];

it.each([toShownText, toLiteral])('gives different values different texts: %o', (show) => {
  // Each value's text is also a value, which is the likeliest one to be confused with it.
  const others = nest(leaves);
  const values = nest([...others, ...others.map(show), ...others.map(toLiteral)]);
  const seen = new Map<string, unknown>();
  for (const value of values) {
    if (seen.has(show(value))) expect(value).toEqual(seen.get(show(value)));
    seen.set(show(value), value);
  }
});

it('reads each integer as typed, or refuses it', () => {
  for (const base of [0n, 2n ** 53n, 2n ** 63n, -(2n ** 63n), 2n ** 64n, 10n ** 30n])
    for (const integer of [base - 1n, base, base + 1n]) {
      const fits = integer >= -(2n ** 63n) && integer < 2n ** 63n;
      expect(fromInput(`${integer}`)).toEqual(fits ? integer : expect.any(Unstorable));
      expect(fromInput(`[{"a": ${integer}}]`)).toEqual(fits ? [{ a: integer }] : expect.any(Unstorable));
    }
  expect(fromInput('1e999')).toBeInstanceOf(Unstorable);
  expect(fromInput('0150')).toBe('0150');
});

describe.skipIf(!ready)('values and messages in the page', () => {
  const at = usePage([
    "ALTER DATABASE default SET OPTION nestedProperties 'ON'",
    "CREATE (:Card {name: 'Ada', note: 'one\\ntwo\\nthree\\nfour', `__proto__`: 7, address: {city: {name: 'Tromsø'}}})",
    'CREATE INDEX by_name FOR (c:Card) ON (c.name)',
    'UNWIND range(1, 1000) AS i CREATE (:Row {i: i, mostly: CASE WHEN i > 4 THEN i END})',
  ]);
  const button = (name: string) => at.page.getByRole('button', { name, exact: true });
  const go = (name: string) => at.page.getByRole('navigation').getByRole('link', { name }).click();
  const dialog = () => at.page.getByRole('dialog');
  const exported = async (format: string) => {
    await button('Export').click();
    const [file] = await Promise.all([
      at.page.waitForEvent('download'),
      at.page.getByRole('menuitem', { name: format }).click(),
    ]);
    return fs.readFileSync(await file.path(), 'utf8');
  };

  it('refuses a parameter that is too large, and keeps leading zeros', async () => {
    await type(at.page, 'CREATE (s:Sim {id: $id}) RETURN s.id');
    const send = async (text: string) => {
      await at.page.getByLabel('$id').fill(text);
      await at.page.keyboard.press('ControlOrMeta+Enter');
    };
    await send('89470000000000000012');
    await at.page.getByRole('alert').getByText('too large for a number').waitFor();
    await send('0150');
    await summary(at.page, '1 row');
    expect(await at.ask('MATCH (s:Sim) RETURN s.id')).toEqual([['0150']]);
  });

  it('shows a value whole', async () => {
    await run(at.page, "MATCH (c:Card) RETURN c.note, range(1, 1000), [9007199254740993], '', null, properties(c)");
    const cells = at.page.locator('.rows [role=cell]');
    await cells.getByText('"one\\ntwo\\nthree\\nfour"', { exact: true }).click();
    expect(await dialog().locator('pre').innerText()).toBe('one\ntwo\nthree\nfour');
    expect(await faults(at.page)).toEqual([]);
    await dialog().getByRole('button', { name: 'Close' }).last().click();
    await cells.getByText('[1, 2, 3').click();
    expect(await dialog().locator('pre').innerText()).toContain('999, 1000]');
    await at.page.keyboard.press('Escape');
    await cells.getByText('[9007199254740993]').waitFor();
    await cells.getByText('"__proto__": 7').waitFor();
    expect(await exported('CSV')).toContain(',"",,');
  });

  it('finds a value in a nested map, and shows an edit in all views', async () => {
    await button('Find a node').click();
    await at.page.getByRole('combobox', { name: 'Value' }).fill('tromso');
    await at.page.getByRole('option').getByText('Ada', { exact: true }).click();
    await button('Edit name').click();
    await at.page.getByLabel('New value of name').fill('Grace');
    await button('Save').click();
    await at.page.getByRole('heading', { name: 'Grace' }).waitFor();
    for (const view of ['Table', 'JSON']) {
      await at.page.getByRole('tab', { name: view }).click();
      await at.page.locator('.result').getByText('Grace').first().waitFor();
    }
    expect(await exported('JSON')).toContain('Grace');
  });

  it('says that committed batches stay', async () => {
    await run(at.page, 'UNWIND [1, 2, 3, 0] AS i CALL (i) { CREATE (:B {v: 6 / i}) } IN TRANSACTIONS OF 1 ROW');
    await at.page.getByRole('alert').getByText('What it had committed before the failure stays').waitFor();
    await run(at.page, 'UNWIND [1, 0] AS i CREATE (:B {v: 6 / i})');
    await at.page.getByRole('alert').getByText('Its changes were undone').waitFor();
    expect(await at.ask('MATCH (b:B) RETURN count(b)')).toEqual([[3]]);
  });

  it('trims the names of a new index, warns of unknown ones, and replaces an index by a constraint', async () => {
    await go('Schema');
    await at.page
      .getByRole('row', { name: /mostly/ })
      .getByText('99 %')
      .waitFor();
    await button('New index').click();
    await dialog().getByRole('combobox', { name: 'Label' }).fill('Card ');
    await dialog().getByRole('combobox', { name: 'Property' }).fill('nmae');
    await dialog().getByText('Nothing has a property called “nmae” yet').waitFor();
    await dialog().getByRole('combobox', { name: 'Property' }).fill('name ');
    await dialog().getByLabel('Unique constraint').check();
    await button('Create it').click();
    await dialog().waitFor({ state: 'detached' });
    await button('New index').click();
    await dialog().getByRole('combobox', { name: 'For' }).selectOption('Relationships');
    await dialog().getByRole('combobox', { name: 'Type' }).fill('PAID');
    await dialog().getByRole('combobox', { name: 'Property' }).fill('sum');
    await button('Create it').click();
    const indexes = `SHOW RANGE INDEXES YIELD labelsOrTypes, properties, owningConstraint
      RETURN labelsOrTypes + properties AS on, owningConstraint IS NOT NULL ORDER BY on`;
    await expect
      .poll(() => at.ask(indexes), patient)
      .toEqual([
        [['Card', 'name'], true],
        [['PAID', 'sum'], false],
      ]);
  });

  it('keeps the window in place when History scrolls, and its own statements out of the statistics', async () => {
    for (let i = 0; i < 30; i++) await at.ask('CREATE (:Filler)');
    await go('History');
    await at.page.locator('.commits li').nth(20).waitFor();
    expect(await at.page.evaluate('document.documentElement.scrollHeight - innerHeight')).toBe(0);
    const recorded = await at.ask('CALL db.stats.statements() YIELD query RETURN query');
    expect(recorded.flat().filter((query) => /db\.(schema|history|labels)|elementId\(a\)/.test(`${query}`))).toEqual(
      [],
    );
  });
});
