// Splits the editor's text into statements and commands, as the shell does.
import { tokenize } from './tokens';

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
