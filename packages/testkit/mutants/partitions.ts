// Bugs in partitioned and copied tables (docs/internals/spec/partitions.md).

import { type Mutant, type MutantSuite, type MutantTrial, testTrial } from "../src/mutants/mutant.ts";

const core = (file: string) => `packages/core/src/${file}`;
const cluster = (file: string) => `packages/cluster/src/${file}`;
const app = (file: string) => `packages/app/src/${file}`;
const locksTrial = testTrial("app", "test/locks.test.ts");
const crossingTrial = testTrial("app", "test/crossing.test.ts");
const vectorTrial = testTrial("core", "src/table/partition-hash.test.ts");
const shardsTrial = testTrial("cluster", "test/simulated/partitions.test.ts");
const clusterTrial = testTrial("testkit", "src/transaction-suite/cluster.slow.test.ts", "PT-");
const simTrial: MutantTrial = {
  kind: "simulator",
  target: "cluster",
  profile: "partitions",
  seedsMax: 100,
  minutesMax: 5,
};

const mutants: readonly Mutant[] = [
  {
    name: "pt-1-batch-in-first-partition",
    description: "A batch goes to the partition of its first row.",
    file: core("table/partition-layout.ts"),
    search: "ranges[numberAt(row)]!",
    replace: "ranges[numberAt(0)]!",
  },
  {
    name: "pt-1-large-integer-cut",
    trial: vectorTrial,
    description: "An integer above 2^31 is hashed by its low bits.",
    file: core("table/partition-hash.ts"),
    search: "value >= 0 && (value | 0) === value",
    replace: "value >= 0",
  },
  {
    name: "pt-2-marker-changed-alone",
    description: "A change of the definition reaches only the marker.",
    file: core("partitions/partitioned-store.ts"),
    search: "this.#inEach(layout, [name, ...layout.keys], (key)",
    replace: "this.#inEach(layout, [name], (key)",
  },
  {
    name: "pt-2-old-partitions-kept",
    trial: simTrial,
    description: "A conversion leaves the old partitions behind.",
    file: core("partitions/partitioned-store.ts"),
    search: "for (const key of dropped) stored.put(key, undefined, ofPartitions);",
    replace: "",
  },
  {
    name: "pt-3-rules-read-marker",
    trial: shardsTrial,
    description: "The rules take the definition from the marker, and guard it.",
    file: core("partitions/partitioned-store.ts"),
    search: "const key = layout && stored.nearby(layout);",
    replace: "const key = undefined;",
  },
  {
    name: "pt-4-layout-not-guarded",
    trial: simTrial,
    description: "A shard accepts a write of a partition under any layout.",
    file: cluster("shard/tables/rule-guards.ts"),
    search: "return guards?.find(({ key, definition }) => hashOf(key) !== definition)?.key;",
    replace:
      "return guards?.find(({ key, definition }) => !isPartitionKey(key) && hashOf(key) !== definition)?.key;",
  },
  {
    name: "pt-4-marker-read-as-empty",
    trial: simTrial,
    description: "A client that knows no partitions takes the marker for the table.",
    file: cluster("session/partitions/table-values.ts"),
    search: "!isOwn && isMarker(state, name) ?",
    replace: "false ?",
  },
  {
    name: "pt-4-other-columns-unnoticed",
    trial: clusterTrial,
    description: "A read by key accepts a partition of other columns under the same key.",
    file: cluster("session/partitions/table-values.ts"),
    search: "parts[i] === undefined || !fits(key)",
    replace: "parts[i] === undefined",
  },
  {
    name: "pt-4-own-rows-hide-absence",
    trial: clusterTrial,
    description: "A blind write makes an absent partition look present.",
    file: cluster("session/partitions/table-values.ts"),
    search: "return hasOwnRows && !isPresent",
    replace: "return false && !isPresent",
  },
  {
    name: "pt-4-embedded-layout-not-compared",
    description: "An embedded commit writes a partition that a conversion has dropped.",
    file: core("store/tables/embedded-guards.ts"),
    search: "|| !guardAlike(newest,",
    replace: "&& !guardAlike(newest,",
  },
  {
    name: "pt-5-unique-index-accepted",
    description: "A unique index may lack the partition columns.",
    file: core("row-codec/partitioning.ts"),
    search: "unique && !on.includes(column)",
    replace: "unique && on.length === 0",
  },
  {
    name: "pt-6-copy-zero-read",
    trial: shardsTrial,
    description: "Every transaction reads copy 0.",
    file: cluster("session/partitions/layouts.ts"),
    search: "return this.nearby(layout) ?? layout.keys.find(isRead) ?? this.#choose(layout);",
    replace: "return layout.keys[0]!;",
  },
  {
    name: "pt-7-one-copy-written",
    trial: simTrial,
    description: "A row of a copied table is written to the first copy only.",
    file: core("partitions/spread-table.ts"),
    search: "this.partitions([...layout.keys.keys()])",
    replace: "this.partitions([0])",
  },
  {
    name: "pt-7-conflict-resolved",
    description: "Each copy resolves a conflict for itself.",
    file: core("partitions/spread-table.ts"),
    search: "return isCopied && policy.onConflict",
    replace: "return false && policy.onConflict",
  },
  {
    name: "pt-8-reserved-keys-scanned",
    description: "A scan shows the keys of partitions.",
    file: core("partition-key.ts"),
    search: "return isPartitionKey(key) && (low",
    replace: "return false && (low",
  },
  {
    name: "pt-9-resolver-accepted",
    description: "A resolver function is called for each partition.",
    file: core("partitions/partitioned-store.ts"),
    search: 'if (typeof onConflict === "function") throw',
    replace: "if (onConflict === undefined) throw",
  },
  {
    name: "pt-10-baseline-lost",
    trial: clusterTrial,
    description: "Under read committed a client writes a row that a conversion has moved since its read.",
    file: cluster("session/commit/commit-writes.ts"),
    search: "  tx.usedLayouts?.checkBaselines();\n",
    replace: "",
  },
  {
    name: "pt-10-embedded-baseline-lost",
    description: "An embedded transaction does the same.",
    file: core("store/tables/embedded-guards.ts"),
    search: "return isWritten || isConverted ?",
    replace: "return isWritten ?",
  },
  {
    name: "pt-11-pages-not-merged",
    trial: simTrial,
    description: "A page has the rows of the partitions in turn.",
    file: core("partitions/spread-table.ts"),
    search: "direction * comparePrefixes(a.entry, b.entry)",
    replace: "0 * direction * comparePrefixes(a.entry, b.entry)",
  },
  {
    name: "pt-12-search-not-guarded",
    description: "A search for children guards only the first partition.",
    file: core("partitions/partitioned-store.ts"),
    search: "return this.#inEach(layout, keys, (key) => guards.guardRange(key, range));",
    replace: "return this.#inEach(layout, keys.slice(0, 1), (key) => guards.guardRange(key, range));",
  },
  {
    name: "tx-72-locked-read-untested",
    description: "A call reads a local row or range that a prepared transaction writes.",
    file: cluster("session/tables/locked-table.ts"),
    search: "this.#locks.holderAgainstRead(this.#key, read)",
    replace: "undefined",
    trial: locksTrial,
  },
  {
    name: "tx-72-locked-write-untested",
    description: "A call stays in its batch although it writes a locked row.",
    file: cluster("session/tables/local-table.ts"),
    search: "this.#locked?.checkWrite(row);",
    replace: "",
    trial: locksTrial,
  },
  {
    name: "tx-72-batch-waits-for-sequence",
    description: "A call waits for a reservation within its batch.",
    file: core("rules/transaction-sequences.ts"),
    search: "this.#tables.leaveUntil !== undefined && !guards.dependsOn(SEQUENCES)",
    replace: "guards === undefined",
    trial: locksTrial,
  },
  {
    name: "tx-67-decided-version-kept",
    description: "A session keeps a version of a table after a prepared writer of it is decided.",
    file: cluster("replica/shard-replica.ts"),
    search: "writers.every((id) => machine.preparedAs(id) !== undefined)",
    replace: "true",
    trial: locksTrial,
  },
  {
    name: "ap-4-batch-waits-for-advisory-lock",
    description: "A batch waits for an advisory lock as long as any other transaction.",
    file: app("execution/batch-run.ts"),
    search: "? LOCK_WAIT_MS : undefined",
    replace: "? undefined : undefined",
    trial: locksTrial,
  },
  {
    name: "ap-60-third-shard-in-batch",
    description: "A call of a crossing batch may use any shard.",
    file: cluster("session/confinement.ts"),
    search: "shard === this.otherShard ||",
    replace: "this.otherShard !== undefined ||",
    trial: crossingTrial,
  },
  {
    name: "ap-60-outcome-not-stored",
    description: "A crossing batch stores no outcomes.",
    file: app("execution/batch.ts"),
    search: "environment);\n          if (key !== undefined)",
    replace: "environment);\n          if (key !== undefined && !isCrossing)",
    trial: crossingTrial,
  },
  {
    name: "ap-61-holds-outlast-outage",
    description: "Local calls keep waiting for a crossing batch that is slow.",
    file: app("execution/crossing-queue.ts"),
    search: "() => this.#onSlow()",
    replace: "() => {}",
    trial: crossingTrial,
  },
  {
    name: "ap-61-no-holds",
    description: "A crossing call takes no hold.",
    file: app("execution/crossing-queue.ts"),
    search: "if (this.#isHolding) this.holders.add(call);",
    replace: "",
    trial: crossingTrial,
  },
];

export const partitionsMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring", "app"],
  trial: testTrial("testkit", "src/transaction-suite/transaction-suite.test.ts", "PT-"),
  mutants,
};
