// Cypher's tokens, for colours and completion. Errors come from the server, which knows the whole language.
export const keywords = `
  ALL ALTER AND ANY AS ASC ASCENDING ASSERT BY CALL CASE COLLECT CONCURRENT CONSTRAINT CONSTRAINTS CONTAINS COUNT
  CREATE CSV CURRENT DATABASE DATABASES DELETE DENY DESC DESCENDING DETACH DISTINCT DROP DROPPED ELSE END ENDS ERROR
  EXISTS EXPLAIN FALSE FIELDTERMINATOR FINISH FOR FOREACH FROM FULLTEXT FUNCTIONS GRANT HEADERS IF IN INDEX INDEXES IS
  JOIN KEY LIMIT LOAD LOOKUP MATCH MERGE NODE NODETACH NONE NORMALIZED NOT NULL OF OFFSET ON OPTIONAL OPTIONS OR ORDER
  POINT PROCEDURES PROFILE PURGE RANGE RELATIONSHIP REMOVE REPORT REQUIRE RETURN REVOKE ROWS SCAN SET SETTINGS SHORTEST
  SHOW SINGLE SKIP STARTS STATUS TERMINATE TEXT THEN TRANSACTIONS TRUE TYPED UNDROP UNION UNIQUE UNIQUENESS UNWIND USE
  USERS USING VECTOR WHEN WHERE WITH XOR YIELD`
  .trim()
  .split(/\s+/);
const known = new Set(keywords);

export type Kind =
  'word' | 'string' | 'number' | 'parameter' | 'comment' | 'label' | 'type' | 'function' | 'name' | 'other';
export interface Token {
  kind: Kind;
  text: string;
  from: number;
}

const sign = new RegExp(
  [
    String.raw`(?<comment>\/\/[^\n]*|\/\*[\s\S]*?(?:\*\/|$))`,
    String.raw`(?<string>'(?:[^'\\]|\\[\s\S])*'?|"(?:[^"\\]|\\[\s\S])*"?)`,
    String.raw`(?<parameter>\$(?:[\p{L}\p{N}_]+|` + '`[^`]*`?))',
    String.raw`(?<number>\b\d[\d_]*(?:\.\d+)?(?:[eE][+-]?\d+)?\b)`,
    '(?<name>[\\p{L}_][\\p{L}\\p{N}_]*|`[^`]*`?)',
    String.raw`(?<other>\s+|[\s\S])`,
  ].join('|'),
  'gu',
);

export const tokenize = (text: string): Token[] => {
  const tokens: Token[] = [];
  const brackets: string[] = [];
  let before = ''; // the last non-space character
  let naming = false; // after a colon: A|B:C&!D are all labels
  for (const match of text.matchAll(sign)) {
    const found = match[0];
    const kind = Object.entries(match.groups!).find(([, value]) => value !== undefined)![0] as Kind;
    const token: Token = { kind, text: found, from: match.index };
    if (kind === 'name')
      token.kind = kindOfName(found, before, naming, brackets.at(-1), text[match.index + found.length]);
    if (/^[([{]$/.test(found)) brackets.push(found);
    if (/^[)\]}]$/.test(found)) brackets.pop();
    if (found.trim() && kind !== 'comment') {
      naming =
        found === ':' ? brackets.at(-1) !== '{' : naming && (/^[|&!%()]$/.test(found) || /label|type/.test(token.kind));
      before = found;
    }
    tokens.push(token);
  }
  return tokens;
};

const kindOfName = (
  name: string,
  before: string,
  naming: boolean,
  bracket: string | undefined,
  next: string | undefined,
): Kind => {
  if (naming && /^[:|&!(]$/.test(before)) return bracket === '[' ? 'type' : 'label';
  if (before.toUpperCase() === 'AS') return 'name';
  if (before === '.') return next === '(' ? 'function' : 'name';
  if (known.has(name.toUpperCase()) && !(next === '(' && /^(count|collect|range|point)$/i.test(name))) return 'word';
  return next === '(' ? 'function' : 'name';
};

export const unquoted = (name: string) => name.replace(/^`|`$/g, '');
// For places where a bare name could be read as a keyword, such as a user called IF.
// The server reads Unicode escapes inside backticks, so backslashes that could begin one are themselves escaped.
export const backticked = (name: string) =>
  `\`${name.replaceAll('`', '``').replace(/\\(?=\\*u[\da-fA-F]{4})/g, '\\u005C')}\``;
export const quoted = (name: string) => (/^[\p{L}_][\p{L}\p{N}_]*$/u.test(name) ? name : backticked(name));

// The names after $, in the order of their first use.
export const parametersOf = (text: string): string[] => [
  ...new Set(
    tokenize(text)
      .filter((t) => t.kind === 'parameter')
      .map((t) => unquoted(t.text.slice(1))),
  ),
];

export const oneLine = (text: string) => text.replace(/\s+/g, ' ').trim();

// A label, a type or a key as the user has typed it into a field, where it may be written as in Cypher: :`My label`.
export const nameFrom = (typed: string): string => {
  const name = typed.trim().replace(/^:\s*(?=\S)/, '');
  return /^`.+`$/s.test(name) ? unquoted(name).replaceAll('``', '`') : name;
};
