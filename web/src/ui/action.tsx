// The dialog that confirms a change. The dialog shows input fields or consequences, the statements, and any error.
import type { ComponentChildren } from 'preact';
import { readFailure } from '../bolt/errors';
import { Cypher } from '../cypher/highlight';
import { useAction } from './act';
import { Button } from './controls';
import { closeDialog, toast } from './overlay';

export interface ActionProps {
  title: string;
  act: string; // the button's caption: a verb with its object
  statements: string[]; // empty if there is nothing to do
  run: (fields: FormData) => Promise<string>; // returns the success message, if there is one
  danger?: boolean;
  other?: ComponentChildren; // a further button
  children?: ComponentChildren;
}

export const Action = ({ title, act, statements, run, danger, other, children }: ActionProps) => {
  const { busy, problem, start } = useAction();
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const fields = new FormData(form);
    const typed = [...form.querySelectorAll('input')].map(({ value }) => value);
    start(JSON.stringify([title, statements, typed]), async () => {
      try {
        const done = await run(fields);
        if (done) toast(done);
        if (form.isConnected) closeDialog();
      } catch (error) {
        if (!form.isConnected) toast(readFailure(error).message);
        throw error;
      }
    });
  };
  return (
    <form class="action" onSubmit={submit}>
      <h2>{title}</h2>
      {children}
      {statements.length > 0 && (
        <pre class="call">
          <Cypher text={statements.join(';\n')} />
        </pre>
      )}
      {problem && (
        <p class="form-error" role="alert">
          {problem}
        </p>
      )}
      <footer>
        {other}
        <Button data-autofocus onClick={closeDialog}>
          Cancel
        </Button>
        <button
          type="submit"
          class={`btn ${danger ? 'danger' : 'primary'}`}
          disabled={!statements.length}
          aria-disabled={busy || undefined}
        >
          {busy ? 'Working' : act}
        </button>
      </footer>
    </form>
  );
};

export type Point = string | { warn: string } | false;

export const Points = ({ children }: { children: Point[] }) => (
  <ul class="points">
    {children.map(
      (point) => point && (typeof point === 'string' ? <li>{point}</li> : <li class="warn">{point.warn}</li>),
    )}
  </ul>
);
