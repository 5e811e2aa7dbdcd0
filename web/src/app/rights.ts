// The user's privileges, as far as they decide which actions the page offers. The server checks each statement itself.
import { system, type Connections } from '../bolt/connections';
import { isPast } from '../database/name';
import { authDisabled, userSignal } from './session';

// The privileges, as SHOW PRIVILEGES names them, of which an activity needs at least one.
const needs = {
  read: /^(traverse|match|merge|graph_actions)$/,
  write: /^(write|merge|(create|delete)_element|(set|remove)_label|set_property|graph_actions)$/,
  create: /^(write|merge|create_element|graph_actions)$/,
  edit: /^(write|merge|set_property|graph_actions)$/,
  index: /^((create_)?(index|constraint)|database_actions)$/,
  dropIndex: /^((drop_)?(index|constraint)|database_actions)$/,
  showIndex: /^((show_)?index|database_actions)$/,
  terminate: /^(terminate_transaction|transaction_management)$/,
  past: /^(read_history|database_actions)$/,
  copy: /^(create_database|database_management|dbms_actions)$/,
};
export type Activity = keyof typeof needs;

interface Privilege {
  access: 'GRANTED' | 'DENIED';
  action: string;
  graph: string; // a name, * or HOME
  role: string;
  segment?: string; // for transactions, whose they are: USER(*) or USER(name)
}

// Null if the server has not told, or checks no privileges.
const rights = userSignal<{ privileges: Privilege[]; home: string } | null>(null);

export const readRights = async (connections: Connections): Promise<void> => {
  if (authDisabled.peek()) return;
  const privileges = await connections.ask(system, 'SHOW USER PRIVILEGES YIELD access, action, graph, role, segment');
  const [home] = await connections.ask(system, 'SHOW HOME DATABASE YIELD name');
  rights.value = { privileges: privileges as unknown as Privilege[], home: String(home?.name) };
};

// `owner` is the user whose transaction the activity concerns.
export const isGranted = (activity: Activity, database: string, owner?: string): boolean => {
  if (!rights.value) return true;
  const { privileges, home } = rights.value;
  const applies = ({ action, graph, segment }: Privilege) =>
    needs[activity].test(action) &&
    (owner === undefined || segment === 'USER(*)' || segment === `USER(${owner})`) &&
    (graph === '*' || (graph === 'HOME' ? home : graph).toLowerCase() === database.toLowerCase());
  const found = privileges.filter(applies);
  // Other denials may concern only some labels or properties.
  const deniesAll = found.some(
    ({ access, action }) =>
      access === 'DENIED' && /^(write|read_history|show_index)$|transaction|_actions$/.test(action),
  );
  // Administrators may read the past without a grant.
  const isImplied =
    activity === 'past' && privileges.some(({ role, action }) => role === 'admin' || action === 'dbms_actions');
  return !deniesAll && (isImplied || found.some(({ access }) => access === 'GRANTED'));
};

// Whether a change of this kind can succeed in the database, whose name may have a moment.
export const mayChange = (activity: Activity, database: string): boolean =>
  !isPast(database) && isGranted(activity, database);
