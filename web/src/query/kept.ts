// The results of earlier runs, newest first. They live in the page's memory only.
import { userSignal } from '../app/session';
import { isCommand } from '../cypher/script';
import { isSecret } from '../cypher/secrets';
import type { Run } from './result';

const mostRuns = 20;
const mostRows = 1_000_000; // the limit for all runs together; the newest run is always kept

export const kept = userSignal<Run[]>([]);

// `run` replaces its own earlier state, in which fewer statements were done.
export const keep = (run: Run): void => {
  if (run.results.every(isCommand) || run.results.some(({ text }) => isSecret(text))) return;
  let rows = 0;
  kept.value = [run, ...kept.value.filter(({ id }) => id !== run.id)].slice(0, mostRuns).filter(({ results }, i) => {
    for (const result of results) rows += result.rows.length;
    return i === 0 || rows <= mostRows;
  });
};
