// The details of a message or an operation that the learner has selected in the diagram.

import type { RefObject } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Action, Lesson, Message, Operation } from "../engine";
import { duration, plural } from "../format";
import type { Recorded } from "../learn/run";
import { maxDetailed } from "../learn/scene";
import { isCall } from "./figure";
import { kinds, meaningOf } from "./glossary";
import type { RunItem } from "./recording";

interface Props {
  run: Recorded;
  item: RunItem;
  panel: RefObject<HTMLElement | null>;
  close: () => void;
  previous?: () => void;
  next?: () => void;
}

export function Details({ run, item, panel, close, previous, next }: Props) {
  const { lesson } = run;
  // On a phone the details open below the diagram, where they could go unnoticed.
  useLayoutEffect(() => {
    const firstLines = 150; // px
    const hidden = panel.current!.getBoundingClientRect().top + firstLines - innerHeight;
    if (hidden > 0) scrollBy(0, hidden);
  }, []);
  return (
    <section
      ref={panel}
      class="details"
      aria-label="Selected message"
      tabIndex={0}
      onKeyDown={(e) => e.key === "Escape" && close()}
    >
      <div class="spread">
        <h2>
          {isCall(item) ? titleOf(lesson, item.operation) : item.title}
        </h2>
        <button class="small" aria-label="Previous message" aria-disabled={!previous} onClick={previous}>
          ‹
        </button>
        <button class="small" aria-label="Next message" aria-disabled={!next} onClick={next}>
          ›
        </button>
        <button class="small" aria-label="Close the message" onClick={close}>
          ✕
        </button>
      </div>
      {isCall(item) ? <Exchange run={run} operation={item.operation} /> : <Contents run={run} message={item.message} />}
    </section>
  );
}

const titleOf = ({ people, nodes }: Lesson, { person, node, quorum }: Operation) =>
  `Request from ${people[person]} to ${quorum ? "a quorum" : nodes[node].name}`;

const hasHappened = ({ watched, time }: Recorded, at: number) => watched || at <= time;

function Exchange({ run, operation: o }: { run: Recorded; operation: Operation }) {
  const ended = hasHappened(run, o.returned);
  return (
    <>
      <p class="note">
        Sent at {duration(o.invoked)},{" "}
        {ended
          ? `${o.outcome === "unknown" || o.quorum?.gaveUp ? "given up" : "answered"} after ${duration(o.returned - o.invoked)}`
          : "not answered yet"}
        .
      </p>
      {ended ? (
        <>
          <p>{o.text}</p>
          <p>{o.why}</p>
        </>
      ) : (
        <p>{o.begins}</p>
      )}
      <p class="note">People are right next to their own node, so a request takes no time to get there.</p>
    </>
  );
}

function Contents({ run, message: m }: { run: Recorded; message: Message }) {
  const { type, fields } = run.recording.contents[m.content];
  function fate() {
    if (m.lost) return hasHappened(run, (m.sent + m.arrives) / 2) ? "lost on the way" : "still on its way";
    if (m.arrives > run.recording.duration) return "held back until the run ends";
    return hasHappened(run, m.arrives) ? `arrives ${duration(m.arrives - m.sent)} later` : "still on its way";
  }
  return (
    <>
      <p>
        {kinds[m.kind].purpose}{" "}
        <span class="note">
          Sent at {duration(m.sent)}, {fate()}.
        </span>
      </p>
      <Interfere run={run} message={m} />
      <table>
        <caption>
          Its contents, a <code>{type}</code>
        </caption>
        <tbody>
          {fields.map(([name, value]) => (
            <tr>
              <th scope="row">
                <code>{name}</code>
              </th>
              <td>{value}</td>
              <td>{meaningOf(type, name)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </>
  );
}

const delays = [50, 200, 1000, 3000]; // ms

const targetsMessage = (a: Action) => a.do === "hold" || a.do === "drop";

/** Lets the learner drop or delay a message, and then plays the run again from the moment at which it is sent. */
function Interfere({ run, message: m }: { run: Recorded; message: Message }) {
  const [delay, setDelay] = useState(200);
  const { rules } = run.lesson;
  const actions = run.wanted.actions ?? [];
  const target = { at: m.sent, node: m.from, to: m.to };
  const own = actions.find(
    (a) => targetsMessage(a) && a.at === m.sent && a.node === m.from && "to" in a && a.to === m.to,
  );
  // The learner's changes to later messages are given up, because those messages may no longer be sent.
  const kept = actions.filter((a) => a !== own && !(targetsMessage(a) && a.at > m.sent));
  // A message that waits behind a delayed one is late already, and its own delay must come on top of that.
  const holds = kept.flatMap((a) => (a.do === "hold" && a.node === m.from && a.to === m.to ? a : []));
  const alreadyLate = Math.max(0, ...holds.map((a) => Math.ceil(a.at + (a.for ?? 0) - m.sent)));
  const companions = [...run.recording.messages, ...run.recording.protocol].filter(
    (o) => o !== m && o.sent === m.sent && o.from === m.from && o.to === m.to,
  ).length;
  const allowed = (kind: "hold" | "drop") =>
    !m.lost && (!rules || (rules.allowed.includes(kind) && kept.length < rules.faults));
  function apply(...added: Action[]) {
    // What follows a loss is the work of the messages that are hidden at first.
    if (added[0]?.do === "drop" && run.lesson.nodes.length <= maxDetailed) run.setProtocol(true);
    run.load({ actions: [...kept, ...added] }, added.length > 0 && !rules ? "play" : "pause", m.sent);
  }
  if (!own && !allowed("drop") && !allowed("hold")) return null;
  // The first button stays in place when its meaning changes, so that it keeps the focus.
  return (
    <div class="row">
      {(own || allowed("drop")) && (
        <button class="small" onClick={() => (own ? apply() : apply({ do: "drop", ...target }))}>
          {own ? `Undo the ${own.do === "drop" ? "drop" : "delay"}` : "Drop it"}
        </button>
      )}
      {allowed("hold") && (
        <>
          <button class="small" onClick={() => apply({ do: "hold", ...target, for: alreadyLate + delay })}>
            Delay it by
          </button>
          <select aria-label="Delay" value={delay} onChange={(e) => setDelay(Number(e.currentTarget.value))}>
            {delays.map((ms) => (
              <option value={ms}>{duration(ms)}</option>
            ))}
          </select>
        </>
      )}
      {companions > 0 && (
        <span class="note">This also affects {plural(companions, "other message")} in the same packet.</span>
      )}
    </div>
  );
}
