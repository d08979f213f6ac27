// The space-time diagram of a lesson's run.

import { useMemo, useRef, useState } from "preact/hooks";
import type { Message } from "../engine";
import { duration } from "../format";
import type { Recorded } from "../learn/run";
import { Details } from "./Details";
import { Diagram } from "./Diagram";
import { isCall, startOf, type Item } from "./figure";
import { figureOf, type RunItem } from "./recording";
import type { Legend } from "./shapes";

const writes: Legend = {
  bar: "value",
  call: "request, response",
  write: "write",
  lost: "lost",
  band: "fault",
  news: "ack (“got it”)",
};
const protocol: Legend = { ...writes, news: "news", routine: "routine" };
const { news: _, ...withoutAcks } = writes;
const quorums: Legend = { ...withoutAcks, write: "carries a value", spare: "not counted" };
const spreading: Legend = { write: "push", duplicate: "duplicate", fetched: "fetch", bar: "value", band: "fault" };

const isSame = (a: Message, b: Message) => a.sent === b.sent && a.from === b.from && a.to === b.to && a.kind === b.kind;

/** Returns the diagram, and the details of the selected item if there is one, so that the stage can place them separately. */
export function useDiagram(run: Recorded, colours: string[], keys: string[]) {
  const { lesson, recording, started, time, watched } = run;
  const detail = !started ? "start" : run.protocol ? "protocol" : "writes";
  const focus = lesson.kind === "lesson" && !run.request.actions?.length ? recording.decisive.at : undefined;
  const figure = useMemo(
    () => ({ ...figureOf(lesson, recording, { colours, keys, detail }), focus }),
    [recording, detail],
  );
  const items = useMemo(
    () => [...figure.calls, ...figure.arrows].sort((a, b) => startOf(a) - startOf(b)) as RunItem[],
    [figure],
  );

  // A message stays selected when the learner drops or delays it, although the run is recorded again.
  const [chosen, choose] = useState<{ item: RunItem; scene: string }>();
  const scene = `${run.request.setting} ${run.request.check} ${run.request.seed}`;
  const found = useMemo(() => {
    const old = chosen?.scene === scene ? chosen.item : undefined;
    if (!old || items.includes(old)) return old;
    return items.find((item) =>
      isCall(item)
        ? isCall(old) && item.operation === old.operation
        : !isCall(old) && isSame(item.message, old.message),
    );
  }, [chosen, items]);
  const isShown = (item?: Item) => item && (watched || startOf(item) <= time);
  const selected = isShown(found) ? found : undefined;
  function select(item?: Item) {
    choose(item && { item: item as RunItem, scene });
    if (item && run.playing) run.toggle();
  }

  const frame = useRef<HTMLDivElement>(null);
  const panel = useRef<HTMLElement>(null);
  function close() {
    select(undefined);
    frame.current!.querySelector<HTMLElement>("[role=application]")!.focus();
  }
  function neighbour(step: number) {
    const item = items[items.indexOf(selected!) + step];
    return isShown(item) ? () => select(item) : undefined;
  }
  const hasQuorums = recording.operations.some((o) => o.quorum);
  const usual = { ...(hasQuorums ? quorums : writes), ...(run.protocol && protocol) };
  const legend = recording.spread ? { ...(run.protocol && protocol), ...spreading } : usual;
  const cutShort = detail === "protocol" && recording.protocolEnds;
  return {
    diagram: (
      <div ref={frame} class={started ? "spacetime" : "spacetime waiting"} inert={!started}>
        <Diagram
          figure={figure}
          title={lesson.title}
          legend={legend}
          selection={[selected, select]}
          open={() => panel.current!.focus()}
          cursor={{ time, future: watched && started, seek: run.seek }}
        >
          <label class="check">
            <input
              type="checkbox"
              role="switch"
              checked={run.protocol}
              onChange={() => run.setProtocol(!run.protocol)}
            />{" "}
            All messages
          </label>
        </Diagram>
        {!started && (
          <p class="note">This diagram will show who tells whom what, and when. Time runs from left to right.</p>
        )}
        {cutShort && (
          <p class="note">
            After {duration(cutShort)}, only the messages that carry writes were recorded, because there are so many
            others.
          </p>
        )}
        <span class="unseen" role="status">
          {selected &&
            `${isCall(selected) ? selected.request : selected.title}, at ${duration(startOf(selected))}. Press Enter for details.`}
        </span>
      </div>
    ),
    details: selected && (
      <Details panel={panel} run={run} item={selected} close={close} previous={neighbour(-1)} next={neighbour(1)} />
    ),
  };
}
