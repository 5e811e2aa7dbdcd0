// State kept between visits: appearance, history, saved queries. Never a password.
export const load = <T>(key: string, otherwise: T): T => {
  try {
    const text = localStorage.getItem(`graft.${key}`);
    return text === null ? otherwise : (JSON.parse(text) as T);
  } catch {
    return otherwise; // a private window, or data written by another version
  }
};

export const store = (key: string, value: unknown) => {
  try {
    localStorage.setItem(`graft.${key}`, JSON.stringify(value));
  } catch {
    // Full, or a private window: the page works without.
  }
};

export const discard = (key: string) => {
  try {
    localStorage.removeItem(`graft.${key}`);
  } catch {
    // As above.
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
