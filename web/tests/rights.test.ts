// A user has the buttons that their privileges allow, and learns why a sign-in has ended. The page is the one in dist/.
import { describe, expect, it } from 'vitest';
import { run, signIn, summary, type } from './pages';
import { patient, ready, usePage } from './signed-in';

const password = 'a long password';
const userWith = (name: string, ...privileges: string[]) => [
  `CREATE USER ${name} SET PASSWORD '${password}' CHANGE NOT REQUIRED`,
  `CREATE ROLE ${name}`,
  `GRANT ROLE ${name} TO ${name}`,
  ...privileges.map((privilege) => `GRANT ${privilege} TO ${name}`),
];

describe.skipIf(!ready)('restricted users', () => {
  const at = usePage([
    'CREATE DATABASE sales',
    'CREATE COMPOSITE DATABASE everything',
    "CREATE (:Pear {name: 'Anjou'})",
    "CALL db.snapshot.create('first')",
    "USE sales CREATE (:Town {name: 'Oslo'})",
    ...userWith('merger', 'ACCESS ON DATABASE *', 'MERGE {*} ON GRAPH sales'),
    ...userWith('writer', 'ROLE editor'),
    ...userWith('keeper', 'ROLE architect', 'READ HISTORY ON DATABASE *'),
  ]);
  const button = (name: string | RegExp) => at.page.getByRole('button', { name, exact: true });
  const become = async (user: string, view = 'query') => {
    await at.page.goto(`${at.page.url().split('#')[0]}#/${view}`);
    await at.page.reload();
    await signIn(at.page, password, user);
  };

  it('lets a user with MERGE start in that database and edit, while :use goes home', async () => {
    await become('merger');
    await button('Database: sales').waitFor();
    await run(at.page, 'MATCH (t:Town) RETURN t');
    await at.page.locator('.stage[data-drawn]').press('ArrowRight');
    await button('Edit name').click();
    await at.page.getByLabel('New value of name').fill('Bergen');
    await button('Save').click();
    await at.page.getByRole('heading', { name: 'Bergen' }).waitFor();
    await run(at.page, ':use');
    await button('Database: default').waitFor();
  });

  it('offers the past only with READ HISTORY', async () => {
    await become('writer', 'history');
    await at.page.getByText('you need the privilege READ HISTORY').waitFor();
    await at.page.getByText(/Created 1 node/).waitFor();
    expect(await button(/^(Undo|See before)/).count()).toBe(0);
  });

  it('lets a user restore who may create no database', async () => {
    await become('keeper', 'history');
    await button(/^Undo/).first().waitFor();
    await at.page.getByRole('tab', { name: 'Snapshots' }).click();
    await button('Actions for first').click();
    expect(await at.page.getByRole('menuitem').allInnerTexts()).toEqual(['Restore…']);
    await at.page.getByRole('menuitem').click();
    await button('Restore it').click();
    await at.page.getByRole('dialog').waitFor({ state: 'detached' });
  });

  it('stays signed in after a change of the password in this tab', async () => {
    await become('merger');
    await button('merger').click();
    await at.page.getByRole('menuitem', { name: /password/ }).click();
    await at.page.getByLabel('Current password').fill(password);
    await at.page.getByLabel('New password').fill('another password');
    await at.page.getByLabel('Type it again').fill('another password');
    await button('Change it').click();
    await at.page.getByRole('dialog').waitFor({ state: 'detached' });
    // The strip shows a new position of the log only after a further poll.
    const strip = at.page.locator('.strip');
    const before = await strip.innerText();
    await at.ask('CREATE (:Pear)');
    await expect.poll(() => strip.innerText(), patient).not.toBe(before);
    await run(at.page, 'RETURN 1');
    await summary(at.page, '1 row');
  });

  it.each([
    ['writer', "ALTER USER writer SET PASSWORD 'another password' CHANGE NOT REQUIRED"],
    ['keeper', 'DROP USER keeper'],
  ])('ends the sign-in of %s, and shows their text to nobody else', async (user, statement) => {
    await become(user);
    await type(at.page, "RETURN 'my text'");
    await at.ask(statement);
    const verdict = at.page.getByText(/Your sign-in has ended|No member answers/);
    expect(await verdict.innerText()).toContain('Your sign-in has ended');
    await signIn(at.page);
    expect(await at.page.getByLabel('Cypher statement').innerText()).not.toContain('my text');
    await run(at.page, 'RETURN 1');
    await summary(at.page, '1 row');
  });
});
