// The button that names the page's database, and the list that it opens.
import { useEffect, useState } from 'preact/hooks';
import { connections, session } from '../app/session';
import { system } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import { backticked } from '../cypher/tokens';
import { Action, Points } from '../ui/action';
import { Icon } from '../ui/icons';
import { useLoaded } from '../ui/load';
import { closeDialog, dialogOpen, openDialog, say } from '../ui/overlay';
import { Picker, type Option } from '../ui/picker';
import { number } from '../ui/text';
import { openCopy } from './copy';
import { isTaken, matching, readDatabases, type DatabaseInfo } from './list';
import { isPast, presentOf } from './name';
import { chooseDatabase, database, trouble } from './state';

const mostShown = 50;

const create = (name: string) => {
  const statement = `CREATE DATABASE ${backticked(name)}`;
  const run = async () => {
    await connections().write(system, statement);
    return `You are in the new database “${await chooseDatabase(connections(), name)}”`;
  };
  openDialog(
    'New database',
    <Action title={`Create the database “${name}”?`} act="Create it" statements={[statement]} run={run}>
      <Points>
        {['It has its own data, schema and history.', 'Roles with privileges on all databases can use it at once.']}
      </Points>
    </Action>,
  );
};

const notesOn = ({ name, aliases, access, currentStatus, home }: DatabaseInfo) =>
  [
    name === database.value && 'in use',
    home && 'home',
    name === system && 'users and databases',
    aliases.length > 0 && `also ${aliases.join(', ')}`,
    access === 'read-only' && access,
    currentStatus !== 'online' && (currentStatus === 'offline' ? 'stopped' : currentStatus),
  ]
    .filter(Boolean)
    .join(' · ');

const Chooser = () => {
  const [typed, setTyped] = useState('');
  const [problem, setProblem] = useState('');
  const { value: all, failure } = useLoaded(readDatabases, []);
  useEffect(() => setProblem(''), [typed]);
  const choose = (name: string) =>
    chooseDatabase(connections(), name).then(
      (chosen) => {
        closeDialog();
        say(`Database ${chosen}`);
      },
      (error) => setProblem(readFailure(error).message),
    );
  const text = typed.trim();
  const found = isPast(text) ? [] : matching(all ?? [], text, presentOf(database.value));
  const options: Option[] = found.slice(0, mostShown).map((info) => ({
    text: info.name,
    aside: <small class={info.currentStatus === 'online' ? '' : 'warn'}>{notesOn(info)}</small>,
    run: () => choose(info.name),
  }));
  if (isPast(text)) options.push({ text, aside: <small>as it was then, read-only</small>, run: () => choose(text) });
  else if (text && !all) options.push({ text, run: () => choose(text) });
  else if (text && !isTaken(found, text) && session.value?.admin) {
    const source = database.value;
    options.push({ text: `Create the database “${text}”…`, run: () => create(text) });
    if (source !== system && !trouble.value)
      options.push({ text: `Create it as a copy of “${source}”…`, run: () => openCopy(source, text) });
  }
  const note = () => {
    if (!all) return 'Reading the list';
    if (found.length > mostShown) return `${mostShown} of ${number(found.length)} are shown. Type more of the name.`;
    if (!found.length && !isPast(text)) return 'No database that you may use has this in its name.';
    return 'For the past, add @ and a snapshot, a commit, a time or a duration: name@41, name@-PT10M.';
  };
  const refusal = problem || failure?.message;
  const placeholder = session.value?.admin ? 'Find or create a database' : 'Find a database';
  return (
    <Picker label="Database" placeholder={placeholder} typed={typed} onType={setTyped} options={options}>
      {refusal ? (
        <p class="form-error" role="alert">
          {refusal}
        </p>
      ) : (
        <p class="note">{note()}</p>
      )}
    </Picker>
  );
};

export const openChooser = () => {
  if (!dialogOpen()) openDialog('Databases', <Chooser />, 'palette chooser');
};

export const ChooserButton = () => (
  <button
    type="button"
    class={`btn database ${trouble.value ? 'bad' : isPast(database.value) ? 'warn' : ''}`}
    aria-label={`Database: ${database.value}`}
    title={`Database: ${database.value}`}
    aria-haspopup="dialog"
    onClick={openChooser}
  >
    <Icon name={isPast(database.value) ? 'history' : 'database'} />
    <span>{database.value}</span>
    <Icon name="down" />
  </button>
);
