// Requests to the admin port and the REST API. Paths are relative, so the UI also works under a path prefix.

export const kv = "admin/v1/client/v4/accounts/local/storage/kv";
export const faults = "admin/v1/chaos/faults";

const timeout = 30_000; // ms

export const request = (path: string, init: RequestInit) =>
  fetch(path, { signal: AbortSignal.timeout(timeout), cache: "no-store", ...init });

/** Returns the error of a response. Only the REST API has codes. */
export async function failureOf(response: Response): Promise<{ code: number; message: string }> {
  if (!response.headers.get("Content-Type")?.includes("json")) return { code: 0, message: await response.text() };
  const { error, errors } = await response.json();
  return error ? { code: 0, message: error } : errors[0];
}

/** Returns a response that has succeeded, and otherwise throws the server's error message. */
export async function succeeded(response: Response): Promise<Response> {
  if (response.ok) return response;
  const { message } = await failureOf(response);
  // The message of a profile's limit is that of Cloudflare, which does not name the cause.
  const isTooSoon = response.headers.get("Hearsay-Refusal") === "too-soon";
  throw new Error(isTooSoon ? "the profile allows only one write to a key in each second. Try again." : message);
}

/** Sends a request with body as JSON. If the request fails, it throws the server's error message. */
export async function send(method: string, path: string, body?: unknown): Promise<Response> {
  const json = body !== undefined && { body: JSON.stringify(body), headers: { "Content-Type": "application/json" } };
  return succeeded(await request(path, { method, ...json }));
}

export const fromBase64 = (text: string) => Uint8Array.from(atob(text), (c) => c.charCodeAt(0));

export const get = async <T>(path: string): Promise<T> => (await send("GET", path)).json();

/** A key. `namespace` is the title of its namespace, not the id. */
export interface Key {
  namespace: string;
  key: string;
}

/** Runs a request that changes something, shows its error if it fails, and reloads the cluster. */
export type Change = (request: () => Promise<unknown>) => void;

// These mirror node/client/diagnosis, node/client and node/fault.

export interface Summary {
  line: string;
  healthy: boolean;
  partition: string;
  cut_off: Record<string, string>;
  writes: "on time" | "delayed" | "late";
  details: string[];
  nodes: NodeSummary[];
}

export interface NodeSummary {
  id: string;
  name: string;
  region: string;
  condition: "ready" | "not ready" | "down" | "left" | "connected" | "not connected";
  staleness_seconds: number | null;
  behind: number | null;
}

export interface Status {
  id: string;
  latest_write?: LatestWrite;
  peers: { id: string; api: string }[] | null;
  events: Record<string, number>;
  started: string;
  traffic: Traffic;
}

/** Totals since a node started. */
export interface Traffic {
  requests: number;
}

/** Comparing two versions as strings orders them by age. */
export interface LatestWrite extends Key {
  version: string;
}

export interface Write {
  version: string;
  node: string;
  name: string;
  region: string;
  at: string;
}
/** The length of a value, and its first bytes. Bytes that are not UTF-8 have become U+FFFD. */
export interface Excerpt {
  bytes: number;
  begins: string;
}
export interface Entry extends Excerpt {
  write: Write;
  state: "live" | "deleted" | "expired";
  from?: string;
  arrived?: string;
  expires?: string;
  metadata_bytes?: number;
}
export interface Provenance {
  namespace: string;
  holds: Entry | null;
  /** The namespace's profile, unless that is fast. */
  profile?: string;
  /** Whether the profile hides `holds` from a read, which gets `shows` or nothing instead. */
  hidden?: boolean;
  shows?: Entry;
}
export interface Update extends Write, Excerpt {
  deleted: boolean;
  /** Up to 1 KiB of the value from `offset` on, in base64. */
  part?: string;
  offset?: number;
}
export interface Conflict {
  title: string;
  key: string;
  loser: Update;
  winner: Update;
  doubtful: boolean;
}
export interface Fault {
  id: string;
  do: string;
  from?: string[];
  to?: string[];
  on?: string[];
  groups?: string[][];
  by?: string;
  jitter?: string;
  p?: string;
  rate?: string;
  ppm?: string;
}

/** The times of an experiment are in seconds. */
export interface Experiment {
  id: string;
  name: string;
  question?: string;
  run: number;
  runs: number;
  variant?: string;
  now: number;
  length: number;
  faults?: PlannedFault[];
  phase?: string;
  verdict?: string;
  reason?: string;
  passed: boolean;
  result?: string;
}
export interface PlannedFault {
  name: string;
  from: number;
  to: number;
}

/** The number of characters of a key, a title or a value that a sentence quotes. */
export const maxQuoted = 40;

/** Shows the spaces at both ends of a text and its line breaks, and keeps other control characters from acting. */
export const visible = (text: string) =>
  text
    .replace(/^ +| +$/g, (spaces) => "␣".repeat(spaces.length))
    .replace(/\r?\n/g, "↵")
    .replaceAll("\t", "⇥")
    .replace(/[\p{Bidi_Control}\p{Cc}]/gu, "\ufffd");

/** Prepares a client's text for a sentence, which it must neither crowd out nor reverse with a control character. */
export function brief(text: string): string {
  const characters = [...visible(text)];
  return characters.slice(0, maxQuoted).join("") + (characters.length > maxQuoted ? "…" : "");
}

export const describeKey = ({ namespace, key }: Key) => `“${brief(key)}” in ${brief(namespace)}`;

export const writerOf = (write: Write) => write.name || write.node;

/** Compares two writes by age, for sorting. */
export const byVersion = (a: { version: string }, b: { version: string }) => (a.version < b.version ? -1 : 1);

export const newestOf = (entries: Iterable<Entry | null | undefined>) =>
  [...entries]
    .flatMap((entry) => entry ?? [])
    .sort((a, b) => byVersion(a.write, b.write))
    .at(-1);

/** Names a fault with its strength, as in "net.delay 2s ±50%". */
export function faultName(f: Fault): string {
  const jitter = f.jitter && f.jitter !== "0%" && `±${f.jitter}`;
  return [f.do, f.by, jitter, f.p, f.rate, f.ppm && `${f.ppm} ppm`].filter(Boolean).join(" ");
}

export function describeFault(f: Fault): string {
  const listed = (names = ["all"]) => names.join(", ");
  const name = faultName(f);
  if (f.groups) return `${name} between ${f.groups.map((names) => `(${listed(names)})`).join(" and ")}`;
  return f.on ? `${name} on ${listed(f.on)}` : `${name} from ${listed(f.from)} to ${listed(f.to)}`;
}

export const isRunning = (experiment?: Experiment) => experiment !== undefined && !experiment.verdict;

/** Says that an experiment is running, or how it has ended. The text does not change in between. */
export const describeExperiment = ({ name, verdict }: Experiment) =>
  `The experiment “${brief(name)}” ${verdict ? `has ended. ${verdict}` : "is running."}`;
