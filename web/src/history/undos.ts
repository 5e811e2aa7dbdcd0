// The statements that undo commits, and which commits count as undone.

// A single commit, all batches of a statement, or the commits that a filter has found.
export interface Target {
  kind: 'commit' | 'statement' | 'selection';
  txId: number; // the first commit
  selection?: string; // for db.undo.commits, in Cypher; absent for a single commit
}
export type OnConflict = 'fail' | 'skip' | 'split';
export type AfterTriggers = 'fire' | 'skip';

// If the history has lost the statement's first batches, the selection has to say where it starts instead.
export const statementTarget = (txId: number, earliest = 0): Target => ({
  kind: 'statement',
  txId,
  selection: `{statement: ${txId}${txId <= earliest ? `, after: ${earliest}` : ''}}`,
});

const callOf = ({ txId, selection }: Target, suffix: string, onConflict: OnConflict, afterTriggers?: AfterTriggers) => {
  const options = [
    selection && onConflict !== 'fail' && `onConflict: '${onConflict}'`,
    afterTriggers && `afterTriggers: '${afterTriggers}'`,
  ].filter(Boolean);
  const rest = options.length ? `, {${options.join(', ')}}` : '';
  return `CALL db.undo${selection ? '.commits' : ''}${suffix}(${selection ?? txId}${rest})`;
};
export const undoStatement = (target: Target, onConflict: OnConflict, afterTriggers?: AfterTriggers) =>
  callOf(target, '', onConflict, afterTriggers);
export const previewStatement = (target: Target, onConflict: OnConflict, afterTriggers?: AfterTriggers) =>
  callOf(target, '.preview', onConflict, afterTriggers);

export interface Undo {
  txId: number;
  undoneTxId: number;
  inPart: boolean; // some changes of the undone commit have stayed
}

// Maps each undone commit to its newest undo. An undo that was itself undone as a whole does not count.
export const standingUndos = (newestFirst: Undo[]): Map<number, Undo> => {
  const undos = new Map<number, Undo>();
  for (const undo of newestFirst) {
    const reversal = undos.get(undo.txId);
    if (undos.has(undo.undoneTxId) || (reversal && !reversal.inPart)) continue;
    undos.set(undo.undoneTxId, { ...undo, inPart: undo.inPart || !!reversal });
  }
  return undos;
};
