// The parts of a node that the panel shows. Each part has an explanation and some rows, and a row has one cell for each node.

import type { ComponentChildren } from "preact";
import type { Entry, Lesson, Mechanism, Recording } from "../engine";
import {
  bookmarkAt,
  clockError,
  clockTime,
  lacking,
  originName,
  originOf,
  originsOf,
  staleBy,
  timestamp,
  type State,
} from "./state";

/** A cell counts as changed if its text, write or note has changed. */
export interface Cell {
  text: string;
  /** The operation whose colour the text has. */
  write?: number;
  note?: string;
  /** The cell says that the node has nothing to show. */
  empty?: boolean;
}

export interface Row {
  label: string;
  /** The cells change all the time, so they are never highlighted. */
  running?: boolean;
  cell: (state: State, time: number) => Cell;
}

export interface Part {
  /** The part starts open in a lesson that shows one of these. */
  mechanisms: Mechanism[];
  /** The part starts open in a lesson that shows the mechanisms of no part. */
  openByDefault?: boolean;
  title: string;
  about: ComponentChildren;
  rows: Row[];
}

const none = (text = "–"): Cell => ({ text, empty: true });
const unique = (keys: string[]) => [...new Set(keys)];

/**
 * Returns the parts that have something to show in a recording. Their rows are the same throughout the run, so that
 * the panel keeps its size.
 */
export function partsOf(lesson: Lesson, recording: Recording): Part[] {
  const { nodeStates, operations, bookmarks } = recording;
  const entries = nodeStates.flatMap((state) => state.entries);
  const quote = (write: number) =>
    operations[write].do === "delete" ? "the deletion" : `“${operations[write].value}”`;
  function entry(e?: Entry): Cell {
    if (!e || e.write < 0) return none("no entry");
    return {
      text: e.tombstone ? "tombstone" : operations[e.write].value,
      write: e.write,
      note: timestamp(e.timestamp),
    };
  }
  const keys = unique(entries.map((e) => e.key));

  const parts: Part[] = [
    {
      mechanisms: ["clocks", "cache", "vectors", "bookmarks"],
      openByDefault: true,
      title: "Entries",
      about: (
        <>
          For each key, a node keeps one value and the <b>timestamp</b> of its write. Of two writes, it keeps the one
          with the higher timestamp.
        </>
      ),
      rows: keys.map((key) => ({ label: key, cell: (s) => entry(s.entries.get(key)) })),
    },
    {
      mechanisms: ["clocks"],
      title: "Clocks",
      about: (
        <>
          The <b>wall clock</b> is the machine’s own, and can be wrong. The <b>hybrid logical clock</b> is the highest
          timestamp that the node has seen on a write or given out, for a write or a status message. A new write gets
          the wall clock’s time or, if that is not higher, the hybrid clock’s time with a counter, as in (420 ms, 1).
          After a clock was far ahead, timestamps instead rise at half speed until the wall clocks have caught up.
        </>
      ),
      rows: [
        {
          label: "Wall clock",
          running: true,
          cell: (s, time) => ({ text: clockTime(s.wall), note: clockError(s.wall, time) }),
        },
        { label: "Hybrid clock", cell: (s) => (s.hybrid ? { text: timestamp(s.hybrid) } : none()) },
      ],
    },
    {
      mechanisms: ["disk"],
      title: "Memory and disk",
      about: (
        <>
          A write reaches the memory first and the disk a moment later. After a power failure, the node has only what
          was on its disk.
        </>
      ),
      rows: keys.flatMap((key): Row[] => [
        {
          label: `${key} in memory`,
          cell: (s) =>
            s.hybrid
              ? { ...entry(s.entries.get(key)), note: s.entries.get(key)?.unsynced ? "not on disk yet" : undefined }
              : none(),
        },
        { label: `${key} on disk`, cell: (s) => ({ ...entry(s.synced.get(key)), note: undefined }) },
      ]),
    },
    {
      mechanisms: ["cache"],
      title: "Cache",
      about: <>The node repeats a cached response until it expires, without looking at its entries.</>,
      rows: unique(nodeStates.flatMap((state) => state.cache.map((c) => c.key))).map((key) => ({
        label: key,
        cell(s) {
          const c = s.cache.get(key);
          if (!c) return none("not cached");
          const note = `until ${(c.until / 1000).toFixed(1)}\u00a0s`;
          return operations[c.write]?.value
            ? { text: operations[c.write].value, write: c.write, note }
            : { text: "“not found”", note };
        },
      })),
    },
    {
      mechanisms: ["bookmarks"],
      title: "Bookmarks",
      about: (
        <>
          A <b>bookmark</b> names the writes that a person has made or seen. A node that lacks one of them makes that
          person wait.
        </>
      ),
      rows: [...lesson.people.entries()]
        .filter(([person]) => bookmarks.some((b) => b.person === person))
        .map(([person, name]) => ({
          label: `${name}’s`,
          cell(s, time) {
            const bookmark = bookmarkAt(recording, time, person);
            if (!bookmark?.writes.length) return none();
            const missing = lacking(s, bookmark);
            return {
              text:
                missing.length > 0
                  ? `lacks ${list(missing.map(quote))}`
                  : `has ${list(bookmark.writes.toSorted((a, b) => a - b).map(quote))}`,
            };
          },
        })),
    },
    {
      mechanisms: ["vectors"],
      title: "Version vector",
      about: (
        <>
          Each node numbers its own writes 1, 2, 3 and so on. A <b>version vector</b> says up to which number a node has
          the writes of each node, without a gap. Each column is one vector, without the nodes that write nothing in
          this scene.
        </>
      ),
      rows: originsOf(recording).map((origin) => ({
        label: `Writes from ${originName(lesson, origin)}`,
        cell(s) {
          const seq = s.vector.get(originOf(origin));
          return seq ? { text: String(seq) } : none("0");
        },
      })),
    },
    {
      mechanisms: ["tombstones"],
      title: "Tombstones",
      about: (
        <>
          A deletion leaves a <b>tombstone</b>: an entry that has a timestamp but no value. Every node is known to have
          every write up to the <b>stable timestamp</b>, so an older tombstone can be removed, unless the scene turns
          that off. The stable timestamp also stays behind the clock by the minimum age for removal, which is normally
          ten minutes.
        </>
      ),
      rows: [
        { label: "Stable timestamp", cell: (s) => (s.stable ? { text: timestamp(s.stable) } : none("unknown")) },
        ...unique(entries.filter((e) => e.tombstone).map((e) => e.key)).map((key): Row => ({
          label: key,
          cell: (s) => (s.collected.has(key) ? { text: "removed" } : entry(s.entries.get(key))),
        })),
      ],
    },
    {
      mechanisms: ["staleness"],
      title: "Staleness",
      about: (
        <>
          Even when nobody writes, nodes keep telling each other up to which time their writes are complete. A node’s{" "}
          <b>staleness</b> is the age of the oldest of those times, plus half a second in case the
          clocks differ. The node has every confirmed write that is older than that.
        </>
      ),
      rows: [
        {
          label: "Stale by at most",
          running: true,
          cell: (s) => (s.staleness === undefined ? none("unknown") : { text: staleBy(s.staleness) }),
        },
        ...lesson.nodes.map(({ name }, other): Row => ({
          label: `Has ${name}’s writes up to`,
          cell: ({ heard }) =>
            typeof heard[other] === "number"
              ? { text: clockTime(heard[other]).replace(".0\u00a0ms", "\u00a0ms") }
              : none("unknown"),
        })),
      ],
    },
  ];
  return parts.filter((p) => p.rows.length > 0);
}

const list = (items: string[]) => (items.length > 2 ? `${items[0]} and ${items.length - 1} more` : items.join(" and "));
