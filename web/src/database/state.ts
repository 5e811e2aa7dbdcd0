// The database that the page works in, and whether it can be used.
import { batch } from '@preact/signals';
import { isGranted, readRights } from '../app/rights';
import { onSignOut, userSignal } from '../app/session';
import { load, store } from '../app/storage';
import { system, type Connections } from '../bolt/connections';
import { readFailure, type Failure } from '../bolt/errors';
import { forgetNames, refreshNames } from '../schema/names';
import { toast } from '../ui/overlay';
import { isPast, presentOf, snapshotOf } from './name';

export const database = userSignal(system);
// Why the database is unusable: stopped, dropped, forbidden, or at a moment outside the history.
export const trouble = userSignal<Failure | null>(null);

let open: Connections | undefined;
let choices = 0; // numbers the user's selections, so that a slow answer does not override a later selection

onSignOut(() => {
  open = undefined;
  choices++;
  forgetNames(system);
});

const isUnavailable = (failure: Failure) => /DatabaseUnavailable/.test(failure.code);
const isAboutDatabase = (failure: Failure) => /Database|Forbidden|ArgumentError/.test(failure.code);

// Resolves an alias to the database's name, and a time to a commit. Otherwise "ten minutes ago" would mean a different
// state for each statement. A snapshot keeps its name, because a snapshot outlives its commit's record in the history.
export const resolve = async (connections: Connections, name: string): Promise<string> => {
  if (name.toLowerCase() === system) return system;
  const snapshot = snapshotOf(name);
  const question = isPast(name) && !snapshot ? 'CALL db.history.window() YIELD lastTxId RETURN lastTxId' : 'RETURN 1';
  const { rows, summary } = await connections.answer(name, question);
  return `${presentOf(summary.database.name ?? name)}${isPast(name) ? `@${snapshot ?? rows[0].lastTxId}` : ''}`;
};

// Updates `trouble` with the reason why the database refuses statements, or clears it if the database works again.
export const checkDatabase = async () => {
  const name = database.peek();
  if (!open) return;
  const failure = await resolve(open, name).then(() => null, readFailure);
  if (name !== database.peek() || (failure && !isAboutDatabase(failure))) return;
  const recovered = trouble.peek() && !failure;
  trouble.value = failure;
  if (failure) forgetNames(name);
  if (recovered) await refreshNames(open, name).catch(() => {});
};

export const refreshDatabase = async () => {
  const name = database.peek();
  if (open) void readRights(open).catch(() => {});
  if (!open || name === system) return;
  await (trouble.peek() ? checkDatabase() : refreshNames(open, name).catch(checkDatabase));
};

const enter = (connections: Connections, name: string, failure: Failure | null) => {
  open = connections;
  batch(() => {
    if (name !== database.peek() || failure) forgetNames(name);
    database.value = name;
    trouble.value = failure;
  });
  if (!failure) void refreshDatabase();
};

// The user may select a stopped database in order to start it. Any other refusal is thrown.
const probe = (connections: Connections, name: string): Promise<[string, Failure | null]> =>
  resolve(connections, name).then(
    (resolved) => [resolved, null],
    (error) => {
      if (!isUnavailable(readFailure(error))) throw error;
      return [name, readFailure(error)];
    },
  );

const keyFor = (connections: Connections) => `database.${connections.user}`;

// Returns the resolved name. The browser remembers the name without its moment, which would soon leave the history.
export const chooseDatabase = async (connections: Connections, wanted: string): Promise<string> => {
  const choice = ++choices;
  const [name, failure] = await probe(connections, wanted);
  if (choice === choices) {
    enter(connections, name, failure);
    store(keyFor(connections), presentOf(name));
  }
  return name;
};

// The home database comes first, and other composite databases come last.
const readChoices = (connections: Connections) =>
  connections.ask(
    system,
    "SHOW DATABASES YIELD name, type, home WHERE type <> 'system' " +
      "RETURN name, type ORDER BY home DESC, type = 'composite', name",
  );

// Falls back to another database if the user's home database is dropped or forbidden.
export const homeDatabase = async (connections: Connections): Promise<string> =>
  String((await readChoices(connections))[0]?.name ?? system);

// Every user has access to the default home database, but may be allowed to read only another one.
const startingDatabase = async (connections: Connections): Promise<string> => {
  await readRights(connections).catch(() => {});
  const all = await readChoices(connections);
  const readable = all.find(({ name, type }) => type === 'composite' || isGranted('read', String(name)));
  return String((readable ?? all[0])?.name ?? system);
};

export const openFirstDatabase = async (connections: Connections) => {
  const remembered = String(load(keyFor(connections), ''));
  const found = remembered && (await probe(connections, remembered).catch(() => null));
  if (found) return enter(connections, ...found);
  const home = await startingDatabase(connections);
  const [name, failure] = await probe(connections, home).catch((error) => [home, readFailure(error)] as const);
  enter(connections, name, failure);
  if (!remembered || remembered === name) return;
  store(keyFor(connections), '');
  toast(`“${remembered}” is gone, or not open to you. You are in “${name}”.`);
};
