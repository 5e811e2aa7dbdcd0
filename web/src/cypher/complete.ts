// Completions at the cursor: labels, types, keys, functions, procedures and words, from the schema and the text.
import type { Names } from '../schema/names';
import { number } from '../ui/text';
import { keywords, quoted, tokenize, unquoted, type Token } from './tokens';

export interface Option {
  label: string; // displayed and matched
  apply: string; // inserted
  type: 'label' | 'relationship' | 'key' | 'function' | 'procedure' | 'word' | 'variable';
  detail?: string;
  info?: string;
}
export interface Completion {
  from: number;
  options: Option[];
}

// All options for the word that ends at the end of `before`; the editor filters them by the typed text.
export const complete = (before: string, whole: string, names: Names): Completion | null => {
  const procedure = /\bCALL\s+([\w.]*)$/i.exec(before);
  if (procedure)
    return {
      from: before.length - procedure[1].length,
      options: names.procedures.map((p) => callable(p, 'procedure')),
    };
  const tokens = tokenize(`${before}x`); // x: a word that has not begun is one too
  const last = tokens.at(-1)!;
  const from = last.from;
  if (last.kind === 'string' || last.kind === 'comment' || last.kind === 'parameter' || last.kind === 'number')
    return null;
  if (last.kind === 'label') return { from, options: counted(names.labels, 'label', 'node') };
  if (last.kind === 'type') return { from, options: counted(names.types, 'relationship', 'relationship') };
  const signs = tokens.filter((token) => token.text.trim() && token.kind !== 'comment');
  const previous = signs.at(-2)?.text;
  if (previous === '.') return afterDot(signs, names, from);
  if (from === before.length) return null; // nothing typed: only the places above have an answer
  const options = [
    ...(inMap(signs) ? keys(names) : []),
    ...variables(whole, last.text),
    ...words,
    ...names.functions.map((f) => callable(f, 'function')),
  ];
  return { from, options };
};

const words: Option[] = keywords.map((word) => ({ label: word, apply: word, type: 'word' }));
const keys = (names: Names): Option[] => names.keys.map((key) => ({ label: key, apply: quoted(key), type: 'key' }));

const counted = (all: Map<string, number>, type: Option['type'], what: string): Option[] =>
  [...all].map(([name, count]) => ({
    label: name,
    apply: quoted(name),
    type,
    detail: `${number(count)} ${what}${count === 1 ? '' : 's'}`,
  }));

const callable = (
  f: { name: string; signature: string; description: string },
  type: 'function' | 'procedure',
): Option => ({
  label: f.name,
  apply: `${f.name}(`,
  type,
  detail: type === 'function' ? f.signature.split('::').at(-1)?.trim() : undefined,
  info: `${f.signature}\n${f.description}`,
});

// a.na: a property; date.tr: a function whose name has a dot.
const afterDot = (signs: Token[], names: Names, from: number): Completion => {
  const head = signs.at(-3)?.text ?? '';
  const functions = names.functions.filter((f) => f.name.toLowerCase().startsWith(`${head.toLowerCase()}.`));
  const options = functions.map((f) => ({
    ...callable(f, 'function'),
    label: f.name.slice(head.length + 1),
    apply: `${f.name.slice(head.length + 1)}(`,
  }));
  return { from, options: options.length ? options : keys(names) };
};

const inMap = (signs: Token[]) => {
  const open = signs.filter((token) => /^[{}]$/.test(token.text)).at(-1)?.text === '{';
  return open && /^[{,]$/.test(signs.at(-2)?.text ?? '');
};

// Names that the statement gives to nodes, relationships and values.
const variables = (whole: string, typed: string): Option[] => {
  const signs = tokenize(whole).filter((token) => token.text.trim() && token.kind !== 'comment');
  const found = new Set<string>();
  signs.forEach((token, i) => {
    const before = signs[i - 1]?.text.toUpperCase() ?? '';
    if (token.kind === 'name' && (/^[([]$/.test(before) || before === 'AS' || signs[i + 1]?.text === '='))
      found.add(token.text);
  });
  found.delete(typed.slice(0, -1));
  return [...found].map((name) => ({ label: unquoted(name), apply: name, type: 'variable' }));
};
