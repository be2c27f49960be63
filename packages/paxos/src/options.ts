/**
 * The options of a replica, each with its unit, default and range. All replicas of a group should use the
 * same values.
 */

import { PaxosError } from "./errors.ts";
import type { Configuration } from "./membership/configuration.ts";
import type { ReplicaId } from "./replica-id.ts";

/**
 * How a replica starts. This applies only to an empty disk. A replica with a used disk always restarts from
 * it.
 */
export type StartMode =
  /**
   * A bootstrap member with an empty disk. All bootstrap members get the same configuration, and each uses
   * this mode once.
   */
  | { readonly kind: "found"; readonly configuration: Configuration }
  /**
   * A replica that joins an existing group with an empty disk. It is inactive until an `add` names it. It
   * must never have voted under the id `self`.
   */
  | { readonly kind: "join" }
  /** The disk must not be empty. */
  | { readonly kind: "restart" };

export interface LeaseOptions {
  /**
   * How long an acceptor that confirms a leader rejects all others, in ticks. 0 turns leases off. Default 0.
   */
  readonly leaseTicks: number;
  /**
   * How much faster one replica's ticks may run than another's, as a fraction. With 0.1, no replica counts
   * more than 11 ticks while another counts 10. Pauses of a process count too, so a driver feeds the ticks
   * that it missed before any other input. Default 0.1.
   */
  readonly clockDriftMax: number;
}

export interface ReplicaLimits {
  /** Ticks without a healthy leader before a replica looks for another. At least 4. Default 10. */
  readonly electionTimeoutTicks: number;
  /** Ticks between resends of an unanswered message. At least 1. Default 3. */
  readonly retryTicks: number;
  /**
   * Ticks after which an undecided forwarded proposal is rejected with `KHONSU_OUTCOME_UNKNOWN`. Default 100.
   */
  readonly proposalTimeoutTicks: number;
  /** Entries in one accept message. At least 1. Default 512. */
  readonly batchEntriesMax: number;
  /** Bytes of commands in one message; also the size limit of a command. Default 1 MiB. */
  readonly batchBytesMax: number;
  /** Entries accepted but not decided, at the leader. Default 8192. */
  readonly inFlightEntriesMax: number;
  /** Bytes of commands accepted but not decided, at the leader; at least `batchBytesMax`. Default 16 MiB. */
  readonly inFlightBytesMax: number;
  /** Proposals that wait at the leader until they can be sent. Default 8192. */
  readonly queueEntriesMax: number;
  /**
   * Bytes of the proposals that wait at the leader; at least `batchBytesMax`. Under a `Driver`, four times as
   * much may wait behind a command that the application prepares. Default 16 MiB.
   */
  readonly queueBytesMax: number;
  /** Proposals forwarded by this replica and not decided yet. Default 4096. */
  readonly forwardedMax: number;
  /** Whether a follower forwards proposals to the leader; otherwise it rejects them. Default true. */
  readonly forward: boolean;
  /** The maximum number of pending reads. Default 8192. */
  readonly readsMax: number;
  /**
   * How far the sequence of a client's newest proposal may be above its oldest unanswered one. At least 1.
   * Default 256.
   */
  readonly sessionWindow: number;
  /**
   * The number of clients tracked for deduplicating commands. The client with the oldest last command is
   * evicted first. Default 1024.
   */
  readonly sessionsMax: number;
  /**
   * The number of decided entries after which the replica requests a checkpoint. From 8192 entries on, it
   * requests one earlier if the log since the last checkpoint is three times the size of that checkpoint. It
   * postpones the request while replaying that log at startup takes less than three times as long as loading
   * the last checkpoint, or less than that time itself if the replay takes seconds. Default 65,536.
   */
  readonly checkpointEntries: number;
  /**
   * Bytes of decided commands after which the replica requests a checkpoint, with the same exceptions.
   * Default 64 MiB.
   */
  readonly checkpointBytes: number;
  /**
   * The maximum number of entries retained below a checkpoint for slightly lagging replicas. Within this
   * limit the last 1024 are always retained. Older ones are retained only while their bytes do not exceed the
   * size of the checkpoint, which serves replicas that lag further. Default 8192.
   */
  readonly retainEntries: number;
  /** The size of a checkpoint chunk in bytes. At least 1. Default 256 KiB. */
  readonly chunkBytes: number;
  /** How many slots a learner may be behind the leader's decided index when it is promoted. Default 256. */
  readonly promotionLagMax: number;
}

export interface ReplicaOptions extends Partial<ReplicaLimits> {
  readonly self: ReplicaId;
  readonly start: StartMode;
  /** Seeds the random delays of elections. Any integer, different for each replica. */
  readonly seed: number;
  /** A replica of higher priority wins an election over one of lower priority. At least 0. Default 0. */
  readonly priority?: number;
  readonly lease?: Partial<LeaseOptions>;
  /**
   * The bytes of applied entries that stay in memory. Older ones are read from the disk for a replica that
   * lags. Each entry counts 1 KiB more than its command. Default: all stay, or 1 MiB under a `Driver` whose
   * storage has `readEntries`.
   */
  readonly cachedBytesMax?: number | undefined;
}

export interface ResolvedOptions extends ReplicaLimits {
  readonly self: ReplicaId;
  readonly start: StartMode;
  readonly seed: number;
  readonly priority: number;
  readonly lease: LeaseOptions;
  readonly cachedBytesMax: number;
}

const KIB = 1024;
const MIB = 1024 * KIB;

export const DEFAULT_LIMITS: ReplicaLimits = Object.freeze({
  electionTimeoutTicks: 10,
  retryTicks: 3,
  proposalTimeoutTicks: 100,
  batchEntriesMax: 512,
  batchBytesMax: MIB,
  inFlightEntriesMax: 8192,
  inFlightBytesMax: 16 * MIB,
  queueEntriesMax: 8192,
  queueBytesMax: 16 * MIB,
  forwardedMax: 4096,
  forward: true,
  readsMax: 8192,
  sessionWindow: 256,
  sessionsMax: 1024,
  checkpointEntries: 65_536,
  checkpointBytes: 64 * MIB,
  retainEntries: 8192,
  chunkBytes: 256 * KIB,
  promotionLagMax: 256,
});

const MINIMUM: Partial<Record<keyof ReplicaLimits, number>> = {
  electionTimeoutTicks: 4,
  retainEntries: 0,
  promotionLagMax: 0,
};

/** The limits among `options`, with the default for each one that is missing or undefined. */
export function limitsOf(options: Partial<ReplicaLimits>): ReplicaLimits {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  return { ...DEFAULT_LIMITS, ...Object.fromEntries(given) };
}

/** @throws PaxosError `KHONSU_INVALID_OPTION` that names the option, its value and its range. */
export function resolveOptions(options: ReplicaOptions): ResolvedOptions {
  const { lease, priority = 0, cachedBytesMax = Number.MAX_SAFE_INTEGER, ...rest } = options;
  const resolved = {
    ...rest,
    ...limitsOf(rest),
    priority,
    cachedBytesMax,
    lease: { leaseTicks: lease?.leaseTicks ?? 0, clockDriftMax: lease?.clockDriftMax ?? 0.1 },
  };
  for (const name of Object.keys(DEFAULT_LIMITS) as (keyof ReplicaLimits)[]) {
    if (name !== "forward") requireInteger(name, resolved[name], MINIMUM[name] ?? 1);
  }
  requireInteger("priority", resolved.priority, 0);
  requireInteger("cachedBytesMax", cachedBytesMax, 0);
  requireInteger("seed", resolved.seed, Number.MIN_SAFE_INTEGER);
  requireInteger("lease.leaseTicks", resolved.lease.leaseTicks, 0);
  if (!(resolved.lease.clockDriftMax >= 0)) {
    throw new PaxosError(
      "KHONSU_INVALID_OPTION",
      `Cannot use lease.clockDriftMax ${resolved.lease.clockDriftMax}: it must be at least 0`,
    );
  }
  // A command of the maximum size has to fit into both, or its caller would retry forever.
  const { batchBytesMax, inFlightBytesMax, queueBytesMax } = resolved;
  return {
    ...resolved,
    inFlightBytesMax: Math.max(inFlightBytesMax, batchBytesMax),
    queueBytesMax: Math.max(queueBytesMax, batchBytesMax),
  };
}

function requireInteger(name: string, value: number, minimum: number): void {
  if (Number.isSafeInteger(value) && value >= minimum) return;
  throw new PaxosError(
    "KHONSU_INVALID_OPTION",
    `Cannot use ${name} ${value}: it must be an integer of at least ${minimum}`,
  );
}
