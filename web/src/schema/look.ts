// How nodes look: one colour for a label everywhere, its caption and its size. Changed in the graph's legend.
import { signal } from '@preact/signals';
import { load, onStoredElsewhere, store } from '../app/storage';

export interface Look {
  colour: number;
  colourChosen?: boolean; // by the user, so the page does not change it
  caption?: string;
  size: 'degree' | 'same';
  // Properties that overrule the above in the graph:
  colourBy?: string; // a colour for each value
  shadeBy?: string; // a number
  sizeBy?: string; // a number
}

export const colours = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12];
// A map, because a label may be called like a member of every object, such as `constructor`.
const storedLooks = () => new Map(Object.entries(load<Record<string, Look>>('looks', {})));
export const looks = signal(storedLooks());
onStoredElsewhere(() => {
  const stored = storedLooks();
  if (JSON.stringify([...stored].sort()) !== JSON.stringify([...looks.value].sort())) looks.value = stored;
});

// Labels get the next free colour in the order in which the page meets them.
export const meet = (labels: Iterable<string>) => {
  const all = new Map(looks.value);
  let added = false;
  for (const label of labels) {
    if (all.has(label)) continue;
    const used = [...all.values()].map((look) => look.colour);
    const times = (colour: number) => used.filter((other) => other === colour).length;
    const colour = colours.reduce((best, next) => (times(next) < times(best) ? next : best));
    all.set(label, { colour, size: 'degree' });
    added = true;
  }
  if (added) keep(all);
};

const keep = (all: Map<string, Look>) => {
  looks.value = all;
  store('looks', Object.fromEntries(all));
};

export const change = (label: string, to: Partial<Look>) =>
  keep(new Map(looks.value).set(label, { ...lookOf(label), ...to }));
// The looks of relationship types are kept beside those of labels. Their colour 0 is that of plain lines.
export const typeKey = (type: string) => `[:${type}]`;
export const typeIn = (key = ''): string | undefined => /^\[:(.*)\]$/s.exec(key)?.[1];
export const lookOf = (label: string | undefined): Look =>
  looks.value.get(label ?? '') ?? { colour: typeIn(label) ? 0 : 7, size: 'degree' };
export const colourOf = (label: string | undefined): number => lookOf(label).colour;

const telling = ['name', 'title', 'label', 'displayName', 'fullName', 'username', 'firstName'];

// For the labels whose names do not tell the drawn nodes apart, the unique key that does. See distinguish.ts.
export const keyCaptions = signal(new Map<string, string>());

// The property that best identifies the node.
export const captionKey = (label: string | undefined, properties: Record<string, unknown>): string | undefined => {
  const keys = Object.keys(properties);
  return (
    [lookOf(label).caption, keyCaptions.value.get(label ?? '')].find((key) => key && Object.hasOwn(properties, key)) ??
    telling.find((key) => properties[key] !== undefined) ??
    keys.find((key) => /name|title/i.test(key)) ??
    ['email', 'id'].find((key) => properties[key] !== undefined && !Array.isArray(properties[key])) ??
    keys.find((key) => typeof properties[key] === 'string') ??
    keys[0]
  );
};
