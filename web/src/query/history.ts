// Statements that were run and statements that were saved, in this browser. Each user has lists of their own.
import { effect } from '@preact/signals';
import { session, userSignal } from '../app/session';
import { discard, load, onStoredElsewhere, store } from '../app/storage';
import { isSecret, mayQuoteSecret, withoutPasswords } from '../cypher/secrets';
import { parametersOf } from '../cypher/tokens';

export interface Entry {
  text: string;
  at: number;
  ms?: number;
  failed?: boolean;
  isDraft?: boolean; // it was typed, but not run
}
export interface Saved {
  title: string;
  text: string;
}

const most = 200;
export const history = userSignal<Entry[]>([]);
export const saved = userSignal<Saved[]>([]);

const keyOf = (list: string) => `${list}.${session.peek()?.user}`;

// Every change begins with this, because another tab may have changed the lists.
const reload = () => {
  if (!session.peek()) return;
  history.value = load(keyOf('history'), history.peek());
  saved.value = load(keyOf('saved'), saved.peek());
};
onStoredElsewhere(reload);

effect(() => {
  if (!session.value) return;
  // Lists without a user may still be in the browser. The saved statements go to whoever signs in first.
  const stored = load<Saved[]>(keyOf('saved'), load('saved', []));
  saved.value = stored.map(({ title, text }) => ({ title: withoutPasswords(title), text: withoutPasswords(text) }));
  if (store(keyOf('saved'), saved.peek())) discard('saved');
  discard('history');
  reload();
});

// Whether `text` is a command that may have set one of the statement's parameters.
const setsParameterOf = (statement: string, text: string): boolean =>
  /^\s*:params?\b/m.test(text) && parametersOf(statement).some((name) => text.includes(name));

// Returns whether the entry is stored.
export const remember = (entry: Entry): boolean => {
  reload();
  const hasSecret = isSecret(entry.text);
  history.value = hasSecret
    ? history.peek().filter((old) => !setsParameterOf(entry.text, old.text))
    : [entry, ...history.peek().filter((old) => old.text !== entry.text)].slice(0, most);
  return store(keyOf('history'), history.peek()) && !hasSecret;
};

// Replaces no other query: a title that is taken gets a number. Returns the title, or throws if nothing was saved.
export const save = ({ title: wanted, text }: Saved): string => {
  if (mayQuoteSecret(text) || mayQuoteSecret(wanted))
    throw new Error(
      'This query may hold a password, which is never stored. Replace its strings with parameters such as $password, ' +
        'and remove its comments.',
    );
  reload();
  let title = wanted;
  for (let n = 2; saved.value.some((old) => old.title === title && old.text !== text); n++) title = `${wanted} (${n})`;
  const all = [{ title, text }, ...saved.value.filter((old) => old.title !== title)];
  if (!store(keyOf('saved'), all))
    throw new Error(
      'The browser’s storage is full or switched off. Clear the list Recent, or copy the query to a file.',
    );
  saved.value = all;
  return title;
};

export const forget = ({ title, text }: Saved): void => {
  reload();
  saved.value = saved.value.filter((old) => old.title !== title || old.text !== text);
  store(keyOf('saved'), saved.value);
};

export const clearHistory = (): void => {
  history.value = [];
  store(keyOf('history'), []);
};
