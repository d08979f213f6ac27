// The world map. Land is drawn as SVG, messages on a canvas, and labels as HTML.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { placeCuts, routeToCross, type Cut } from "./cuts";
import { land } from "./land";
import { along, clamp, nearest, overlap, type Box, type Point } from "./layout";
import { city, isKnown } from "./places";
import { usePlan, type Forecast, type Placed } from "./plan";

/** A link between two regions. */
export interface Way {
  from: string;
  to: string;
}

/** A message in flight. `share` is the fraction of the way that it has travelled, from 0 to 1. */
export interface Flight extends Way {
  share: number;
  colour: string;
  text?: string;
  /** The way of the message ends at a cross. */
  lost?: boolean;
  /** The message carries no write. It is drawn smaller, and without a trail. */
  minor?: boolean;
}

const red = "#e0443a";

/** More trails than this would hide the map, and take too long to draw. */
const maxTrails = 40;

/** A pill is the rounded label of a message in flight. These are in pixels. */
const pillHeight = 18;
const pillPadding = 14;

interface Props {
  regions: string[];
  /** Replaces the city at the top of each label. Screen readers then get the name of the region too. */
  heading?: (region: string) => ComponentChildren;
  label: (region: string) => ComponentChildren;
  /** The cards are measured again whenever this is another function. */
  forecast?: Forecast;
  /** Draws the links between the regions instead of the land. */
  schematic?: boolean;
  flights: Flight[];
  cuts: Way[];
  children?: ComponentChildren;
}

export function WorldMap({ regions, heading, label, forecast, schematic, flights, cuts, children }: Props) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const list = useRef<HTMLUListElement>(null);
  const plan = usePlan(list, regions, forecast);
  const { cards: boxes, transform } = plan;
  // Pins are unknown until the labels have been placed.
  const pinOf = (region: string) => plan.pins[regions.indexOf(region)] ?? { x: 0, y: 0 };
  const links = cuts.map((cut) => ({ from: pinOf(cut.from), to: pinOf(cut.to) }));
  const placedCuts = useMemo(() => placeCuts(links, plan), [plan, JSON.stringify(links)]);
  useLayoutEffect(() => draw(canvas.current!.getContext("2d")!, plan, pinOf, flights, placedCuts));

  return (
    <div class={schematic ? "map schematic" : "map"} style={{ "--across": regions.length > 4 ? 3 : 2 }}>
      <svg aria-hidden="true">
        {schematic &&
          plan.pins.flatMap((from) => plan.pins.map((to) => from.x < to.x && <polyline points={arc(from, to)} />))}
        {!schematic && regions.every(isKnown) && (
          <g transform={transform}>
            <path id="land" d={land} />
            <use href="#land" x="-360" />
          </g>
        )}
        {plan.pins.map((p, i) => {
          const end = nearest(boxes[i], p, 8);
          return <line x1={p.x} y1={p.y} x2={end.x} y2={end.y} />;
        })}
        {plan.pins.map((p) => (
          <circle cx={p.x} cy={p.y} r="4.5" />
        ))}
      </svg>
      <canvas
        ref={canvas}
        aria-hidden="true"
        width={Math.round(plan.width * devicePixelRatio)}
        height={Math.round(plan.height * devicePixelRatio)}
      />
      <ul ref={list} aria-label="Map">
        {regions.map((region, i) => (
          <li
            key={region}
            aria-label={heading ? region : city(region)}
            style={boxes[i] && { left: `${boxes[i].x}px`, top: `${boxes[i].y}px` }}
          >
            {heading ? heading(region) : <b>{city(region)}</b>}
            {label(region)}
          </li>
        ))}
      </ul>
      {children}
    </div>
  );
}

/** The number of straight lines that make up a curved route. */
const segments = 24;

function arc(from: Point, to: Point): string {
  const points = Array.from({ length: segments + 1 }, (_, i) => along(from, to, i / segments));
  return points.map(({ x, y }) => `${x},${y}`).join(" ");
}

function draw(
  pen: CanvasRenderingContext2D,
  plan: Placed,
  pinOf: (region: string) => Point,
  flights: Flight[],
  cuts: Cut[],
) {
  pen.resetTransform();
  pen.clearRect(0, 0, pen.canvas.width, pen.canvas.height);
  pen.scale(devicePixelRatio, devicePixelRatio);

  function routeOf(flight: Flight) {
    const [from, to] = [pinOf(flight.from), pinOf(flight.to)];
    return flight.lost ? routeToCross(from, to, plan, cuts) : (share: number) => along(from, to, share);
  }
  function trail(route: (share: number) => Point, share: number, dashes: number[]) {
    pen.beginPath();
    for (let i = 0; i <= segments; i++) {
      const { x, y } = route((share * i) / segments);
      pen.lineTo(x, y);
    }
    pen.save();
    pen.globalAlpha = 0.55;
    pen.lineWidth = 1.5;
    pen.setLineDash(dashes);
    pen.stroke();
    pen.restore();
  }
  function arrowhead(from: Point, to: Point) {
    pen.save();
    pen.translate(to.x, to.y);
    pen.rotate(Math.atan2(to.y - from.y, to.x - from.x));
    pen.fillStyle = pen.strokeStyle;
    pen.fill(new Path2D("M-9 0l-13 -7v14z"));
    pen.restore();
  }
  function cross({ x, y }: Point) {
    pen.lineWidth = 2.5;
    pen.stroke(new Path2D(`M${x - 5} ${y - 5}l10 10m0 -10l-10 10`));
  }

  pen.strokeStyle = red;
  for (const cut of cuts) {
    const route = (share: number) => along(cut.from, cut.to, share);
    trail(route, 1, [3, 5]);
    cross(route(cut.share));
    // An arrow points at the cross from the side whose messages are lost.
    if (cut.oneWay) arrowhead(route(cut.share - 0.05), route(cut.share));
  }
  // Only the leading message on each link gets a trail.
  const foremost = new Map(
    flights
      .filter((f) => !f.minor)
      .sort((a, b) => a.share - b.share)
      .map((f) => [`${f.from} ${f.to}`, f]),
  );
  const busy = foremost.size > maxTrails;
  for (const flight of busy ? [] : foremost.values()) {
    pen.strokeStyle = flight.colour;
    trail(routeOf(flight), flight.share, []);
  }
  const taken = [...plan.cards];
  /** Returns a free box that has room for a text and contains p, if there is one. */
  function roomFor(text: string, p: Point): Box | undefined {
    const width = pen.measureText(text).width + pillPadding;
    const height = pillHeight;
    const right = pen.canvas.width / devicePixelRatio - width;
    const box = [width / 2, height / 2, width - height / 2]
      .map((left) => ({ x: clamp(p.x - left, 0, right), y: Math.max(0, p.y - height / 2), width, height }))
      .find((box) => right >= 0 && !taken.some((other) => overlap(box, other)));
    if (box) taken.push(box);
    return box;
  }
  Object.assign(pen, { font: "600 11px system-ui", textAlign: "center", textBaseline: "middle" });
  for (const flight of flights) {
    const head = routeOf(flight)(flight.share);
    pen.fillStyle = flight.colour;
    pen.strokeStyle = flight.colour;
    if (flight.lost && flight.share === 1) {
      cross(head);
      continue;
    }
    const pill = flight.text ? roomFor(flight.text, head) : undefined;
    const dot = flight.minor ? 6 : 11;
    const { x, y, width, height } = pill ?? { x: head.x - dot / 2, y: head.y - dot / 2, width: dot, height: dot };
    pen.globalCompositeOperation = pill ? "source-over" : "destination-over"; // a dot never covers a text
    pen.beginPath();
    pen.roundRect(x, y, width, height, height);
    pen.fill();
    pen.globalCompositeOperation = "source-over";
    pen.fillStyle = "white";
    if (pill) pen.fillText(flight.text!, x + width / 2, y + height / 2);
  }
  // Messages pass behind the labels.
  for (const box of plan.cards) pen.clearRect(box.x, box.y, box.width, box.height);
}

/** Shows a value in its colour. Without a colour, it is a placeholder for a missing value. */
export const Value = ({ text, colour }: { text: string; colour?: string }) => (
  <span key={text} class={colour ? "value" : "value none"} style={{ background: colour }}>
    {text}
  </span>
);
