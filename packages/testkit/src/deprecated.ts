/** Names that releases have exported, and that new code should not use. */
import type { CommitRecord } from "@khonsu/core";
import type { OperationStatus } from "./history/operation.ts";
import { randomGroups } from "./storage-suite/random-commits.ts";
import { Random } from "./values/random.ts";

export {
  /** @deprecated Use `SimulatedNodeClock`. */
  SimulatedNodeClock as NodeClock,
} from "./simulator/node-clock.ts";

// The directive is a doc comment, because only those reach the declaration file.
// biome-ignore lint/suspicious/noTsIgnore: there is an error only where the optional peer is not installed.
/** @ts-ignore */
type Arbitrary<T> = import("fast-check").Arbitrary<T>;

/** @deprecated Use `randomGroups`. This one loads `fast-check`, which the caller has to install. */
export function groups(max: Parameters<typeof randomGroups>[1]): Arbitrary<CommitRecord[][]> {
  const require = process.getBuiltinModule("node:module").createRequire(import.meta.url);
  const fc: typeof import("fast-check") = require("fast-check");
  return fc.integer().map((seed) => randomGroups(new Random(seed), max));
}

/** @deprecated Use `OperationStatus`. */
export type Outcome = OperationStatus;
