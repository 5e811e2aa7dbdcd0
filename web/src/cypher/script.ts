// Splits the editor's text into statements and commands, as the shell does.
import { tokenize, type Token } from './tokens';

export interface Part {
  text: string; // without the final semicolon
  from: number; // offset in the whole text
}

export interface Range {
  from: number;
  to: number; // exclusive
}

export const isCommand = (part: Part) => part.text.startsWith(':');

// A statement ends at a semicolon. A command also ends with its line, unless a bracket is open.
// If a range is given, only the text in that range is split.
export const split = (script: string, range: Range = { from: 0, to: script.length }): Part[] => {
  const parts: Part[] = [];
  let from = -1;
  let to = 0;
  let depth = 0;
  const close = () => {
    if (from >= 0) parts.push({ text: script.slice(from, to), from });
    from = -1;
    depth = 0;
  };
  for (const token of tokenize(script.slice(range.from, range.to))) {
    if (token.kind === 'comment') continue;
    if (token.text === ';') close();
    // In Neo4j Browser, `:auto` asks for an auto-commit transaction. This page runs every statement that way.
    else if (token.text === 'auto' && from >= 0 && to === from + 1 && script.startsWith(':auto', from)) from = -1;
    else if (!token.text.trim()) {
      if (token.text.includes('\n') && script[from] === ':' && depth <= 0) close();
    } else {
      if (from < 0) from = range.from + token.from;
      to = range.from + token.from + token.text.length;
      if (/^[([{]$/.test(token.text)) depth++;
      if (/^[)\]}]$/.test(token.text)) depth--;
    }
  }
  close();
  return parts;
};

// The word EXPLAIN or PROFILE, which may follow a version and options, as in CYPHER 5 runtime=slotted PROFILE.
const modeIn = (statement: string): Token | undefined => {
  const words = tokenize(statement).filter(({ kind, text }) => kind !== 'comment' && text.trim());
  let at = 0;
  if (words[0]?.text.toUpperCase() === 'CYPHER') {
    at = words[1]?.kind === 'number' ? 2 : 1;
    while (words[at + 1]?.text === '=') at += 3;
  }
  return /^(EXPLAIN|PROFILE)$/i.test(words[at]?.text ?? '') ? words[at] : undefined;
};

export const isExplained = (statement: string): boolean => modeIn(statement)?.text.toUpperCase() === 'EXPLAIN';

// Replaces EXPLAIN or PROFILE with blanks, so that all positions stay as they are.
export const withoutMode = (statement: string): string => {
  const { from = 0, text = '' } = modeIn(statement) ?? {};
  return statement.slice(0, from) + ' '.repeat(text.length) + statement.slice(from + text.length);
};

interface Position {
  line?: number;
  column?: number;
  offset?: number;
}

// Converts a position within a part to a position in the whole text.
export const inScript = <T extends Position>(found: T, script: string, part: Part): T => {
  if (found.line === undefined) return found;
  const before = script.slice(0, part.from).split('\n');
  return {
    ...found,
    line: found.line + before.length - 1,
    column: (found.column ?? 1) + (found.line === 1 ? before.at(-1)!.length : 0),
    offset: (found.offset ?? 0) + part.from,
  };
};

export const replaceAt = (statement: string, offset: number, wrong: string, right: string): string =>
  statement.slice(offset).startsWith(wrong)
    ? statement.slice(0, offset) + right + statement.slice(offset + wrong.length)
    : statement.replace(wrong, right);
