// The picture of the topics `counter` and `set`: one replica merges the updates, one after another. Once they have
// arrived, the learner can delay, duplicate or reorder them. That is a what-if, which does not change the run.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Recording, Update } from "../engine";
import { duration } from "../format";
import type { PictureProps } from "./props";
import { Written } from "./Versions";

/** The number of messages that fit. Earlier updates are part of the first state. */
const maxMessages = 4;

/** A kind of CRDT. `combine` computes its value from those of the keys. */
interface Kind {
  rule: string;
  result: string;
  combine: (values: string[]) => string;
}

const isNumber = (value: string) => /^[+-]?\d+$/.test(value);
const sum = (values: string[]) => values.filter(isNumber).reduce((total, v) => total + Number(v), 0);

const counter: Kind = {
  rule: "The later timestamp wins, whatever the number.",
  result: "count",
  combine: (values) => String(sum(values)),
};
const set: Kind = {
  rule: "The later timestamp wins. An item stays while it has a key.",
  result: "set",
  combine: (values) => `{${[...new Set(values.filter(Boolean))].sort().join(", ")}}`,
};

export const Counter = (props: PictureProps) => <Composite {...props} kind={counter} />;
export const ItemSet = (props: PictureProps) => <Composite {...props} kind={set} />;

type Props = PictureProps & { kind: Kind };

/** For each key, the update that a replica holds. */
type State = (Update | undefined)[];

const merge = (state: State, update: Update): State =>
  state.map((held, key) => (key === update.key && (!held || held.rank < update.rank) ? update : held));

/** Reports whether the writes to a key come from one node, and never lower its number. The later one is then the maximum. */
function onlyGrows({ composite, operations }: Recording, key: number): boolean {
  const updates = composite!.updates.filter((u) => u.key === key).sort((a, b) => a.rank - b.rank);
  const writes = updates.map((u) => operations[u.write]);
  return writes.slice(1).every((o, i) => o.node === writes[i].node && parseInt(o.value) >= parseInt(writes[i].value));
}

interface Message {
  id: string;
  update: Update;
  isDuplicate?: boolean;
  isDelayed?: boolean;
}

/** What the learner has made of the messages. `focus` names the control that has done so. */
interface WhatIf {
  recording: Recording;
  messages: Message[];
  /** A sentence that says what the change shows. */
  moral: string;
  focus: string;
}

function Composite(props: Props) {
  const { run, time, kind } = props;
  const { lesson, recording } = run;
  const [latest, setWhatIf] = useState<WhatIf>();
  const whatIf = latest?.recording === recording ? latest : undefined;
  // A message that moves loses the focus.
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => frame.current?.querySelector<HTMLElement>(`[name="${whatIf?.focus}"]`)?.focus(), [whatIf]);
  if (!recording.composite) return null;

  const { keys, node, updates } = recording.composite;
  const here = lesson.nodes[node].name;
  const stateAfter = (some: Update[]) => some.reduce(merge, Array(keys.length).fill(undefined));
  const ofScene = updates.filter((u) => recording.operations[u.write].invoked >= 0);
  const sent = ofScene.slice(-maxMessages);
  const first = stateAfter(updates.filter((u) => !sent.includes(u) && u.at <= Math.max(0, time)));
  const resultOf = (state: State) => kind.combine(state.map((u) => (u ? recording.operations[u.write].value : "")));

  const haveArrived = run.started && sent.length > 0 && sent.every((u) => u.at <= time);
  const asRun = sent.map((update): Message => ({ id: String(update.write), update }));
  const messages = (haveArrived && whatIf?.messages) || asRun;
  const states = [first];
  for (const m of messages) states.push(m.isDelayed ? states.at(-1)! : merge(states.at(-1)!, m.update));

  const isUnderway = ({ isDelayed, update }: Message) =>
    isDelayed || (recording.operations[update.write].invoked <= time && time < update.at);

  /** Delayed messages stay behind the others. */
  const rearrange = (changed: Message[], moral: string, focus: string) =>
    setWhatIf({
      recording,
      messages: changed.toSorted((a, b) => Number(!!a.isDelayed) - Number(!!b.isDelayed)),
      moral,
      focus,
    });
  function toggleDelay(m: Message) {
    const others = messages.filter((other) => other !== m);
    rearrange([...others, { ...m, isDelayed: !m.isDelayed }], "A delay does not matter in the end.", `delay-${m.id}`);
  }
  function duplicate(m: Message) {
    const originals = messages.filter((other) => !other.isDuplicate);
    const copy = { id: "duplicate", update: m.update, isDuplicate: true };
    rearrange([...originals, copy], "A duplicate changes nothing: the merge is idempotent.", `duplicate-${m.id}`);
  }
  const reverse = () =>
    rearrange(messages.toReversed(), "The order does not matter: the merge is commutative.", "reverse");

  function outcome() {
    const result = resultOf(states.at(-1)!);
    if (result !== resultOf(stateAfter(updates))) return `${here} has ${result} until the delayed message arrives.`;
    if (whatIf) return `The ${kind.result} is ${result} again. ${whatIf.moral}`;
    if (kind !== counter || ofScene.some((u) => !isNumber(recording.operations[u.write].value)))
      return `The ${kind.result} is ${result}. What if the messages arrived differently?`;
    const start = resultOf(stateAfter(updates.filter((u) => !ofScene.includes(u))));
    const terms = [Number(start), ...ofScene.map((u) => u.adds)];
    const expected = terms.reduce((total, term) => total + term);
    const calculation = `${terms.join(" + ").replaceAll("+ -", "− ")} = ${expected}`;
    if (String(expected) === result) return `The count is right: ${calculation}.`;
    return <span class="bad">{`The count is ${result}, but should be ${calculation}.`}</span>;
  }

  const isGrowOnly = kind === counter && keys.every((_, key) => onlyGrows(recording, key));
  const rule = isGrowOnly ? "One node raises each key, so the later write is the maximum." : kind.rule;
  return (
    <div ref={frame} class="conflict merge">
      <h2>
        {here} merges each write into its replica, key by key.{" "}
        <small class={run.started ? "" : "pending"}>{rule}</small>
      </h2>
      <ol>
        <li>
          <Replica
            {...props}
            title={`${here} ${ofScene.length > maxMessages ? "before these" : "at first"}`}
            state={first}
            result={resultOf(first)}
          />
        </li>
        {messages.map((m, i) => (
          <li key={m.id} class={run.started && m.update.at <= time ? "" : "pending"}>
            <div class={isUnderway(m) ? "message delayed" : "message"}>
              <Contents
                {...props}
                update={m.update}
                isRepeated={messages.findIndex((other) => other.update === m.update) < i}
              />
              <p class={haveArrived ? "controls" : "controls pending"}>
                <button class="small" name={`delay-${m.id}`} onClick={() => toggleDelay(m)}>
                  {m.isDelayed ? "Deliver" : "Delay"}
                </button>
                {!m.isDuplicate && (
                  <button class="small" name={`duplicate-${m.id}`} onClick={() => duplicate(m)}>
                    Duplicate
                  </button>
                )}
              </p>
            </div>
            {m.isDelayed ? (
              <p class="replica waiting">still on its way</p>
            ) : (
              <Replica
                {...props}
                before={states[i]}
                update={m.update}
                state={states[i + 1]}
                result={resultOf(states[i + 1])}
              />
            )}
          </li>
        ))}
      </ol>
      <div class={haveArrived ? "outcome" : "outcome pending"}>
        <b role="status">{haveArrived && outcome()}</b>
        <button class="small" name="reverse" onClick={reverse}>
          Reverse the order
        </button>
        <button class="small" aria-disabled={!whatIf} onClick={() => setWhatIf(undefined)}>
          As it ran
        </button>
      </div>
    </div>
  );
}

/** Says who wrote an update and why, and shows its key and value. */
function Contents({ update, isRepeated, ...props }: Props & { update: Update; isRepeated: boolean }) {
  const { lesson, recording } = props.run;
  const { person, node, key, value, invoked } = recording.operations[update.write];
  const amount = update.adds < 0 ? `subtracts ${-update.adds}` : `adds ${update.adds}`;
  const deed = !value ? "deletes" : props.kind === counter && isNumber(value) ? amount : `adds ${value}`;
  const who = lesson.people[person];
  const text =
    props.kind === counter
      ? `${who} ${deed} in ${lesson.nodes[node].name}`
      : `${duration(invoked)}: ${who} ${deed}${update.knew && !isRepeated ? `, ${update.knew}` : ""}`;
  return (
    <>
      <small>{isRepeated ? `${text} (again)` : text}</small>
      <p class="entry">
        <span>{key}</span> <Written {...props} write={update.write} />
      </p>
    </>
  );
}

/** Writes that set the scene have negative timestamps, whose values do not matter. */
function timestampOf({ timestamp: { wall, logical } }: Update): string {
  if (wall < 0) return "earlier";
  return logical > 0 ? `(${wall.toFixed(0)}\u00a0ms,\u00a0${logical})` : `${wall.toFixed(0)}\u00a0ms`;
}

/** A state of the replica. If it results from merging `update` into `before`, that key shows the calculation. */
function Replica({
  title,
  state,
  result,
  before,
  update,
  ...props
}: Props & { title?: string; state: State; result: string; before?: State; update?: Update }) {
  const { composite } = props.run.recording;
  const written = (u?: Update) => (u ? <Written {...props} write={u.write} /> : "–");
  function calculation(held: Update, received: Update, kept: Update) {
    if (props.kind === counter && onlyGrows(props.run.recording, held.key))
      return (
        <span class="calculation">
          max({written(held)}, {written(received)}) = {written(kept)}
        </span>
      );
    const stamped = (u: Update) => (
      <>
        {written(u)} stamped {timestampOf(u)}
      </>
    );
    return (
      <span class="calculation rivals">
        {held !== received && <s>{stamped(kept === held ? received : held)}</s>} <span>{stamped(kept)}</span>
      </span>
    );
  }
  return (
    <div class="replica">
      {title && <small class="title">{title}</small>}
      {composite!.keys.map((name, key) => (
        <p class={key === update?.key ? "entry merged" : "entry"}>
          <span>{name}</span>{" "}
          {key === update?.key && before![key] ? calculation(before![key], update, state[key]!) : written(state[key])}
        </p>
      ))}
      <p class="entry total">
        <span>{props.kind.result}</span> <b>{result}</b>
      </p>
    </div>
  );
}
