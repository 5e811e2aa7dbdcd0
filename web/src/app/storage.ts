// State kept between visits: appearance, history, saved queries. Never a password.
export const load = <T>(key: string, otherwise: T): T => {
  try {
    const text = localStorage.getItem(`graft.${key}`);
    return text === null ? otherwise : (JSON.parse(text) as T);
  } catch {
    return otherwise; // a private window, or data written by another version
  }
};

// Returns false if the storage is full or switched off. The page works without it.
export const store = (key: string, value: unknown): boolean => {
  try {
    localStorage.setItem(`graft.${key}`, JSON.stringify(value));
    return true;
  } catch {
    return false;
  }
};

// Calls `reload` whenever another tab has stored something. Tests of logic have no window.
export const onStoredElsewhere = (reload: () => void) => globalThis.addEventListener?.('storage', reload);

export const discard = (key: string) => {
  try {
    localStorage.removeItem(`graft.${key}`);
  } catch {
    // The storage is switched off.
  }
};

// For the next page that this tab loads, which takes it once. Never a token.
export const putAside = (key: string, value: unknown) => {
  try {
    sessionStorage.setItem(`graft.${key}`, JSON.stringify(value));
  } catch {
    // As above.
  }
};

export const takeBack = <T>(key: string): T | null => {
  try {
    const text = sessionStorage.getItem(`graft.${key}`);
    sessionStorage.removeItem(`graft.${key}`);
    return JSON.parse(text ?? 'null') as T | null;
  } catch {
    return null;
  }
};
