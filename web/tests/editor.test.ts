// Tests which statements the editor runs and which results stay, with a real server and the page in dist/.
import { describe, expect, it } from 'vitest';
import { faults, run, summary, type } from './pages';
import { patient, ready, usePage } from './signed-in';

describe.skipIf(!ready)('the editor', () => {
  const at = usePage(['CREATE (:Kept), (:Kept)']);
  const button = (name: string) => at.page.getByRole('button', { name, exact: true });
  const shows = (...cells: string[]) =>
    expect.poll(() => at.page.getByRole('cell').allInnerTexts(), patient).toEqual(cells);
  const belowDeletion = async (line: string) => {
    await type(at.page, `MATCH (n:Kept) DELETE n;\n${line}`);
    await button('Run').waitFor();
    await at.page.keyboard.press('Shift+Home');
    await button('Run selection').waitFor();
  };
  const nothingDeleted = async () => expect(await at.ask('MATCH (n:Kept) RETURN count(n)')).toEqual([[2]]);

  it('runs only the selection, by the key and by the button', async () => {
    await belowDeletion('MATCH (n:Kept) RETURN count(n)');
    await at.page.keyboard.press('ControlOrMeta+Enter');
    await shows('2');
    await belowDeletion('MATCH (n:Kept) RETURN count(n) + 1');
    await button('Run selection').click();
    await shows('3');
    await nothingDeleted();
  });

  it('keeps to the selection after a correction, and after a stop', async () => {
    await belowDeletion('MATCH (kept:Kep) RETURN count(kpt) + 2');
    await button('Run selection').click();
    await button('Use “kept” and run').click();
    await button('Use “Kept” and run').click();
    await shows('4');
    await button('Run selection').waitFor();
    expect(await at.page.getByLabel('Cypher statement').innerText()).toContain('DELETE n;');

    await belowDeletion('UNWIND range(1, 1000000000) AS i WITH i WHERE i < 0 RETURN sum(i)');
    await button('Run selection').click();
    await button('Stop').click();
    await at.page.getByLabel('Cypher statement').click();
    await button('Run it again').click();
    await button('Stop').click();
    await nothingDeleted();
  });

  it("takes Neo4j Browser's commands", async () => {
    await run(at.page, ':auto UNWIND [1, 2] AS i\nCALL (i) { CREATE (:Auto) } IN TRANSACTIONS\nRETURN count(*) + 5');
    await shows('7');
    await run(at.page, ':param x: 1 + 1\n:param y:"a: b"\n:params {"a": 1, "b c": [1.0, "\\/"]}\n:params');
    await shows('x', '2', 'y', 'a: b', 'a', '1', 'b c', '[1.0, "/"]');
    await run(at.page, ':dbs');
    await at.page.getByRole('row', { name: /system.*online/ }).waitFor();
    for (const command of [':queries', ':sysinfo']) {
      await run(at.page, command);
      await at.page.getByRole('heading', { name: 'Running now' }).waitFor();
      await at.page.getByRole('link', { name: 'Query' }).click();
    }
  });

  it('keeps earlier results as they were, until :clear', async () => {
    const strip = at.page.getByRole('list', { name: 'Earlier results' });
    await run(at.page, ':clear\nMATCH (n:Kept) RETURN count(n) AS before');
    await shows('2');
    await run(at.page, "CREATE USER ada SET PASSWORD 'well hidden'");
    await summary(at.page, 'written through');
    await run(at.page, 'CREATE (:Kept); MATCH (n:Kept) RETURN count(n) AS after');
    await shows('3');
    await run(at.page, 'RETURN nothing');
    await at.page.getByRole('alert').waitFor();
    expect(await strip.locator('code').allInnerTexts()).toEqual([
      'MATCH (n:Kept) RETURN count(n) AS after',
      'MATCH (n:Kept) RETURN count(n) AS before',
    ]);
    await strip.getByRole('button', { name: 'AS before' }).click();
    await shows('2');
    expect(await faults(at.page)).toEqual([]);
    await strip.getByRole('button', { name: 'AS after' }).click();
    await at.page.locator('.script').getByRole('button', { name: 'CREATE (:Kept)' }).click();
    await summary(at.page, '1 node created');
    await run(at.page, ':clear');
    await at.page.getByRole('heading', { name: 'Ask it something' }).waitFor();
    expect(await strip.count()).toBe(0);
  });
});
