// Users, roles and privileges, read and changed in `system`.
import { signal } from '@preact/signals';
import { connections } from '../app/session';
import { system, type Parameters } from '../bolt/connections';
import { backticked } from '../cypher/tokens';
import { readPrivilege } from './privileges';

export interface User {
  name: string;
  roles: string[]; // without PUBLIC
  suspended: boolean;
  mustChange: boolean; // whether the user must change the password
  home: string;
}

export const everyone = 'PUBLIC'; // the role of every user
export const changes = signal(0); // counts the changes made on this page, so that views reload after each change

const ask = (statement: string) => connections().ask(system, statement);

const userOf = (row: Parameters): User => ({
  name: String(row.user),
  roles: ((row.roles ?? []) as string[]).filter((role) => role !== everyone),
  suspended: row.suspended === true,
  mustChange: row.passwordChangeRequired === true,
  home: String(row.home ?? ''),
});

export const readUsers = async () => (await ask('SHOW USERS')).map(userOf);
export const readRoles = async () => (await ask('SHOW ROLES')).map((row) => String(row.role));

export const ofRole = (name: string) => `ROLE ${backticked(name)}`;
export const ofUser = (name: string) => (name === connections().user ? 'USER' : `USER ${backticked(name)}`);

// Reads the rows of SHOW PRIVILEGES AS COMMANDS. `whose` is a result of ofRole or ofUser.
export const readPrivileges = async (whose: string) =>
  (await ask(`SHOW ${whose} PRIVILEGES AS COMMANDS`)).map((row) => readPrivilege(String(row.command)));

export const change = async (statements: string[], parameters: Parameters = {}) => {
  await connections().writeTogether(
    system,
    statements.map((text) => ({ text, parameters })),
  );
  changes.value++;
};
