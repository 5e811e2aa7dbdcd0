// A database's name may end in a moment of its past, or in a snapshot: sales@41, sales@before-migration.
export const isPast = (name: string) => name.includes('@');
export const presentOf = (name: string) => name.split('@')[0];
export const momentOf = (name: string): string | undefined => name.split('@')[1];
// A snapshot's name begins with a letter, and not like a duration.
export const snapshotOf = (name: string): string | undefined => /@((?!PT?(?![A-Za-z]))[A-Za-z][\w.-]*)/.exec(name)?.[1];
