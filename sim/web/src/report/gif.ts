// Records the card "Watch a write spread" as an animated GIF, because slide programs play no other animation. It draws
// the maps again on a canvas, at a size that does not depend on the window.

import { Encoder } from "modern-gif";
import { land } from "../map/land";
import type { Replay, State } from "./replay";
import { arrange, labelFont, labelsOf } from "./SpreadMap";

export type Look = State | "writer";

/** What one map shows at one moment. */
export interface Scene {
  states: State[];
  progress: string;
  faults: string;
  /** A fault is active, as opposed to having ended. */
  troubled: boolean;
}

export interface Film {
  maps: { title: string; replay: Replay }[];
  legend: [Look, string][];
  frames: { elapsed: string; scenes: Scene[] }[];
}

/** The time of a frame in ms, and of the result. */
const frameLength = 200;
const rest = 2500;
const colours = 64;

// These are in pixels.
const padding = 14;
const lineHeight = 22;
const font = "16px system-ui, sans-serif";
const boldFont = `600 ${font}`;

/** Returns the columns and the width of a map, so that the picture has about the shape of a slide. */
function gridOf(maps: number): { columns: number; mapWidth: number } {
  if (maps === 1) return { columns: 1, mapWidth: 1000 };
  if (maps === 2 || maps === 4) return { columns: 2, mapWidth: 600 };
  return maps <= 6 ? { columns: 3, mapWidth: 420 } : { columns: 4, mapWidth: 340 };
}

function wrap(pen: CanvasRenderingContext2D, text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(" ").filter(Boolean)) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && pen.measureText(longer).width <= width) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/** Returns the GIF of a film, in the colours of the page. It reports the share of the frames that it has drawn. */
export async function record({ maps, legend, frames }: Film, onProgress: (share: number) => void): Promise<Blob> {
  const style = getComputedStyle(document.body);
  const colour = (name: string) => style.getPropertyValue(`--${name}`);
  const pen = document.createElement("canvas").getContext("2d", { willReadFrequently: true })!;
  pen.font = font;

  const { columns, mapWidth } = gridOf(maps.length);
  const layouts = maps.map(({ replay }) => arrange(replay.spread, mapWidth));
  const labels = maps.map(({ replay }, i) => labelsOf(replay, layouts[i]));
  const linesOf = (text: string) => wrap(pen, text, mapWidth);
  const captionLines = Math.max(...frames.flatMap((f) => f.scenes.map((s) => linesOf(s.progress).length + linesOf(s.faults).length)));
  const titleHeight = maps[0].title ? lineHeight + 4 : 0;
  const mapHeight = Math.max(...layouts.map((l) => l.height));
  const rowHeight = titleHeight + mapHeight + 6 + captionLines * lineHeight + padding;
  const top = padding + 2 * lineHeight + 6;
  const width = columns * (mapWidth + padding) + padding;
  const height = top + Math.ceil(maps.length / columns) * rowHeight;
  Object.assign(pen.canvas, { width, height });
  const continents = new Path2D(land);

  function write(text: string, x: number, y: number, fill: string, face = font, room?: number) {
    Object.assign(pen, { font: face, fillStyle: colour(fill), textAlign: "left", textBaseline: "top" });
    pen.fillText(text, x, y, room);
  }
  function dot(look: Look, x: number, y: number, radius: number, lineWidth: number) {
    const [fill, stroke] = { has: ["ok", "ok"], lacks: ["card", "unknown"], absent: ["", "soft"], writer: ["", "ink"] }[look];
    pen.beginPath();
    pen.arc(x, y, radius, 0, 2 * Math.PI);
    Object.assign(pen, { fillStyle: colour(fill), strokeStyle: colour(stroke), lineWidth });
    pen.setLineDash(look === "absent" ? [2] : []);
    if (fill) pen.fill();
    pen.stroke();
  }
  function drawLegend(y: number) {
    let x = padding;
    for (const [look, meaning] of legend) {
      dot(look, x + 7, y + 8, 6, 2);
      write(meaning, x + 20, y, "soft");
      x += pen.measureText(meaning).width + 40;
    }
  }
  function drawMap(i: number, states: State[]) {
    const { spread, write: written } = maps[i].replay;
    const map = layouts[i];
    pen.save();
    pen.beginPath();
    pen.rect(0, 0, mapWidth, map.height);
    pen.clip();
    pen.fillStyle = colour("sea");
    pen.fill();
    pen.save();
    pen.transform(map.scale, 0, 0, map.scale, map.origin.x, map.origin.y);
    pen.fillStyle = colour("land");
    pen.fill(continents);
    pen.restore();
    for (const [node, { x, y }] of map.dots.entries()) dot(states[node], x, y, map.radius, map.outline);
    const ring = map.circles[spread.home[written.node]];
    dot("writer", ring.x, ring.y, ring.reach, 1.5);
    Object.assign(pen, { font: labelFont, textAlign: "center", textBaseline: "middle", lineWidth: 3, lineJoin: "round" });
    Object.assign(pen, { fillStyle: colour("ink"), strokeStyle: colour("sea") });
    for (const label of labels[i]) {
      const at = [label.x + label.width / 2, label.y + label.height / 2] as const;
      pen.strokeText(label.text, ...at);
      pen.fillText(label.text, ...at);
    }
    pen.restore();
  }
  function drawScene(i: number, { states, progress, faults, troubled }: Scene) {
    pen.save();
    pen.translate(padding + (i % columns) * (mapWidth + padding), top + Math.floor(i / columns) * rowHeight);
    write(maps[i].title, 0, 0, "ink", boldFont, mapWidth);
    pen.translate(0, titleHeight);
    drawMap(i, states);
    pen.font = font;
    const lines = [...linesOf(progress).map((line) => [line, "ink"]), ...linesOf(faults).map((line) => [line, troubled ? "bad" : "good"])];
    for (const [row, [line, fill]] of lines.entries()) write(line, 0, mapHeight + 6 + row * lineHeight, fill, font, mapWidth);
    pen.restore();
  }

  const encoder = new Encoder({ width, height, maxColors: colours });
  // The loop begins with the result, because a PDF or a handout of the slides shows only the first frame.
  for (const [i, { elapsed, scenes }] of [frames.at(-1)!, ...frames.slice(0, -1)].entries()) {
    pen.fillStyle = colour("card");
    pen.fillRect(0, 0, width, height);
    write(elapsed, padding, padding, "ink", boldFont);
    drawLegend(padding + lineHeight + 2);
    scenes.forEach((scene, map) => drawScene(map, scene));
    await encoder.encode({ data: pen.getImageData(0, 0, width, height).data, delay: i > 0 ? frameLength : rest });
    onProgress((i + 1) / frames.length);
    await new Promise((resolve) => setTimeout(resolve)); // lets the page show the progress
  }
  return encoder.flush("blob");
}
