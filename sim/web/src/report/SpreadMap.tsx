// A map with a dot for each node. It shows the part of the world that has the regions, and is drawn in pixels.

import { useMemo, useRef } from "preact/hooks";
import { time } from "../chart/units";
import { useWidth } from "../hooks";
import { land } from "../map/land";
import { clamp, overlap, type Box, type Point } from "../map/layout";
import type { Replay, State } from "./replay";
import type { Location, Spread } from "./types";

/** A map of more regions, or one that is narrower than this many pixels for each, names only the writer's. */
const named = { regions: 12, width: 50 };
/** A map of more regions keeps each at its true place, even where they overlap. */
const separated = 30;
/** A map of fewer pixels is taller for its width, and has no room for a name among many regions. */
const narrow = 500;
export const labelFont = "600 12px system-ui, sans-serif";
const labelHeight = 15; // pixels
/** The outline is too coarse for a map of fewer degrees. */
const leastSpan = 60;
/** This angle packs any number of dots evenly around a point. */
const goldenAngle = Math.PI * (3 - Math.sqrt(5));

/** Names a region as the faults do, and adds its name from the file or the city of its airport code. */
export function regionName({ id, name, city }: Location): string {
  const words = city?.split("-").map((word) => word.charAt(0).toUpperCase() + word.slice(1));
  const label = name ?? words?.join(" ");
  return label ? `${label} (${id})` : id;
}

/** Returns where one of the dots of a place is, in diameters from its centre. A few form a ring, and more a spiral. */
function offset(rank: number, count: number): { distance: number; angle: number } {
  if (count === 1) return { distance: 0, angle: 0 };
  if (count <= 6) return { distance: 0.58 / Math.sin(Math.PI / count), angle: (2 * Math.PI * rank) / count };
  return { distance: 0.7 * Math.sqrt(rank + 0.5), angle: rank * goldenAngle };
}

function extent(values: number[]) {
  const [least, most] = [Math.min(...values), Math.max(...values)];
  return { middle: (least + most) / 2, span: most - least };
}

/** Pushes overlapping circles apart. Each round can cause smaller overlaps with third circles, which later rounds resolve. */
function separate(circles: (Point & { reach: number })[]) {
  const rounds = 30;
  for (let round = 0; round < rounds; round++) {
    for (const [i, a] of circles.entries()) {
      for (const b of circles.slice(i + 1)) {
        const push = Math.max(0, a.reach + b.reach - Math.hypot(b.x - a.x, b.y - a.y)) / 2;
        const angle = Math.atan2(b.y - a.y, b.x - a.x);
        a.x -= push * Math.cos(angle);
        a.y -= push * Math.sin(angle);
        b.x += push * Math.cos(angle);
        b.y += push * Math.sin(angle);
      }
    }
  }
}

/** Places the land, the dots, and a circle around the dots of each region. */
export function arrange({ regions, home }: Spread, width: number) {
  const nodesAt = Map.groupBy(home.keys(), (node) => home[node]);
  const radius = clamp(width / (16 * Math.sqrt(home.length)), 1.8, 4 + width / 250);
  const reaches = regions.map((_, region) => {
    const count = nodesAt.get(region)!.length;
    return 2 * radius * offset(count - 1, count).distance + radius + 4;
  });

  const across = extent(regions.map((r) => r.longitude));
  const down = extent(regions.map((r) => -r.latitude));
  const margin = Math.max(...reaches) + (regions.length > named.regions ? 4 : width / 20);
  const tallest = width * (width < narrow ? 0.5 : 0.38);
  const scale = Math.min((width - 2 * margin) / Math.max(across.span, leastSpan), (tallest - 2 * margin) / down.span);
  const height = Math.round(clamp(scale * down.span + 3 * margin, 0.7 * tallest, tallest));
  const origin = { x: width / 2 - scale * across.middle, y: height / 2 - scale * down.middle };
  const circles = regions.map((r, i) => ({
    x: origin.x + scale * r.longitude,
    y: origin.y - scale * r.latitude,
    reach: reaches[i],
  }));
  if (regions.length <= separated) separate(circles);
  for (const c of circles) {
    c.x = clamp(c.x, c.reach, width - c.reach);
    c.y = clamp(c.y, c.reach, height - c.reach);
  }
  const dots = home.map((region, node): Point => {
    const neighbours = nodesAt.get(region)!;
    const { distance, angle } = offset(neighbours.indexOf(node), neighbours.length);
    const { x, y } = circles[region];
    return { x: x + 2 * radius * distance * Math.sin(angle), y: y - 2 * radius * distance * Math.cos(angle) };
  });
  return { width, height, radius, circles, dots, origin, scale, outline: clamp(radius / 3, 0.8, 2) };
}

/** Puts the name of each region on the side of its dots on which it covers least. */
function placeLabels(names: Map<number, string>, map: ReturnType<typeof arrange>): (Box & { text: string })[] {
  const taken = map.circles.map(({ x, y, reach }) => ({ x: x - reach, y: y - reach, width: 2 * reach, height: 2 * reach }));
  const ruler = document.createElement("canvas").getContext("2d")!;
  ruler.font = labelFont;
  const covers = (box: Box) => Math.round(taken.reduce((sum, other) => sum + overlap(box, other), 0));
  return [...names].map(([region, text]) => {
    const { x, y, reach } = map.circles[region];
    const width = ruler.measureText(text).width + 4;
    const height = labelHeight;
    const sides = [
      { x: x - width / 2, y: y + reach },
      { x: x - width / 2, y: y - reach - height },
      { x: x + reach + 2, y: y - height / 2 },
      { x: x - reach - 2 - width, y: y - height / 2 },
    ].map((p) => ({ x: clamp(p.x, 0, map.width - width), y: clamp(p.y, 0, map.height - height), width, height }));
    const best = sides.reduce((a, b) => (covers(b) < covers(a) ? b : a));
    taken.push(best);
    return { ...best, text };
  });
}

/** Returns the names of the regions that have room on a map. */
export function labelsOf({ spread: { regions, home }, write }: Replay, map: ReturnType<typeof arrange>) {
  if (regions.length > named.regions && map.width < narrow) return [];
  const namesAll = regions.length <= Math.min(named.regions, map.width / named.width);
  const chosen = namesAll ? [...regions.keys()] : [home[write.node]];
  return placeLabels(new Map(chosen.map((region) => [region, regionName(regions[region])])), map);
}

export function SpreadMap({ replay, states }: { replay: Replay; states: State[] }) {
  const { spread, write } = replay;
  const frame = useRef<HTMLDivElement>(null);
  const width = useWidth(frame) || narrow;
  const { regions, home } = spread;
  const writer = home[write.node];
  const map = useMemo(() => arrange(spread, width), [spread, width]);
  const labels = useMemo(() => labelsOf(replay, map), [map, writer]);
  const ring = map.circles[writer];
  return (
    <div ref={frame}>
      <svg viewBox={`0 0 ${width} ${map.height}`} aria-hidden="true" stroke-width={map.outline}>
        <path d={land} transform={`translate(${map.origin.x} ${map.origin.y}) scale(${map.scale})`} />
        {map.dots.map(({ x, y }, node) => (
          <circle class={states[node]} cx={x} cy={y} r={map.radius}>
            <title>{`${regionName(regions[home[node]])}: ${write.arrived[node] === null ? "never" : time(write.arrived[node])}`}</title>
          </circle>
        ))}
        <circle class="writer" cx={ring.x} cy={ring.y} r={ring.reach} />
        {labels.map((label) => (
          <text style={{ font: labelFont }} x={label.x + label.width / 2} y={label.y + label.height / 2}>
            {label.text}
          </text>
        ))}
      </svg>
    </div>
  );
}
