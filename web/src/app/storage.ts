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
