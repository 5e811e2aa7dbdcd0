// The import of a CSV file: how it is read, what becomes of its rows, and the statements that will run.
import { useMemo, useState } from 'preact/hooks';
import { Cypher } from '../cypher/highlight';
import { names } from '../schema/names';
import { Button } from '../ui/controls';
import { closeDialog } from '../ui/overlay';
import { plural } from '../ui/text';
import { decode, encodingOf, encodings, ImportError } from './decode';
import { Check, PlanFields, Preview, Select } from './form';
import { JobView, type Job } from './job';
import { firstPlan, scriptOf, type Plan } from './plan';
import { delimiterOf, delimiters, readTable, type Delimiter } from './table';

interface Props {
  file: { name: string; bytes: Uint8Array };
  database: string;
}
interface Attempt<T> {
  value?: T;
  problem?: string;
}

let lastLabel = ''; // of the nodes that were imported last: the next file likely connects them

// One step from the bytes to the statements. It passes on the problem of the step before it.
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

export const ImportDialog = ({ file, database }: Props) => {
  const [encoding, setEncoding] = useState(() => encodingOf(file.bytes));
  const [chosenDelimiter, setDelimiter] = useState<Delimiter>();
  const [hasHeader, setHasHeader] = useState(true);
  const [edited, setEdited] = useState<{ first?: Plan; plan?: Plan }>({});
  const [job, setJob] = useState<Job>();
  const text = useStep({ value: file.bytes }, (bytes) => decode(bytes, encoding), [encoding]);
  const guessed = useStep(text, delimiterOf, []).value;
  const delimiter = chosenDelimiter ?? guessed ?? ',';
  const read = useStep(text, (all) => readTable(all, delimiter, hasHeader), [delimiter, hasHeader]);
  const labels = [...names.peek().labels].filter(([, count]) => count > 0).map(([label]) => label);
  labels.sort((a, b) => Number(b === lastLabel) - Number(a === lastLabel));
  const first = useStep(read, (table) => firstPlan(file.name, table, labels), []).value;
  const plan = edited.first === first ? edited.plan : first; // other columns void the user's changes
  const { value: script, problem } = useStep(read, (table) => scriptOf(plan!, table), [plan]);
  const table = read.value;
  const change = (to: Partial<Plan>) => setEdited({ first, plan: { ...plan!, ...to } });
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (plan?.kind === 'nodes') lastLabel = plan.label.trim();
    if (script && table) setJob({ file: file.name, database, script, rows: table.rows });
  };
  if (job) return <JobView job={job} back={() => setJob(undefined)} />;
  return (
    <form class="action" onSubmit={submit}>
      <h2>
        Import “{file.name}” into “{database}”
      </h2>
      <div class="fields">
        <Select label="Encoding" value={encoding} options={Object.entries(encodings)} set={setEncoding} />
        <Select<Delimiter>
          label="Delimiter"
          value={delimiter}
          options={Object.entries(delimiters)}
          set={setDelimiter}
        />
        <Check label="The first row has names" value={hasHeader} set={setHasHeader} />
      </div>
      {table && plan && (
        <>
          <PlanFields table={table} plan={plan} change={change} />
          <Preview table={table} plan={plan} change={change} />
          {(plan.kind === 'relationships' || plan.key !== null) && (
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
        {problem && (
          <p class="form-error" role="alert">
            {problem}
          </p>
        )}
        <Button onClick={closeDialog}>Cancel</Button>
        <button type="submit" class="btn primary" disabled={!script}>
          Import{table && ` ${plural(table.rows.length, 'row')}`}
        </button>
      </footer>
    </form>
  );
};
