// The page of `hearsay dev`: polls the cluster and updates the parts of the page.

import { fetchCluster } from "./cluster.js";
import { byID, plural, say } from "./draw.js";
import * as links from "./links.js";
import * as profile from "./profile.js";
import * as race from "./race.js";
import { drawLost } from "./lost.js";
import { drawNodes } from "./nodes.js";

const every = 500; // ms

let seen = null; // when the cluster last answered

async function refresh() {
  let cluster;
  try {
    cluster = await fetchCluster();
  } catch {
    const since = seen ? ` since ${seen.toLocaleTimeString()}` : "";
    drawState(`No answer from the cluster${since}. Check that hearsay dev is running.`, true);
    return;
  }
  seen = new Date();
  drawHeader(cluster);
  profile.drawProfile(cluster.profile);
  race.drawRace(cluster);
  links.drawLinks(cluster);
  drawNodes(cluster);
  drawLost(cluster.lost);
}

function drawState(text, bad) {
  const state = byID("state");
  state.className = bad ? "bad" : "";
  say(state, text);
}

function drawHeader({ regions, links, absent }) {
  const nodes = regions.flatMap((r) => r.nodes);
  const left = nodes.filter((n) => n.left).length;
  const ready = nodes.filter((n) => n.ready).length;
  const cut = links.filter((l) => l.cut).length;
  const parts = [`${ready} of ${plural(nodes.length - left, "node")} ready`];
  if (left) parts.push(`${left} left`);
  if (absent.length) parts.push(`${absent.length} not started`);
  parts.push(cut ? `${plural(cut, "direction")} cut` : "nothing cut");
  drawState(parts.join(", "), ready < nodes.length - left || absent.length > 0);
  const delayed = links.some((l) => l.delay_ms > 0);
  say(byID("what"), `A key-value store of ${plural(nodes.length, "node")} in ${plural(regions.length, "region")}, all on this machine, ` +
    `${delayed ? "with emulated" : "without"} delays between regions.`);
}

async function poll() {
  if (!document.hidden) await refresh();
  setTimeout(poll, every);
}

race.start();
links.start(refresh);
profile.start(refresh);
poll();
