// Finds places for the labels of a diagram.

import { breakWidth } from "./axis";
import { isCall, type Arrow, type Call, type Item } from "./figure";
import {
  callWidth,
  labelledStripe,
  middleOf,
  overlap,
  pointOn,
  stripesOf,
  widthOf,
  type Box,
  type Label,
  type Layout,
  type Line,
  type Point,
} from "./geometry";

const maxLabelledRoutine = 30; // arrows
/** A wider label appears on only one arrow of its write, because it hides others. */
const maxRepeated = 100;
const maxLabels = 400;
/** To hide the head of an arrow is as bad as to hide this many whole lines. Nothing depends on the exact value. */
const headCost = 3;
/** Only nearness ties a label to its request, so it moves at most this many pixels to uncover a line. */
const strayPerLine = 15;
const headLength = 7;

/** Returns the share of a line that runs through a box, by the clipping of Liang and Barsky (1984). */
function shareWithin([a, b]: Line, box: Box): number {
  const tiny = 1e-9; // stands in for the extent of a vertical or horizontal line
  const xs = [box.x, box.x + box.width].map((x) => (x - a.x) / (b.x - a.x || tiny));
  const ys = [box.y, box.y + box.height].map((y) => (y - a.y) / (b.y - a.y || tiny));
  const enters = Math.max(0, Math.min(...xs), Math.min(...ys));
  const leaves = Math.min(1, Math.max(...xs), Math.max(...ys));
  return Math.max(0, leaves - enters);
}

const headOf = ([a, b]: Line): Line => [pointOn([b, a], Math.min(1, headLength / Math.hypot(b.x - a.x, b.y - a.y))), b];

/** Returns a function that says how much of the arrows a box hides. A label may lie on the line that carries it. */
function hidingOf({ lines }: Layout) {
  const arrows = [...lines].flatMap(([item, own]) =>
    !isCall(item) && item.weight === "routine" ? [] : own.map((line) => ({ item, line, head: headOf(line) })),
  );
  return (box: Box, carrier?: Item) => {
    let cost = 0;
    for (const { item, line, head } of arrows) {
      if (Math.max(line[0].x, line[1].x) < box.x || Math.min(line[0].x, line[1].x) > box.x + box.width) continue;
      if (shareWithin(head, box) > 0) cost += headCost;
      if (item !== carrier) cost += shareWithin(line, box);
    }
    return cost;
  };
}

/** Adds a cross to the label of a request that went wrong, which red alone would not tell everybody. */
const marked = (c: Call, text: string) => (c.bad ? `${text} ✗` : text);

export const textOfCall = (c: Call) => marked(c, c.response ? `${c.request} → ${c.response}` : c.request);

export const briefOf = (c: Call) => c.brief && marked(c, c.brief);

/**
 * Puts each label, in order of importance, at the free place where it hides least of the arrows, and leaves it out if there is none.
 * The label of a message is also left out rather than hide a head, because the lanes show the values too.
 */
export function placeLabels(layout: Layout, roomy: boolean) {
  const { figure, axis, ys, lines, labels, width, bottom, track, dense } = layout;
  const taken: Box[] = [];
  const hiddenBy = hidingOf(layout);
  /** `places` returns the left end and the vertical middle of each place, for a label of the given width. */
  function place(
    text: string | undefined,
    style: Label["style"],
    at: number,
    places: (width: number) => (Point & { at?: number })[],
    item?: Item,
  ) {
    if (!text || labels.length >= maxLabels) return undefined;
    const size =
      style === "value" || style === "stamp"
        ? { width: widthOf(text, style) + 12, height: 16 }
        : { width: widthOf(text, style), height: style === "bar" ? 11 : 13 };
    if (size.width > width - 4) return undefined;
    const carrier = item && !isCall(item) && text !== "lost" ? item : undefined;
    const candidates = places(size.width);
    let best: Label | undefined;
    let least = carrier ? headCost : Infinity;
    for (const p of candidates) {
      const box = { ...size, x: Math.max(2, Math.min(p.x, width - size.width - 2)), y: p.y - size.height / 2 };
      if (box.y < 0 || box.y + box.height > bottom || taken.some((other) => overlap(box, other))) continue;
      const strays = style === "call" ? Math.hypot(p.x - candidates[0].x, p.y - candidates[0].y) / strayPerLine : 0;
      const cost = style === "bar" ? 0 : hiddenBy(box, carrier) + strays; // a bar's label stays at its start
      if (cost >= least) continue;
      best = { ...box, text, style, at: p.at ?? at, item };
      least = cost;
      if (cost === 0) break;
    }
    if (!best) return undefined;
    taken.push(style === "call" ? { ...best, x: best.x - 3, width: best.width + 6 } : best);
    labels.push(best);
    return best;
  }
  /**
   * Returns the places around a point, on the given side first. With `leftward` it prefers those that leave room for a
   * label to the right.
   */
  const around = (x: number, y: number, side: number, distance: number, leftward?: boolean) => (w: number) => {
    const lefts = leftward
      ? [x - w + 8, x - w - 9, x + 9, x - w - 30]
      : [x - Math.min(w / 2, 14), x + 9, x - w + 8, x - w - 9, x - w - 44];
    return [side * distance, -side * distance, side * (distance + 13)].flatMap((dy) =>
      lefts.map((left) => ({ x: left, y: y + dy })),
    );
  };

  function labelCalls() {
    // The label of a request may cross a break, except where the break has its own label.
    for (const s of axis.segments.slice(1))
      taken.push({ x: s.left - breakWidth + 6, y: bottom / 2 - 42, width: breakWidth - 12, height: 84 });
    for (const c of figure.calls) {
      if (c.client === undefined) taken.push({ x: axis.x(c.invoked) - 3, y: ys[c.server] - 4, width: 6, height: 8 });
      else if (!c.journeys)
        for (const [a, b] of lines.get(c)!)
          taken.push({ x: a.x - 1, y: Math.min(a.y, b.y), width: 2, height: Math.abs(a.y - b.y) });
    }
    // A request at either end has the fewest places to choose from.
    const importance = (c: Call) =>
      2 * Number(c === figure.calls[0]) + 2 * Number(c === figure.calls.at(-1)) + Number(Boolean(c.bad));
    for (const [i, c] of [...figure.calls.entries()].sort(([, a], [, b]) => importance(b) - importance(a))) {
      const [[start]] = lines.get(c)!;
      const next =
        c.client === undefined ? undefined : figure.calls.find((other, j) => j > i && other.client === c.client);
      const followed = next && lines.get(next)![0][0].x - start.x < widthOf(textOfCall(c), "call");
      if (c.client === undefined)
        place(c.request, "call", c.invoked, around(start.x, start.y, -1, 8 + Math.max(track / 2, 4)), c);
      else if (roomy) {
        const places = around(start.x + callWidth / 2, start.y, start.y > ys[c.server] ? 1 : -1, 10, followed);
        if (!place(textOfCall(c), "call", c.invoked, places, c)) place(briefOf(c), "call", c.invoked, places, c);
      }
    }
  }

  /** Returns places from the start of a period onwards. Only with `overflow` may the first few end after the period. */
  const along = (from: number, to: number, rows: number[], overflow: boolean) => (w: number) => {
    const left = Math.max(0, axis.x(from));
    const right = Math.min(width, axis.x(to));
    const shifts = [5, 14, 28, 50, 80, 120].filter((shift, i) => (overflow && i < 4) || left + shift + w <= right);
    return shifts.flatMap((shift) => rows.map((y) => ({ x: left + shift, y })));
  };

  function labelStamps() {
    for (const s of figure.stamps?.toSorted((a, b) => Number(!a.colour) - Number(!b.colour)) ?? []) {
      const x = axis.x(s.at);
      const rows = [-1, 1].map((side) => ys[s.lane] + side * (track / 2 + 10));
      const lefts = (w: number) => [x - w / 2, x + 2, x + 10, x - w - 2, x - w - 14, x + 34, x - w - 34];
      const label = place(s.text, "stamp", s.at, (w) => lefts(w).flatMap((left) => rows.map((y) => ({ x: left, y }))));
      if (label) label.pin = { x, y: ys[s.lane] + (Math.sign(label.y - ys[s.lane]) * track) / 2, colour: s.colour };
    }
  }

  function labelLosses() {
    for (const c of figure.calls) {
      const lost = c.journeys?.findLastIndex((j) => j.lost && !j.spare) ?? -1;
      if (dense || lost < 0) continue;
      const [, end] = lines.get(c)![lost];
      place("lost", "note", axis.time(end.x), (w) => [end.x + 9, end.x - w - 9].map((x) => ({ x, y: end.y })));
    }
    for (const [a, [[, end]]] of lines) {
      if (dense || isCall(a) || !a.lost || a.weight === "routine") continue;
      place("lost", "note", axis.time(end.x), () => [{ x: end.x + 9, y: end.y }], a);
      taken.push({ x: end.x - 20, y: end.y - 8, width: 24, height: 14 });
    }
  }

  function labelBands() {
    const outside = 7 + track / 2;
    for (const b of figure.bands) {
      const outward = ys[b.lane] > bottom / 2 ? outside : -outside; // fewer arrows pass on that side
      const rows = [ys[b.lane] + outward, ys[b.lane] - outward];
      // A fault that begins just before a break has room only for a label that ends within its band.
      const endingThere = (w: number) => (b.from > 0 ? rows.map((y) => ({ x: axis.x(b.from) + 14 - w, y })) : []);
      place(b.label, "fault", b.from, (w) => [...along(b.from, b.to, rows, true)(w), ...endingThere(w)]);
    }
  }

  function labelBars() {
    for (const b of figure.bars) {
      if (track / stripesOf(b) < labelledStripe) continue;
      const places = along(b.from, b.to, [middleOf(b, ys, track)], false);
      if (!place(b.label, "bar", b.from, places)) place(b.brief, "bar", b.from, places);
    }
  }

  function labelArrows(weight: Arrow["weight"]) {
    for (const [a, [line]] of lines) {
      if (isCall(a) || a.weight !== weight) continue;
      if (labels.some((l) => l.style === "value" && l.text === a.label && l.width > maxRepeated)) continue;
      const step = Math.sign(a.to - a.from);
      const gaps = Array.from({ length: Math.abs(a.to - a.from) }, (_, i) => a.to - step * i);
      const shares = [0.5, 0.38, 0.62].flatMap((part) =>
        gaps.map((lane) => (ys[lane] + part * (ys[lane - step] - ys[lane]) - line[0].y) / (line[1].y - line[0].y)),
      );
      const points = shares.filter((share) => share <= (a.lost ? 0.75 : 1)).map((share) => pointOn(line, share));
      const style = weight === "write" ? "value" : "note";
      const places = (w: number) =>
        points.map((p) => ({ x: p.x - w / 2, y: p.y, at: Math.max(a.sent, axis.time(p.x)) }));
      if (!place(a.label, style, a.sent, places, a)) place(a.brief, style, a.sent, places, a);
    }
  }

  labelCalls();
  // No other label may cross a break.
  for (const s of axis.segments.slice(1))
    taken.push({ x: s.left - breakWidth + 3, y: 0, width: breakWidth - 6, height: bottom });
  labelStamps();
  labelLosses();
  labelBands();
  if (dense) return;
  labelBars();
  // The labels of arrows stay between the lanes.
  for (const y of ys) taken.push({ x: 0, y: y - track / 2 - 1, width, height: track + 2 });
  labelArrows("write");
  labelArrows("news");
  if ([...lines.keys()].filter((a) => !isCall(a) && a.weight === "routine").length <= maxLabelledRoutine)
    labelArrows("routine");
}
