// The sentences about a run, and the moments at which a presenter stops to show them.

import type { Lesson, Recording, ReplicaValue } from "../engine";
import { list } from "../format";
import type { Recorded } from "./run";
import { isOdd } from "./scene";

/** Events that are less than this many virtual ms apart share a caption. */
const oneMoment = 1;
/** A caption names at most this many nodes that a write has reached. */
const maxReached = 4;
/** The sentences of one moment share a caption as long as it has at most this many letters. */
const maxLetters = 170;

export interface Line {
  at: number;
  text?: string;
  /** The line is about a stale read or a failed request, and `why` is the reason for that. */
  odd?: boolean;
  why?: string;
  decisive?: boolean;
  arrival?: Arrival;
  /** The next caption takes the place of this one, so a presenter does not stop here. */
  passing?: boolean;
}

/** The arrival of a write at some nodes. */
interface Arrival {
  write: number;
  nodes: number[];
  /** The node that has sent the write to the last of them. */
  sender: number;
  /** All replicas are equal afterwards. */
  agreed: boolean;
}

/** Returns a line as it is spoken. The first word stands for the cross that the page shows. */
export const sentenceOf = (line?: Line) => [line?.odd && "Problem:", line?.text, line?.why].filter(Boolean).join(" ");

const byTime = (a: Line, b: Line) => a.at - b.at;

/** Returns a line for each fault, operation and note. */
export function linesOf({ faults, operations, notes = [] }: Recording): Line[] {
  const lines: Line[] = [
    ...faults.flatMap((f) => [
      { at: Math.max(0, f.at), text: f.text },
      { at: f.at + f.for, text: f.ends },
    ]),
    ...operations
      .filter((o) => o.invoked >= 0)
      .flatMap((o) => [
        { at: o.invoked, text: o.begins },
        { at: o.returned, text: o.ends ?? o.text, odd: isOdd(o), why: isOdd(o) ? o.why : undefined },
      ]),
    ...notes,
  ];
  return lines.filter((l) => l.text).sort(byTime);
}

/** Returns a line without text for each time that a node takes over another node's write, unless a note describes that moment. */
function arrivalsOf({ values, operations, messages, notes = [] }: Recording): Line[] {
  const held = new Map<string, ReplicaValue>();
  return values.flatMap((value) => {
    const { at, node, key, write, path } = value;
    const isNew = held.get(`${node} ${key}`)?.write !== write;
    held.set(`${node} ${key}`, value);
    const hasArrived = isNew && path.length > 0 && operations[write].invoked >= 0;
    if (!hasArrived || notes.some((n) => Math.abs(n.at - at) < oneMoment)) return [];
    const agreed = [...held.values()].every((v) => !v.stale);
    return { at, arrival: { write, nodes: [node], sender: messages[path.at(-1)!].from, agreed } };
  });
}

function describeArrival(lesson: Lesson, recording: Recording, { write, nodes, sender, agreed }: Arrival): string {
  const { person, value, node: origin } = recording.operations[write];
  const what = `${lesson.people[person]}’s ${value ? `“${value}”` : "deletion"}`;
  const where = list(nodes.map((node) => lesson.nodes[node].name));
  const detour = nodes.length === 1 && sender !== origin ? ` by way of ${lesson.nodes[sender].name}` : "";
  return `${what} reaches ${where}${detour}.${agreed ? " All replicas now agree." : ""}`;
}

/** Gives the decisive moment its own line, if playback stops there. That is the only line that keeps its reason. */
function withDecisive({ recording, climax }: Recorded): Line[] {
  const { at, text } = recording.decisive;
  const lines = linesOf(recording).map((l) => ({ ...l, why: undefined }));
  if (at !== climax || !text) return lines;
  const operation = recording.operations.find((o) => o.returned === at && o.text === text);
  const odd = operation && isOdd(operation);
  // A list has a reason for each of its keys, for which only the log has room.
  const why = odd && (operation.listed?.length ?? 0) <= 1 ? operation.why : undefined;
  const others = lines.filter((l) => l.at !== at || l.text !== (operation?.ends ?? text));
  return [...others, { at, text, odd, why, decisive: true }];
}

/** Returns the captions of a run in the order of their times. The decisive one comes after all others of its moment. */
export function captionsOf(run: Recorded): Line[] {
  const { lesson, recording } = run;
  const arrivals = lesson.kind === "lesson" ? arrivalsOf(recording) : [];
  const captions = [...arrivals, ...withDecisive(run)].sort(byTime);

  for (const [i, caption] of captions.entries()) {
    const previous: Line | undefined = captions[i - 1];
    const { arrival } = caption;
    if (arrival && arrival.write === previous?.arrival?.write && previous.arrival.nodes.length < maxReached) {
      arrival.nodes.unshift(...previous.arrival.nodes);
      previous.passing = true;
    }
    if (arrival) caption.text = describeArrival(lesson, recording, arrival);
    if (caption.text === previous?.text) caption.text = `Once more: ${caption.text}`;
    if (previous && !previous.passing && !previous.decisive && caption.at - previous.at < oneMoment) {
      previous.passing = true;
      const both = `${previous.text} ${caption.text}`;
      const isSummary = caption.decisive && lesson.topic;
      if (!isSummary && both.length <= maxLetters) caption.text = both;
    }
  }
  return captions;
}

/**
 * Returns the times at which a presenter stops. Those are the captions up to the climax. A run on the map goes on from
 * there until the replicas agree, unless a fault has to end first: its explanation needs it in the picture.
 */
export function stopsOf(run: Recorded): number[] {
  const { lesson, recording, climax } = run;
  const captions = captionsOf(run);
  const agreement = captions.findLast((c) => c.arrival?.agreed)?.at ?? 0;
  const healsFirst = recording.faults.some((f) => climax < f.at + f.for && f.at + f.for <= agreement);
  const end = lesson.topic || healsFirst ? climax : Math.max(climax, agreement);
  // The faults of time 0 are in the picture before the run begins.
  const beginsAtOnce = recording.operations.some((o) => o.invoked === 0);
  const steps = captions.filter((c) => !c.passing && c.at < end && (c.at > 0 || beginsAtOnce));
  return [...new Set([...steps.map((c) => c.at), climax, end])].sort((a, b) => a - b);
}
