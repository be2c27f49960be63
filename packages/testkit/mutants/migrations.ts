// Mutants that drop the rules of docs/internals/spec/key-migration.md one at a time. `pnpm test:long
// mutants/migrations` runs random migrations between shards under transfers, scans and watches over each one.

import { type Mutant, type MutantSuite, vitestTrial } from "../src/mutants/mutant.ts";

const cluster = (file: string) => `packages/cluster/src/${file}`;
const MIGRATION = cluster("shard/shard-migration.ts");
const MACHINE = cluster("shard/state-machine.ts");
const COPY = cluster("migration/copy-keys.ts");

const mutants: readonly Mutant[] = [
  {
    name: "sh-1-reads",
    description: "A request is served regardless of the key map that it was routed by.",
    file: MIGRATION,
    search: "    if (epoch === this.#epoch) return undefined;",
    replace: "    if (epoch >= 0) return undefined;",
  },
  {
    name: "sh-1-commits",
    description: "A transaction is certified regardless of the key map that it was partitioned by.",
    file: MIGRATION,
    search: "return (transaction.epoch ?? 0) === this.#epoch && !this.isClosedTo(transaction);",
    replace: "return !this.isClosedTo(transaction);",
  },
  {
    name: "sh-1-ranges",
    description: "The shard epoch of a scan is not compared.",
    file: cluster("shard/read.ts"),
    search: "keys.length + ranges.length + rows.length === 0",
    replace: "keys.length + rows.length === 0",
  },
  {
    name: "sh-1-watch",
    description: "A watch skips a second of commits when its keys move.",
    file: cluster("session/watch/watch-position.ts"),
    search: "({ part: each, after, origin })",
    replace: "({ part: each, after: (after + 2048 * 1000) as CommitTimestamp, origin })",
  },
  {
    name: "sh-2-edition-first",
    description: "The shard epoch of a commit is compared before its id is looked up.",
    file: MACHINE,
    search: "    const { status, change } = this.#table.apply(record);",
    replace:
      '    if (record.kind === "commit" && !this.migration.serves(record.request)) return { status: { kind: "refused", reason: { kind: "moved" } }, installed: undefined };\n    const { status, change } = this.#table.apply(record);',
  },
  {
    name: "sh-3-prepared",
    description: "Keys are handed over while a prepared transaction touches them.",
    file: MACHINE,
    search:
      "for (const { transaction } of this.#prepared.values()) if (migration.isClosedTo(transaction)) return;",
    replace: "",
  },
  {
    name: "sh-4-clock",
    description: "A pass counts as complete up to the clock, although older commits may still be decided.",
    file: COPY,
    search: "isGiven ? machine.clock : machine.watermark",
    replace: "isGiven ? machine.clock : machine.clock",
  },
  {
    name: "sh-5-lagging",
    description: "A replica copies although the target shard is ahead of it.",
    file: COPY,
    search: "after !== undefined && upTo < after",
    replace: "after !== undefined && upTo < 0",
  },
  {
    name: "sh-6-purged",
    description: "A pass continues although deletions since the last one may be purged.",
    file: COPY,
    search: "known.upTo > 0 && known.upTo >= machine.versions.gcThreshold",
    replace: "known.upTo > 0",
  },
  {
    name: "sh-6-leftovers",
    description: "The target shard keeps data from an earlier attempt.",
    file: MACHINE,
    search: "      versions.removeOthers();\n",
    replace: "",
  },
  {
    name: "sh-7-any-piece",
    description: "A piece counts although earlier pieces have not arrived.",
    file: MIGRATION,
    search: "      incoming.pieces + 1 === piece;",
    replace: "      incoming.pieces + 1 <= piece;",
  },
  {
    name: "sh-8-last-pass",
    description: "The target shard gets the keys without the commits since the last pass.",
    file: COPY,
    search: "for (const versions of this.#versionsAfter(after, upTo)) {",
    replace: "for (const versions of isGiven ? [] : this.#versionsAfter(after, upTo)) {",
  },
  {
    name: "sh-8-ensure",
    description: "Versions that an `ensure` made are not copied.",
    file: cluster("migration/pieces.ts"),
    search: "if (version.timestamp > upTo) continue;",
    replace:
      "if (version.timestamp > upTo || (version.value !== undefined && version.value === version.older?.value)) continue;",
  },
  {
    name: "sh-9-clock",
    description: "The target shard commits below timestamps at which the source shard has served reads.",
    file: MACHINE,
    search: "        this.#raiseClock(command.clock);\n",
    replace: "",
  },
  {
    name: "sh-9-floor",
    description: "The target shard serves reads at snapshots for which the source shard has purged versions.",
    file: MACHINE,
    search: "        versions.raiseThreshold(command.gcFloor);\n",
    replace: "",
  },
  {
    name: "sh-10-coming",
    description: "Keys that are still migrating appear in the responses of the target shard.",
    file: MIGRATION,
    search: 'if (keys.shardOf(key) === this.#shard) return "own";',
    replace:
      'if (keys.shardOf(key) === this.#shard || (incoming !== undefined && isWithin(kept, keys.hashOf(key)))) return "own";',
  },
  {
    name: "sh-11-withdrawn",
    description: "An attempt to hand over keys counts although it was withdrawn before it arrived.",
    file: MIGRATION,
    search: "const isWithdrawn = this.isWithdrawn(number, closing.round);",
    replace: "const isWithdrawn = false;",
  },
  {
    name: "sh-12-uncompared",
    description: "The source shard forgets keys that the target shard does not have.",
    file: COPY,
    search: "digest !== undefined && digest !== mine",
    replace: "digest !== undefined && mine === undefined",
  },
  {
    name: "sh-13-during",
    description: "A new shard purges old versions while they arrive.",
    file: cluster("replica/threshold-keeper.ts"),
    search: "machine.migration.state.incoming !== undefined",
    replace: "false",
  },
  {
    name: "sh-13-after",
    description: "The target shard purges old versions as soon as it has the keys.",
    file: cluster("node/cluster-node.ts"),
    search: "if (hosted !== undefined) hosted.thresholds = new ThresholdKeeper(this.#retention);",
    replace: "",
  },
  {
    name: "sh-14-own-times",
    description: "Shards are read at their own times although a migration has brought later commits.",
    file: cluster("session/snapshots/stale-snapshot.ts"),
    search: "round >= ROUNDS_MAX || lowest < takenIn(responses)",
    replace: "round >= ROUNDS_MAX",
  },
  {
    name: "sh-15-unfinished",
    description: "A home is removed before all participants have applied its commits.",
    file: cluster("migration/growth/shard-removal.ts"),
    search: "if (!machine.unfinished().next().done) return;",
    replace: "",
  },
  {
    name: "sh-15-floor",
    description: "The GC threshold of a removed shard is below its last commit.",
    file: cluster("migration/growth/shard-removal.ts"),
    search: "machine.lastCommittedStart()",
    replace: "Math.max(0, machine.idFloor)",
  },
  {
    name: "sh-16-unknown",
    description: "A removed home returns `unknown`.",
    file: cluster("node/removed-shard.ts"),
    search: 'return { kind: "expired" };',
    replace: 'return { kind: "unknown" };',
  },
  {
    name: "sh-16-all-expired",
    description: "A removed home returns `expired` for new transactions too.",
    file: cluster("node/removed-shard.ts"),
    search: "birth <= idFloor",
    replace: "idFloor >= 0",
  },
  {
    name: "sh-1-newest",
    description: "A read is compared with the present state without the shard's epoch.",
    file: cluster("replica/shard-replica.ts"),
    search: "ranges, rows, epoch }).kind",
    replace: "ranges, rows }).kind",
  },
  {
    name: "sh-9-waiting-read",
    description: "A read that has waited for the keys keeps the clock from before they arrived.",
    file: cluster("replica/shard-replica.ts"),
    search: 'if (time.kind !== "exact") at = maximum(at, log.machine.clock);',
    replace: "",
  },
  {
    name: "sh-17-source-clock",
    description: "The source hands over its keys with a clock below the GC threshold of the target.",
    file: COPY,
    search: "    await this.#catchUpWithTarget();",
    replace: "",
  },
  {
    name: "sh-17-idle",
    description: "A watch is not advanced over the idle period before the keys moved.",
    file: cluster("replica/previous-epoch.ts"),
    search: "if (epoch !== this.#epoch || after < since) return after;",
    replace: "if (epoch >= 0) return after;",
  },
  {
    name: "sh-17-skips",
    description: "A watch is moved past commits that it has not reported.",
    file: cluster("replica/previous-epoch.ts"),
    search: "Math.min(next - 1, this.#end)",
    replace: "this.#end",
  },
  {
    name: "sh-18-two-streams",
    description: "A watch asks a merged shard once for the keys of each former shard.",
    file: cluster("session/watch/cluster-watch.ts"),
    search: "epoch !== placement.keys?.epochOf(shard)",
    replace: "epoch === shard + 0.5",
  },
  {
    name: "sh-19-stops",
    description: "The target stops when an append is repeated after its key was deleted and purged.",
    file: cluster("shard/versions.ts"),
    search: "if (chunksBefore > 0 && newest?.value === undefined && timestamp <= this.#threshold) return;",
    replace: "",
  },
  {
    name: "sh-19-purged",
    description: "The data that the target stores depends on whether it has purged a deletion.",
    file: cluster("shard/versions.ts"),
    search: "this.#newestReceived(key, timestamp);",
    replace: "this.newest(key);",
  },
  {
    name: "sh-20-overlap",
    description: "A piece that overlaps the received chunks of a value is dropped.",
    file: cluster("shard/versions.ts"),
    search: "known < 0 || known >= chunks.length",
    replace: "known !== 0",
  },
  {
    name: "sh-21-repeated",
    description: "A piece that is sent again counts as progress.",
    file: cluster("migration/migration-progress.ts"),
    search: "step.piece - known.piece) <= 0",
    replace: "step.piece - known.piece) < 0",
  },
];

export const migrationsMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos", "hash-ring"],
  trial: vitestTrial(
    10,
    {
      root: "cluster",
      args: "-t 'seed .?.$|SH-' src/shard/shard-migration src/migration/copy-keys src/session/watch shard-removal",
      isLong: true,
    },
    { root: "cluster", args: "-t SH- simulated/removal simulated/after-migrations simulated/supervision" },
  ),
  mutants,
};
