// Statements that were run and statements that were saved, in this browser. Each user has lists of their own.
import { effect, signal } from '@preact/signals';
import { session } from '../app/session';
import { discard, load, store } from '../app/storage';
import { isSecret } from '../cypher/tokens';

export interface Entry {
  text: string;
  at: number;
  ms?: number;
  failed?: boolean;
}
export interface Saved {
  title: string;
  text: string;
}

const most = 200;
export const history = signal<Entry[]>([]);
export const saved = signal<Saved[]>([]);

const keyOf = (list: string) => `${list}.${session.peek()?.user}`;

effect(() => {
  if (!session.value) return;
  history.value = load(keyOf('history'), []);
  // Lists without a user may still be in the browser. The saved statements go to whoever signs in first.
  saved.value = load(keyOf('saved'), load('saved', []));
  store(keyOf('saved'), saved.peek());
  discard('history');
  discard('saved');
});

export const remember = (entry: Entry) => {
  if (isSecret(entry.text)) return;
  history.value = [entry, ...history.value.filter((old) => old.text !== entry.text)].slice(0, most);
  store(keyOf('history'), history.value);
};

export const save = (query: Saved) => {
  saved.value = [query, ...saved.value.filter((old) => old.title !== query.title)];
  store(keyOf('saved'), saved.value);
};
export const forget = (title: string) => {
  saved.value = saved.value.filter((old) => old.title !== title);
  store(keyOf('saved'), saved.value);
};
export const clearHistory = () => {
  history.value = [];
  store(keyOf('history'), []);
};
