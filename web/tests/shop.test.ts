// Finding and changing the records of a shop, in the window of a small laptop.
import type { Locator } from 'playwright-core';
import { beforeAll, describe, expect, it } from 'vitest';
import { faults, run } from './pages';
import { patient, ready, usePage } from './signed-in';

describe.skipIf(!ready)("a shop's records", () => {
  const at = usePage([
    `UNWIND range(10248, 10277) AS id
     CREATE (:Order {customerID: 'LINDE', shipName: 'Lindenhof Feinkost', orderID: id, employeeID: 6, freight: 32.38,
       orderDate: localdatetime('2024-07-04T09:30'), requiredDate: date('2024-08-01'), shipVia: 3, weights: [1.0, 2.0],
       shippedDate: datetime('2024-07-16T14:05:00+02:00'), shipAddress: 'Am Markt 5\\r\\nHinterhaus', shipCity: 'Bremen',
       shipPostalCode: '28195', preferredDeliveryWindow: 'morning'})`,
    `CREATE (c:Customer {customerID: 'LINDE', name: 'Lindenhof Feinkost'}), (s:Store {name: 'Zürich Hbf'}),
       (e:Employee {name: 'Søren', surname: 'Großmann'}), (p:Product {name: 'Green tea', tags: ['organic', 'c++ (loose)']}),
       ({name: 'Łódź', score: 0.0 / 0.0})
     WITH * MATCH (o:Order)
     CREATE (o)-[:CUSTOMER]->(c), (o)-[:STORE]->(s), (o)-[:EMPLOYEE]->(e), (o)-[:ORDER_LINE {quantity: 2}]->(p)`,
  ]);
  const button = (name: string) => at.page.getByRole('button', { name, exact: true });
  const search = async (text: string) => {
    await button('Find a node').click();
    await at.page.getByRole('combobox', { name: 'Value' }).fill(text);
    await at.page.getByRole('listbox').getByRole('option').first().waitFor();
    await at.page.getByText('Searching…').waitFor({ state: 'detached' });
    return at.page.getByRole('listbox').getByRole('option').allInnerTexts();
  };
  const select = async (text: string) => {
    await search(text);
    await at.page.keyboard.press('Enter');
    await at.page.locator('.details dd').getByText(text).waitFor();
  };
  const isInSight = (element: Locator) =>
    element.evaluate((own) => {
      const { left, width, bottom } = own.getBoundingClientRect();
      return own.contains(document.elementFromPoint(left + width / 2, bottom - 2));
    });
  const submit = async (name: string) => {
    await expect.poll(() => isInSight(button(name)), patient).toBe(true);
    await button(name).click();
    await at.page.locator('.details form').waitFor({ state: 'detached' });
  };
  const fillNew = async (key: string, type: string, value: string) => {
    await button('Add a property').click();
    await at.page.getByLabel('Key of the new').fill(key);
    await at.page.getByLabel('Type of the new').selectOption(type);
    await at.page.getByLabel('Value of the new').fill(value);
  };
  const order = async (rest: string) => (await at.ask(`MATCH (o:Order {orderID: 10250}) ${rest}`))[0];
  beforeAll(() => at.page.setViewportSize({ width: 1366, height: 820 }));

  it.each(['Lindenhof Feinkost', 'LINDE'])('finds the customer before the orders that repeat %s', async (text) => {
    const rows = await search(text);
    expect(await at.page.locator('.palette .group').allInnerTexts()).toEqual(['Customer', 'Order (the first 10)']);
    expect(new Set(rows).size).toBe(11);
    await at.page.keyboard.press('Escape');
  });

  it.each([
    ['zurich', 'Zürich Hbf'],
    ['hbf zürich', 'Zürich Hbf'],
    ['grossmann, soren', 'Søren'],
    ['organic', 'tags: organic'],
    ['c++ (', 'Green tea'],
    ['lodz', 'Łódź'],
  ])('finds %s', async (text, row) => {
    expect(await search(text)).toEqual([expect.stringContaining(row)]);
    await at.page.keyboard.press('Escape');
  });

  it('shows the counts at once, and whole keys and dates', async () => {
    await select('10250');
    await expect.poll(() => button('0 of 1').count(), patient).toBe(4);
    expect(await isInSight(button('0 of 1').last())).toBe(true);
    const broken = await at.page
      .locator('.details :is(dt, dd > span)')
      .evaluateAll((all) =>
        all
          .filter((text) => text.scrollWidth > text.clientWidth || text.clientHeight > 30)
          .map((text) => text.textContent),
      );
    expect(broken).toEqual(['Am Markt 5\r\nHinterhaus']); // which has two lines
  });

  it('widens the panel by dragging and by keys', async () => {
    const edge = at.page.getByRole('separator', { name: 'Width of the panel' });
    const width = async () => (await at.page.locator('.details').boundingBox())!.width;
    await edge.hover();
    await at.page.mouse.down();
    await at.page.mouse.move(1366 - 500, 500);
    await at.page.mouse.up();
    await expect.poll(width, patient).toBe(500);
    await edge.press('ArrowRight');
    await expect.poll(width, patient).toBe(460);
  });

  it('keeps the type of a list and the line ends of a text', async () => {
    await button('Edit weights').click();
    await at.page.getByLabel('New value of weights').fill('[3, 4]');
    await submit('Save');
    await button('Edit shipAddress').click();
    await at.page.keyboard.press('ControlOrMeta+End');
    await at.page.keyboard.type('!');
    await submit('Save');
    expect(await order('RETURN toString(o.weights[0]), o.shipAddress')).toEqual(['3.0', 'Am Markt 5\r\nHinterhaus!']);
  });

  it('adds and removes a property', async () => {
    await fillNew('paid `on`', 'date', '2024-08-02');
    expect(await faults(at.page)).toEqual([]);
    await submit('Add');
    expect(await order("RETURN o['paid `on`'].year")).toEqual([2024]);
    await button('Remove paid `on`').click();
    await submit('Remove');
    expect(await order('RETURN size(keys(o))')).toEqual([14]);
  });

  it("neither overwrites nor removes another user's value", async () => {
    const refused = async (name: string) => {
      await button(name).click();
      await at.page.getByText('Nothing was saved').waitFor();
      await button('Cancel').click();
    };
    await order("SET o.note = 'theirs', o.shipVia = 1");
    await fillNew('freight', 'text', 'mine');
    await at.page.getByText('exists already').waitFor();
    await at.page.getByLabel('Key of the new').fill('note');
    await refused('Add');
    await button('Remove shipVia').click();
    await refused('Remove');
    expect(await order('RETURN o.note, o.shipVia')).toEqual(['theirs', 1]);
  });

  it('removes a value that it cannot edit', async () => {
    await select('Łódź');
    await button('Remove score').click();
    await submit('Remove');
    expect(await at.ask("MATCH (n {name: 'Łódź'}) RETURN keys(n)")).toEqual([[['name']]]);
  });

  it('draws each caption once and whole', async () => {
    // Each canvas lists the captions that it shows, and whether they fit.
    await at.page.evaluate(() => {
      const { prototype } = CanvasRenderingContext2D;
      const { clearRect, strokeText } = prototype;
      prototype.clearRect = function (...area) {
        this.canvas.dataset.captions = '';
        clearRect.apply(this, area);
      };
      prototype.strokeText = function (text, x, y) {
        const fits = Math.min(x, this.canvas.clientWidth - x) >= this.measureText(text).width / 2;
        this.canvas.dataset.captions += `${text}${fits ? '' : ' is cut off'}\n`;
        strokeText.call(this, text, x, y);
      };
    });
    const names = ['Eastern wholesale market', 'Western wholesale market'];
    await at.ask(`CREATE (:Depot {name: '${names[0]}', x: 9, y: 0}), (:Depot {name: '${names[1]}', x: 0, y: 0})`);
    await run(at.page, 'MATCH (d:Depot) RETURN d');
    await at.page.getByLabel('Layout by').selectOption('x and y');
    await select(names[1]);
    const captions = () =>
      at.page
        .locator('.stage canvas')
        .evaluateAll((all) => all.flatMap((c) => c.dataset.captions?.match(/.+/g) ?? []).sort());
    await expect.poll(captions, patient).toEqual(names);
  });
});
