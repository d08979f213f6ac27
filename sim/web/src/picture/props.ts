// What every picture is given.

import type { Recorded } from "../learn/run";

export interface PictureProps {
  run: Recorded;
  /** The position of the cursor. It is just below 0 while the scene waits for a guess. */
  time: number;
  /** The colour of each write, by operation. */
  colours: string[];
}
