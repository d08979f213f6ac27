// The geometry of the map, in CSS pixels. Each region has a pin, which is the dot at its location, and a card, which
// is the box with its values. A slot is the room that is reserved for a card, and a leader is the line from a card to its pin.

import { locate } from "./places";

export interface Point {
  x: number;
  y: number;
}
export interface Size {
  width: number;
  height: number;
}
export type Box = Point & Size;

/** Degrees of latitude are drawn longer, so that the middle latitudes keep their shape. */
const stretch = 1.3;

/** The least distances of a card from a pin, and from another card or the edge of the map. */
const pinGap = 10;
const cardGap = 5;

/** With more regions than this, fewer arrangements are tried. */
const maxThorough = 10;

export interface Plan extends Size {
  /** The SVG transform from degrees to pixels. */
  transform: string;
  /** The pin of each region, and the room for its card. */
  pins: Point[];
  slots: Box[];
}

/**
 * The ways to frame the pins. They take up at most the given shares of the map's width and height, and `above` is the
 * share of the remaining height that lies above them. Pins that are far apart show messages best, so they cost least.
 */
const framings = [
  { width: 0.78, height: 0.62, cost: 0 },
  { width: 0.55, height: 0.5, cost: 60 },
  { width: 0.7, height: 0.2, cost: 250 },
  { width: 0.3, height: 0.3, cost: 350 },
].flatMap((framing) => [0.33, 0.5, 0.15].map((above, i) => ({ ...framing, above, cost: framing.cost + 10 * i })));

/**
 * Arranges a pin and a card for each region, so that no card covers a pin, another card or one of the controls.
 * If the map is too small for that, the plan is higher than the map. Controls in its lower half move down with its edge.
 */
export function arrange(regions: string[], cards: Size[], map: Size, controls: Box[]): Plan {
  const area = cards.reduce((sum, card) => sum + Math.min(card.width, map.width) * card.height, 0);
  const least = Math.max(map.height, area / map.width, ...cards.map((card) => card.height + 2 * cardGap));
  const thorough = regions.length <= maxThorough;
  const growth = thorough ? 1.07 : 1.5;
  for (let height = Math.ceil(least); ; height = Math.ceil(growth * height)) {
    const size = { width: map.width, height };
    const obstacles = controls.map((c) => (c.y > map.height / 2 ? { ...c, y: c.y + height - map.height } : c));
    let best: (Plan & { cost: number }) | undefined;
    for (const framing of thorough ? framings : framings.slice(0, 1)) {
      const { pins, transform } = frame(regions, size, framing);
      const options = optionsOf(pins, cards, size, obstacles);
      // The card that moves first gives way, so the order matters.
      for (const order of [[...pins.keys()], [...pins.keys()].reverse()]) {
        const { slots, cost } = placeCards(options, order);
        if (cost + framing.cost < (best?.cost ?? Infinity))
          best = { ...size, transform, pins, slots, cost: cost + framing.cost };
      }
    }
    if (best) return best;
  }
}

function frame(regions: string[], { width, height }: Size, framing: (typeof framings)[number]) {
  const places = locate(regions);
  const extent = (values: number[]) => [Math.min(...values), Math.max(...values)];
  const [west, east] = extent(places.map((p) => p.x));
  const [north, south] = extent(places.map((p) => p.y));
  // The coastline is too coarse for a closer look than these numbers of degrees.
  const scale = Math.min(
    (framing.width * width) / Math.max(east - west, 12),
    (framing.height * height) / stretch / Math.max(south - north, 4),
  );
  const x = width / 2 - (scale * (west + east)) / 2;
  const y = framing.above * (height - scale * stretch * (south - north)) - scale * stretch * north;
  return {
    pins: places.map((p) => ({ x: x + scale * p.x, y: y + scale * stretch * p.y })),
    transform: `translate(${x} ${y}) scale(${scale} ${scale * stretch})`,
  };
}

/** Returns the area that two boxes have in common, if each needs a gap to the other. */
export function overlap(a: Box, b: Box, gap = 0): number {
  const width = Math.min(a.x + a.width, b.x + b.width) - Math.max(a.x, b.x) + gap;
  const height = Math.min(a.y + a.height, b.y + b.height) - Math.max(a.y, b.y) + gap;
  return Math.max(0, width) * Math.max(0, height);
}

export const clamp = (n: number, least: number, most: number) => Math.max(least, Math.min(most, n));

/** Returns the point of a box that is nearest to p, and at least `inset` within its edges. */
export const nearest = (box: Box, p: Point, inset = 0): Point => ({
  x: clamp(p.x, box.x + inset, box.x + box.width - inset),
  y: clamp(p.y, box.y + inset, box.y + box.height - inset),
});

export const distance = (a: Point, b: Point) => Math.hypot(a.x - b.x, a.y - b.y);

const between = (a: Point, b: Point): Box => ({
  x: Math.min(a.x, b.x),
  y: Math.min(a.y, b.y),
  width: Math.abs(a.x - b.x),
  height: Math.abs(a.y - b.y),
});

/** A position for a card. `leader` encloses the line to its pin, and a cost of 1 is as bad as one pixel of that line. */
interface Option {
  box: Box;
  leader: Box;
  cost: number;
}

const hiddenRoutesCost = 450; // for covering all the routes of messages
const hiddenLeaderCost = 150; // for a leader that crosses another, or passes behind a card
/** The cost of a square pixel of overlap rises from round to round, so the cards push each other apart. */
const overlapCosts = [0.005, 0.02, 0.05, 0.2, 1, 10, 1e9];

/** Returns, for each card, the positions that cover no pin and no control, with the cheapest first. */
function optionsOf(pins: Point[], cards: Size[], map: Size, controls: Box[]): Option[][] {
  const obstacles = [...controls, ...pins.map((p) => between(p, p))];
  const routes = pins
    .slice(0, maxThorough)
    .flatMap((from, i) => pins.slice(i + 1, i + 4).map((to) => [from, to]))
    .flatMap(([from, to]) => [0.1, 0.3, 0.5, 0.7, 0.9].map((share) => along(from, to, share)))
    .map((p) => between(p, p));
  return pins.map((pin, i) =>
    positionsOf(pin, cards[i], map, pins.length)
      .filter((box) => !obstacles.some((obstacle) => overlap(box, obstacle, pinGap - 1)))
      .map((box): Option => {
        const end = nearest(box, pin);
        const middle = { x: box.x + box.width / 2, y: box.y + box.height / 2 };
        const hidden = routes.filter((p) => overlap(box, p, pinGap)).length / (routes.length || 1);
        const cost = distance(pin, end) + 0.2 * distance(pin, middle) + hiddenRoutesCost * hidden;
        return { box, leader: between(pin, end), cost };
      })
      .sort((a, b) => a.cost - b.cost),
  );
}

const hidesLeader = (a: Option, b: Option) =>
  overlap(a.leader, b.box, 1) > 0 || overlap(a.box, b.leader, 1) > 0 || overlap(a.leader, b.leader, 1) > 0;

/** Moves each card in turn to its cheapest position. The cost is infinite if some cards still overlap in the end. */
function placeCards(options: Option[][], order: number[]): { slots: Box[]; cost: number } {
  const failure = { slots: [], cost: Infinity };
  if (options.some((own) => own.length === 0)) return failure;

  const placed = options.map((own) => own[0]);
  const costs: number[] = [];
  for (const overlapCost of overlapCosts) {
    const conflict = (a: Option, b: Option) =>
      overlapCost * overlap(a.box, b.box, cardGap) + (hidesLeader(a, b) ? hiddenLeaderCost : 0);
    for (const i of order) {
      costs[i] = Infinity;
      for (const option of options[i]) {
        if (option.cost >= costs[i]) break;
        const cost = placed.reduce((sum, other, j) => (j === i ? sum : sum + conflict(option, other)), option.cost);
        if (cost < costs[i]) {
          placed[i] = option;
          costs[i] = cost;
        }
      }
    }
  }
  const slots = placed.map((option) => option.box);
  if (slots.some((a, i) => slots.slice(0, i).some((b) => overlap(a, b, cardGap / 2)))) return failure;
  return { slots, cost: costs.reduce((sum, cost) => sum + cost, 0) };
}

/**
 * Returns the positions next to a pin, and those of a grid over the whole map. The grid has more rows than there are
 * pins and cards, so on a map that is high enough, one row is always free.
 */
function positionsOf(pin: Point, { width, height }: Size, map: Size, regions: number): Box[] {
  function stops(at: number, length: number, room: number, steps: number) {
    const last = room - length - cardGap;
    const grid = Array.from({ length: steps + 1 }, (_, i) => cardGap + ((last - cardGap) * i) / steps);
    return [at + pinGap, at - length / 2, at - length - pinGap, ...grid].map((stop) => clamp(stop, cardGap, last));
  }
  const xs = stops(pin.x, width, map.width, regions <= maxThorough ? 20 : 4);
  return stops(pin.y, height, map.height, 2 * regions + 4).flatMap((y) => xs.map((x) => ({ x, y, width, height })));
}

/** A longer arc is flatter, so that it stays on the map. */
const longestArc = 250;
const loopRadius = 18;

/**
 * Returns the point at a fraction of the way between two pins. The two directions follow different arcs, and a link
 * within a region is a loop.
 */
export function along(from: Point, to: Point, share: number): Point {
  if (from === to) {
    const angle = 2 * Math.PI * share;
    return { x: from.x + loopRadius * Math.sin(angle), y: from.y - loopRadius + loopRadius * Math.cos(angle) };
  }
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const curvature = dx > 0 ? 0.45 : -0.65;
  const bend = share * (1 - share) * curvature * Math.min(1, longestArc / distance(from, to));
  return { x: from.x + share * dx + bend * dy, y: from.y + share * dy - bend * dx };
}
