// The difference of two moments or snapshots.
import { useState } from 'preact/hooks';
import { isGranted } from '../app/rights';
import { Points } from '../ui/action';
import { Button } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { Changes, summarize } from './changes';
import { readSnapshots } from './kept';
import { readDifference } from './source';

interface Moments {
  from: string;
  to: string; // empty: the present
}

const verbs = { created: 'Created', changed: 'Changed', deleted: 'Deleted' };

const Difference = ({ database, from, to }: Moments & { database: string }) => {
  const { value, failure } = useLoaded(() => readDifference(database, from, to), []);
  if (failure)
    return (
      <p class="form-error" role="alert">
        {failure.message}
      </p>
    );
  if (!value) return <p role="status">Comparing</p>;
  if (!value.changes.length) return <p role="status">The two states have the same nodes and relationships.</p>;
  return (
    <>
      <Points>{summarize(value.totals, verbs)}</Points>
      <Changes preview={value} label="What has changed" />
    </>
  );
};

export const Compare = ({ database }: { database: string }) => {
  const [asked, setAsked] = useState<Moments & { round: number }>();
  const { value: snapshots } = useLoaded(() => readSnapshots(database), []);
  if (!isGranted('past', database)) return <p class="note">To compare two states, you need the privilege READ HISTORY.</p>;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const typed = new FormData(event.currentTarget as HTMLFormElement);
    const [from, to] = ['from', 'to'].map((name) => (typed.get(name) as string).trim());
    setAsked({ from, to, round: (asked?.round ?? 0) + 1 });
  };
  return (
    <section class="compare" aria-label="Difference">
      <p class="note">
        A state is a commit’s number, a snapshot’s name, a time such as <code>2026-01-31T12:00Z</code>, or{' '}
        <code>-PT10M</code> for ten minutes ago.
      </p>
      <form class="history-form" onSubmit={submit}>
        <label class="field">
          First state
          <input name="from" list="known-snapshots" required autocomplete="off" autocapitalize="none" />
        </label>
        <label class="field">
          Second state
          <input name="to" list="known-snapshots" placeholder="The present" autocomplete="off" autocapitalize="none" />
        </label>
        <datalist id="known-snapshots">
          {snapshots?.map(({ name }) => (
            <option key={name} value={name} />
          ))}
        </datalist>
        <div class="row">
          <Button type="submit">Compare</Button>
        </div>
      </form>
      {asked && <Difference key={asked.round} database={database} from={asked.from} to={asked.to} />}
    </section>
  );
};
