// Where the cluster's state comes from: db.bolt.listRaftHealth() and listRaftEvents() of the member that this page
// talks to. All times are the servers', in ms since 1970.
import { system, type Connections, type Parameters } from '../bolt/connections';
import { within } from '../bolt/link';
import { aboutMembers } from '../ui/text';

// failed: it answers, but serves no more.
export type Health = 'up' | 'lagging' | 'filling' | 'healing' | 'failed' | 'away' | 'fenced';
export interface Member {
  id: number;
  ip: string;
  boltPort: number;
  raftPort: number;
  advertised?: string; // where browsers reach it
  voter: boolean;
  promoting?: boolean; // it gets a vote when it has caught up
  health: Health;
  since?: number; // of this health
  reason?: string;
  applied?: number; // not known before it has been heard
  lag?: number;
  zone?: string;
  version?: string;
  roundTripMs?: number; // from the member that this page talks to
  fsyncMs?: number;
}
export interface ClusterEvent {
  at: number;
  kind: string;
  id: number;
  ms?: number; // of an election: how long writes paused
  summary: string;
  detail: string;
}
export interface Problem {
  kind: string;
  id?: number; // of the member; none for a problem of the whole cluster
  critical: boolean;
  stopsWrites: boolean;
  since: number;
  cause: string;
  remedy: string;
}
export interface ClusterState {
  at: number;
  here: number; // the member that this page talks to
  leader: number | null;
  term: number;
  commit: number;
  members: Member[]; // by id
  events: ClusterEvent[]; // oldest first
  problems: Problem[]; // the most severe first
}

const patience = { home: 5000, others: 1500 }; // ms for an answer

export const time = (value: unknown) => Date.parse(String(value));
const optional = (value: unknown) => (value === null || value === undefined ? undefined : Number(value));

const memberOf = (row: Parameters): Member => ({
  id: Number(row.node_id),
  ip: String(row.ip),
  boltPort: Number(row.bolt_port),
  raftPort: Number(row.bolt_raft_port),
  advertised: typeof row.advertised_address === 'string' ? row.advertised_address : undefined,
  voter: row.role !== 'learner',
  health: row.health as Health,
  since: time(row.since),
  reason: aboutMembers(row.reason),
  applied: optional(row.applied),
  lag: optional(row.lag),
  zone: typeof row.zone === 'string' ? row.zone : undefined,
  version: typeof row.version === 'string' ? row.version : undefined,
  roundTripMs: optional(row.round_trip_ms),
  fsyncMs: optional(row.fsync_ms),
});

const eventOf = (row: Parameters): ClusterEvent => ({
  at: time(row.time),
  kind: String(row.event),
  id: Number(row.node_id),
  ms: optional(row.duration_ms),
  summary: aboutMembers(row.summary),
  detail: aboutMembers(row.detail),
});

// Every row repeats the problems of the whole cluster.
const problemsOf = (health: Parameters[]): Problem[] =>
  health
    .flatMap((row) => (row.problems as Parameters[]).filter((problem) => problem.node_id !== null || row.is_self))
    .map((problem) => ({
      kind: String(problem.kind),
      id: optional(problem.node_id),
      critical: problem.severity === 'critical',
      stopsWrites: Boolean(problem.stops_writes),
      since: time(problem.since),
      cause: aboutMembers(problem.cause),
      remedy: String(problem.remedy),
    }))
    .sort((a, b) => Number(b.stopsWrites) - Number(a.stopsWrites) || Number(b.critical) - Number(a.critical));

const stateOf = (health: Parameters[], events: Parameters[]): ClusterState => {
  const self = health.find((row) => row.is_self);
  if (!self) throw new Error('This server has been removed from the cluster. Open Graft Browser on a member.');
  const members = health.map(memberOf);
  return {
    at: time(self.last_seen),
    here: Number(self.node_id),
    leader: optional(health.find((row) => row.role === 'leader')?.node_id ?? null) ?? null,
    term: Number(self.term),
    commit: Math.max(...members.map((member) => (member.applied ?? 0) + (member.lag ?? 0))),
    members,
    events: events.map(eventOf),
    problems: problemsOf(health),
  };
};

export const readFormat = async (connections: Connections): Promise<number> => {
  const [row] = await connections.ask(system, 'CALL db.bolt.getRaftStatus()');
  return JSON.parse(String(row.status)).format;
};

export const addressOf = ({ ip, boltPort, advertised }: Member) =>
  advertised ?? `${ip.includes(':') ? `[${ip}]` : ip}:${boltPort}`;

const ask = async (connections: Connections, address: string): Promise<ClusterState> => {
  const call = (procedure: string) => connections.ask(system, `CALL db.bolt.${procedure}()`, {}, address);
  const state = stateOf(await call('listRaftHealth'), await call('listRaftEvents'));
  const learners = state.members.filter(({ voter }) => !voter);
  const nodes = learners.length ? await call('listRaftNodes') : [];
  for (const member of learners)
    member.promoting = nodes.some((row) => Number(row.node_id) === member.id && !row.is_learner);
  return state;
};

// Asks the home member. Another one becomes the home if it does not answer, or has been without a leader since the
// last poll while that one has a leader. Leaving a silent member ends its statements. Rejects when no member answers.
export const readCluster = async (connections: Connections, before: ClusterState | null): Promise<ClusterState> => {
  const home = within(patience.home, ask(connections, connections.home));
  const own = await home.catch(() => null);
  if (!before || (own && (own.leader !== null || before.leader !== null))) return home;
  const others = before.members.filter((member) => member.id !== before.here).map(addressOf);
  const better = await Promise.any(
    others.map(async (address) => {
      const state = await within(patience.others, ask(connections, address));
      if (own && state.leader === null) throw new Error('No leader there either');
      return { address, state };
    }),
  ).catch(() => null);
  if (!better) return home;
  if (!own) connections.giveUp(connections.home);
  connections.moveTo(better.address);
  return better.state;
};
