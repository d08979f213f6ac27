// Unpacks the report and draws the page for one of its runs.

async function unpack() {
  const packed = Uint8Array.from(atob(document.getElementById("data").textContent), (c) => c.charCodeAt(0));
  const stream = new Blob([packed]).stream().pipeThrough(new DecompressionStream("deflate-raw"));
  return new Response(stream).json();
}

function draw(report, run) {
  const main = document.getElementById("main");
  main.replaceChildren();
  const show = (other) => {
    draw(report, other);
    document.querySelector("#run [aria-pressed=true]").focus();
  };
  drawAnswer(report);
  const explained = run.failure ? run : report.runs.find((r) => r.failure);
  if (explained) drawFailure(explained.failure);
  drawComparison(report);
  drawRun(report, run, show);
  drawRefusals(run);
  if (run.timeline) {
    drawTimeline(run);
    drawFreshness(run);
    drawStaleness(run);
    drawPropagation(run);
    drawLatencies(run);
    drawTraffic(run);
    drawClocks(run);
    drawStories(run);
  } else {
    section("left-out", "No details of this run", "There are too many runs for one page. Add --report to the command above for a report of this run.");
  }
  drawProperties(run);
  if (report.scenario) section("scenario", "The scenario", "", el("pre", { tabIndex: 0, textContent: report.scenario }));
}

unpack().then((report) => {
  const tool = report.live ? "chaos" : "sim";
  document.title = `${report.name} · hearsay ${tool}`;
  document.querySelector("#brand span").textContent = tool;
  document.getElementById("name").textContent = report.name;
  document.getElementById("question").textContent = report.question ?? "";
  document.getElementById("footer").textContent = `Made by hearsay ${report.program}. ${report.live ? "The runs used real nodes, in real time." : "Times are virtual unless stated otherwise."}`;
  document.body.append(tip);
  draw(report, report.runs.find((r) => r.outcome !== "passed") ?? report.runs.find((r) => r.failure) ?? report.runs[0]);
});
