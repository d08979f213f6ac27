// The slides of one part of a lesson: its story, its question, the steps of its run, and the texts beside them.

import type { Outline } from "../course/outline";
import type { Lesson } from "../engine";
import { stopsOf } from "../learn/captions";
import { CostText, Drawback, Trial } from "../learn/endings";
import { partsOf, type Part } from "../learn/order";
import { isRecorded, settingOf, type Recorded, type Run } from "../learn/run";
import { Costs, FullComparison, type useTried } from "../learn/Vary";
import { conceptPanels, explanationPanels, fixPanel, glossaryPanels, type Panel } from "./Panels";
import { stepsOf, waiting, type Slide } from "./slides";
import { sentencesOf } from "./Story";

interface Context {
  outline: Outline;
  part: Part;
  tried: ReturnType<typeof useTried>;
}

export function slidesOf(run: Run, context: Context): Slide[] {
  const { lesson } = run;
  const { part } = context;
  // The lesson's texts no longer apply once the presenter has added actions.
  if (run.request.actions?.length) return isRecorded(run) ? stepsOf(run) : [];

  const story = part === partsOf(lesson)[0].part ? sentencesOf(lesson.story) : [];
  const asking = [...story.map((_, sentence) => ({ time: waiting, sentence })), { time: waiting }];
  if (!isRecorded(run)) return part === "fix" ? [] : asking;
  const stops = stopsOf(run);
  const steps = stops.flatMap((time) => {
    // The explanation describes the climax, so it comes before any later steps.
    const panels = [
      ...(time === run.climax ? explanationOf(run, context) : []),
      ...(time === stops.at(-1) ? endingOf(run, context) : []),
    ];
    return [{ time }, ...panels.map((panel) => ({ time, panel }))];
  });
  if (part !== "fix") return [...asking, ...steps];
  // A presenter steps through a fix, but the many settings of a slider play by themselves.
  if (lesson.slider) return steps.filter((s) => s.time >= run.climax);
  return [{ time: 0, panel: fixPanel(lesson, settingOf(run)) }, ...steps.filter((s) => s.time > 0)];
}

function explanationOf(run: Recorded, { part, tried }: Context): Panel[] {
  const { opening, check, slider } = run.lesson;
  const setting = settingOf(run);
  const panels = explanationPanels({ opening, predict: setting, fix: setting, check }[part]!.explanation);
  if (slider && part === "fix") {
    const last = panels.at(-1)!;
    last.body = [last.body, <Costs key="costs" costs={tried.get(setting.id) ?? []} />];
  }
  return panels;
}

/**
 * Returns the part whose picture shows the concept. The first run of a topic with a fix shows a design that lacks the
 * concept, such as a counter that loses a like.
 */
const partWithConcept = ({ topic, slider, settings }: Lesson): Part =>
  topic && !slider && settings.length > 1 ? "fix" : "predict";

function endingOf(run: Recorded, { outline, part, tried }: Context): Panel[] {
  const { lesson } = run;
  const { settings, slider, cost } = lesson;
  const panels = part === partWithConcept(lesson) ? conceptPanels(lesson) : [];
  if (part === "fix" && settingOf(run) !== settings.at(-1)) return panels;
  if (part === "fix" && cost) {
    const body = (
      <>
        <p>
          <CostText outline={outline} cost={cost} />
        </p>
        {slider ? <FullComparison run={run} tried={tried} /> : <Drawback run={run} />}
      </>
    );
    panels.push({ role: "The cost", body, wide: Boolean(slider) });
  }
  if (part === partsOf(lesson).at(-1)!.part) {
    panels.push(...glossaryPanels(lesson));
    if (lesson.try) panels.push({ role: "Try it yourself", body: <Trial {...lesson.try} />, wide: true });
  }
  return panels;
}
