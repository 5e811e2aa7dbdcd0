// A database's name may end in a moment of its past: sales@41.
export const isPast = (name: string) => name.includes('@');
export const presentOf = (name: string) => name.split('@')[0];
export const momentOf = (name: string): string | undefined => name.split('@')[1];
