// The server's events as time spans: periods of leadership and of absence.
import type { ClusterState } from './source';

export interface Span {
  id: number;
  from: number;
  to: number;
}

const elections = (state: ClusterState) => state.events.filter((event) => event.kind === 'election');

// How long writes paused at the last election, in ms.
export const lastPause = (state: ClusterState) => elections(state).at(-1)?.ms;

export const leaderlessSince = (state: ClusterState): number | undefined => {
  const elected = elections(state).at(-1)?.at ?? 0;
  return state.events.findLast((e) => e.kind === 'no_leader' && e.id === state.here && e.at >= elected)?.at;
};

export const reigns = (state: ClusterState): Span[] =>
  elections(state).map((event, i, all) => {
    const next = all[i + 1];
    const end = state.leader === null ? (leaderlessSince(state) ?? state.at) : state.at;
    return { id: event.id, from: event.at, to: next ? next.at - (next.ms ?? 0) : end };
  });

export const absences = (state: ClusterState): Span[] => [
  ...state.events.filter((e) => e.kind === 'back').map((e) => ({ id: e.id, from: e.at - (e.ms ?? 0), to: e.at })),
  ...state.members
    .filter((m) => m.health === 'away')
    .map((m) => ({ id: m.id, from: m.since ?? state.at, to: state.at })),
];
