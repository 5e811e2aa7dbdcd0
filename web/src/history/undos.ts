// The history records which batch a commit of db.undo.statement has undone. It has no such record for db.undo, so the
// page marks that undo in the transaction's metadata.
import type { Parameters } from '../bolt/connections';

// A single commit, or all batches of the statement that has this id.
export interface Target {
  kind: 'commit' | 'statement';
  txId: number;
}

export const undoProcedure = ({ kind }: Target): string => (kind === 'commit' ? 'db.undo' : 'db.undo.statement');
export const undoStatement = (target: Target): string => `CALL ${undoProcedure(target)}(${target.txId})`;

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
