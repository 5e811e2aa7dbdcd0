// A CSV file from its bytes to its batches. tests/import.test.ts has the page and a server.
import { describe, expect, it } from 'vitest';
import { importRows, report, type Account, type Write } from '../src/import/batches';
import { decode, encodingOf } from '../src/import/decode';
import { firstPlan, scriptOf, type Plan } from '../src/import/plan';
import { delimiterOf, readTable } from '../src/import/table';
import { typeOf, types } from '../src/import/types';

const textOf = (bytes: Uint8Array) => decode(bytes, encodingOf(bytes));
const tableOf = (text: string) => readTable(text, delimiterOf(text), true);
const cellsOf = (text: string) => [tableOf(text).names, ...tableOf(text).rows.map(({ cells }) => cells)];
const script = (text: string, changes: Partial<Plan> = {}) =>
  scriptOf({ ...firstPlan('people.csv', tableOf(text), []), ...changes }, tableOf(text));

describe('the bytes of a file', () => {
  const text = 'name;Größe\r\nZoë;1\r\n';
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16 with a mark', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16', Buffer.from(text, 'utf16le')],
    ['big-endian UTF-16 with a mark', Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
    ['big-endian UTF-16', Buffer.from(text, 'utf16le').swap16()],
    ['Windows-1252', Buffer.from(text, 'latin1')],
  ])('are read as %s', (_, bytes) => expect(textOf(bytes)).toBe(text));

  it('are refused with advice if they are no text', () => {
    expect(() => textOf(Buffer.from('PK\x03\x04\x14\0\0\0', 'latin1'))).toThrow('Save the sheet as CSV');
    expect(() => textOf(Buffer.from('\x89PNG\r\n\0\0\0\0', 'latin1'))).toThrow('This is no text');
    expect(() => textOf(Buffer.from('\xef\xbb\xbfZo\xeb;', 'latin1'))).toThrow('no text in UTF-8');
  });
});

describe('a table', () => {
  it.each([
    ['commas', 'a,b\n"1,5",x\n'],
    ['semicolons and decimal commas', 'a;b\r\n1,5;x\r\n'],
    ['tabs', 'a\tb\r\n1,5\tx'],
    ['a declared delimiter', 'sep=|\r\na|b\r\n1,5|x\r\n'],
    ['CR', 'a;b\r1,5;x\r'],
    ['both LF and CRLF', 'a;b\r\n\n1,5;"x"\r\n;\n'],
    ['empty rows and columns', '\na;;b;\n;;;\n1,5;;x;\n'],
  ])('is read with %s', (_, text) =>
    expect(cellsOf(text)).toEqual([
      ['a', 'b'],
      ['1,5', 'x'],
    ]),
  );

  it('keeps what is within quotes, and fills short rows', () => {
    expect(cellsOf('a,b\r\n"x\r\n""y"", z", 5" \r\n1\r\n').slice(1)).toEqual([
      ['x\r\n"y", z', ' 5" '],
      ['1', ''],
    ]);
    expect(cellsOf('name\nAda; Countess\n')).toEqual([['name'], ['Ada; Countess']]);
  });
  it('names the row that cannot be read', () => {
    expect(() => tableOf('a,b\n1,2\n\n1,2,3\n')).toThrow('Row 4 has 3 cells, but the first row has 2');
    expect(() => tableOf('a,b\n1,2\n"3,4\n5,6\n')).toThrow('Row 3 has a quote');
    for (const empty of ['', 'a,b\n']) expect(() => tableOf(empty)).toThrow('no rows');
  });
});

describe('a column', () => {
  it.each([
    ['integer', ['1', '', '-9223372036854775808']],
    ['float', ['1', '2.5', '1e-3', '0.30000000000000004']],
    ['boolean', ['TRUE', 'false']],
    ['date', ['2024-02-29']],
    ['localDateTime', ['2024-02-29 12:00', '2024-02-29T12:00:01.5']],
    ['dateTime', ['2024-02-29T12:00Z', '2024-02-29 12:00:00+01:00']],
  ])('is of the type %s', (type, cells) => expect(typeOf(cells)).toBe(type));

  it.each(['007', '+4930', '1,5', '9223372036854775808', '1e999', '2023-02-29', '01/02/2024', '0x1F', 'NaN', ''])(
    'with “%s” stays text',
    (cell) => expect(typeOf([cell])).toBe('text'),
  );
  it('can be read with decimal commas', () => {
    expect(['1,5', '1.500', ' '].map(types.commaFloat.read)).toEqual([1.5, undefined, null]);
  });
});

describe('a plan', () => {
  it('has names in quotes, and no cell in its statement', () => {
    expect(script("id,a`}) DELETE n //\n1,'); DROP\n", { label: 'My People' }).statement).toBe(
      'UNWIND $rows AS row\nCREATE (:`My People` {id: row[0], `a``}) DELETE n //`: row[1]})',
    );
  });
  it('is refused before anything is written if a row does not fit', () => {
    expect(() => script('n\n1\nx\n', { columns: [{ property: 'n', type: 'integer' }] })).toThrow('Row 3 has “x”');
    expect(() => script('id,n\n1,a\n,b\n', { key: 0 })).toThrow('Row 3 has no value for the key');
    expect(() => script('n,n\n1,2\n')).toThrow('Two columns are called “n”');
    expect(() => script('n\n1\n', { label: ' ' })).toThrow('The label needs a name');
  });
});

describe('the account of an import', () => {
  const text = `n\n${'1\n'.repeat(2500)}`;
  const { rows } = tableOf(text);
  const failingAt = async (batch: number, code: string, account: Account = { done: 0, leftOut: [] }) => {
    const sent: (string | undefined)[] = [];
    const write: Write = async (_statement, _parameters, range) =>
      sent.push(range) === batch ? Promise.reject({ code, message: 'No' }) : [];
    for await (account of importRows(script(text), rows, write, account));
    return { sent, account, said: report(account, rows).join(' ') };
  };

  it('says what is in after a refusal, and goes on from there', async () => {
    const { account, said } = await failingAt(2, 'Neo.TransientError.General.DatabaseUnavailable');
    expect(said).toBe(
      'Imported 1,000 of 2,500 rows, from rows 2 to 1,001. They stay. Not imported: rows 1,002 to 2,501.',
    );
    expect(await failingAt(0, '', account)).toMatchObject({
      sent: ['rows 1,002 to 2,001', 'rows 2,002 to 2,501'],
      said: 'Imported 2,500 rows.',
    });
  });
  it.each(['ServiceUnavailable', 'Neo.DatabaseError.Transaction.TransactionCommitFailed'])(
    'claims nothing about a batch that ended with %s',
    async (code) => {
      const { sent, said } = await failingAt(1, code);
      expect(sent).toHaveLength(1);
      expect(said).toMatch(/^It is not known whether the batch of rows 2 to 1,001 was committed/);
    },
  );
});
