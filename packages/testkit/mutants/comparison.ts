// Mutants that drop the rules of docs/internals/spec/replica-comparison.md one at a time.

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";

const comparison = (file: string) => `packages/cluster/src/comparison/${file}`;

const mutants: readonly Mutant[] = [
  {
    name: "rc-1-prepared",
    description: "Replicas are compared at a timestamp below which a prepared transaction may still commit.",
    file: comparison("slice.ts"),
    search: "watermark: at }",
    replace: "clock: at }",
    also: [{ file: comparison("slice.ts"), search: " || at > watermark", replace: "" }],
  },
  {
    name: "rc-2-bytes",
    description: "Replicas with equal rows in different encodings are reported.",
    file: comparison("slice-digest.ts"),
    search: "value.isTable || isByRows",
    replace: "value.isTable",
  },
  {
    name: "rc-3-released",
    description: "A node that does not support the request counts as different.",
    file: comparison("replica-comparison.ts"),
    search: "    } catch {\n      return undefined;",
    replace: "    } catch {\n      return 0;",
  },
  {
    name: "rc-4-first-slice",
    description: "Only the first slice of a shard is compared.",
    file: comparison("replica-comparison.ts"),
    search: "low = slice.range.high;",
    replace: "low = undefined;",
  },
];

export const comparisonMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring"],
  trial: vitestTrial(10, { root: "cluster", args: "-t RC- simulated/supervision", isLong: true }),
  mutants,
};
