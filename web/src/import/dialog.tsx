// The dialog that imports a CSV file: the options for reading, the mapping of the rows, and the resulting statements.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { connections } from '../app/session';
import { readFailure } from '../bolt/errors';
import { Cypher } from '../cypher/highlight';
import { names } from '../schema/names';
import { Points } from '../ui/action';
import { Button } from '../ui/controls';
import { closeDialog } from '../ui/overlay';
import { plural } from '../ui/text';
import { decode, encodingOf, encodings, ImportError } from './decode';
import { Check, PlanFields, Preview, ReadingFields, Select } from './form';
import { JobView, type Job } from './job';
import { endColumns, planOf, scriptOf, type Plan } from './plan';
import { readSource, type Source } from './source';
import { inPageTerms, readTable, type Reading, type Table } from './table';

interface Props {
  file: { name: string; bytes: Uint8Array };
  database: string;
}
interface Attempt<T> {
  value?: T;
  problem?: string;
}

const pause = 150; // ms after a change, before the file is sent again
let lastLabel = ''; // the label of the last imported nodes, which the next file probably connects

// Memoizes one step of the pipeline from bytes to statements. A problem of the previous step is passed on.
const useStep = <A, B>(before: Attempt<A>, work: (value: A) => B, inputs: unknown[]): Attempt<B> =>
  useMemo(() => {
    if (before.value === undefined) return { problem: before.problem };
    try {
      return { value: work(before.value) };
    } catch (error) {
      if (error instanceof ImportError) return { problem: error.message };
      throw error;
    }
  }, [before.value, before.problem, ...inputs]);

// Asks the server to parse the first rows. While a request is pending, the previous table stays and `current` is false.
const usePreview = (text: Attempt<string>, read: (text: string) => Promise<Source>, inputs: unknown[]) => {
  const request = useMemo(() => ({}), [text, ...inputs]);
  const [answer, setAnswer] = useState<Attempt<Source> & { request?: object }>({});
  useEffect(() => {
    let wanted = true;
    const take = (attempt: Attempt<Source>) => wanted && setAnswer({ ...attempt, request });
    const timer = setTimeout(() => {
      if (text.value === undefined) return take({ problem: text.problem });
      read(text.value).then(
        (value) => take({ value }),
        (error) => take({ problem: readFailure(error).message }),
      );
    }, pause);
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [request]);
  return { ...answer, current: answer.request === request };
};

const objectionTo = ({ doubt, decimals, problems, goodRows }: Table, skipsBadRows: boolean): string | undefined =>
  doubt ??
  decimals ??
  (skipsBadRows ? undefined : problems[0]) ??
  (goodRows ? undefined : 'The file has no rows of data.');

export const ImportDialog = ({ file, database }: Props) => {
  const [encoding, setEncoding] = useState(() => encodingOf(file.bytes));
  const [reading, setReading] = useState<Reading>({ name: file.name.slice(-80) });
  const [edits, setEdits] = useState<Partial<Plan>>({});
  const [skipsBadRows, setSkipsBadRows] = useState(false);
  const [start, setStart] = useState<{ busy?: boolean; problem?: string }>({});
  const [job, setJob] = useState<Job>();
  const text = useStep({ value: file.bytes }, (bytes) => decode(bytes, encoding), [encoding]);
  const labels = [...names.peek().labels].filter(([, count]) => count > 0).map(([label]) => label);
  labels.sort((a, b) => Number(b === lastLabel) - Number(a === lastLabel));
  const skipped = (reading.types ?? []).flatMap((type, column) => (type === 'skip' ? column : []));
  const planFor = (first: Table) => planOf(file.name, first, labels, { ...edits, skipped });
  const read = usePreview(text, (csv) => readSource(database, csv, reading, planFor, edits.key), [
    reading,
    edits.label,
    edits.type,
    edits.key,
    edits.renamed,
  ]);
  const table = read.value?.table;
  const plan = useStep(read, (source) => ({ ...planFor(source.table), key: edits.key ?? source.key }), [edits]).value;
  const { value: script, problem: unfit } = useStep(read, (source) => scriptOf(plan!, source.table), [plan]);
  const problem = unfit ?? (table && objectionTo(table, skipsBadRows));
  const change = (to: Partial<Plan>) => setEdits({ ...edits, ...to });
  const reread = (to: Partial<Reading>) => {
    // These options change the set of columns, so the choices that name a column are reset.
    const same = !['delimiter', 'skipLines', 'noHeader', 'noQuotes', 'kind'].some((option) => option in to);
    if (!same) change({ renamed: {}, key: undefined });
    setReading({ ...reading, ...(!same && { ends: undefined, types: undefined }), ...to });
  };
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    setStart({ busy: true });
    try {
      const whole = await readTable(connections(), database, text.value!, read.value!.options, true);
      for (const [query, objection] of script!.checks)
        if (!(await connections().ask(database, query)).length) return setStart({ problem: objection });
      if (whole.kind === 'nodes') lastLabel = plan!.label.trim() || whole.rows[0].names[0];
      setJob({ file: file.name, database, script: scriptOf(plan!, whole), rows: whole.rows });
      setStart({});
    } catch (error) {
      setStart({ problem: readFailure(error).message });
    }
  };
  const busy = !read.current || start.busy;
  if (job) return <JobView job={job} back={() => setJob(undefined)} />;
  return (
    <form class="action" onSubmit={submit}>
      <h2>
        Import “{file.name}” into “{database}”
      </h2>
      <div class="fields reading">
        <Select label="Encoding" value={encoding} options={Object.entries(encodings)} set={setEncoding} />
        <ReadingFields table={table} reading={reading} reread={reread} />
      </div>
      {table && plan && (
        <>
          <PlanFields {...{ table, plan, change, reading, reread }} />
          {table.warnings.map((warning) => (
            <p key={warning} class="warning" role="note">
              {inPageTerms(warning)}
            </p>
          ))}
          <Preview {...{ table, plan, change, reading, reread }} />
          {table.badRows > 0 && (
            <Check
              label={`Leave out ${plural(Number(table.badRows), 'bad row')}`}
              value={skipsBadRows}
              set={setSkipsBadRows}
            />
          )}
          {skipsBadRows && <Points>{table.problems.map(inPageTerms)}</Points>}
          {(table.kind === 'relationships' || plan.key !== 'none') && (
            <Check
              label="Index the properties by which nodes are found. Without an index, a large file is slow."
              value={plan.index}
              set={(index) => change({ index })}
            />
          )}
        </>
      )}
      {script && (
        <details>
          <summary>The statements</summary>
          <pre class="call">
            <Cypher text={[...script.indexes, script.statement].join(';\n')} />
          </pre>
        </details>
      )}
      <footer>
        {!busy && (problem || start.problem) && (
          <p class="form-error" role="alert">
            {inPageTerms(problem ?? start.problem!)}
          </p>
        )}
        {table?.doubt && (
          <Button onClick={() => reread({ ends: endColumns(table).map((at) => table.columns[at].header) })}>
            Confirm the ends
          </Button>
        )}
        {table?.decimals && (
          <Button onClick={() => reread({ types: table.columns.map(({ type }, at) => reading.types?.[at] || type) })}>
            Confirm the types
          </Button>
        )}
        <Button onClick={closeDialog}>Cancel</Button>
        <button type="submit" class="btn primary" disabled={busy || !!problem}>
          {busy ? 'Reading…' : `Import ${table ? plural(Number(table.goodRows), 'row') : ''}`}
        </button>
      </footer>
    </form>
  );
};
