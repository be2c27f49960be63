// Draws the plan of a cluster run: the transactions of a seeded workload, and faults of all layers with their
// times. Each transaction has a client, a node and an execution mode. Each run uses a random selection of the
// kinds of faults, at random rates. `profiles.ts` has the probabilities.

import { Workload } from "../../workloads/index.ts";
import type { FaultEvent } from "../fault.ts";
import { planFaults, swarm } from "../fault-plan.ts";
import type { NetworkQuality } from "../network.ts";
import { Prng } from "../prng.ts";
import { type Plan, profileOf } from "../target.ts";
import { PROFILE_NAMES, PROFILES, type Profile, type ProfileName, type Span } from "./profiles.ts";
import { drawTableOperations, type TableOperation } from "./values/table-clients.ts";
import { type ClusterStep, drawManner, drawSteps, type Manner } from "./workload.ts";

/** An operation of a client, and the node that it goes through. */
export type ClusterOperation = {
  readonly process: number;
  readonly node: number;
  readonly thinkMs: number;
} & (
  | { readonly kind: "transaction"; readonly steps: readonly ClusterStep[]; readonly manner: Manner }
  /** Moves 1 from one account to another. */
  | { readonly kind: "transfer"; readonly from: number; readonly to: number; readonly pauseMs?: number }
  /** Reads all accounts. */
  | { readonly kind: "audit" }
);

export type ClusterPart =
  ClusterOperation | TableOperation | { readonly kind: "fault"; readonly event: FaultEvent };

export interface ClusterSetup {
  readonly profile: ProfileName;
  readonly nodes: number;
  readonly shards: number;
  /** Whether shards are split and merged continuously, and clients have their own key maps. */
  readonly isDuringMigrations?: true;
  /** Whether shards are split or merged a few times, in addition to the faults of the profile. */
  readonly hasMigrations: boolean;
  /** The largest entry of a log, in bytes. */
  readonly messageBytes: number;
  /** Selects the columns and values of the rows. */
  readonly valueSeed: number;
  readonly processes: number;
  readonly network: NetworkQuality;
  readonly syncMeanUs: number;
  readonly checkpointEntries: number;
  /** The maximum age of a snapshot, and how long outcomes are kept, in milliseconds. */
  readonly snapshotMs: number;
  readonly outcomeMs: number;
  /** The true time when the run begins, in milliseconds since 1970. */
  readonly epochMs: number;
  /** Faults begin before this time after the start of the workload. Then everything is healed. */
  readonly faultsUntilUs: number;
  /** Whether one node may lose its disk. */
  readonly wipes: boolean;
  /** Whether one node stays down when everything else is healed. */
  readonly leavesOneDown: boolean;
}

export interface ClusterPlan extends Plan<ClusterPart> {
  readonly setup: ClusterSetup;
}

export const ACCOUNTS = 4;

const EPOCH_MS = 1_700_000_000_000;
/** The time when timestamps reach their limit, 2^53 - 2^32. */
const LIMIT_MS = 2 ** 42 - 2 ** 21;

/** A seed of this profile takes any other profile, and adds continuous key migrations to it. */
export const DURING_MIGRATIONS = "amid-shifts";

export function planCluster(seed: string): ClusterPlan {
  const prng = new Prng(`cluster/${seed}`);
  const name =
    (profileOf(seed, PROFILES) as ProfileName | undefined) ?? prng.split("profile").pick(PROFILE_NAMES);
  const isDuringMigrations = seed.startsWith(`${DURING_MIGRATIONS}:`);
  // A migration takes a few hundred milliseconds, and transactions should overlap each one.
  const longer = { faultsMs: [2000, 4000], thinkMs: undefined, mayLose: false } as const;
  const values = drawValues(prng.split("values"));
  // A new shard needs all nodes.
  const ordinary = values.hasMigrations ? { ...PROFILES[name], mayLose: false } : PROFILES[name];
  const profile = isDuringMigrations ? { ...PROFILES[name], ...longer } : ordinary;
  const setup = {
    ...drawSetup(prng.split("setup"), name, profile),
    ...values,
    ...(isDuringMigrations && { isDuringMigrations }),
  };
  const faults = drawFaults(prng.split("faults"), setup, profile);
  if (isDuringMigrations) faults.push(...drawMigrations(prng.split("shifts"), setup));
  else if (setup.hasMigrations) faults.push(...drawFewMigrations(prng.split("shifts"), setup));
  const tables = drawTableOperations(prng.split("tables"), setup);
  const operations = drawOperations(prng.split("operations"), seed, setup, profile);
  return {
    seed,
    options: { ...setup },
    setup,
    parts: [...faults.map((event): ClusterPart => ({ kind: "fault", event })), ...operations, ...tables],
  };
}

type ValuesSetup = Pick<ClusterSetup, "hasMigrations" | "messageBytes" | "valueSeed">;

function drawValues(prng: Prng): ValuesSetup {
  return {
    hasMigrations: prng.chance(1 / 3),
    messageBytes: prng.pick([2 ** 15, 2 ** 16]),
    valueSeed: prng.uint32(),
  };
}

function drawSetup(prng: Prng, name: ProfileName, profile: Profile): Omit<ClusterSetup, keyof ValuesSetup> {
  const isCalm = Object.keys(profile.faults).length === 0;
  const within = ([min, max]: Span) => prng.integer(min, max);
  const wipes =
    profile.mayLose && profile.faults.wipe !== undefined && (profile.losesData ?? prng.chance(0.3));
  return {
    profile: name,
    nodes: profile.outage === undefined ? 3 : 5,
    shards: prng.integer(profile.shardsMin, 3),
    processes: within(profile.processes),
    network: {
      loss: isCalm ? 0 : prng.pick(profile.loss),
      duplication: isCalm ? 0 : prng.pick([0, 0.01, 0.1]),
      delayMinUs: 200,
      delayMeanUs: prng.pick([300, 1_000, 3_000]),
      straggling: isCalm ? 0 : prng.pick([0, 0.02]),
      ordered: prng.chance(0.3),
    },
    syncMeanUs: prng.pick([100, 500, 2_000]),
    checkpointEntries: prng.pick(profile.checkpointEntries),
    snapshotMs: within(profile.retention.snapshotMs),
    outcomeMs: within(profile.retention.outcomeMs),
    epochMs: profile.reachesLimit ? LIMIT_MS - prng.integer(500, 2_500) : EPOCH_MS,
    faultsUntilUs: within(profile.faultsMs) * 1_000,
    wipes,
    leavesOneDown: !isCalm && profile.mayLose && !wipes && prng.chance(0.4),
  };
}

function drawFaults(prng: Prng, { faultsUntilUs, nodes }: ClusterSetup, profile: Profile): FaultEvent[] {
  const { faults, targetFaults } = profile;
  if (Object.keys(faults).length === 0) return [];
  const drawn = swarm(faults, prng.split("swarm"));
  // A profile that is about faults of the target always includes them.
  const isAboutTarget = ["join", "fill", "cut"].some((name) => name in targetFaults);
  const weights = isAboutTarget ? { ...drawn, target: faults.target ?? 0 } : drawn;
  const scale = Math.min(1, faultsUntilUs / 3_000_000);
  return planFaults(prng.split("events"), {
    nodes: Array.from({ length: nodes }, (_, index) => index + 1),
    durationUs: faultsUntilUs,
    gapMeanUs: prng.pick([200_000, 500_000, 1_000_000]) * scale,
    lastingMeanUs: prng.pick([100_000, 400_000, 1_000_000]) * scale,
    weights,
    targetFaults,
  });
}

/** Migrations and leader changes, so that copiers take over from each other. */
function drawMigrations(prng: Prng, { faultsUntilUs, nodes }: ClusterSetup): FaultEvent[] {
  return planFaults(prng, {
    nodes: Array.from({ length: nodes }, (_, index) => index + 1),
    durationUs: faultsUntilUs,
    gapMeanUs: 30_000,
    lastingMeanUs: 30_000,
    weights: { target: 1 },
    targetFaults: { shift: 1, transfer: 1 },
  });
}

function drawFewMigrations(prng: Prng, { faultsUntilUs, nodes }: ClusterSetup): FaultEvent[] {
  return planFaults(prng, {
    nodes: Array.from({ length: nodes }, (_, index) => index + 1),
    durationUs: faultsUntilUs,
    gapMeanUs: faultsUntilUs / 5,
    lastingMeanUs: 30_000,
    weights: { target: 1 },
    targetFaults: { shift: 1 },
  });
}

function drawOperations(prng: Prng, seed: string, setup: ClusterSetup, profile: Profile): ClusterOperation[] {
  const { faultsUntilUs, nodes, processes } = setup;
  const isRegister = profile.kind === "register";
  const workload = new Workload({
    seed: `cluster/${seed}/workload`,
    kind: isRegister ? "register" : "list",
    keys: prng.integer(...profile.keys),
    ...(isRegister ? {} : { writesPerKey: profile.writesPerKey }),
    mix: { reads: 4, writes: 4, absentReads: 1, scans: 0.3, deletes: isRegister ? 0.5 : 0 },
  });
  const count = prng.integer(...profile.transactions);
  const thinkMeanMs = profile.thinkMs ?? (faultsUntilUs / 1_000 / count) * processes;
  return Array.from({ length: count }, (_, number): ClusterOperation => {
    const by = {
      process: prng.integer(0, processes - 1),
      node: prng.integer(1, nodes),
      thinkMs: Math.round(prng.exponential(thinkMeanMs)),
    };
    if (profile.kind === "bank") return { ...by, ...drawBanking(prng, number) };
    const steps = drawSteps(prng.weighted(profile.shapes), workload, prng);
    return { ...by, kind: "transaction", steps, manner: drawManner(profile.manner, steps, nodes, prng) };
  });
}

function drawBanking(prng: Prng, number: number) {
  if (prng.chance(0.3)) return { kind: "audit" } as const;
  const accounts = Array.from({ length: ACCOUNTS }, (_, index) => index);
  const [from, to] = prng.shuffled(accounts) as [number, number];
  // Two such attempts take long enough for the third to request a claim (TX-56).
  const pauseMs = prng.split(number).chance(0.1) ? 1000 : 0;
  return { kind: "transfer", from, to, pauseMs } as const;
}
