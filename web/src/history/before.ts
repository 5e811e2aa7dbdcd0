// Shows the part of the graph that a commit or a statement changed, as that part was before the first change.
import { go } from '../app/routes';
import { connections } from '../app/session';
import { readFailure } from '../bolt/errors';
import { chooseDatabase } from '../database/state';
import { assignParameter } from '../query/parameters';
import { editAndRun } from '../query/run';
import { closeDialog, toast } from '../ui/overlay';
import { nodesOf, readChanges } from './source';
import type { Target } from './undos';

const around = 'MATCH (n) WHERE elementId(n) IN $changed\nOPTIONAL MATCH (n)-[r]-(m)\nRETURN n, r, m\nLIMIT 300';
const anywhere = 'MATCH (n)\nRETURN n\nLIMIT 50';

export const lookBefore = async (database: string, target: Target) => {
  const { txId } = target;
  toast(`Reading the graph as it was before commit ${txId}`);
  // A commit that changed only the schema has no preview.
  const changes = await readChanges(database, target).catch(() => []);
  const created = new Set(changes.filter(({ action }) => action === 'delete').map(({ elementId }) => elementId));
  const changed = changes.flatMap(nodesOf).filter((id) => !created.has(id));
  try {
    await chooseDatabase(connections(), `${database}@${txId - 1}`);
  } catch (error) {
    return toast(readFailure(error).message);
  }
  closeDialog();
  if (changed.length) assignParameter('changed', [...new Set(changed)]);
  go('query');
  await editAndRun(changed.length ? around : anywhere, { show: 'graph' });
};
