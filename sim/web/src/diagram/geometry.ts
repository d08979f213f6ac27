// The result of laying out a diagram, in pixels at a root font size of 16, and the measures that all its steps share.

import type { Axis } from "./axis";
import type { Bar, Figure, Item } from "./figure";

export interface Point {
  x: number;
  y: number;
}
export interface Box extends Point {
  width: number;
  height: number;
}
export type Line = [from: Point, to: Point];

export interface Label extends Box {
  text: string;
  style: keyof typeof fonts;
  /** The time from which the label is shown. */
  at: number;
  item?: Item;
  /** For a stamp: the point of the lane that it belongs to, and its colour. */
  pin?: Point & { colour?: string };
}

export interface Layout {
  figure: Figure;
  axis: Axis;
  /** The width of the lanes, and of the names to their left. */
  width: number;
  gutter: number;
  height: number;
  /** The vertical positions of the lanes and of the axis. */
  ys: number[];
  bottom: number;
  /** The distance between the lanes of servers. */
  pitch: number;
  /** The thickness of a server's lane, which has room for its values. */
  track: number;
  /** There are too many servers for labels between their lanes. */
  dense: boolean;
  /** There are too many arrows for thick lines. */
  fine: boolean;
  names: { text: string; y: number; client?: boolean }[];
  /** The items that are drawn, in order of time. An arrow has one line, and a call has one for each leg. */
  lines: Map<Item, Line[]>;
  labels: Label[];
}

export const fontFamily = "system-ui, sans-serif";
export const fonts = {
  name: { size: 12, weight: 600 },
  call: { size: 12, weight: 500 },
  value: { size: 11, weight: 600 },
  stamp: { size: 11, weight: 700 },
  bar: { size: 10.5, weight: 500 },
  note: { size: 10.5, weight: 400 },
  fault: { size: 10.5, weight: 600 },
};

/** The least distance between a request and its response, which can be simultaneous because a client is next to its server. */
export const callWidth = 8;
/** The least thickness of a stripe that has labels. */
export const labelledStripe = 12;

let pen: CanvasRenderingContext2D | undefined;

export function widthOf(text: string, style: Label["style"]): number {
  pen ??= document.createElement("canvas").getContext("2d")!;
  pen.font = `${fonts[style].weight} ${fonts[style].size}px ${fontFamily}`;
  return pen.measureText(text).width;
}

export const pointOn = ([a, b]: Line, share: number): Point => ({
  x: a.x + share * (b.x - a.x),
  y: a.y + share * (b.y - a.y),
});

export const overlap = (a: Box, b: Box) =>
  a.x < b.x + b.width + 3 && b.x < a.x + a.width + 3 && a.y < b.y + b.height && b.y < a.y + a.height;

/** Returns the number of stripes that share the lane of a bar. */
export const stripesOf = ({ stripe: [, of] = [0, 1] }: Bar) => of;

/** Returns the vertical middle of a bar's stripe. */
export const middleOf = ({ lane, stripe: [index, of] = [0, 1] }: Bar, ys: number[], track: number) =>
  ys[lane] + track * ((index + 0.5) / of - 0.5);
