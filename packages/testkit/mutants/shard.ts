// Mutants that drop the rules of docs/internals/spec/transactions.md one at a time from the shard, from the
// outcome table, or from the clients of the model. `pnpm test:long mutants/shard` shows that the randomised
// model of packages/cluster notices each one.

import type { Mutant, MutantSuite } from "../src/mutants/mutant.ts";

const shard = (file: string) => `packages/cluster/src/shard/${file}`;
const model = (file: string) => `packages/cluster/test/model/${file}`;
const table = (file: string) => `packages/2pc/src/${file}`;

const certificationMutants: readonly Mutant[] = [
  {
    name: "tx-1-certified-twice",
    description: "A one-shard commit that is repeated is certified again.",
    file: table("outcome-transitions.ts"),
    search: '  committed: {\n    prepare: "respond",\n    commit: "respond",',
    replace: '  committed: {\n    prepare: "respond",\n    commit: "certify",',
  },
  {
    name: "tx-1-zombie-prepare",
    description: "A prepare that arrives after the abort is certified.",
    file: table("outcome-transitions.ts"),
    search: '  aborted: {\n    prepare: "respond",',
    replace: '  aborted: {\n    prepare: "certify",',
  },
  {
    name: "tx-3-snapshot-below-floor",
    description:
      "A snapshot below the GC threshold is certified against the versions that a replica has not purged yet.",
    file: shard("state-machine.ts"),
    search: "if (transaction.snapshot < this.versions.gcThreshold) {",
    replace: "if (transaction.snapshot < 0) {",
  },
  {
    name: "tx-3-purged-tombstones-count",
    description:
      "Replicas that have not purged a tombstone below the GC threshold distinguish it from an absent key.",
    file: shard("versions.ts"),
    search: "const isPassedTombstone = version.value === undefined && version.timestamp <= this.#threshold;",
    replace: "const isPassedTombstone = version.timestamp > version.timestamp + this.#threshold;",
  },
  {
    name: "tx-2-conflicts-not-in-checkpoint",
    description: "A restored replica recomputes which writes of a prepared transaction conflicted.",
    file: shard("state-machine.ts"),
    search: "      else if (keys.length > 0) resolved.push({ id, keys });",
    replace: "      else if (keys.length > 9) resolved.push({ id, keys });",
  },
  {
    name: "tx-4-no-limit",
    description: "Timestamps rise above the hard limit.",
    file: shard("certify.ts"),
    search: "return timestamp > TIMESTAMP_MAX ? undefined : (timestamp as CommitTimestamp);",
    replace: "return timestamp > 2 * TIMESTAMP_MAX ? undefined : (timestamp as CommitTimestamp);",
  },
  {
    name: "tx-5-point-reads",
    description: "Point reads are not certified.",
    file: shard("certify.ts"),
    search: "    if (versions.identity(key) !== version) {",
    replace: "    if (versions.identity(key) < 0 && version >= 0) {",
  },
  {
    name: "tx-5-range-reads",
    description: "Range reads are not certified.",
    file: shard("certify.ts"),
    search: "  for (const range of ranges) {",
    replace: "  for (const range of ranges.slice(ranges.length)) {",
  },
  {
    name: "tx-5-absent-keys",
    description: "A read of an absent key is not certified.",
    file: shard("certify.ts"),
    search: "    if (versions.identity(key) !== version) {",
    replace: "    if (version !== BEFORE_ANY && versions.identity(key) !== version) {",
  },
  {
    name: "tx-6-write-conflicts",
    description: "Writes are not compared with the versions that they replace.",
    file: shard("certify.ts"),
    search: "return baseline !== undefined && versions.identity(key) !== baseline;",
    replace: "return baseline !== undefined && versions.identity(key) < 0;",
  },
  {
    name: "tx-6-since-snapshot",
    description: "Writes of keys that were not read are not compared with the snapshot.",
    file: shard("certify.ts"),
    search: "(versions.newest(key)?.timestamp ?? BEFORE_ANY) > snapshot;",
    replace: "(versions.newest(key)?.timestamp ?? BEFORE_ANY) > snapshot + 2 ** 52;",
  },
  {
    name: "tx-26-read-back",
    description: "A write that was read back is resolved as if it were blind.",
    file: shard("certify.ts"),
    search: 'const isSeen = isolation === "serializable" && readBack.includes(key);',
    replace: 'const isSeen = isolation !== "serializable" && readBack.includes("");',
  },
  {
    name: "tx-9-no-vote-forgotten",
    description: "A no vote is not recorded, so that a repeated request may be certified.",
    file: table("outcome-table.ts"),
    search:
      '    this.#put({ state: "aborted", id, reason: { kind: "vote", participant: this.self, reason } });\n    return this.#respond(id);',
    replace:
      '    return { status: { kind: "aborted", reason: { kind: "vote", participant: this.self, reason } }, change: { kind: "none" } };',
  },
  {
    name: "tx-10-expired-certified",
    description: "An expired id is certified.",
    file: table("outcome-transitions.ts"),
    search: '  expired: {\n    prepare: "respond",\n    commit: "respond",',
    replace: '  expired: {\n    prepare: "certify",\n    commit: "certify",',
  },
];

const lockMutants: readonly Mutant[] = [
  {
    name: "tx-7-write-write",
    description: "A write does not conflict with the write of a prepared transaction.",
    file: shard("lock-table.ts"),
    search: "return locks?.writer ?? least(locks?.readers?.values() ?? []) ?? this.#scannerOf(key);",
    replace: "return least(locks?.readers?.values() ?? []) ?? this.#scannerOf(key);",
  },
  {
    name: "tx-7-write-read",
    description: "A write does not conflict with the read of a prepared transaction.",
    file: shard("lock-table.ts"),
    search: "return locks?.writer ?? least(locks?.readers?.values() ?? []) ?? this.#scannerOf(key);",
    replace: "return locks?.writer ?? this.#scannerOf(key);",
  },
  {
    name: "tx-7-write-range",
    description: "A write does not conflict with the range of a prepared transaction.",
    file: shard("lock-table.ts"),
    search: "    return least(locks.map(({ holder }) => holder));",
    replace: "    return least(locks.slice(locks.length).map(({ holder }) => holder));",
  },
  {
    name: "tx-7-read-write",
    description: "A read does not conflict with the write of a prepared transaction.",
    file: shard("lock-table.ts"),
    search: "    for (const key of reads) {\n      const holder",
    replace: "    for (const key of reads.slice(reads.length)) {\n      const holder",
  },
  {
    name: "tx-7-range-write",
    description: "A range does not conflict with the write of a prepared transaction.",
    file: shard("lock-table.ts"),
    search: "    for (const range of ranges) {\n      const holder",
    replace: "    for (const range of ranges.slice(ranges.length)) {\n      const holder",
  },
  {
    name: "tx-7-order-of-holders",
    description:
      "Of several lock holders the earliest is reported, although a restored replica does not know their order.",
    file: shard("lock-table.ts"),
    search: "if (first === undefined || compareTransactionIds(id, first) < 0) first = id;",
    replace: "if (first === undefined || compareTransactionIds(id, id) < 0) first = id;",
  },
];

const timestampMutants: readonly Mutant[] = [
  {
    name: "tx-8-not-above-snapshot",
    description: "A commit may get a timestamp at or below its snapshot.",
    file: shard("certify.ts"),
    search: "Math.max(proposed, snapshot + 1, observed + 1, clock + 1)",
    replace: "Math.max(proposed, snapshot - snapshot, observed + 1, clock + 1)",
    also: [
      {
        file: model("client.ts"),
        search: "    this.#observed = Math.max(snapshot, this.#session.observed) as CommitTimestamp;",
        replace: "    this.#observed = this.#session.observed;",
      },
    ],
  },
  {
    name: "tx-8-not-above-observed",
    description: "A commit may get a timestamp at or below the one that its session has seen.",
    file: shard("certify.ts"),
    search: "Math.max(proposed, snapshot + 1, observed + 1, clock + 1)",
    replace: "Math.max(proposed, snapshot + 1, observed - observed, clock + 1)",
  },
  {
    name: "tx-8-not-above-clock",
    description:
      "A commit may get a timestamp at or below the clock of the shard, where reads have been served.",
    file: shard("certify.ts"),
    search: "Math.max(proposed, snapshot + 1, observed + 1, clock + 1)",
    replace: "Math.max(proposed, snapshot + 1, observed + 1, clock - clock)",
  },
  {
    name: "tx-11-decide-leaves-clock",
    description: "A decision does not raise the clock.",
    file: shard("state-machine.ts"),
    search: "    this.#raiseClock(timestamp);\n",
    replace: "",
  },
  {
    name: "tx-11-timestamp-of-one",
    description: "The commit timestamp comes from the home shard alone.",
    file: shard("state-machine.ts"),
    search: "votes === undefined ? own : mergeCommitments(own, votes)",
    replace: "votes === undefined ? own : mergeCommitments(own, own)",
  },
  {
    name: "tx-11-timestamp-of-one-unasserted",
    description:
      "The commit timestamp comes from the home shard alone, and the participant's assertion is off.",
    file: shard("state-machine.ts"),
    search: "votes === undefined ? own : mergeCommitments(own, votes)",
    replace: "votes === undefined ? own : mergeCommitments(own, own)",
    also: [
      {
        file: shard("state-machine.ts"),
        search: "    if (!isPossible) {",
        replace: "    if (!isPossible && timestamp < 0) {",
      },
    ],
  },
  {
    name: "tx-11-only-read-skipped",
    description: "A shard that was only read is not a participant.",
    file: model("client.ts"),
    search: "      ? [...this.#reads.keys(), ...this.#ranges.keys(), ...writes.keys()]",
    replace:
      "      ? [...(writes.size === 0 ? [...this.#reads.keys(), ...this.#ranges.keys()] : []), ...writes.keys()]",
  },
  {
    name: "tx-27-scanned-skipped",
    description: "A shard that was only scanned is not a participant.",
    file: model("client.ts"),
    search: "      ? [...this.#reads.keys(), ...this.#ranges.keys(), ...writes.keys()]",
    replace:
      "      ? [...this.#reads.keys(), ...(writes.size === 0 ? this.#ranges.keys() : []), ...writes.keys()]",
  },
];

const decisionMutants: readonly Mutant[] = [
  {
    name: "tx-12-outcome-overwritten",
    description: "A commit is accepted although the abort is recorded.",
    file: table("outcome-transitions.ts"),
    search: '  aborted: {\n    prepare: "respond",\n    commit: "respond",',
    replace: '  aborted: {\n    prepare: "respond",\n    commit: "certify",',
  },
  {
    name: "tx-12-abort-leaves-nothing",
    description: "The abort of an unknown transaction is not recorded, and its prepare arrives later.",
    file: table("outcome-transitions.ts"),
    search:
      '    decideAborted: "settle",\n    decideExpired: "respond",\n    acknowledge: "respond",\n  },\n  expired',
    replace:
      '    decideAborted: "respond",\n    decideExpired: "respond",\n    acknowledge: "respond",\n  },\n  expired',
  },
  {
    name: "tx-13-told-before-decided",
    description: "The client gets the outcome proposed to the home shard instead of the one in its log.",
    file: model("coordinator.ts"),
    search: "  const status = isUnanimous\n",
    replace:
      '  hear(isUnanimous ? { kind: "committed", value: votes.reduce(mergeCommitments) } : { kind: "aborted", reason: { kind: "timeout" } });\n  const status = isUnanimous\n',
  },
  {
    name: "tx-13-not-applied-by-vote",
    description: "The client gets an abort as soon as a vote is missing.",
    file: model("coordinator.ts"),
    search: "  if (random.chance(4)) return;\n  const isUnanimous = votes.length === others.length;",
    replace:
      '  const isUnanimous = votes.length === others.length;\n  if (!isUnanimous) hear({ kind: "aborted", reason: { kind: "timeout" } });\n  if (random.chance(4)) return;',
  },
  {
    name: "tx-14-decided-elsewhere",
    description: "Participants receive the coordinator's decision before the home shard has recorded it.",
    file: model("coordinator.ts"),
    search: "  const status = isUnanimous\n",
    replace:
      '  if (isUnanimous) for (const other of others) world.send(other, { kind: "decide", id, outcome: { kind: "committed", value: votes.reduce(mergeCommitments) } });\n  const status = isUnanimous\n',
  },
  {
    name: "tx-15-unknown-believed",
    description:
      "A node that finds a transaction in doubt assumes that the home shard has no outcome, without writing the abort there.",
    file: model("recovery.ts"),
    search: "  yield* spread(world, id, shard);\n}",
    replace:
      '  if (before === "unknown" && shard !== id.home) world.send(shard, { kind: "decide", id, outcome: ABORT });\n  yield* spread(world, id, shard);\n}',
  },
  {
    name: "tx-15-prepared-aborted-elsewhere",
    description:
      "A node that finds a transaction in doubt aborts it locally, without consulting the home shard.",
    file: model("recovery.ts"),
    search: "  yield* spread(world, id, shard);\n}",
    replace:
      '  if (isOpen && shard !== id.home) world.send(shard, { kind: "decide", id, outcome: ABORT });\n  yield* spread(world, id, shard);\n}',
  },
];

const retentionMutants: readonly Mutant[] = [
  {
    name: "tx-16-forgotten-by-age",
    description: "Outcomes are deleted before the id expiry threshold has passed them.",
    file: table("outcome-table.ts"),
    search: "this.#settled.deleteUpTo(threshold)",
    replace: "this.#settled.deleteUpTo(Number.MAX_SAFE_INTEGER)",
  },
  {
    name: "tx-16-forgotten-once-acknowledged",
    description: "The home shard forgets a commit as soon as all participants have applied it.",
    file: table("outcome-table.ts"),
    search:
      "    if (unacknowledged.length === 0 && id.birth <= this.#threshold) this.#unfinished.delete(id);",
    replace: "    if (unacknowledged.length === 0) this.#unfinished.delete(id);",
  },
  {
    name: "tx-17-not-retained",
    description: "The home shard does not keep a commit for participants that have yet to apply it.",
    file: table("outcome-table.ts"),
    search: "const unacknowledged = participants.filter((other) => other !== this.self);",
    replace: "const unacknowledged = participants.filter((other) => other < 0);",
  },
];

const readMutants: readonly Mutant[] = [
  {
    name: "tx-20-later-version-stands",
    description:
      "A read at a shard's clock counts as a read at the snapshot, regardless of writes between the two.",
    file: "packages/cluster/src/session/first-reads.ts",
    search: "version > 0 ? version : at",
    replace: "version > 0 ? 0 : at",
  },
  {
    name: "tx-18-behind",
    description: "A replica serves a read that its clock has not reached.",
    file: shard("read.ts"),
    search: '  if (clock < timestamp) return { kind: "behind", clock };',
    replace: '  if (clock < 0) return { kind: "behind", clock };',
  },
  {
    name: "tx-18-below-floor",
    description: "A read below the GC threshold is served from the remaining versions.",
    file: shard("read.ts"),
    search: "  if (timestamp < versions.gcThreshold) return",
    replace: "  if (timestamp < 0) return",
  },
  {
    name: "tx-18-prepared-skipped",
    description: "A read does not wait for transactions prepared at or below it.",
    file: shard("read.ts"),
    search: "prepared.timestamp <= timestamp && !isHarmlessAt(",
    replace: "prepared.timestamp < 0 && !isHarmlessAt(",
  },
  {
    name: "tx-18-prepared-at-read",
    description: "A read does not wait for transactions prepared exactly at its timestamp.",
    file: shard("read.ts"),
    search: "prepared.timestamp <= timestamp && !isHarmlessAt(",
    replace: "prepared.timestamp < timestamp && !isHarmlessAt(",
  },
  {
    name: "tx-18-absent-keys",
    description: "A read does not wait for a prepared write to a key that does not exist yet.",
    file: shard("read.ts"),
    search: "  for (const key of reads) for (const holder of shard.locks.writersOf(key)) add(holder);",
    replace:
      "  for (const key of reads) if (shard.versions.newest(key)?.value !== undefined) for (const holder of shard.locks.writersOf(key)) add(holder);",
  },
  {
    name: "tx-18-ranges",
    description: "A range read does not wait for prepared writes in the range.",
    file: shard("read.ts"),
    search: "for (const range of ranges) for (const holder of shard.locks.writersIn(range)) add(holder);",
    replace: "",
  },
  {
    name: "tx-18-undecided-is-harmless",
    description: "A read ignores a prepared transaction that the home shard has not decided.",
    file: shard("blockers.ts"),
    search: 'response?.kind === "aborted" || (response?.kind === "committed"',
    replace:
      'response?.kind === "aborted" || response?.kind === "prepared" || response?.kind === "unknown" || (response?.kind === "committed"',
  },
  {
    name: "tx-18-committed-is-harmless",
    description: "A read ignores a prepared transaction that has committed at or below its timestamp.",
    file: shard("blockers.ts"),
    search: "response.value.timestamp > timestamp)",
    replace: "response.value.timestamp > 0)",
  },
  {
    name: "tx-18-expired-is-harmless",
    description: "A read ignores a prepared transaction that the home shard has forgotten.",
    file: shard("blockers.ts"),
    search: 'response?.kind === "aborted" || (response?.kind === "committed"',
    replace:
      'response?.kind === "aborted" || response?.kind === "expired" || (response?.kind === "committed"',
  },
  {
    name: "tx-18-covered",
    description: "A scan that stopped early is certified only up to the key before its last.",
    file: shard("read.ts"),
    search: ": { low: range.low, high: last, isHighIncluded: true };",
    replace: ": { low: range.low, high: last, isHighIncluded: false };",
  },
  {
    name: "tx-18-covered-reverse",
    description: "A reverse scan that stopped early is certified as if it had gone forwards.",
    file: shard("read.ts"),
    search: "? { ...range, low: last }",
    replace: "? { low: range.low, high: last, isHighIncluded: true }",
  },
  {
    name: "tx-22-prepared",
    description: "A single-request read of the latest data ignores prepared transactions.",
    file: shard("blockers.ts"),
    search:
      'return response?.kind === "aborted" || response?.kind === "prepared" || response?.kind === "unknown";',
    replace: 'return response?.kind !== "committed";',
  },
  {
    name: "tx-24-committed-skipped",
    description:
      "Under read committed, a read does not wait for a transaction that has committed on its home shard.",
    file: shard("blockers.ts"),
    search:
      'return response?.kind === "aborted" || response?.kind === "prepared" || response?.kind === "unknown";',
    replace: "return response !== undefined;",
  },
  {
    name: "tx-24-asked-too-early",
    description: "Under read committed, a response of the home shard from before the read is trusted.",
    file: model("reader.ts"),
    search: "class HomeResponses {\n  readonly #responses = new Map<string, ShardStatus>();",
    replace:
      "const everything = new WeakMap<object, Map<string, ShardStatus>>();\nclass HomeResponses {\n  #responses = new Map<string, ShardStatus>();",
    also: [
      {
        file: model("reader.ts"),
        search: "    for (const id of holders) {\n      yield;",
        replace:
          "    this.#responses = everything.get(world) ?? this.#responses;\n    everything.set(world, this.#responses);\n    for (const id of holders) {\n      if (this.#responses.has(formatTransactionId(id))) continue;\n      yield;",
      },
    ],
  },
  {
    name: "tx-25-baseline-from-snapshot",
    description:
      "Under read committed, a write is checked against the version at commit instead of the version read.",
    file: model("client.ts"),
    search: "    if (known !== undefined) return known;",
    replace:
      "    if (known !== undefined) return newestIdentities(this.#world.shards[shard]!.leader, [key])[0]!.version;",
  },
];

const readerMutants: readonly Mutant[] = [
  {
    name: "tx-21-not-validated",
    description: "A strict read-only transaction is not validated.",
    file: model("reader.ts"),
    search: "    if (newer !== undefined) return newer;",
    replace: "    if (newer !== undefined && newer < 0) return newer;",
  },
  {
    name: "tx-21-validated-at-follower",
    description: "Validation runs on a replica that has not applied up to a new read index.",
    file: model("reader.ts"),
    search: "    const { leader } = world.shards[shard]!;\n    const result = validate(leader,",
    replace: "    const { follower } = world.shards[shard]!;\n    const result = validate(follower,",
  },
  {
    name: "tx-21-point-reads",
    description: "Validation ignores point reads.",
    file: shard("validate.ts"),
    search: "reads.every(({ key, version }) => versions.identity(key) === version)",
    replace: "reads.every(({ key, version }) => versions.identity(key) >= 0 && version >= 0)",
  },
  {
    name: "tx-21-range-reads",
    description: "Validation ignores ranges.",
    file: shard("validate.ts"),
    search: "versions.newerIn(range, snapshot) === undefined) &&",
    replace: "versions.newerIn(range, snapshot) !== null) &&",
  },
  {
    name: "tx-21-prepared",
    description: "Validation ignores prepared transactions.",
    file: shard("validate.ts"),
    search: 'return holders.length > 0 ? { kind: "blocked", holders } : { kind: "valid" };',
    replace: 'return holders.length > 99 ? { kind: "blocked", holders } : { kind: "valid" };',
  },
  {
    name: "tx-21-committed-is-harmless",
    description:
      "Validation ignores transactions that have committed on their home shard but are not installed yet.",
    file: shard("blockers.ts"),
    search: 'return response?.kind === "aborted" || (timestamp > snapshot && isHarmlessToNewest(response));',
    replace: "return response !== undefined && (timestamp > snapshot || snapshot >= 0);",
  },
];

export const shardMutants: MutantSuite = {
  packages: ["cluster", "2pc", "core", "testkit", "paxos"],
  trial: {
    kind: "command",
    command: ["node", "packages/cluster/test/model/main.ts", "--histories", "60000"],
    minutesMax: 4,
  },
  mutants: [
    ...certificationMutants,
    ...lockMutants,
    ...timestampMutants,
    ...decisionMutants,
    ...retentionMutants,
    ...readMutants,
    ...readerMutants,
  ],
};
