// The building blocks of charts. A color is the name of a CSS variable, such as those in chart.css.

import type { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import { useWidth } from "../hooks";
import { linear, logarithmic, type Scale } from "./scales";
import { digits, percent, time } from "./units";
import "./chart.css";

export interface Box {
  left: number;
  right: number;
  top: number;
  bottom: number;
}

/** A point of a line. A null y leaves a gap. If text is set, the tooltip shows it instead of y. */
export type Point = [x: number, y: number | null, text?: string];

export interface Series {
  name?: string;
  color: string;
  points: Point[];
  width?: number;
  /** A pattern for stroke-dasharray. */
  dashes?: string;
  opacity?: number;
}

/** The approximate width in pixels of a character in a chart. */
export const charWidth = 6.3;

// These are in pixels.
const hoverMargin = 4; // the cursor stays while the pointer is this far outside the box
const shortestDrag = 6; // a shorter drag is a click
const tipOffset = 12;
const tickDistance = 80;

export const paint = (color: string) => `var(--${color})`;

/** Renders its child function with the available width in pixels, and again whenever that changes. */
export function Figure({ children }: { children: (width: number) => ComponentChildren }) {
  const figure = useRef<HTMLElement>(null);
  const width = useWidth(figure);
  return (
    <figure ref={figure} class="plot">
      {width > 0 && children(width)}
    </figure>
  );
}

/** The content of a tooltip. `at` is the x value that the cursor snaps to. */
export interface Reading {
  at: number;
  title: string;
  rows: [name: string, value: string][];
}

interface PlotProps {
  /** The description for screen readers. */
  label: string;
  width: number;
  height: number;
  box: Box;
  x: Scale;
  /** Returns the tooltip for an x value. */
  read: (at: number) => Reading | undefined;
  /** The x values, in ascending order, that the arrow keys step through. */
  stops: number[];
  /** If set, dragging with the mouse selects a range of x values. Touch still scrolls. */
  zoom?: (from: number, to: number) => void;
  children: ComponentChildren;
}

/** An SVG drawing with a cursor and a tooltip that follow the pointer or the arrow keys. */
export function Plot({ label, width, height, box, x, read, stops, zoom, children }: PlotProps) {
  const [cursor, setCursor] = useState<number>();
  const [drag, setDrag] = useState<[start: number, end: number]>();
  const stop = useRef(-1);
  const position = (e: PointerEvent) => e.clientX - (e.currentTarget as Element).getBoundingClientRect().left;
  const clamp = (p: number) => Math.max(box.left, Math.min(box.right, p));
  const hide = () => setCursor(undefined);

  function onPointerDown(e: PointerEvent) {
    if (!zoom || e.pointerType !== "mouse") return;
    (e.currentTarget as Element).setPointerCapture(e.pointerId);
    setDrag([clamp(position(e)), clamp(position(e))]);
  }
  function onPointerMove(e: PointerEvent) {
    const p = position(e);
    setCursor(Math.abs(p - clamp(p)) > hoverMargin ? undefined : x.invert(p));
    if (drag) setDrag([drag[0], clamp(p)]);
  }
  function onPointerUp() {
    if (drag && Math.abs(drag[1] - drag[0]) > shortestDrag)
      zoom!(x.invert(Math.min(...drag)), x.invert(Math.max(...drag)));
    setDrag(undefined);
  }
  function onKeyDown(e: KeyboardEvent) {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[e.key];
    if (!step) return;
    e.preventDefault();
    stop.current = Math.max(0, Math.min(stops.length - 1, stop.current + step));
    setCursor(stops[stop.current]);
  }

  const reading = cursor === undefined ? undefined : read(cursor);
  const at = reading ? clamp(x(reading.at)) : 0;
  return (
    <>
      <svg
        role="img"
        aria-label={label}
        tabindex={0}
        height={height}
        {...{ onPointerDown, onPointerMove, onPointerUp, onKeyDown }}
        onPointerLeave={hide}
        onBlur={hide}
      >
        <g>{children}</g>
        {drag && (
          <rect
            class="selection"
            x={Math.min(...drag)}
            width={Math.abs(drag[1] - drag[0])}
            y={box.top}
            height={box.bottom - box.top}
          />
        )}
        {reading && <line class="cursor" x1={at} x2={at} y1={box.top} y2={box.bottom} />}
      </svg>
      {reading && (
        <div
          class="tip"
          style={{
            top: `${box.top}px`,
            ...(at < width / 2 ? { left: `${at + tipOffset}px` } : { right: `${width - at + tipOffset}px` }),
          }}
        >
          <b>{reading.title}</b>
          {reading.rows.map(([name, value]) => (
            <p>
              <span>{name}</span>
              <span>{value}</span>
            </p>
          ))}
        </div>
      )}
    </>
  );
}

/** Draws horizontal grid lines with their labels, the baseline, and an optional title above the box. */
export function Grid({
  box,
  y,
  format,
  ticks = 4,
  title,
}: {
  box: Box;
  y: Scale;
  format: (value: number) => string;
  ticks?: number;
  title?: string;
}) {
  return (
    <>
      {y.ticks(ticks).map((v) => (
        <>
          <line class="grid" x1={box.left} x2={box.right} y1={y(v)} y2={y(v)} />
          <text x={box.left - 6} y={y(v) + 4} text-anchor="end">
            {format(v)}
          </text>
        </>
      ))}
      <line class="axis" x1={box.left} x2={box.right} y1={box.bottom} y2={box.bottom} />
      {title && (
        <text class="title" x={0} y={box.top - 13}>
          {title}
        </text>
      )}
    </>
  );
}

/** Labels the x axis below the box. */
export function Ticks({
  box,
  x,
  format,
  label,
}: {
  box: Box;
  x: Scale;
  format: (value: number) => string;
  label?: string;
}) {
  const tick = (v: number) => (
    <>
      <line class="axis" x1={x(v)} x2={x(v)} y1={box.bottom} y2={box.bottom + 4} />
      <text x={x(v)} y={box.bottom + 17} text-anchor="middle">
        {format(v)}
      </text>
    </>
  );
  return (
    <>
      {x.ticks((box.right - box.left) / tickDistance).map(tick)}
      <text x={box.right} y={box.bottom + 32} text-anchor="end">
        {label}
      </text>
    </>
  );
}

/** Draws a series as a line. */
export function Line({ series: s, x, y }: { series: Series; x: Scale; y: Scale }) {
  const d = s.points.map(([px, py], i) => {
    if (py === null) return "";
    if (s.points[i - 1]?.[1] == null) return `M${x(px)} ${y(py)}h0`; // h0 makes an isolated point visible
    return `L${x(px)} ${y(py)}`;
  });
  return (
    <path
      class="line"
      d={d.join("")}
      stroke={paint(s.color)}
      stroke-width={s.width ?? 2}
      stroke-dasharray={s.dashes}
      opacity={s.opacity}
    />
  );
}

/** Writes the name of each series to the right of its last visible point, moving names apart where they would overlap. */
export function EndLabels({ box, series, x, y }: { box: Box; series: Series[]; x: Scale; y: Scale }) {
  const spacing = 13;
  const labels = series
    .flatMap((s) => {
      const last = s.points.findLast(([px, py]) => py !== null && x(px) <= box.right + 1);
      return s.name && last ? [{ ...s, y: y(last[1]!) }] : [];
    })
    .sort((a, b) => a.y - b.y);
  let lowest = box.top - spacing;
  for (const label of labels) {
    label.y = Math.max(label.y, lowest + spacing);
    lowest = label.y;
  }
  // Names that reach below the box move up, as far as there is room.
  const spare = box.bottom - box.top - (labels.length - 1) * spacing;
  const overflow = Math.max(0, Math.min(lowest - box.bottom, spare));
  return (
    <>
      {labels.map((label) => (
        <text class="name" x={box.right + 8} y={label.y - overflow + 4} style={{ fill: paint(label.color) }}>
          {label.name}
        </text>
      ))}
    </>
  );
}

export interface Axis {
  from: number;
  to: number;
  log?: boolean;
  label?: string;
  format: (value: number) => string;
  /** Formats a value for the tooltip. The default is `format`. */
  describe?: (value: number) => string;
}

export const fractionAxis: Axis = { from: 0, to: 1, format: (v) => `${digits(100 * v)} %`, describe: percent };

/** The time in seconds at which logarithmic time axes start. */
export const shortestTime = 1e-4;

export const formatLatency = (seconds: number) => (seconds <= shortestTime ? "0" : time(seconds));

interface LineChartProps {
  label: string;
  height?: number;
  x: Axis;
  y: Axis;
  series: Series[];
  /** Leaves out the names at the ends of the lines, for charts that share a LineLegend. */
  unlabelled?: boolean;
}

export function LineChart({ label, height = 250, x: xAxis, y: yAxis, series, unlabelled }: LineChartProps) {
  const scale = (axis: Axis, start: number, end: number) =>
    (axis.log ? logarithmic : linear)(axis.from, axis.to, start, end);
  const describe = (axis: Axis, value: number) => (axis.describe ?? axis.format)(value);
  const labelled = unlabelled ? [] : series;
  const labelWidth = Math.max(0, ...labelled.map((s) => s.name?.length ?? 0)) * charWidth + 12;
  const stops = [...new Set(series.flatMap((s) => s.points.map(([at]) => at)))].sort((a, b) => a - b);
  function draw(width: number) {
    const box = {
      left: 50,
      right: width - labelWidth,
      top: yAxis.label ? 28 : 10,
      bottom: height - (xAxis.label ? 36 : 20),
    };
    const x = scale(xAxis, box.left, box.right);
    const y = scale(yAxis, box.bottom, box.top);
    function read(at: number): Reading | undefined {
      const distance = (p: Point) => Math.abs(x(p[0]) - x(at));
      const nearest = series
        .filter((s) => s.points.length)
        .map((s) => ({ name: s.name ?? "", point: s.points.reduce((a, b) => (distance(b) < distance(a) ? b : a)) }));
      if (!nearest.length) return;
      const [snapped] = nearest[0].point;
      return {
        at: snapped,
        title: describe(xAxis, snapped),
        rows: nearest.map(({ name, point: [, value, text] }) => [
          name,
          text ?? (value === null ? "–" : describe(yAxis, value)),
        ]),
      };
    }
    return (
      <Plot {...{ label, width, height, box, x, read, stops }}>
        <Grid box={box} y={y} format={yAxis.format} title={yAxis.label} />
        <Ticks box={box} x={x} format={xAxis.format} label={xAxis.label} />
        {series.map((s) => (
          <Line series={s} x={x} y={y} />
        ))}
        <EndLabels series={labelled} {...{ box, x, y }} />
      </Plot>
    );
  }
  return <Figure>{draw}</Figure>;
}

export function Legend({ entries }: { entries: [name: string, color: string, shape?: "square"][] }) {
  return (
    <ul class="swatches">
      {entries.map(([name, color, shape]) => (
        <li>
          <i class={shape} style={{ background: paint(color) }} />
          {name}
        </li>
      ))}
    </ul>
  );
}

/** Names lines that differ in their dashes as well as in their colors. */
export function LineLegend({ lines }: { lines: Omit<Series, "points">[] }) {
  return (
    <ul class="swatches">
      {lines.map(({ name, color, dashes }) => (
        <li>
          <svg width="32" height="8" aria-hidden="true">
            <path d="M1 4h26" stroke={paint(color)} stroke-width="2" stroke-linecap="round" stroke-dasharray={dashes} />
          </svg>
          {name}
        </li>
      ))}
    </ul>
  );
}
