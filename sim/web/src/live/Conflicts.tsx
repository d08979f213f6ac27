// Conflicts: pairs of writes to a key of which neither node had the other.

import { Card, Problem } from "../controls";
import { has } from "../features";
import { duration } from "../format";
import type { Loaded } from "../hooks";
import { Value } from "../map/WorldMap";
import { byVersion, describeKey, describeUpdate, get, writerOf, type Conflict } from "./api";
import { msBetween } from "./cluster";
import { colourOf } from "./Replicas";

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

export function Conflicts({ value: conflicts = [], error }: Loaded<Conflict[]>) {
  return (
    <Card title="Conflicts" class="conflicts">
      <p class="note">
        Of two concurrent writes to a key, the one with the later timestamp wins and the other is lost.
      </p>
      <Problem text={error} />
      {!error && conflicts.length === 0 && (
        <p class="empty">
          None in the existing namespaces.
          {has("cluster") &&
            " To cause one, cut a region off, write the same key there and elsewhere, and reconnect it."}
        </p>
      )}
      <ul class="lines" aria-live="polite" tabIndex={conflicts.length > 0 ? 0 : undefined}>
        {conflicts.map(({ title, key, loser, winner, doubtful }) => (
          <li key={loser.version}>
            <h3 title={key}>{describeKey({ namespace: title, key })}</h3>
            <p>
              <Value text={describeUpdate(loser)} colour={colourOf(loser, [winner])} /> lost to{" "}
              <Value text={describeUpdate(winner)} colour={colourOf(winner, [loser])} />
            </p>
            <p class="note">
              <span>{writerOf(winner)}</span> wrote {duration(msBetween(loser.at, winner.at))} after{" "}
              <span>{writerOf(loser)},</span>
              {doubtful && " perhaps"} without having seen its write.
            </p>
          </li>
        ))}
      </ul>
    </Card>
  );
}
