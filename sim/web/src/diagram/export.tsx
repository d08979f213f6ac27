// Exports a diagram as an SVG file that depends on nothing else.

import { render } from "preact";
import { fontFamily, widthOf, type Layout } from "./geometry";
import { Course, entriesOf, momentsOf, Names, shownAt, TimeAxis, type Legend } from "./shapes";

/** A file is always dark on white, because it is meant for slides and papers. */
const palette: Record<string, string> = {
  ink: "#1c232b",
  soft: "#59636e",
  edge: "#a9adb1",
  line: "#e5e2db",
  card: "#fff",
  bad: "#b7241c",
  s1: "#0b6e6e",
  s2: "#d9730d",
  s3: "#3566c9",
  s4: "#b0308c",
  s5: "#7a7f1f",
};

// These are in pixels.
const border = 10;
const legendRowHeight = 18;

/** Returns the diagram up to the given time as the text of an SVG file. */
export function toSVG(layout: Layout, title: string, legend: Legend, until: number): string {
  const width = layout.gutter + layout.width;
  let x = 0;
  let y = layout.height + 6;
  const entries = entriesOf(legend).map(({ symbol, text }) => {
    const length = 44 + widthOf(text, "note");
    if (x + length > width) {
      x = 0;
      y += legendRowHeight;
    }
    x += length;
    return (
      <g transform={`translate(${x - length} ${y})`}>
        {symbol}
        <text x="28" y="10" font-size="10.5" fill="var(--soft)">
          {text}
        </text>
      </g>
    );
  });
  const size = { width: width + 2 * border, height: y + 12 + 2 * border };
  const holder = document.createElement("div");
  render(
    <svg {...size} viewBox={`${-border} ${-border} ${size.width} ${size.height}`} font-family={fontFamily} role="img">
      <title>{title}</title>
      <rect x={-border} y={-border} {...size} fill="var(--card)" />
      <Names layout={layout} />
      <g transform={`translate(${layout.gutter})`}>
        <clipPath id="past">
          <rect width={Math.max(0, Math.min(layout.width, layout.axis.x(until)))} height={layout.height} />
        </clipPath>
        <g clip-path="url(#past)">
          <Course layout={layout} />
        </g>
        <TimeAxis layout={layout} />
        {momentsOf(layout).map((m) => shownAt(m, until))}
      </g>
      {entries}
    </svg>,
    holder,
  );
  // Many programs that import SVG do not understand CSS variables.
  const page = getComputedStyle(document.documentElement);
  for (const element of holder.querySelectorAll("[fill], [stroke]")) {
    for (const attribute of element.attributes) {
      attribute.value = attribute.value.replace(
        /^var\(--(.*)\)$/,
        (_, name) => palette[name] ?? page.getPropertyValue(`--${name}`),
      );
    }
  }
  // A key or a value may have characters that XML forbids even when they are escaped.
  return new XMLSerializer()
    .serializeToString(holder.firstChild!)
    .replace(/[^\t\n\r -\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, "\ufffd");
}

export function download(name: string, svg: string) {
  const href = URL.createObjectURL(new Blob([svg], { type: "image/svg+xml" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}
