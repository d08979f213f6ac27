// Conflicts: pairs of writes to a key of which neither node had the other.

import { Card, Problem } from "../controls";
import { has } from "../features";
import { duration } from "../format";
import type { Loaded } from "../hooks";
import { byVersion, describeKey, fromBase64, get, writerOf, type Conflict, type Update } from "./api";
import { msBetween } from "./cluster";
import { colourOf } from "./colours";
import { excerptOf } from "./excerpt";
import { NoValue, Value } from "./Value";

const shown = 10;

/** Returns the latest conflicts, newest first. */
export async function fetchConflicts(): Promise<Conflict[]> {
  const { conflicts } = await get<{ conflicts: Conflict[] | null }>(
    has("cluster") ? "v1/conflicts" : "admin/v1/conflicts",
  );
  // A namespace without a title is deleted or internal, as when both sides of a partition have created "notes".
  const visible = (conflicts ?? []).filter((c) => c.title);
  // A write can lose to several others, but it is lost only once.
  return [...Map.groupBy(visible, (c) => c.loser.version).values()]
    .map((same) => same.sort((a, b) => byVersion(a.winner, b.winner)).at(-1)!)
    .slice(-shown)
    .reverse();
}

/** There is no `part` of a large value, nor from a node of an earlier release. */
const knownOf = ({ bytes, begins, part, offset }: Update) =>
  part ? excerptOf(fromBase64(part), bytes, offset) : { bytes, begins };

function Side({ update, other }: { update: Update; other: Update }) {
  if (update.deleted) return <NoValue text="deleted" />;
  const value = { ...knownOf(update), isPast: true };
  return <Value value={value} others={[knownOf(other)]} colour={colourOf(update, [other])} />;
}

/** Reports whether both values are known whole, and are equal. */
const haveSameValue = (a: Update, b: Update) =>
  a.part !== undefined && a.part === b.part && fromBase64(a.part).length === a.bytes && a.bytes === b.bytes;

/** A node reports no gap if it cannot tell the order, as for the write of a removed node. */
const timing = (gap: number) => (gap > 0 ? `${duration(gap)} after` : "concurrently with");

interface Props extends Loaded<Conflict[]> {
  /** Whether a screen reader speaks each new conflict. */
  spoken: boolean;
  /** Whether the user may cause a conflict now. */
  invites: boolean;
}

export function Conflicts({ value: conflicts = [], error, spoken, invites }: Props) {
  return (
    <Card title="Conflicts" class="conflicts">
      <p class="note">
        Of two concurrent writes to a key, the one with the later timestamp wins and the other is lost.
        {conflicts.length > 1 && " These are the latest."}
      </p>
      <Problem text={error} />
      {!error && conflicts.length === 0 && (
        <p class="empty">
          No recent ones in the existing namespaces.
          {invites && " To cause one, cut a region off, write the same key there and elsewhere, and reconnect it."}
        </p>
      )}
      <ul class="lines" aria-live={spoken ? "polite" : "off"} tabIndex={conflicts.length > 0 ? 0 : undefined}>
        {conflicts.map(({ title, key, loser, winner, doubtful }) => (
          <li key={loser.version}>
            <h3 title={key}>{describeKey({ namespace: title, key })}</h3>
            <p>
              <Side update={loser} other={winner} /> lost to <Side update={winner} other={loser} />
            </p>
            <p class="note">
              <span>{writerOf(winner)}</span> wrote {timing(msBetween(loser.at, winner.at))}{" "}
              <span>{writerOf(loser)},</span>
              {doubtful && " perhaps"} without having seen its write.
              {haveSameValue(loser, winner) && " The values are equal, so at most metadata or a TTL was lost."}
            </p>
          </li>
        ))}
      </ul>
    </Card>
  );
}
