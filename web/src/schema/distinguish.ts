// Adapts colours and captions to the nodes of one picture, so that different things look different.
import type { Node } from '../bolt/values';
import { captionKey, change, colours, keyCaptions, lookOf, meet } from './look';
import type { Names } from './names';

type Drawn = Pick<Node, 'labels' | 'properties'>;

const separateColours = (labels: string[]) => {
  meet(labels);
  const free = colours.filter((colour) => labels.every((label) => lookOf(label).colour !== colour));
  const taken = new Set(labels.map(lookOf).flatMap((look) => (look.colourChosen ? [look.colour] : [])));
  for (const label of labels) {
    const { colour, colourChosen } = lookOf(label);
    if (!colourChosen && taken.has(colour) && free.length) change(label, { colour: free.shift() });
    taken.add(colour);
  }
};

// A few namesakes do not justify replacing all names, so a label changes to its key only if half of its captions repeat.
const separateCaptions = (nodes: Drawn[], labels: string[], uniqueKeys: Map<string, string>) => {
  keyCaptions.value = new Map();
  const caption = ({ labels: [label], properties }: Drawn): unknown => properties[captionKey(label, properties) ?? ''];
  for (const label of labels.filter((one) => uniqueKeys.has(one))) {
    const times = new Map<unknown, number>();
    for (const text of nodes.map(caption)) times.set(text, (times.get(text) ?? 0) + 1);
    const own = nodes.filter((node) => node.labels[0] === label);
    const unclear = own.filter((node) => times.get(caption(node))! > 1);
    if (unclear.length * 2 >= own.length)
      keyCaptions.value = new Map(keyCaptions.value).set(label, uniqueKeys.get(label)!);
  }
};

export const distinguish = (nodes: Drawn[], counts: Names['labels'], uniqueKeys: Map<string, string>) => {
  // The larger label gives up its names first: orders copy the names of customers, and not the other way round.
  const labels = [...new Set(nodes.flatMap((node) => node.labels.slice(0, 1)))].sort(
    (a, b) => (counts.get(b) ?? 0) - (counts.get(a) ?? 0),
  );
  separateColours(labels);
  separateCaptions(nodes, labels, uniqueKeys);
};
