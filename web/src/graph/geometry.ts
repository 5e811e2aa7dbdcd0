// What the layouts take and give.
export interface Box {
  id: string;
  width: number; // of the caption
}
export interface Line {
  from: string;
  to: string;
}
export interface Point {
  x: number;
  y: number;
}
export type Places = Record<string, Point>;
