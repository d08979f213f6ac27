import { render } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { has } from "./features";
import { Learn } from "./learn/Learn";
import { Live } from "./live/Live";
import { Modes, PresentButton } from "./lecturer/Modes";
import "./base.css";
import "./page.css";

const tabs = [
  ...(has("live") ? [{ name: "Live", ids: ["live"] }] : []),
  ...(has("lessons") ? [{ name: "Lessons", ids: ["lessons"] }, { name: "Sandbox", ids: ["sandbox", "big-sandbox"] }, { name: "Games", ids: ["break-it", "break-it-2", "break-it-3", "break-it-4", "name-the-guarantee"] }] : []),
];

function App() {
  // Views store their run in the URL without triggering hashchange, so a view restarts only when the user follows a link.
  const [visit, setVisit] = useState(0);
  useLayoutEffect(() => addEventListener("hashchange", () => setVisit((n) => n + 1)), []);
  const id = location.hash.slice(1).split("?")[0] || tabs[0].ids[0];
  const current = tabs.find((t) => t.ids.includes(id))?.name ?? (has("lessons") ? "Lessons" : "Live");
  return (
    <>
      <header>
        <p class="brand">hearsay <span>eventual consistency, in slow motion</span></p>
        <nav aria-label="Parts">{tabs.map((t) => <a href={`#${t.ids[0]}`} aria-current={t.name === current && "page"}>{t.name}</a>)}</nav>
        {current !== "Live" && <PresentButton />}
      </header>
      <main>{current === "Live" ? <Live /> : <Learn key={visit} followed={visit > 0} />}</main>
      <footer class="note">
        hearsay is a key-value store for many regions. What you see here is its real code at work.
        {!has("lessons") && <> Build it with <code>make build</code> to include the lessons.</>} <a href="licences.txt">Licences</a>
      </footer>
    </>
  );
}

render(<Modes><App /></Modes>, document.body);
