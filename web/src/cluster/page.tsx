// The cluster page: a one-sentence status, problems, each member's progress and load, events, and running work.
import { session } from '../app/session';
import { Button } from '../ui/controls';
import { duration, number } from '../ui/text';
import { BackgroundWork } from './background';
import { Charts } from './charts';
import { addMember, help } from './dialogs';
import { factsOf, verdictOf } from './facts';
import { lastPause, leaderlessSince } from './history';
import { Members } from './members';
import { Problems } from './problems';
import { RunningNow } from './running';
import type { ClusterState } from './source';
import { cluster, lost } from './state';
import { Timeline } from './timeline';

const Fact = ({ name, value }: { name: string; value: string }) => (
  <div>
    <dt>{name}</dt>
    <dd>{value}</dd>
  </div>
);

const Facts = ({ state }: { state: ClusterState }) => {
  const facts = factsOf(state.members);
  const pause = lastPause(state);
  const since = leaderlessSince(state);
  return (
    <dl class="facts">
      <Fact name="Voters up" value={`${facts.up} of ${facts.voters}`} />
      {facts.spare < 0 ? (
        <Fact name="Needed for writes" value={`${-facts.spare} more`} />
      ) : (
        <Fact name="Can still lose" value={facts.spare === 0 ? 'none' : String(facts.spare)} />
      )}
      <Fact name="Term" value={number(state.term)} />
      <Fact name="Log committed to" value={number(state.commit)} />
      {state.leader === null ? (
        <Fact name="Without a leader for" value={since ? duration(state.at - since) : '–'} />
      ) : (
        <Fact name="Last write pause" value={pause === undefined ? 'none' : duration(pause)} />
      )}
    </dl>
  );
};

export const ClusterPage = () => {
  const state = cluster.value;
  const admin = session.value?.admin ?? false;
  if (!state)
    return (
      <main class="page" id="main">
        <h1>{lost.value || 'Asking the members'}</h1>
      </main>
    );
  const verdict = lost.value
    ? {
        tone: 'bad' as const,
        title: lost.value,
        text: 'Graft Browser goes on asking. What you see below is the last answer.',
      }
    : verdictOf(state);
  const away = factsOf(state.members).away[0];
  return (
    <main class="page cluster" id="main" tabIndex={0}>
      <header class={`verdict ${verdict.tone}`}>
        <div>
          <h1>{verdict.title}</h1>
          <p>{verdict.text}</p>
        </div>
        {away && !lost.value && (
          <Button class={verdict.tone === 'bad' ? 'primary' : ''} onClick={() => help(away, admin)}>
            {verdict.tone === 'bad' ? 'How to bring a member back' : `What to do about member ${away.id}`}
          </Button>
        )}
        {!away && admin && state.leader !== null && (
          <Button icon="plus" onClick={addMember}>
            Add a member
          </Button>
        )}
      </header>
      <Problems state={state} />
      <Facts state={state} />
      <Members state={state} />
      {admin && <Charts state={state} />}
      <div class="two">
        <Timeline state={state} />
        <RunningNow />
      </div>
      <BackgroundWork leader={state.leader} admin={admin} />
    </main>
  );
};
