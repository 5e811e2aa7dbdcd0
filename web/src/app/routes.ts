// Addresses are #/query, #/schema and so on; #/query?text=...&database=... opens a statement without running it.
import { effect, signal } from '@preact/signals';

export const pages = ['query', 'schema', 'history', 'performance', 'access', 'cluster'] as const;
export type Page = (typeof pages)[number];

const parse = (hash: string) => {
  const [path, query = ''] = hash.replace(/^#\/?/, '').split('?');
  const page = pages.find((known) => known === path) ?? 'query';
  const link = new URLSearchParams(query);
  return { page, text: link.get('text'), database: link.get('database') };
};

export const route = signal(parse(location.hash));
addEventListener('hashchange', () => {
  route.value = parse(location.hash);
});

export const go = (page: Page) => {
  if (route.value.page !== page) location.hash = `/${page}`;
};
export const linkTo = (text: string, database: string) =>
  `${location.href.split('#')[0]}#/query?${new URLSearchParams({ text, database })}`;

// Takes a link's statement out of the address.
export const forgetLink = () => {
  history.replaceState(null, '', `#/${route.peek().page}`);
  route.value = parse(location.hash);
};

effect(() => {
  document.title = `${route.value.page[0].toUpperCase()}${route.value.page.slice(1)} · Graft`;
});
