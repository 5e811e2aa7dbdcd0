// Reads a database's commits, and previews the changes of an undo.
import { connections } from '../app/session';
import type { Parameters } from '../bolt/connections';
import type { Node } from '../bolt/values';
import { standingUndos } from './undos';

export interface Commit {
  txId: number;
  at: number; // ms since 1970
  user: string | null; // null: hidden from this user; '': the cluster itself
  metadata: Parameters;
  counts: Record<string, number>; // nodesCreated and so on
  schemaChanged: boolean;
}
export interface Window {
  earliest: number; // the history holds the commits after this txId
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
export interface Change {
  action: 'restore' | 'revert' | 'delete';
  entity: 'node' | 'relationship';
  elementId: string;
  now: Entity | null;
  then: Entity | null;
  conflict: string | null;
  conflictTxId: bigint | null;
}
export type Total = Pick<Change, 'action' | 'entity' | 'conflictTxId'> & { count: number };
export interface Preview {
  changes: Change[]; // a limited number of changes, with conflicts first
  totals: Total[];
  nodes: Map<string, Entity>; // for naming nodes, also as the ends of relationships
}

export const pageSize = 25;
const mostChanges = 50; // the preview lists at most this many nodes, and as many relationships

const counters = ['Deleted', 'Updated', 'Created'].flatMap((verb) => [`nodes${verb}`, `relationships${verb}`]);

export const timeOf = (value: unknown) => (value as { toStandardDate: () => Date }).toStandardDate().getTime();

export const readWindow = async (database: string): Promise<Window> => {
  const [row] = await connections().ask(database, 'CALL db.history.window()');
  return { earliest: Number(row.earliestTxId), last: Number(row.lastTxId) };
};

// Reads one commit more than a page holds, so that the caller can tell whether older commits exist.
export const readCommits = async (database: string, before: number, onlyDeletions: boolean): Promise<Commit[]> => {
  const rows = await connections().ask(
    database,
    `CALL db.history($before) YIELD txId, time, user, metadata, schemaChanged, ${counters.join(', ')}
     ${onlyDeletions ? 'WHERE nodesDeleted + relationshipsDeleted > 0' : ''} RETURN * LIMIT ${pageSize + 1}`,
    { before: BigInt(before) },
  );
  return rows.map((row) => ({
    txId: Number(row.txId),
    at: timeOf(row.time),
    user: row.user as string | null,
    metadata: (row.metadata ?? {}) as Parameters,
    counts: Object.fromEntries(counters.map((name) => [name, Number(row[name])])),
    schemaChanged: row.schemaChanged === true,
  }));
};

// Maps each undone commit between `oldest` and `last` to the commit that undid it.
export const readUndos = async (database: string, oldest: number, last: number): Promise<Map<number, number>> => {
  const rows = await connections().ask(
    database,
    `CALL db.history($before) YIELD txId, metadata WITH * LIMIT $count
     WITH * WHERE metadata.undoes IS NOT NULL RETURN txId, metadata`,
    { before: BigInt(last + 1), count: BigInt(last - oldest) },
  );
  return standingUndos(rows.map((row) => ({ txId: Number(row.txId), metadata: row.metadata as Parameters })));
};

export const readChanges = async (database: string, txId: number): Promise<Change[]> => {
  const of = async (entity: string) =>
    (await connections().ask(
      database,
      `CALL db.undo.preview($txId) YIELD action, entity, elementId, now, then, conflict, conflictTxId
       WHERE entity = $entity RETURN * LIMIT ${mostChanges}`,
      { txId: BigInt(txId), entity },
    )) as unknown as Change[];
  const all = [...(await of('node')), ...(await of('relationship'))];
  return all.sort((a, b) => Number(!a.conflict) - Number(!b.conflict));
};

const readTotals = async (database: string, txId: number): Promise<Total[]> => {
  const rows = await connections().ask(
    database,
    `CALL db.undo.preview($txId) YIELD action, entity, conflictTxId
     RETURN action, entity, conflictTxId, count(*) AS count`,
    { txId: BigInt(txId) },
  );
  return rows.map((row) => ({ ...(row as unknown as Total), count: Number(row.count) }));
};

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

export const readPreview = async (database: string, txId: number): Promise<Preview> => {
  const changes = await readChanges(database, txId);
  const totals =
    changes.length < mostChanges
      ? changes.map((change) => ({ ...change, count: 1 }))
      : await readTotals(database, txId);
  const nodes = new Map<string, Entity>();
  for (const { entity, elementId, now, then } of changes) {
    const known = now ?? then;
    if (entity === 'node' && known) nodes.set(elementId, known);
  }
  // The nodes are read only for their names, so a failure does not prevent the preview.
  for (const state of [database, `${database}@${txId - 1}`]) {
    const unknown = changes.flatMap(nodesOf).filter((id) => !nodes.has(id));
    for (const [id, node] of await readNodes(state, unknown).catch(() => [])) nodes.set(id, node);
  }
  return { changes, totals, nodes };
};
