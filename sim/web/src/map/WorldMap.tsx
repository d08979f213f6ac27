// The world map. Land is drawn as SVG, messages on a canvas, and labels as HTML.

import { geoEquirectangular, geoPath } from "d3-geo";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { feature } from "topojson-client";
import atlas from "world-atlas/land-110m.json?raw";
import { along, fit, placeLabels, type Box, type Point, type Size } from "./layout";
import { city, isKnown } from "./places";

/** A link from one region to another. */
export interface Way { from: string; to: string }

/** A message in flight. `share` is the fraction of the way that it has travelled, from 0 to 1. */
export interface Flight extends Way { share: number; colour: string; text?: string; lost?: boolean }

/** The colours of values. White text is readable on each. */
export const grey = "#66717d";
const colours = ["#c8490c", "#1f6fd0", "#8a4fd1", "#0b7f74", "#c2307c", "#8a6a00"];
export const colour = (n: number) => colours[n % colours.length];
const red = "#e0443a";

const topology = JSON.parse(atlas);
// The outline is in degrees, and leaves out Antarctica.
const projection = geoEquirectangular().scale(180 / Math.PI).translate([0, 0]).clipExtent([[-181, -90], [181, 60]]);
const land = geoPath(projection)(feature(topology, topology.objects.land))!;

interface Props {
  regions: string[];
  label: (region: string) => ComponentChildren;
  flights: Flight[];
  cuts: Way[];
  children?: ComponentChildren;
}

export function WorldMap({ regions, label, flights, cuts, children }: Props) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const list = useRef<HTMLUListElement>(null);
  const [[size, ...labels], setSizes] = useState<Size[]>([{ width: 0, height: 0 }]);
  const names = regions.join();

  useLayoutEffect(() => {
    const elements = [list.current!, ...list.current!.children];
    const measure = () => setSizes(elements.map((e) => e.getBoundingClientRect()));
    const observer = new ResizeObserver(measure);
    for (const e of elements) observer.observe(e);
    measure();
    return () => observer.disconnect();
  }, [names]);

  const { pins, transform } = useMemo(() => fit(regions, size), [names, size]);
  const boxes = useMemo(() => (labels.length === pins.size ? placeLabels([...pins.values()], labels, size) : []), [pins]);
  useLayoutEffect(() => draw(canvas.current!.getContext("2d")!, pins, boxes, flights, cuts));

  return (
    <div class="map">
      <svg aria-hidden="true">
        {regions.every(isKnown) && <g transform={transform}><path id="land" d={land} /><use href="#land" x="-360" /></g>}
        {[...pins.values()].map((p) => <circle cx={p.x} cy={p.y} r="4.5" />)}
      </svg>
      <canvas ref={canvas} aria-hidden="true" width={Math.round(size.width * devicePixelRatio)} height={Math.round(size.height * devicePixelRatio)} />
      <ul ref={list} aria-label="Map">
        {regions.map((region, i) => (
          <li key={region} aria-label={city(region)} style={boxes[i] && { left: `${boxes[i].x}px`, top: `${boxes[i].y}px` }}>
            <b>{city(region)}</b>
            {label(region)}
          </li>
        ))}
      </ul>
      {children}
    </div>
  );
}

function draw(pen: CanvasRenderingContext2D, pins: Map<string, Point>, labels: Box[], flights: Flight[], cuts: Way[]) {
  pen.resetTransform();
  pen.clearRect(0, 0, pen.canvas.width, pen.canvas.height);
  pen.scale(devicePixelRatio, devicePixelRatio);
  const at = (way: Way, share: number) => along(pins.get(way.from)!, pins.get(way.to)!, share);

  function trail(way: Way, share: number, dashes: number[]) {
    const segments = 24;
    pen.beginPath();
    for (let i = 0; i <= segments; i++) {
      const { x, y } = at(way, (share * i) / segments);
      pen.lineTo(x, y);
    }
    pen.save();
    pen.globalAlpha = 0.55;
    pen.lineWidth = 1.5;
    pen.setLineDash(dashes);
    pen.stroke();
    pen.restore();
  }
  function cross({ x, y }: Point) {
    pen.lineWidth = 2.5;
    pen.stroke(new Path2D(`M${x - 5} ${y - 5}l10 10m0 -10l-10 10`));
  }

  pen.strokeStyle = red;
  for (const cut of cuts) {
    trail(cut, 1, [3, 5]);
    cross(at(cut, 0.5));
  }
  // Only the leading message on each link gets a trail.
  const foremost = new Map(flights.toSorted((a, b) => a.share - b.share).map((f) => [`${f.from} ${f.to}`, f]));
  for (const flight of foremost.values()) {
    pen.strokeStyle = flight.colour;
    trail(flight, flight.share, []);
  }
  // Trails pass behind the labels, and messages in front of them.
  for (const box of labels) pen.clearRect(box.x, box.y, box.width, box.height);
  Object.assign(pen, { font: "600 11px system-ui", textAlign: "center", textBaseline: "middle" });
  for (const flight of flights) {
    const head = at(flight, flight.share);
    pen.fillStyle = pen.strokeStyle = flight.colour;
    if (flight.lost) {
      cross(head);
      continue;
    }
    const [width, height] = flight.text ? [pen.measureText(flight.text).width + 14, 18] : [11, 11];
    pen.beginPath();
    pen.roundRect(head.x - width / 2, head.y - height / 2, width, height, height);
    pen.fill();
    pen.fillStyle = "white";
    if (flight.text) pen.fillText(flight.text, head.x, head.y);
  }
}

/** Shows a value in its colour. Without a colour, it is a placeholder for a missing value. */
export const Value = ({ text, colour }: { text: string; colour?: string }) => (
  <span key={text} class={colour ? "value" : "value none"} style={{ background: colour }}>{text}</span>
);
