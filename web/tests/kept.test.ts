import { beforeEach, expect, it } from 'vitest';
import { keep, kept } from '../src/query/kept';
import type { Result } from '../src/query/result';

const ran = (id: number, rows: number) =>
  keep({ id, total: 1, done: 1, results: [{ text: 'RETURN 1', rows: new Array(rows) } as Result] });
const ids = () => kept.value.map(({ id }) => id);

beforeEach(() => void (kept.value = []));

it('keeps the newest 20 runs, each once', () => {
  for (let id = 1; id <= 25; id++) ran(id, 1);
  ran(25, 2);
  expect(ids()).toEqual(Array.from({ length: 20 }, (_, i) => 25 - i));
});

it('forgets the oldest beyond a million rows, but never the newest', () => {
  [400_000, 400_000, 400_000].forEach((rows, id) => ran(id, rows));
  expect(ids()).toEqual([2, 1]);
  ran(3, 2_000_000);
  expect(ids()).toEqual([3]);
});
