// The sandbox, in which the learner can repeat the same run under each consistency model, and solve tasks.

import { useMemo, useState } from "preact/hooks";
import { Problem, Scroll } from "../controls";
import type { Lesson, Request } from "../engine";
import { useLoad } from "../hooks";
import { useSteps } from "../lecturer/slides";
import { useAnnouncement } from "../status";
import { Log } from "./narration";
import { Actions } from "./Actions";
import { amount, Badges, describeCosts, Fold, Layout, Legend, Mark, Share, stateOf, type ViewProps } from "./parts";
import { settingOf, isRecorded, record, useRun, type Recorded } from "./run";
import { Stage } from "./Stage";
import { Tasks, useFirstTask } from "./Tasks";

export function Sandbox({ lesson, request, heading, next }: ViewProps) {
  const run = useRun(lesson, { ...request, task: useFirstTask(lesson, request) }, "pause");
  useSteps(run);
  const setting = settingOf(run);
  // The comparison needs one run per model, so it is computed only while it is open.
  const [comparing, compare] = useState(false);
  const comparison = useMemo(() => <Comparison lesson={lesson} request={run.request} />, [run.request]);
  return (
    <Layout
      run={run}
      intro={
        <>
          {heading}
          <p>{lesson.story}</p>
          <fieldset class="row">
            <legend class="eyebrow">Consistency model</legend>
            {lesson.settings.map((s) => (
              <button
                class="small"
                aria-pressed={s === setting}
                onClick={() => run.load({ setting: s.id }, "pause", Infinity)}
              >
                {s.label}
              </button>
            ))}
          </fieldset>
          {isRecorded(run) && <Outcome run={run} />}
          <p class="note">
            {setting.explanation}{" "}
            {setting.code && (
              <>
                A programmer uses <code>{setting.code}</code>.
              </>
            )}
          </p>
          {isRecorded(run) && lesson.tasks && <Tasks run={run} next={next} />}
        </>
      }
      stage={<Stage run={run} />}
      result={
        isRecorded(run) && (
          <>
            <Fold title="Your turn" open>
              <Actions run={run} />
            </Fold>
            <Fold title="The story so far" open>
              <Log run={run} />
            </Fold>
          </>
        )
      }
      more={
        isRecorded(run) && (
          <>
            <Badges run={run} />
            <dl class="figures">
              {run.recording.costs.map((p) => (
                <div>
                  <dt>{p.label}</dt>
                  <dd>{amount(p)}</dd>
                </div>
              ))}
            </dl>
            <details onToggle={(e) => compare(e.currentTarget.open)}>
              <summary>Compare all models on this run</summary>
              {comparing && comparison}
            </details>
            <Share run={run} />
          </>
        )
      }
    />
  );
}

/** Sums up the badges and the costs, which are below the window when a model is chosen. */
function Outcome({ run }: { run: Recorded }) {
  const { guarantees, costs } = run.recording;
  const violated = guarantees.filter((g) => g.broken).map((g) => g.term);
  const anomalies = `${violated.join(", ") || "nothing"}.`;
  const price = describeCosts(costs.filter((cost) => !cost.id.startsWith("served-")));
  // Almost every action moves a cost a little, which is no reason to speak the whole summary again.
  const { label } = settingOf(run);
  const spoken = useMemo(() => `${label}. Violated: ${anomalies} ${price}`, [label, anomalies]);
  useAnnouncement("model", spoken);
  return (
    <div class="summary">
      <p>
        <b>Violated:</b> {anomalies}
      </p>
      <p>{price}</p>
    </div>
  );
}

function Comparison({ lesson, request }: { lesson: Lesson; request: Request }) {
  const { value: runs, error } = useLoad(
    (signal) => Promise.all(lesson.settings.map((s) => record(lesson, { ...request, setting: s.id }, signal))),
    [request.actions],
  );
  if (error) return <Problem text={error} />;
  if (!runs) return <p class="note">Running …</p>;
  return (
    <>
      <Scroll>
        <table class="all-models">
          <thead>
            <tr>
              <td />
              {lesson.settings.map((s) => (
                <th>{s.label}</th>
              ))}
            </tr>
          </thead>
          <tbody>
            {runs[0].guarantees.map((b, i) => (
              <tr>
                <th scope="row">{b.label}</th>
                {runs.map((r) => (
                  <td>
                    <Mark state={stateOf(r.guarantees[i])} />
                  </td>
                ))}
              </tr>
            ))}
            {runs[0].costs.map((p, i) => (
              <tr>
                <th scope="row">{p.label}</th>
                {runs.map((r) => (
                  <td>{amount(r.costs[i])}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </Scroll>
      <Legend states={["guaranteed", "held", "broken"]} />
    </>
  );
}
