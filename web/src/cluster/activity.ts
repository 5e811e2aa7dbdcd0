// The rows of db.bolt.listActivity(), arranged for charts. Times are the servers', in ms since 1970.
import type { Parameters } from '../bolt/connections';
import { time } from './source';

export const step = 5000;
export const hour = 3_600_000;

export type Samples = Map<string, { at: number; row: Parameters }>; // by member and time
export type Columns = [times: number[], ...members: (number | null)[][]];

// Earlier samples stay, so an open page still shows what preceded a member's crash.
export const merged = (known: Samples, rows: Parameters[], now: number): Samples => {
  const samples = new Map([...known].filter(([, { at }]) => at >= now - hour));
  for (const row of rows) {
    if (!row.error) samples.set(`${row.node_id} ${time(row.time)}`, { at: time(row.time), row });
  }
  return samples;
};

export const columnsOf = (samples: Samples, members: number[], column: string, from: number, to: number): Columns => {
  const times: number[] = [];
  for (let at = Math.ceil(from / step) * step; at <= to; at += step) times.push(at);
  const valueOf = (id: number, at: number) => {
    const value = samples.get(`${id} ${at}`)?.row[column] ?? null;
    return value === null ? null : Number(value);
  };
  return [times, ...members.map((id) => times.map((at) => valueOf(id, at)))];
};
