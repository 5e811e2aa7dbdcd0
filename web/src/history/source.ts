// Reads a database's commits, the changes of an undo or between two states, and the history of an entity.
import { connections } from '../app/session';
import type { Parameters } from '../bolt/connections';
import { toText, type Node } from '../bolt/values';
import type { Condition } from './selection';
import {
  previewStatement,
  standingUndos,
  statementTarget,
  type AfterTriggers,
  type OnConflict,
  type Target,
  type Undo,
} from './undos';

export interface Commit {
  txId: number;
  at: number; // ms since 1970
  user: string | null; // null: hidden from this user; '': the cluster itself
  metadata: Parameters;
  counts: Record<string, number>; // nodesCreated and so on
  schemaChanged: boolean;
  undoneTxId?: number; // the commit that this one has undone
  undoneInPart: boolean; // it has left some changes of that commit, or one of the statement's batches has
  // Set if this entry stands for all batches of a statement. `txId` is then the batch at which the list shows the entry.
  statement?: { id: number; batches: number[]; undoes: boolean };
}
// The place at which a page of the list starts.
export interface Start {
  before: number; // a txId
  listed: number[]; // the ids of the statements on earlier pages
}
export interface Window {
  earliest: number; // the history holds the commits after this txId
  earliestAt?: number; // the time of that txId, if it is known
  last: number;
}

// A node has `labels`. A relationship has `type`, `start` and `end`.
export interface Entity {
  labels?: string[];
  type?: string;
  start?: string;
  end?: string;
  properties: Parameters;
}
// A step of an undo, or a row of a difference. It turns `now` into `then`.
export interface Change {
  action: 'restore' | 'revert' | 'delete' | 'keep' | 'created' | 'changed' | 'deleted';
  entity: 'node' | 'relationship';
  elementId: string;
  now: Entity | null;
  then: Entity | null;
  conflict: string | null;
  conflictTxId: bigint | null;
}
export interface Count extends Pick<Change, 'action' | 'entity'> {
  count: number;
}
export interface Total extends Count, Pick<Change, 'conflictTxId'> {
  isConflict: boolean;
  // Set for the conflicts of a selection: the commit that has them, and what becomes of that commit.
  txId: bigint | null;
  outcome: OnConflict | null;
}
export interface Revision extends Pick<Commit, 'txId' | 'at' | 'user' | 'metadata'> {
  change: string;
  before: Entity | null;
  after: Entity | null;
}
export interface Preview {
  changes: Change[]; // a limited number of changes, with conflicts first
  totals: Total[];
  entities?: Count[]; // for an undo: each entity once, with what becomes of it. Absent if there are too many to count
  nodes: Map<string, Entity>; // for naming nodes, also as the ends of relationships
}

export const pageSize = 25;
const mostChanges = 50; // the preview lists at most this many nodes, and as many relationships

const counters = ['Deleted', 'Updated', 'Created'].flatMap((verb) => [`nodes${verb}`, `relationships${verb}`]);

export const timeOf = (value: unknown) => (value as { toStandardDate: () => Date }).toStandardDate().getTime();

export const readWindow = async (database: string): Promise<Window> => {
  const [row] = await connections().poll(database, 'CALL db.history.window()');
  const earliestAt = row.earliestTime ? timeOf(row.earliestTime) : undefined;
  return { earliest: Number(row.earliestTxId), earliestAt, last: Number(row.lastTxId) };
};

export const metadataText = (metadata: Parameters) =>
  Object.entries(metadata)
    .map(([key, value]) => `${key}: ${toText(value)}`)
    .join(' · ');

const countsOf = (row: Parameters) => Object.fromEntries(counters.map((name) => [name, Number(row[name])]));

// Runs `rest` on the commits before $before.
const askHistory = (database: string, columns: string, rest: string, parameters: Parameters) =>
  connections().ask(database, `CALL db.history($before) YIELD ${columns} WITH * ${rest}`, parameters);

// A batch is undone with its whole statement, because that statement's undo would fail after the undo of one batch.
export const targetOf = async (database: string, txId: number): Promise<Target> => {
  const [row] = await askHistory(database, 'statementId', 'RETURN * LIMIT 1', { before: BigInt(txId + 1) });
  return row?.statementId ? statementTarget(Number(row.statementId)) : { kind: 'commit', txId };
};

// Reads the next commits, up to and including the first batch of a statement that is not listed yet.
const readUpToBatch = async (database: string, { before, listed }: Start, condition: Condition) => {
  const rows = await askHistory(
    database,
    `txId, time, user, metadata, schemaChanged, statementId, undoneTxId, undoneInPart, ${counters.join(', ')}`,
    `WHERE (statementId IS NULL OR NOT statementId IN $listed) AND ${condition.text} RETURN * LIMIT ${pageSize + 1}`,
    { ...condition.parameters, before: BigInt(before), listed: listed.map(BigInt) },
  );
  const batch = rows.findIndex(({ statementId }) => statementId !== null);
  return (batch < 0 ? rows : rows.slice(0, batch + 1)).map((row): Commit => ({
    txId: Number(row.txId),
    at: timeOf(row.time),
    user: row.user as string | null,
    metadata: (row.metadata ?? {}) as Parameters,
    counts: countsOf(row),
    schemaChanged: row.schemaChanged === true,
    undoneTxId: row.undoneTxId === null ? undefined : Number(row.undoneTxId),
    undoneInPart: row.undoneInPart === true,
    statement: row.statementId === null ? undefined : { id: Number(row.statementId), batches: [], undoes: false },
  }));
};

const statementsOf = (commits: Commit[]) => commits.flatMap(({ statement }) => (statement ? [statement.id] : []));

// Adds up the batches of each statement.
const withAllBatches = async (database: string, commits: Commit[], last: number): Promise<Commit[]> => {
  const ids = statementsOf(commits);
  if (!ids.length) return commits;
  const rows = await connections().ask(
    database,
    `CALL db.history($before) YIELD txId, statementId, undoneTxId, undoneInPart, schemaChanged, ${counters.join(', ')}
     WITH * LIMIT $count WITH * WHERE statementId IN $ids
     RETURN statementId, collect(txId) AS batches, count(undoneTxId) > 0 AS undoes,
       max(undoneInPart) AS undoneInPart, max(schemaChanged) AS schemaChanged,
       ${counters.map((name) => `sum(${name}) AS ${name}`).join(', ')}`,
    { before: BigInt(last + 1), count: BigInt(last + 1 - Math.min(...ids)), ids: ids.map(BigInt) },
  );
  return commits.map((commit) => {
    const row = rows.find(({ statementId }) => Number(statementId) === commit.statement?.id);
    if (!row) return commit;
    const batches = (row.batches as bigint[]).map(Number);
    const statement = { id: Number(row.statementId), batches, undoes: row.undoes === true };
    return {
      ...commit,
      counts: countsOf(row),
      schemaChanged: row.schemaChanged === true,
      undoneInPart: row.undoneInPart === true,
      statement,
    };
  });
};

export const startAfter = (start: Start, commits: Commit[]): Start => ({
  before: commits.at(-1)?.txId ?? start.before,
  listed: [...start.listed, ...statementsOf(commits)],
});

// Reads one entry more than a page holds, so that the caller can tell whether older entries exist.
export const readCommits = async (
  database: string,
  start: Start,
  last: number,
  condition: Condition,
): Promise<Commit[]> => {
  const commits: Commit[] = [];
  for (let more = true; more && commits.length <= pageSize;) {
    const next = await readUpToBatch(database, startAfter(start, commits), condition);
    commits.push(...next);
    more = next.at(-1)?.statement !== undefined;
  }
  return withAllBatches(database, commits.slice(0, pageSize + 1), last);
};

// Maps each undone commit between `oldest` and `last` to the commit that undid it.
export const readUndos = async (database: string, oldest: number, last: number): Promise<Map<number, Undo>> => {
  const rows = await askHistory(
    database,
    'txId, undoneTxId, undoneInPart',
    'LIMIT $count WITH * WHERE undoneTxId IS NOT NULL RETURN *',
    { before: BigInt(last + 1), count: BigInt(last - oldest) },
  );
  return standingUndos(
    rows.map((row) => ({
      txId: Number(row.txId),
      undoneTxId: Number(row.undoneTxId),
      inPart: row.undoneInPart === true,
    })),
  );
};

// `source` is the beginning of a statement, which binds the fields of Change and of Total.
const listChanges = async (database: string, source: string, parameters: Parameters = {}): Promise<Change[]> => {
  const of = async (entity: string) =>
    (await connections().ask(database, `${source} WITH * WHERE entity = $entity RETURN * LIMIT ${mostChanges}`, {
      ...parameters,
      entity,
    })) as unknown as Change[];
  const all = [...(await of('node')), ...(await of('relationship'))];
  return all.sort((a, b) => Number(!a.conflict) - Number(!b.conflict));
};

const countChanges = async (database: string, source: string, parameters: Parameters = {}): Promise<Total[]> => {
  const rows = await connections().ask(
    database,
    `${source} WITH *, conflict IS NOT NULL AS isConflict
     RETURN action, entity, conflictTxId, isConflict, CASE WHEN isConflict THEN txId END AS txId,
       CASE WHEN isConflict THEN outcome END AS outcome, count(*) AS count`,
    parameters,
  );
  return rows.map((row) => ({ ...(row as unknown as Total), count: Number(row.count) }));
};

// Counting is faster without the states.
const previewSource = (target: Target, onConflict: OnConflict, states: string, afterTriggers?: AfterTriggers) =>
  `${previewStatement(target, onConflict, afterTriggers)} YIELD action, entity, elementId, ${states} conflict, conflictTxId` +
  (target.selection ? ', txId, outcome' : ' WITH *, null AS txId, null AS outcome');

export const readChanges = (
  database: string,
  target: Target,
  onConflict: OnConflict = 'fail',
  afterTriggers?: AfterTriggers,
): Promise<Change[]> => listChanges(database, previewSource(target, onConflict, 'now, then,', afterTriggers));

// The node itself, or the ends of the relationship.
export const nodesOf = ({ entity, elementId, now, then }: Change): string[] => {
  if (entity === 'node') return [elementId];
  const { start, end } = then ?? now ?? {};
  return start && end ? [start, end] : [];
};

const readNodes = async (database: string, ids: string[]): Promise<[string, Entity][]> => {
  if (!ids.length) return [];
  const rows = await connections().ask(database, 'MATCH (n) WHERE elementId(n) IN $ids RETURN n', { ids });
  return rows.map(({ n }) => [(n as Node).elementId, n as Node]);
};

// `states` are the databases in which to look for the ends of relationships.
const withNodes = async (changes: Change[], count: () => Promise<Total[]>, states: string[]): Promise<Preview> => {
  const totals =
    changes.length < mostChanges
      ? changes.map((change) => ({ ...(change as unknown as Total), isConflict: !!change.conflict, count: 1 }))
      : await count();
  const nodes = new Map<string, Entity>();
  for (const { entity, elementId, now, then } of changes) {
    const known = now ?? then;
    if (entity === 'node' && known) nodes.set(elementId, known);
  }
  // The nodes are read only for their names, so a failure does not prevent the list.
  for (const state of states) {
    const unknown = changes.flatMap(nodesOf).filter((id) => !nodes.has(id));
    for (const [id, node] of await readNodes(state, unknown).catch(() => [])) nodes.set(id, node);
  }
  return { changes, totals, nodes };
};

// Several commits may have changed one entity. Their steps come newest first, so the first step tells whether the entity
// exists now, and the last step whether it will.
const countEntities = async (database: string, source: string): Promise<Count[]> => {
  const rows = await connections().ask(
    database,
    `${source} WITH * WHERE conflict IS NULL AND action <> 'keep'
     WITH entity, elementId, collect(action) AS steps
     WITH entity, steps[0] <> 'restore' AS isThere, steps[-1] <> 'delete' AS willBeThere WHERE isThere OR willBeThere
     RETURN entity, CASE WHEN NOT isThere THEN 'restore' WHEN willBeThere THEN 'revert' ELSE 'delete' END AS action,
       count(*) AS count`,
  );
  return rows.map((row) => ({ ...(row as unknown as Count), count: Number(row.count) }));
};

export const readPreview = async (
  database: string,
  target: Target,
  onConflict: OnConflict,
  afterTriggers?: AfterTriggers,
): Promise<Preview> => {
  const source = previewSource(target, onConflict, '', afterTriggers);
  const preview = await withNodes(
    await readChanges(database, target, onConflict, afterTriggers),
    () => countChanges(database, source),
    [database, `${database}@${target.txId - 1}`],
  );
  const entities = target.selection
    ? await countEntities(database, source).catch(() => undefined)
    : preview.totals.filter(({ isConflict }) => !isConflict);
  return { ...preview, entities };
};

// An empty `to` is the last commit, which is looked up so that all questions concern the same state.
export const readDifference = async (database: string, from: string, to: string): Promise<Preview> => {
  const parameters = { from, to: to || BigInt((await readWindow(database)).last) };
  const source = `CALL db.diff($from, $to) YIELD change AS action, entity, elementId, before AS now, after AS then
    WITH *, null AS conflict, null AS conflictTxId, null AS txId, null AS outcome`;
  const count = () => countChanges(database, source, parameters);
  return withNodes(await listChanges(database, source, parameters), count, [database, `${database}@${from}`]);
};

export const readRevisions = async (database: string, elementId: string, most: number): Promise<Revision[]> => {
  const rows = await connections().ask(
    database,
    'CALL db.history.entity($elementId) YIELD txId, time, user, metadata, change, before, after RETURN * LIMIT $most',
    { elementId, most: BigInt(most) },
  );
  return rows.map((row) => ({
    ...(row as unknown as Revision),
    txId: Number(row.txId),
    at: timeOf(row.time),
    metadata: (row.metadata ?? {}) as Parameters,
  }));
};
