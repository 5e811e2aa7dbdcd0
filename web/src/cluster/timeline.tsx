// Timeline of leaders and events.
import { useState } from 'preact/hooks';
import { Button } from '../ui/controls';
import { capital, clock, day, sentence } from '../ui/text';
import { absences, reigns, type Span } from './history';
import type { ClusterState } from './source';

const shortest = 60_000; // ms that the lanes show
const longest = 86_400_000;
const firstEvents = 6;
const kinds: Record<string, string> = {
  election: 'Election',
  no_leader: 'Outage',
  snapshot: 'Snapshot',
  away: 'Away',
  quarantine: 'Crash',
  crashed: 'Crash',
  problem: 'Problem',
  resolved: 'Resolved',
};

const Events = ({ state }: { state: ClusterState }) => {
  const [all, setAll] = useState(false);
  const shown = state.events.slice(all ? 0 : -firstEvents).reverse();
  return (
    <>
      <ol class="events">
        {shown.map((event) => (
          <li key={`${event.at}${event.summary}`}>
            <time title={new Date(event.at).toISOString()}>
              {day(event.at) === day(state.at) ? clock(event.at) : day(event.at)}
            </time>
            <div>
              <b>{capital(event.summary)}</b>
              <small>{sentence(event.detail)}</small>
            </div>
            <span class="kind">{kinds[event.kind] ?? 'Member'}</span>
          </li>
        ))}
      </ol>
      {state.events.length > firstEvents && (
        <Button class="quiet" aria-expanded={all} onClick={() => setAll(!all)}>
          {all ? 'Show the latest only' : `Show all ${state.events.length} events`}
        </Button>
      )}
    </>
  );
};

export const Timeline = ({ state }: { state: ClusterState }) => {
  const now = state.at;
  const from = Math.max(now - longest, Math.min(state.events[0]?.at ?? now, now - shortest));
  const x = (at: number) => `${(Math.max(0, at - from) / (now - from)) * 100}%`;
  const width = (span: Span) => `${Math.max(0.6, ((span.to - Math.max(from, span.from)) / (now - from)) * 100)}%`;
  const seen = (spans: Span[], id: number) => spans.filter((span) => span.id === id && span.to >= from);
  return (
    <section aria-labelledby="events">
      <h2 id="events">Who led, and what happened</h2>
      <div class="lanes" aria-hidden="true">
        {state.members.map((member) => (
          <div class="lane" key={member.id}>
            <span>Member {member.id}</span>
            <svg>
              <line class="life" x1="0" x2="100%" y1="50%" y2="50%" />
              {seen(absences(state), member.id).map((s) => (
                <line key={s.from} class="gone" x1={x(s.from)} x2={x(s.to)} y1="50%" y2="50%" />
              ))}
              {seen(reigns(state), member.id).map((s) => (
                <rect
                  key={s.from}
                  class={`reign ${state.leader === member.id && s.to === now ? 'now' : ''}`}
                  x={x(s.from)}
                  width={width(s)}
                  y="8"
                  height="8"
                  rx="4"
                />
              ))}
              {state.events
                .filter((e) => e.id === member.id && e.kind !== 'election' && e.at > from)
                .map((e) => (
                  <circle key={`${e.at}${e.summary}`} class="mark" cx={x(e.at)} cy="50%" r="4" />
                ))}
            </svg>
          </div>
        ))}
        <div class="lane hours">
          <span />
          <div>
            {[0, 0.25, 0.5, 0.75].map((part) => (
              <span key={part}>{clock(from + part * (now - from), now - from < 5 * shortest)}</span>
            ))}
            <span>now</span>
          </div>
        </div>
      </div>
      <Events state={state} />
    </section>
  );
};
