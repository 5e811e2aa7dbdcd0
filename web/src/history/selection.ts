// Turns the filter of the History view into a condition on db.history, and into a selection for db.undo.commits.
import { connections } from '../app/session';
import type { Parameters } from '../bolt/connections';
import { fromInput, toLiteral } from '../bolt/values';
import { quoted } from '../cypher/tokens';
import type { Target } from './undos';

// As typed. An empty text sets no condition, and times are local.
export interface Filter {
  user: string;
  key: string; // of the metadata
  value: string;
  from: string;
  until: string;
}
export const noFilter: Filter = { user: '', key: '', value: '', from: '', until: '' };
export const isEmpty = (filter: Filter) => !Object.values(filter).some(Boolean);

export interface Condition {
  text: string; // uses the columns user, metadata and time
  parameters: Parameters;
}

// The list shows the text "7" and the number 7 alike, so a typed value stands for both.
const readings = (text: string): unknown[] => {
  const parsed = fromInput(text);
  return typeof parsed === 'object' ? [text] : [text, parsed];
};

export const conditionOf = ({ user, key, value, from, until }: Filter): Condition => {
  const parts = [
    user && 'user = $user',
    key && (value ? 'metadata[$key] IN $values' : 'metadata[$key] IS NOT NULL'),
    from && 'time.epochMillis >= $from',
    until && 'time.epochMillis < $until + 1000', // the whole second
  ];
  const [fromMs, untilMs] = [from, until].map((time) => (time ? BigInt(Date.parse(time)) : null));
  return {
    text: parts.filter(Boolean).join(' AND ') || 'true',
    parameters: { user, key, values: readings(value), from: fromMs, until: untilMs },
  };
};

export interface Selected {
  count: number;
  target?: Target; // absent if there is nothing to undo
}

// The selection names its first and last commit, so that the undo takes exactly the commits that were counted.
export const readSelected = async (database: string, filter: Filter, last: number): Promise<Selected | undefined> => {
  const { text, parameters } = conditionOf(filter);
  const [row] = await connections().ask(
    database,
    `CALL db.history($before) YIELD txId, time, user, metadata, undoneTxId, statementId, nodesCreated, nodesUpdated,
       nodesDeleted, relationshipsCreated, relationshipsUpdated, relationshipsDeleted
     WHERE ${text} AND (undoneTxId IS NULL OR statementId IS NULL) AND nodesCreated + nodesUpdated + nodesDeleted +
       relationshipsCreated + relationshipsUpdated + relationshipsDeleted > 0
     RETURN count(*) AS count, min(txId) AS first, max(txId) AS last, collect(DISTINCT user)[..2] AS users,
       collect(DISTINCT metadata[$key])[..2] AS values`,
    { ...parameters, before: BigInt(last + 1) },
  );
  const [count, first] = [Number(row.count), Number(row.first)];
  const [users, values] = [row.users as string[], row.values as unknown[]];
  if (!count) return { count };
  // A selection has one value for a key.
  if (filter.key && (values.length > 1 || typeof values[0] === 'object')) return undefined;
  const entries = [`after: ${first - 1}`, `until: ${Number(row.last)}`];
  // With the user's name, a selection among one's own commits needs no right to see other users' metadata.
  if (filter.user || (filter.key && users.length === 1)) entries.push(`user: ${toLiteral(users[0])}`);
  if (filter.key) entries.push(`metadata: {${quoted(filter.key)}: ${toLiteral(values[0])}}`);
  return { count, target: { kind: 'selection', txId: first, selection: `{${entries.join(', ')}}` } };
};
