// Shows the progress and the outcome of an import.
import { useEffect, useRef, useState } from 'preact/hooks';
import { go } from '../app/routes';
import { connections, session } from '../app/session';
import { Cypher } from '../cypher/highlight';
import { database as chosen, refreshDatabase } from '../database/state';
import { readWindow } from '../history/source';
import { editAndRun } from '../query/run';
import { Button } from '../ui/controls';
import { useLoaded } from '../ui/load';
import { closeDialog, openDialog } from '../ui/overlay';
import { number, plural } from '../ui/text';
import { importRows, report, rowsWith, type Account, type Write } from './batches';
import type { Script } from './plan';
import type { Row } from './table';
import { newTag, undoCall, type Tag } from './tag';

export interface Job {
  file: string;
  database: string;
  script: Script;
  rows: Row[];
  tag?: Tag; // set by the first write, and kept when the import goes on
}
interface Props {
  job: Job;
  ended?: Account; // the outcome of an earlier run; if absent, the job starts at once
  back?: () => void; // returns to the plan
}

const askBeforeLeaving = (event: Event) => event.preventDefault();

const look = ({ script }: Job) => {
  closeDialog();
  go('query');
  void editAndRun(script.sample);
};

const UndoAdvice = ({ database, tag }: { database: string; tag: Tag }) => {
  const { value: window, failure } = useLoaded(() => readWindow(database), []);
  if (tag.after === undefined || (!window && !failure) || window?.last === tag.after) return null;
  if (window && window.earliest > tag.after)
    return (
      <p class="note">
        The import cannot be undone as a whole, because the history no longer reaches back to its start. Before such an
        import, raise the database’s option <code>history</code>, or create a snapshot.
      </p>
    );
  return (
    <>
      <p class="note">To undo the import while the history has it:</p>
      <pre class="call whole-value">
        <Cypher text={undoCall(tag)} />
      </pre>
    </>
  );
};

export const JobView = ({ job, ended, back }: Props) => {
  const { file, database, script, rows } = job;
  const [account, setAccount] = useState<Account>(ended ?? { done: 0, others: [] });
  const [running, setRunning] = useState(!ended);
  const wanted = useRef<'on' | 'stop' | 'closed'>('on');
  // A batch that is under way is awaited, so that the account is exact.
  const start = async () => {
    const own = connections();
    const write: Write = async (statement, parameters, range) => {
      job.tag ??= await newTag(database);
      const metadata = { import: range ? `${file}, ${range}` : file, importId: job.tag.importId };
      return own.write(database, statement, parameters, metadata);
    };
    const batches = importRows(script, rows, write, account);
    let last = account;
    wanted.current = 'on';
    setRunning(true);
    addEventListener('beforeunload', askBeforeLeaving);
    for await (last of batches) {
      setAccount(last);
      if (wanted.current !== 'on') break;
    }
    removeEventListener('beforeunload', askBeforeLeaving);
    setRunning(false);
    if (session.peek()?.connections !== own) return; // the user has signed out
    void refreshDatabase();
    if ((wanted.current as string) === 'closed') openDialog('The end of an import', <JobView job={job} ended={last} />);
  };
  useEffect(() => {
    if (!ended) void start();
    return () => void (wanted.current = 'closed');
  }, []);
  const { done, failure, doubtful } = account;
  const whole = done === rows.length;
  if (running)
    return (
      <div class="job">
        <h2>Importing “{file}”</h2>
        <progress value={done} max={rows.length} aria-label="Rows that are committed" />
        <p>
          {number(done)} of {plural(rows.length, 'row')}
        </p>
        <footer>
          <Button key="stop" icon="stop" onClick={() => (wanted.current = 'stop')}>
            Stop
          </Button>
        </footer>
      </div>
    );
  return (
    <div class="job">
      <h2>
        The import of “{file}” has {whole ? 'ended' : 'stopped'}
      </h2>
      <div role="alert">
        {failure && <p class="form-error">{failure.message}</p>}
        {report(account, rows).map((sentence) => (
          <p key={sentence}>{sentence}</p>
        ))}
      </div>
      {job.tag && (done > 0 || doubtful) && <UndoAdvice database={database} tag={job.tag} />}
      <footer>
        {back && done === rowsWith(account, 'start', 'end').length && !doubtful && <Button onClick={back}>Back</Button>}
        <Button onClick={closeDialog}>Close</Button>
        {!whole && !doubtful && <Button onClick={start}>Go on from row {number(rows[done].number)}</Button>}
        {whole && database === chosen.value && (
          <Button class="primary" onClick={() => look(job)}>
            Show some of it
          </Button>
        )}
      </footer>
    </div>
  );
};
