// The members, each with its distance to the commit position on a logarithmic scale: ten entries and a hundred
// thousand can both be seen.
import { session } from '../app/session';
import { IconButton } from '../ui/controls';
import { openMenu } from '../ui/overlay';
import { clock, day, number } from '../ui/text';
import { promote, remove, transfer } from './dialogs';
import { alive, roleOf } from './facts';
import { Sign } from './sign';
import type { ClusterState, Member } from './source';

const place = (entries: number) => 96 - (Math.min(5, Math.log10(entries + 1)) / 5) * 90;
const ticks = [0, 10, 100, 1000, 10_000, 100_000];

const Track = ({ member, entries, leads }: { member: Member; entries: number | null; leads: boolean }) => {
  const x = place(entries ?? 0);
  return (
    <svg class={`track ${alive(member) ? '' : 'away'}`} aria-hidden="true">
      {ticks.map((tick) => {
        const at = `${place(tick ? tick - 1 : 0)}%`;
        return <line key={tick} class={tick ? 'tick' : 'tick commit'} x1={at} x2={at} y1="0" y2="100%" />;
      })}
      {entries !== null && (
        <>
          <line class="run" x1="0" x2={`${x}%`} y1="50%" y2="50%" />
          {entries > 0 && <line class="gap" x1={`${x}%`} x2={`${place(0)}%`} y1="50%" y2="50%" />}
          <circle class={leads ? 'head leads' : 'head'} cx={`${x}%`} cy="50%" r="5" />
        </>
      )}
    </svg>
  );
};

const lagText = (member: Member, entries: number | null) => {
  if (entries === null) return member.applied === undefined ? 'not heard yet' : 'no leader';
  if (entries > 0) return `${number(entries)} behind`;
  return alive(member) ? 'level' : 'when last seen';
};

const actions = (event: Event, state: ClusterState, member: Member) => {
  const waits = state.leader === null ? 'Changes need a leader' : undefined;
  openMenu(event, [
    member.voter &&
      state.leader !== member.id && {
        text: 'Make it the leader…',
        disabled: waits ?? (alive(member) ? undefined : 'It is away'),
        run: () => transfer(member),
      },
    !member.voter && !member.promoting && { text: 'Give it a vote…', disabled: waits, run: () => promote(member) },
    {
      text: 'Remove it from the cluster…',
      bad: true,
      disabled: waits ?? (state.members.length === 1 ? 'It is the only member' : undefined),
      run: () => remove(member),
    },
  ]);
};

const Latency = ({ name, ms }: { name: string; ms?: number }) =>
  ms === undefined ? null : (
    <small>
      {name} {ms < 10 ? ms.toFixed(1) : number(Math.round(ms))} ms
    </small>
  );

const Row = ({ state, member }: { state: ClusterState; member: Member }) => {
  const leads = state.leader === member.id;
  const entries = member.lag ?? null;
  const role = roleOf(state, member);
  return (
    <li class={`member ${alive(member) ? '' : 'away'}`}>
      <Sign member={member} leads={leads} />
      <div class="who">
        <b>Member {member.id}</b>
        {member.id === state.here && <span class="tag">this page</span>}
        <small>
          {member.ip}:{member.boltPort}
          <span class="narrow"> · {role.toLowerCase()}</span>
        </small>
        {member.zone && <small>zone {member.zone}</small>}
        {member.version && <small>version {member.version}</small>}
      </div>
      <div class="role">
        {role}
        {member.health !== 'up' && member.since && (
          <small>since {day(member.since) === day(state.at) ? clock(member.since, true) : day(member.since)}</small>
        )}
        <Latency name="round trip" ms={member.roundTripMs} />
        <Latency name="fsync" ms={member.fsyncMs} />
      </div>
      <Track member={member} entries={entries} leads={leads} />
      <div class="lag">
        <span>{member.applied === undefined ? '–' : number(member.applied)}</span>
        <small>{lagText(member, entries)}</small>
      </div>
      {session.value?.admin ? (
        <IconButton
          icon="more"
          class="quiet"
          label={`Actions for member ${member.id}`}
          aria-haspopup="menu"
          onClick={(event) => actions(event, state, member)}
        />
      ) : (
        <span />
      )}
    </li>
  );
};

export const Members = ({ state }: { state: ClusterState }) => (
  <section aria-labelledby="members">
    <div class="section-head">
      <h2 id="members">
        Members<small>and how many log entries each is behind</small>
      </h2>
      <div class="scale" aria-hidden="true">
        {['100,000', '10,000', '1,000', '100', '10', 'committed'].map((text) => (
          <span key={text}>{text}</span>
        ))}
      </div>
    </div>
    <ul class="members">
      {state.members.map((member) => (
        <Row key={member.id} state={state} member={member} />
      ))}
    </ul>
  </section>
);
