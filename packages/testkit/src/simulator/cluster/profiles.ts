// The profiles of cluster runs. Each profile sets the workload and the faults, so that certain rules of
// docs/internals/spec/transactions.md matter. Few random histories depend on a given rule; a profile makes
// them likely. `pnpm test:long mutants/cluster` shows that it does.

import type { Model } from "../../checkers/index.ts";
import type { FaultKind } from "../fault.ts";
import type { MannerOdds, ShapeName } from "./workload.ts";

export interface Profile {
  readonly about: string;
  readonly kind: "list" | "register" | "bank";
  /** Whether the registers are rows of tables. Default: each is a key. */
  readonly isInTables?: boolean;
  /** Whether those tables have partitions, which change, and further clients keep shops in such tables. */
  readonly hasPartitions?: boolean;
  /** Whether further clients change a large table and its indexes, which take a while to build. */
  readonly hasIndexes?: boolean;
  /** Whether the nodes run an app, whose functions further clients call. */
  readonly hasCalls?: boolean;
  /** Whether the nodes run the jobs of an app, which further clients add and cancel. */
  readonly hasJobs?: boolean;
  /** Whether that app has one partitioned table, and routes that name its partitions. */
  readonly hasPartitionRoutes?: boolean;
  /** Whether disks and heaps fill up. No operator restarts a node whose disk has run out of space. */
  readonly measuresRoom?: boolean;
  /** Whether every run loses the data of one node, and checks when nodes become ready. */
  readonly losesData?: boolean;
  /** If set, the cluster has five nodes, and a shard loses its majority at the end, amid this work. */
  readonly outage?: "keys" | "partitions";
  /** The probability that a replica pauses before it applies an entry. Default 0. */
  readonly slowApplies?: number;
  readonly isolation: "serializable" | "repeatable-read" | "read-committed";
  /** The relative frequency of each kind of fault. Each run uses a random selection of them. */
  readonly faults: Readonly<Partial<Record<FaultKind, number>>>;
  readonly targetFaults: Readonly<Record<string, number>>;
  /** The possible shares of messages that are lost without any other fault. */
  readonly loss: readonly number[];
  /** Whether one node may lose its disk or stay down at the end. With three voters only one may. */
  readonly mayLose: boolean;
  readonly shardsMin: number;
  readonly processes: Span;
  readonly transactions: Span;
  readonly keys: Span;
  /** After this many writes to a list, a new list takes its place. */
  readonly writesPerKey: number;
  /**
   * The mean pause before each transaction, in milliseconds. Undefined spreads the transactions over the time
   * of the faults.
   */
  readonly thinkMs: number | undefined;
  /** How long faults are injected, in milliseconds. */
  readonly faultsMs: Span;
  readonly shapes: readonly (readonly [weight: number, shape: ShapeName])[];
  readonly manner: MannerOdds;
  /** How long snapshots and outcomes are kept, and how often their GC thresholds advance, in milliseconds. */
  readonly retention: { readonly snapshotMs: Span; readonly outcomeMs: Span; readonly everyMs: number };
  readonly checkpointEntries: readonly number[];
  /** The probability that a replica restarts from its own checkpoint after an entry. */
  readonly restores: number;
  /** The length of a tick of coordinators and of recovery, in milliseconds. */
  readonly tickMs: number;
  /** After this many milliseconds a read aborts the prepared transaction that blocks it. */
  readonly inDoubtMs: number;
  /** Whether timestamps reach their limit in the middle of the run. */
  readonly reachesLimit: boolean;
}

/** The lowest and the highest of a range of integers. */
export type Span = readonly [min: number, max: number];

const PLAIN: MannerOdds = {
  slow: 0,
  pauseMs: 0,
  snapshot: 0.1,
  token: 0.2,
  resolved: 0,
  twice: 0.05,
  twiceMs: 30,
};

const ALL_FAULTS: Profile["faults"] = {
  network: 3,
  partition: 4,
  clog: 2,
  swizzle: 1,
  crash: 5,
  "crash-all": 1,
  pause: 3,
  "disk-slow": 1,
  "disk-stall": 2,
  "disk-error": 1,
  damage: 3,
  wipe: 1,
  clock: 2,
  target: 2,
};

/** Faults that delay transactions between their prepares and their decision. */
const DELAYS: Profile["faults"] = {
  network: 3,
  clog: 4,
  pause: 4,
  crash: 3,
  "disk-slow": 1,
  clock: 1,
  target: 2,
};

const BROAD: Profile = {
  about: "serializable, lists are appended to",
  kind: "list",
  isolation: "serializable",
  faults: ALL_FAULTS,
  targetFaults: { transfer: 1 },
  loss: [0, 0, 0.01, 0.03],
  mayLose: true,
  shardsMin: 1,
  processes: [2, 6],
  transactions: [40, 140],
  keys: [2, 6],
  writesPerKey: 12,
  thinkMs: undefined,
  faultsMs: [3000, 7000],
  shapes: [[1, "mixed"]],
  manner: PLAIN,
  retention: { snapshotMs: [60_000, 60_000], outcomeMs: [300_000, 300_000], everyMs: 100 },
  checkpointEntries: [10, 50, 1_000],
  restores: 0.01,
  tickMs: 10,
  inDoubtMs: 1_000,
  reachesLimit: false,
};

const CONTENDED: Profile = {
  ...BROAD,
  about: "serializable, many clients on few keys, back-to-back transactions",
  processes: [6, 12],
  transactions: [150, 300],
  keys: [2, 3],
  thinkMs: 2,
  faultsMs: [2000, 2000],
};

/** Many clients, few keys in several shards, and no faults except messages that overtake each other. */
const RACES: Profile = {
  ...CONTENDED,
  faults: {},
  loss: [0],
  mayLose: false,
  checkpointEntries: [50, 1_000],
  shardsMin: 2,
  faultsMs: [300, 600],
};

/** Slow clients, and snapshots and outcomes that are kept only briefly. */
const SHORT_RETENTION: Profile = {
  ...CONTENDED,
  about: "serializable, slow clients and short retention, so that snapshots grow too old (TX-3, TX-18)",
  kind: "register",
  faults: DELAYS,
  keys: [3, 6],
  shapes: [
    [2, "delete"],
    [3, "scan and write"],
    [1, "mixed"],
    [1, "look"],
    [1, "one"],
  ],
  manner: { ...PLAIN, slow: 0.5, pauseMs: 50, snapshot: 0.5, token: 0.6 },
  retention: { snapshotMs: [20, 150], outcomeMs: [300_000, 300_000], everyMs: 20 },
  restores: 0.03,
  // Replicas purge at every tick, so they differ in the versions that they keep below the GC threshold.
  tickMs: 40,
};

/** Registers that are rows of tables in several shards, with replicas that restart. */
const ROWS: Profile = {
  ...RACES,
  about: "serializable, registers are rows of tables, which are read by key and in full (TX-37, TX-39)",
  kind: "register",
  isInTables: true,
  faults: { ...DELAYS, partition: 2 },
  loss: [0, 0.02],
  shardsMin: 2,
  processes: [3, 8],
  keys: [4, 9],
  shapes: [
    [4, "skew"],
    [3, "pair"],
    [3, "look"],
    [2, "weigh"],
    [1, "delete"],
    [1, "scan"],
    [1, "scan and write"],
  ],
  faultsMs: [1000, 3000],
  manner: { ...PLAIN, slow: 0.2, pauseMs: 5, snapshot: 0.4, token: 0.5 },
  checkpointEntries: [10, 50, 1_000],
  restores: 0.05,
};

/** Those rows in partitioned and copied tables, which are converted while shards are split and merged. */
const PARTITIONS: Profile = {
  ...ROWS,
  about: "serializable rows in partitions and copies, amid conversions, splits and crashes (PT-1 to PT-12)",
  hasPartitions: true,
  faults: { ...DELAYS, partition: 2, target: 6 },
  targetFaults: { transfer: 1, shift: 3 },
  transactions: [60, 120],
  keys: [4, 12],
  thinkMs: undefined,
  faultsMs: [1500, 3000],
  restores: 0.01,
};

/** The faults of the profiles with an app. */
const WITH_APP: Profile = {
  ...BROAD,
  faults: { ...DELAYS, crash: 6, partition: 6, target: 6 },
  targetFaults: { transfer: 1, shift: 2 },
  mayLose: false,
  transactions: [20, 30],
  faultsMs: [2000, 4000],
};

const CALLS: Profile = {
  ...WITH_APP,
  about: "functions are called and resent, amid crashes, partitions and splits (AP-2, AP-7, AP-15)",
  hasCalls: true,
};

const JOBS: Profile = {
  ...WITH_APP,
  about: "jobs and actions run and are cancelled, amid crashes, partitions and splits (AP-38 to AP-44)",
  hasJobs: true,
  faults: { ...WITH_APP.faults, target: 8 },
};

const TABLE = {
  lists: BROAD,
  registers: { ...BROAD, about: "serializable, registers are overwritten and deleted", kind: "register" },
  bank: {
    ...BROAD,
    about: "serializable, amounts are moved between accounts, and the total is read",
    kind: "bank",
  },
  snapshot: { ...BROAD, about: "repeatable read, lists are appended to", isolation: "repeatable-read" },
  calm: { ...BROAD, about: "serializable, no faults, only conflicts", faults: {} },
  contended: CONTENDED,
  floors: SHORT_RETENTION,
  aged: {
    ...SHORT_RETENTION,
    about: "serializable, slow readers of snapshots that grow too old (TX-18)",
    kind: "list",
    shapes: [
      [3, "pair"],
      [3, "look"],
      [1, "one"],
      [1, "scan"],
    ],
    manner: { ...PLAIN, slow: 0.6, pauseMs: 80, snapshot: 0.7, token: 0.6 },
    retention: { snapshotMs: [20, 80], outcomeMs: [300_000, 300_000], everyMs: 20 },
  },
  members: {
    ...BROAD,
    about: "serializable, lists are appended to, while nodes join and leave and replicas move",
    faults: { ...ALL_FAULTS, target: 8 },
    targetFaults: { transfer: 1, join: 3, leave: 2 },
    mayLose: false,
  },
  shifts: {
    ...BROAD,
    about: "serializable, lists are appended to, while shards are split and merged and nodes join and leave",
    faults: { ...ALL_FAULTS, target: 8 },
    targetFaults: { transfer: 1, join: 1, leave: 1, shift: 6 },
    mayLose: false,
  },
  removals: {
    ...BROAD,
    about: "serializable, while shards are merged and soon removed, and commits come late (SH-15, SH-16)",
    faults: { ...DELAYS, crash: 4, target: 12 },
    targetFaults: { transfer: 1, join: 1, shift: 8 },
    mayLose: false,
    shardsMin: 3,
    faultsMs: [3000, 5000],
    manner: { ...PLAIN, twice: 0.3, twiceMs: 300 },
    retention: { snapshotMs: [60_000, 60_000], outcomeMs: [20, 200], everyMs: 50 },
  },
  skew: {
    ...RACES,
    about: "serializable, each transaction reads keys that another writes, in several shards (TX-5, TX-7)",
    shardsMin: 3,
    processes: [3, 5],
    keys: [2, 3],
    kind: "register",
    shapes: [
      [9, "skew"],
      [1, "look"],
    ],
    thinkMs: 0.5,
    restores: 0.05,
  },
  ranges: {
    ...RACES,
    about:
      "serializable, each transaction scans, fully or from one end, keys that another writes (TX-5, TX-7, TX-18)",
    processes: [2, 4],
    // Several keys are in one shard, so that pages of a scan end between them.
    keys: [3, 7],
    kind: "register",
    shapes: [
      [1, "scan and write"],
      [2, "page and write"],
    ],
    thinkMs: 0.5,
  },
  readers: {
    ...RACES,
    about: "multi-shard writers, and concurrent readers of all kinds (TX-18, TX-21)",
    shardsMin: 3,
    // A lost decision leaves a committed transaction prepared for a while.
    loss: [0.03, 0.15],
    processes: [4, 8],
    keys: [3, 6],
    writesPerKey: 4,
    shapes: [
      [3, "pair"],
      [3, "look"],
      [2, "glance"],
      [1, "one"],
      [1, "scan"],
      [1, "page and write"],
    ],
    faults: { network: 2, clog: 3, pause: 2, "disk-slow": 1 },
    manner: { ...PLAIN, slow: 0.2, pauseMs: 5, snapshot: 0.5, token: 0.5 },
  },
  clocks: {
    ...RACES,
    about: "serializable, shards whose clocks differ, and readers of single keys (TX-8, TX-11, TX-22)",
    shardsMin: 3,
    processes: [3, 5],
    keys: [2, 3],
    shapes: [
      [2, "pair"],
      [4, "glance"],
      [1, "one"],
    ],
    thinkMs: 3,
    manner: { ...PLAIN, twice: 0 },
  },
  gaps: {
    ...RACES,
    about: "serializable, few clients, and delayed decisions for prepared transactions (TX-7, TX-21)",
    loss: [0.1, 0.2],
    faults: { clog: 2, network: 1 },
    shardsMin: 3,
    processes: [2, 3],
    transactions: [100, 200],
    keys: [3, 4],
    shapes: [
      [3, "pair"],
      [4, "look"],
      [2, "weigh"],
    ],
    thinkMs: 10,
    faultsMs: [1000, 2000],
    manner: { ...PLAIN, token: 0.1, twice: 0 },
  },
  weak: {
    ...RACES,
    about: "repeatable read, writers and readers of several shards (TX-8, TX-18)",
    isolation: "repeatable-read",
    keys: [3, 6],
    writesPerKey: 4,
    shapes: [
      [3, "pair"],
      [3, "look"],
      [2, "aside"],
      [1, "scan"],
      [1, "one"],
    ],
    faults: { partition: 4, crash: 3, clog: 2, clock: 1, target: 3 },
    faultsMs: [1000, 2000],
    manner: { ...PLAIN, token: 0.5 },
  },
  earlier: {
    ...RACES,
    about: "repeatable read, few clients without tokens, and delayed decisions (TX-59 to TX-61)",
    isolation: "repeatable-read",
    shardsMin: 3,
    loss: [0, 0.1, 0.2],
    faults: { clog: 2, network: 1, pause: 1, partition: 1, target: 2 },
    processes: [2, 4],
    keys: [3, 6],
    writesPerKey: 6,
    shapes: [
      [3, "pair"],
      [2, "one"],
      [4, "look"],
      [2, "weigh"],
      [1, "scan"],
    ],
    faultsMs: [1000, 2000],
    manner: { ...PLAIN, slow: 0.3, pauseMs: 5, snapshot: 0, token: 0, twice: 0 },
  },
  unrivalled: {
    ...RACES,
    about: "serializable, few clients without tokens, whose writes are dropped only for a rival (TX-62)",
    kind: "register",
    shardsMin: 3,
    loss: [0, 0.1, 0.2],
    faults: { clog: 2, network: 1, partition: 1, target: 2 },
    processes: [1, 3],
    transactions: [100, 200],
    keys: [2, 4],
    shapes: [
      [3, "aside"],
      [2, "aside pair"],
      [2, "pair"],
      [2, "one"],
    ],
    faultsMs: [1000, 2000],
    manner: { ...PLAIN, token: 0, resolved: 0.7, twice: 0 },
  },
  committed: {
    ...RACES,
    about: "read committed, which sees all writes acknowledged before it began (TX-24)",
    isolation: "read-committed",
    keys: [2, 4],
    shapes: [
      [3, "pair"],
      [3, "look"],
      [1, "aside"],
    ],
    faults: { network: 2, clog: 3, pause: 2 },
  },
  updates: {
    ...RACES,
    about: "read committed, read-modify-write transactions, and no update is lost (TX-25)",
    kind: "register",
    isolation: "read-committed",
    processes: [3, 6],
    keys: [2, 3],
    shapes: [[1, "skew"]],
  },
  doubt: {
    ...CONTENDED,
    about: "commits that are sent twice, and a short timeout for in-doubt transactions (TX-1, TX-9, TX-12)",
    faults: { ...DELAYS, crash: 6, pause: 6 },
    loss: [0.02, 0.1],
    keys: [2, 8],
    mayLose: false,
    shardsMin: 2,
    faultsMs: [1000, 2000],
    shapes: [
      [2, "mixed"],
      [2, "pair"],
      [2, "one"],
      [1, "look"],
    ],
    manner: { ...PLAIN, twice: 0.4, twiceMs: 10 },
    tickMs: 1,
    inDoubtMs: 10,
  },
  forgetful: {
    ...CONTENDED,
    about: "outcomes that expire quickly, and late commits (TX-10, TX-16, TX-17)",
    faults: { ...DELAYS, crash: 6 },
    loss: [0.02, 0.1],
    keys: [4, 10],
    mayLose: false,
    shardsMin: 2,
    faultsMs: [1000, 2000],
    shapes: [
      [2, "mixed"],
      [3, "pair"],
      [2, "one"],
      [3, "look"],
    ],
    manner: { ...PLAIN, snapshot: 0.6, twice: 0.3, twiceMs: 100 },
    retention: { snapshotMs: [60_000, 60_000], outcomeMs: [10, 200], everyMs: 20 },
    tickMs: 2,
    inDoubtMs: 50,
  },
  resolved: {
    ...RACES,
    about: "conflicts that are resolved, own writes read back, replicas that restart (TX-2, TX-6, TX-26)",
    kind: "register",
    keys: [2, 4],
    shapes: [
      [4, "read back"],
      [4, "aside pair"],
      [1, "aside"],
      [1, "insert"],
      [1, "delete"],
      [2, "one"],
    ],
    manner: { ...PLAIN, slow: 0.5, pauseMs: 4, resolved: 0.7 },
    restores: 0.1,
  },
  nearby: {
    ...BROAD,
    about: "stale reads from the local node, even while it is isolated (TX-34 to TX-36)",
    faults: { partition: 8, clog: 3, crash: 3, pause: 2, network: 2, clock: 1 },
    mayLose: false,
    shardsMin: 2,
    processes: [4, 8],
    transactions: [150, 300],
    keys: [3, 6],
    thinkMs: 10,
    faultsMs: [2000, 4000],
    shapes: [
      [4, "pair"],
      [4, "look"],
      [2, "scan"],
      [1, "mixed"],
    ],
    manner: { ...PLAIN, slow: 0.2, pauseMs: 5, available: 0.8 },
  },
  rows: ROWS,
  "row-floors": {
    ...ROWS,
    about: "serializable rows of tables, short retention and late decisions (TX-3, TX-39)",
    retention: { snapshotMs: [20, 150], outcomeMs: [300_000, 300_000], everyMs: 20 },
    tickMs: 40,
  },
  "row-readers": {
    ...ROWS,
    about: "serializable rows, strict readers of one shard without tokens, and delayed decisions (TX-71)",
    shardsMin: 3,
    // A lost decision leaves a committed transaction prepared for a while.
    loss: [0.03, 0.15],
    faults: { network: 2, clog: 3, pause: 2, partition: 1, target: 1 },
    processes: [3, 5],
    keys: [3, 6],
    shapes: [
      [3, "pair"],
      [4, "glance"],
      [3, "look"],
    ],
    manner: { ...PLAIN, slow: 0.3, pauseMs: 5, snapshot: 0, token: 0, twice: 0 },
  },
  "row-updates": {
    ...ROWS,
    about: "read committed, read-modify-write transactions on rows, and no update is lost (TX-25, TX-39)",
    isolation: "read-committed",
    shapes: [[1, "skew"]],
  },
  partitions: PARTITIONS,
  "partition-updates": {
    ...PARTITIONS,
    about: "read committed, read-modify-write transactions in partitions, and no update is lost (PT-10)",
    isolation: "read-committed",
    shapes: [[1, "skew"]],
  },
  "partition-snapshots": {
    ...PARTITIONS,
    about: "repeatable read in partitions, whose snapshots may advance past a conversion (PT-4, TX-61)",
    isolation: "repeatable-read",
  },
  indexes: {
    ...ROWS,
    about: "indexes of a large table are built, with slow replicas and partitions (TB-15, TX-50, TX-51)",
    hasIndexes: true,
    slowApplies: 0.003,
    faults: { ...DELAYS, partition: 6 },
    transactions: [40, 80],
    thinkMs: undefined,
    faultsMs: [2000, 4000],
    checkpointEntries: [200, 1_000],
    restores: 0.002,
  },
  calls: CALLS,
  jobs: JOBS,
  "partition-calls": {
    ...CALLS,
    about: "calls on the routes of partitions, whose number changes (AP-47, AP-48)",
    hasPartitionRoutes: true,
    shardsMin: 2,
  },
  "partition-jobs": {
    ...JOBS,
    about: "jobs on the routes of partitions, whose number changes (AP-47, AP-48)",
    hasPartitionRoutes: true,
    shardsMin: 2,
  },
  outage: {
    ...BROAD,
    about: "one shard loses its majority at the end, and the others make progress (TX-65, AP-13, AP-36)",
    outage: "keys",
    faults: DELAYS,
    mayLose: false,
    shardsMin: 3,
    transactions: [20, 30],
    faultsMs: [500, 1000],
  },
  "partition-outage": {
    ...BROAD,
    about: "one shard goes down for good amid calls, and those of the other partitions end in time (PT-17)",
    outage: "partitions",
    faults: DELAYS,
    mayLose: false,
    shardsMin: 3,
    transactions: [20, 30],
    faultsMs: [500, 1000],
  },
  slow: {
    ...BROAD,
    about: "serializable, lists are appended to, while replicas pause before entries (TB-13)",
    slowApplies: 0.01,
  },
  full: {
    ...BROAD,
    about: "disks and heaps of any nodes fill up, and have room again (TX-63, TX-64, PL-12)",
    measuresRoom: true,
    faults: { network: 1, partition: 2, crash: 2, pause: 1, "disk-error": 4, target: 10 },
    targetFaults: { fill: 4, transfer: 1 },
    mayLose: false,
  },
  "lost-data": {
    ...BROAD,
    about: "a node returns with a cut journal or an empty disk, and is ready once it votes (PL-9, PL-11)",
    losesData: true,
    faults: { network: 1, partition: 2, crash: 2, "disk-slow": 2, wipe: 4, target: 6 },
    targetFaults: { cut: 3, transfer: 1 },
  },
  limit: {
    ...RACES,
    about: "serializable, timestamps reach their limit (TX-4)",
    reachesLimit: true,
    faultsMs: [1000, 2000],
    thinkMs: 20,
  },
} as const satisfies Record<string, Profile>;

export type ProfileName = keyof typeof TABLE;

export const PROFILES: Readonly<Record<ProfileName, Profile>> = TABLE;

export const PROFILE_NAMES = Object.keys(TABLE) as readonly ProfileName[];

/** The model that the history of a profile must satisfy. */
export function modelOf({ isolation }: Profile): Model {
  switch (isolation) {
    case "serializable":
      return "strict-serializable";
    case "repeatable-read":
      return "snapshot-isolation";
    case "read-committed":
      return "cursor-stability";
  }
}
