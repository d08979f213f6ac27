import { Onward } from "../course/navigation";
import { plural } from "../format";
import { useSteps } from "../lecturer/slides";
import { useAnnouncement } from "../status";
import { Log } from "./narration";
import { Actions, textOfVerdict } from "./Actions";
import { Badges, Fold, Layout, Share, type ViewProps } from "./parts";
import { isRecorded, useRun } from "./run";
import { Stage } from "./Stage";

/** The player places a few faults to break a guarantee. */
export function BreakIt({ lesson, request, heading, next }: ViewProps) {
  const run = useRun(lesson, request, "pause");
  useSteps(run);
  const rules = lesson.rules!;
  const verdict = run.watched && run.recording?.verdict;
  const { revealed, actions } = run.request;
  const isGiven = revealed && JSON.stringify(actions) === JSON.stringify(rules.solution);
  const success = isGiven ? "This is one solution." : "You won.";
  const headline = verdict && verdict.won ? success : "Not yet.";
  const reason = verdict && textOfVerdict(verdict, rules.allowed);
  useAnnouncement("result", verdict && !run.busy ? `${headline} ${reason}` : "");
  return (
    <Layout
      run={run}
      intro={
        <>
          {heading}
          <p class="story">{lesson.story}</p>
        </>
      }
      stage={<Stage run={run} />}
      result={
        isRecorded(run) && (
          <>
            <p class="eyebrow">
              {run.wanted.actions?.length ?? 0} of {plural(rules.faults, "fault")} placed
            </p>
            <Actions run={run} />
            {verdict ? (
              <button onClick={() => run.load({}, "pause")}>Rewind and try again</button>
            ) : (
              <button class="primary" onClick={() => run.load({}, "play")}>
                Run the scene
              </button>
            )}
            {verdict && (
              <div class="stack conclusion">
                <p>
                  <b class={verdict.won ? "good" : ""}>{headline}</b> {reason}
                </p>
                {verdict.won && (
                  <>
                    <p>{lesson.settings[0].explanation}</p>
                    <Onward from={lesson.id} next={next} />
                  </>
                )}
              </div>
            )}
            <Log run={run} />
            <Fold title="A hint">
              <p>{rules.hint}</p>
              <button onClick={() => run.load({ actions: rules.solution, revealed: true }, "play")}>
                Show a solution
              </button>
            </Fold>
          </>
        )
      }
      more={
        isRecorded(run) && (
          <>
            <Badges run={run} />
            <Share run={run} />
          </>
        )
      }
    />
  );
}
