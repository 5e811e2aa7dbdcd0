import { describe, expect, it } from 'vitest';
import { complete } from '../src/cypher/complete';
import { parametersOf, quoted, tokenize } from '../src/cypher/tokens';
import type { Names } from '../src/schema/names';

const kinds = (text: string) =>
  tokenize(text)
    .filter((t) => t.text.trim())
    .map((t) => `${t.text}:${t.kind}`);
const kindOf = (text: string, word: string) => tokenize(text).find((t) => t.text === word)?.kind;

describe('tokens', () => {
  it('keep every letter in its place', () => {
    const text = "MATCH (a:`Old Apple`|B {n: 'it\\'s'}) /* x */ // y\nRETURN a.n, $p + 1.5e3 \u{1F34E}";
    expect(
      tokenize(text)
        .map((t) => t.text)
        .join(''),
    ).toBe(text);
    tokenize(text).forEach((t) => expect(text.slice(t.from, t.from + t.text.length)).toBe(t.text));
  });
  it('tell labels, types, keys and words apart', () => {
    expect(kindOf('MATCH (a:Apple)', 'Apple')).toBe('label');
    expect(kindOf('MATCH (a:A|B&!C)', 'C')).toBe('label');
    expect(kindOf('MATCH ()-[r:KNOWS|LIKES*1..3]->()', 'LIKES')).toBe('type');
    expect(kindOf('CREATE (a {match: order})', 'order')).not.toBe('label');
    expect(kindOf('RETURN a.match', 'match')).toBe('name');
    expect(kindOf('RETURN count(a)', 'count')).toBe('function');
    expect(kindOf('MATCH (n) WHERE n:Person RETURN n', 'Person')).toBe('label');
  });
  it('do not end at a quote that is escaped, and take what is not closed yet', () => {
    expect(kinds("'a\\'b' x")).toEqual(["'a\\'b':string", 'x:name']);
    expect(kinds("RETURN 'open")).toEqual(['RETURN:word', "'open:string"]);
  });
  it('find parameters outside of strings and comments, each once', () => {
    expect(parametersOf("RETURN $a, '$b', $a /* $c */, $`d e` // $f")).toEqual(['a', 'd e']);
  });
  it('quote names only where Cypher needs it', () => {
    expect([quoted('Apple'), quoted('Old Apple'), quoted('a`b'), quoted('Äpfel')]).toEqual([
      'Apple',
      '`Old Apple`',
      '`a``b`',
      'Äpfel',
    ]);
  });
});

const names: Names = {
  labels: new Map([
    ['Apple', 21],
    ['Old Apple', 1],
  ]),
  types: new Map([['PARENT_OF', 18]]),
  keys: ['name', 'year'],
  functions: [
    { name: 'date.truncate', signature: 'date.truncate(unit) :: DATE', description: '' },
    { name: 'toUpper', signature: 'toUpper(s) :: STRING', description: '' },
  ],
  procedures: [{ name: 'db.labels', signature: 'db.labels()', description: '' }],
};
const offered = (before: string, whole = before) =>
  complete(before, whole, names)?.options.map((option) => option.apply) ?? [];

describe('completion', () => {
  it('offers labels after a colon in a node, and types in a relationship', () => {
    expect(offered('MATCH (a:')).toEqual(['Apple', '`Old Apple`']);
    expect(offered('MATCH (a:App')).toEqual(['Apple', '`Old Apple`']);
    expect(offered('MATCH (a)-[:')).toEqual(['PARENT_OF']);
  });
  it('offers keys after a dot and in a map, functions by their first word', () => {
    expect(offered('MATCH (a) RETURN a.')).toEqual(['name', 'year']);
    expect(offered('MATCH (a {na')).toContain('name');
    expect(offered('RETURN date.tr')).toEqual(['truncate(']);
  });
  it('offers procedures after CALL, and variables of the whole text', () => {
    expect(offered('CALL db.la')).toEqual(['db.labels(']);
    expect(offered('MATCH (apple:Apple) RETURN ap', 'MATCH (apple:Apple) RETURN ap')).toContain('apple');
  });
  it('is silent in strings, comments and empty places', () => {
    expect(offered("RETURN 'a:")).toEqual([]);
    expect(offered('RETURN 1 // (a:')).toEqual([]);
    expect(offered('RETURN ')).toEqual([]);
  });
  it('replaces only the word at the cursor', () => {
    expect(complete('MATCH (a:App', 'MATCH (a:App', names)?.from).toBe('MATCH (a:'.length);
    expect(complete('CALL db.la', 'CALL db.la', names)?.from).toBe('CALL '.length);
  });
});

it('keeps a Unicode escape in a name as text', () => {
  expect(quoted('a\\u0060')).toBe('`a\\u005Cu0060`');
  expect(quoted('CORP\\user')).toBe('`CORP\\user`');
});
