// A server error, split into parts that are displayed separately.
import type { ResultSummary } from 'neo4j-driver-lite';

export interface Failure {
  message: string; // the first sentence, without position
  hint?: string; // the server's advice for a parse error
  code: string;
  status: string; // GQLSTATUS, may be empty
  detail?: string; // tells apart the failures of one code
  effect?: string; // how much the request has changed: none, partial or unknown
  line?: number; // from 1
  column?: number; // from 1
  offset?: number; // from 0, in the statement
  wrong?: string; // the name that is not known
  suggestion?: string; // the nearest known one
}

const place = / \(line (\d+), column (\d+) \(offset: (\d+)\)\)/;

// An error whose position includes characters that the page, not the user, prepended to the statement.
export class MovedError extends Error {
  constructor(
    readonly original: unknown,
    readonly by: number,
  ) {
    super(String(original));
  }
}

// A command that the page does not have, or cannot read.
export class CommandError extends Error {
  readonly code = 'Command';
}

export const readFailure = (error: unknown): Failure => {
  if (!(error instanceof MovedError)) return read(error);
  const failure = read(error.original);
  if (failure.offset === undefined) return failure;
  const column = failure.line === 1 ? Math.max(1, failure.column! - error.by) : failure.column;
  return { ...failure, offset: Math.max(0, failure.offset - error.by), column };
};

// The page has stopped waiting for a member.
export class NoAnswer extends Error {}

// An error that the driver or the page has made, because no answer of a member came.
export const isLostConnection = (error: unknown): boolean => {
  const { name, code = '' } = error as { name?: string; code?: string };
  return error instanceof NoAnswer || (name === 'Neo4jError' && !code.startsWith('Neo.'));
};

// The connection was lost after a write may have been sent.
export class UnansweredWrite extends Error {
  readonly code = 'ServiceUnavailable';
  readonly diagnosticRecord = { _effect: 'unknown' };
  constructor() {
    super('The connection was lost before the answer came. The change may have been made: look before you repeat it.');
  }
}

const read = (error: unknown): Failure => {
  if (isLostConnection(error))
    return { message: 'The member cannot be reached. Try again in a moment.', code: 'ServiceUnavailable', status: '' };
  const {
    message = String(error),
    code = '',
    gqlStatus = '',
    diagnosticRecord,
  } = error as { message?: string; code?: string; gqlStatus?: string; diagnosticRecord?: Record<string, string> };
  const at = place.exec(message);
  const [text, hint] = (at ? message.slice(0, at.index) : message).trim().split('\nHint: ');
  const near = /[`'"]([^`'"]+)[`'"](?: not defined| registered [^:]*)?: did you mean [`'"]([^`'"]+)[`'"]\?/.exec(text);
  return {
    message: plain(text),
    ...(hint && { hint }),
    code,
    status: gqlStatus,
    ...(diagnosticRecord?._detail && { detail: diagnosticRecord._detail }),
    ...(diagnosticRecord?._effect && { effect: diagnosticRecord._effect }),
    ...(at && { line: Number(at[1]), column: Number(at[2]), offset: Number(at[3]) }),
    ...(near && { wrong: near[1], suggestion: near[2] }),
  };
};

// Neo4j's wording, which drivers and tools know, as sentences for people.
const plain = (text: string): string =>
  text
    .replace(/^Variable `(.+?)` not defined/, 'Variable `$1` is not defined')
    .replace(/: did you mean (.+)\?$/, '. Did you mean $1?')
    .replace(/^([^.!?]*[^.!?\s])$/, '$1.');

const titles: [RegExp, string][] = [
  [/^Command /, 'This command does not work'],
  [/DatabaseNotFound/, 'There is no such database'],
  [/DatabaseStopped/, 'The database is stopped'],
  [/WriteOnReadOnly/, 'This can only be read'],
  [/DatabaseLimitReached/, 'The database is full'],
  [/UndefinedVariable|UnknownFunction|UnknownColumn|ProcedureNotFound/, 'This name is not known'],
  [/ConstraintValidationFailed/, 'A constraint forbids this'],
  [/SyntaxError/, 'This is not valid Cypher'],
  [/ParameterMissing/, 'A parameter has no value'],
  [/Forbidden/, 'This needs more rights'],
  [/Unauthorized|AuthenticationRateLimit/, 'Sign-in was refused'],
  [/TokenExpired/, 'The sign-in has expired'],
  [/Terminated/, 'The statement was ended'],
  [/TimedOut/, 'The time was up'],
  [/MemoryError|OutOfMemory/, 'The statement needs more memory than it may have'],
  [/NotALeader/, 'This member cannot write'],
  [/DatabaseUnavailable/, 'The database does not answer yet'],
  [/ServiceUnavailable|SessionExpired/, 'The connection was lost'],
  [/DeadlockDetected/, 'Another transaction was quicker'],
];

export const isForbidden = (failure: Failure) => /Forbidden/.test(failure.code);

export const titleOf = (failure: Failure): string =>
  titles.find(([words]) => words.test(`${failure.code} ${failure.detail ?? ''}`))?.[1] ?? 'The statement failed';

const missing: [RegExp, string][] = [
  [/UnknownLabel/, 'No node has the label'],
  [/UnknownRelationshipType/, 'No relationship has the type'],
  [/UnknownPropertyKey/, 'Nothing has a property called'],
];

// A notice about a name that the database does not have, or about a constant sort key; other notices give null.
export const readNotice = ({ code, description }: { code: string; description: string }): Failure | null => {
  if (code.endsWith('ConstantSortKeyWarning')) return { message: description, code, status: '' };
  const words = missing.find(([kind]) => kind.test(code))?.[1];
  const wrong = /name is: ([^)]+)\)/.exec(description)?.[1];
  if (!words || !wrong) return null;
  const suggestion = /Did you mean `([^`]+)`/.exec(description)?.[1];
  const message = `${words} \`${wrong}\`.${suggestion ? ` Did you mean \`${suggestion}\`?` : ''}`;
  return { message, code, status: '', wrong, ...(suggestion && { suggestion }) };
};

export const noticesOf = (summary?: ResultSummary): Failure[] =>
  (summary?.notifications ?? []).flatMap((notification) => {
    const notice = readNotice(notification);
    const { offset } = (notification.position ?? {}) as { offset?: number | bigint };
    return notice ? [{ ...notice, ...(offset !== undefined && { offset: Number(offset) }) }] : [];
  });

// What the failed statement has changed, as the server reports it.
export const consequenceOf = (failure: Failure, wrote: boolean): string => {
  if (failure.effect === 'partial') return 'What it had committed before the failure stays.';
  if (failure.effect === 'unknown') return 'Whether its changes were committed is not known.';
  if (/SyntaxError|SemanticError|ProcedureNotFound|ParameterMissing/.test(failure.code))
    return 'Nothing was read or written.';
  return wrote ? 'Its changes were undone.' : 'Nothing was written.';
};

// Members forward writes to the leader. One configured not to (server_side_routing) names the leader instead.
export const leaderIn = (error: unknown): string | undefined => {
  const { code, message } = error as { code?: string; message?: string };
  return code?.endsWith('NotALeader') ? /the leader, (\S+)\.$/.exec(message ?? '')?.[1] : undefined;
};
