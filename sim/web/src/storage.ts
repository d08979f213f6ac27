// Keeps small texts across visits. Where the browser denies access to localStorage, as it may in a frame, nothing is kept.

/** `sessionStorage` belongs to one tab of the browser. */
type Store = "localStorage" | "sessionStorage";

export function recall(key: string, store: Store = "localStorage"): string | null {
  try {
    return window[store].getItem(key);
  } catch {
    return null;
  }
}

export function remember(key: string, text: string, store: Store = "localStorage") {
  try {
    window[store].setItem(key, text);
  } catch {
    // The caller's copy in memory still serves this visit.
  }
}

/** Returns a list that is kept as JSON, unless it is missing or damaged. */
export function recallList<T>(key: string, store?: Store): T[] | undefined {
  try {
    const list = JSON.parse(recall(key, store) ?? "null");
    return Array.isArray(list) ? list : undefined;
  } catch {
    return undefined;
  }
}
