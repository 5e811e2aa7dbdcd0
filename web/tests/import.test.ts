// CSV files that are dropped on the page, on a real server. The page is the one in dist/.
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { describe, expect, it } from 'vitest';
import { inPageTerms } from '../src/import/table';
import { faults, run, summary } from './pages';
import { program } from './servers';
import { ready, usePage } from './signed-in';

describe.skipIf(!ready)('a CSV file', () => {
  const at = usePage();
  const dialog = () => at.page.getByRole('dialog');
  const click = (name: string) => dialog().getByRole('button', { name, exact: true }).click();
  const says = (text: string | RegExp) => dialog().getByRole('alert').getByText(text).waitFor();
  const field = (name: string) => dialog().getByRole('combobox', { name, exact: true });
  // On the editor, which would like to have the file's text.
  const drop = async (name: string, content: string | Buffer) => {
    const dataTransfer = await at.page.evaluateHandle(
      ([name, base64]) => {
        const transfer = new DataTransfer();
        transfer.items.add(new File([Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))], name));
        return transfer;
      },
      [name, Buffer.from(content).toString('base64')],
    );
    await at.page.getByLabel('Cypher statement').dispatchEvent('drop', { dataTransfer });
  };
  const numbered = (count: number) => `n\n${Array.from({ length: count }, (_, i) => i).join('\n')}`;

  // The last column is a part of the graph, of a warning or of the refusal.
  it.each([
    ['versions.csv', '--nodes Versions=', 'version=3.10 STRING'],
    ['thousands.csv', '--nodes Thousands=', 'Choose the type of each'],
    ['values.csv', '--nodes Values=', 'big=9007199254740993 INTEGER'],
    ['typed.csv', '--nodes ', 'Person,born=1990 INTEGER'],
    ['no-header.csv', '--nodes ', 'or use “No header”'],
    ['twice.csv', '--nodes ', 'another node has the id 1'],
    ['keys.graphml', '--nodes ', 'a graph in GraphML'],
    ['snap.txt', '--relationships SNAP:Node:Node=', 'Node,id=3 INTEGER'],
    ['pairs.csv', '--relationships PAIRS:Node:Node=', 'in the first row may be nodes'],
    ['ratings.csv', '--relationships RATINGS:User:Movie=', 'Movie,id=1 INTEGER'],
    ['typed-ends.csv', '--relationships R:Node:Node=', 'ROAD,km=60.0 FLOAT'],
  ])('gives the graph and the messages of lgraph_import: %s', async (name, option, part) => {
    const takeGraph = async () => {
      const values = (e: string) =>
        `COLLECT { UNWIND keys(${e}) AS k WITH k, ${e}[k] AS v ORDER BY k
           RETURN k + '=' + coalesce(toStringOrNull(v), apoc.convert.toJson(v)) + ' ' + valueType(v) }`;
      const rows = await at.ask(
        `MATCH (a) OPTIONAL MATCH (a)-[r]->(b) RETURN labels(a), ${values('a')}, type(r), ${values('r')}, labels(b), b.id`,
      );
      await at.ask('MATCH (n) DETACH DELETE n');
      return rows.map(String).sort();
    };
    const cwd = new URL('csv/', import.meta.url);
    const ends = option.startsWith('--relationships') ? '--create-nodes ' : '';
    const options = `--online --uri bolt://${at.servers.host(1)} ${ends}${option}${name}`.split(' ');
    const { stderr, status } = spawnSync(program.replace(/server$/, 'import'), options, {
      cwd,
      env: { GRAFT_PASSWORD: '73@TuGraph' },
    });
    const messages = [...String(stderr).matchAll(/^(?:Warning|lgraph_import): (.*)/gm)].map(([, text]) =>
      inPageTerms(text),
    );
    const graph = await takeGraph();
    expect([...messages, ...graph].join()).toContain(part);

    await drop(name, fs.readFileSync(new URL(name, cwd)));
    const start = dialog().getByRole('button', { name: /^Import/ });
    await start.waitFor();
    if (option.startsWith('--relationships')) {
      if (/pairs|ratings/.test(name)) await field('Each row is').selectOption('a relationship');
      await dialog().getByLabel('Create missing nodes').check();
      if (option.includes(':Node'))
        for (const end of ['Start', 'End']) await field(`${end}: label of the node`).fill('Node');
    }
    expect(await dialog().locator('.warning, .form-error').allTextContents()).toEqual(messages);
    expect(await start.isEnabled()).toBe(status === 0);
    if (status !== 0) return click('Cancel');
    await start.click();
    await click('Close');
    expect(await takeGraph()).toEqual(graph);
  });

  it('becomes nodes, as a spreadsheet saves it, and its texts stay texts', async () => {
    const hostile = "<img src=x>'}) DETACH DELETE n //";
    const text = `id;name;zip;size;born;a\`b\r\n1;Zo\xeb \x80;01067;1,5;1815-12-10;TRUE\r\n2;${hostile};;2;;\r\n`;
    await drop('person.csv', Buffer.from(text, 'latin1'));
    await says('This is no text in UTF-8.');
    await field('Encoding').selectOption('windows-1252');
    await dialog().getByRole('cell', { name: hostile }).waitFor();
    await field('Type of size').selectOption('Integer');
    await says("person.csv:2: column 'size': '1,5' is not of type long");
    await field('Type of size').selectOption('Float, as 1,5');
    expect(await faults(at.page)).toEqual([]);
    await click('Import 2 rows');
    await says('Imported 2 rows.');
    expect(await faults(at.page)).toEqual([]);
    expect(await at.ask('MATCH (p:Person) RETURN properties(p), p.born.year ORDER BY p.id')).toEqual([
      [{ id: 1, name: 'Zoë €', zip: '01067', size: 1.5, born: '1815-12-10', 'a`b': true }, 1815],
      [{ id: 2, name: hostile, size: 2 }, null],
    ]);
    expect(await at.page.getByLabel('Cypher statement').innerText()).not.toContain('zip');
    await click('Show some of it');
    await summary(at.page, '2 nodes');
  });

  it('is chosen by the button, and updates nodes by a key', async () => {
    const [chooser] = await Promise.all([
      at.page.waitForEvent('filechooser'),
      at.page.getByRole('button', { name: 'Import a CSV file', exact: true }).click(),
    ]);
    const buffer = Buffer.from('\ufeffid\tname\r\n1\t\r\n2\t李\r\n3\tCy\r\n', 'utf16le');
    await chooser.setFiles({ name: 'person.txt', mimeType: 'text/plain', buffer });
    await field('Key, to update nodes that exist').selectOption('id');
    await click('Import 3 rows');
    await says('1 created, 1 changed, 1 unchanged.');
    await click('Close');
    expect((await at.ask('MATCH (p:Person) RETURN p.name ORDER BY p.id')).flat()).toEqual(['Zoë €', '李', 'Cy']);
  });

  it('becomes relationships, and names the rows whose ends are missing or ambiguous', async () => {
    await at.ask("CREATE (:Person {id: '4'}), (:Person {id: 3})");
    await drop('knows.csv', 'since,from,to\n1833,1,2\n1,1,9\n,4,1\n2,3,1\n3,,1\n');
    await says("knows.csv:6: column 'from': it is empty");
    await dialog().getByLabel('Leave out 1 bad row').check();
    await click('Import 4 rows');
    await says('Imported 2 of 4 rows.');
    await says('fits the start: row 5.');
    await says('fits the end: row 3.');
    await click('Close');
    expect(await at.ask('MATCH (a)-[r:KNOWS]->(b) RETURN a.id, r.since, b.id ORDER BY b.id')).toEqual([
      ['4', null, 1],
      [1, 1833, 2],
    ]);
  });

  it('keeps the stored types in a second import, and doubles nothing', async () => {
    await at.ask("MATCH (p:Person {id: '4'}) SET p.id = 4");
    await drop('person.csv', 'id;size;born\n1;3.450,50;01.02.1980\n0815;;\n0815;;\n');
    await field('Key, to update nodes that exist').selectOption('id');
    await says("column 'size'");
    await field('Type of size').selectOption('Float, as 1,5');
    await field('Type of born').selectOption('Date, as 31.01.1980');
    await says('another row has the key 815');
    await dialog().getByLabel('Leave out 1 bad row').check();
    await click('Import 2 rows');
    await says('1 created, 1 changed, 0 unchanged.');
    await click('Close');
    expect(await at.ask('MATCH (p:Person {id: 1}) RETURN p.size, p.born.month')).toEqual([[3450.5, 2]]);

    await drop('knows.csv', 'Von;Nach;since\n1;2;1834\n2;1;\n');
    await field('Each row is').selectOption('a relationship');
    await field('Key, to update relationships that exist').selectOption('ends');
    await field('Start: label of the node').fill('Person');
    await field('End: label of the node').fill('Nach');
    await click('Import 2 rows');
    await says('The end fits no node');
    await field('End: label of the node').fill('Person');
    await click('Import 2 rows');
    await says('1 created, 1 changed, 0 unchanged.');
    await click('Close');
    expect(await at.ask('MATCH ()-[r:KNOWS]->() RETURN count(r)')).toEqual([[3]]);
  });

  it('overwrites nothing unless the user has chosen a key', async () => {
    await at.ask("CREATE (:Account {id: 1, name: 'Ann'})-[:PAID {amount: 100}]->(:Account {id: 2})");
    await drop('account.csv', 'id,name\n1,Bo\n');
    await says('Choose a key');
    await click('Cancel');

    await drop('paid.csv', 'from,to,amount\n1,2,7\n');
    for (const end of ['Start', 'End']) await field(`${end}: label of the node`).fill('Account');
    await says('Choose a key');
    await field('Key, to update relationships that exist').selectOption('none');
    await click('Import 1 row');
    await says('Imported 1 row.');
    await click('Close');
    expect(await at.ask('MATCH ()-[p:PAID]->() RETURN p.amount ORDER BY p.amount')).toEqual([[7], [100]]);
  });

  it('creates the nodes of a list of edges, each once', async () => {
    await at.ask('CREATE CONSTRAINT FOR (t:Town) REQUIRE t.id IS UNIQUE');
    await drop('road.csv', 'source,target\na,b\nb,a\nc,c\n');
    await dialog().getByLabel('Create missing nodes').check();
    for (const end of ['Start', 'End']) await field(`${end}: label of the node`).fill('Town');
    await click('Import 3 rows');
    await says('Imported 3 rows.');
    await click('Close');
    expect(await at.ask('MATCH (t:Town) RETURN count(t), COUNT { (:Town)-[:ROAD]->(:Town) }')).toEqual([[3, 3]]);
  });

  it('says which rows are in when a batch is refused, and goes on from there', async () => {
    await at.ask('CREATE CONSTRAINT FOR (i:Item) REQUIRE i.n IS UNIQUE');
    await at.ask('CREATE (:Item {n: 1500, old: true})');
    await drop('item.csv', numbered(2500));
    await field('Key, to update nodes that exist').selectOption('none');
    await click('Import 2,500 rows');
    await says('already exists');
    await says('Imported 1,000 of 2,500 rows, from rows 2 to 1,001.');
    expect(await at.ask('MATCH (i:Item) RETURN count(i)')).toEqual([[1001]]);
    await at.ask('MATCH (i:Item {old: true}) DELETE i');
    await click('Go on from row 1,002');
    await says('Imported 2,500 rows.');
    const undo = await dialog().locator('.call', { hasText: 'db.undo.commits' }).innerText();
    await click('Close');
    expect(await at.ask('MATCH (i:Item) RETURN count(i)')).toEqual([[2500]]);
    expect(await at.ask('CALL db.history() YIELD metadata RETURN metadata.import LIMIT 1')).toEqual([
      ['item.csv, rows 2,002 to 2,501'],
    ]);
    await at.ask(undo);
    expect(await at.ask('MATCH (i:Item) RETURN count(i)')).toEqual([[0]]);
  });

  it('is not imported into the past', async () => {
    await run(at.page, ':use default@1');
    await at.page.getByRole('button', { name: 'Database: default@1' }).waitFor();
    await drop('item.csv', numbered(1));
    await at.page.getByText('Nothing can be imported into “default@1”').waitFor();
    await run(at.page, ':use default');
    await at.page.getByRole('button', { name: 'Database: default', exact: true }).waitFor();
  });

  it('counts exactly when its dialog is closed, and admits doubt when the server is lost', async () => {
    await drop('many.csv', numbered(500_000));
    await click('Import 500,000 rows');
    await dialog()
      .getByText(/,000 of 500,000 rows/)
      .waitFor();
    await at.page.keyboard.press('Escape');
    await says('Not imported: rows');
    const [[count]] = await at.ask('MATCH (m:Many) RETURN count(m)');
    await says(`Imported ${Number(count).toLocaleString('en-US')} of 500,000 rows`);
    await dialog().getByRole('button', { name: 'Go on from row' }).click();
    at.servers.kill(1);
    await says('It is not known whether the batch of rows');
    expect(await dialog().getByRole('button').allInnerTexts()).toEqual(['Close']);
  });
});
