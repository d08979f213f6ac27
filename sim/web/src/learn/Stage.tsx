// Draws the state of a run at the position of its time cursor.

import { useEffect, useMemo, useRef } from "preact/hooks";
import { useDiagram } from "../diagram/RunDiagram";
import { Inside, useInside } from "../inside/Inside";
import { Value, WorldMap } from "../map/WorldMap";
import { isStacked, mayAttract, mode } from "../lecturer/mode";
import { pictures } from "../picture/pictures";
import { Fit } from "./Fit";
import { Caption } from "./narration";
import { Places } from "./Places";
import { isRecorded, type Recorded, type Run } from "./run";
import { beforeStart, coloursOf, keysOf } from "./scene";
import { SceneMap } from "./SceneMap";
import { TimeBar } from "./TimeBar";
import "./stage.css";

/** The number of keys that fit on the map. */
const maxKeys = 3;

export function Stage({ run }: { run: Run }) {
  if (isRecorded(run)) return <Scene run={run} />;
  const { topic = "", regions, schematic } = run.lesson;
  const placeholder = () => (
    <div class="copies">
      <Value text="…" />
    </div>
  );
  return (
    <div class="scene">
      <Fit class="whole" subject={run.lesson}>
        <div class="scene-parts">
          {pictures[topic] ? (
            <div class="picture" />
          ) : (
            <WorldMap
              regions={regions.map((r) => r.id)}
              label={placeholder}
              schematic={schematic}
              flights={[]}
              cuts={[]}
            />
          )}
          <p class="caption">
            <small>{run.error ? "The scene could not be played." : "Starting the database …"}</small>
          </p>
        </div>
      </Fit>
    </div>
  );
}

function Scene({ run }: { run: Recorded }) {
  const { lesson, recording } = run;
  const time = run.started ? run.time : beforeStart;
  const colours = useMemo(() => coloursOf(recording), [recording]);
  const keys = useMemo(() => keysOf(recording).slice(-maxKeys), [recording]);
  const inside = useInside();
  const Picture = pictures[lesson.topic ?? ""];
  // The diagram shows who does what, but a slide has none. The picture of a merge would show only one node.
  const withPlaces = mode === "present" || recording.composite;
  const { diagram, details } = useDiagram(run, colours, keys);
  const frame = useRef<HTMLDivElement>(null);
  useEffect(() => {
    const begins = run.request.actions?.length ? run.playing : lesson.kind === "lesson" && run.started;
    if (!begins || !mayAttract()) return;
    if (isStacked()) frame.current!.querySelector(".caption")!.scrollIntoView({ block: "end" });
    else frame.current!.scrollIntoView({ block: "nearest" });
  }, [recording]);

  const side = details || (inside.open && <Inside run={run} time={time} colours={colours} node={inside.node} />);
  return (
    <div ref={frame} class="scene">
      <Fit class="whole" subject={`${run.request.setting} ${run.request.check}`}>
        <div class="scene-parts">
          <Fit class="view" subject={Boolean(side)}>
            {Picture ? (
              <div class="picture">
                {withPlaces && <Places run={run} time={time} colours={colours} keys={keys} />}
                <Picture run={run} time={time} colours={colours} />
              </div>
            ) : (
              <SceneMap
                run={run}
                time={time}
                colours={colours}
                keys={keys}
                protocol={run.protocol}
                onSelect={inside.select}
              />
            )}
          </Fit>
          <Caption
            run={run}
            intro={
              Picture || mode === "present"
                ? "Nothing has happened yet."
                : "Each box is a place with a replica of the data. Click a value to see why it is there."
            }
          />
          <TimeBar run={run}>{inside.button}</TimeBar>
          {diagram}
          {side && <div class="side">{side}</div>}
        </div>
      </Fit>
    </div>
  );
}
