// A space-time diagram: a lane for each server and client, time from left to right, and an arrow for each message.
//
// The lanes and the arrows are drawn once. A curtain covers what lies beyond the time cursor, so that a frame of the animation only
// moves the curtain, however many messages there are.

import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { download, toSVG } from "./export";
import { isCall, startOf, type Figure, type Item } from "./figure";
import { fontFamily, pointOn, type Layout, type Line } from "./geometry";
import { itemAt, layOut, lookAhead } from "./layout";
import {
  Breaks,
  colourOf,
  Course,
  entriesOf,
  Lanes,
  momentsOf,
  Names,
  pathOf,
  shownAt,
  TimeAxis,
  type Legend,
} from "./shapes";
import "./diagram.css";

export interface Cursor {
  time: number;
  /** Whether what lies beyond the cursor is shown faintly. Otherwise it cannot be seen, selected or exported. */
  future: boolean;
  /** Called for a click that hits no item. */
  seek?: (time: number) => void;
}

interface Props {
  figure: Figure;
  /** The title and the file name of an export. */
  title: string;
  legend: Legend;
  /** Without a cursor, the whole figure is shown. */
  cursor?: Cursor;
  /** Without a selection of the caller's, the diagram shows the title of the item that was selected last. */
  selection?: [Item | undefined, (item?: Item) => void];
  /** Called when Enter is pressed on the selected item. */
  open?: () => void;
  /** Further controls for the toolbar. */
  children?: ComponentChildren;
}

const maxZoom = 16;

/** How many pixels the pointer may be away from an item that it selects. */
const touchReach = 16;
const mouseReach = 7;

/** Returns a file name for a title, such as two-clocks.svg. */
function fileNameOf(title: string): string {
  const hyphenated = title.toLowerCase().replace(/[^\p{L}\p{N}]+/gu, "-");
  return `${hyphenated.replace(/^-|-$/g, "")}.svg`;
}

export function Diagram({ figure, title, legend, cursor, selection, open, children }: Props) {
  const frame = useRef<HTMLDivElement>(null);
  const [[available, unit], setSize] = useState([0, 1]);
  useLayoutEffect(() => {
    // The diagram grows with the root font size.
    function measure() {
      const unit = parseFloat(getComputedStyle(document.documentElement).fontSize) / 16;
      const width = frame.current!.clientWidth / unit;
      setSize((old) => (old[0] === width && old[1] === unit ? old : [width, unit]));
    }
    const observer = new ResizeObserver(measure);
    observer.observe(frame.current!);
    measure();
    return () => observer.disconnect();
  }, []);
  const [zoom, setZoom] = useState(1);
  const layout = useMemo(() => available > 0 && layOut(figure, available, zoom), [figure, available, zoom]);
  const wide = layout && layout.gutter + layout.width > available;
  const own = useState<Item>();
  const [wanted, select] = selection ?? own;
  const selected = wanted && layout && layout.lines.has(wanted) ? wanted : undefined;
  const until = !cursor || cursor.future ? Number.MAX_SAFE_INTEGER : cursor.time;
  const entries = useMemo(
    () =>
      entriesOf(legend).map(({ symbol, text }) => (
        <li>
          <svg viewBox="0 0 22 12" aria-hidden="true">
            {symbol}
          </svg>
          {text}
        </li>
      )),
    [legend],
  );
  const save = () => layout && download(fileNameOf(title), toSVG(layout, title, legend, until));
  return (
    <div class="diagram">
      <div ref={frame} class="diagram-frame">
        {layout && <Plot {...{ layout, unit, wide, zoom, cursor, until, selected, select, open }} />}
      </div>
      <div class="diagram-tools">
        <ul aria-label="Legend">
          {entries}
          {wide && <li>↔ scrolls sideways</li>}
        </ul>
        {children}
        <span>
          <button
            class="small"
            aria-label="Zoom out"
            aria-disabled={!wide}
            onClick={() => wide && setZoom(Math.max(zoom / 2, 1 / maxZoom))}
          >
            −
          </button>
          <button
            class="small"
            aria-label="Zoom in"
            aria-disabled={zoom === maxZoom}
            onClick={() => setZoom(Math.min(zoom * 2, maxZoom))}
          >
            +
          </button>
          <button class="small" aria-label="Download the diagram as SVG" onClick={save}>
            SVG
          </button>
        </span>
      </div>
      {!selection && (
        <p class="note" role="status">
          {selected?.title ?? "Click an arrow or a mark, or use the arrow keys, to see what it is."}
        </p>
      )}
    </div>
  );
}

interface PlotProps extends Pick<Props, "cursor" | "open"> {
  layout: Layout;
  /** The size of a pixel of the layout, in CSS pixels. */
  unit: number;
  /** The lanes scroll sideways. */
  wide: boolean;
  zoom: number;
  /** Items that begin later than this are hidden. */
  until: number;
  selected?: Item;
  select: (item?: Item) => void;
}

function Plot({ layout, unit, wide, zoom, cursor, until, selected, select, open }: PlotProps) {
  const { width, height, gutter, bottom, axis, lines } = layout;
  const time = cursor?.time ?? Infinity;
  const x = cursor ? Math.max(0, Math.min(width - 1, axis.x(time))) : width;
  const sheet = (w: number) => ({
    width: w * unit,
    height: height * unit,
    viewBox: `0 0 ${w} ${height}`,
    "font-family": fontFamily,
    "aria-hidden": true,
  });
  const fixed = useMemo(
    () => ({
      names: (
        <svg class="diagram-names" {...sheet(gutter)}>
          <Names layout={layout} />
        </svg>
      ),
      course: (
        <svg class="diagram-course" {...sheet(width)}>
          <Course layout={layout} />
        </svg>
      ),
      ground: (
        <svg {...sheet(width)}>
          <Lanes layout={layout} />
          <Breaks layout={layout} />
        </svg>
      ),
      axis: <TimeAxis layout={layout} />,
      moments: momentsOf(layout),
    }),
    [layout, unit],
  );
  // The moments are drawn again only when the cursor passes one of them, which changes this count.
  const passed = fixed.moments.reduce(
    (n, m) => n + Number(m.at <= time) + Number(m.draft !== undefined && m.draft.at <= time),
    0,
  );
  const moments = useMemo(
    () => (
      <g>
        {fixed.moments.map((m) => shownAt(m, time) ?? (cursor?.future && <g class="diagram-later">{m.element}</g>))}
      </g>
    ),
    [fixed, passed, cursor?.future],
  );

  const scroller = useRef<HTMLDivElement>(null);
  /** Scrolls sideways if a position is out of view. */
  function reveal(position: number) {
    const box = scroller.current!;
    const left = position * unit - box.scrollLeft;
    if (left < 0 || left > box.clientWidth - lookAhead * unit)
      box.scrollLeft = position * unit - box.clientWidth * (left < 0 ? 0.3 : 0.7);
  }
  useLayoutEffect(() => {
    if (layout.figure.focus !== undefined) scroller.current!.scrollTo(0, 0);
  }, [layout.figure]);
  useLayoutEffect(() => {
    if (cursor && wide) reveal(x);
  }, [x, layout.figure]);
  useLayoutEffect(() => {
    if (!selected) return;
    const [[start]] = lines.get(selected)!;
    reveal(start.x);
  }, [selected, zoom]);

  const [hovered, hover] = useState<Item>();
  const isShown = (item: Item) => startOf(item) <= until;
  function find(event: MouseEvent) {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    const scale = box.width / width;
    const p = { x: (event.clientX - box.left) / scale, y: (event.clientY - box.top) / scale };
    const reach = (event as PointerEvent).pointerType === "touch" ? touchReach : mouseReach;
    const isNearShown = p.y < bottom && p.x <= axis.x(until) + 4 * reach;
    return { p, item: isNearShown ? itemAt(layout, p, reach, isShown) : undefined };
  }
  function onClick(event: MouseEvent) {
    const { p, item } = find(event);
    select(item);
    if (!item) cursor?.seek?.(Math.max(0, axis.time(p.x)));
  }
  function onKeyDown(event: KeyboardEvent) {
    const items = [...lines.keys()].filter(isShown);
    const i = selected ? items.indexOf(selected) : -1;
    const keys: Record<string, (() => void) | undefined> = {
      ArrowRight: () => select(items[i + 1] ?? selected),
      ArrowLeft: () => select(i < 0 ? items.findLast((item) => startOf(item) <= time) : items[Math.max(i - 1, 0)]),
      Home: () => select(items[0]),
      End: () => select(items.at(-1)),
      Enter: selected ? open : () => select(items[0]),
      Escape: selected && (() => select(undefined)),
    };
    const action = keys[event.key];
    if (!action || event.altKey || event.metaKey) return;
    event.preventDefault();
    event.stopPropagation();
    action();
  }

  /** Returns the part of an item's lines that may be seen. */
  function visible(item: Item): Line[] {
    const own = lines.get(item) ?? [];
    if (isCall(item) && !item.journeys) return item.returned <= until ? own : own.slice(0, 1);
    const journeys = isCall(item) ? item.journeys! : [item];
    return own
      .filter((_, i) => journeys[i].sent <= until)
      .map((line, i) => (journeys[i].arrives <= until ? line : upTo(line, x)));
  }
  const halo = (item: Item | undefined, opacity: number) =>
    item && isShown(item) && <path class="diagram-halo" d={visible(item).map(pathOf).join("")} opacity={opacity} />;
  const heads = layout.fine
    ? []
    : layout.figure.arrows.flatMap((a) => {
        const line = a.sent <= time && time < a.arrives && lines.get(a)?.[0];
        return line && x < line[1].x ? (
          <circle cx={x} cy={upTo(line, x)[1].y} r={a.weight === "write" ? 4 : 2.5} fill={colourOf(a)} />
        ) : (
          []
        );
      });
  const shift = Math.round(x * unit); // whole pixels need no resampling
  const help = useId();
  return (
    <>
      {fixed.names}
      <div
        ref={scroller}
        class="diagram-scroller"
        tabIndex={0}
        role="application"
        aria-label="Space-time diagram"
        aria-describedby={help}
        onKeyDown={onKeyDown}
      >
        <div
          class={hovered ? "diagram-sheet pointing" : "diagram-sheet"}
          style={{ width: `${width * unit}px` }}
          onClick={onClick}
          onPointerMove={(e) => hover(e.pointerType === "mouse" ? find(e).item : undefined)}
          onPointerLeave={() => hover(undefined)}
        >
          {fixed.course}
          {cursor && (
            <div
              class={cursor.future ? "diagram-curtain sheer" : "diagram-curtain"}
              style={{ translate: `${shift}px`, height: `${bottom * unit}px` }}
            >
              {!cursor.future && <div style={{ translate: `${-shift - 1}px` }}>{fixed.ground}</div>}
            </div>
          )}
          <svg class="diagram-front" {...sheet(width)}>
            {fixed.axis}
            {halo(hovered, 0.12)}
            {halo(selected, 0.28)}
            {heads}
            {moments}
          </svg>
        </div>
      </div>
      <span id={help} hidden>
        The left and right arrow keys select the previous and the next message.
      </span>
    </>
  );
}

/** Returns the part of a line that is to the left of x. */
function upTo(line: Line, x: number): Line {
  const [from, to] = line;
  const share = (x - from.x) / (to.x - from.x || 1);
  return [from, pointOn(line, Math.max(0, Math.min(1, share)))];
}
