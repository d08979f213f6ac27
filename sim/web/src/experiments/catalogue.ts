// What the tab Experiments offers. The Go types in cmd/internal/webrun and sim/examples document each field.

export interface Example {
  name: string;
  topic: string;
  question: string;
  text: string;
  teaser?: string;
  seconds?: number;
}

export interface Snippet {
  line: string;
  about: string;
}

export interface Snippets {
  faults: Snippet[];
  metrics: Snippet[];
}

export interface Catalogue {
  examples: Example[];
  logs: string[];
  whyNoCluster?: string;
}

/** The name of the scenario that is made from the running cluster. */
export const thisCluster = "this-cluster";

export async function load<T>(what: "catalogue" | "fitting" | `snippets/${string}`): Promise<T> {
  const response = await fetch(`experiments/${what}`).catch(() => undefined);
  if (!response) throw new Error("hearsay does not respond. Check that it is running, and reload this page.");
  if (!response.ok) throw new Error(`The experiments could not be loaded: ${response.statusText}.`);
  return response.json();
}
