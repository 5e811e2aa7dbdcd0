// The cluster's state in numbers and as a sentence.
import { duration, list, number, plural, sentence } from '../ui/text';
import type { ClusterState, Member } from './source';

export const alive = (member: Member) => member.health !== 'away' && member.health !== 'failed';

export interface Facts {
  voters: number;
  up: number;
  majority: number;
  spare: number;
  away: Member[];
}

export const factsOf = (members: Member[]): Facts => {
  const voters = members.filter((member) => member.voter);
  const up = voters.filter(alive).length;
  const majority = Math.floor(voters.length / 2) + 1;
  return {
    voters: voters.length,
    up,
    majority,
    spare: up - majority,
    away: members.filter((member) => !alive(member)),
  };
};

export const roleOf = (state: ClusterState, member: Member): string => {
  if (member.health === 'failed') return 'Failed';
  if (member.health === 'fenced') return 'Fenced';
  if (!alive(member)) return 'Away';
  if (state.leader === member.id) return 'Leader';
  if (member.health === 'filling') return 'Being filled';
  if (member.health === 'healing') return 'Healing';
  if (member.health === 'lagging') return 'Lagging';
  if (member.promoting) return 'Becoming a voter';
  return member.voter ? 'Follower' : 'Learner';
};

export interface Verdict {
  tone: 'ok' | 'warn' | 'bad';
  title: string;
  text: string;
}

const nodes = (members: Member[], last = 'and') =>
  `member ${list(
    members.map((member) => member.id),
    last === 'or' ? 'or member' : 'and',
  )}`;
const some = ['none', 'one', 'two', 'three', 'four', 'five', 'six', 'seven'];
const word = (count: number) => some[count] ?? number(count);

const withoutLeader = (state: ClusterState, facts: Facts): Verdict => {
  const awayVoters = facts.away.filter((member) => member.voter);
  if (facts.spare >= 0) {
    return {
      tone: 'warn',
      title: 'A leader is being elected',
      text: 'Reads go on. Writes wait for a moment and then continue.',
    };
  }
  const needed = -facts.spare;
  const ids = list(awayVoters.map(({ id }) => id));
  const returned =
    needed === 1
      ? `${nodes(awayVoters, 'or')} is`
      : `${needed < awayVoters.length ? `${word(needed)} of the ` : ''}members ${ids} are`;
  return {
    tone: 'bad',
    title: `Writes fail: ${word(awayVoters.length)} of ${word(facts.voters)} voters are away`,
    text:
      `Reads go on from member ${state.here}. Writes work again as soon as ${returned} back; ` +
      'nothing that was acknowledged is lost.',
  };
};

const spareText = (facts: Facts): string => {
  if (facts.spare === 1) return 'Any one voter may fail and writes go on.';
  if (facts.spare > 1) return `Any ${word(facts.spare)} voters may fail and writes go on.`;
  return `No voter may fail: add ${facts.voters === 2 ? 'a third' : 'one more'}.`;
};

const lasted = (state: ClusterState, member: Member) => duration(Math.max(1000, state.at - (member.since ?? state.at)));

// The lack of a leader has a verdict of its own.
const refusalOf = (state: ClusterState) =>
  state.problems.find((problem) => problem.stopsWrites && problem.kind !== 'no_leader');
const toneOf = (state: ClusterState) => (state.problems.some((problem) => problem.critical) ? 'bad' : 'warn');

export const verdictOf = (state: ClusterState): Verdict => {
  const facts = factsOf(state.members);
  const refusal = refusalOf(state);
  if (refusal) return { tone: 'bad', title: 'Writes are refused', text: sentence(refusal.cause) };
  if (state.leader === null || facts.spare < 0) return withoutLeader(state, facts);
  const [first, ...more] = facts.away;
  if (first) {
    if (first.health === 'failed') {
      const text = `${sentence(first.reason)} Reads and writes go on at the others.`;
      return { tone: 'warn', title: `Member ${first.id} has stopped serving`, text };
    }
    return {
      tone: 'warn',
      title: more.length
        ? `Members ${list(facts.away.map((member) => member.id))} are away`
        : `Member ${first.id} has been away for ${lasted(state, first)}`,
      text:
        facts.spare > 0
          ? 'Reads and writes go on.'
          : 'Reads and writes go on. If another voter is lost, writes will fail until one returns.',
    };
  }
  const slow = state.members.find((member) => member.health === 'lagging');
  if (slow) {
    return {
      tone: 'warn',
      title: `Member ${slow.id} has been lagging for ${lasted(state, slow)}`,
      text: `${sentence(slow.reason)} Writes go on, but reads there see older data. Look at its disk and its load.`,
    };
  }
  if (state.problems.length) {
    const title = `Writes work, but the cluster has ${plural(state.problems.length, 'problem')}`;
    return { tone: toneOf(state), title, text: `Member ${state.leader} leads.` };
  }
  const busy = state.members.find((member) => member.health === 'filling' || member.health === 'healing');
  if (busy) {
    const what = busy.health === 'filling' ? 'is being filled' : 'is healing: the leader fills it anew';
    return { tone: 'ok', title: `Member ${busy.id} ${what}`, text: 'Reads and writes go on. Nothing is to do.' };
  }
  if (state.members.length === 1) {
    return {
      tone: 'ok',
      title: 'This server works alone',
      text: 'If it fails, nobody reads or writes until it is back. With two more members, any one may fail.',
    };
  }
  return {
    tone: 'ok',
    title: `All ${word(state.members.length)} members are well`,
    text: `Member ${state.leader} leads. ${spareText(facts)}`,
  };
};

// The text of the status bar at the bottom of every page.
export const shortVerdict = (state: ClusterState): { tone: Verdict['tone']; text: string } => {
  const facts = factsOf(state.members);
  if (refusalOf(state)) return { tone: 'bad', text: 'Writes are refused' };
  if (state.leader === null)
    return { tone: 'bad', text: facts.spare < 0 ? 'No quorum, writes fail' : 'No leader, writes wait' };
  if (facts.away.length)
    return {
      tone: 'warn',
      text: facts.away.length === 1 ? `Member ${facts.away[0].id} is away` : `${facts.away.length} members are away`,
    };
  const slow = state.members.find((member) => member.health === 'lagging');
  if (slow) return { tone: 'warn', text: `Member ${slow.id} lags` };
  if (state.problems.length)
    return { tone: toneOf(state), text: `Member ${state.leader} leads; ${plural(state.problems.length, 'problem')}` };
  return { tone: 'ok', text: `Member ${state.leader} leads` };
};
