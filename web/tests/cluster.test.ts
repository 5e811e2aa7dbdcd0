import { describe, expect, it } from 'vitest';
import { columnsOf, merged } from '../src/cluster/activity';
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
  problems: [],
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
      'Writes fail: two of three voters are away',
    );
    expect(title(look(0, null, member(1), member(2), member(3, away)))).toBe('A leader is being elected');
    expect(title(look(0, 1, member(1), member(2), member(3, { health: 'failed' })))).toBe(
      'Member 3 has stopped serving',
    );
    expect(title(look(0, 1, member(1), member(2, { health: 'lagging' })))).toBe('Member 2 has been lagging for 38 s');
    expect(title(look(0, 1, member(1)))).toBe('This server works alone');
  });
  it('says how many voters have to return', () => {
    const advice = (...ids: number[]) => verdictOf(look(0, null, member(1), ...ids.map((id) => member(id, away)))).text;
    expect(advice(2, 3)).toContain('as soon as member 2 or member 3 is back');
    expect(advice(2, 3, 4)).toContain('as soon as two of the members 2, 3 and 4 are back');
  });
  it('says whether writes work beside a problem', () => {
    const problem = { kind: 'any', critical: false, stopsWrites: false, since: 0, cause: 'no room', remedy: '' };
    const state = look(0, 1, member(1), member(2), member(3));
    expect(title({ ...state, problems: [problem] })).toBe('Writes work, but the cluster has 1 problem');
    expect(verdictOf({ ...state, problems: [{ ...problem, stopsWrites: true }] })).toEqual({
      tone: 'bad',
      title: 'Writes are refused',
      text: 'No room.',
    });
  });
  it('counts voters only', () => {
    expect(factsOf([member(1), member(2), member(3), member(4, { voter: false, ...away })])).toMatchObject({
      voters: 3,
      up: 3,
      spare: 1,
    });
  });
});

it('keeps an hour of samples, with gaps where a member was silent', () => {
  const row = (id: number, seconds: number, x: number) => ({
    node_id: id,
    time: new Date(seconds * 1000).toISOString(),
    x,
  });
  const first = merged(new Map(), [row(1, 0, 9), row(1, 3600, 1), row(2, 3600, 2)], 3_600_000);
  const samples = merged(first, [row(1, 3600, 1), row(1, 3610, 3), { node_id: 2, error: 'it is away' }], 3_610_000);
  expect(samples.size).toBe(3);
  expect(columnsOf(samples, [1, 2], 'x', 3_600_000, 3_610_000)).toEqual([
    [3_600_000, 3_605_000, 3_610_000],
    [1, null, 3],
    [2, null, null],
  ]);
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
