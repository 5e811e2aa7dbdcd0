// The dialog that confirms a change. The dialog shows input fields or consequences, the statements, and any error.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { readFailure } from '../bolt/errors';
import { Cypher } from '../cypher/highlight';
import { Button } from './controls';
import { closeDialog, toast } from './overlay';

export interface ActionProps {
  title: string;
  act: string; // the button's caption: a verb with its object
  statements: string[]; // empty if there is nothing to do
  run: (fields: FormData) => Promise<string>; // returns the success message
  danger?: boolean;
  other?: ComponentChildren; // a further button
  children?: ComponentChildren;
}

export const Action = ({ title, act, statements, run, danger, other, children }: ActionProps) => {
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    if (busy) return;
    const form = event.currentTarget as HTMLFormElement;
    setBusy(true);
    setProblem('');
    try {
      toast(await run(new FormData(form)));
      if (form.isConnected) closeDialog();
    } catch (error) {
      const { message } = readFailure(error);
      if (!form.isConnected) toast(message);
      setProblem(message);
      setBusy(false);
    }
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

export const Points = ({ children }: { children: (string | false)[] }) => (
  <ul class="points">{children.map((point) => point && <li key={point}>{point}</li>)}</ul>
);
