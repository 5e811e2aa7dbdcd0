// Finds nodes by a typed value. Indexes answer first. The scans that follow take one label at a time, so that a label
// with many hits or many nodes cannot hide the hits of another label.
import { connections } from '../app/session';
import { internal } from '../bolt/connections';
import { readFailure } from '../bolt/errors';
import type { Node } from '../bolt/values';
import { quoted } from '../cypher/tokens';
import { names } from '../schema/names';
import {
  foldInCypher,
  groupByLabels,
  hitOf,
  mostFound,
  numberIn,
  patternOf,
  wordsOf,
  type Group,
  type Hit,
} from './matching';

const mostNamedKeys = 100;
const mostFloats = 32; // a longer list of floats is an embedding, whose digits would match every number
const passTime = 3000; // ms of the server's time for each pass over the labels
const returned = `RETURN n LIMIT ${mostFound + 1}`; // the extra node shows that there are more
const jsonKey = String.raw`"(?:[^"\\]|\\.)*":`;
const lateScan = `Not all nodes could be searched within ${passTime / 1000} s. An index on the property finds them at once.`;
const lateWordScan = 'All nodes were searched for the text as typed, but not all for lists and other spellings.';

export interface Findings {
  groups: Group[];
  done?: boolean;
  problem?: string;
}

const indexSeeks = async (database: string): Promise<string[]> => {
  const indexes = await connections()
    .ask(database, "SHOW INDEXES WHERE type IN ['RANGE', 'TEXT'] AND entityType = 'NODE' AND state = 'ONLINE'")
    .catch(() => []); // a user who may not list indexes has only the scans
  const seeks = indexes.flatMap(({ type, labelsOrTypes, properties }) => {
    const [[label], [key, ...more]] = [labelsOrTypes, properties] as string[][];
    const tests = ['STARTS WITH $text', type === 'TEXT' ? 'CONTAINS $text' : 'IN $values'];
    return (more.length ? [] : tests).map(
      (test) => `MATCH (n:${quoted(label)}) WHERE n.${quoted(key)} ${test} ${returned}`,
    );
  });
  return seeks.length ? [seeks.join(' UNION ALL ')] : [];
};

// A label expression for each label, the smallest first, and one for the nodes without a label.
const labelsToScan = async (database: string): Promise<string[]> => {
  const labels = (await connections().ask(database, 'CALL db.labels()')).map((row) => String(row.label));
  const size = (label: string) => names.peek().labels.get(label) ?? 0;
  return [...labels.sort((a, b) => size(a) - size(b)).map(quoted), '!%'];
};

// Named keys are read column by column, which is twenty times as fast unless there are very many.
const literalScan = (label: string, keys: string[], test: string, hasValues: boolean): string => {
  const fits = (value: string) =>
    `toLower(toStringOrNull(${value})) ${test} $lower${hasValues ? ` OR ${value} IN $values` : ''}`;
  const named = keys.length <= mostNamedKeys && keys.map((key) => fits(`n.${quoted(key)}`)).join(' OR ');
  return `MATCH (n:${label}) WHERE ${named || `any(key IN keys(n) WHERE ${fits('n[key]')})`} ${returned}`;
};

// This slower scan ignores accents and the order of the words, and looks inside lists and maps.
const wordScan = (label: string): string => `MATCH (n:${label})
  WITH n, [items IN [key IN keys(n) | [] + n[key]] WHERE size(items) <= ${mostFloats} OR NOT items[0] IS :: FLOAT] AS lists
  WITH n, reduce(text = '', items IN lists |
    text + reduce(part = '', item IN items | part + ' ' + CASE WHEN item IS :: MAP | LIST<ANY>
      THEN apoc.text.replace(apoc.convert.toJson(item), $jsonKey, '') ELSE coalesce(toStringOrNull(item), '') END)) AS text
  WITH n, ${foldInCypher('text')} AS folded
  WHERE all(pattern IN $patterns WHERE folded =~ pattern) ${returned}`;

const temporalTypes = ['date', 'datetime', 'localdatetime', 'time', 'localtime', 'duration'];

// The values that a word stands for besides itself, and how the server writes each. It writes 0.0005 as 5.0E-4.
const readingsOf = async (database: string, word: string): Promise<{ value: unknown; text: string }[]> => {
  const number = numberIn(word);
  const isTemporal = /^([+-]?\d{4,}-\d\d-\d\d|\d\d:\d\d|PT?-?\d)/i.test(word);
  const expressions =
    number === undefined
      ? isTemporal
        ? temporalTypes.map((type) => `${type}($word)`)
        : []
      : ['$number', 'toFloat($number)'];
  const parameters = { word: word.replace(/^[^[]*/, (start) => start.toUpperCase()), number: number ?? null };
  const readings = [];
  for (const expression of expressions) {
    const question = `WITH ${expression} AS value RETURN value, toString(value) AS text`;
    // The server refuses a word that is no value of this type.
    const [row] = await connections()
      .ask(database, question, parameters)
      .catch(() => []);
    if (row && (number === undefined || row.value == number))
      readings.push({ value: row.value, text: String(row.text) });
  }
  return readings;
};

const parametersFor = async (database: string, text: string) => {
  const values = (await readingsOf(database, text)).map(({ value }) => value);
  const patterns = [];
  for (const word of wordsOf(text))
    patterns.push(patternOf([word, ...(await readingsOf(database, word)).map((reading) => reading.text)]));
  return { text, values, lower: text.toLowerCase(), patterns, jsonKey };
};

// Reports the findings whenever they change, until the signal aborts the search.
export const search = async (
  database: string,
  text: string,
  signal: AbortSignal,
  report: (findings: Findings) => void,
): Promise<void> => {
  const parameters = await parametersFor(database, text);
  const hasValues = parameters.values.length > 0;
  const hits = new Map<string, Hit>();
  const tell = (state?: Partial<Findings>) =>
    signal.aborted || report({ groups: groupByLabels([...hits.values()]), ...state });
  let problem: string | undefined;
  // Returns the number of nodes that each statement has found. A timeout ends only this pass.
  const pass = async (statements: string[], late = lateScan): Promise<number[]> => {
    const counts = statements.map(() => 0);
    let timeout = passTime;
    for (const [i, statement] of statements.entries()) {
      if (signal.aborted) break;
      const row = ([node]: unknown[]) => {
        hits.set((node as Node).elementId, hitOf(node as Node, text, parameters.values));
        counts[i]++;
      };
      const { home } = connections();
      const stream = connections().stream(
        database,
        home,
        'READ',
        statement,
        parameters,
        { row },
        { timeout, metadata: internal },
      );
      signal.onabort = stream.stop;
      try {
        const { resultAvailableAfter, resultConsumedAfter } = await stream.done;
        timeout = Math.max(1, timeout - Number(resultAvailableAfter ?? 0) - Number(resultConsumedAfter ?? 0));
      } catch (error) {
        if (!readFailure(error).code.includes('TimedOut')) throw error;
        problem ??= late;
        break;
      }
      if (counts[i]) tell();
    }
    return counts;
  };
  try {
    await pass(await indexSeeks(database));
    const labels = await labelsToScan(database);
    const keys = (await connections().ask(database, 'CALL db.propertyKeys()')).map((row) => String(row.propertyKey));
    const counts = await pass(labels.map((label) => literalScan(label, keys, 'CONTAINS', hasValues)));
    // Where a scan has reached its limit, longer values may have crowded out the equal ones.
    await pass(labels.filter((_, i) => counts[i] > mostFound).map((label) => literalScan(label, keys, '=', hasValues)));
    await pass(labels.filter((_, i) => counts[i] <= mostFound).map(wordScan), lateWordScan);
    tell({ done: true, problem });
  } catch (error) {
    tell({ done: true, problem: readFailure(error).message });
  }
};
