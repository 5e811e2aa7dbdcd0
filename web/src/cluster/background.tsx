// Work that runs without a client: the cluster's backups, and the chosen database's index builds, triggers and jobs.
import { useState } from 'preact/hooks';
import { connections } from '../app/session';
import { system, type Parameters } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import { toText } from '../bolt/values';
import { presentOf } from '../database/name';
import { database } from '../database/state';
import { usePolling } from '../ui/polling';
import { capital, duration, plural } from '../ui/text';

interface Work {
  kind: string;
  name?: unknown;
  state: string;
  error?: unknown;
}
interface Source {
  kind: string;
  question: string;
  stateOf: (row: Parameters) => string;
}

const interval = 5000; // ms
const most = 50; // of each kind; the failing ones come first

// The time by the clocks of the job's zone, without fractions of a second.
const timeOfRun = (time: unknown) => toText(time).replace(/\.\d+/, '').replace(/\[.*/, '').replace('T', ' ');

const stateOfJob = (row: Parameters) =>
  [
    row.state,
    row.rate && `every ${duration(1000 * Number(row.rate))}`,
    row.schedule && `at “${row.schedule}” in ${row.timezone}`,
    row.lastRun && `last run ${row.lastOutcome} at ${timeOfRun(row.lastRun)}`,
    row.nextRun && `next run at ${timeOfRun(row.nextRun)}`,
  ]
    .filter(Boolean)
    .join(', ');

const inDatabase: Source[] = [
  {
    kind: 'Index build',
    question: "SHOW INDEXES YIELD name, state, populationPercent, failureMessage AS error WHERE state <> 'ONLINE'",
    stateOf: (row) => `${String(row.state).toLowerCase()}, ${Math.floor(Number(row.populationPercent))}%`,
  },
  {
    kind: 'Trigger',
    question: 'CALL apoc.trigger.list() YIELD name, state, error, backlog',
    stateOf: (row) => `${row.state}${row.backlog ? `, ${plural(Number(row.backlog), 'commit')} behind` : ''}`,
  },
  {
    kind: 'Job',
    question: 'CALL apoc.periodic.list()',
    stateOf: stateOfJob,
  },
];
const backups: Source = {
  kind: 'Backups',
  question: 'CALL db.bolt.listBackupStatus()',
  stateOf: (row) => String(row.status ?? (row.error ? 'unknown' : 'no backups are scheduled')),
};

const read = async (
  name: string,
  { kind, question, stateOf }: Source,
  shown: (row: Parameters) => boolean = () => true,
): Promise<Work[]> => {
  try {
    const rows = (await connections().poll(name, question)).filter(shown);
    rows.sort((a, b) => Number(!a.error) - Number(!b.error));
    const work = rows.slice(0, most).map((row) => ({ kind, name: row.name, state: stateOf(row), error: row.error }));
    return rows.length > most ? [...work, { kind, state: `${rows.length - most} more` }] : work;
  } catch (error) {
    const { code, message } = readFailure(error);
    return /Forbidden/.test(code) ? [] : [{ kind, state: 'unknown', error: message }];
  }
};

export const BackgroundWork = ({ leader, admin }: { leader: number | null; admin: boolean }) => {
  const name = presentOf(database.value);
  const [work, setWork] = useState<Work[] | null>(null);
  const refresh = async (wanted: () => boolean) => {
    const found = admin ? await read(system, backups, (row) => Number(row.node_id) === leader) : [];
    if (name !== system) for (const source of inDatabase) found.push(...(await read(name, source)));
    if (wanted()) setWork(found);
  };
  usePolling(refresh, interval, [name, leader]);
  return (
    <section aria-labelledby="background">
      <h2 id="background">Background work</h2>
      <p class="note">
        Index builds, triggers and jobs are those of the database {name}.{' '}
        {work?.length === 0 && 'There are none that you may see.'}
      </p>
      <ul class="background-work">
        {work?.map((item, i) => (
          <li key={i}>
            <div>
              {item.kind} <b>{String(item.name ?? '')}</b>
            </div>
            <div>
              {capital(item.state)}
              {Boolean(item.error) && <small>{String(item.error)}</small>}
            </div>
          </li>
        ))}
      </ul>
    </section>
  );
};
