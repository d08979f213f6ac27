// Replays how one write reached the nodes, on a map for each variant.

import { useMemo, useState } from "preact/hooks";
import { time } from "../chart/units";
import { Card, Select } from "../controls";
import { reducedMotion } from "../features";
import { list, messageOf } from "../format";
import { useFrames } from "../hooks";
import { variantName } from "./assertions";
import { record, type Film, type Scene } from "./gif";
import { choicesOf, faultsAt, healedBy, pace, slowest, statesAt, steps, waits, type Replay, type State } from "./replay";
import { regionName, SpreadMap } from "./SpreadMap";
import type { Run, Summary } from "./types";

const replayLength = 8000; // ms
/** A caption names this many regions, and this many faults. */
const maxNames = 3;

const originOf = ({ spread, write }: Replay) => regionName(spread.regions[spread.home[write.node]]);
const nameOf = (replay: Replay) => `from ${originOf(replay)} at ${time(replay.write.at)}`;

/** Says where the write is missing, or how long it took. */
function progress({ spread, write }: Replay, states: State[], after: number): string {
  const took = Math.max(...waits(write));
  const regions = [...new Set(spread.home.filter((_, node) => states[node] === "lacks"))];
  if (regions.length === 0) return `It took ${time(took)}.`;
  const where = regions.length > maxNames ? `${regions.length} regions` : list(regions.map((r) => regionName(spread.regions[r])));
  if (after >= spread.end - write.at) return `The run ended without it in ${where}.`;
  return states.includes("has") ? `The others are in ${where}.` : "";
}

function describeFaults(state: string, occurrences: string[]): string {
  const names = [...new Set(occurrences)];
  const more = names.length > maxNames ? [`${names.length - maxNames} more`] : [];
  return names.length > 0 ? `${state}: ${[...names.slice(0, maxNames), ...more].join("; ")}.` : "";
}

/** Returns what a map shows at a time. With `differs`, the maps show different writes. */
function sceneOf(replay: Replay, after: number, differs: boolean): Scene {
  const states = statesAt(replay.write, after);
  const count = (state: State) => states.filter((s) => s === state).length;
  const active = describeFaults("Active", faultsAt(replay, after));
  const which = differs ? nameOf(replay) : `from ${originOf(replay)}`;
  const nodes = `${count("has")} of ${count("has") + count("lacks")} nodes`;
  const isAboutReaders = replay.spread.profile && !replay.write.unread;
  const where = isAboutReaders ? `Readers on ${nodes} see the write ${which}.` : `The write ${which} is on ${nodes}.`;
  const unread = replay.write.unread ? " No other node read it, so this is only its arrival." : "";
  return {
    states,
    progress: `${where} ${progress(replay, states, after)}${unread}`,
    faults: active || describeFaults("Ended", healedBy(replay, after)),
    troubled: active !== "",
  };
}

const Figure = ({ title, replay, scene }: { title: string; replay: Replay; scene: Scene }) => (
  <figure>
    {title && <h3>{title}</h3>}
    <SpreadMap replay={replay} states={scene.states} />
    <figcaption>
      <span>{scene.progress}</span> <span class={scene.troubled ? "bad" : "good"}>{scene.faults}</span>
    </figcaption>
  </figure>
);

function legendOf(replays: Replay[]): Film["legend"] {
  const hasProfile = replays.some((r) => r.spread.profile);
  const legend: Film["legend"] = [
    ["writer", "ring: the writer’s region"],
    ["has", hasProfile ? "no read misses the write any more" : "has the write"],
    ["lacks", hasProfile ? "lacks or hides it" : "lacks it"],
  ];
  return replays.some((r) => r.write.absent) ? [...legend, ["absent", "joins later or has left"]] : legend;
}

const Legend = ({ entries }: { entries: Film["legend"] }) => (
  <ul class="dots">
    {entries.map(([look, meaning]) => (
      <li>
        <svg viewBox="-7 -7 14 14" aria-hidden="true">
          <circle class={look} r="5" />
        </svg>
        {meaning}
      </li>
    ))}
  </ul>
);

/** A GIF has a frame for every so many steps of the slider. */
const stepsPerFrame = 4;

function SaveGIF({ film, name }: { film: () => Film; name: string }) {
  const [state, setState] = useState("");
  const [isBusy, setBusy] = useState(false);
  async function save() {
    if (isBusy) return;
    setBusy(true);
    try {
      const gif = await record(film(), (share) => setState(share < 1 ? `Drawing, ${Math.floor(100 * share)} %…` : "Compressing…"));
      const link = Object.assign(document.createElement("a"), { href: URL.createObjectURL(gif), download: `${name}.gif` });
      link.click();
      setState(`Downloading ${link.download}.`);
    } catch (e) {
      setState(`The GIF could not be made: ${messageOf(e)}`);
    }
    setBusy(false);
  }
  return (
    <p class="note">
      <button class="link" aria-disabled={isBusy} onClick={save}>
        Download as an animated GIF
      </button>{" "}
      <span role="status" aria-busy={isBusy}>
        {state}
      </span>
    </p>
  );
}

/** Each of the runs must have a spread. */
export function Spread({ name, runs, summary: { variants, failure } }: { name: string; runs: Run[]; summary: Summary }) {
  const choices = useMemo(() => choicesOf(runs.map((run) => run.spread!)), []);
  const [replays, setReplays] = useState(() => slowest(choices));
  const { times, still } = useMemo(() => pace(replays), [replays]);
  const [position, setPosition] = useState(still);
  const [playing, setPlaying] = useState(false);
  const [atStill, setAtStill] = useState(true);

  function seek(to: number, plays = false) {
    setPosition(Math.min(to, steps));
    setPlaying(plays && to < steps);
    setAtStill(false);
  }
  function choose(chosen: Replay[]) {
    setReplays(chosen);
    seek(pace(chosen).still);
    setAtStill(true);
  }
  useFrames(playing, (elapsed) => seek(position + (steps * elapsed) / replayLength, true));

  const step = Math.round(position);
  const elapsedAt = (step: number) => `${step === 0 ? "0 ms" : time(times[step])} after the write`;
  const elapsed = elapsedAt(step);
  const rewinds = atStill || position === steps;
  const about = [
    "A dot is a node, and the slider shortens long waits. One write is only an example",
    choices.length > 1 ? `: this begins with the slowest of ${choices.length} writes from seed ${runs[0].seed}.` : ".",
    runs.some((run) => run.spread!.overtakes_pushes)
      ? " The maps include the writer’s own pushes and the repair, so they are faster than the strategy alone, which push_time measures."
      : "",
    runs.length < variants.length ? ` Only ${runs.length} of the ${variants.length} variants have a map; see --variant.` : "",
    failure && failure.seed !== runs[0].seed ? ` To watch the run that did not pass, repeat it with --seed ${failure.seed}.` : "",
  ];
  const differs = new Set(replays.map(nameOf)).size > 1;
  const latest = (choice: Replay[]) => choice.reduce((a, b) => (b.write.at > a.write.at ? b : a));
  const maps = runs.map((run, i) => ({ title: variantName(run), replay: replays[i] }));
  const film = (): Film => ({
    maps,
    legend: legendOf(replays),
    frames: Array.from({ length: steps / stepsPerFrame + 1 }, (_, frame) => ({
      elapsed: elapsedAt(frame * stepsPerFrame),
      scenes: replays.map((replay) => sceneOf(replay, times[frame * stepsPerFrame], differs)),
    })),
  });
  return (
    <Card id="spread" title="Watch a write spread" about={about.join("")}>
      <div class="row">
        {reducedMotion() ? (
          <button class="primary" onClick={() => seek(rewinds ? 0 : position + steps / 10)}>
            Step
          </button>
        ) : (
          <button class="primary" onClick={() => seek(rewinds ? 0 : position, !playing)}>
            {playing ? "Pause" : "Play"}
          </button>
        )}
        <Select label="Write" options={choices} value={replays} set={choose} name={(choice) => nameOf(latest(choice))} />
        <label class="field time">
          {elapsed}
          <input
            type="range"
            aria-label="Time"
            aria-valuetext={elapsed}
            max={steps}
            value={step}
            onInput={(e) => seek(e.currentTarget.valueAsNumber)}
          />
        </label>
      </div>
      <Legend entries={legendOf(replays)} />
      <div class="maps" aria-live={playing || runs.length > 1 ? "off" : "polite"}>
        {maps.map((map) => (
          <Figure {...map} scene={sceneOf(map.replay, times[step], differs)} />
        ))}
      </div>
      <SaveGIF film={film} name={name} />
    </Card>
  );
}
