import { useState } from 'preact/hooks';
import { connections } from '../app/session';
import { readFailure } from '../bolt/errors';
import { Cypher } from '../cypher/highlight';
import { quoted } from '../cypher/tokens';
import { database } from '../database/state';
import { Button } from '../ui/controls';
import { closeDialog, openDialog, toast } from '../ui/overlay';
import { names } from './names';

type Kind = 'unique' | 'range' | 'text';
const kinds: { id: Kind; name: string; note: string }[] = [
  { id: 'range', name: 'Range index', note: 'Finds equal values, ranges and beginnings of text.' },
  { id: 'unique', name: 'Unique constraint', note: 'No two nodes have the same value. Comes with an index.' },
  { id: 'text', name: 'Text index', note: 'For long strings that are searched for parts.' },
];

const statementFor = (kind: Kind, label: string, key: string): string => {
  const on = `FOR (n:${quoted(label)})`;
  if (kind === 'unique') return `CREATE CONSTRAINT ${on} REQUIRE n.${quoted(key)} IS UNIQUE`;
  return `CREATE ${kind === 'text' ? 'TEXT ' : ''}INDEX ${on} ON (n.${quoted(key)})`;
};

const Form = ({ done }: { done: () => void }) => {
  const [kind, setKind] = useState<Kind>('range');
  const [label, setLabel] = useState([...names.value.labels.keys()][0] ?? '');
  const [key, setKey] = useState('');
  const [problem, setProblem] = useState('');
  const statement = statementFor(kind, label || 'Label', key || 'key');
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    try {
      await connections().write(database.value, statement);
      closeDialog();
      toast('Created');
      done();
    } catch (error) {
      setProblem(readFailure(error).message);
    }
  };
  return (
    <form onSubmit={submit}>
      <h2>New index</h2>
      <div class="form two-fields">
        <label class="field">
          Label
          <input required list="known-labels" value={label} onInput={(e) => setLabel(e.currentTarget.value)} />
        </label>
        <label class="field">
          Property
          <input required list="known-keys" data-autofocus value={key} onInput={(e) => setKey(e.currentTarget.value)} />
        </label>
      </div>
      <datalist id="known-labels">
        {[...names.value.labels.keys()].map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <datalist id="known-keys">
        {names.value.keys.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
      <fieldset>
        <legend>Kind</legend>
        {kinds.map((each) => (
          <label class="choice" key={each.id}>
            <input type="radio" name="kind" checked={kind === each.id} onChange={() => setKind(each.id)} />
            <span>
              <b>{each.name}</b>
              <small>{each.note}</small>
            </span>
          </label>
        ))}
      </fieldset>
      <pre class="call">
        <Cypher text={statement} />
      </pre>
      {problem && (
        <p class="form-error" role="alert">
          {problem}
        </p>
      )}
      <footer>
        <Button onClick={closeDialog}>Cancel</Button>
        <button type="submit" class="btn primary">
          Create it
        </button>
      </footer>
    </form>
  );
};

export const newIndex = (done: () => void) => openDialog('New index', <Form done={done} />);
