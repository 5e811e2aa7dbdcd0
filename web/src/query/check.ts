// Errors under the text: the server explains the statement after a pause in typing. Nothing is run.
import { effect } from '@preact/signals';
import { connections, session, userSignal } from '../app/session';
import { explainPrefix } from '../bolt/connections';
import { noticesOf, readFailure, type Failure } from '../bolt/errors';
import { inScript, isCommand, split } from '../cypher/script';
import { database } from '../database/state';
import { text } from './draft';
import { parameterValues } from './parameters';
import { phase } from './run';

export interface Finding {
  failure: Failure;
  offset: number;
  length: number;
  grave: boolean;
}
export const finding = userSignal<Finding | null>(null);

const pause = 500;
const mostChecked = 20; // statements of a script

export const lengthOfName = (statement: string, offset: number, wrong?: string) =>
  wrong && statement.startsWith(wrong, offset)
    ? wrong.length
    : Math.max(1, /^(?:[\p{L}_$][\p{L}\p{N}_.]*|`[^`]*`)/u.exec(statement.slice(offset))?.[0].length ?? 1);

const explain = async (statement: string): Promise<Finding | null> => {
  try {
    const summary = await connections().explain(database.peek(), statement, parameterValues(statement));
    const [notice] = noticesOf(summary);
    if (notice?.offset === undefined) return null;
    return found(statement, notice, notice.offset - explainPrefix.length, false);
  } catch (error) {
    const failure = readFailure(error);
    if (failure.offset === undefined) return null; // not about the text
    return found(statement, failure, failure.offset, true);
  }
};

// The first finding in a script. What a statement means can depend on those before it: on the names that they create,
// and on commands.
const check = async (script: string): Promise<Finding | null> => {
  for (const [i, part] of split(script).slice(0, mostChecked).entries()) {
    if (isCommand(part)) break;
    const answer = await explain(part.text);
    if (!answer || (i > 0 && !answer.grave)) continue;
    // An error at the very end means that the user is still typing.
    if (answer.grave && part.from + answer.offset >= script.trimEnd().length) break;
    return { ...answer, failure: inScript(answer.failure, script, part), offset: part.from + answer.offset };
  }
  return null;
};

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
    if (!statement.trim() || running || !session.value || !database.value) return;
    timer = window.setTimeout(async () => {
      const answer = await check(statement).catch(() => null);
      if (asked === number) finding.value = answer;
    }, pause);
  });
};
