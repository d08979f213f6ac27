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

export interface Catalogue {
  examples: Example[];
  faults: Snippet[];
  metrics: Snippet[];
  whyNoCluster?: string;
}

/** The name of the scenario that is made from the running cluster. */
export const thisCluster = "this-cluster";

export async function load<T>(what: "catalogue" | "fitting"): Promise<T> {
  const response = await fetch(`experiments/${what}`);
  if (!response.ok) throw new Error(`The experiments could not be loaded: ${response.statusText}.`);
  return response.json();
}
