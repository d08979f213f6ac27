// Draws the state of a run at the position of its time cursor.

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Operation } from "../engine";
import { duration } from "../format";
import { grey, Value, WorldMap, type Flight, type Way } from "../map/WorldMap";
import { isRecorded, type Recorded, type Run } from "./run";
import { coloursOf, conditions, faultsAt, holdingAt, inFlight, isOdd, keysOf, maxDetailed, regionOf } from "./scene";
import { TimeBar } from "./TimeBar";

/** The number of keys that fit on the map. */
const maxKeys = 3;

export function Stage({ run }: { run: Run }) {
  if (isRecorded(run)) return <Scene run={run} />;
  return (
    <WorldMap regions={run.lesson.regions.map((r) => r.id)} label={() => <div class="copies"><Value text="…" /></div>} flights={[]} cuts={[]}>
      <p class="legend" role="status">{run.error ? "The scene could not be played." : "Starting the database …"}</p>
    </WorldMap>
  );
}

function Scene({ run }: { run: Recorded }) {
  const { lesson, recording } = run;
  const time = run.started ? run.time : -Number.MIN_VALUE;
  const colours = useMemo(() => coloursOf(recording), [recording]);
  const keys = useMemo(() => keysOf(recording).slice(-maxKeys), [recording]);
  const [asked, ask] = useState<{ node: number; key: string }>();
  useEffect(() => ask(undefined), [recording]);
  const frame = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (run.playing && (lesson.kind === "lesson" || run.request.actions?.length)) frame.current!.querySelector(".map")!.scrollIntoView({ block: "nearest" });
  }, [recording]);

  const crowded = lesson.nodes.length > maxDetailed;
  const faults = faultsAt(recording, run.time);
  const way = (from: number, to: number): Way => ({ from: regionOf(lesson, from), to: regionOf(lesson, to) });
  const cuts = faults.flatMap((f) => (f.do === "net.cut" ? way(f.node, f.to ?? 0) : f.do === "net.isolate" ? lesson.nodes.map((_, other) => way(other, f.node)).filter((w) => w.from !== w.to) : []));
  const flights = recording.messages.filter((m) => inFlight(m, time)).map((m): Flight => {
    const share = (time - m.sent) / (m.arrives - m.sent);
    const write = m.writes.at(-1)!;
    const text = crowded ? undefined : recording.operations[write]?.value;
    return { ...way(m.from, m.to), text, colour: colours[write] ?? grey, share: m.lost ? Math.min(share, 0.5) : share, lost: m.lost && share > 0.5 };
  });
  const why = asked && holdingAt(recording, time, asked.node, asked.key);
  const path = why?.path.map((i): Flight => ({ ...way(recording.messages[i].from, recording.messages[i].to), colour: colours[why.write], share: 1 })) ?? [];

  function copy(node: number, key: string) {
    const held = holdingAt(recording, time, node, key);
    const text = held?.value || "nothing";
    const selected = asked?.node === node && asked.key === key;
    const down = faults.some((f) => f.node === node && (f.do === "proc.crash" || f.do === "proc.pause"));
    return (
      <button class={down ? "down" : ""} aria-pressed={selected} aria-label={`Why does ${lesson.nodes[node].name} have ${text} for ${key}?`} onClick={() => ask(selected ? undefined : { node, key })}>
        <Value text={text} colour={held?.value ? colours[held.write] : undefined} />
      </button>
    );
  }
  // Each person is shown at their latest operation or, before they have acted, at their first one.
  const latest = lesson.people.flatMap((_, person) => {
    const own = recording.operations.filter((o) => o.person === person && o.invoked >= 0);
    return own.findLast((o) => o.invoked <= time) ?? own[0] ?? [];
  });
  function label(region: string) {
    const nodes = [...lesson.nodes.keys()].filter((n) => regionOf(lesson, n) === region);
    const troubles = new Set(faults.flatMap((f) => (nodes.includes(f.node) && conditions[f.do]) || []));
    return (
      <>
        {keys.map((key) => <div class="copies">{keys.length > 1 && <small>{key}</small>}{nodes.map((n) => copy(n, key))}</div>)}
        {troubles.size > 0 && <small class="bad">{[...troubles].join(", ")}</small>}
        {!crowded && latest.filter((o) => nodes.includes(o.node)).map((o) => <Person name={lesson.people[o.person]} operation={o} time={time} />)}
      </>
    );
  }

  return (
    <div ref={frame} class={crowded ? "scene crowded" : "scene"}>
      <WorldMap regions={lesson.regions.map((r) => r.id)} label={label} flights={[...path, ...flights]} cuts={cuts}>
        {run.started && <p class="clock">{duration(time)}</p>}
        <p class={asked ? "legend why" : "legend"} role="status">
          {asked ? (why?.why ?? `No write of ${asked.key} has reached ${lesson.nodes[asked.node].name}.`)
            : run.started ? `${run.playing || time >= recording.duration ? "" : "Paused. "}Click a value to see why it is there.`
            : "Each box is a server with its own copy of the data."}
        </p>
      </WorldMap>
      {run.started && <TimeBar run={run} keys={keys} colours={colours} />}
    </div>
  );
}

function Person({ name, operation: o, time }: { name: string; operation: Operation; time: number }) {
  const seen = o.value ? `“${o.value}”` : "nothing";
  const [during, after] = { get: ["reading", `got “${o.value || "not found"}”`], list: ["reading", `found ${seen}`], put: ["saving", `saved ${seen}`], delete: ["deleting", "deleted"] }[o.do];
  if (time < o.invoked) return <p class="person"><b>{name}</b> is here</p>;
  if (time < o.returned) return <p class="person"><b>{name}</b> {during}&nbsp;…</p>;
  return <p class={isOdd(o) ? "person odd" : "person"}><b>{name}</b> {{ ok: after, failed: "got an error", unknown: "got no response" }[o.outcome]}</p>;
}

/** Narrates the run up to the cursor. Clicking a line moves the cursor to it. */
export function Log({ run }: { run: Recorded }) {
  const { recording } = run;
  const line = (at: number, text?: string, why?: string) => ({
    at,
    item: text && <button class={why ? "odd" : ""} onClick={() => run.seek(at)}><time>{duration(at)}</time><span>{text}{why && <small>{why}</small>}</span></button>,
  });
  const lines = useMemo(() => [
    ...recording.faults.flatMap((f) => [line(Math.max(0, f.at), f.text), line(f.at + f.for, f.ends)]),
    ...recording.operations.filter((o) => o.invoked >= 0).flatMap((o) => [line(o.invoked, o.begins), line(o.returned, o.ends ?? o.text, isOdd(o) ? o.why : "")]),
  ].filter((l) => l.item).sort((a, b) => a.at - b.at), [recording]);
  return (
    <div class="log" role="log" aria-label="The story so far">
      {lines.filter((l) => run.watched || l.at <= run.time).map((l) => <div class={l.at > run.time ? "later" : ""}>{l.item}</div>)}
    </div>
  );
}
