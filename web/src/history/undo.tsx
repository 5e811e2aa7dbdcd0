// The undo dialog: previews the changes or names the conflicting later commits, and runs the undo.
import { useState } from 'preact/hooks';
import { connections } from '../app/session';
import type { Parameters } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import { tell, toPresent } from '../database/banner';
import { isPast } from '../database/name';
import { database as chosen, refreshDatabase } from '../database/state';
import { changesOf } from '../query/changes';
import { Action, Points } from '../ui/action';
import { Button } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { openDialog } from '../ui/overlay';
import { capital, list, number, plural } from '../ui/text';
import { lookBefore } from './before';
import { Changes, summarize } from './changes';
import { readPreview, targetOf, type Preview, type Total } from './source';
import { undoStatement, type AfterTriggers, type OnConflict, type Target } from './undos';

const mostNamed = 5; // the maximum number of commits that a sentence names

const verbs = { restore: 'Brings back', revert: 'Gives earlier values to', delete: 'Deletes' };

const newestFirst = (txIds: (bigint | null)[]) =>
  [...new Set(txIds.flatMap((txId) => (txId === null ? [] : [Number(txId)])))].sort((a, b) => b - a);

const commitsText = (txIds: number[]) => {
  const more = txIds.length > mostNamed ? [`${number(txIds.length - mostNamed)} more`] : [];
  return `${txIds.length > 1 ? 'commits' : 'commit'} ${list([...txIds.slice(0, mostNamed), ...more])}`;
};

const withOutcome = (totals: Total[], wanted: OnConflict) =>
  newestFirst(totals.filter(({ isConflict, outcome }) => isConflict && outcome === wanted).map(({ txId }) => txId));

const consequences = ({ totals, entities }: Preview) => {
  const [skipped, split] = [withOutcome(totals, 'skip'), withOutcome(totals, 'split')];
  return [
    ...summarize(entities ?? totals.filter(({ isConflict }) => !isConflict), verbs),
    !entities && 'These numbers count a node or a relationship once for each commit that has changed it.',
    skipped.length > 0 && `Leaves ${commitsText(skipped)} whole.`,
    split.length > 0 && `Splits ${commitsText(split)}.`,
  ];
};

// Other commits may have come since the preview, so this tells what has really happened.
const resultText = (name: string, result: Parameters) => {
  const counts = Object.entries(result).filter(([key]) => /^(nodes|relationships)/.test(key));
  // The counts of several commits are sums, in which an entity may occur more than once.
  const changes =
    Number(result.commits ?? 1) > 1
      ? `${plural(Number(result.commitsUndone), 'commit')} reversed`
      : changesOf(Object.fromEntries(counts.map(([key, count]) => [key, Number(count)])));
  const exceptions = Object.entries({
    skipped: 'stayed whole',
    expiries: 'of expiry stayed whole',
    split: 'stayed in part',
  }).flatMap(([key, words]) => {
    const txIds = newestFirst((result[key] ?? []) as bigint[]);
    return txIds.length ? [`${commitsText(txIds)} ${words}`] : [];
  });
  const outcome = exceptions.length ? `is not wholly undone, because ${list(exceptions)}` : 'is undone';
  return `${capital(name)} ${outcome}${changes && `: ${changes}`}`;
};

const conflictChoices: Record<OnConflict, string> = {
  fail: 'Stop. A conflict that is listed here prevents the whole undo',
  skip: 'Leave each such commit whole, and undo the others',
  split: 'Split each such commit, which may undo one half of a transfer',
};

const triggerChoices: Record<AfterTriggers, string> = {
  fire: 'Fire them, for example to keep a count right',
  skip: 'Skip them, for example so that no restored order is billed again',
};

interface ChoiceProps<T extends string> {
  name: string;
  legend: string;
  choices: Record<T, string>;
  chosen?: T;
  choose: (choice: T) => void;
}

const Choice = <T extends string>({ name, legend, choices, chosen, choose }: ChoiceProps<T>) => (
  <fieldset class="undo-option">
    <legend>{legend}</legend>
    {(Object.keys(choices) as T[]).map((choice) => (
      <label key={choice} class="choice">
        <input type="radio" name={name} checked={choice === chosen} onChange={() => choose(choice)} />
        <span>{choices[choice]}</span>
      </label>
    ))}
  </fieldset>
);

interface Props {
  database: string;
  target: Target;
  isIncomplete?: boolean; // the history has lost the statement's first batches
  done: () => void;
}

const Conflicts = ({ totals, ...props }: Props & { totals: Total[] }) => {
  const all = newestFirst(totals.map(({ conflictTxId }) => conflictTxId));
  if (!all.length)
    return (
      <p class="form-error" role="alert">
        Later changes are in the way.
      </p>
    );
  return (
    <div class="conflicts">
      <p role="alert">
        <b>{`${capital(commitsText(all))} ${all.length > 1 ? 'are' : 'is'} in the way.`}</b>{' '}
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

const nameOf = ({ kind, txId }: Target) => (kind === 'selection' ? 'the selection' : `${kind} ${txId}`);

const Undo = (props: Props) => {
  const { database, target, isIncomplete, done } = props;
  const name = nameOf(target);
  const inBatches = target.kind !== 'commit';
  const [onConflict, setOnConflict] = useState<OnConflict>('fail');
  // Only the server knows whether a trigger can write, and it refuses an undo that makes no choice then.
  const [hasTriggers, setHasTriggers] = useState(false);
  const [afterTriggers, setAfterTriggers] = useState<AfterTriggers>();
  const [stops, setStops] = useState(0); // attempts that have failed, after each of which less may be left
  const statement = undoStatement(target, onConflict, afterTriggers);
  const { value, failure } = useLoaded(
    async () => ({ preview: await readPreview(database, target, onConflict, afterTriggers), previewed: statement }),
    [statement, stops],
  );
  const preview = value?.previewed === statement ? value.preview : undefined;
  const blocked = onConflict === 'fail' && preview?.totals.some(({ isConflict }) => isConflict);
  const hasWork = preview?.totals.some(({ isConflict, action }) => !isConflict && action !== 'keep');
  const run = async () => {
    const refresh = async () => {
      await (isPast(chosen.value) ? toPresent() : refreshDatabase());
      done();
    };
    const [result] = await connections()
      .write(database, statement)
      .catch(async (error: unknown) => {
        if (!afterTriggers && error instanceof Error && error.message.includes("afterTriggers: 'fire'")) {
          setHasTriggers(true);
          throw new Error('Nothing was undone yet. Choose whether the triggers fire, and then undo again.');
        }
        setStops(stops + 1);
        void refresh().catch(() => {}); // some of it, or all of it, may have been undone
        const { code, message } = readFailure(error);
        if (!inBatches || !code.includes('ConstraintValidationFailed')) throw error;
        throw new Error(
          `${message.replace(/ To continue, .*/s, '')} Choose to leave each such commit whole, or remove the cause. ` +
            'Then undo again.',
        );
      });
    await refresh();
    return resultText(name, result);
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
    if (!preview.changes.length) return <p>Nothing is left that an undo would change.</p>;
    return (
      <>
        {blocked ? (
          <Conflicts {...props} totals={preview.totals} />
        ) : (
          <Points>
            {[
              ...consequences(preview),
              inBatches
                ? 'Other commits stay. The undo reverses one commit at a time, newest first, and can itself be undone.'
                : 'Later commits stay. The undo is a new commit, which can itself be undone.',
            ]}
          </Points>
        )}
        {isIncomplete && (
          <p class="warn">The first batches have left the history, so they cannot be undone and are not counted.</p>
        )}
        <Changes preview={preview} label="What would change" />
      </>
    );
  };
  return (
    <Action
      title={blocked ? `${capital(name)} of “${database}” cannot be undone yet` : `Undo ${name} of “${database}”?`}
      act={`Undo ${name}`}
      statements={hasWork && !blocked && (!hasTriggers || afterTriggers) ? [statement] : []}
      run={run}
      danger={preview?.totals.some(({ action }) => action === 'delete')}
      other={
        <Button icon="history" class="quiet other" onClick={() => lookBefore(database, target)}>
          See the graph before it
        </Button>
      }
    >
      {body()}
      {inBatches && (blocked || stops > 0 || onConflict !== 'fail') && (
        <Choice
          name="onConflict"
          legend="If a commit has a conflict"
          choices={conflictChoices}
          chosen={onConflict}
          choose={setOnConflict}
        />
      )}
      {hasTriggers && (
        <Choice
          name="afterTriggers"
          legend="Triggers of this database write after each commit"
          choices={triggerChoices}
          chosen={afterTriggers}
          choose={setAfterTriggers}
        />
      )}
    </Action>
  );
};

export const openUndo = (props: Props) => openDialog(`Undo ${nameOf(props.target)}`, <Undo {...props} />, 'wide undo');
