// Reads a file with regard to what the database already holds, so that a second import can update the first.
import { connections } from '../app/session';
import { earlierImport, keyColumns, type Plan } from './plan';
import { readTable, type Reading, type Table } from './table';

export interface Source {
  table: Table; // the first rows
  options: Reading; // with which the whole file is read
  key: Plan['key'];
}

const sampled = 100; // stored nodes or relationships, whose values give the columns their types

export const readSource = async (
  database: string,
  text: string,
  reading: Reading,
  planFor: (table: Table) => Plan,
  chosenKey?: Plan['key'],
): Promise<Source> => {
  const first = await readTable(connections(), database, text, reading, false);
  const plan = planFor(first);
  const pattern = earlierImport(plan, first);
  const query = `MATCH ${pattern} RETURN properties(n) AS values LIMIT ${sampled}`;
  const earlier = pattern ? await connections().ask(database, query) : [];
  // Only the user knows whether a row with the same id or ends is a correction or, like a second payment, a new fact.
  const key = chosenKey ?? (earlier.length ? 'open' : 'none');
  if (!earlier.length && key === 'none') return { table: first, options: reading, key };
  const stored = first.columns.map(({ name }, at) => [
    name,
    earlier.map(({ values }) => new Map(Object.entries(values as object)).get(plan.renamed[at] ?? name) ?? null),
  ]);
  const options = {
    ...reading,
    key: keyColumns({ ...plan, key }, first).map(BigInt),
    stored: Object.fromEntries(stored) as Reading['stored'],
  };
  return { table: await readTable(connections(), database, text, options, false), options, key };
};
