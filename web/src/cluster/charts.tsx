// The members' load in the last hour.
import { useMemo, useRef, useState } from 'preact/hooks';
import { connections } from '../app/session';
import { system } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import { usePolling } from '../ui/polling';
import { columnsOf, hour, merged, step, type Samples } from './activity';
import { Chart, colourOf } from './chart';
import type { ClusterState } from './source';
import { cluster } from './state';

const rounded = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 3 }).format;
const ms = (value: number) => (value < 1000 ? `${rounded(value)} ms` : `${rounded(value / 1000)} s`);
const bytes = {
  format: (value: number) => (value < 2 ** 30 ? `${rounded(value / 2 ** 20)} MiB` : `${rounded(value / 2 ** 30)} GiB`),
  steps: Array.from({ length: 56 }, (_, power) => 2 ** power),
};
const charts = [
  { column: 'statements_per_s', title: 'Statements a second', format: rounded },
  { column: 'errors_per_s', title: 'Errors a second', format: rounded },
  { column: 'mean_ms', title: 'Mean latency', format: ms },
  { column: 'p99_ms', title: 'Latency, 99th percentile', format: ms },
  { column: 'waiting_writes', title: 'Writes that wait for other writes', format: rounded },
  { column: 'waiting_for_disk', title: 'Threads that wait for the disk', format: rounded },
  { column: 'memory_bytes', title: 'Memory', ...bytes },
  { column: 'disk_free_bytes', title: 'Free disk space', ...bytes },
];
const markedEvents = ['election', 'problem', 'crashed', 'quarantine', 'failed', 'away', 'no_leader'];
const shortest = 120_000; // ms that the charts show

// Asks for the whole hour at first and when another member begins to answer, and otherwise only for new samples.
const useSamples = (): { samples: Samples; failure: string } => {
  const [samples, setSamples] = useState<Samples>(new Map());
  const [failure, setFailure] = useState('');
  const last = useRef({ at: 0, silent: [] as unknown[] });
  const refresh = async () => {
    const at = Date.now();
    const seconds = BigInt(Math.ceil(Math.min(hour, at - last.current.at + 3 * step) / 1000));
    try {
      const rows = await connections().poll(system, 'CALL db.bolt.listActivity($seconds)', { seconds });
      const silent = rows.filter((row) => row.error).map((row) => row.node_id);
      last.current = { at: last.current.silent.every((id) => silent.includes(id)) ? at : 0, silent };
      setSamples((known) => merged(known, rows, cluster.peek()?.at ?? at));
      setFailure('');
    } catch (error) {
      setFailure(readFailure(error).message);
    }
  };
  usePolling(refresh, step, []);
  return { samples, failure };
};

export const Charts = ({ state }: { state: ClusterState }) => {
  const { samples, failure } = useSamples();
  const members = state.members.map((member) => member.id);
  const columns = useMemo(() => {
    const oldest = Math.min(state.at - shortest, ...[...samples.values()].map(({ at }) => at));
    return charts.map(({ column }) => columnsOf(samples, members, column, Math.max(oldest, state.at - hour), state.at));
  }, [samples, members.join()]);
  const marks = state.events.filter((event) => markedEvents.includes(event.kind));
  return (
    <section aria-labelledby="activity">
      <div class="section-top">
        <h2 id="activity">The last hour</h2>
        {members.map((id, i) => (
          <span key={id} class="line-key" style={{ '--key': `var(--${colourOf(i)})` }}>
            Member {id}
          </span>
        ))}
        <span class="mark-key election">Election</span>
        <span class="mark-key">Problem</span>
      </div>
      {failure && <p class="note">The charts are out of date. {failure}</p>}
      <div class="charts">
        {charts.map(({ column, ...chart }, i) => (
          <Chart key={column} {...chart} members={members} columns={columns[i]} marks={marks} />
        ))}
      </div>
    </section>
  );
};
