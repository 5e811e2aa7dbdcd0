// The cluster's problems, as the server lists them.
import { ManualLink } from '../app/manual';
import { clock, day, sentence } from '../ui/text';
import type { ClusterState } from './source';

export const Problems = ({ state }: { state: ClusterState }) =>
  state.problems.length === 0 ? null : (
    <ul class="problems" aria-label="Problems">
      {state.problems.map(({ id, critical, since, cause, remedy }, i) => (
        <li key={i} class={critical ? 'critical' : ''}>
          <div>
            <b>{critical ? 'Critical' : 'Warning'}</b> · {id === undefined ? 'cluster' : `member ${id}`}
            <small>since {day(since) === day(state.at) ? clock(since, true) : day(since)}</small>
          </div>
          <div>
            {sentence(cause)}
            <small>
              {sentence(remedy)} <ManualLink page="operate/health.html#problems">Read more</ManualLink>
            </small>
          </div>
        </li>
      ))}
    </ul>
  );
