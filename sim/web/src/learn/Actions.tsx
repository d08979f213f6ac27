// The learner's own actions. Each one takes place at the current position of the time cursor.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Form, Input, Select } from "../controls";
import type { Action, Ask, Fault, Lesson, Model, Verdict } from "../engine";
import { duration, list, plural } from "../format";
import { announce } from "../status";
import { settingOf, type Recorded } from "./run";

const verbs: Record<Action["do"], string> = {
  put: "Write",
  get: "Read",
  list: "List",
  delete: "Delete",
  "net.isolate": "Isolate",
  "net.cut": "Partition one way",
  "net.half_open": "Lose messages",
  "net.delay": "Slow one way",
  "proc.pause": "Freeze",
  "proc.crash": "Power off",
  "clock.step": "Clock ahead",
  hold: "Delay",
  drop: "Drop",
};
const nodeFaults: Fault["do"][] = ["net.isolate", "net.cut", "net.delay", "proc.pause", "proc.crash", "clock.step"];
const amounts: Partial<Record<Fault["do"], number>> = { "net.delay": 500, "clock.step": 400 }; // ms
const maxBranches = 5;

const isAsk = (action: Action): action is Ask => ["get", "put", "delete", "list"].includes(action.do);

/** Returns the text of a verdict, in which actions have the names of their buttons. */
export const textOfVerdict = ({ text, forbidden }: Verdict, allowed: Action["do"][] = []) =>
  forbidden ? `“${verbs[forbidden]}” is not allowed here, only ${list(allowed.map((a) => `“${verbs[a]}”`))}.` : text;

const hasQuorums = (model: Model) => ["quorum", "quorum-write-back", "abd"].includes(model);
/** It is sim.Model.TakesBookmark in Go. */
const takesBookmark = (model: Model) => model !== "primary" && !hasQuorums(model);

function describe(run: Recorded, a: Action): string {
  const { nodes, people } = run.lesson;
  if (isAsk(a)) {
    const value = a.value ? ` = “${a.value}”` : "";
    const bookmark = a.bookmark && takesBookmark(a.model ?? settingOf(run).model) ? ", with a bookmark" : "";
    return `${verbs[a.do]} ${a.key}${value}: ${people[a.person ?? 0]} in ${nodes[a.node].name}${bookmark}`;
  }
  const to = a.to === undefined ? "" : ` → ${nodes[a.to]?.name}`;
  const by = a.by ? `, by ${duration(a.by)}` : "";
  const lasts = a.for ? `, for ${duration(a.for)}` : "";
  return `${verbs[a.do]}: ${nodes[a.node].name}${to}${by}${lasts}`;
}

/** Says what has come of a request. For a fault, it says only what the fault is. */
function outcomeOf(run: Recorded, action: Action): string {
  const rounding = 0.001; // ms
  const operation =
    isAsk(action) &&
    run.recording.operations.find(
      (o) =>
        o.invoked >= action.at - rounding &&
        o.do === action.do &&
        o.person === (action.person ?? 0) &&
        o.from === action.node &&
        (o.do === "list" || o.key === action.key) &&
        (o.do !== "put" || o.value === action.value),
    );
  return operation ? operation.text : `${describe(run, action)}.`;
}

/** Says which actions are new or, if there are none, which have been removed. */
function changeOf(run: Recorded, before: Action[]): string {
  const { actions = [] } = run.request;
  const added = actions.filter((a) => !before.includes(a));
  const removed = before.filter((a) => !actions.includes(a));
  if (added.length > 0) return added.map((a) => `Action ${actions.indexOf(a) + 1}: ${outcomeOf(run, a)}`).join(" ");
  if (removed.length > 1) return `Removed ${removed.length} actions.`;
  return removed.length === 1 ? `Removed: ${describe(run, removed[0])}.` : "";
}

export function Actions({ run }: { run: Recorded }) {
  const { lesson, recording, time } = run;
  const { rules } = lesson;
  const actions = run.wanted.actions ?? [];
  const { task = 0 } = run.request;
  const [branchesByTask, setBranchesByTask] = useState<Record<number, Action[][]>>({});
  const branches = branchesByTask[task] ?? [];
  const changeBranches = (change: (old: Action[][]) => Action[][]) =>
    setBranchesByTask((all) => ({ ...all, [task]: change(all[task] ?? []) }));
  const allowed = (kind: Fault["do"]) => rules?.allowed.includes(kind) ?? true;
  // A fault added after the end of a game would have no effect, so adding one rewinds the game.
  const over = rules && time >= recording.duration;

  // Acting in the past forks the run and sets later actions aside. In a game, all actions are kept, so the player can add them in any
  // order.
  async function add(action: Action) {
    const kept = actions.filter((a) => rules || a.at <= time);
    const done = await run.load(
      { actions: [...kept, over ? { ...action, at: 0 } : action] },
      rules ? "pause" : "play",
      over ? 0 : time,
    );
    if (done && kept.length < actions.length) changeBranches((others) => [...others, actions].slice(-maxBranches));
  }
  const replace = (changed: Action[]) => run.load({ actions: changed }, "pause", time);
  function undo(i: number, click: MouseEvent) {
    // The second half of a double click finds the next action under the pointer.
    if (click.detail !== 2) replace(actions.toSpliced(i, 1));
  }
  function switchTo(branch: number) {
    changeBranches((all) => all.with(branch, actions));
    replace(branches[branch]);
  }
  const end = (i: number, fault: Fault) =>
    run.load({ actions: actions.with(i, { ...fault, for: time - fault.at }) }, "play", time);

  const announced = useRef(actions);
  useLayoutEffect(() => {
    const change = changeOf(run, announced.current);
    if (change) announce("action", change);
    announced.current = run.request.actions ?? [];
  }, [run.request.actions]);

  // The last fault of a game removes its form, and "Undo" removes itself.
  const frame = useRef<HTMLDivElement>(null);
  const hadFocus = frame.current?.contains(document.activeElement);
  useLayoutEffect(() => {
    if (hadFocus && document.activeElement === document.body) frame.current!.focus({ preventScroll: true });
  });

  return (
    <div ref={frame} tabIndex={-1} class="stack actions">
      {!rules && <AskForm run={run} add={add} />}
      {actions.length < (rules?.faults ?? Infinity) && (
        <>
          <FaultForm run={run} add={add} kinds={nodeFaults.filter(allowed)} />
          <p class="note">
            {over
              ? "The run is over. A new fault rewinds it and starts at 0 ms."
              : "Your action takes place at the moment that the scene shows."}
            {allowed("drop") && " To drop or delay one message, click its arrow in the diagram."}
          </p>
        </>
      )}
      <ol class="lines" aria-label="Your actions">
        {actions.map((a, i) => (
          <li class="spread">
            <span>
              <time>{duration(a.at)}</time> {describe(run, a)}
            </span>
            {!isAsk(a) && a.do !== "drop" && !a.for && a.at < time && (
              <button class="small" onClick={() => end(i, a)}>
                {a.do === "hold" ? "Release" : "Heal"}
              </button>
            )}
            <button class="small" title={describe(run, a)} onClick={(click) => undo(i, click)}>
              Undo
            </button>
          </li>
        ))}
      </ol>
      {branches.map((branch, i) => (
        <p class="spread note">
          <span>You changed the past. Another future has {plural(branch.length, "action")}.</span>
          <button class="small" onClick={() => switchTo(i)}>
            Switch to it
          </button>
        </p>
      ))}
    </div>
  );
}

interface FormProps {
  run: Recorded;
  add: (action: Action) => void;
}

const nodeOptions = ({ nodes }: Lesson) => ({ options: [...nodes.keys()], name: (n: number) => nodes[n].name });

function AskForm({ run: { lesson, request, time }, add }: FormProps) {
  const [person, setPerson] = useState(0);
  const [node, setNode] = useState(0);
  const [key, setKey] = useState(lesson.keys[0]);
  const [value, setValue] = useState("hello");
  const [bookmark, setBookmark] = useState(false);
  const { model } = settingOf({ lesson, request });
  const offersBookmark = takesBookmark(model);
  // A list would ask a single node.
  const kinds: Ask["do"][] = hasQuorums(model) ? ["get", "delete"] : ["get", "list", "delete"];
  const ask = (kind: Ask["do"]) =>
    add({
      do: kind,
      at: time,
      person,
      node,
      key,
      value: kind === "put" ? value : undefined,
      bookmark: (offersBookmark && bookmark) || undefined,
    });
  return (
    <Form submit={() => ask("put")}>
      <Select
        label="Person"
        options={[...lesson.people.keys()]}
        name={(p) => lesson.people[p]}
        value={person}
        set={setPerson}
      />
      <Select label="Place" {...nodeOptions(lesson)} value={node} set={setNode} />
      <Select label="Key" options={lesson.keys} value={key} set={setKey} />
      <Input label="Value" value={value} set={setValue} max={12} required />
      <div class="row full">
        <button class="primary">Write</button>
        {kinds.map((kind) => (
          <button type="button" onClick={() => ask(kind)}>
            {verbs[kind]}
          </button>
        ))}
        {offersBookmark && (
          <label class="check">
            <input type="checkbox" checked={bookmark} onChange={() => setBookmark(!bookmark)} /> with a bookmark
          </label>
        )}
      </div>
    </Form>
  );
}

function FaultForm({ run: { lesson, time }, add, kinds }: FormProps & { kinds: Fault["do"][] }) {
  const [kind, setKind] = useState(kinds[0]);
  const [node, setNode] = useState(0);
  const [wanted, setTo] = useState(1);
  const others = [...lesson.nodes.keys()].filter((n) => n !== node);
  const affectsLink = kind === "net.cut" || kind === "net.delay";
  const receiver = wanted === node ? others[0] : wanted;
  const to = affectsLink ? receiver : undefined;
  return (
    <Form submit={() => add({ do: kind, at: time, node, to, by: amounts[kind] })}>
      <Select label="Fault" options={kinds} name={(k) => verbs[k]} value={kind} set={setKind} />
      <Select label={to === undefined ? "Node" : "From"} {...nodeOptions(lesson)} value={node} set={setNode} />
      {to !== undefined && <Select label="To" {...nodeOptions(lesson)} options={others} value={to} set={setTo} />}
      <button>Inject</button>
    </Form>
  );
}
