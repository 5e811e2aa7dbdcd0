// Builds the GRANT and DENY statements that the page offers, and parses the privileges that the server lists.
import { backticked, nameFrom } from '../cypher/tokens';

export interface Offer {
  name: string; // as in a statement; {} stands for properties
  words: string;
  on: 'GRAPH' | 'DATABASE' | 'DBMS';
  elements?: boolean; // can be limited to labels or relationship types
}

export const offers: Offer[] = [
  { on: 'GRAPH', name: 'MATCH {}', words: 'Find and read', elements: true },
  { on: 'GRAPH', name: 'TRAVERSE', words: 'Find', elements: true },
  { on: 'GRAPH', name: 'READ {}', words: 'Read properties', elements: true },
  { on: 'GRAPH', name: 'WRITE', words: 'Write' },
  { on: 'GRAPH', name: 'CREATE', words: 'Create', elements: true },
  { on: 'GRAPH', name: 'DELETE', words: 'Delete', elements: true },
  { on: 'GRAPH', name: 'SET PROPERTY {}', words: 'Set properties', elements: true },
  { on: 'GRAPH', name: 'MERGE {}', words: 'Find, create and set properties', elements: true },
  { on: 'GRAPH', name: 'SET LABEL *', words: 'Add labels' },
  { on: 'GRAPH', name: 'REMOVE LABEL *', words: 'Remove labels' },
  { on: 'GRAPH', name: 'ALL GRAPH PRIVILEGES', words: 'Read and write all data' },
  { on: 'DATABASE', name: 'ACCESS', words: 'Open the database' },
  { on: 'DATABASE', name: 'READ HISTORY', words: 'Read the past and snapshots' },
  { on: 'DATABASE', name: 'NAME MANAGEMENT', words: 'Introduce labels, types and keys' },
  { on: 'DATABASE', name: 'INDEX MANAGEMENT', words: 'Manage indexes' },
  { on: 'DATABASE', name: 'CONSTRAINT MANAGEMENT', words: 'Manage constraints' },
  { on: 'DATABASE', name: 'SHOW INDEX', words: 'See indexes' },
  { on: 'DATABASE', name: 'SHOW CONSTRAINT', words: 'See constraints' },
  { on: 'DATABASE', name: 'SHOW TRANSACTION (*)', words: 'See the transactions of others' },
  { on: 'DATABASE', name: 'TRANSACTION MANAGEMENT (*)', words: 'See and end transactions' },
  { on: 'DATABASE', name: 'START', words: 'Start the database' },
  { on: 'DATABASE', name: 'STOP', words: 'Stop the database' },
  { on: 'DATABASE', name: 'ALL DATABASE PRIVILEGES', words: 'Open it, read its past and manage its schema' },
  { on: 'DBMS', name: 'USER MANAGEMENT', words: 'Manage users' },
  { on: 'DBMS', name: 'ROLE MANAGEMENT', words: 'Manage roles' },
  { on: 'DBMS', name: 'PRIVILEGE MANAGEMENT', words: 'Manage privileges' },
  { on: 'DBMS', name: 'DATABASE MANAGEMENT', words: 'Manage databases' },
  { on: 'DBMS', name: 'ALIAS MANAGEMENT', words: 'Manage aliases' },
  { on: 'DBMS', name: 'EXECUTE PROCEDURE *', words: 'Call procedures' },
  { on: 'DBMS', name: 'EXECUTE ADMIN PROCEDURES', words: 'Call administrative procedures' },
  { on: 'DBMS', name: 'ALL DBMS PRIVILEGES', words: 'Administer the cluster' },
];

// The sets of privileges that a role needs to work in a database.
export const bundles: Record<string, string[]> = {
  Read: ['ACCESS', 'MATCH {}'],
  'Read and write': ['ACCESS', 'MATCH {}', 'WRITE', 'NAME MANAGEMENT'],
  'Read, write and manage the schema': ['ALL DATABASE PRIVILEGES', 'ALL GRAPH PRIVILEGES'],
};

export interface Grant {
  verb: 'GRANT' | 'DENY';
  choice: string; // a bundle, or the name of an offer
  database: string; // a database's name, or * for all databases
  elements: string; // ELEMENTS, NODES or RELATIONSHIPS
  names: string; // comma-separated labels or types; empty means all
  properties: string; // comma-separated property keys; empty means all
}

// The names in a field, which are separated by commas.
export const namesIn = (text: string): string[] => text.split(',').map(nameFrom).filter(Boolean);

const listed = (text: string) =>
  namesIn(text)
    .map((name) => (name === '*' ? name : backticked(name)))
    .join(', ') || '*';

export const grantStatements = (role: string, grant: Grant): string[] => {
  const bundle = bundles[grant.choice];
  return (bundle ?? [grant.choice]).map((name) => {
    const { on, elements } = offers.find((offer) => offer.name === name)!;
    const privilege = name.replace('{}', () => `{${listed(bundle ? '' : grant.properties)}}`);
    const scope = on === 'DBMS' ? on : `${on} ${grant.database === '*' ? '*' : backticked(grant.database)}`;
    const limit =
      elements && !bundle && grant.elements !== 'ELEMENTS' ? ` ${grant.elements} ${listed(grant.names)}` : '';
    return `${grant.verb} ${privilege} ON ${scope}${limit} TO ${backticked(role)}`;
  });
};

export interface Privilege {
  denied: boolean;
  scope: string; // the heading in the list: a database's name, or a description of a wider scope
  named: boolean; // the scope is one database
  text: string; // the privilege, without its scope and role
  words: string;
  role: string;
  revoke: string; // the statement that revokes this privilege
}

const name = '(?:`[^`]*`)+';
const target = `HOME \\w+|DBMS|ALL DATA|(?:GRAPH|DATABASE) (\\*|${name})`;
const form = new RegExp(`^(GRANT|DENY) ((?:\`[^\`]*\`|[^\`])+?) ON (${target})(.*) TO (${name})$`, 's');
const bare = (quoted: string) => quoted.slice(1, -1).replaceAll('``', '`').replaceAll('\\u005C', '\\');
const tidy = (text: string) =>
  text.replace(new RegExp(name, 'g'), (quoted) => (/^`\w+`$/.test(quoted) ? bare(quoted) : quoted));
const otherWords: Record<string, string> = {
  LOAD: 'Load CSV files',
  'EXECUTE USER DEFINED FUNCTION *': 'Call functions',
};

// Parses a row of SHOW PRIVILEGES AS COMMANDS. A command of an unknown form is listed verbatim.
export const readPrivilege = (command: string): Privilege => {
  const common = {
    denied: command.startsWith('DENY'),
    revoke: `REVOKE ${command.replace(new RegExp(` TO (?=${name}$)`), ' FROM ')}`,
  };
  const [, , what, on, database, limit, role] = form.exec(command) ?? [];
  if (!what) return { ...common, scope: 'Other', named: false, text: command, words: '', role: '' };
  const named = !!database && database !== '*';
  const kind = what.replace(/\{.*\}/s, '{}');
  return {
    ...common,
    named,
    scope: named
      ? bare(database)
      : database
        ? 'All databases'
        : on.startsWith('HOME')
          ? 'The home database'
          : 'The cluster',
    text: tidy(what + limit),
    words: offers.find((offer) => offer.name === kind)?.words ?? otherWords[kind] ?? '',
    role: bare(role),
  };
};
