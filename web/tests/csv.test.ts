// A CSV file from its bytes to its batches. tests/import.test.ts has the page and a server.
import { describe, expect, it } from 'vitest';
import { importRows, report, type Account, type Write } from '../src/import/batches';
import { decode, encodingOf } from '../src/import/decode';
import { planOf, scriptOf, type Plan } from '../src/import/plan';
import type { Table } from '../src/import/table';

const textOf = (bytes: Uint8Array) => decode(bytes, encodingOf(bytes));
// Imitates the server's answer for a file that has only string columns.
const tableOf = (text: string) => {
  const [names, ...rows] = text
    .trim()
    .split('\n')
    .map((line) => line.split(','));
  return {
    kind: 'nodes',
    columns: names.map((name) => ({ name, role: '' })),
    rows: rows.map((cells, i) => ({ number: i + 2, names: [] as string[], cells: cells.map((cell) => cell || null) })),
  } as Table;
};
const script = (text: string, changes: Partial<Plan> = {}) =>
  scriptOf(planOf('people.csv', tableOf(text), [], changes), tableOf(text));

describe('the bytes of a file', () => {
  const text = 'name;Größe\r\nZoë;1\r\n';
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16 with a mark', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['big-endian UTF-16 with a mark', Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
  ])('are read as %s', (_, bytes) => expect(textOf(bytes)).toBe(text));

  it('are never read in a guessed encoding', () => {
    expect(() => textOf(Buffer.from(text, 'latin1'))).toThrow('Choose its encoding');
    expect(() => textOf(Buffer.from('имя\nАня\n', 'utf16le'))).toThrow('Choose its encoding');
  });

  it('are refused with advice if they are no text', () => {
    expect(() => textOf(Buffer.from('PK\x03\x04\x14\0\0\0', 'latin1'))).toThrow('Save the sheet as CSV');
    expect(() => textOf(Buffer.from('\x89PNG\r\n\0\0\0\0', 'latin1'))).toThrow('This is no text');
    expect(() => textOf(Buffer.from('\xef\xbb\xbfZo\xeb;', 'latin1'))).toThrow('no text in UTF-8');
  });
});

describe('a plan', () => {
  it('has names in quotes, and no cell in its statement', () => {
    expect(script("id,a`}) DELETE n //\n1,'); DROP\n", { label: 'My People' }).statement).toBe(
      'UNWIND $rows AS row\nCREATE (:`My People` {id: row[2], `a``}) DELETE n //`: row[3]})',
    );
  });
  it('is refused before anything is written if it is incomplete', () => {
    expect(() => script('n\n1\n', { key: 'open' })).toThrow('Choose a key');
    expect(() => script('n,n\n1,2\n')).toThrow('Two columns are called “n”');
    expect(() => script('n\n1\n', { label: ' ' })).toThrow('The label needs a name');
  });
});

describe('the account of an import', () => {
  const text = `n\n${'1\n'.repeat(2500)}`;
  const { rows } = tableOf(text);
  const failingAt = async (batch: number, _effect?: string, account: Account = { done: 0, others: [] }) => {
    const sent: (string | undefined)[] = [];
    const write: Write = async (_statement, _parameters, range) =>
      sent.push(range) === batch ? Promise.reject({ message: 'No', diagnosticRecord: { _effect } }) : [];
    for await (account of importRows(script(text), rows, write, account));
    return { sent, account, said: report(account, rows).join(' ') };
  };

  it('says what is in after a refusal, and goes on from there', async () => {
    const { account, said } = await failingAt(2, 'none');
    expect(said).toBe(
      'Imported 1,000 of 2,500 rows, from rows 2 to 1,001. They stay. Not imported: rows 1,002 to 2,501.',
    );
    expect(await failingAt(0, '', account)).toMatchObject({
      sent: ['rows 1,002 to 2,001', 'rows 2,002 to 2,501'],
      said: 'Imported 2,500 rows.',
    });
  });
  it.each(['unknown', undefined])('claims nothing about a batch whose error has the effect %s', async (effect) => {
    const { sent, said } = await failingAt(1, effect);
    expect(sent).toHaveLength(1);
    expect(said).toMatch(/^It is not known whether the batch of rows 2 to 1,001 was committed/);
  });
});
