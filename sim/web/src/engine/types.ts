// The JSON of the Go packages sim/lesson and sim/stage. Times are virtual milliseconds since the scene began.
// Nodes, people, operations and messages are indices into their lists.

export type Model = 'eventual' | 'monotonic-reads' | 'read-your-writes' | 'causal' | 'bounded-staleness' | 'all' | 'local'

export interface Lesson {
  id: string
  kind: 'lesson' | 'sandbox' | 'break' | 'guess'
  title: string
  story: string
  regions: { id: string; name: string; at: [latitude: number, longitude: number] }[]
  nodes: { id: string; name: string; region: number }[]
  people: string[]
  keys: string[]
  /** The prediction. A run with the first setting answers it. */
  question?: Question
  /** The id of the badge that the first setting breaks, or that the player must break. */
  anomaly?: string
  /** A lesson has two: without the knob, and with it. The sandbox has one for each model. */
  settings: Setting[]
  /** What the knob costs, and the id of the price that shows it. */
  price?: { id: string; text: string }
  /** The last question. A run with `check: true` answers it. */
  check?: Question & { explanation: string }
  elsewhere?: { system: string; setting: string; url: string }[]
  /** The rules of a game of kind `break`. */
  rules?: { faults: number; allowed: Fault['do'][]; hint: string; solution: Action[] }
}

export interface Question {
  text: string
  choices: { text: string }[]
}

export interface Setting {
  id: string
  label: string
  /** The header or flag of hearsay. */
  code?: string
  /** To be shown after the run. */
  explanation: string
}

/** A request names a run completely. */
export interface Request {
  lesson: string
  seed: number
  /** The default is the first. */
  setting?: string
  /** Plays the scene of the last question in place of a setting. */
  check?: boolean
  /** At most 200. Append new ones: all that happened before their time then stays. */
  actions?: Action[]
}

export type Action = Ask | Fault

/** A person asks one thing at a time, and waits 2 s at most. A list shows up to 8 keys from `key` on. */
export interface Ask {
  do: 'get' | 'put' | 'delete' | 'list'
  at: number
  person: number
  node: number
  key: string
  value?: string
  /** The default is that of the setting. `causal` is with a bookmark, `eventual` without. */
  model?: Model
}

/**
 * `cut` and `slow` affect the link from `node` to `to`, one way. `isolate` cuts all links of `node`.
 * `hold` and `drop` name a message: `at`, `node` and `to` are its `sent`, `from` and `to`.
 */
export interface Fault {
  do: 'cut' | 'slow' | 'isolate' | 'freeze' | 'kill' | 'skew' | 'hold' | 'drop'
  at: number
  node: number
  to?: number
  /** The default is until the end. Set it to mend a fault. A held message arrives this much later. */
  for?: number
  /** Of `skew` and `slow`. */
  by?: number
}

/** A whole run. Lists with times are sorted by them. Times below 0 set the scene. */
export interface Recording {
  digest: string
  duration: number
  operations: Operation[]
  messages: Message[]
  holdings: Holding[]
  /** The lesson's and the learner's. `ends` tells of the heal, if the run has one. */
  faults: (Fault & { for: number; text: string; ends?: string })[]
  badges: Badge[]
  prices: Price[]
  /** The right choice of the question, or -1 if the run fits none. */
  answer: number
  /** Of games. `won` is for kind `break`. In kind `guess`, the text names the `operations`. */
  verdict?: { won: boolean; text: string; operations?: number[] }
  /** A broken promise of hearsay: a bug. */
  violation?: string
  commands: { native: string; live: string }
}

export interface Operation {
  do: Ask['do']
  person: number
  node: number
  key: string
  invoked: number
  returned: number
  outcome: 'ok' | 'failed' | 'unknown'
  /** Written or read, empty for nothing. A list joins its values with commas. */
  value: string
  /** The read missed a write that was saved or read before it began. */
  stale: boolean
  /** The read shows the winner of a lost update. */
  lost: boolean
  /** Ken reads page in Tokyo and gets “old”. */
  text: string
  why: string
  /** A long wait in two sentences, for `invoked` and `returned`. */
  begins?: string
  ends?: string
}

/** Only messages that carry writes are recorded. */
export interface Message {
  from: number
  to: number
  sent: number
  /** For a lost message: when it would have arrived. */
  arrives: number
  lost: boolean
  /** Operations. */
  writes: number[]
}

/** What a node holds under a key, from `at` until the next holding of both. Before the first it holds nothing. */
export interface Holding {
  at: number
  node: number
  key: string
  /** Empty for nothing. */
  value: string
  /** The operation, or -1. */
  write: number
  /** Another node holds a write that will replace it. */
  stale: boolean
  why: string
  /** The messages that brought it, from the writer's node on. */
  path: number[]
}

export interface Badge {
  id: string
  /** In plain words, and as the literature has it. */
  label: string
  term: string
  /** The run's model rules a violation out. Otherwise an unbroken badge only happened to hold. */
  guaranteed: boolean
  broken?: { at: number; text: string; operations: number[] }
}

export interface Price {
  id: string
  label: string
  value: number
  unit: 'ms' | ''
  /** The slowest request did not succeed. */
  failed: boolean
}
