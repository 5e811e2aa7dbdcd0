import { describe, expect, it } from 'vitest';
import { factsOf, verdictOf } from '../src/cluster/facts';
import { absences, lastPause, leaderlessSince, reigns } from '../src/cluster/history';
import type { ClusterState, Member } from '../src/cluster/source';

const member = (id: number, more: Partial<Member> = {}): Member => ({
  id,
  ip: 'x',
  boltPort: 1,
  raftPort: 2,
  voter: true,
  health: 'up',
  since: -38_000,
  ...more,
});
const look = (at: number, leader: number | null, ...members: Member[]): ClusterState => ({
  events: [],
  at,
  here: 1,
  leader,
  term: 5,
  commit: 100,
  members,
});
const away = { health: 'away' as const };

describe('the verdict', () => {
  const title = (state: ClusterState) => verdictOf(state).title;
  it('is a sentence', () => {
    expect(title(look(0, 1, member(1), member(2), member(3)))).toBe('All three members are well');
    expect(title(look(0, 1, member(1), member(2), member(3, away)))).toBe('Member 3 has been away for 38 s');
    expect(title(look(0, null, member(1), member(2, away), member(3, away)))).toBe(
      'Writes are waiting: two of three voters are away',
    );
    expect(title(look(0, null, member(1), member(2), member(3, away)))).toBe('A leader is being elected');
    expect(title(look(0, 1, member(1), member(2), member(3, { health: 'failed' })))).toBe(
      'Member 3 has stopped serving',
    );
    expect(title(look(0, 1, member(1), member(2, { health: 'lagging' })))).toBe('Member 2 has been lagging for 38 s');
    expect(title(look(0, 1, member(1)))).toBe('This server works alone');
  });
  it('passes on the warning of a member that is up', () => {
    const state = look(0, 1, member(1, { reason: '1 statement is refused after a crash' }), member(2), member(3));
    expect(verdictOf(state)).toMatchObject({ tone: 'warn', text: '1 statement is refused after a crash.' });
  });
  it('counts voters only', () => {
    expect(factsOf([member(1), member(2), member(3), member(4, { voter: false, ...away })])).toMatchObject({
      voters: 3,
      up: 3,
      spare: 1,
    });
  });
});

describe('history', () => {
  const event = (at: number, kind: string, id: number, ms?: number) => ({ at, kind, id, ms, summary: '', detail: '' });
  const events = [event(0, 'election', 1), event(1400, 'election', 3, 400), event(5000, 'back', 1, 4000)];
  it('leaves the pause of writes between two leaders, and knows past and present absences', () => {
    const state = { ...look(9000, 3, member(1), member(2, { ...away, since: 8000 }), member(3)), events };
    expect(lastPause(state)).toBe(400);
    expect(reigns(state)).toEqual([
      { id: 1, from: 0, to: 1000 },
      { id: 3, from: 1400, to: 9000 },
    ]);
    expect(absences(state)).toEqual([
      { id: 1, from: 1000, to: 5000 },
      { id: 2, from: 8000, to: 9000 },
    ]);
  });
  it('ends the last reign where an outage begins', () => {
    const state = { ...look(9000, null, member(1)), events: [...events, event(6000, 'no_leader', 1)] };
    expect([leaderlessSince(state), reigns(state)[1].to]).toEqual([6000, 6000]);
  });
});
