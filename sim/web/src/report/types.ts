// The JSON of a report. The Go types in package sim/report document each field. Times are in seconds.

export interface Report {
  name: string;
  question?: string;
  scenario?: string;
  program: string;
  live?: boolean;
  summary: Summary;
  plots?: Plot[];
  properties: Record<string, string>;
  runs: Run[];
  omitted?: number;
  omitted_failed?: number;
}

export type Outcome = "passed" | "safety" | "unpromised" | "liveness" | "command" | "expectation" | "unchecked";

export interface Setting {
  name: string;
  value: string;
}

export interface Summary {
  runs: number;
  variants: { settings?: Setting[]; transcript?: string[] }[];
  metrics: Metric[];
  other_metrics?: Metric[];
  over_time?: Metric[];
  curves?: Metric[];
  basis: string;
  defaults?: string;
  checks: Check[];
  notes?: string[];
  outcome: Outcome | "missing" | "measured";
  verdict: string;
  failure?: { seed: number; message: string };
}

export interface Metric {
  label: string;
  part?: Setting[];
  period?: { from: number; to: number };
  unit: Measurement["unit"];
  estimates: ({ mean: number; interval?: { low: number; high: number }; seeds: number; text: string } | null)[];
  /** The second of two variants minus the first. */
  difference?: { text: string };
}

export interface Check {
  label: string;
  assertion: string;
  status: "holds" | "fails" | "not seen" | "not checked";
  result?: string;
  fails_in?: string[];
  first?: string;
  note?: string;
}

export interface Plot {
  name: string;
  title: string;
  svg: string;
  csv: string;
  curve?: boolean;
}

export interface Run {
  seed: number;
  variant?: Setting[];
  outcome: Outcome;
  vacuous?: boolean;
  message?: string;
  replay: string;
  digest?: string;
  simulated?: number;
  took?: number;
  events?: number;
  operations: number;
  nodes: number;
  failure?: Failure;
  verdicts: Verdict[];
  properties: { name: string; checked: number; violations: number; message?: string }[];
  level: string[] | null;
  untested?: string;
  metrics: Measurement[] | null;
  refusals?: { kind: string; region: string; reason: string; count: number }[];
  denied?: string[];
  notes?: string[];
  application?: Application;

  timeline?: Timeline;
  traffic?: { writes: number; by_class: (Flow & { class: string })[]; by_regions: (Flow & RegionPair)[] };
  clocks?: { max_skew: number; at: number[] | null; nodes: { node: string; errors: number[] }[] };
  keys?: Key[];
  spread?: Spread;
}

export interface Spread {
  regions: Location[];
  home: number[];
  faults: { name: string; from: number; to: number }[];
  end: number;
  writes: SpreadWrite[];
  profile?: string;
  overtakes_pushes?: boolean;
}

export interface Location {
  id: string;
  name?: string;
  city?: string;
  latitude: number;
  longitude: number;
}

export interface SpreadWrite {
  unread?: boolean;
  at: number;
  node: number;
  arrived: (number | null)[];
  absent?: NodePeriod[];
  lost?: NodePeriod[];
}

export interface NodePeriod {
  node: number;
  from: number;
  to: number | null;
}

/** The types of package sim/consistency/application. */
export interface Application {
  command: string;
  message: string;
  requests: number;
  failed: number;
  applied: number;
  faults?: Record<string, number>;
  findings: Finding[];
  lost_updates?: LostUpdate[];
  notes?: string[];
}

export interface Finding {
  name: string;
  violations: number;
  undecided?: number;
  checked: number;
  message?: string;
}

export interface LostUpdate {
  key: string;
  possible?: boolean;
  read: Step;
  lost: Step;
  write: Step;
}

export interface Step {
  version?: string;
  text: string;
}

export interface Failure {
  violates: string;
  expected?: boolean;
  sentence: string;
  size: string;
  replay: string;
  diagram?: FailureDiagram;
  turning_point?: string;
  chances?: { from: number; failed: number; runs: number }[];
}

export interface FailureDiagram {
  nodes: string[];
  messages?: { from: number; to: number; sent: number; arrives: number; lost?: boolean; chunk?: boolean }[];
  holds?: Period[];
  faults?: Period[];
  notes: { at: number; node: number; kind?: "wrote" | "observed" | "wrong"; client?: string; text: string }[];
}

export interface Period {
  node: number;
  from?: number;
  until?: number;
  label?: string;
}

export interface Verdict {
  verb: string;
  subject: string;
}

export interface Measurement {
  name: string;
  value: number;
  unit: "s" | "share" | "B" | "";
  of?: number;
  description?: string;
}

export interface Timeline {
  to: number;
  healed: number;
  faults: Fault[];
  dots: [start: number, latency: number, kind: number, outcome: number][] | null;
  width: number;
  buckets: Bucket[];
  regions?: { name: string; buckets: Bucket[] }[];
}

export interface Bucket {
  outcomes: [ok: number, failed: number, unknown: number];
  stale: number;
  writes: [p50: number | null, p95: number | null, p99: number | null, max: number | null];
  resolved_lag: [p50: number | null, max: number | null];
}

export interface Fault {
  kind: string;
  from: number;
  to: number;
  what: string;
}

export interface RegionPair {
  from: string;
  to: string;
}

interface Flow {
  messages: number;
  bytes: number;
}

export interface Key {
  name: string;
  versions: number;
  violates?: string;
  at: number;
  span: number;
  events: KeyEvent[];
}

export interface KeyEvent {
  node: string;
  kind: "put" | "delete" | "get" | "list" | "held";
  at: number;
  until: number;
  version: number;
  session: number;
  in_witness?: boolean;
}
