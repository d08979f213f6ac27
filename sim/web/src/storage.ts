// Keeps small texts across visits. Where the browser denies access to localStorage, as it may in a frame, nothing is kept.

export function recall(key: string): string | null {
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

export function remember(key: string, text: string) {
  try {
    localStorage.setItem(key, text);
  } catch {
    // The caller's copy in memory still serves this visit.
  }
}
