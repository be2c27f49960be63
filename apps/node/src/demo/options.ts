/** The options of the demo. */
import type { Progress } from "../progress.ts";

/** The number of rows in `data/flights-200k.arrow.br`. */
export const FLIGHTS_MAX = 200_000;

export interface DemoOptions {
  /** The directory of the store. Default: a temporary directory, which is removed at the end. */
  readonly directory?: string | undefined;
  readonly workers: number;
  /** How long the traffic runs. */
  readonly seconds: number;
  /** How many flights are loaded. */
  readonly rows: number;
  readonly seed: number;
  /** A module that exports `open(location: string): Promise<Storage>`. Default: LevelDB. */
  readonly storage?: string | undefined;
  readonly progress: Progress;
}
