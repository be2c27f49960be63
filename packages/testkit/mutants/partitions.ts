// Bugs in partitioned and copied tables (docs/internals/spec/partitions.md).

import type { Mutant, MutantSuite } from "../src/mutants/mutant.ts";

const core = (file: string) => `packages/core/src/${file}`;
const cluster = (file: string) => `packages/cluster/src/${file}`;

const mutants: readonly Mutant[] = [
  {
    name: "pt-2-old-partitions-kept",
    description: "A conversion leaves the old partitions behind.",
    file: core("partitions/partitioned-store.ts"),
    search: "for (const key of dropped) stored.put(key, undefined, ofPartitions);",
    replace: "",
  },
  {
    name: "pt-4-layout-not-guarded",
    description: "A shard accepts a write of a partition under any layout.",
    file: cluster("shard/tables/rule-guards.ts"),
    search: "return guards?.find(({ key, definition }) => hashOf(key) !== definition)?.key;",
    replace:
      "return guards?.find(({ key, definition }) => !isPartitionKey(key) && hashOf(key) !== definition)?.key;",
  },
  {
    name: "pt-4-marker-read-as-empty",
    description: "A client that knows no partitions takes the marker for the table.",
    file: cluster("session/partitions/table-values.ts"),
    search: "!isOwn && isMarker(state, name) ?",
    replace: "false ?",
  },
  {
    name: "pt-7-one-copy-written",
    description: "A row of a copied table is written to the first copy only.",
    file: core("partitions/spread-table.ts"),
    search: "this.partitions([...layout.keys.keys()])",
    replace: "this.partitions([0])",
  },
  {
    name: "pt-11-pages-not-merged",
    description: "A page has the rows of the partitions in turn.",
    file: core("partitions/spread-table.ts"),
    search: "direction * comparePrefixes(a.entry, b.entry)",
    replace: "0 * direction * comparePrefixes(a.entry, b.entry)",
  },
];

export const partitionsMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring", "app"],
  trial: { kind: "simulator", target: "cluster", profile: "partitions", seedsMax: 100, minutesMax: 5 },
  mutants,
};
