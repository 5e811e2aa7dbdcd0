// Errors under the text: the server explains the statement after a pause in typing. Nothing is run.
import { effect, signal } from '@preact/signals';
import { connections, session } from '../app/session';
import { readFailure, readNotice, type Failure } from '../bolt/errors';
import { parameterValues, phase, text } from './run';

export interface Finding {
  failure: Failure;
  offset: number;
  length: number;
  grave: boolean;
}
export const finding = signal<Finding | null>(null);

const pause = 500;

export const lengthOfName = (statement: string, offset: number, wrong?: string) =>
  wrong && statement.startsWith(wrong, offset)
    ? wrong.length
    : Math.max(1, /^(?:[\p{L}_$][\p{L}\p{N}_.]*|`[^`]*`)/u.exec(statement.slice(offset))?.[0].length ?? 1);

const explain = async (statement: string): Promise<Finding | null> => {
  try {
    const summary = await connections().explain(statement, parameterValues(statement));
    for (const notification of summary.notifications) {
      const notice = readNotice(notification);
      const { offset } = (notification.position ?? {}) as { offset?: number };
      if (notice && offset !== undefined) return found(statement, notice, offset - explained(statement), false);
    }
    return null;
  } catch (error) {
    const failure = readFailure(error);
    if (failure.offset === undefined) return null; // not about the text
    return found(statement, failure, failure.offset, true);
  }
};

// Notices count "EXPLAIN ", which the page puts before the statement when it is not there.
const explained = (statement: string) =>
  'EXPLAIN '.length - (/^\s*(EXPLAIN|PROFILE)\s+/i.exec(statement)?.[0].length ?? 0);

const found = (statement: string, failure: Failure, offset: number, grave: boolean): Finding => ({
  failure,
  offset: Math.max(0, offset),
  length: lengthOfName(statement, Math.max(0, offset), failure.wrong),
  grave,
});

export const watchText = () => {
  let timer = 0;
  let number = 0;
  return effect(() => {
    const statement = text.value;
    const running = phase.value.name === 'running';
    const asked = ++number;
    clearTimeout(timer);
    finding.value = null;
    if (!statement.trim() || running || !session.value) return;
    timer = window.setTimeout(async () => {
      const answer = await explain(statement).catch(() => null);
      if (asked !== number) return;
      // An error at the very end means that the user is still typing.
      const unfinished = answer?.grave && answer.offset >= statement.trimEnd().length;
      finding.value = unfinished ? null : answer;
    }, pause);
  });
};
