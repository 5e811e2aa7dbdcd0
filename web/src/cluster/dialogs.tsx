// Cluster changes. Each dialog shows the members before and after, the effect on clients, and the statement to run.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { connections } from '../app/session';
import { system } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import { Action, Points, type Point } from '../ui/action';
import { Button } from '../ui/controls';
import { closeDialog, openDialog } from '../ui/overlay';
import { aboutMembers, plural } from '../ui/text';
import { alive, factsOf } from './facts';
import { Sign } from './sign';
import { cluster } from './state';
import type { ClusterState, Member } from './source';

interface Change {
  title: string;
  act: string; // the button: a verb with its object
  call: string; // empty while the input is incomplete
  after: ClusterState;
  points: Point[];
  danger?: boolean;
  done: string;
  children?: ComponentChildren;
}

const Side = ({ name, state }: { name: string; state: ClusterState }) => (
  <div>
    <small>{name}</small>
    <div class="signs">
      {state.members.map((m) => (
        <span key={m.id}>
          <Sign member={m} leads={state.leader === m.id} />
          {m.id}
        </span>
      ))}
    </div>
  </div>
);

const Confirmation = ({ title, act, call, after, points, danger, done, children }: Change) => {
  const run = async () => {
    await connections()
      .write(system, call)
      .catch((error) => {
        throw new Error(aboutMembers(readFailure(error).message));
      });
    return done;
  };
  return (
    <Action title={title} act={act} danger={danger} statements={call ? [call] : []} run={run}>
      {children}
      <div class="before-after">
        <Side name="Now" state={cluster.value!} />
        <span class="arrow" aria-hidden="true">
          →
        </span>
        <Side name="Then" state={after} />
      </div>
      <Points>{points}</Points>
    </Action>
  );
};

const open = (change: Change) => openDialog(change.title, <Confirmation {...change} />);

// What a cluster of this size can lose, whoever is away at the moment.
const voterText = (members: Member[]) => {
  const { voters, majority } = factsOf(members);
  return { voters, spare: voters - majority, majority, even: voters % 2 === 0 };
};

export const transfer = (to: Member) => {
  const now = cluster.value!;
  open({
    title: `Make member ${to.id} the leader?`,
    act: `Make member ${to.id} the leader`,
    call: `CALL db.bolt.transferRaftLeader(${to.id})`,
    after: { ...now, leader: to.id },
    done: `Member ${to.id} takes the lead`,
    points: [
      'Writes pause for some milliseconds. Reads do not notice.',
      `Write transactions that are open on member ${now.leader} fail and can be retried; ` +
        'official drivers do it by themselves.',
      `Member ${now.leader} stays a member and keeps its vote.`,
    ],
  });
};

const withVote = (members: Member[], id: number) => members.map((m) => (m.id === id ? { ...m, voter: true } : m));

export const promote = (member: Member) => {
  const now = cluster.value!;
  const members = withVote(now.members, member.id);
  const { voters, spare, majority, even } = voterText(members);
  open({
    title: `Give member ${member.id} a vote?`,
    act: `Give member ${member.id} a vote`,
    after: { ...now, members },
    done: `Member ${member.id} gets a vote when it has caught up`,
    call: `CALL db.bolt.addRaftNode(${member.id}, '${member.ip}', ${member.boltPort}, ${member.raftPort})`,
    points: [
      `${voters} voters: a write waits for ${majority} of them.`,
      even
        ? { warn: `${voters} voters can lose ${spare}, as ${voters - 1} can. One more would make it ${spare + 1}.` }
        : `The cluster can then lose ${spare}.`,
      'It gets the vote as soon as it has caught up.',
    ],
  });
};

export const remove = (member: Member) => {
  const now = cluster.value!;
  const members = now.members.filter((m) => m.id !== member.id);
  const { voters, spare } = factsOf(members);
  const leads = now.leader === member.id;
  const heir = members.find((m) => m.voter && alive(m));
  open({
    title: `Remove member ${member.id} from the cluster?`,
    act: `Remove member ${member.id}`,
    danger: true,
    call: `CALL db.bolt.removeRaftNode(${member.id})`,
    after: { ...now, members, leader: leads ? (heir?.id ?? null) : now.leader },
    done: `Member ${member.id} was removed`,
    points: [
      leads && 'Another voter takes over the lead first. Writes pause for some milliseconds.',
      member.voter &&
        (spare > 0
          ? `The remaining ${voters} voters can lose ${spare}.`
          : {
              warn:
                voters === 1
                  ? 'One voter remains: if it fails, nothing is read or written.'
                  : `The remaining ${voters} voters need each other: if one fails, so do writes.`,
            }),
      `The id ${member.id} is never used again. To bring the machine back, empty its directory and add it ` +
        'under a new id.',
      'Its copy of the data stays on its disk.',
    ],
  });
};

interface NewMember {
  id: string;
  ip: string;
  bolt: string;
  raft: string;
  votes: boolean;
}

const AddForm = ({ first }: { first: NewMember }) => {
  const [member, set] = useState(first);
  const now = cluster.value!;
  const { voters, spare, even } = voterText([
    ...now.members,
    { id: 0, ip: '', boltPort: 0, raftPort: 0, voter: true, health: 'up' },
  ]);
  const field = (label: string, key: 'id' | 'ip' | 'bolt' | 'raft', pattern: string) => (
    <label class="field">
      {label}
      <input
        required
        pattern={pattern}
        value={member[key]}
        data-autofocus={key === 'ip' || undefined}
        onInput={(event) => set({ ...member, [key]: event.currentTarget.value.trim() })}
      />
    </label>
  );
  const part = (votes: boolean, name: string, note: string) => (
    <label class="choice">
      <input type="radio" name="part" checked={member.votes === votes} onChange={() => set({ ...member, votes })} />
      <span>
        <b>{name}</b>
        <small>{note}</small>
      </span>
    </label>
  );
  return (
    <Confirmation {...addition(member)}>
      <p>
        Start the new machine with an empty directory and this cluster’s members in its lgraph.json. Before or after
        this step, as you like.
      </p>
      <div class="form">
        {field('Id', 'id', '[0-9]+')}
        {field('Address', 'ip', "[^\\s'\\\\]+")}
        {field('Bolt port', 'bolt', '[0-9]+')}
        {field('Raft port', 'raft', '[0-9]+')}
      </div>
      <fieldset>
        <legend>Its part</legend>
        {part(false, 'Learner', 'Answers reads, has no vote. Writes never wait for it.')}
        {part(
          true,
          'Voter',
          even
            ? `${voters} voters can lose ${spare}, as ${voters - 1} can. Add two to be able to lose ${spare + 1}.`
            : `${voters} voters can lose ${spare}.`,
        )}
      </fieldset>
    </Confirmation>
  );
};

export const addMember = () => {
  const { members, events } = cluster.value!;
  const id = Math.max(...[...members, ...events].map((m) => m.id)) + 1; // that of a removed member is never used again
  const { boltPort, raftPort } = members[0];
  openDialog(
    'Add a member',
    <AddForm first={{ id: String(id), ip: '', bolt: String(boltPort), raft: String(raftPort), votes: false }} />,
  );
};

const addition = ({ id, ip, bolt, raft, votes }: NewMember): Change => {
  const now = cluster.value!;
  const member: Member = {
    id: Number(id),
    ip,
    boltPort: Number(bolt),
    raftPort: Number(raft),
    voter: votes,
    health: 'filling',
  };
  return {
    title: 'Add a member',
    act: `Add member ${id}`,
    after: { ...now, members: [...now.members, member] },
    call: ip && `CALL db.bolt.${votes ? 'addRaftNode' : 'addRaftLearnerNode'}(${id}, '${ip}', ${bolt}, ${raft})`,
    done: `Member ${id} joins`,
    points: [
      'It is filled while reads and writes go on.',
      votes && 'It gets its vote when it has caught up.',
      'Drivers learn of it with their next routing table, within seconds.',
    ],
  };
};

const Step = ({ title, text, call }: { title: string; text: string; call?: string }) => (
  <li>
    <b>{title}</b>
    <p>{text}</p>
    {call && <pre class="call">{call}</pre>}
  </li>
);

export const help = (member: Member, admin: boolean) => {
  const { spare } = factsOf(cluster.value!.members);
  openDialog(
    `Member ${member.id} is away`,
    <>
      <h2>Bring member {member.id} back</h2>
      {member.reason && (
        <p>
          Member {cluster.value!.here} reports: {member.reason}.
        </p>
      )}
      <ol class="steps">
        <Step
          title="Is the machine up?"
          text="Start the server there. It catches up by itself; nothing else is to do."
          call="lgraph_server -c /usr/local/etc/lgraph.json -d start"
        />
        <Step
          title="Does it run, but is not reached?"
          text={`Its Raft port ${member.raftPort} must be open to the other members.`}
        />
        <Step
          title="Is the machine gone for good?"
          text={
            spare < 0
              ? `Without a majority no member can be removed. Bring back at least ${plural(-spare, 'voter')}.`
              : 'Remove it and add another one under a new id.'
          }
        />
      </ol>
      <footer>
        {admin && spare >= 0 && (
          <Button class="quiet" onClick={() => remove(member)}>
            Remove member {member.id}…
          </Button>
        )}
        <Button data-autofocus onClick={closeDialog}>
          Close
        </Button>
      </footer>
    </>,
  );
};
