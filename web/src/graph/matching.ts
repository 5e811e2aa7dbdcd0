// How a typed text matches a node's values, and how the matching nodes are ranked and grouped.
import { toText, typeOfInput, type Node } from '../bolt/values';

export const mostFound = 20; // of one label
const fewestShown = 4; // of each label, however many labels have hits

// Unicode does not decompose these letters into a base letter and an accent.
const plainLetters = Object.entries({ ß: 'ss', æ: 'ae', œ: 'oe', ø: 'o', ł: 'l', đ: 'd', ı: 'i', ς: 'σ' });
const accent = '[\u0300-\u036f]';

// A text in lower case and without accents.
const fold = (text: string): string =>
  plainLetters.reduce(
    (folded, [letter, plain]) => folded.replaceAll(letter, plain),
    text.toLowerCase().normalize('NFD').replace(new RegExp(accent, 'g'), ''),
  );
// The same as a Cypher expression, except that the decomposed accents stay. The patterns below skip them.
export const foldInCypher = (text: string): string =>
  plainLetters.reduce(
    (folded, [letter, plain]) => `replace(${folded}, '${letter}', '${plain}')`,
    `normalize(toLower(${text}), NFD)`,
  );

export const wordsOf = (text: string): string[] => fold(text).match(/[^\s,]+/g) ?? [text];

// The number that a word stands for, if it is one.
export const numberIn = (word: string): number | bigint | undefined => {
  if (/^-?\d+$/.test(word) && BigInt.asIntN(64, BigInt(word)) === BigInt(word)) return BigInt(word);
  return /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(word) ? Number(word) : undefined;
};

// A regular expression that finds any of the spellings of one word.
export const patternOf = (spellings: string[]): string => {
  const escaped = (word: string) =>
    [...fold(word)].map((letter) => `\\x{${letter.codePointAt(0)!.toString(16)}}`).join(`${accent}*`);
  return `(?s).*(${spellings.map(escaped).join('|')}).*`;
};

export interface Hit {
  node: Node;
  key: string; // the property that matches best
  value: string; // its value, or the matching part of a list or map
  rank: number; // 0 for an equal value, and higher for looser matches
}

const leavesOf = (value: unknown): unknown[] =>
  /^(list|map)$/.test(typeOfInput(value)) ? Object.values(value as object).flatMap(leavesOf) : [value];

// `values` are the numbers and times that the text stands for.
export const hitOf = (node: Node, text: string, values: unknown[] = []): Hit => {
  const [wanted, words] = [fold(text), wordsOf(text)];
  const plain = (value: unknown) => toText(value).replace(/(?<=^-?\d+)\.0$/, '');
  const equals = new Set(values.map(plain));
  let best: Hit = { node, key: '', value: '', rank: Infinity };
  for (const [key, property] of Object.entries(node.properties)) {
    for (const leaf of leavesOf(property)) {
      const value = toText(leaf);
      const folded = fold(value);
      const closeness = [folded === wanted, folded.startsWith(wanted), folded.includes(wanted), true].indexOf(true);
      const rank = equals.has(plain(leaf)) ? 0 : closeness + words.filter((word) => !folded.includes(word)).length;
      if (rank < best.rank) best = { node, key, value, rank };
    }
  }
  return best;
};

export interface Group {
  labels: string;
  hits: Hit[];
  truncated: boolean;
}

// The best match comes first. Among equal matches the smaller group does, such as one customer before its many orders.
export const groupByLabels = (hits: Hit[]): Group[] => {
  const groups = new Map<string, Hit[]>();
  for (const hit of [...hits].sort((a, b) => a.rank - b.rank)) {
    const labels = hit.node.labels.join(', ');
    groups.set(labels, [...(groups.get(labels) ?? []), hit]);
  }
  const shown = Math.max(fewestShown, Math.floor(mostFound / groups.size));
  return [...groups]
    .sort(([, a], [, b]) => a[0].rank - b[0].rank || a.length - b.length)
    .map(([labels, all]) => ({ labels, hits: all.slice(0, shown), truncated: all.length > shown }));
};

// The key of a short value that differs among all of the nodes, if there is one.
export const distinguishingKey = (nodes: Node[], longest: number): string | undefined =>
  Object.keys(nodes[0].properties).find((key) => {
    const values = nodes.map((node) => toText(node.properties[key]));
    return new Set(values).size === nodes.length && values.every((value) => key.length + value.length <= longest);
  });
