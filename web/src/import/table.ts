// The columns and rows of a CSV text. The server parses the text with the code of lgraph_import, so the page needs no
// parser.
import type { Connections } from '../bolt/connections';

export const mostShown = 5; // rows of a preview

// The options of db.readCsv. The server guesses whatever is missing.
export interface Reading {
  name: string;
  kind?: 'nodes' | 'relationships';
  delimiter?: string;
  null?: string;
  skipLines?: bigint;
  noHeader?: boolean;
  trustHeader?: boolean;
  noQuotes?: boolean;
  key?: bigint[]; // the columns whose values no two rows may share
  stored?: Record<string, unknown[]>; // by column name: values from the database, whose type the column takes
  ends?: string[];
  types?: string[]; // by column
}
export interface Column {
  header: string;
  name: string;
  role: '' | 'ID' | 'START_ID' | 'END_ID' | 'LABEL' | 'TYPE' | 'IGNORE';
  space: string;
  type: string;
}
export interface Row {
  number: number; // the row's line number in the file
  names: string[]; // the row's labels or relationship type, according to the file
  cells: unknown[]; // one for each column
}
export type EndCell = [text: string, integer: bigint | null];
export interface Table {
  kind: 'nodes' | 'relationships';
  delimiter: string;
  columns: Column[];
  doubt: string | null; // a warning that the columns of the relationships' ends are uncertain
  decimals: string | null; // names the columns whose numbers a float may not keep
  twoKindsOfEnds: boolean;
  warnings: string[];
  problems: string[]; // the messages for the first bad rows
  goodRows: bigint;
  badRows: bigint;
  rowsWithoutEnd: bigint;
  rows: Row[];
}

export const readTable = async (
  from: Connections,
  database: string,
  text: string,
  options: Reading,
  whole: boolean,
): Promise<Table> => {
  const wanted = whole ? 'rows' : `rows[..${mostShown}] AS rows LIMIT 1`;
  const statement = `CALL db.readCsv($text, $options) YIELD summary, rows RETURN summary, ${wanted}`;
  const blocks = await from.ask(database, statement, { text, options });
  const rows = blocks.flatMap((block) => block.rows as [bigint, string[], unknown[]][]);
  return {
    ...(blocks[0].summary as Table),
    rows: rows.map(([line, names, cells]) => ({ number: Number(line), names, cells })),
  };
};

export const controls = {
  '--delimiter': 'Delimiter',
  '--skip-lines': 'Lines to skip',
  '--null': 'Text for no value',
  '--no-header': 'No header',
  '--trust-header': 'Trust the header',
  '--no-quotes': 'No quotes',
};

// The server's remedies name options of lgraph_import, for which the dialog has controls.
export const inPageTerms = (message: string): string =>
  message
    .replace(/name the two columns with --ends START,END/, 'choose the two columns, or confirm them')
    .replace(/give --ends .*/, 'confirm the ends')
    .replace(/To store such columns as strings, give --decimals.*/, 'Choose the type of each, or confirm the types.')
    .replace(/with (?=--(from|online|relationships))/, 'to lgraph_import with ')
    .replace(/(give )?(--[a-z-]+)/g, (all, verb: string | undefined, option: keyof typeof controls) =>
      controls[option] ? `${verb ? 'use ' : ''}“${controls[option]}”` : all,
    );
