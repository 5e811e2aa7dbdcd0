// The history does not record that a commit is an undo, so the page marks an undo in the transaction's metadata.
import type { Parameters } from '../bolt/connections';

export const undoStatement = (txId: number): string => `CALL db.undo(${txId})`;

// Marks a plain call of db.undo, also if the user typed it. Other statements may do more than one undo, and stay
// unmarked.
export const metadataFor = (statement: string): Parameters | undefined => {
  const txId = /^CALL\s+db\.undo\(\s*([1-9]\d{0,14})\s*\)$/i.exec(statement)?.[1];
  return txId ? { undoes: BigInt(txId) } : undefined;
};

export const undoneIn = ({ undoes }: Parameters): number | undefined =>
  typeof undoes === 'bigint' ? Number(undoes) : undefined;

// Maps each undone commit to the commit that undid it. An undo that was itself undone does not count.
export const standingUndos = (newestFirst: { txId: number; metadata: Parameters }[]): Map<number, number> => {
  const undoneBy = new Map<number, number>();
  for (const { txId, metadata } of newestFirst) {
    const undone = undoneIn(metadata);
    if (undone !== undefined && !undoneBy.has(txId) && !undoneBy.has(undone)) undoneBy.set(undone, txId);
  }
  return undoneBy;
};
