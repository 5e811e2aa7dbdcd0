// The results of earlier runs, newest first. They live in the page's memory only.
import { signal } from '@preact/signals';
import { isCommand } from '../cypher/script';
import { isSecret } from '../cypher/tokens';
import type { Run } from './run';

const mostRuns = 20;
const mostRows = 1_000_000; // the limit for all runs together; the newest run is always kept

export const kept = signal<Run[]>([]);

// `run` replaces its own earlier state, in which fewer statements were done.
export const keep = (run: Run): void => {
  if (run.results.every(isCommand) || run.results.some(({ text }) => isSecret(text))) return;
  let rows = 0;
  kept.value = [run, ...kept.value.filter(({ id }) => id !== run.id)].slice(0, mostRuns).filter(({ results }, i) => {
    for (const result of results) rows += result.rows.length;
    return i === 0 || rows <= mostRows;
  });
};
