// What the user has typed runs once, is stored as typed, and is never lost. The page is the one in dist/.
import { describe, expect, it } from 'vitest';
import { fromInput, Unstorable } from '../src/bolt/values';
import { isExplained, withoutMode } from '../src/cypher/script';
import { withoutPasswords } from '../src/cypher/secrets';
import { nameFrom, parametersOf } from '../src/cypher/tokens';
import { run, signIn, summary, type } from './pages';
import { patient, ready, usePage } from './signed-in';

it('refuses a float that would be stored as another number', () => {
  for (const text of ['9007199254740993.0', '1e-400', '[1.5, 0.12345678901234567891]', '1e400'])
    expect(fromInput(text), text).toBeInstanceOf(Unstorable);
  for (const text of ['0.1', '0.10000000000000001', '9007199254740992.0', '4.9e-324', '0.0e5', '-1.50E+300'])
    expect(fromInput(text), text).toBe(Number(text));
});

it('reads the beginning of a statement, its parameters, and names as the server does', () => {
  expect(withoutMode('CYPHER 5 runtime=slotted PROFILE RETURN 1')).toBe('CYPHER 5 runtime=slotted         RETURN 1');
  expect(withoutMode('MATCH (profile) RETURN profile')).toBe('MATCH (profile) RETURN profile');
  expect(isExplained('cypher /* why */ 25 explain CREATE ()')).toBe(true);
  expect(parametersOf('RETURN $0, $a1')).toEqual(['0', 'a1']);
  expect([':Customer', ' :`A b` ', 'ex:Person', ':'].map(nameFrom)).toEqual(['Customer', 'A b', 'ex:Person', ':']);
});

it.each([
  ["ALTER CURRENT USER SET PASSWORD FROM 'a' TO 'b'", 'ALTER CURRENT USER SET PASSWORD FROM $password TO $password'],
  ["CALL dbms.security.createUser('bob', 'a')", "CALL dbms.security.createUser('bob', $password)"],
  ["CALL dbms.security.changePassword('a', 'b')", 'CALL dbms.security.changePassword($password, $password)'],
  ["MATCH (u {name: 'Bob'}) RETURN u.password", "MATCH (u {name: 'Bob'}) RETURN u.password"],
])('takes the passwords out of %s', (text, without) => expect(withoutPasswords(text)).toBe(without));

describe.skipIf(!ready)('what the user has typed', () => {
  const at = usePage(['CREATE (:Pear)']);
  const button = (name: string | RegExp) => at.page.getByRole('button', { name, exact: true });
  const count = async (label: string) => (await at.ask(`MATCH (n:${label}) RETURN count(n)`))[0][0];
  const editor = () => at.page.getByLabel('Cypher statement').innerText();
  const storage = () => at.page.evaluate<string>('JSON.stringify([{ ...localStorage }, { ...sessionStorage }])');
  const save = async (statement: string) => {
    await type(at.page, statement);
    await button('Save this query').click();
    await button('Save').click();
  };

  it('runs once after a double click', async () => {
    await type(at.page, 'CREATE (n:Once) RETURN count(n)');
    await button('Run').dblclick();
    await summary(at.page, '1 node created');
    expect(await count('Once')).toBe(1);
  });

  it('runs once after a double click, although it changes its own parameters', async () => {
    await type(at.page, ':param once => 1\nCREATE (n:Single {x: $once}) RETURN count(n)');
    await button('Run').dblclick({ delay: 75 });
    await summary(at.page, '1 node created');
    expect(await count('Single')).toBe(1);
  });

  it('is not offered again after a stop, if a part of it has been committed', async () => {
    const batches = 'UNWIND range(1, 10000000000) AS i CALL () { CREATE (:Batch) } IN TRANSACTIONS OF 1 ROW';
    await run(at.page, batches);
    await expect.poll(() => count('Batch'), patient).toBeGreaterThan(0);
    await button('Stop').click();
    await at.page.getByText(/had committed|is not known/).waitFor();
    expect(await button('Run it again').count()).toBe(0);
  });

  it('leaves no password under Recent that came by a parameter', async () => {
    await run(at.page, ":param pw => 'hunter2hunter2'");
    await expect.poll(storage, patient).toContain('hunter2');
    await run(at.page, 'CREATE USER bob SET PASSWORD $pw');
    await expect.poll(storage, patient).not.toContain('hunter2');
  });

  it.each(['MATCH (n) DETACH DELETE n', "CALL db.stats.clear('QUERIES')"])(
    'is measured only after a question: %s',
    async (statement) => {
      await run(at.page, `CYPHER 5 EXPLAIN ${statement}`);
      await button('Run and measure…').click();
      await button('Cancel').click();
      await button('Stop').waitFor({ state: 'hidden' });
      expect(await count('Pear')).toBe(1);
    },
  );

  it('is measured with a version, and with a numbered parameter', async () => {
    await type(at.page, 'CYPHER 5 PROFILE RETURN $0');
    await at.page.getByLabel('$0').fill('7');
    await button('Run').click();
    await at.page.locator('.plan-ms').first().waitFor();
  });

  it('goes on behind the committed statements after a stop', async () => {
    await run(at.page, 'CREATE (:First);\nUNWIND range(1, 10000000000) AS i WITH i WHERE i < 0 CREATE (:Second)');
    for (let round = 0; round < 2; round++) {
      await at.page.getByText('1 of 2 statements done').waitFor();
      await button('Stop').click();
      await button('Run from statement 2').waitFor();
      if (!round) await button('Run from statement 2').click();
    }
    expect(await count('First')).toBe(1);
  });

  it('is not run from the form of a property', async () => {
    await run(at.page, 'MATCH (p:Pear) RETURN p');
    await at.page.locator('.stage[data-drawn]').press('ArrowRight');
    await type(at.page, 'CREATE (:Stray)');
    await button('Add a property').click();
    await at.page.getByLabel('Key of the new property').press('ControlOrMeta+Enter');
    await at.page.getByLabel('Key of the new property').fill('weight');
    await at.page.getByLabel('Type of the new property').selectOption('float');
    await at.page.getByLabel('Value of the new property').fill('1e-400');
    await at.page.getByText('No float is 1e-400').waitFor();
    expect(await count('Stray')).toBe(0);
  });

  it('stays when a name is corrected, and is listed when a control replaces it', async () => {
    await run(at.page, "RETURN toUper('a')");
    await button('Use “toUpper” and run').waitFor();
    await type(at.page, "RETURN toUper('a') AS more");
    await button('Use “toUpper”').click();
    await expect.poll(editor, patient).toBe("RETURN toUpper('a') AS more");
    await at.page.locator('.side-names').getByRole('button', { name: /^Pear/ }).click();
    await at.page.getByRole('tab', { name: 'Recent' }).click();
    await button(/AS more.*not run/).click();
    await expect.poll(editor, patient).toBe("RETURN toUpper('a') AS more");
  });

  it('is saved beside a query of the same name and those of another tab, but never with a password', async () => {
    const start = 'MATCH (pear:Pear) WHERE pear.weight IS NOT NULL RETURN';
    await save(`${start} 1`);
    await at.page.evaluate(() => {
      const all = JSON.parse(localStorage['graft.saved.admin']);
      localStorage['graft.saved.admin'] = JSON.stringify([...all, { title: 'Other tab', text: 'RETURN 3' }]);
    });
    await save(`${start} 2`);
    await save("CREATE USER bob SET PASSWORD 'well hidden'");
    await at.page.getByText('may hold a password').waitFor();
    await button('Cancel').click();
    const texts = await at.page.evaluate<{ text: string }[]>("JSON.parse(localStorage['graft.saved.admin'])");
    expect(texts.map(({ text }) => text)).toEqual([`${start} 2`, `${start} 1`, 'RETURN 3']);
    expect(await storage()).not.toContain('well hidden');
  });

  it('is gone for the next user, and saved queries lose only their passwords', async () => {
    await at.ask("CREATE USER eve SET PASSWORD 'a password' CHANGE NOT REQUIRED");
    await at.ask('GRANT MATCH {*} ON GRAPH * TO PUBLIC');
    await run(at.page, ":param mine => 'only for admin'\nRETURN $mine");
    await summary(at.page, '1 row');
    await at.page.evaluate(() => {
      const text = "CREATE USER x SET PASSWORD 'old secret'";
      localStorage['graft.saved.eve'] = JSON.stringify([{ title: text, text }]);
    });
    await button('admin').click();
    await at.page.getByRole('menuitem', { name: 'Sign out' }).click();
    await signIn(at.page, 'a password', 'eve');
    await at.page.getByText('Ask it something').waitFor();
    expect(await at.page.locator('body').innerText()).not.toMatch(/only for admin|\$mine|What is indexed/);
    expect(await editor()).not.toContain('mine');
    await run(at.page, ':param');
    await summary(at.page, '0 rows');
    expect(await storage()).toContain('CREATE USER x SET PASSWORD $password');
    expect(await storage()).not.toContain('old secret');
  });
});
