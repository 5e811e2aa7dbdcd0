// The database's names, saved queries and history. A chosen query goes to the editor; it is not run.
import { signal } from '@preact/signals';
import { load, store } from '../app/storage';
import { oneLine } from '../cypher/tokens';
import { useAction } from '../ui/act';
import { Button, IconButton, Tabs } from '../ui/controls';
import { closeDialog, openDialog, toast } from '../ui/overlay';
import { clock, duration } from '../ui/text';
import { replaceText, text } from './draft';
import { focusEditor } from './editor';
import { editExample, examples } from './examples';
import { clearHistory, forget, history, save, saved } from './history';
import { phase, run } from './run';
import { SideNames } from './side-names';

type List = 'saved' | 'history';
const narrowWindow = matchMedia('(max-width: 1100px)');
const narrow = () => narrowWindow.matches;
export const sideOpen = signal<boolean>(!narrow() && load('side', true));
// In a narrow window the list would cover the editor.
narrowWindow.addEventListener('change', () => narrow() && (sideOpen.value = false));
const chosen = signal<List>(load('side.list', 'saved'));

export const toggleSide = () => {
  sideOpen.value = !sideOpen.value;
  if (!narrow()) store('side', sideOpen.value);
};

const pick = (statement: string) => {
  replaceText(statement);
  if (phase.value.name === 'failed' || phase.value.name === 'stopped') phase.value = { name: 'idle' };
  if (narrow()) sideOpen.value = false;
  focusEditor();
};

const show = (statement: string) => {
  pick(statement);
  void run(statement);
};

const when = (at: number) =>
  new Date(at).toDateString() === new Date().toDateString()
    ? clock(at)
    : new Date(at).toLocaleDateString('en-GB', { day: 'numeric', month: 'short' });

const Saved = () => {
  if (!saved.value.length) {
    return (
      <>
        <p class="note">Keep a query with the bookmark under the editor. Until then, try these:</p>
        <ul>
          {examples().map((example) => (
            <li key={example.title}>
              <button
                type="button"
                onClick={() => {
                  editExample(example);
                  pick(example.text);
                }}
              >
                <b>{example.title}</b>
                <code>{oneLine(example.text)}</code>
              </button>
            </li>
          ))}
        </ul>
      </>
    );
  }
  return (
    <ul>
      {saved.value.map((query) => (
        <li key={`${query.title} ${query.text}`}>
          <button type="button" title={query.text} onClick={() => pick(query.text)}>
            <b>{query.title}</b>
            <code>{oneLine(query.text)}</code>
          </button>
          <IconButton icon="close" class="quiet" label={`Forget ${query.title}`} onClick={() => forget(query)} />
        </li>
      ))}
    </ul>
  );
};

const History = () => {
  if (!history.value.length) return <p class="note">What you run is listed here, in this browser only.</p>;
  return (
    <>
      <ul>
        {history.value.map((entry) => (
          <li key={entry.text}>
            <button type="button" title={entry.text} onClick={() => pick(entry.text)}>
              <code>{oneLine(entry.text)}</code>
              <small class={entry.failed ? 'bad' : ''}>
                {when(entry.at)} · {entry.isDraft ? 'not run' : entry.failed ? 'failed' : duration(entry.ms ?? 0)}
              </small>
            </button>
          </li>
        ))}
      </ul>
      <Button class="quiet" onClick={clearHistory}>
        Clear the list
      </Button>
    </>
  );
};

export const Side = () => {
  const tabs: { id: List; text: string }[] = [
    { id: 'saved', text: 'Saved' },
    { id: 'history', text: 'Recent' },
  ];
  const choose = (list: List) => {
    chosen.value = list;
    store('side.list', list);
  };
  return (
    <aside class="side" aria-label="Names and queries">
      <SideNames show={show} />
      <Tabs label="Lists" tabs={tabs} chosen={chosen.value} panel="side-list" choose={choose} />
      <div id="side-list" role="tabpanel" aria-label={chosen.value === 'saved' ? 'Saved' : 'Recent'}>
        {chosen.value === 'saved' ? <Saved /> : <History />}
      </div>
    </aside>
  );
};

const SaveForm = ({ statement }: { statement: string }) => {
  const { problem, start } = useAction();
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    const title = String(new FormData(event.currentTarget as HTMLFormElement).get('title')).trim();
    if (!title) return;
    start(`save ${title} ${statement}`, async () => {
      toast(`Saved in this browser as “${save({ title, text: statement })}”`);
      closeDialog();
    });
  };
  return (
    <form onSubmit={submit}>
      <h2>Save this query</h2>
      <label class="field">
        Name
        <input name="title" required data-autofocus defaultValue={oneLine(statement).slice(0, 40)} />
      </label>
      {problem && (
        <p class="form-error" role="alert">
          {problem}
        </p>
      )}
      <footer>
        <Button onClick={closeDialog}>Cancel</Button>
        <button type="submit" class="btn primary">
          Save
        </button>
      </footer>
    </form>
  );
};

export const saveQuery = () => {
  const statement = text.value.trim();
  if (statement) openDialog('Save this query', <SaveForm statement={statement} />, 'small');
};
