// The picture of each topic. It takes the place of the map in a lesson that is about a mechanism rather than about distance.

import type { FunctionComponent } from "preact";
import { Counter, ItemSet } from "./Composite";
import { Causality, Siblings } from "./Versions";
import { Clocks } from "./Clocks";
import { Propagation } from "./Propagation";
import type { PictureProps } from "./props";
import { Repair } from "./Repair";
import { Spreading } from "./Spreading";
import { Staleness } from "./Staleness";
import { Tombstones } from "./Tombstones";

export const pictures: Record<string, FunctionComponent<PictureProps> | undefined> = {
  causality: Causality,
  siblings: Siblings,
  counter: Counter,
  set: ItemSet,
  spreading: Spreading,
  repair: Repair,
  clocks: Clocks,
  tombstones: Tombstones,
  staleness: Staleness,
  propagation: Propagation,
};
