// The history records which commit a commit of db.undo.commits has undone. It has no such record for db.undo, so the
// page marks that undo in the transaction's metadata.
import type { Parameters } from '../bolt/connections';

// A single commit, all batches of a statement, or the commits that a filter has found.
export interface Target {
  kind: 'commit' | 'statement' | 'selection';
  txId: number; // the first commit
  selection?: string; // for db.undo.commits, in Cypher; absent for a single commit
}
export type OnConflict = 'fail' | 'skip' | 'split';

// If the history has lost the statement's first batches, the selection has to say where it starts instead.
export const statementTarget = (txId: number, earliest = 0): Target => ({
  kind: 'statement',
  txId,
  selection: `{statement: ${txId}${txId <= earliest ? `, after: ${earliest}` : ''}}`,
});

const callOf = ({ txId, selection }: Target, onConflict: OnConflict, suffix: string) =>
  selection
    ? `CALL db.undo.commits${suffix}(${selection}${onConflict === 'fail' ? '' : `, {onConflict: '${onConflict}'}`})`
    : `CALL db.undo${suffix}(${txId})`;
export const undoStatement = (target: Target, onConflict: OnConflict) => callOf(target, onConflict, '');
export const previewStatement = (target: Target, onConflict: OnConflict) => callOf(target, onConflict, '.preview');

// Marks a plain call of db.undo, also if the user typed it. Other statements may do more than one undo, and stay
// unmarked.
export const metadataFor = (statement: string): Parameters | undefined => {
  const txId = /^CALL\s+db\.undo\(\s*([1-9]\d{0,14})\s*\)$/i.exec(statement)?.[1];
  return txId ? { undoes: BigInt(txId) } : undefined;
};

export const undoneIn = ({ undoes }: Parameters): number | undefined =>
  typeof undoes === 'bigint' ? Number(undoes) : undefined;

// Maps each undone commit to the commit that undid it. An undo that was itself undone does not count.
export const standingUndos = (
  newestFirst: { txId: number; metadata: Parameters; undoneTxId?: number }[],
): Map<number, number> => {
  const undoneBy = new Map<number, number>();
  for (const { txId, metadata, undoneTxId } of newestFirst) {
    const undone = undoneTxId ?? undoneIn(metadata);
    if (undone !== undefined && !undoneBy.has(txId) && !undoneBy.has(undone)) undoneBy.set(undone, txId);
  }
  return undoneBy;
};
