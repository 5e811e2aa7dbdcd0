// Sends a table in batches, one transaction for each batch, and tracks which rows are committed.
import type { Parameters } from '../bolt/connections';
import { readFailure, type Failure } from '../bolt/errors';
import { list, number, plural } from '../ui/text';
import type { Outcome, Script } from './plan';
import type { Row } from './table';

const mostInBatch = { rows: 1000, characters: 1 << 20 };
const mostNamed = 10; // the maximum number of skipped rows that a report lists

// Runs one statement in its own transaction. `rows` describes the rows of the file that the statement imports.
export type Write = (statement: string, parameters: Parameters, rows?: string) => Promise<Parameters[]>;

export interface Account {
  done: number; // the number of leading rows that are in committed batches
  others: [row: number, Outcome][]; // those of them that created nothing
  failure?: Failure;
  doubtful?: string; // the rows of a batch whose outcome is unknown
}

const range = (first: Row, last: Row): string =>
  first === last ? `row ${number(first.number)}` : `rows ${number(first.number)} to ${number(last.number)}`;

const batchAt = (rows: Row[], from: number): Row[] => {
  let characters = 0;
  let to = from;
  while (to < rows.length && to - from < mostInBatch.rows && characters < mostInBatch.characters)
    characters += rows[to++].cells.reduce<number>((sum, cell) => sum + String(cell).length, 0);
  return rows.slice(from, to);
};

// Only the server can promise that nothing was committed.
const hadNoEffect = ({ effect }: Failure): boolean => effect === 'none';

// Resumes the import from `account`. Yields an updated account before the first batch and after each batch. If the
// import fails, the last account has the failure.
export async function* importRows(
  script: Script,
  rows: Row[],
  write: Write,
  account: Account,
): AsyncGenerator<Account> {
  let { done, others } = account;
  let sent: string | undefined;
  try {
    for (const index of script.indexes) await write(index, {});
    if (script.indexes.length) await write('CALL db.awaitIndexes(300)', {});
    yield { done, others };
    while (done < rows.length) {
      const batch = batchAt(rows, done);
      sent = range(batch[0], batch.at(-1)!);
      const values = batch.map((row, at) => [BigInt(at), ...script.values(row)]);
      const answer = await write(script.statement, { rows: values }, sent);
      const outcomes = new Map(answer.map(({ at, outcome }) => [Number(at), outcome as Outcome]));
      others = others.concat(
        [...outcomes].flatMap(([at, outcome]) =>
          outcome === 'created' ? [] : [[batch[at].number, outcome]],
        ) as Account['others'],
      );
      done += batch.length;
      yield { done, others };
    }
  } catch (error) {
    const failure = readFailure(error);
    yield { done, others, failure, doubtful: hadNoEffect(failure) ? undefined : sent };
  }
}

export const rowsWith = ({ others }: Account, ...outcomes: Outcome[]): number[] =>
  others.flatMap(([row, outcome]) => (outcomes.includes(outcome) ? row : []));

// Returns sentences that say which rows were imported and which were not.
export const report = (account: Account, rows: Row[]): string[] => {
  const { done, others, doubtful } = account;
  const leftOut = rowsWith(account, 'start', 'end');
  const imported = `${number(done - leftOut.length)} of ${plural(rows.length, 'row')}`;
  const sentences: string[] = [];
  if (done === rows.length) sentences.push(`Imported ${leftOut.length ? imported : plural(done, 'row')}.`);
  else if (done) sentences.push(`Imported ${imported}, from ${range(rows[0], rows[done - 1])}. They stay.`);
  else if (!doubtful) sentences.push('No row was imported.');
  if (others.length > leftOut.length) {
    const [changed, unchanged] = (['changed', 'unchanged'] as const).map((how) =>
      number(rowsWith(account, how).length),
    );
    sentences.push(`${number(done - others.length)} created, ${changed} changed, ${unchanged} unchanged.`);
  }
  for (const end of ['start', 'end'] as const) {
    const failed = rowsWith(account, end);
    if (!failed.length) continue;
    const more = failed.length > mostNamed ? [`${number(failed.length - mostNamed)} more`] : [];
    const which = list([...failed.slice(0, mostNamed).map(number), ...more]);
    sentences.push(
      `Left out, since no node or more than one fits the ${end}: ${failed.length > 1 ? 'rows' : 'row'} ${which}.`,
    );
  }
  if (doubtful)
    sentences.push(
      `It is not known whether the batch of ${doubtful} was committed. If so, it is there whole, and History lists ` +
        'it. No later row was sent.',
    );
  else if (done && done < rows.length) sentences.push(`Not imported: ${range(rows[done], rows.at(-1)!)}.`);
  return sentences;
};
