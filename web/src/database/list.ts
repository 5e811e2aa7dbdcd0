// The databases that the user may know of. There may be tens of thousands, so lists show only the best matches.
import { connections } from '../app/session';
import { system } from '../bolt/connections';

export interface DatabaseInfo {
  name: string;
  aliases: string[];
  access: string;
  currentStatus: string;
  home: boolean;
}

export const readDatabases = async () =>
  (await connections().ask(
    system,
    'SHOW DATABASES YIELD name, aliases, access, currentStatus, home',
  )) as unknown as DatabaseInfo[];

export const isTaken = (all: DatabaseInfo[], wanted: string) =>
  all.some(({ name, aliases }) => [name, ...aliases].some((each) => each.toLowerCase() === wanted.toLowerCase()));

// Returns the databases whose name or alias contains the typed text: an exact match first, then prefix matches. Without
// a text, the current and the home database come first.
export const matching = (all: DatabaseInfo[], typed: string, current = ''): DatabaseInfo[] => {
  const text = typed.toLowerCase();
  const rank = ({ name, aliases, home }: DatabaseInfo) => {
    if (!text) return name === current ? 0 : home ? 1 : 2;
    const names = [name, ...aliases].map((each) => each.toLowerCase());
    if (names.includes(text)) return 0;
    return names.some((each) => each.startsWith(text)) ? 1 : names.some((each) => each.includes(text)) ? 2 : 3;
  };
  const ranks: DatabaseInfo[][] = [[], [], [], []];
  for (const info of all) ranks[rank(info)].push(info);
  return ranks.slice(0, 3).flat();
};
