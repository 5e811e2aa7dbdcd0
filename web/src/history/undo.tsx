// The undo dialog: previews the changes or names the conflicting later commits, and runs the undo.
import { connections } from '../app/session';
import { toLiteral } from '../bolt/values';
import { tell, toPresent } from '../database/banner';
import { isPast } from '../database/name';
import { database as chosen, refreshDatabase } from '../database/state';
import { captionOf } from '../query/cell';
import { changesOf } from '../query/changes';
import { Label } from '../schema/label';
import { Action, Points } from '../ui/action';
import { Button } from '../ui/controls';
import { Folded } from '../ui/folded';
import { useLoaded } from '../ui/load';
import { openDialog } from '../ui/overlay';
import { capital, list, number, plural } from '../ui/text';
import { lookBefore } from './before';
import { readPreview, targetOf, type Change, type Entity, type Preview, type Total } from './source';
import { metadataFor, undoStatement, type Target } from './undos';

const longest = 120; // the maximum number of characters that are shown of a node's name
const mostInTheWay = 5; // the maximum number of conflicting commits that the dialog names

const cut = (text: string) => (text.length > longest ? `${text.slice(0, longest)}…` : text);
const sum = (totals: Total[]) => totals.reduce((all, { count }) => all + count, 0);

const consequences = (totals: Total[]) =>
  Object.entries({ restore: 'Brings back', revert: 'Gives earlier values to', delete: 'Deletes' }).map(
    ([action, verb]) => {
      const counts = ['node', 'relationship'].flatMap((entity) => {
        const count = sum(totals.filter((total) => total.action === action && total.entity === entity));
        return count ? [plural(count, entity)] : [];
      });
      return counts.length > 0 && `${verb} ${list(counts)}.`;
    },
  );

const Subject = ({ change, nodes }: { change: Change; nodes: Preview['nodes'] }) => {
  const name = (id = '') => {
    const node = nodes.get(id);
    return node && Object.keys(node.properties).length
      ? cut(captionOf(node.labels ?? [], node.properties))
      : `node ${id.split(':').at(-1)}`;
  };
  const { labels, type, start, end } = nodes.get(change.elementId) ?? change.now ?? change.then ?? {};
  if (change.entity === 'node')
    return (
      <>
        {labels?.[0] && <Label name={labels[0]} />} <b>{name(change.elementId)}</b>
      </>
    );
  return (
    <>
      <b>{name(start)}</b> <code class="note">-[:{type}]→</code> <b>{name(end)}</b>
    </>
  );
};

const Difference = ({ now, then }: { now: Entity; then: Entity }) => {
  const fields = ({ labels, properties }: Entity) =>
    new Map([
      [':labels', labels?.map((label) => `:${label}`).join('') || undefined],
      ...Object.entries(properties).map(([key, value]) => [key, toLiteral(value)] as const),
    ]);
  const [from, to] = [fields(now), fields(then)];
  const value = (text?: string) =>
    text === undefined ? (
      <i>none</i>
    ) : (
      <code>
        <Folded text={text} />
      </code>
    );
  return (
    <>
      {[...new Set([...from.keys(), ...to.keys()])]
        .filter((key) => from.get(key) !== to.get(key))
        .map((key) => (
          <div key={key}>
            {key === ':labels' ? 'labels' : key}: {value(from.get(key))} → {value(to.get(key))}
          </div>
        ))}
    </>
  );
};

const Values = ({ change: { now, then, conflict } }: { change: Change }) => {
  if (conflict)
    return (
      <span class="bad">{capital(conflict.replace(/^.*? cannot be undone: |\. Undo that one first.*$/g, ''))}</span>
    );
  if (now && then) return <Difference now={now} then={then} />;
  const properties = Object.entries((now ?? then)?.properties ?? {});
  return (
    <code>
      <Folded text={properties.map(([key, value]) => `${key}: ${toLiteral(value)}`).join(', ')} />
    </code>
  );
};

const Changes = ({ preview: { changes, totals, nodes } }: { preview: Preview }) => (
  <div>
    <ul class="changes" tabIndex={0} aria-label="What would change">
      {changes.map((change, at) => (
        <li key={at} title={change.elementId}>
          <span class={change.conflict ? 'bad' : 'note'}>{change.conflict ? 'Conflict' : capital(change.action)}</span>
          <span>
            <Subject change={change} nodes={nodes} />
          </span>
          <div>
            <Values change={change} />
          </div>
        </li>
      ))}
    </ul>
    {sum(totals) > changes.length && (
      <p class="note">
        {number(changes.length)} of {plural(sum(totals), 'change')} are listed.
      </p>
    )}
  </div>
);

interface Props {
  database: string;
  target: Target;
  isIncomplete?: boolean; // the history has lost the statement's first batches
  done: () => void;
}

const Conflicts = ({ totals, ...props }: Props & { totals: Total[] }) => {
  const all = [
    ...new Set(totals.flatMap(({ conflictTxId }) => (conflictTxId === null ? [] : [Number(conflictTxId)]))),
  ].sort((a, b) => b - a);
  const named =
    all.length > mostInTheWay ? [...all.slice(0, mostInTheWay), `${number(all.length - mostInTheWay)} more`] : all;
  if (!all.length)
    return (
      <p class="form-error" role="alert">
        Later changes are in the way.
      </p>
    );
  return (
    <div class="conflicts">
      <p role="alert">
        <b>{all.length > 1 ? `Commits ${list(named)} are` : `Commit ${all[0]} is`} in the way.</b>{' '}
        {all.length > 1
          ? 'They changed the same data later. Undo them first, the newest first.'
          : 'It changed the same data later. Undo that one first.'}
      </p>
      <Button
        onClick={() =>
          targetOf(props.database, all[0]).then((target) => openUndo({ ...props, target, isIncomplete: false }), tell)
        }
      >
        Go to commit {all[0]}
      </Button>
    </div>
  );
};

const Undo = (props: Props) => {
  const { database, target, isIncomplete, done } = props;
  const name = `${target.kind} ${target.txId}`;
  const inBatches = target.kind === 'statement';
  const { value: preview, failure } = useLoaded(() => readPreview(database, target), []);
  const hasConflicts = preview?.changes.some(({ conflict }) => conflict);
  // A commit between two batches may be undoable only after the later batch, so a statement's undo can always begin.
  const blocked = hasConflicts && !inBatches;
  const statement = undoStatement(target);
  const run = async () => {
    const refresh = async () => {
      await (isPast(chosen.value) ? toPresent() : refreshDatabase());
      done();
    };
    const [counts] = await connections()
      .write(database, statement, {}, metadataFor(statement))
      .catch(async (error: unknown) => {
        if (inBatches) await refresh().catch(() => {}); // some batches may have been undone
        throw error;
      });
    await refresh();
    const numbers = Object.entries(counts).flatMap(([key, count]) =>
      key.startsWith('batches') ? [] : [[key, Number(count)]],
    );
    const changes = changesOf(Object.fromEntries(numbers));
    return `${capital(name)} is undone${changes && `: ${changes}`}`;
  };
  const body = () => {
    if (failure)
      return (
        <p class="form-error" role="alert">
          {failure.message}
        </p>
      );
    if (!preview)
      return (
        <p class="note" role="status">
          Working out what would change
        </p>
      );
    if (!preview.changes.length) return <p>There is nothing to undo: later commits have reversed all of it.</p>;
    return (
      <>
        {hasConflicts ? (
          <Conflicts {...props} totals={preview.totals} />
        ) : (
          <Points>
            {[
              ...consequences(preview.totals),
              inBatches
                ? 'Other commits stay. The undo commits batch by batch, newest first, and can itself be undone.'
                : 'Later commits stay. The undo is a new commit, which can itself be undone.',
            ]}
          </Points>
        )}
        {hasConflicts && inBatches && (
          <p class="warn">The undo stops at the first batch with a conflict. Run it again to continue from there.</p>
        )}
        {isIncomplete && (
          <p class="warn">The first batches have left the history, so they cannot be undone and are not counted.</p>
        )}
        <Changes preview={preview} />
      </>
    );
  };
  return (
    <Action
      title={blocked ? `${capital(name)} of “${database}” cannot be undone yet` : `Undo ${name} of “${database}”?`}
      act={`Undo ${name}`}
      statements={preview?.changes.length && !blocked ? [statement] : []}
      run={run}
      danger={preview?.totals.some(({ action }) => action === 'delete')}
      other={
        <Button icon="history" class="quiet other" onClick={() => lookBefore(database, target)}>
          See the graph before it
        </Button>
      }
    >
      {body()}
    </Action>
  );
};

export const openUndo = (props: Props) =>
  openDialog(`Undo ${props.target.kind} ${props.target.txId}`, <Undo {...props} />, 'wide undo');
