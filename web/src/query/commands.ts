// The shell's commands, which begin with a colon. Each answers with a small table.
import { go, type Page } from '../app/routes';
import { connections } from '../app/session';
import { system } from '../bolt/connections';
import { CommandError, readFailure } from '../bolt/errors';
import { fromInput } from '../bolt/values';
import { unquoted } from '../cypher/tokens';
import { readDatabases } from '../database/list';
import { chooseDatabase, homeDatabase } from '../database/state';
import { assignParameter, parameters, parameterValues, storable } from './parameters';

// A row of dbms.help.
export interface HelpEntry {
  name: string;
  kind: string;
  exact: boolean;
  signature: string;
  description: string;
  example: string | null;
  keys: { argument: string; key: string; default: string | null; meaning: string }[] | null;
}

export interface Answer {
  columns: string[];
  rows: unknown[][];
  database?: string; // the database for the following statements
  help?: HelpEntry[];
  clears?: boolean; // whether the command discards all results
}

const help: Answer = {
  columns: ['command', 'effect'],
  rows: [
    ['STATEMENT; STATEMENT', 'runs them in order, each in its own transaction, until one fails'],
    [':param NAME => VALUE', 'sets $NAME to the value of any expression; so does :param NAME: VALUE'],
    [':param {NAME: VALUE}', 'sets several parameters, also from JSON; :params is the same as :param'],
    [':param', 'lists all parameters'],
    [':param clear', 'deletes them'],
    [':use DATABASE', 'changes the database; without a name, to your home database'],
    [':use DATABASE@MOMENT', 'reads it as it was after a commit (41), at a time, or some time ago (-PT10M)'],
    [':dbs', 'lists the databases'],
    [':schema', 'shows labels, types, patterns, indexes, triggers and jobs'],
    [':cluster', 'shows the members and the running statements; so do :sysinfo and :queries'],
    [':auto STATEMENT', 'runs the statement, as it would without :auto'],
    [':clear', 'forgets all results'],
    [':help', 'shows this table'],
    [':help NAME', 'describes a clause, command, procedure or function, or lists similar names'],
    [':help clauses', 'lists the clauses of Cypher'],
    [':help commands', 'lists the administration commands'],
    [':help sql', 'lists the Cypher for the words of SQL'],
  ],
};

const helpOn = async (database: string, name: string): Promise<Answer> => {
  const found = await connections().ask(database, 'CALL dbms.help($name)', { name });
  if (!found.length)
    throw new CommandError(
      `No clause, command, procedure or function has a name like \`${name}\`. Try a part of the name.`,
    );
  return { columns: Object.keys(found[0]), rows: found.map(Object.values), help: found as unknown as HelpEntry[] };
};

const evaluate = async (database: string, expression: string): Promise<unknown> => {
  try {
    return (
      await connections().ask(
        database === system ? '' : database,
        `RETURN ${expression} AS value`,
        parameterValues(expression),
      )
    )[0].value;
  } catch (error) {
    const { code, message } = readFailure(error);
    throw code.includes('.Statement.') ? new CommandError(`Not a valid value: ${message}`) : error;
  }
};

const param = async (database: string, rest: string): Promise<Answer> => {
  if (rest === 'clear') parameters.value = new Map();
  else if (rest.startsWith('{')) {
    const json = storable(fromInput(rest)); // stays a string unless the input is JSON; a Cypher map has unquoted keys
    const map = typeof json === 'string' ? await evaluate(database, rest) : json;
    if (!map || Object.getPrototypeOf(map) !== Object.prototype)
      throw new CommandError('Write `:param {NAME: VALUE, ...}`.');
    for (const [name, value] of Object.entries(map)) assignParameter(name, value);
  } else if (rest) {
    const [, name, expression] =
      /^\$?(`[^`]+`|[\p{L}\p{N}_]+)(?:\s*=>|\s*:|\s+(?![\s=:]))\s*(\S.*)$/su.exec(rest) ?? [];
    if (!name) throw new CommandError('Write `:param NAME => VALUE`.');
    assignParameter(unquoted(name), await evaluate(database, expression));
  }
  return { columns: ['parameter', 'value'], rows: [...parameters.value].map(([name, { value }]) => [name, value]) };
};

const use = async (rest: string): Promise<Answer> => {
  const database = await chooseDatabase(connections(), rest.replaceAll('`', '') || (await homeDatabase(connections())));
  return { columns: ['database'], rows: [[database]], database };
};

const databases = async (): Promise<Answer> => ({
  columns: ['name', 'aliases', 'access', 'status', 'home'],
  rows: (await readDatabases()).map((one) => [one.name, one.aliases, one.access, one.currentStatus, one.home]),
});

const open = (page: Page): Answer => {
  go(page);
  return { columns: ['page'], rows: [[page]] };
};

export const runCommand = async (database: string, line: string): Promise<Answer> => {
  const [, name, rest] = /^:(\S*)\s*(.*)$/s.exec(line)!;
  switch (name) {
    case 'help':
      return rest && !rest.startsWith(':') ? helpOn(database, rest) : help;
    case 'param':
    case 'params':
      return param(database, rest);
    case 'use':
      return use(rest);
    case 'schema':
    case 'cluster':
      return open(name);
    case 'queries':
    case 'sysinfo':
      return open('cluster');
    case 'dbs':
      return databases();
    case 'clear':
      return { columns: [], rows: [], clears: true };
    case 'begin':
    case 'commit':
    case 'rollback':
      throw new CommandError(`Here each statement is a transaction. \`:${name}\` works in the shell, \`lgraph_cli\`.`);
    default:
      throw new CommandError(`Graft Browser has no command \`:${name}\`. \`:help\` lists those that it has.`);
  }
};
